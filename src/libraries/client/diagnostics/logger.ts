import { toConsole, toStandardError } from "../../../common/core/standard-error.ts";
import {
  createLogger as createLineLogger,
  LOG_LEVELS,
  messageWithFields,
  parseLogLevel,
  type LogFields,
  type Logger,
  type LogLevel,
} from "../../../common/logging/logger.ts";
import { DefaultLogger } from "./default-logger.ts";
import { clientError, type KafkaError } from "../errors/errors.ts";
import { messageWithCausesOf } from "./cause.ts";
import type { Named, TypeOf } from "../options/kind.ts";
import { callback, flag, oneOf, unchecked } from "../options/kinds.ts";
import { declareOptions } from "../options/options.ts";

/** `console`, pino, or your own functions. `fields` are details such as the group or the reason. */
export interface LogMethods {
  error(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  debug(message: string, fields?: LogFields): void;
}

/** The `Logger` of NestJS. It takes a further argument for a context, so it gets each line as one string. */
export interface NestLogger {
  error(message: string): unknown;
  warn(message: string): unknown;
  log(message: string): unknown;
  debug?(message: string): unknown;
}

/** Where a client logs: to a logger, or to standard error from this level on. */
export type LoggerLike = Logger | LogMethods | NestLogger | LogLevel;

export const createLoggerOptions = declareOptions({
  /** The lowest level that is logged. */
  level: unchecked<LogLevel>(LOG_LEVELS.map((level) => `\`${level}\``).join(", ")).required(),
  /** The format of the lines. `text` is for people; `json` writes one object per line, as pino does. Default `text`. */
  format: oneOf("text", "json").or("text"),
  /** The function that receives each line with its newline. Default: standard error. */
  sink: callback<(text: string) => void>(),
  /** Whether `text` has colours. Default false. */
  colors: flag().or(false),
  /** Returns the time in milliseconds since 1970. Default: the machine's clock. */
  nowMs: callback<() => number>(),
});

/** Options of {@link createLogger}. */
export interface CreateLoggerOptions extends TypeOf<typeof createLoggerOptions>, Named {}

/**
 * Creates a logger that writes text, or one JSON object per line (`format: "json"`), to standard error or to a `sink`.
 * Pass it to `connect` as `logger`.
 */
export function createLogger(options: CreateLoggerOptions): Logger {
  const given = createLoggerOptions.read(options);
  const level = levelOf(given.level);
  const { format, sink = toStandardError, nowMs = now, colors } = given;
  const safeSink = (text: string): void => logSafely(text.trimEnd(), () => sink(text));
  return createLineLogger({ level, format, sink: safeSink, nowMs, colors });
}

/** The logger for the client's `logger` option. Throws `INVALID_ARGUMENT` for other values. */
export function loggerOf(given: LoggerLike | undefined, nowMs: () => number = now): Logger {
  if (given === undefined) return defaultLogger(nowMs);
  if (typeof given === "string") return createLogger({ level: given, nowMs });
  if (isLogger(given)) return given;
  if (isNestLogger(given)) return new MethodLogger(nestWriter(given), {});
  const missing = ["error", "warn", "info", "debug"].find((name) => !hasMethod(given, name));
  if (missing !== undefined) throw noLogger(`the logger has no function ${missing}`);
  return new MethodLogger(isPino(given) ? pinoWriter(given) : plainWriter(given), {});
}

function defaultLogger(nowMs: () => number): Logger {
  const { write } = plainWriter(new DefaultLogger(toStandardError, nowMs));
  const isEnabled = (level: LogLevel): boolean => level === "warn" || level === "error";
  return new MethodLogger({ isEnabled, write }, {});
}

type Writer = {
  readonly isEnabled: (level: LogLevel) => boolean;
  readonly write: (level: LogLevel, message: string, fields: LogFields | undefined) => void;
};

/** Uses a logger that has a function for each level. */
class MethodLogger implements Logger {
  readonly #writer: Writer;
  readonly #fields: LogFields;

  constructor(writer: Writer, fields: LogFields) {
    this.#writer = writer;
    this.#fields = fields;
  }

  isEnabled(level: LogLevel): boolean {
    return this.#writer.isEnabled(level);
  }

  error(message: string, fields?: LogFields): void {
    this.#line("error", message, fields);
  }

  warn(message: string, fields?: LogFields): void {
    this.#line("warn", message, fields);
  }

  info(message: string, fields?: LogFields): void {
    this.#line("info", message, fields);
  }

