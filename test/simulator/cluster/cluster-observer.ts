import { createHash } from "node:crypto";
import { basename, dirname } from "node:path/posix";
import type { MetadataImage } from "../../../src/server/metadata/image.ts";
import { recordsOfImage } from "../../../src/server/metadata/image-writer.ts";
import { encodeClusterRecord } from "../../../src/server/metadata/record-codec.ts";
import { decodeQuorumState } from "../../../src/server/raft/quorum-state.ts";
import {
  completeBatchSizeAt,
  magicAt,
  RecordBatchView,
  verifyChecksumAt,
} from "../../../src/common/records/record-batch.ts";
import { hasUsableOffsets } from "../../../src/server/storage/segments/batch-scan.ts";
import type { ClientPlace } from "../history/client-history.ts";
import type { StoredBatch } from "../history/cluster-history.ts";
import type { History } from "../history/history.ts";
import type { SimDisk } from "../../../src/common/platform/simulated/disk.ts";
import { CleanedRanges } from "./cleaned-ranges.ts";
import type { ClusterUnderTest } from "./cluster-under-test.ts";
import { CommittedGroups } from "./committed-groups.ts";
import type { NodeUnderTest } from "./node-under-test.ts";

export const METADATA_PARTITION = "__cluster_metadata-0";
const QUORUM_STATE_FILE = "quorum-state";
const LOG_FILE = /^\d+\.log$/;

/**
 * Reads logs, leaders and metadata from the nodes themselves, without a request: followers do not answer
 * clients, and a response could hide what is on the disk.
 */
export class ClusterObserver {
  readonly #cluster: ClusterUnderTest;
  readonly #history: History;
  readonly #cleaned = new CleanedRanges();
  readonly #groups: CommittedGroups;
  /** The partitions with acknowledged records, and whether tiering removes their first segments. */
  readonly #written = new Map<string, { readonly isTiered: boolean }>();

  constructor(cluster: ClusterUnderTest, history: History) {
    this.#cluster = cluster;
    this.#history = history;
    this.#groups = new CommittedGroups(cluster, history);
  }

  observe(): void {
    const found = this.#cluster.nodes.map((node) => {
      const files = logFilesByFolder(node.host.disk);
      for (const [partition, segments] of files) this.#cleaned.found(partition, segments);
      return { node, files };
    });
    for (const { node, files } of found) this.#observeNode(node, files);
    for (const [partition, { isTiered }] of this.#written) {
      const replicas = found.map(({ node: { address, host, losses }, files }) => {
        const segments = files.get(partition) ?? [];
        const logStart = isTiered ? Number(basename(segments[0] ?? "0", ".log")) : 0;
        const strays = [...files]
          .filter(([folder]) => folder.startsWith(`${partition}.`) && folder.endsWith("-stray"))
          .flatMap(([, paths]) => paths);
        return {
          node: address.id,
          losses,
          logStart,
          batches: readWholeBatches(host.disk, segments),
          strayBatches: readWholeBatches(host.disk, strays),
        };
      });
      this.#history.emit({ kind: "replicas read", partition, replicas });
    }
    this.observeGroups();
  }

  /** From now on finds each acknowledged record in a log, and reads its partition from all disks. */
  followAcknowledged(): void {
    this.#history.add(() => ({
      name: "acknowledged-records",
      on: (event) => {
        if (event.kind === "record acknowledged" && event.offset >= 0) this.#find(event);
      },
    }));
  }

  #find({ partition: { topic, index, name }, offset }: ClientPlace): void {
    for (const { node, address, losses } of this.#cluster.nodes) {
      const log = node?.broker.replicas.partitionOf(topic.name, index)?.log;
      const leaderEpoch = log?.epochOf(offset);
      if (log === undefined || leaderEpoch === undefined) continue;
      if (log.config.compact || log.highWatermark <= offset) continue;
      this.#written.set(name, { isTiered: log.config.tiered });
      const holder = { node: address.id, losses };
      this.#history.emit({
        kind: "acknowledged record found",
        partition: name,
        offset,
        leaderEpoch,
        holder,
      });
      return;
    }
  }

  /** Replays the records that groups have written since the last call. */
  observeGroups(): void {
    // A single node may lose committed records that it has not synced.
    if (this.#cluster.nodes.length > 1) this.#groups.observe();
  }

  #observeNode(under: NodeUnderTest, files: ReadonlyMap<string, readonly string[]>): void {
    const { node, host } = under;
    if (node === undefined || !under.isUp) return;
    const { broker, nodeId } = node;
    this.#history.emit({
      kind: "resources used",
      node: nodeId,
      connections: node.connectionCount,
      openFiles: host.disk.openFiles,
      waiting: under.waitingEvents,
    });
    for (const partition of broker.replicas.partitions()) {
      if (partition.isOffline) continue;
      const name = `${partition.topic}-${partition.partition}`;
      const id = `${name} (${partition.topicId})`;
      const { log } = partition;
      const highWatermark = under.readableEnd(name, partition.highWatermark);
      const { compact, flushMessages } = log.config;
      // A directory that is offline may have an older replica.
      const segments = (files.get(name) ?? []).filter((path) => dirname(path) === log.folder);
      const logStart = compact ? this.#cleaned.endOf(name) : log.localStartOffset;
      const comparable = compact ? segments.slice(-1) : segments;
      const batches = readBatches(host.disk, comparable, highWatermark).filter(
        ({ baseOffset }) => !compact || baseOffset >= logStart,
      );
      const isSynced =
        flushMessages === 1 ||
        (log.config.flushesOnlyReplica && partition.state.replicas.length === 1);
      const stored = { node: nodeId, partition: id, isSynced, logStart, highWatermark, batches };
      this.#history.emit({ kind: "log stored", log: stored });
      this.#emitLeader(id, partition.leaderEpoch, partition.state.leader);
    }
    const { image } = broker;
    if (image.isEmpty) return;
    this.#observeMetadataLog(under, nodeId, image);
    const { offset } = image.provenance;
    const digest = digestOf(image);
    this.#history.emit({ kind: "metadata applied", node: nodeId, offset, digest });
  }

  #emitLeader(partition: string, leaderEpoch: number, leader: number): void {
    if (leader >= 0) this.#history.emit({ kind: "leader known", partition, leaderEpoch, leader });
  }

  /** The metadata log is committed up to the applied image; the leader is in a file beside it. */
  #observeMetadataLog(under: NodeUnderTest, node: number, image: MetadataImage): void {
    const { disk } = under.host;
    const partition = METADATA_PARTITION;
    const files = disk.files().filter((path) => basename(dirname(path)) === partition);
    const state = files.find((path) => basename(path) === QUORUM_STATE_FILE);
    if (state !== undefined && !disk.isDamaged(state)) {
      const { leaderId, epoch } = decodeQuorumState(disk.readWritten(state), state);
      if (leaderId !== undefined) this.#emitLeader(partition, epoch, leaderId);
    }
    const segments = files.filter((path) => LOG_FILE.test(basename(path)));
    const highWatermark = under.readableEnd(partition, image.provenance.offset + 1);
    const batches = readBatches(disk, segments, highWatermark);
    // After a fetched snapshot the log is an empty segment that begins behind it.
    const logStart = batches[0]?.baseOffset ?? Number(basename(segments[0] ?? "0", ".log"));
    const log = { node, partition, isSynced: true, logStart, highWatermark, batches };
    this.#history.emit({ kind: "log stored", log });
  }
}

