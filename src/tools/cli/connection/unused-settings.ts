/**
 * Finds the client settings of a command line that have no effect. Those of profiles, files and the environment serve
 * many commands, and so are never reported.
 */
import { existsSync } from "node:fs";
import type { ConnectionOptions } from "../command-line/common-options.ts";
import { usageProblem } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { recordProperties } from "./properties.ts";

type Properties = ReadonlyMap<string, string>;

/** The source of the single properties of Kafka's tools. Those tools refuse none, so here they only cause warnings. */
export const KAFKA_PROPERTY = "the command line";

const CLIENT_CERTIFICATE = /^ssl\.(?:certificate|keystore)\.(?:location|certificate\.chain)$/;

const SASL_CREDENTIAL = /\.(?:username|password|jaas\.config|token|secret)$/;

/** The properties with PEM text that take precedence over files. */
const AS_TEXT: Readonly<Record<string, string>> = {
  "ssl.truststore.location": "ssl.truststore.certificates",
  "ssl.certificate.location": "ssl.keystore.certificate.chain",
};

/** Settings that a command fulfils even if it does not read them. */
const HOLDS_ANYWAY = new Set(["isolation.level=read_committed", "schema.registry.url="]);

interface Report {
  readonly warnings: Set<string>;
  /** How the user has named a property, by the name that the command has to read for it. */
  readonly given: Map<string, string>;
  readonly read: Set<string>;
}

const reports = new WeakMap<Terminal, Report>();

/**
 * Throws a usage problem if the command would log in as another user than the command line asks for. Otherwise returns
 * the same properties, which now record what the command reads for {@link unusedSettings}.
 */
export function watchSettings(
  terminal: Terminal,
  options: ConnectionOptions & { readonly "dry-run"?: boolean },
  settings: { readonly properties: Properties; readonly sources: Properties },
  overridden: readonly string[],
): Properties {
  const { properties } = settings;
  const sources = new Map(settings.sources);
  const report = reports.get(terminal) ?? {
    warnings: new Set(),
    given: new Map(),
    read: new Set(),
  };
  reports.set(terminal, report);
  for (const warning of overridden) report.warnings.add(warning);
  if (options["password-file"] !== undefined) {
    if (sources.get("sasl.password") === "-X")
      report.warnings.add("-X sasl.password has no effect with --password-file");
    sources.set("sasl.password", "--password-file");
  }
  for (const [name, source] of sources) {
    if (!source.startsWith("-") && source !== KAFKA_PROPERTY) continue;
    const label = source.startsWith("--") ? source : `${source === "-X" ? "-X " : ""}${name}`;
    const unused = whyUnused(name, properties, sources);
    if (unused === undefined) {
      if (source === KAFKA_PROPERTY || HOLDS_ANYWAY.has(`${name}=${properties.get(name)}`))
        continue;
      if (name.startsWith("schema.registry.")) report.given.set(label, "schema.registry.url");
      else if (name === "https.ca.location") report.given.set(label, name);
      else if (name in recordProperties && !options["dry-run"]) report.given.set(label, name);
      continue;
    }
    const message = `${label} has no effect ${unused.reason}`;
    const advice = `${unused.advice}${unused.advice.startsWith("add") ? ", or leave it out" : ""}`;
    if (source === KAFKA_PROPERTY) report.warnings.add(message);
    else if (unused.changesLogin) throw usageProblem(message, advice);
    else report.warnings.add(`${message}; ${advice}`);
  }
  const get = (name: string): string | undefined => {
    report.read.add(name);
    return properties.get(name);
  };
  return Object.assign(new Map(properties), { get });
}

/** Takes the warnings that are known so far. At the end of a command they include the settings that it has not read. */
export function unusedSettings(terminal: Terminal, isAtEnd: boolean): string[] {
  const report = reports.get(terminal);
  if (report === undefined) return [];
  for (const [label, name] of isAtEnd ? report.given : [])
    if (!report.read.has(name)) report.warnings.add(`${label} has no effect on this command`);
  // A command may collect its settings several times, and a warning is printed once.
  const fresh = [...report.warnings].filter((warning) => !report.read.has(warning));
  for (const warning of fresh) report.read.add(warning);
  return fresh;
}

interface Unused {
  readonly reason: string;
  readonly advice: string;
  readonly changesLogin: boolean;
}

/** Why TLS or SASL would not use a property. */
function whyUnused(name: string, properties: Properties, sources: Properties): Unused | undefined {
  const protocol = properties.get("security.protocol")?.toUpperCase() ?? "PLAINTEXT";
  const [hasTls, hasSasl] = [protocol.endsWith("SSL"), protocol.startsWith("SASL")];
  const hasCertificate = [...properties.keys()].some((other) => CLIENT_CERTIFICATE.test(other));
  const hasLogin = hasSasl || (hasTls && hasCertificate);
  // A protocol from -X, a file or a profile is intended. A flag such as --tls only adds to it.
  const isNamed = sources.get("security.protocol")?.startsWith("--") === false;
  const changesLogin = !hasLogin && !isNamed;
  if (name === "ssl.key.location" && !(hasTls && properties.has("ssl.certificate.location"))) {
    // If no file has that name, it is meant as the key of a record.
    const isFile = existsSync(properties.get(name) ?? "");
    const reason = "without the file of a client certificate";
    return { reason, advice: "add --cert", changesLogin: changesLogin || !isFile };
  }
  if (/^(?:enable\.)?ssl\./.test(name) && !hasTls) {
    const isLogin = CLIENT_CERTIFICATE.test(name);
    return { reason: "without TLS", advice: "add --tls", changesLogin: changesLogin && isLogin };
  }
  const text = AS_TEXT[name];
  if (text !== undefined && properties.has(text)) {
    const isLogin = CLIENT_CERTIFICATE.test(name) && !hasSasl;
    return { reason: `with ${text}`, advice: "remove one of them", changesLogin: isLogin };
  }
  if (!name.startsWith("sasl.")) return undefined;
  const isCredential = SASL_CREDENTIAL.test(name);
  if (!hasSasl) {
    const advice = "add --user or --sasl-mechanism";
    return { reason: "without SASL", advice, changesLogin: changesLogin && isCredential };
  }
  const byDefault = properties.has("sasl.username") ? "SCRAM-SHA-512" : undefined;
  const mechanism = properties.get("sasl.mechanism")?.toUpperCase() ?? byDefault;
  if (mechanism === undefined) return undefined;
  const isOfOthers = /^(?:PLAIN|SCRAM)/.test(mechanism)
    ? name.startsWith("sasl.oauthbearer.")
    : name === "sasl.username" || name === "sasl.password";
  if (!isOfOthers) return undefined;
  const isChosen = sources.get("sasl.mechanism")?.startsWith("-") === true;
  return {
    reason: `with ${mechanism}`,
    advice: "change --sasl-mechanism",
    changesLogin: isCredential && !isChosen,
  };
}
