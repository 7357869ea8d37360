/**
 * Reads settings from `KAFKA_*` variables, as the images apache/kafka and confluentinc/cp-kafka do.
 * The environment is an argument.
 */
import { type ConfigLayer } from "./load-broker-config.ts";
import { systemPropertiesIn } from "./system-properties.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

/** Levels of the log; {@link logLevelOf} reads those of log4j. */
export type LogLevel = "trace" | "debug" | "info" | "warn" | "error" | "fatal" | "silent";

export interface LogLevels {
  /** For loggers without a level of their own; `undefined` leaves the default. */
  readonly root: LogLevel | undefined;
  /** By the name of a Java logger, such as `kafka.controller`. */
  readonly loggers: ReadonlyMap<string, LogLevel>;
}

export interface EnvironmentConfig {
  readonly layer: ConfigLayer;
  /** From `CLUSTER_ID`. */
  readonly clusterId: string | undefined;
  readonly logLevels: LogLevels;
}

/** Variables with the prefix that are not settings; most are for the JVM. */
const NOT_SETTINGS: ReadonlySet<string> = new Set([
  "KAFKA_VERSION",
  "KAFKA_HEAP_OPTS",
  "KAFKA_LOG4J_OPTS",
  "KAFKA_OPTS",
  "KAFKA_JMX_OPTS",
  "KAFKA_JVM_PERFORMANCE_OPTS",
  "KAFKA_GC_LOG_OPTS",
  "KAFKA_LOG4J_ROOT_LOGLEVEL",
  "KAFKA_LOG4J_LOGGERS",
  "KAFKA_TOOLS_LOG4J_LOGLEVEL",
  "KAFKA_JMX_HOSTNAME",
  // The image maps this one to jmx.port, which nothing reads.
  "KAFKA_JMX_PORT",
  // These two declare topics, as in the image wurstmeister/kafka.
  "KAFKA_CREATE_TOPICS",
  "KAFKA_CREATE_TOPICS_SEPARATOR",
]);

const PREFIX = "KAFKA_";

/** Origin of listeners that were derived from the advertised ones. */
export const DERIVED_LISTENERS = "KAFKA_ADVERTISED_LISTENERS, with every host replaced";

/**
 * The setting that a variable names, or `undefined`. As in the images every `KAFKA_` in the name is
 * removed, not only the first; then `_` becomes a dot, `__` an underscore and `___` a dash.
 */
export function settingOfVariable(variable: string): string | undefined {
  if (!variable.startsWith(PREFIX) || NOT_SETTINGS.has(variable)) return undefined;
  const name = variable
    .replaceAll(PREFIX, "")
    .toLowerCase()
    .replaceAll("_", ".")
    .replaceAll("...", "-")
    .replaceAll("..", "_");
  return name === "" ? undefined : name;
}

/**
 * The configuration in the environment. `args` are `NAME=value`, as the image's run script takes them,
 * and override variables of the same name. Empty values count, as in the images. The
 * carriage returns of an `--env-file` saved on Windows are removed.
 */
export function readEnvironment(env: Environment, args: readonly string[] = []): EnvironmentConfig {
  const variables = new Map<string, string>();
  for (const [name, value] of Object.entries(env)) {
    if (value !== undefined) variables.set(name, value.replace(/\r$/, ""));
  }
  for (const arg of args) {
    const equals = arg.indexOf("=");
    if (equals > 0) variables.set(arg.slice(0, equals), arg.slice(equals + 1));
  }
  const texts = new Map<string, string>();
  const origins = new Map<string, string>();
  for (const [variable, value] of variables) {
    const name = settingOfVariable(variable);
    if (name === undefined) continue;
    texts.set(name, value);
    origins.set(name, variable);
  }
  for (const [name, value] of systemPropertiesIn(variables.get("KAFKA_OPTS") ?? "")) {
    texts.set(name, value);
    origins.set(name, "KAFKA_OPTS");
  }
  deriveListeners(texts, origins);
  const clusterId = variables.get("CLUSTER_ID");
  return {
    layer: { origin: "the environment", texts, origins },
    clusterId: clusterId === "" ? undefined : clusterId,
    logLevels: readLogLevels(variables),
  };
}

/** With `advertised.listeners` alone, a node listens on their ports on every interface. */
function deriveListeners(texts: Map<string, string>, origins: Map<string, string>): void {
  const advertised = texts.get("advertised.listeners");
  if (advertised === undefined || texts.has("listeners")) return;
  if (texts.get("process.roles")?.trim() === "controller") return;
  texts.set("listeners", onEveryInterface(advertised));
  origins.set("listeners", DERIVED_LISTENERS);
}

/** The same listeners with every host replaced by 0.0.0.0. A host may have references to config providers. */
export function onEveryInterface(listeners: string): string {
  return listeners.replace(/:\/\/(\[[^\]]*\]|(?:\$\{[^}]*\}|[^:,{])*):/g, "://0.0.0.0:");
}

const LEVELS: Readonly<Record<string, LogLevel>> = {
  ALL: "trace",
  TRACE: "trace",
  DEBUG: "debug",
  INFO: "info",
  WARN: "warn",
  ERROR: "error",
  FATAL: "fatal",
  OFF: "silent",
};

/** The level that log4j has under this name. */
export function logLevelOf(name: string): LogLevel | undefined {
  return LEVELS[name.trim().toUpperCase()];
}

function readLogLevels(variables: ReadonlyMap<string, string>): LogLevels {
  const loggers = new Map<string, LogLevel>();
  for (const entry of (variables.get("KAFKA_LOG4J_LOGGERS") ?? "").split(",")) {
    const equals = entry.indexOf("=");
    const level = equals === -1 ? undefined : logLevelOf(entry.slice(equals + 1));
    if (level !== undefined) loggers.set(entry.slice(0, equals).trim(), level);
  }
  const root = variables.get("KAFKA_LOG4J_ROOT_LOGLEVEL");
  return { root: root === undefined ? undefined : logLevelOf(root), loggers };
}