  debug(message: string, fields?: LogFields): void {
    this.#line("debug", message, fields);
  }

  trace(message: string, fields?: LogFields): void {
    this.#line("trace", message, fields);
  }

  verbatim(line: string): void {
    this.#line("info", line, undefined);
  }

  child(fields: LogFields): Logger {
    return new MethodLogger(this.#writer, { ...this.#fields, ...fields });
  }

  #line(level: LogLevel, message: string, fields: LogFields | undefined): void {
    if (!this.#writer.isEnabled(level)) return;
    const all = { ...this.#fields, ...fields };
    const given = Object.keys(all).length === 0 ? undefined : all;
    logSafely(message, () => this.#writer.write(level, message, given));
  }
}

/** The client would take an error of the program's logger for a failure of the work that it logs. */
function logSafely(message: string, write: () => void): void {
  try {
    write();
  } catch (thrown) {
    toStandardError(`moldau: ${message} (the logger has thrown: ${messageWithCausesOf(thrown)})\n`);
  }
}

/** `console.trace` prints a stack trace, so it is not used for `console`. */
function plainWriter(given: LogMethods): Writer {
  // The console of Vitest and of Deno lacks this class.
  const hasClass = typeof console.Console === "function";
  const isConsole = given === console || (hasClass && given instanceof console.Console);
  const trace = !isConsole && hasMethod(given, "trace") ? given : undefined;
  return {
    isEnabled: (level) => level !== "silent" && (level !== "trace" || trace !== undefined),
    write(level, message, fields) {
      // Without fields there is no second argument, because some loggers would print `undefined`.
      const rest: [LogFields?] = fields === undefined ? [] : [fields];
      if (level === "silent") return;
      if (level === "trace") trace?.trace(message, ...rest);
      else if (given === console) toConsole(level, message, ...rest);
      else given[level](message, ...rest);
    },
  };
}

function nestWriter(given: NestLogger): Writer {
  return {
    isEnabled: (level) => level !== "silent" && level !== "trace",
    write(level, message, fields = {}) {
      if (level === "silent" || level === "trace") return;
      // Only a line of the level `error` has the stack, which must come last.
      const { error, ...rest } = fields;
      const shown = level === "error" || error === undefined ? error : messageWithCausesOf(error);
      const line = messageWithFields(message, { ...rest, error: shown });
      given[level === "info" ? "log" : level]?.(line);
    },
  };
}

function isNestLogger(given: object): given is NestLogger {
  return (
    !hasMethod(given, "info") && ["error", "warn", "log"].every((name) => hasMethod(given, name))
  );
}

/** pino takes the fields first, and writes an error in `err` with its stack. */
interface Pino {
  isLevelEnabled(level: string): boolean;
  error(fields: LogFields, message: string): void;
  warn(fields: LogFields, message: string): void;
  info(fields: LogFields, message: string): void;
  debug(fields: LogFields, message: string): void;
  trace(fields: LogFields, message: string): void;
}

function pinoWriter(given: Pino): Writer {
  return {
    isEnabled: (level) => level !== "silent" && given.isLevelEnabled(level),
    write(level, message, { error, ...fields } = {}) {
      if (level === "silent") return;
      given[level](error === undefined ? fields : { ...fields, err: error }, message);
    },
  };
}

function isPino(given: object): given is Pino {
  return hasMethod(given, "isLevelEnabled") && hasMethod(given, "bindings");
}

function isLogger(given: object): given is Logger {
  return ["isEnabled", "verbatim", "child", "trace"].every((name) => hasMethod(given, name));
}

function hasMethod<N extends string>(
  given: unknown,
  name: N,
): given is Record<N, (message: string, fields?: LogFields) => void> {
  if (typeof given !== "object" && typeof given !== "function") return false;
  return given !== null && typeof Reflect.get(given, name) === "function";
}

function levelOf(text: string): LogLevel {
  const level = parseLogLevel(text);
  if (level === undefined) throw noLogger(`there is no log level ${text}`);
  return level;
}

function noLogger(message: string): KafkaError {
  const levels = LOG_LEVELS.map((level) => `"${level}"`).join(", ");
  const remedy = `Give console, pino, NestJS's Logger, an object with error, warn, info and debug, or a level: ${levels}.`;
  return clientError("INVALID_ARGUMENT", message, { remedy });
}

/** A logger that a program creates belongs to no client, so it uses the clock of the machine. */
function now(): number {
  return new Date().getTime();
}
