import assert from "node:assert/strict";
import type { BrokerConfig } from "../../config/broker-config.ts";
import type { LogConfig } from "../../config/log-config.ts";
import { loadNodeConfig } from "../../config/node-config.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { errorName } from "../../../common/protocol/error-code.ts";
import { batchesIn } from "../../../common/records/record-batch.ts";
import { SimWorld } from "../../../common/platform/simulated/platform.ts";
import type { LogDirectory } from "../../storage/directories/log-directory.ts";
import { LogManager } from "../../storage/log-manager.ts";
import type { Log } from "../../storage/log.ts";
import { batchOf, logConfig, settings, TOPIC_ID } from "../../storage/storage.fixture.ts";
import { silentLogger, type Logger } from "../../../common/logging/logger.ts";
import { Partition, type FollowerRules, type PartitionState } from "./partition.ts";

/** The broker of a {@link ReplicaHost}. */
export const NODE = 1;
export const OTHER_TOPIC_ID = "q2fmqyrqXhVZzTXQHipTGQ";

/** Broker 1 leads, and has the only replica. */
export const alone: PartitionState = {
  leader: NODE,
  leaderEpoch: 5,
  partitionEpoch: 10,
  isr: [NODE],
  replicas: [NODE],
};
/** Broker 1 leads, and brokers 2 and 3 are in sync. */
export const leading: PartitionState = { ...alone, isr: [NODE, 2, 3], replicas: [NODE, 2, 3] };
/** Broker 2 leads, and brokers 1 and 3 are in sync. */
export const following: PartitionState = { ...leading, leader: 2 };

export interface LogOptions {
  /** Default `orders`. */
  readonly topic?: string;
  readonly topicId?: string;
  readonly partition?: number;
  readonly config?: Partial<LogConfig>;
  /** The leader epoch of each record, from offset 0 on. */
  readonly records?: readonly number[];
}

export interface ReplicaOptions
  extends LogOptions, Partial<Pick<Partition, "folderState" | "isRestoring">> {
  readonly rules?: FollowerRules;
  readonly highWatermark?: number;
}

/**
 * The disk, clock and logs of broker 1, for tests of the classes that hold or copy replicas. It has the log directories `/a`
 * and `/b`. The network takes no time and a sync takes 1 ms, so that tests can name exact times.
 */
export class ReplicaHost {
  readonly world = new SimWorld({ seed: 1, network: { delayMs: [0, 0], splitProbability: 0 } });
  readonly clock = this.world.clock;
  readonly #host = this.world.host("broker-1", { diskDelays: { syncMs: [1, 1], readMs: [0, 0] } });
  readonly disk = this.#host.disk;
  readonly platform: Platform = this.#host.start().platform;
  /** The lines of {@link logger}, each after its level. */
  readonly lines: string[] = [];
  readonly logger: Logger = {
    ...silentLogger,
    error: (message) => void this.lines.push(`error: ${message}`),
    warn: (message) => void this.lines.push(`warn: ${message}`),
    info: (message) => void this.lines.push(`info: ${message}`),
  };
  readonly logs = LogManager.open({
    platform: this.platform,
    logger: silentLogger,
    settings: settings("/a", { logDirs: ["/a", "/b"] }),
    nodeId: NODE,
    format: { clusterId: "kqRcYTpmTYqc3Vb-Q2Zt0A" },
    poisonReleasedMemory: true,
  });
  readonly #set: readonly string[];
  #config: BrokerConfig | undefined;

  /** `set` are settings of the broker, each `name=value`. */
  constructor(set: readonly string[] = []) {
    this.#set = set;
  }

  get config(): BrokerConfig {
    this.#config ??= loadNodeConfig({ dataDirectory: "/a", flags: { set: [...this.#set] } }).config;
    return this.#config;
  }

  directory(path: "/a" | "/b"): LogDirectory {
    return this.logs.directories().find((directory) => directory.path === path)!;
  }

  /** A new log in `/a`. */
  log(options: LogOptions = {}): Log {
    const { topic = "orders", topicId = TOPIC_ID, partition = 0, records = [] } = options;
    const config = logConfig({ segmentIndexBytes: 1024, ...options.config });
    const directoryId = this.directory("/a").id!;
    const log = this.logs.createLog({ topic, partition }, { topicId, config, directoryId });
    appendRecords(log, records);
    return log;
  }

  /** A replica with a new log. It has begun to lead if the state says so. */
  replica(state: PartitionState, options: ReplicaOptions = {}): Partition {
    const log = this.log(options);
    log.advanceHighWatermark(options.highWatermark ?? 0);
    const partition = new Partition({
      topic: log.topic,
      partition: log.partition,
      topicId: log.topicId!,
      log,
      nodeId: NODE,
      state,
      clock: this.clock,
      folderState: options.folderState ?? "found",
      isRestoring: options.isRestoring === true,
      ...(options.rules === undefined ? {} : { rules: options.rules }),
    });
    if (partition.isLeader) partition.startLeading();
    return partition;
  }
}

/** Batches of one record each as a leader stores them, with these leader epochs. */
export function storedBatches(baseOffset: number, epochs: readonly number[]): Buffer {
  return Buffer.concat(
    epochs.map((partitionLeaderEpoch, index) =>
      batchOf(1, { baseOffset: baseOffset + index, partitionLeaderEpoch }),
    ),
  );
}

/** Appends one record for each of these leader epochs. */
export function appendRecords(log: Log, epochs: readonly number[]): void {
  if (epochs.length === 0) return;
  const result = log.appendAsFollower(storedBatches(log.logEndOffset, epochs), 0);
  assert.equal(errorName(result.errorCode), "NONE");
}

/** All batches of a log. */
export function contentOf(log: Log): Buffer {
  const chunks: Buffer[] = [];
  for (let offset = log.logStartOffset; offset < log.logEndOffset;) {
    const options = { maxBytes: 1_000_000, upToOffset: log.logEndOffset, minOneBatch: true };
    const read = log.read(offset, options);
    assert.equal(errorName(read.errorCode), "NONE");
    chunks.push(Buffer.concat(read.chunks));
    read.release?.();
    offset = read.nextOffset;
  }
  return Buffer.concat(chunks);
}

/** The leader epoch of each batch of a log. */
export function epochsOf(log: Log): number[] {
  return Array.from(batchesIn(contentOf(log)), (batch) => batch.partitionLeaderEpoch);
}
