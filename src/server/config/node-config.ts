/** Makes the configuration of a node from files, environment variables and flags. */
import { brokerSettingsByName } from "./settings/broker-settings.ts";
import { DERIVED_LISTENERS, type EnvironmentConfig, onEveryInterface } from "./environment.ts";
import { type ConfigLayer, type LoadedConfig, loadBrokerConfig } from "./load-broker-config.ts";
import { parseProperties } from "./properties.ts";
import type { ValueSources } from "./providers/config-providers.ts";
import { withResolvedLayers } from "./providers/resolved-layers.ts";
import { TIER } from "./tiering/tier-setting.ts";

/** Flags that set several settings at once, or one under a shorter name. */
export interface NodeFlags {
  /** Port of the first listener for clients; 0 for any free port. */
  readonly port?: number;
  /** The controller takes any free port, unless a setting names its address. */
  readonly anyControllerPort?: boolean;
  /** The port of the only voter is in use, so the controller takes the port that it would have without that setting. */
  readonly ignoresVoterPort?: boolean;
  /** Directory of the logs. */
  readonly data?: string;
  /** `host`, `host:port`, or whole listeners with names. */
  readonly advertised?: string;
  /** The bucket or folder for tiered storage. */
  readonly tier?: string;
  /** Each `name=value`. */
  readonly set?: readonly string[];
}

export interface NodeConfigInputs {
  /** Log directory if no setting names one. */
  readonly dataDirectory: string;
  /** A `server.properties`: its name, for messages, and its text. */
  readonly file?: { readonly name: string; readonly text: string };
  /** A file whose settings all others override. */
  readonly baseFile?: NodeConfigInputs["file"];
  readonly environment?: EnvironmentConfig;
  readonly flags?: NodeFlags;
  /** For config providers and the JAAS file. Without it there are no variables and no files. */
  readonly sources?: ValueSources;
  /** Defaults of an image, say; all settings of the operator override them. */
  readonly preset?: ReadonlyMap<string, string>;
}

const DEFAULT_PORT = 9092;
const DEFAULT_CONTROLLER_PORT = 9093;
const LOCAL = "127.0.0.1";
const PROTOCOL_MAP = "listener.security.protocol.map";
const NO_SOURCES: ValueSources = {
  env: {},
  readText: (path) => {
    throw new Error(`only a node of the command line can read ${path}`);
  },
};

/**
 * The configuration of a node. With `process.roles` the settings describe a whole node, and only Kafka's
 * defaults are added. Without it the node is broker and controller in one and needs no settings at all;
 * each setting changes only what it names.
 *
 * @throws ConfigError with everything that is wrong
 */
export function loadNodeConfig(inputs: NodeConfigInputs): LoadedConfig {
  const operators: ConfigLayer[] = [];
  for (const file of [inputs.baseFile, inputs.file]) {
    if (file !== undefined)
      operators.push({ origin: file.name, texts: parseProperties(file.text, file.name) });
  }
  if (inputs.environment !== undefined) operators.push(inputs.environment.layer);
  const set = setLayer(inputs.flags?.set ?? []);
  return withResolvedLayers([...operators, set], inputs.sources ?? NO_SOURCES, (resolve) =>
    loadWithDefaults(inputs, operators.map(resolve), resolve(set)),
  );
}

function loadWithDefaults(
  inputs: NodeConfigInputs,
  operators: readonly ConfigLayer[],
  set: ConfigLayer,
): LoadedConfig {
  const flags = inputs.flags ?? {};
  const wholeNode = merged([...operators, set]).has("process.roles");
  const given = wholeNode ? operators : [...presetLayers(inputs.preset), ...operators];
  const implied = impliedLayer([...given, set], inputs.dataDirectory, wholeNode, flags);
  const base = [implied, ...given, set];
  const ofFlags = flagLayer(flags, merged(base), hasChosenInterface(inputs, operators));
  const layers = [...base.slice(0, -1), ofFlags, set];
  return loadBrokerConfig(
    withControllerListener(layers, wholeNode, controllerAddress(implied, base)),
  );
}

/** Whether the operator has said where to listen. The loopback listener of a plain `moldau secure` is only a default. */
function hasChosenInterface(
  { baseFile, flags }: NodeConfigInputs,
  operators: readonly ConfigLayer[],
): boolean {
  const at = operators.findLastIndex(({ texts }) => texts.has("listeners"));
  const texts = operators[at]?.texts;
  if (texts === undefined) return false;
  if (at > 0 || baseFile === undefined || flags?.advertised?.includes("://") === true) return true;
  return (
    texts.has("advertised.listeners") || !texts.get("listeners")?.startsWith(`CLIENTS://${LOCAL}:`)
  );
}

function presetLayers(preset: ReadonlyMap<string, string> | undefined): ConfigLayer[] {
  return preset === undefined ? [] : [{ origin: "the preset", texts: preset, implied: true }];
}

