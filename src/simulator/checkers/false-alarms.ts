import type { Checker, Fail, HistoryEvent } from "../history/history.ts";

/** A partition at the beginning of a line, or as a folder in a path. */
const PARTITION = /(?:^|\/)([\w-]+-\d+)(?![\w-])/;

/** A node reports damage only if a fault has damaged one of its files, and names no partition that the fault has spared. */
export class FalseAlarms implements Checker {
  readonly name = "false-alarms";
  readonly #fail: Fail;
  readonly #damaged: { readonly host: string; readonly partition: string | undefined }[] = [];

  constructor(fail: Fail) {
    this.#fail = fail;
  }

  on(event: HistoryEvent): void {
    if (event.kind === "file damaged") this.#damaged.push(event);
    if (event.kind !== "damage reported") return;
    const { host, text } = event;
    const isExplained = this.#damaged.some(
      (file) =>
        file.host === host &&
        (file.partition === undefined || text.includes(file.partition) || !PARTITION.test(text)),
    );
    if (!isExplained) this.#fail(`${host} reports damage that no fault has caused: ${text}`);
  }
}