/** The ends of all logs on a disk, by the names of their folders. */
export function logEndsOnDisk(disk: SimDisk): Map<string, number> {
  return new Map(
    [...logFilesByFolder(disk).keys()].map((name) => [name, logEndOnDisk(disk, name)]),
  );
}

/** The end of a log as its files have it; 0 without one. */
export function logEndOnDisk(disk: SimDisk, partition: string): number {
  const last = logFilesByFolder(disk).get(partition)?.at(-1);
  if (last === undefined) return 0;
  // An empty segment begins at the end of the one before.
  const start = Number(basename(last, ".log"));
  return readWholeBatches(disk, [last]).at(-1)?.nextOffset ?? start;
}

export function metadataEndOnDisk(disk: SimDisk): number {
  return logEndOnDisk(disk, METADATA_PARTITION);
}

/** Segment files in the order of their offsets, by the name of their folder. */
function logFilesByFolder(disk: SimDisk): Map<string, string[]> {
  const files = new Map<string, string[]>();
  for (const path of disk.files()) {
    if (!LOG_FILE.test(basename(path))) continue;
    const folder = basename(dirname(path));
    const found = files.get(folder);
    if (found === undefined) files.set(folder, [path]);
    else found.push(path);
  }
  return files;
}

/**
 * The batches of a node that may be down. Its last write may be torn, and in a preallocated file the missing bytes are zeros,
 * so the size of a batch does not show that.
 */
function readWholeBatches(disk: SimDisk, paths: readonly string[]): StoredBatch[] {
  const isWhole = (bytes: Buffer, at: number): boolean =>
    magicAt(bytes, at) === 2 && verifyChecksumAt(bytes, at) && hasUsableOffsets(bytes, at);
  return readBatches(disk, paths, Infinity, isWhole);
}

function readBatches(
  disk: SimDisk,
  paths: readonly string[],
  highWatermark: number,
  isWhole: (bytes: Buffer, at: number) => boolean = () => true,
): StoredBatch[] {
  const batches: StoredBatch[] = [];
  for (const path of paths) {
    if (Number(basename(path, ".log")) >= highWatermark) break;
    const bytes = disk.readWritten(path);
    for (let at = 0; ;) {
      const size = completeBatchSizeAt(bytes, at, bytes.length);
      if (size <= 0 || !isWhole(bytes, at)) break;
      const { baseOffset, nextOffset, partitionLeaderEpoch, crc } = new RecordBatchView(bytes, at);
      if (nextOffset > highWatermark) return batches;
      batches.push({ baseOffset, nextOffset, leaderEpoch: partitionLeaderEpoch, checksum: crc });
      at += size;
    }
  }
  return batches;
}

/** A hash of all records of an image, whatever their order. */
function digestOf(image: MetadataImage): string {
  const records = Array.from(recordsOfImage(image), (record) =>
    encodeClusterRecord(record).toString("hex"),
  );
  return createHash("sha1").update(records.sort().join("\n")).digest("hex");
}
