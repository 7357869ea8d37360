import type { BrokerTiering } from "../../../../server/broker/tiering/broker-tiering.ts";
import type {
  PartitionFigures,
  RemoteFigures,
} from "../../../../server/broker/tiering/tiering-figures.ts";
import type { Steps } from "../../../../server/broker/turns/turns.ts";
import { counter, gauge } from "../../../console/metrics/metric-family.ts";
import type { Exposition } from "./exposition.ts";
import type { WatchedNode } from "./watched-node.ts";

const TOPIC = ["topic"];

export const tieringFamilies = {
  failing: gauge(
    "moldau_bucket_failing",
    "1 while a task fails. The task is copy, deletion, metadata, read, backup, claim or produce.",
    ["task"],
  ),
  loss: gauge(
    "moldau_bucket_loss",
    "1 if the bucket was emptied, or has lost tiered segments that this leader cannot upload again.",
  ),
  loading: gauge(
    "moldau_tiering_loading_partitions",
    "Replicas whose list of tiered segments is not loaded yet.",
  ),
  sizeBytes: gauge(
    "kafka_server_brokertopicmetrics_remotelogsizebytes",
    "Bytes of tiered segments.",
    TOPIC,
  ),
  segments: gauge(
    "kafka_server_brokertopicmetrics_remotelogmetadatacount",
    "Tiered segments.",
    TOPIC,
  ),
  copyLagBytes: gauge(
    "kafka_server_brokertopicmetrics_remotecopylagbytes",
    "Bytes of closed segments that are not in the bucket yet.",
    TOPIC,
  ),
  copyLagSegments: gauge(
    "kafka_server_brokertopicmetrics_remotecopylagsegments",
    "Closed segments that are not in the bucket yet.",
    TOPIC,
  ),
  copyWait: gauge(
    "moldau_tiering_copy_wait_seconds",
    "Longest time for which a partition has had a segment to upload without finishing one.",
    TOPIC,
  ),
  deleteLagBytes: gauge(
    "kafka_server_brokertopicmetrics_remotedeletelagbytes",
    "Bytes of expired segments that are still in the bucket.",
    TOPIC,
  ),
  deleteLagSegments: gauge(
    "kafka_server_brokertopicmetrics_remotedeletelagsegments",
    "Expired segments that are still in the bucket, including those that a recovery point needs.",
    TOPIC,
  ),
  lostSegments: gauge(
    "moldau_tiering_lost_segments",
    "Segments in the bucket with records that the replicas have lost.",
    TOPIC,
  ),
  copiedBytes: counter(
    "kafka_server_brokertopicmetrics_remotecopybytes_total",
    "Bytes of uploaded segments.",
  ),
  copied: counter("moldau_tiering_copied_segments_total", "Uploaded segments."),
  copyRequests: counter(
    "kafka_server_brokertopicmetrics_remotecopyrequests_total",
    "Attempts to upload a segment.",
  ),
  copyErrors: counter(
    "kafka_server_brokertopicmetrics_remotecopyerrors_total",
    "Failed attempts to upload a segment.",
  ),
  damaged: counter(
    "moldau_tiering_damaged_segments_total",
    "Segments that were not uploaded because they are damaged on this broker's disk.",
  ),
  copyThrottle: counter(
    "moldau_tiering_copy_throttle_seconds_total",
    "Time that uploads have waited for their quota.",
  ),
  deleted: counter("moldau_tiering_deleted_segments_total", "Segments deleted from the bucket."),
  deleteRequests: counter(
    "kafka_server_brokertopicmetrics_remotedeleterequests_total",
    "Attempts to delete a segment from the bucket.",
  ),
  deleteErrors: counter(
    "kafka_server_brokertopicmetrics_remotedeleteerrors_total",
    "Failed attempts to delete from the bucket.",
  ),
  fetches: counter(
    "kafka_server_brokertopicmetrics_remotefetchrequests_total",
    "Reads of a partition that gave a consumer tiered records.",
  ),
  fetchedBytes: counter(
    "kafka_server_brokertopicmetrics_remotefetchbytes_total",
    "Bytes of tiered records to consumers.",
  ),
  fetchErrors: counter(
    "kafka_server_brokertopicmetrics_remotefetcherrors_total",
    "Failed reads from the bucket.",
  ),
  fetchThrottle: counter(
    "moldau_tiering_fetch_throttle_seconds_total",
    "Time for which the quota has refused tiered reads.",
  ),
  downloads: counter(
    "moldau_tiering_downloads_total",
    "Downloads of records, indexes and manifests for readers.",
  ),
  downloadedBytes: counter(
    "moldau_tiering_downloaded_bytes_total",
    "Bytes downloaded for readers.",
  ),
  pendingReads: gauge(
    "moldau_tiering_pending_reads",
    "Downloads and searches that run or wait for their turn.",
  ),
  cacheBytes: gauge(
    "moldau_tiering_cache_bytes",
    "Memory for tiered reads. The cache is records or indexes.",
    ["cache"],
  ),
  cacheLimit: gauge("moldau_tiering_cache_limit_bytes", "Limit of the cache of records."),
} as const;

