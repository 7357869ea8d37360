import { styleText, type InspectColor } from "node:util";
import { describeError, jsonLine } from "./json-line.ts";

/** Log levels; a logger writes lines of its level and of those before it. */
export const LOG_LEVELS = ["silent", "error", "warn", "info", "debug", "trace"] as const;
/** `silent`, `error`, `warn`, `info`, `debug` or `trace`. */
export type LogLevel = (typeof LOG_LEVELS)[number];

/** Fields of a line besides its message: plain values, and errors as `error`. */
export type LogFields = Readonly<Record<string, unknown>>;

/** The interface for log lines. A line that is not written costs one comparison. */
export interface Logger {
  /** Whether lines of this level are written. Check it before collecting expensive fields. */
  isEnabled(level: LogLevel): boolean;
  error(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  debug(message: string, fields?: LogFields): void;
  trace(message: string, fields?: LogFields): void;
  /** Writes a line without decoration, unless the level is `silent`: programs wait for some of Kafka's lines. */
  verbatim(line: string): void;
  /** A logger that adds `fields` to each of its lines. `module` also selects its level: {@link LoggerOptions.levels}. */
  child(fields: LogFields): Logger;
}

/** Receives lines with their newline. */
export type LogSink = (text: string) => void;

export interface LoggerOptions {
  readonly level: LogLevel;
  /** `json` is one object per line, in pino's format; `text` is for terminals. */
  readonly format: "json" | "text";
  readonly sink: LogSink;
  /** The wall clock, in milliseconds since 1970. */
  readonly nowMs: () => number;
  /** Whether `text` may use colours. */
  readonly colors?: boolean;
  /** Levels by module, for child loggers with that `module`. */
  readonly levels?: Readonly<Record<string, LogLevel>>;
}

/** A logger that writes nothing. */
export const silentLogger: Logger = {
  isEnabled: () => false,
  error: () => undefined,
  warn: () => undefined,
  info: () => undefined,
  debug: () => undefined,
  trace: () => undefined,
  verbatim: () => undefined,
  /** A copy with methods of its own, `{ ...silentLogger, error }`, keeps them in its children. */
  child() {
    return this;
  },
};

/** The level for a name such as `WARN`, `warning` or `off`, or `undefined`. */
export function parseLogLevel(text: string): LogLevel | undefined {
  const name = text.trim().toLowerCase();
  if (name === "off" || name === "none") return "silent";
  if (name === "warning") return "warn";
  if (name === "fatal") return "error";
  if (name === "all") return "trace";
  return LOG_LEVELS.find((level) => level === name);
}

/** A logger that writes to a sink. */
export function createLogger(options: LoggerOptions): Logger {
  const { level, levels = {}, sink } = options;
  if (level === "silent" && Object.keys(levels).length === 0) return silentLogger;
  const write = options.format === "json" ? jsonWriter(options) : textWriter(options);
  return new LineLogger({ write, sink, levels }, LOG_LEVELS.indexOf(level), {});
}

type LineWriter = (level: LogLevel, message: string, fields: LogFields) => void;

interface Output {
  readonly write: LineWriter;
  readonly sink: LogSink;
  readonly levels: Readonly<Record<string, LogLevel>>;
}

class LineLogger implements Logger {
  readonly #output: Output;
  readonly #rank: number;
  readonly #fields: LogFields;

  constructor(output: Output, rank: number, fields: LogFields) {
    this.#output = output;
    this.#rank = rank;
    this.#fields = fields;
  }

  isEnabled(level: LogLevel): boolean {
    return LOG_LEVELS.indexOf(level) <= this.#rank;
  }

  error(message: string, fields?: LogFields): void {
    this.#line(1, "error", message, fields);
  }

  warn(message: string, fields?: LogFields): void {
    this.#line(2, "warn", message, fields);
  }

  info(message: string, fields?: LogFields): void {
    this.#line(3, "info", message, fields);
  }

  debug(message: string, fields?: LogFields): void {
    this.#line(4, "debug", message, fields);
  }

  trace(message: string, fields?: LogFields): void {
    this.#line(5, "trace", message, fields);
  }

  verbatim(line: string): void {
    if (this.#rank > 0) this.#output.sink(`${line}\n`);
  }

  child(fields: LogFields): Logger {
    const { module } = fields;
    const own = typeof module === "string" ? this.#output.levels[module] : undefined;
    const rank = own === undefined ? this.#rank : LOG_LEVELS.indexOf(own);
    return new LineLogger(this.#output, rank, { ...this.#fields, ...fields });
  }

  #line(rank: number, level: LogLevel, message: string, fields: LogFields | undefined): void {
    if (rank > this.#rank) return;
    this.#output.write(
      level,
      message,
      fields === undefined ? this.#fields : { ...this.#fields, ...fields },
    );
  }
}

/** Pino's numbers of the levels, which log viewers know. */
const LEVEL_NUMBERS = {
  silent: 100,
  error: 50,
  warn: 40,
  info: 30,
  debug: 20,
  trace: 10,
} as const satisfies Record<LogLevel, number>;

function jsonWriter({ sink, nowMs }: LoggerOptions): LineWriter {
  return (level, message, fields) => sink(jsonLine(LEVEL_NUMBERS[level], nowMs(), message, fields));
}

const levelColors = {
  silent: "reset",
  error: "red",
  warn: "yellow",
  info: "green",
  debug: "cyan",
  trace: "gray",
} as const satisfies Record<LogLevel, InspectColor>;

function textWriter({ sink, nowMs, colors = false }: LoggerOptions): LineWriter {
  const paint = (color: InspectColor, text: string): string =>
    colors ? styleText(color, text, { validateStream: false }) : text;
  return (level, message, fields) => {
    const time = timeOfDay(nowMs());
    const rest = describeFields(fields);
    const tail = rest === "" ? "" : ` ${paint("dim", rest)}`;
    const name = paint(levelColors[level], level.padEnd(5));
    sink(`${paint("dim", time)} ${name} ${printable(message)}${tail}\n`);
  };
}

/** Control characters, which could begin another line or control the terminal: clients can send them. */
const CONTROL_CHARACTERS = /\p{Cc}/gu;

function printable(text: string): string {
  return text.replace(CONTROL_CHARACTERS, (character) => {
    const code = character.charCodeAt(0).toString(16).padStart(4, "0");
    return `\\u${code}`;
  });
}

function timeOfDay(nowMs: number): string {
  const date = new Date(nowMs);
  const two = (value: number): string => String(value).padStart(2, "0");
  return (
    `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}` +
    `.${String(date.getMilliseconds()).padStart(3, "0")}`
  );
}

/** A line of text without its time and level, for a logger that adds them. */
export function messageWithFields(message: string, fields: LogFields): string {
  return `${printable(message)} ${describeFields(fields)}`.trimEnd();
}

function describeFields(fields: LogFields): string {
  const parts: string[] = [];
  for (const [name, value] of Object.entries(fields)) {
    if (value !== undefined) parts.push(`${name}=${describeValue(value)}`);
  }
  return parts.join(" ");
}

function describeValue(value: unknown): string {
  if (value instanceof Error) return describeError(value).stack;
  if (typeof value === "string") {
    return printable(/[\s"=]/.test(value) ? JSON.stringify(value) : value);
  }
  if (typeof value !== "object" || value === null) return String(value);
  return JSON.stringify(value, (_key, inner: unknown) =>
    typeof inner === "bigint" ? inner.toString() : inner,
  );
}
