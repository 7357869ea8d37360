import assert from "node:assert/strict";
import type { ClientPlatform } from "../../src/libraries/client/cluster/cluster.ts";
import { SimulatedCluster } from "../../src/server/node/simulated-cluster.fixture.ts";
import { ANY_HOST, type SimNetwork } from "../../src/common/platform/simulated/network.ts";
import { machinePlatform } from "../real-time/client/machine.fixture.ts";
import {
  rackOf,
  readClusterTarget,
  type ClusterNode,
  type ClusterTarget,
} from "./cluster-target.fixture.ts";
import { Target } from "./target.fixture.ts";

/** A broker that is a controller too, and what a test can do to its process. */
export interface ControlledNode extends Omit<ClusterNode, "pid"> {
  readonly host: string;
  /** Makes the node silent without closing its connections. */
  freeze(): void;
  thaw(): void;
  /** Begins a clean shutdown. */
  stop(): void;
}

export type ThreeNodes = readonly [ControlledNode, ControlledNode, ControlledNode];
type Work = (target: Target, nodes: ThreeNodes) => Promise<void>;

const IDS = [1, 2, 3];
const LOG_DIRS = ["/data/logs-0", "/data/logs-1"];
const CONTROLLER_PORT = 9093;

/** As those of `npm run task -- interop client-cluster`. */
const SETTINGS = [
  "controller.quorum.voters=",
  `controller.quorum.bootstrap.servers=node-1:${CONTROLLER_PORT}`,
  `broker.rack=${rackOf(1)}`,
  "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector",
  "broker.session.timeout.ms=5000",
  "broker.heartbeat.interval.ms=500",
  `log.dirs=${LOG_DIRS.join(",")}`,
  "default.replication.factor=1",
  "min.insync.replicas=1",
  "offsets.topic.replication.factor=3",
  "offsets.topic.num.partitions=12",
  "group.initial.rebalance.delay.ms=0",
];

/**
 * Runs a test with three brokers, of which the first is the quorum's only voter: those of Apache Kafka if they are
 * configured, or new simulated ones. Those must log `expectedError` once, and no other error.
 */
export function withThreeBrokers(work: Work, expectedError?: RegExp): Promise<void> {
  const given = readClusterTarget();
  return given === undefined ? withSimulated(work, expectedError) : withProcesses(given, work);
}

function withProcesses({ nodes }: ClusterTarget, work: Work): Promise<void> {
  const controlled = nodes.map(({ pid, ...node }) => ({
    ...node,
    host: "127.0.0.1",
    freeze: () => void process.kill(pid, "SIGSTOP"),
    thaw: () => void process.kill(pid, "SIGCONT"),
    stop: () => void process.kill(pid, "SIGTERM"),
  }));
  return run(controlled, () => machinePlatform, work);
}

function withSimulated(work: Work, expectedError: RegExp | undefined): Promise<void> {
  const options = { roles: "broker,controller", voters: [1], set: SETTINGS };
  return SimulatedCluster.run(options, async (cluster) => {
    const { world } = cluster;
    for (const id of IDS.slice(1)) await cluster.start(id, { own: [`broker.rack=${rackOf(id)}`] });
    const frozen = new Set<string>();
    const nodes = cluster.running.map((node): ControlledNode => {
      const { host, port, nodeId } = node;
      return {
        id: nodeId,
        host,
        bootstrap: `${host}:${port}`,
        logDirs: LOG_DIRS,
        controllerPort: CONTROLLER_PORT,
        freeze() {
          frozen.add(host);
          blockOnly(world.network, frozen);
        },
        thaw() {
          frozen.delete(host);
          blockOnly(world.network, frozen);
        },
        // The cluster awaits the same promise at its end.
        stop: () => void node.close().catch(() => undefined),
      };
    });
    let clients = 0;
    await run(nodes, () => world.host(`client-${clients++}`).start().platform, work);
    if (expectedError !== undefined) assert.match(cluster.errors.shift() ?? "", expectedError);
  });
}

/** Blocks all links of these hosts, and no others. */
function blockOnly(network: SimNetwork, hosts: ReadonlySet<string>): void {
  network.clearLinks();
  for (const host of hosts) {
    network.block(host, ANY_HOST);
    network.block(ANY_HOST, host);
  }
}

async function run(
  nodes: readonly ControlledNode[],
  newPlatform: () => ClientPlatform,
  work: Work,
): Promise<void> {
  const bootstrap = nodes.map((node) => node.bootstrap).join(",");
  await using target = new Target({ bootstrap, newPlatform });
  await work(target, [nodes[0]!, nodes[1]!, nodes[2]!]);
}
