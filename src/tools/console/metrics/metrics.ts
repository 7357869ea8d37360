import { apiName } from "../../../common/protocol/apis.ts";
import type {
  BrokerInsight,
  BrokerProcess,
  Observations,
  ProcessNow,
  QuotaUsage,
} from "../sampling/broker-insight.ts";
import type { PartitionSample } from "../sampling/cluster-sample.ts";
import type { BrokerInfo } from "../shared/cluster-api.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { logsOf, partitionLags, topicsOf } from "../state/group-lag.ts";
import { topicPartitionName } from "../../../common/core/topic-partition.ts";
import { RECENT_MS } from "../state/record-times.ts";
import { clientMetricLines } from "./client-metric-lines.ts";
import { counter, gauge, MetricFamily } from "./metric-family.ts";
import { isUpperBound } from "../shared/upper-bounds.ts";
import { HEALTH_LEVELS } from "../../admin/stream-programs/health-levels.ts";

const partitionLabels = ["topic", "partition"] as const;
const groupPartitionLabels = ["group", "topic", "partition"] as const;
const quotaLabels = ["quota", "user", "client_id"] as const;
const dirLabels = ["broker", "path"] as const;

/** Metrics of the whole cluster, available for any Kafka. */
export const clusterFamilies = {
  up: gauge(
    "moldau_cluster_up",
    "1 if the cluster answers; if 0, the other metrics are the last known.",
  ),
  hasController: gauge(
    "moldau_cluster_has_controller",
    "1 if a broker of this console is in contact with an active controller.",
  ),
  offline: gauge("moldau_cluster_offline_partitions", "Partitions without a leader."),
  underReplicated: gauge(
    "moldau_cluster_under_replicated_partitions",
    "Partitions with a replica that is not in sync.",
  ),
  replicaCount: gauge("moldau_topic_partition_replicas", "Number of replicas.", partitionLabels),
  end: gauge("moldau_topic_partition_end_offset", "Offset of the next record.", partitionLabels),
  start: gauge(
    "moldau_topic_partition_start_offset",
    "Offset of the first record.",
    partitionLabels,
  ),
  inSync: gauge("moldau_topic_partition_in_sync_replicas", "Replicas in sync.", partitionLabels),
  size: gauge("moldau_topic_size_bytes", "Bytes of all replicas of the topic.", ["topic"]),
  topicLag: gauge("moldau_topic_lag_records", "Lag of all groups in the topic.", ["topic"]),
  committed: gauge(
    "moldau_group_committed_offset",
    "Offset that the group has committed.",
    groupPartitionLabels,
  ),
  groupLag: gauge(
    "moldau_group_lag_records",
    "Records that the group has not read yet.",
    groupPartitionLabels,
  ),
  lagIsUpperBound: gauge(
    "moldau_group_lag_is_upper_bound",
    "1 if the lag of the group counts offsets, some of which may hold no record.",
    ["group"],
  ),
  lagSeconds: gauge(
    "moldau_group_lag_seconds",
    "Age of the next record that the group has to read; 0 below a minute.",
    groupPartitionLabels,
  ),
  late: gauge("moldau_group_late", "1 if that age is beyond the limit for the group.", ["group"]),
  members: gauge("moldau_group_members", "Members of the group.", ["group"]),
  stuck: gauge("moldau_group_stuck", "1 if a group with lag commits no offsets.", ["group"]),
  programState: gauge(
    "moldau_stream_program_state",
    "1 for the state that a stream program is in, and 0 for the others.",
    ["program", "state"],
  ),
  programDrops: counter(
    "moldau_stream_program_dropped_records_total",
    "Late records that a stream program has dropped, also before restarts.",
    ["program"],
  ),
  programEarlyLookups: gauge(
    "moldau_stream_program_early_lookups",
    "Lookups of the running instances that found no row, although their key has a later one.",
    ["program"],
  ),
  programLastDrop: gauge(
    "moldau_stream_program_last_drop_timestamp_seconds",
    "When a stream program last dropped a late record, or 0.",
    ["program"],
  ),
  replicas: gauge("moldau_broker_partitions", "Replicas on the broker.", ["broker"]),
  leaders: gauge("moldau_broker_leaders", "Partitions that the broker leads.", ["broker"]),
  dirUsed: gauge("moldau_log_dir_used_bytes", "Bytes of replicas in the directory.", dirLabels),
  dirFree: gauge("moldau_log_dir_free_bytes", "Free bytes on its volume.", dirLabels),
  dirOffline: gauge("moldau_log_dir_offline", "1 if the directory cannot be used.", dirLabels),
} as const;

