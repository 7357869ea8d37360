import type { ConnectionOptions } from "../command-line/common-options.ts";
import { givenOf } from "../command-line/option.ts";
import { usageProblem } from "../terminal/problem.ts";
import { loginOfJaasFile, referredValues } from "./external-values.ts";
import { ProfileStore, type Profile } from "./profile-store.ts";
import { DEFAULT_BOOTSTRAP } from "../parsing/choices.ts";
import { nearest } from "../../../common/core/nearest-name.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { canonicalName, flagFor, knownNames } from "./properties.ts";
import { readClientProperties } from "./property-file.ts";
import { KAFKA_PROPERTY, watchSettings } from "./unused-settings.ts";

const BOOTSTRAP = "bootstrap.servers";
const REGISTRY = "schema.registry.url";
const REGISTRY_LOGIN = /(?:basic|bearer)\.auth\./;

/** The properties of a connection and their sources. */
export interface ConnectionSettings {
  readonly properties: ReadonlyMap<string, string>;
  /** The source of each property: `--bootstrap`, `profile prod`, `$MOLDAU_BOOTSTRAP`. */
  readonly sources: ReadonlyMap<string, string>;
  /** The profile that was used. */
  readonly profile: string | undefined;
}

/**
 * Collects the properties of the connection. Precedence: options of the command line, `-X`, `--command-config`,
 * `--profile`, environment variables, any other profile. A login stays with its address unless flags combine the two.
 */
export function connectionSettings(
  terminal: Terminal,
  options: ConnectionOptions,
): ConnectionSettings {
  const layers = new Layers();
  layers.addOptions(options);
  const { properties, sources } = layers;
  const profile = profileOf(terminal, options, properties.get(BOOTSTRAP));
  for (const [variable, name] of variablesOf(terminal, options, properties))
    layers.fill(`$${variable}`, [[name, terminal.env[variable]!]]);
  if (profile !== undefined) {
    const registry = properties.get(REGISTRY);
    const isOfOther =
      options.profile === undefined &&
      registry !== undefined &&
      registry !== (profile.properties.get(REGISTRY) ?? registry);
    layers.fill(
      `profile ${profile.name}`,
      [...profile.properties].filter(([name]) => !isOfOther || !REGISTRY_LOGIN.test(name)),
    );
  }
  layers.fill("the default", [[BOOTSTRAP, DEFAULT_BOOTSTRAP]]);
  for (const [name, value] of referredValues(terminal, properties, sources))
    properties.set(name, value);
  layers.addSwitches(options);
  const login = loginOfJaasFile(terminal, properties);
  if (login !== undefined) layers.add("$KAFKA_OPTS", [["sasl.jaas.config", login]]);
  const watched = watchSettings(terminal, options, layers, layers.overridden);
  return { properties: watched, sources, profile: profile?.name };
}

/** Whether options, environment or profile name a schema registry. */
export function hasRegistry(terminal: Terminal, options: ConnectionOptions): boolean {
  return (connectionSettings(terminal, options).properties.get(REGISTRY) ?? "") !== "";
}

/** The properties from options alone, for a new profile. References stay, so that the profile has no copy of a secret. */
export function propertiesOfOptions(options: ConnectionOptions): Map<string, string> {
  const layers = new Layers();
  layers.addOptions(options);
  layers.addSwitches(options);
  return layers.properties;
}

const ENVIRONMENT: readonly (readonly [variable: string, property: string])[] = [
  ["MOLDAU_BOOTSTRAP", "bootstrap.servers"],
  ["MOLDAU_USER", "sasl.username"],
  ["MOLDAU_PASSWORD", "sasl.password"],
  ["MOLDAU_REGISTRY", "schema.registry.url"],
];

const FLAGS = [
  ["bootstrap", "bootstrap.servers"],
  ["bootstrap-controller", "bootstrap.servers"],
  ["ca", "ssl.truststore.location"],
  ["cert", "ssl.certificate.location"],
  ["cert-key", "ssl.key.location"],
  ["sasl-mechanism", "sasl.mechanism"],
  ["user", "sasl.username"],
  ["registry", "schema.registry.url"],
] as const;

class Layers {
  readonly properties = new Map<string, string>();
  readonly sources = new Map<string, string>();
  /** Warnings about the settings that the user has named, and that something else has replaced. */
  readonly overridden: string[] = [];

  add(source: string, entries: Iterable<readonly [string, string]>): void {
    for (const [name, value] of entries) {
      const canonical = canonicalName(name);
      // Flags add to the protocol.
      const isTyped = this.sources.get(canonical) === "-X" && canonical !== "security.protocol";
      if (isTyped && this.properties.get(canonical) !== value)
        this.overridden.push(`-X ${canonical} has no effect with ${source}`);
      this.properties.set(canonical, value);
      this.sources.set(canonical, source);
    }
  }

