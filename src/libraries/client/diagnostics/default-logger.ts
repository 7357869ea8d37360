import { createLogger, type LogFields, type Logger } from "../../../common/logging/logger.ts";
import { messageWithCausesOf } from "./cause.ts";

/** Begins each line, because the program has not asked for these lines and its reader must see where they come from. */
const PREFIX = "moldau: ";
const PERIOD_MS = 60_000;
/** Lines in one period with the same message, and with any message. */
const SAME_LINES_MAX = 10;
const LINES_MAX = 60;
const LIMIT_NOTE = 'more such lines are left out for up to a minute; logger: "warn" prints all';

/**
 * The logger of a client that was given none. It writes warnings and errors to standard error at a bounded rate, so that
 * a topic full of bad records cannot fill a disk.
 */
export class DefaultLogger {
  readonly #lines: Logger;
  readonly #nowMs: () => number;
  /** How often each message was written in this period. */
  readonly #written = new Map<string, number>();
  readonly #total = { warn: 0, error: 0 };
  #periodStartMs = -Infinity;

  constructor(sink: (text: string) => void, nowMs: () => number) {
    const prefixed = (line: string): void => sink(PREFIX + line);
    this.#lines = createLogger({ level: "warn", format: "text", sink: prefixed, nowMs });
    this.#nowMs = nowMs;
  }

  error(message: string, fields?: LogFields): void {
    this.#write("error", message, fields);
  }

  /** A warning takes one line, so its error has no stack. */
  warn(message: string, fields?: LogFields): void {
    const error = fields?.["error"];
    const brief = error === undefined ? fields : { ...fields, error: messageWithCausesOf(error) };
    this.#write("warn", message, brief);
  }

  info(): void {}

  debug(): void {}

  #write(level: "error" | "warn", message: string, fields: LogFields | undefined): void {
    const nowMs = this.#nowMs();
    // The wall clock can go back.
    if (Math.abs(nowMs - this.#periodStartMs) >= PERIOD_MS) {
      this.#periodStartMs = nowMs;
      this.#written.clear();
      this.#total.warn = this.#total.error = 0;
    }
    // Messages that differ only in offsets or counts are the same.
    const kind = message.replace(/\d+/g, "");
    const same = (this.#written.get(kind) ?? 0) + 1;
    // Each level has its own total, so that warnings cannot hide the error that ends a program.
    if (same > SAME_LINES_MAX || this.#total[level] >= LINES_MAX) return;
    this.#written.set(kind, same);
    const isLast = ++this.#total[level] === LINES_MAX || same === SAME_LINES_MAX;
    this.#lines[level](message, isLast ? { note: LIMIT_NOTE, ...fields } : fields);
  }
}