/** Metrics that the processes of brokers report. */
export const brokerFamilies = {
  resident: gauge("moldau_process_resident_bytes", "Resident memory of the process."),
  heap: gauge("moldau_process_heap_used_bytes", "Used heap."),
  external: gauge("moldau_process_external_bytes", "Memory of buffers outside the heap."),
  started: gauge(
    "moldau_process_start_time_seconds",
    "Start time of the process, in seconds since 1970.",
  ),
  loopP99: gauge(
    "moldau_event_loop_delay_p99_seconds",
    "Delay of the event loop since the last scrape, 99th percentile.",
  ),
  loopMax: gauge(
    "moldau_event_loop_delay_max_seconds",
    "Longest delay of the event loop since the last scrape.",
  ),
  connections: gauge("moldau_connections", "Open client connections."),
  requests: counter("moldau_requests_total", "Received requests.", ["api"]),
  requestBytes: counter("moldau_request_bytes_total", "Bytes of requests.", ["api"]),
  duration: new MetricFamily(
    "moldau_request_duration_seconds",
    "histogram",
    "Time from request to response, waiting included, since the first scrape.",
    ["api"],
  ),
  acls: gauge("moldau_authorizer_acls", "ACLs of the cluster."),
  authorized: counter("moldau_authorization_requests_total", "Decisions of the authorizer.", [
    "result",
  ]),
  quotaLimit: gauge(
    "moldau_quota_limit",
    "Limit of a quota that clients used lately.",
    quotaLabels,
  ),
  quotaRate: gauge(
    "moldau_quota_rate",
    "Usage of the quota by its clients, in the unit of the limit.",
    quotaLabels,
  ),
  quotaThrottle: counter(
    "moldau_quota_throttle_seconds_total",
    "Time that clients had to wait for the quota.",
    quotaLabels,
  ),
  bytesIn: counter("moldau_topic_bytes_in_total", "Bytes produced since the first scrape.", [
    "topic",
  ]),
  recordsIn: counter("moldau_topic_records_in_total", "Records produced since the first scrape.", [
    "topic",
  ]),
  bytesOut: counter("moldau_topic_bytes_out_total", "Bytes fetched since the first scrape.", [
    "topic",
  ]),
} as const;

/**
 * The metrics in Prometheus' text format, line by line. `docs/reference/metrics.md` lists their names and labels; a test compares
 * both.
 */
export function* metricLines(
  state: ConsoleState,
  brokers: readonly BrokerInfo[],
  hasController: boolean | undefined,
): Generator<string, void, undefined> {
  const isUp = state.live.isAnswered && hasController !== false;
  yield clusterFamilies.up.head;
  // The first sample of a large cluster can take longer than a scrape may wait.
  if (!state.live.isPending || hasController === false)
    yield clusterFamilies.up.line([], isUp ? 1 : 0);
  yield clusterFamilies.hasController.head;
  if (hasController !== undefined)
    yield clusterFamilies.hasController.line([], Number(hasController));
  const unfenced = brokers.filter(({ isFenced }) => isFenced !== true);
  // Without a controller the metadata still name dead brokers as leaders and as in sync.
  if (isUp) yield* replicationLines(state, unfenced);
  yield* topicLines(state);
  yield* groupLines(state);
  yield* programLines(state);
  yield* brokerLines(unfenced);
  const { insight, observed } = state;
  if (insight === undefined || observed === undefined) return;
  const processes = scrapedProcesses(insight);
  yield* scrapedLines(
    familiesOf(insight),
    processes,
    observed.latencyBucketsMs,
    state.mayDescribeQuotas,
  );
  const mayKnow = topicFilter(state, processes);
  yield* trafficLines(observed, mayKnow);
  yield* clientMetricLines(
    processes.map(({ now, node }) => ({
      node: node[0],
      metrics: [...(now?.clientMetrics() ?? [])].filter(({ labels }) =>
        mayKnow(labels.get("topic") ?? ""),
      ),
    })),
  );
}

