import type { BrokerConfig } from "../../../server/config/broker-config.ts";
import { nodeListeners, EVERY_INTERFACE, type Listener } from "../../../server/config/listeners.ts";
import type { LocalNode } from "./cluster-folder.ts";
import type { FreePorts } from "./free-ports.ts";
import { addressText } from "../../../common/wire/address.ts";

const LOCAL = "127.0.0.1";
/** Two listeners use at most this many ports between their nodes. */
const STEP_MAX = 1000;

export interface NodesListeners {
  /** The settings of each node. */
  readonly settings: readonly (readonly string[])[];
  /** The addresses of a listener on this machine, with commas between. */
  readonly addressesOf: (listener: string) => string;
}

/**
 * The settings with the listeners of each node of a cluster on this machine. All nodes have the listeners of a single
 * node, with higher ports. Controllers use free ports, because only the nodes themselves connect to them.
 */
export async function listenersOfNodes(
  config: BrokerConfig,
  nodes: readonly LocalNode[],
  free: FreePorts,
): Promise<NodesListeners> {
  const { brokers, controllers, advertised, interBroker } = nodeListeners(config);
  const ports = await portsOf(brokers, nodes.length, free);
  const voting = nodes.filter(({ isController }) => isController);
  const [controller] = controllers;
  const firstVoterPort = await free.take(voting.length);
  const voterPort = (node: LocalNode): number => firstVoterPort + voting.indexOf(node);
  const voterHost = EVERY_INTERFACE.has(controller?.host ?? "")
    ? LOCAL
    : (controller?.host ?? LOCAL);
  const voters = voting.map(
    (node) => `${node.id}@${addressText({ host: voterHost, port: voterPort(node) })}`,
  );
  const settings = nodes.map((node, index) => {
    const portOf = (name: string): number => ports.get(name)?.[index] ?? 0;
    const own = brokers.map((listener) => textOf(listener, portOf(listener.name)));
    if (node.isController && controller !== undefined) {
      own.push(textOf(controller, voterPort(node)));
    }
    return [
      `listeners=${own.join()}`,
      ...(config.get("advertised.listeners") === null
        ? []
        : [`advertised.listeners=${advertisedAt(advertised, brokers, portOf)}`]),
      `controller.listener.names=${controller?.name ?? "CONTROLLER"}`,
      `controller.quorum.voters=${voters.join()}`,
      `listener.security.protocol.map=${config.text("listener.security.protocol.map") ?? ""}`,
      ...(config.isExplicit("security.inter.broker.protocol")
        ? []
        : [`inter.broker.listener.name=${interBroker}`]),
    ];
  });
  const addressesOf = (name: string): string => {
    const host = brokers.find((listener) => listener.name === name)?.host ?? "";
    const known = EVERY_INTERFACE.has(host) ? "localhost" : host;
    return (ports.get(name) ?? []).map((port) => addressText({ host: known, port })).join();
  };
  return { settings, addressesOf };
}

/** Ports of each listener, one for each node. The first node has those of the settings. */
async function portsOf(
  listeners: readonly Listener[],
  nodes: number,
  free: FreePorts,
): Promise<ReadonlyMap<string, readonly number[]>> {
  const ports = new Map<string, readonly number[]>();
  const fixed = listeners.filter(({ port }) => port !== 0);
  const step = stepBetween(
    fixed.map(({ port }) => port),
    nodes,
  );
  for (const { name, port } of listeners) {
    const first = port === 0 ? await free.take(nodes) : port;
    const by = port === 0 ? 1 : step;
    ports.set(
      name,
      Array.from({ length: nodes }, (_, index) => first + index * by),
    );
  }
  return ports;
}

/** The smallest distance between nodes with which no two listeners share a port. */
function stepBetween(ports: readonly number[], nodes: number): number {
  for (let step = 1; step < STEP_MAX; step++) {
    const all = ports.flatMap((port) => Array.from({ length: nodes }, (_, at) => port + at * step));
    if (new Set(all).size === all.length) return step;
  }
  return STEP_MAX;
}

/** Advertised ports are as far above those of the settings as the ports on this machine. */
function advertisedAt(
  advertised: readonly Listener[],
  listeners: readonly Listener[],
  portOf: (name: string) => number,
): string {
  return advertised
    .map((listener) => {
      const own = listeners.find(({ name }) => name === listener.name)?.port ?? 0;
      const isSame = listener.port === 0 || own === 0;
      const port = isSame ? portOf(listener.name) : listener.port + portOf(listener.name) - own;
      return textOf(listener, port);
    })
    .join();
}

function textOf({ name, host }: Listener, port: number): string {
  return `${name}://${addressText({ host, port })}`;
}