  /** Adds only the properties that have no value yet. */
  fill(source: string, entries: readonly (readonly [string, string])[]): void {
    this.add(
      source,
      entries.filter(([name]) => !this.properties.has(canonicalName(name))),
    );
  }

  addOptions(options: ConnectionOptions): void {
    if (options.bootstrap !== undefined && options["bootstrap-controller"] !== undefined) {
      throw usageProblem("give the addresses of brokers or --bootstrap-controller, not both");
    }
    for (const file of [options["command-config"] ?? []].flat()) {
      this.add(file, readClientProperties(file));
    }
    // Properties of Kafka's tools; those that are not about the connection are used elsewhere.
    this.add(KAFKA_PROPERTY, options.properties ?? []);
    this.add("-X", overridesOf(options));
    for (const [flag, name] of FLAGS) {
      const value = options[flag];
      if (value !== undefined) this.add(`--${flag}`, [[name, value]]);
    }
  }

  /** Derives the security protocol from `--tls` and `--insecure`, and from a user or a certificate. */
  addSwitches(options: ConnectionOptions): void {
    const was = this.properties.get("security.protocol")?.toUpperCase();
    if (options.insecure) {
      this.add("--insecure", [["enable.ssl.certificate.verification", "false"]]);
    }
    const [asksTls] = givenOf(options, ["tls", "insecure", "ca", "cert"]);
    const [asksSasl] = givenOf(options, ["sasl-mechanism", "user"]);
    // An explicit protocol is only changed by flags, even if it is wrong.
    if (was !== undefined && asksTls === undefined && asksSasl === undefined) return;
    const hasUser = this.properties.has("sasl.username");
    const tls = asksTls !== undefined || was?.endsWith("SSL") === true;
    const sasl =
      asksSasl !== undefined || was?.startsWith("SASL") === true || (was === undefined && hasUser);
    const protocol = `${sasl ? "SASL_" : ""}${tls ? "SSL" : "PLAINTEXT"}`;
    if (protocol === (was ?? "PLAINTEXT")) return;
    const flag = asksTls ?? asksSasl;
    this.add(flag === undefined ? "the user" : `--${flag}`, [["security.protocol", protocol]]);
  }
}

/** Only `--profile` sends the login of a profile to an address that the profile does not have. */
function profileOf(
  terminal: Terminal,
  options: ConnectionOptions,
  ofFlags: string | undefined,
): Profile | undefined {
  const store = new ProfileStore(terminal);
  if (options.profile !== undefined) return store.read(options.profile);
  const { MOLDAU_PROFILE: name = "", MOLDAU_BOOTSTRAP: ofVariable = "" } = terminal.env;
  const addresses = ofFlags ?? ofVariable;
  if (name === "") {
    const isGiven = addresses !== "" || givenOf(options, ["command-config"]).length > 0;
    const inUse = isGiven ? undefined : store.inUse();
    return inUse === undefined ? undefined : store.read(inUse);
  }
  const profile = store.read(name);
  const split = (text = ""): string[] => text.match(/[^\s,]+/g) ?? [];
  const own = split(profile.properties.get(BOOTSTRAP));
  if (split(addresses).every((address) => own.includes(address))) return profile;
  if (ofFlags !== undefined) return undefined;
  throw usageProblem(
    `$MOLDAU_BOOTSTRAP has an address that the profile ${name} of $MOLDAU_PROFILE does not have`,
    `unset one of them, or choose with --profile ${name} or -b ${ofVariable}`,
  );
}

/** The variables that apply. They may be meant for another cluster than that of `--profile`, or of a file with a login. */
function variablesOf(
  { env }: Terminal,
  options: ConnectionOptions,
  ofFlags: ReadonlyMap<string, string>,
): typeof ENVIRONMENT {
  const isSet = (variable: string): boolean => (env[variable] ?? "") !== "";
  return ENVIRONMENT.filter(([variable, name]) => {
    if (!isSet(variable)) return false;
    const isOfGivenUser = name === "sasl.password" && options.user !== undefined;
    if (options.profile !== undefined)
      return isOfGivenUser && !isSet("MOLDAU_BOOTSTRAP") && !isSet("MOLDAU_USER");
    return isOfGivenUser || !name.startsWith("sasl.") || !ofFlags.has("sasl.jaas.config");
  });
}

/** The properties of `-X`; throws a usage problem for unknown names. */
export function overridesOf(options: ConnectionOptions): ReadonlyMap<string, string> {
  const properties = new Map<string, string>();
  const known = new Set(knownNames());
  for (const [name, value] of options.override ?? []) {
    if (!known.has(name)) {
      const flag = flagFor(name);
      if (flag !== undefined) throw usageProblem(`-X does not accept ${name}`, `use: ${flag}`);
      const near = nearest(name, known);
      throw usageProblem(
        `-X does not know ${name}`,
        near === undefined ? "see: moldau help connection" : `did you mean: ${near}`,
      );
    }
    properties.set(canonicalName(name), value);
  }
  return properties;
}