/** The metrics of memory, requests, ACLs and quotas, which the monitoring port of a node has too. */
export function brokerProcessLines(
  figures: BrokerProcess,
  bucketsMs: readonly number[],
): Iterable<string> {
  const own = { figures, now: figures.now("scrape"), node: [] };
  return scrapedLines(brokerFamilies, [own], bucketsMs, true);
}

function* scrapedLines(
  families: typeof brokerFamilies,
  processes: readonly ScrapedProcess[],
  bucketsMs: readonly number[],
  withQuotas: boolean,
): Generator<string, void, undefined> {
  yield* processLines(families, processes);
  yield* requestLines(families, processes, bucketsMs);
  yield* authorizerLines(families, processes);
  if (withQuotas) yield* quotaLines(families, processes);
}

/** The brokers count all topics. With an authorizer, a user learns only of those that the cluster lists for this user. */
function topicFilter(
  { view }: ConsoleState,
  processes: readonly ScrapedProcess[],
): (topic: string) => boolean {
  if (processes.some(({ now }) => now !== undefined && now.authorizer === undefined))
    return () => true;
  const listed = new Set(view.sample.topics.map(({ name }) => name));
  return (topic) => topic === "" || listed.has(topic);
}

function* replicationLines(
  { view, figures }: ConsoleState,
  brokers: readonly BrokerInfo[],
): Generator<string, void, undefined> {
  const { inSync, offline, underReplicated, leaders } = clusterFamilies;
  const counts = figures.replication();
  yield inSync.head;
  for (const { name, partitions } of view.sample.topics) {
    for (const { partition, isr } of partitions) yield inSync.line([name, partition], isr.length);
  }
  yield offline.head + offline.line([], counts.offline);
  yield underReplicated.head + underReplicated.line([], counts.underReplicated);
  yield leaders.head;
  for (const broker of brokers) yield leaders.line([broker.id], broker.leaders);
}

function* topicLines({ view }: ConsoleState): Generator<string, void, undefined> {
  const { end, start, replicaCount, size, topicLag } = clusterFamilies;
  const figures: readonly (readonly [MetricFamily, (one: PartitionSample) => number])[] = [
    [end, ({ endOffset }) => endOffset],
    [start, ({ startOffset }) => startOffset],
    [replicaCount, ({ replicas }) => replicas.length],
  ];
  for (const [family, valueOf] of figures) {
    yield family.head;
    for (const { name, partitions } of view.sample.topics) {
      for (const one of partitions) {
        const isKnown = one.isUnknown !== true || family === replicaCount;
        if (isKnown) yield family.line([name, one.partition], valueOf(one));
      }
    }
  }
  yield size.head;
  for (const { name, sizeBytes } of view.topicRows) {
    if (sizeBytes !== undefined) yield size.line([name], sizeBytes);
  }
  yield topicLag.head;
  for (const { name, lag } of view.topicRows)
    if (lag !== undefined) yield topicLag.line([name], lag);
}

function* groupLines({ view }: ConsoleState): Generator<string, void, undefined> {
  const { committed, groupLag, lagIsUpperBound, lagSeconds, late, members, stuck } =
    clusterFamilies;
  const { topics, groups } = view.sample;
  yield committed.head;
  for (const group of groups) {
    for (const [topic, offsets] of group.committed) {
      for (const [partition, offset] of offsets) {
        yield committed.line([group.name, topic, partition], offset);
      }
    }
  }
  const byName = new Map(topics.map((topic) => [topic.name, topic]));
  yield groupLag.head;
  for (const group of groups) {
    for (const topic of topicsOf(group)) {
      for (const { partition, lag } of partitionLags(group, topic, logsOf(byName.get(topic)))) {
        if (lag !== undefined) yield groupLag.line([group.name, topic, partition], lag.records);
      }
    }
  }
  yield lagSeconds.head;
  for (const group of groups) {
    const times = view.nextRecordTimes(group.name);
    for (const topic of topicsOf(group)) {
      for (const { partition, lag } of partitionLags(group, topic, logsOf(byName.get(topic)))) {
        if (lag === undefined) continue;
        const ms =
          lag.records > 0 ? times.get(topicPartitionName(topic, partition)) : view.sample.atMs;
        // Unknown for the first seconds.
        if (ms === undefined) continue;
        const ageMs = view.sample.atMs - ms;
        const seconds = ageMs > RECENT_MS ? Math.round(ageMs / 1000) : 0;
        yield lagSeconds.line([group.name, topic, partition], seconds);
      }
    }
  }
  const known = view.groupRows.filter(({ lag }) => lag !== undefined);
  yield lagIsUpperBound.head;
  for (const row of known) yield lagIsUpperBound.line([row.name], Number(isUpperBound(row, "lag")));
  yield late.head;
  for (const row of known) yield late.line([row.name], row.isLate ? 1 : 0);
  yield members.head;
  for (const row of view.groupRows) {
    if (row.members !== undefined) yield members.line([row.name], row.members);
  }
  yield stuck.head;
  for (const row of known) yield stuck.line([row.name], row.isStuck ? 1 : 0);
}

