import * as fs from "node:fs";
import { canAsk, confirm } from "../terminal/prompt.ts";
import type { ChangeOptions } from "../command-line/common-options.ts";
import { messageOf } from "../../core/errors.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import { write, type Terminal } from "../terminal/terminal.ts";

/**
 * Asks before an existing file is overwritten, unless there is `--yes`. Resolves with false if it must not be. Pipes
 * and devices need no confirmation.
 */
export async function mayWriteTo(
  terminal: Terminal,
  options: Pick<ChangeOptions, "yes">,
  file: string,
): Promise<boolean> {
  const status = fs.statSync(file, { throwIfNoEntry: false });
  if (status === undefined || !status.isFile() || options.yes) return true;
  if (canAsk(terminal)) return confirm(terminal, `Overwrite ${file}?`);
  throw usageProblem(`${file} already exists`, "pass --yes to overwrite it, or name another file");
}

/** Writes a text file; throws a problem that names the file. */
export function writeText(file: string, text: string): void {
  try {
    fs.writeFileSync(file, text);
  } catch (thrown) {
    throw unwritable(file, thrown);
  }
}

/** Creates a folder with its parents; throws a problem that names the folder. */
export function makeFolder(folder: string): void {
  try {
    fs.mkdirSync(folder, { recursive: true });
  } catch (thrown) {
    throw unwritable(folder, thrown);
  }
}

/** A text file that is written in pieces. */
export class OutputFile {
  readonly #file: string;
  readonly #stream: fs.WriteStream;
  #error: Error | undefined;

  constructor(file: string) {
    this.#file = file;
    this.#stream = fs.createWriteStream(file);
    this.#stream.on("error", (error) => (this.#error = error));
  }

  async write(text: string): Promise<void> {
    if (this.#error === undefined) await write(this.#stream, text);
    if (this.#error !== undefined) throw unwritable(this.#file, this.#error);
  }

  /** Resolves when everything is written. */
  async close(): Promise<void> {
    if (this.#error === undefined) {
      await new Promise<void>((resolve) => {
        this.#stream.once("close", resolve);
        this.#stream.end();
      });
    }
    if (this.#error !== undefined) throw unwritable(this.#file, this.#error);
  }
}

function unwritable(file: string, thrown: unknown): Problem {
  const code = thrown instanceof Error && "code" in thrown ? thrown.code : undefined;
  const reason = WRITE_ERRORS.get(code) ?? messageOf(thrown);
  return new Problem("MLD1002", `cannot write ${file}: ${reason}`, { cause: thrown });
}

const WRITE_ERRORS: ReadonlyMap<unknown, string> = new Map([
  ["EACCES", "permission denied"],
  ["EISDIR", "it is a folder"],
  ["ENOENT", "its folder does not exist"],
  ["ENOSPC", "the disk is full"],
]);