const SUMS_OF_TOPIC = [
  "sizeBytes",
  "segments",
  "copyLagBytes",
  "copyLagSegments",
  "deleteLagBytes",
  "deleteLagSegments",
] as const satisfies readonly (keyof RemoteFigures)[];

export function* addTiering(out: Exposition, { broker: { tiering } }: WatchedNode): Steps<void> {
  if (tiering === undefined) return;
  addTasks(out, tiering);
  addReads(out, tiering);
  const ledByTopic = new Map<string, PartitionFigures[]>();
  let loading = 0;
  for (const figures of tiering.partitionFigures()) {
    yield;
    if (figures.remote === undefined) loading++;
    if (!figures.isLeader) continue;
    const led = ledByTopic.getOrInsert(figures.topic, []);
    led.push(figures);
  }
  out.add(tieringFamilies.loading, loading);
  for (const [topic, led] of ledByTopic) {
    yield;
    addTopic(out, topic, led);
  }
}

function addTopic(out: Exposition, topic: string, led: readonly PartitionFigures[]): void {
  const waitMs = led.reduce((longest, one) => Math.max(longest, one.copyWaitingMs), 0);
  out.add(tieringFamilies.copyWait, waitMs / 1000, [topic]);
  const known = led.flatMap(({ remote }) => remote ?? []);
  if (known.length < led.length) return;
  const lost = led.reduce((sum, { loss }) => sum + (loss?.segments ?? 0), 0);
  out.add(tieringFamilies.lostSegments, lost, [topic]);
  for (const name of SUMS_OF_TOPIC) {
    const total = known.reduce((sum, remote) => sum + remote[name], 0);
    out.add(tieringFamilies[name], total, [topic]);
  }
}

function addTasks(out: Exposition, tiering: BrokerTiering): void {
  const figures = tiering.figures();
  for (const task of ["copy", "deletion", "metadata"] as const)
    out.add(tieringFamilies.failing, figures[task].failing > 0, [task]);
  for (const [task, { failure }] of Object.entries(tiering.ownership?.refusals() ?? {}))
    out.add(tieringFamilies.failing, failure !== undefined, [task]);
  const { isEmptied, unreadable } = tiering.losses();
  out.add(tieringFamilies.loss, isEmptied || unreadable.length > 0);
  out.add(tieringFamilies.copiedBytes, figures.copiedBytes);
  out.add(tieringFamilies.copied, figures.copiedSegments);
  out.add(tieringFamilies.copyRequests, figures.copyRequests);
  out.add(tieringFamilies.copyErrors, figures.copy.errors);
  out.add(tieringFamilies.damaged, figures.damagedSegments);
  out.add(tieringFamilies.copyThrottle, figures.copyThrottledMs / 1000);
  out.add(tieringFamilies.deleted, figures.deletedSegments);
  out.add(tieringFamilies.deleteRequests, figures.deleteRequests);
  out.add(tieringFamilies.deleteErrors, figures.deletion.errors);
}

function addReads(out: Exposition, { reader }: BrokerTiering): void {
  const figures = reader.figures();
  out.add(tieringFamilies.failing, figures.failing > 0, ["read"]);
  out.add(tieringFamilies.fetches, figures.fetches);
  out.add(tieringFamilies.fetchedBytes, figures.fetchedBytes);
  out.add(tieringFamilies.fetchErrors, figures.errors);
  out.add(tieringFamilies.fetchThrottle, figures.throttledMs / 1000);
  out.add(tieringFamilies.downloads, figures.downloads);
  out.add(tieringFamilies.downloadedBytes, figures.downloadedBytes);
  out.add(tieringFamilies.pendingReads, figures.pending);
  out.add(tieringFamilies.cacheBytes, figures.cacheBytes, ["records"]);
  out.add(tieringFamilies.cacheBytes, figures.indexCacheBytes, ["indexes"]);
  out.add(tieringFamilies.cacheLimit, figures.cacheBytesMax);
}