function* programLines({ view }: ConsoleState): Generator<string, void, undefined> {
  const { programState, programDrops, programLastDrop, programEarlyLookups } = clusterFamilies;
  yield programState.head;
  for (const [name, health] of view.sample.programs ?? []) {
    for (const state of Object.keys(HEALTH_LEVELS))
      yield programState.line([name, state], Number(state === health.state));
  }
  const known = [...(view.sample.programs ?? [])].flatMap(([name, { drops }]) =>
    drops === undefined ? [] : { name, ...drops },
  );
  yield programEarlyLookups.head;
  for (const [name, { earlyLookups }] of view.sample.programs ?? [])
    if (earlyLookups !== undefined) yield programEarlyLookups.line([name], earlyLookups);
  yield programDrops.head;
  for (const { name, records } of known) yield programDrops.line([name], records);
  yield programLastDrop.head;
  for (const { name, lastMs } of known)
    yield programLastDrop.line([name], Math.floor(lastMs / 1_000));
}

function* brokerLines(brokers: readonly BrokerInfo[]): Generator<string, void, undefined> {
  const { replicas, dirUsed, dirFree, dirOffline } = clusterFamilies;
  yield replicas.head;
  for (const { id, partitions } of brokers) yield replicas.line([id], partitions);
  yield dirUsed.head;
  for (const { id, logDirs } of brokers) {
    for (const { path, usedBytes } of logDirs) yield dirUsed.line([id, path], usedBytes);
  }
  yield dirFree.head;
  for (const { id, logDirs } of brokers) {
    for (const { path, freeBytes } of logDirs) {
      if (freeBytes !== undefined) yield dirFree.line([id, path], freeBytes);
    }
  }
  yield dirOffline.head;
  for (const { id, logDirs } of brokers) {
    for (const { path, error } of logDirs) {
      yield dirOffline.line([id, path], error === undefined ? 0 : 1);
    }
  }
}

/** A broker's process, and what tells its lines from those of the others. */
interface ScrapedProcess {
  readonly figures: BrokerProcess;
  readonly now: ProcessNow | undefined;
  /** The value of the label `node`. It is there only if the console is for several processes. */
  readonly node: readonly number[];
}

function scrapedProcesses(insight: BrokerInsight): readonly ScrapedProcess[] {
  return insight.processes().map((figures) => ({
    figures,
    now: figures.now("scrape"),
    node: insight.nodeId === undefined ? [figures.nodeId] : [],
  }));
}

/** The families with the label `node` if there are several processes. */
function familiesOf(insight: BrokerInsight): typeof brokerFamilies {
  if (insight.nodeId !== undefined) return brokerFamilies;
  const entries = Object.entries(brokerFamilies).map(([key, one]) => [key, one.with("node")]);
  return Object.fromEntries(entries) as typeof brokerFamilies;
}

function* processLines(
  families: typeof brokerFamilies,
  processes: readonly ScrapedProcess[],
): Generator<string, void, undefined> {
  const { resident, heap, external, started, loopP99, loopMax, connections } = families;
  const figures: readonly (readonly [MetricFamily, (now: ProcessNow) => number | undefined])[] = [
    [resident, ({ process }) => process.residentBytes],
    [heap, ({ process }) => process.heapUsedBytes],
    [external, ({ process }) => process.externalBytes],
    [started, ({ startedMs }) => startedMs / 1000],
    [loopP99, ({ process }) => secondsOf(process.eventLoopP99Ms)],
    [loopMax, ({ process }) => secondsOf(process.eventLoopMaxMs)],
    [connections, (now) => now.connections],
  ];
  for (const [family, valueOf] of figures) {
    yield family.head;
    for (const { now, node } of processes) {
      const value = now && valueOf(now);
      if (value !== undefined) yield family.line(node, value);
    }
  }
}

