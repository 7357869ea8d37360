/**
 * Listeners, advertised listeners and controllers of a node, read from the texts of their settings and
 * checked against each other as in Kafka.
 */
import { type BrokerConfig } from "./broker-config.ts";
import { type BrokerSettingName } from "./settings/broker-settings.ts";
import { type ConfigProblem } from "./config-error.ts";
import { problemList, type Report } from "./problem-list.ts";

export type SecurityProtocol = "PLAINTEXT" | "SSL" | "SASL_PLAINTEXT" | "SASL_SSL";
/** In the order of their numbers in the protocol. */
export const SECURITY_PROTOCOLS: readonly SecurityProtocol[] = [
  "PLAINTEXT",
  "SSL",
  "SASL_PLAINTEXT",
  "SASL_SSL",
];

/** One `NAME://host:port`. */
export interface Listener {
  /** In capitals. */
  readonly name: string;
  readonly protocol: SecurityProtocol;
  /** Empty: every interface when listening, this machine's own name when advertised. */
  readonly host: string;
  /** 0: any free port when listening; when advertised, the port that the node listens on. */
  readonly port: number;
}

export interface NodeListeners {
  /** To open for clients and brokers. */
  readonly brokers: readonly Listener[];
  /** To open for controllers; empty on a node without that role. */
  readonly controllers: readonly Listener[];
  /** The addresses in responses to clients. */
  readonly advertised: readonly Listener[];
  /**
   * The addresses of `controllers` for other nodes, in the order of `controllerNames`. A first listener without a host has
   * the address of this node in `controller.quorum.voters`, as in Kafka. The host is empty if no setting names one.
   */
  readonly advertisedControllers: readonly Listener[];
  /** Name of the listener between brokers; on a broker it is one of `advertised`. */
  readonly interBroker: string;
  /** Names of the listeners of controllers; this node connects to the first. */
  readonly controllerNames: readonly string[];
}

/** A controller by address; voters have ids. */
export interface QuorumVoter {
  readonly id: number;
  readonly host: string;
  readonly port: number;
}

