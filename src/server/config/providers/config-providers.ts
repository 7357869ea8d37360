/** Kafka's three config providers, which take values from environment variables, properties files and directories. */
import { basename, isAbsolute, join, normalize, sep } from "node:path";
import { messageOf } from "../../../common/core/errors.ts";
import { refuse, type ConfigProblem } from "../config-error.ts";
import type { Environment } from "../environment.ts";
import { javaPattern } from "../java-pattern.ts";
import { parseProperties } from "../properties.ts";
import { ALLOWED_PROVIDERS } from "../system-properties.ts";
import { providerNames, PROVIDERS, REFERENCE, refersTo } from "./references.ts";

type Texts = ReadonlyMap<string, string>;

/** The places outside of the settings from which values come. */
export interface ValueSources {
  readonly env: Environment;
  /** Throws an error that names the file, and has none of its content. */
  readonly readText: (path: string) => string;
}

interface Lookup {
  readonly path: string;
  readonly key: string;
  /** The value of the provider's parameter. */
  readonly allowed: string | undefined;
}

interface Provider {
  /** Its only parameter, which limits what it may read. */
  readonly parameter: string;
  readonly read: (lookup: Lookup, sources: ValueSources) => string;
}

const PACKAGE = "org.apache.kafka.common.config.provider";
const CLASSES: ReadonlyMap<string, Provider> = new Map([
  [`${PACKAGE}.EnvVarConfigProvider`, { parameter: "allowlist.pattern", read: fromVariable }],
  [`${PACKAGE}.FileConfigProvider`, { parameter: "allowed.paths", read: fromFile }],
  [`${PACKAGE}.DirectoryConfigProvider`, { parameter: "allowed.paths", read: fromDirectory }],
]);

export interface Resolved {
  /** The new values of the settings that have references. */
  readonly texts: Texts;
  /** The value of each reference. */
  readonly values: Texts;
}

/**
 * Resolves the references to the providers of `config.providers`. Kafka keeps the text of a reference that it cannot
 * resolve, which may then serve as a password that is easy to guess. Here such a reference is refused.
 * @throws ConfigError without any of the values
 */
export function resolveReferences(
  written: Texts,
  sources: ValueSources,
  originOf: (name: string) => string | undefined,
): Resolved {
  const names = providerNames(written.get(PROVIDERS));
  const texts = new Map<string, string>();
  const values = new Map<string, string>();
  const problems: ConfigProblem[] = [];
  for (const [setting, text] of written) {
    if (!refersTo(names, text)) continue;
    const valueOf = (
      reference: string,
      name: string,
      path: string | undefined,
      key: string,
    ): string => {
      if (!names.includes(name)) return reference;
      try {
        const { parameter, read } = providerOf(written, name);
        const allowed = written.get(`${PROVIDERS}.${name}.param.${parameter}`)?.trim();
        const value = read({ path: path ?? "", key, allowed }, sources);
        values.set(reference, value);
        return value;
      } catch (thrown) {
        const reason = `${reference} cannot be resolved: ${messageOf(thrown)}`;
        const remedy = `Provide the value, or correct the reference or the settings ${PROVIDERS}.${name}.*.`;
        problems.push({ setting, value: undefined, origin: originOf(setting), reason, remedy });
        return reference;
      }
    };
    texts.set(setting, text.replace(REFERENCE, valueOf).trim());
  }
  refuse(problems);
  return { texts, values };
}

function providerOf(written: Texts, name: string): Provider {
  const prefix = `${PROVIDERS}.${name}.`;
  const className = written.get(`${prefix}class`)?.trim() ?? "";
  const provider = CLASSES.get(className);
  if (provider === undefined) {
    throw new Error(`${prefix}class must be one of ${[...CLASSES.keys()].join(", ")}`);
  }
  const allowed = written.get(ALLOWED_PROVIDERS);
  if (allowed !== undefined && !providerNames(allowed).includes(className)) {
    throw new Error(`${ALLOWED_PROVIDERS} does not allow ${className}`);
  }
  // A misspelt allow-list would allow everything.
  const parameter = `${prefix}param.${provider.parameter}`;
  for (const other of written.keys()) {
    if (!other.startsWith(`${prefix}param`) || other === parameter) continue;
    throw new Error(`there is no setting ${other}; did you mean ${parameter}?`);
  }
  return provider;
}

function fromVariable({ path, key, allowed }: Lookup, { env }: ValueSources): string {
  if (path !== "") throw new Error("a reference to a variable has no path and no default value");
  if (allowed !== undefined && !javaPattern(allowed).whole.test(key)) {
    throw new Error(`the provider's allowlist.pattern does not match ${key}`);
  }
  const value = Object.hasOwn(env, key) ? env[key] : undefined;
  if (value === undefined) throw new Error(`the environment variable ${key} is not set`);
  return withoutLastLineBreak(value);
}

function fromFile(lookup: Lookup, { readText }: ValueSources): string {
  const value = parseProperties(readText(allowedPath(lookup)), lookup.path).get(lookup.key);
  if (value === undefined) throw new Error(`${lookup.path} has no property ${lookup.key}`);
  return value;
}

function fromDirectory(lookup: Lookup, { readText }: ValueSources): string {
  const { key } = lookup;
  if (key !== basename(key)) throw new Error(`${key} is not the name of a file in the directory`);
  return withoutLastLineBreak(readText(join(allowedPath(lookup), key)));
}

/** Editors and `echo` add a line break, which would become part of a password within `sasl.jaas.config`. */
function withoutLastLineBreak(text: string): string {
  return text.replace(/[\r\n]+$/, "");
}

/** As in Kafka the names are compared, and links are followed afterwards: mounted secrets are links. */
function allowedPath({ path, allowed = "" }: Lookup): string {
  if (path === "") throw new Error("this provider needs a path and a key, separated by a colon");
  if (allowed === "") return path;
  const roots = allowed.split(",").map((root) => root.trim());
  const relative = roots.find((root) => !isAbsolute(root));
  if (relative !== undefined) throw new Error(`"${relative}" in allowed.paths is not absolute`);
  if (roots.some((root) => join(path, sep).startsWith(join(root, sep)))) return normalize(path);
  throw new Error(`${path} is outside of the provider's allowed.paths`);
}
