import type { BrokerConfig } from "../server/config/broker-config.ts";
import { loadNodeConfig } from "../server/config/node-config.ts";
import { TIER } from "../server/config/tiering/tier-setting.ts";
import { MoldauError } from "../common/core/errors.ts";
import { BROKERS_LISTENER } from "./planned-answers.ts";
import type { TestUsers } from "./test-users.ts";

/** Defaults for tests. */
const SETTINGS: Readonly<Record<string, string>> = {
  "group.consumer.assignment.interval.ms": "0",
  "group.consumer.heartbeat.interval.ms": "1000",
  "group.consumer.min.heartbeat.interval.ms": "100",
  "group.consumer.min.session.timeout.ms": "100",
  "group.consumer.session.timeout.ms": "10000",
  "group.initial.rebalance.delay.ms": "0",
  "group.min.session.timeout.ms": "100",
  // Kafka's default. As a set value, it lets a partition with one replica answer without a flush.
  "log.flush.interval.messages": "9223372036854775807",
  "offsets.topic.num.partitions": "1",
  // A virtual clock would fill the log with idle records.
  "metadata.max.idle.interval.ms": "0",
};
const TIER_SETTINGS: Readonly<Record<string, string>> = {
  [TIER]: "s3://test",
  // Otherwise compaction would wait for minutes, until the backup has the records.
  "rsm.config.backup.compacted.retention.ms": "0",
  "rlmm.config.remote.log.metadata.topic.num.partitions": "1",
  "remote.log.manager.task.interval.ms": "1000",
  "log.retention.check.interval.ms": "1000",
  "log.initial.task.delay.ms": "1000",
};
/** Settings that the options determine. */
const SETTINGS_OF_OPTIONS: ReadonlySet<string> = new Set([
  "process.roles",
  "node.id",
  "listeners",
  "advertised.listeners",
  "controller.listener.names",
  "controller.quorum.voters",
  "log.dir",
  "log.dirs",
]);

/** The host of an only broker in the simulated network; several have numbers. */
export const BROKER_HOST = "broker";
export const BROKER_PORT = 9092;
const CONTROLLER_PORT = 9093;
const REPLICATION_PORT = 9094;
/** The controller of several brokers has a process of its own, so that every broker may be stopped. */
export const CONTROLLER = { id: 100, host: "controller" } as const;

export interface TestNode {
  readonly id: number;
  /** In the simulated network. */
  readonly host: string;
  /** The data directory of the node. */
  readonly directory: string;
}

export interface ConfigOptions {
  /** The settings that the test has given, by name. */
  readonly settings: Readonly<Record<string, string | number | boolean>>;
  readonly tier: boolean;
  /** How many the cluster has. */
  readonly brokers: number;
  /** The address for clients; `undefined` for a controller. */
  readonly advertised: { readonly host: string; readonly port: number } | undefined;
  /** With users, clients have to log in. */
  readonly users: TestUsers | undefined;
}

/** @throws MoldauError for a setting that the options determine, ConfigError for invalid ones */
export function testNodeConfig(node: TestNode, options: ConfigOptions): BrokerConfig {
  const { settings, brokers } = options;
  const refused = Object.keys(settings).find((name) => SETTINGS_OF_OPTIONS.has(name));
  if (refused !== undefined) {
    throw new MoldauError(`the options of testBroker determine ${refused}`, {
      code: "INVALID_CONFIG",
      remedy: "Use network, port, disk and path instead.",
    });
  }
  const given = Object.entries({
    ...SETTINGS,
    ...(options.tier ? TIER_SETTINGS : {}),
    ...replication(node, brokers),
    ...settings,
    ...options.users?.settings(settings),
  });
  const roles = brokers === 1 ? onlyNode(node, options) : oneOfSeveral(node, options);
  const { config } = loadNodeConfig({
    dataDirectory: node.directory,
    flags: {
      set: [
        ...given.map(([name, value]) => `${name}=${value}`),
        `node.id=${node.id}`,
        "controller.listener.names=CONTROLLER",
        ...roles,
      ],
    },
  });
  return config;
}

/** As in `moldau start --brokers`: topics survive the loss of one broker. */
function replication({ id }: TestNode, brokers: number): Record<string, string> {
  if (brokers === 1) return { "offsets.topic.replication.factor": "1" };
  const factor = String(Math.min(brokers, 3));
  return {
    "offsets.topic.replication.factor": factor,
    "default.replication.factor": factor,
    "min.insync.replicas": brokers < 3 ? "1" : "2",
    "broker.rack": `rack-${((id - 1) % 3) + 1}`,
    ...(brokers === 2 ? { "transaction.state.log.min.isr": "1" } : {}),
  };
}

function onlyNode({ id, host }: TestNode, { advertised, users }: ConfigOptions): string[] {
  return [
    "process.roles=broker,controller",
    ...(users === undefined
      ? []
      : [
          "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
          "inter.broker.listener.name=PLAINTEXT",
          "sasl.mechanism.inter.broker.protocol=PLAIN",
        ]),
    `listeners=PLAINTEXT://${host}:${BROKER_PORT},CONTROLLER://${host}:${CONTROLLER_PORT}`,
    `advertised.listeners=PLAINTEXT://${advertised?.host}:${advertised?.port}`,
    `controller.quorum.voters=${id}@${host}:${CONTROLLER_PORT}`,
  ];
}

function oneOfSeveral({ host }: TestNode, { advertised, users }: ConfigOptions): string[] {
  const voters = `controller.quorum.voters=${CONTROLLER.id}@${CONTROLLER.host}:${CONTROLLER_PORT}`;
  if (advertised === undefined) {
    return [
      "process.roles=controller",
      `listeners=CONTROLLER://${host}:${CONTROLLER_PORT}`,
      voters,
    ];
  }
  const replicating = `${BROKERS_LISTENER}://${host}:${REPLICATION_PORT}`;
  return [
    "process.roles=broker",
    `listeners=PLAINTEXT://${host}:${BROKER_PORT},${replicating}`,
    `advertised.listeners=PLAINTEXT://${advertised.host}:${advertised.port},${replicating}`,
    `listener.security.protocol.map=PLAINTEXT:${users === undefined ? "PLAINTEXT" : "SASL_PLAINTEXT"},CONTROLLER:PLAINTEXT,${BROKERS_LISTENER}:PLAINTEXT`,
    `inter.broker.listener.name=${BROKERS_LISTENER}`,
    voters,
  ];
}