function merged(layers: readonly ConfigLayer[]): Map<string, string> {
  const texts = new Map<string, string>();
  for (const layer of layers) for (const [name, text] of layer.texts) texts.set(name, text);
  return texts;
}

function setLayer(assignments: readonly string[]): ConfigLayer {
  const texts = new Map<string, string>();
  for (const assignment of assignments) {
    const equals = assignment.indexOf("=");
    const name = equals === -1 ? assignment : assignment.slice(0, equals);
    texts.set(name.trim(), equals === -1 ? "" : assignment.slice(equals + 1));
  }
  return { origin: "--set", texts };
}

/** Defaults that depend on the settings that were given. */
function impliedLayer(
  given: readonly ConfigLayer[],
  dataDirectory: string,
  wholeNode: boolean,
  { port: portFlag, anyControllerPort = false, ignoresVoterPort = false }: NodeFlags,
): ConfigLayer {
  const said = merged(given);
  const texts = new Map([["log.dir", dataDirectory]]);
  const layer: ConfigLayer = { origin: "the defaults", texts, implied: true };
  if (wholeNode) return layer;
  const nodeId = nodeIdOf(said) ?? "1";
  const quorum = votersIn(said);
  const own = quorum.find(({ id }) => id === nodeId);
  // Other nodes connect to this one at the host that they know, and to both listeners.
  const isReached = quorum.length > 1 && own !== undefined && !isLocal(own.host);
  const clientPort = portFlag ?? DEFAULT_PORT;
  const clients = `PLAINTEXT://${isReached ? "" : LOCAL}:${clientPort}`;
  const listeners = said.get("listeners") ?? clients;
  const controller = firstOf(said.get("controller.listener.names") ?? "CONTROLLER");
  // No other node connects to a controller that no setting names, and two such nodes on one machine must not collide.
  const freePort = portFlag !== undefined || anyControllerPort ? 0 : freeControllerPort(listeners);
  // The only voter can leave its port to the clients.
  const isNamed =
    own !== undefined && (quorum.length > 1 || (own.port !== clientPort && !ignoresVoterPort));
  const port = isNamed ? own.port : freePort;
  texts.set("process.roles", "broker,controller");
  texts.set("node.id", nodeId);
  texts.set("controller.listener.names", controller);
  texts.set("controller.quorum.voters", `${nodeId}@${LOCAL}:${port}`);
  const protocols = brokerSettingsByName.get(PROTOCOL_MAP)?.type.defaultText ?? "";
  texts.set(PROTOCOL_MAP, `${protocols},${controller}:PLAINTEXT`);
  texts.set("listeners", `${clients},${controller}://${isReached ? "" : LOCAL}:${port}`);
  if (isReached && !said.has("listeners")) {
    texts.set("advertised.listeners", `PLAINTEXT://${own.host}:${clientPort}`);
  }
  const first = /^\s*([^:,\s]+):\/\//.exec(listeners)?.[1];
  const hasUsual = /(^|,)\s*PLAINTEXT:\/\//i.test(listeners);
  if (first !== undefined && !hasUsual && !said.has("security.inter.broker.protocol")) {
    texts.set("inter.broker.listener.name", first);
  }
  return layer;
}

interface Voter {
  readonly id: string;
  readonly host: string;
  readonly port: number;
}

/** The voters of `controller.quorum.voters` that are written correctly. */
function votersIn(texts: ReadonlyMap<string, string>): Voter[] {
  return (texts.get("controller.quorum.voters") ?? "").split(",").flatMap((voter) => {
    const [, id = "", host = "", port = ""] = /^\s*(\d+)@(.+):(\d+)\s*$/.exec(voter) ?? [];
    return id === "" ? [] : [{ id, host, port: Number(port) }];
  });
}

function nodeIdOf(texts: ReadonlyMap<string, string>): string | undefined {
  return (texts.get("node.id") ?? texts.get("broker.id"))?.trim();
}

function isLocal(host: string): boolean {
  return host === "localhost" || host === "[::1]" || host.startsWith("127.");
}

/** Where this node's controller listens: at the port of its voter, else at the default one. */
function controllerAddress(implied: ConfigLayer, layers: readonly ConfigLayer[]): string {
  const texts = merged(layers);
  const nodeId = nodeIdOf(texts) ?? "";
  for (const voters of [votersIn(texts), votersIn(implied.texts)]) {
    const own = voters.find(({ id }) => id === nodeId);
    if (own === undefined) continue;
    return `${voters.length === 1 || isLocal(own.host) ? LOCAL : ""}:${own.port}`;
  }
  return `${LOCAL}:${freeControllerPort(texts.get("listeners") ?? "")}`;
}

/**
 * Adds a listener for controllers where `listeners` has only those for clients: without `process.roles`,
 * and where `listeners` was derived from the advertised ones.
 */