interface Address {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

const LISTENER = /^([A-Za-z0-9_.-]+):\/\/(\[[0-9a-fA-F:.%]*\]|[0-9a-zA-Z\-%._]*):(\d{1,5})$/;
const PORT_MAX = 65_535;

/** The listeners of a configuration that was checked when it was loaded. */
export function nodeListeners(config: BrokerConfig): NodeListeners {
  return readListeners(config, () => {});
}

/** The protocol of a listener, also of one that only other nodes have. */
export function protocolOfListener(config: BrokerConfig, name: string): SecurityProtocol {
  return readProtocols(config, () => {}).get(name.toUpperCase()) ?? "PLAINTEXT";
}

/** The static voters; empty for a dynamic quorum. */
export function quorumVotersOf(config: BrokerConfig): QuorumVoter[] {
  return config.get("controller.quorum.voters").map((voter) => {
    const at = voter.indexOf("@");
    return { id: Number(voter.slice(0, at)), ...hostAndPort(voter.slice(at + 1)) };
  });
}

/** Controllers that know the quorum: the bootstrap servers, else the static voters. */
export function controllerAddresses(config: BrokerConfig): { host: string; port: number }[] {
  const servers = config.get("controller.quorum.bootstrap.servers");
  if (servers.length > 0) return servers.map(hostAndPort);
  return quorumVotersOf(config).map(({ host, port }) => ({ host, port }));
}

/** The controllers that are not this node. Only the static ones have ids; others are known by their addresses. */
export function otherControllerAddresses(config: BrokerConfig): { host: string; port: number }[] {
  const voters = quorumVotersOf(config);
  if (voters.length > 0) return voters.filter(({ id }) => id !== config.nodeId);
  const { advertisedControllers } = nodeListeners(config);
  const servers = controllerAddresses(config);
  const isOwn = (own: Listener, { host, port }: { host: string; port: number }): boolean => {
    if (own.port !== port && own.port !== 0) return false;
    // A listener on every interface does not say under which names this machine is known.
    if (own.host === "") return servers.length === 1;
    return own.host === host || LOCAL_HOSTS.has(host);
  };
  return servers.filter((server) => !advertisedControllers.some((own) => isOwn(own, server)));
}

/** Whether the node is broker and controller and knows no other controller: then nothing else is needed for a cluster. */
export function isWholeCluster(config: BrokerConfig): boolean {
  const roles = config.get("process.roles");
  const hasBothRoles = roles.includes("broker") && roles.includes("controller");
  return hasBothRoles && otherControllerAddresses(config).length === 0;
}

/** Hosts at which a node can listen, but to which nobody can connect. */
export const EVERY_INTERFACE: ReadonlySet<string> = new Set(["", "0.0.0.0", "::"]);
export const LOCAL_HOSTS: ReadonlySet<string> = new Set(["localhost", "127.0.0.1", "::1"]);

/** Everything that is wrong with the listeners and the quorum of a configuration. */
export function listenerProblems(
  config: BrokerConfig,
  originOf: (name: string) => string | undefined,
): ConfigProblem[] {
  const [problems, report] = problemList(config, originOf);
  const listeners = readListeners(config, report);
  // What follows would repeat a mistake in the texts themselves.
  if (problems.length > 0) return problems;
  checkNames(config, listeners, report);
  checkRoles(config, listeners, report);
  if (config.get("process.roles").includes("broker")) checkAdvertised(config, listeners, report);
  return problems;
}

function readListeners(config: BrokerConfig, report: Report): NodeListeners {
  const protocolOf = readProtocols(config, report);
  const controllerNames = config.get("controller.listener.names").map((name) => name.toUpperCase());
  const withProtocol = (setting: BrokerSettingName, addresses: readonly Address[]): Listener[] => {
    const listeners: Listener[] = [];
    for (const address of addresses) {
      const protocol = protocolOf.get(address.name);
      if (protocol !== undefined) listeners.push({ ...address, protocol });
      else reportUnmapped(address.name, setting, report);
    }
    return listeners;
  };
  const own = readAddresses("listeners", config.get("listeners"), report);
  const addresses = config.get("advertised.listeners");
  const all = withProtocol("listeners", own);
  const advertised =
    addresses === null
      ? all
      : withProtocol(
          "advertised.listeners",
          readAddresses("advertised.listeners", addresses, report),
        );
  const isController = (listener: Listener): boolean => controllerNames.includes(listener.name);
  const inOrderOfNames = controllerNames.flatMap((name) => all.filter((one) => one.name === name));
  const byName = config.get("inter.broker.listener.name");
  return {
    brokers: all.filter((listener) => !isController(listener)),
    controllers: all.filter(isController),
    advertised: advertised.filter((listener) => !isController(listener)),
    advertisedControllers: inOrderOfNames.map((listener) => {
      const address = advertised.find(({ name }) => name === listener.name) ?? listener;
      if (!EVERY_INTERFACE.has(address.host)) return address;
      const isFirst = listener.name === controllerNames[0];
      return { ...address, host: "", ...(isFirst ? ownVoterAddress(config) : {}) };
    }),
    interBroker: (byName ?? config.get("security.inter.broker.protocol")).toUpperCase(),
    controllerNames,
  };
}

/** The address of this node in `controller.quorum.voters`, if others can connect to it. */
function ownVoterAddress(config: BrokerConfig): { host: string; port: number } | undefined {
  const own = quorumVotersOf(config).find(({ id }) => id === config.nodeId);
  if (own === undefined || own.port === 0 || EVERY_INTERFACE.has(own.host)) return undefined;
  return { host: own.host, port: own.port };
}

function reportUnmapped(name: string, setting: BrokerSettingName, report: Report): void {
  report(
    "listener.security.protocol.map",
    `it has no protocol for the listener ${name} of ${setting}`,
    `Add ${name}:PLAINTEXT to listener.security.protocol.map.`,
  );
}

function readAddresses(
  setting: BrokerSettingName,
  texts: readonly string[],
  report: Report,
): Address[] {
  const addresses: Address[] = [];
  for (const text of texts) {
    const match = LISTENER.exec(text);
    const port = Number(match?.[3]);
    if (match === null || port > PORT_MAX) {
      const reason = `"${text}" is not NAME://host:port`;
      report(
        setting,
        reason,
        `Write ${setting} as PLAINTEXT://localhost:9092, with commas between.`,
      );
      continue;
    }
    addresses.push({ name: match[1]!.toUpperCase(), host: match[2]!.replace(/[[\]]/g, ""), port });
  }
  const seen = new Set<string>();
  for (const { name } of addresses) {
    if (seen.has(name)) {
      report(setting, `the name ${name} appears twice`, "Give each listener a name of its own.");
    }
    seen.add(name);
  }
  if (setting === "listeners") checkPorts(addresses, report);
  return addresses;
}

/** Two listeners may share a port only if one has an IPv4 and the other an IPv6 address. */
function checkPorts(addresses: readonly Address[], report: Report): void {
  const byPort = new Map<number, Address[]>();
  for (const address of addresses) {
    if (address.port === 0) continue;
    byPort.getOrInsert(address.port, []).push(address);
  }
  for (const [port, sharing] of byPort) {
    if (sharing.length === 1) continue;
    const both = sharing.some(isIpv4) && sharing.some((address) => address.host.includes(":"));
    if (sharing.length === 2 && both) continue;
    const names = sharing.map((address) => address.name).join(" and ");
    report("listeners", `${names} share the port ${port}`, "Give each listener a port of its own.");
  }
}

function isIpv4(address: Address): boolean {
  return /^\d+\.\d+\.\d+\.\d+$/.test(address.host);
}

/**
 * The protocol of each listener name. With the default map, and without a secured listener, those of
 * controllers use PLAINTEXT, as in Kafka.
 */
function readProtocols(config: BrokerConfig, report: Report): Map<string, SecurityProtocol> {
  const protocols = new Map<string, SecurityProtocol>();
  for (const entry of config.get("listener.security.protocol.map").split(",")) {
    if (entry.trim() === "") continue;
    const colon = entry.lastIndexOf(":");
    const named = entry
      .slice(colon + 1)
      .trim()
      .toUpperCase();
    const protocol = SECURITY_PROTOCOLS.find((known) => known === named);
    if (colon === -1 || protocol === undefined) {
      report(
        "listener.security.protocol.map",
        `"${entry.trim()}" is not NAME:PROTOCOL`,
        `Write NAME:PLAINTEXT; the protocols are ${SECURITY_PROTOCOLS.join(", ")}.`,
      );
      continue;
    }
    protocols.set(entry.slice(0, colon).trim().toUpperCase(), protocol);
  }
  if (config.isExplicit("listener.security.protocol.map")) return protocols;
  const secured = config
    .get("listeners")
    .some((listener) => /^(SSL|SASL_PLAINTEXT|SASL_SSL):/i.test(listener));
  for (const name of config.get("controller.listener.names")) {
    const known = protocols.has(name.toUpperCase());
    if (!known && !secured) protocols.set(name.toUpperCase(), "PLAINTEXT");
  }
  return protocols;
}

function checkNames(config: BrokerConfig, listeners: NodeListeners, report: Report): void {
  const known = [...listeners.brokers.map(({ name }) => name), ...listeners.controllerNames];
  const early = config.get("early.start.listeners") ?? [];
  const stray = early.find((name) => !known.includes(name.toUpperCase()));
  if (stray !== undefined) {
    report(
      "early.start.listeners",
      `${stray} is not a listener of this node`,
      `Name some of ${known.join(", ")}.`,
    );
  }
  const explicit = (name: BrokerSettingName): boolean => config.isExplicit(name);
  if (explicit("inter.broker.listener.name") && explicit("security.inter.broker.protocol")) {
    report(
      "security.inter.broker.protocol",
      "inter.broker.listener.name is set too, and only one of them may be",
      "Keep inter.broker.listener.name and leave security.inter.broker.protocol out.",
    );
  }
}

function checkRoles(config: BrokerConfig, listeners: NodeListeners, report: Report): void {
  const roles = config.get("process.roles");
  if (!roles.includes("controller")) {
    if (listeners.controllers.length === 0) return;
    const [first] = listeners.controllers;
    report(
      "listeners",
      `${first?.name} is a listener of controllers, and this node is only a broker`,
      "Remove it from listeners, not from controller.listener.names.",
    );
    return;
  }
  const open = listeners.controllers.map((listener) => listener.name);
  const missing = listeners.controllerNames.find((name) => !open.includes(name));
  if (missing !== undefined) {
    report(
      "controller.listener.names",
      `this node is a controller, and ${missing} does not appear in listeners`,
      `Add ${missing}://localhost:9093 to listeners.`,
    );
  }
  if (!roles.includes("broker") && listeners.brokers.length > 0) {
    report(
      "listeners",
      `this node is only a controller, and ${listeners.brokers[0]?.name} is a listener of brokers`,
      "Keep only those of controller.listener.names in listeners.",
    );
  }
}

function checkAdvertised(config: BrokerConfig, listeners: NodeListeners, report: Report): void {
  const setting =
    config.get("advertised.listeners") === null ? "listeners" : "advertised.listeners";
  const example = listeners.brokers[0]?.name ?? "PLAINTEXT";
  if (listeners.advertised.length === 0) {
    report(
      setting,
      "it has no listener for clients",
      `Add ${example}://localhost:9092; those of controller.listener.names are not for clients.`,
    );
    return;
  }
  const open = listeners.brokers.map((listener) => listener.name);
  for (const { name, host, port } of listeners.advertised) {
    if (!open.includes(name)) {
      report(
        setting,
        `${name} does not appear in listeners, so no client could connect to it`,
        `Add ${name}://:${port} to listeners, or advertise one of ${open.join(", ")}.`,
      );
    }
    if (host !== "0.0.0.0" && host !== "::") continue;
    report(
      "advertised.listeners",
      `clients cannot connect to ${host}, which stands for every interface of this machine`,
      `Set advertised.listeners to ${name}://localhost:${port}, or to the name clients use.`,
    );
  }
  if (!listeners.advertised.some((listener) => listener.name === listeners.interBroker)) {
    const names = listeners.advertised.map((listener) => listener.name).join(", ");
    report(
      "inter.broker.listener.name",
      `brokers would talk over ${listeners.interBroker}, which is not advertised`,
      `Set inter.broker.listener.name to one of ${names}.`,
    );
  }
}

function hostAndPort(text: string): { host: string; port: number } {
  const colon = text.lastIndexOf(":");
  return { host: text.slice(0, colon).replace(/[[\]]/g, ""), port: Number(text.slice(colon + 1)) };
}