function secondsOf(ms: number | undefined): number | undefined {
  return ms === undefined ? undefined : ms / 1000;
}

function* requestLines(
  { requests, requestBytes, duration }: typeof brokerFamilies,
  processes: readonly ScrapedProcess[],
  bucketsMs: readonly number[],
): Generator<string, void, undefined> {
  for (const [family, countsOf] of [
    [requests, (figures: BrokerProcess) => figures.requests],
    [requestBytes, (figures: BrokerProcess) => figures.requestBytes],
  ] as const) {
    yield family.head;
    for (const { figures, node } of processes) {
      const counts = countsOf(figures);
      for (let key = 0; key < counts.length; key++) {
        const count = counts[key] ?? 0;
        if (count > 0) yield family.line([apiName(key), ...node], count);
      }
    }
  }
  yield duration.head;
  for (const { figures, node } of processes) {
    for (const [key, latency] of figures.latencies.entries()) {
      if (latency === undefined) continue;
      const labels = [apiName(key), ...node];
      let sum = 0;
      for (const [index, boundMs] of bucketsMs.entries()) {
        sum += latency.counts[index] ?? 0;
        yield duration.bucket(labels, String(boundMs / 1000), sum);
      }
      yield duration.bucket(labels, "+Inf", latency.count);
      yield duration.line(labels, latency.sumMs / 1000, "_sum");
      yield duration.line(labels, latency.count, "_count");
    }
  }
}

function* authorizerLines(
  { acls, authorized }: typeof brokerFamilies,
  processes: readonly ScrapedProcess[],
): Generator<string, void, undefined> {
  const authorizers = processes.flatMap(({ now, node }) =>
    now?.authorizer === undefined ? [] : [{ node, authorizer: now.authorizer }],
  );
  if (authorizers.length > 0) {
    yield acls.head;
    for (const { node, authorizer } of authorizers) yield acls.line(node, authorizer.aclCount);
    yield authorized.head;
    for (const { node, authorizer } of authorizers) {
      yield authorized.line(["allowed", ...node], authorizer.allowedCount);
      yield authorized.line(["denied", ...node], authorizer.deniedCount);
    }
  }
}

function* quotaLines(
  { quotaLimit, quotaRate, quotaThrottle }: typeof brokerFamilies,
  processes: readonly ScrapedProcess[],
): Generator<string, void, undefined> {
  const usages = processes.flatMap(({ now, node }) =>
    [...(now?.quotaUsages() ?? [])].map((usage) => ({ node, usage })),
  );
  const figures: readonly (readonly [MetricFamily, (one: QuotaUsage) => number | undefined])[] = [
    [quotaLimit, ({ limit }) => limit],
    [quotaRate, ({ rate }) => rate],
    [quotaThrottle, ({ throttledMs }) => throttledMs / 1000],
  ];
  for (const [family, valueOf] of figures) {
    yield family.head;
    for (const { node, usage } of usages) {
      const value = valueOf(usage);
      const { quota, user = "", clientId = "" } = usage;
      if (value !== undefined) yield family.line([quota, user, clientId, ...node], value);
    }
  }
}

function* trafficLines(
  observed: Observations,
  mayKnow: (topic: string) => boolean,
): Generator<string, void, undefined> {
  const { bytesIn, recordsIn, bytesOut } = brokerFamilies;
  const produced = [...observed.produced.values()].filter(({ topic }) => mayKnow(topic));
  yield bytesIn.head;
  for (const { topic, bytes } of produced) yield bytesIn.line([topic], bytes);
  yield recordsIn.head;
  for (const { topic, records } of produced) yield recordsIn.line([topic], records);
  const fetched = new Map<string, number>();
  for (const { topic, bytes } of [...observed.fetched.values(), ...observed.replicated.values()]) {
    if (mayKnow(topic)) fetched.set(topic, (fetched.get(topic) ?? 0) + bytes);
  }
  yield bytesOut.head;
  for (const [topic, bytes] of fetched) yield bytesOut.line([topic], bytes);
}