function withControllerListener(
  layers: readonly ConfigLayer[],
  wholeNode: boolean,
  address: string,
): ConfigLayer[] {
  const texts = merged(layers);
  const controller = firstOf(texts.get("controller.listener.names") ?? "");
  const named = texts.get("listeners");
  const at = layers.findLastIndex((layer) => layer.texts.has("listeners"));
  const derived = layers[at]?.origins?.get("listeners") === DERIVED_LISTENERS;
  const isController = (texts.get("process.roles") ?? "").includes("controller");
  if (!isController || controller === "" || (wholeNode && !derived)) return [...layers];
  const completed = layers.map((layer, index): ConfigLayer => {
    if (index !== at || named === undefined || mentions(named, controller, "://")) return layer;
    const listeners = `${named},${controller}://${address}`;
    return { ...layer, texts: new Map(layer.texts).set("listeners", listeners) };
  });
  const map = texts.get(PROTOCOL_MAP);
  if (map === undefined || mentions(map, controller, ":")) return completed;
  const mapped = layers.findLastIndex((layer) => layer.texts.has(PROTOCOL_MAP));
  return completed.map((layer, index): ConfigLayer => {
    if (index !== mapped) return layer;
    const texts = new Map(layer.texts).set(PROTOCOL_MAP, `${map},${controller}:PLAINTEXT`);
    return { ...layer, texts };
  });
}

/** Whether a list has an entry of that name before the separator. */
function mentions(list: string, name: string, separator: string): boolean {
  const wanted = `${name}${separator}`.toLowerCase();
  return list.split(",").some((entry) => entry.trim().toLowerCase().startsWith(wanted));
}

function firstOf(list: string): string {
  return (list.split(",")[0] ?? "").trim();
}

/**
 * Kafka's usual port for controllers, or the next one that is not in `listeners`. A node that avoids the usual port for
 * clients and lets the system choose another, as after `moldau secure --port`, may share its machine: it gets any port.
 */
function freeControllerPort(listeners: string): number {
  const taken = new Set([...listeners.matchAll(/:(\d+)\s*(?:,|$)/g)].map((match) => match[1]));
  if (taken.has("0") && !taken.has(String(DEFAULT_PORT))) return 0;
  let port = DEFAULT_CONTROLLER_PORT;
  while (taken.has(String(port))) port++;
  return port;
}

function flagLayer(
  flags: NodeFlags,
  texts: ReadonlyMap<string, string>,
  keepsInterface: boolean,
): ConfigLayer {
  const own = new Map<string, string>();
  const origins = new Map<string, string>();
  const put = (name: string, text: string, origin: string): void => {
    own.set(name, text);
    origins.set(name, origin);
  };
  if (flags.data !== undefined) put("log.dirs", flags.data, "--data");
  if (flags.tier !== undefined) put(TIER, flags.tier, "--tier");
  let listeners = texts.get("listeners") ?? "PLAINTEXT://:9092";
  if (flags.port !== undefined) {
    listeners = listeners.replace(/:(\d+)(?=\s*(?:,|$))/, `:${flags.port}`);
    put("listeners", listeners, "--port");
  }
  if (flags.advertised !== undefined) {
    const first = /^\s*([^:,\s]+):\/\/.*?:(\d+)\s*(?:,|$)/.exec(listeners);
    const [, name = "PLAINTEXT", port = String(DEFAULT_PORT)] = first ?? [];
    const advertised = advertisedListeners(flags.advertised, name, port);
    put("advertised.listeners", withBrokerListener(advertised, texts), "--advertised");
    // Clients on other machines are expected, so the default must not be loopback alone.
    if (!keepsInterface) {
      const [client = "", ...rest] = listeners.split(",");
      put("listeners", [onEveryInterface(client), ...rest].join(","), "--advertised");
    }
  }
  return { origin: "the flags", texts: own, origins };
}

/** `--advertised` is for clients, so a separate listener between the brokers keeps its address. */
function withBrokerListener(advertised: string, texts: ReadonlyMap<string, string>): string {
  const name = (
    texts.get("inter.broker.listener.name") ??
    texts.get("security.inter.broker.protocol") ??
    "PLAINTEXT"
  ).trim();
  if (mentions(advertised, name, "://")) return advertised;
  const kept = ["advertised.listeners", "listeners"]
    .flatMap((setting) => (texts.get(setting) ?? "").split(","))
    .find((listener) => mentions(listener, name, "://"));
  return kept === undefined ? advertised : `${advertised},${kept.trim()}`;
}

function advertisedListeners(advertised: string, name: string, port: string): string {
  if (advertised.includes("://")) return advertised;
  return /:\d+$/.test(advertised) ? `${name}://${advertised}` : `${name}://${advertised}:${port}`;
}
