import type { Hono } from "hono";
import type { TopicDescription } from "../../../libraries/client/calls/describe-topics.ts";
import type { FoundOffset } from "../../../libraries/client/calls/offsets.ts";
import {
  answeredOffsets,
  describeTiering,
  type PartitionTiering,
} from "../../admin/tiered-offsets.ts";
import { type PartitionRow, type TopicDetail } from "../shared/topic-api.ts";
import { withoutRerunGroups } from "../../../libraries/client/failures/rerun-group.ts";
import { totalOf } from "../../../common/core/counts/lag.ts";
import { lagFields, partitionLags, skips, topicsOf, unread } from "../state/group-lag.ts";
import { AuthorizationError } from "../../../libraries/client/errors/errors.ts";
import type { GroupSample } from "../sampling/cluster-sample.ts";
import { configRoutes } from "./config-routes.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { topicRowOf } from "../state/topic-row.ts";
import { topicOwners } from "../../admin/stream-programs/topic-owners.ts";
import {
  countRecords,
  type Count,
  type CountedLog,
} from "../../../common/core/counts/record-counts.ts";
import { isUpperBound, upperBounds } from "../shared/upper-bounds.ts";
import { COUNT_WAIT_MS } from "../sampling/count-sampler.ts";
import type { Bounds } from "../messages/topic-bounds.ts";
import { replicationOf, withTargets } from "../../../libraries/client/calls/target-replicas.ts";
import { describeTopicDamage } from "../../admin/health/topic-damage.ts";
import { CALL, planOptions, respond, serve } from "../http/respond.ts";
import { planTopicCreation } from "../../changes/topics/topic-creation.ts";
import { planTopicDeletion } from "../../changes/topics/topic-deletion.ts";
import { planTopicAlteration } from "../../changes/topics/topic-alteration.ts";
import { addPartitions, createTopic, deleteTopic } from "../../changes/declared/topics.ts";

/** A broker or a bucket that hangs must not hold up the page of a topic. */
const FIGURES_MAX_MS = 3000;

export function topicRoutes(app: Hono, state: ConsoleState): void {
  const { kafka } = state;
  const { cluster } = kafka;

  serve(app, createTopic, async (topic, context) => {
    const plan = await planTopicCreation(cluster, [topic], planOptions(context));
    return respond(context, kafka, plan, {
      body: ([created]) => ({ ...(created?.value ?? created?.change.validated) }),
      status: 201,
    });
  });
  app.get("/api/topics/:name", async (context) =>
    context.json(await detailOf(state, context.req.param("name"))),
  );
  serve(app, deleteTopic, async ({ name }, context) =>
    respond(context, kafka, await planTopicDeletion(cluster, [name], planOptions(context))),
  );
  serve(app, addPartitions, async ({ name, count }, context) => {
    const wanted = [{ name, partitions: count }];
    const plan = await planTopicAlteration(cluster, wanted, planOptions(context));
    return respond(context, kafka, plan);
  });
  configRoutes(app, kafka, "topic", (name) => state.forgetRetention(name));
}

async function detailOf(state: ConsoleState, name: string): Promise<TopicDetail> {
  const { admin, cluster } = state.kafka;
  const [described, offsets] = await Promise.all([
    admin.describeTopic(name, CALL),
    state.reader.bounds(name, undefined),
    state.firstSample(),
  ]);
  const retention = state.view.retentionOf(name);
  const isTiered = typeof retention === "object" ? retention.isTiered : undefined;
  const [logs, sizes, tiering, damage] = await Promise.all([
    countedLogs(state, described, offsets),
    sizesOf(state, described),
    describeTiering(cluster, described, { isTiered, timeoutMs: FIGURES_MAX_MS }),
    describeTopicDamage(cluster, state.figures.nodes.isLimited ? [] : [described], FIGURES_MAX_MS),
  ]);
  const newest = await newestRecords(state, described, tiering);
  const live = state.view.topicRow(name);
  const isRateUpperBound = isUpperBound(live, "inRecords");
  const partitionRows = described.partitions.map((one): PartitionRow => {
    const lastRecordMs = newest.get(one.partition)?.timestamp ?? undefined;
    const sizeBytes = sizes === "not allowed" ? undefined : sizes.get(one.partition);
    const damagedReplicas = damage.replicasOf(name, one) ?? [];
    const rate = state.view.partitionRate(name, one.partition);
    return {
      partition: one.partition,
      leader: one.leader ?? -1,
      leaderEpoch: one.leaderEpoch ?? -1,
      replicas: one.replicas,
      isr: one.isr,
      ...(damagedReplicas.length > 0 && { damagedReplicas }),
      ...logFigures(logs.get(one.partition), isRateUpperBound),
      ...(sizeBytes === undefined ? {} : { sizeBytes }),
      ...(rate === undefined ? {} : { inRecords: Math.round(rate * 10) / 10 }),
      ...(lastRecordMs === undefined || lastRecordMs < 0 ? {} : { lastRecordMs }),
      ...knownTiering(tiering.get(one.partition)),
    };
  });
  const { groupRows, lag } = readersOf(state, name, logs, sizes !== "not allowed");
  const [targeted] = await withTargets(cluster, [described]);
  const row = topicRowOf({
    name,
    topicId: described.topicId ?? "",
    isInternal: described.isInternal,
    program: live === undefined ? (await topicOwners(cluster, [name])).get(name) : live.program,
    ...(targeted && replicationOf(targeted)),
    partitions: partitionRows.map(({ partition, leader, replicas, isr }) => ({
      leader,
      replicas,
      isr,
      ...(logs.get(partition) ?? { startOffset: 0, endOffset: 0, isUnknown: true }),
    })),
    damaged: damage.countIn(described),
    isRateUpperBound,
    sizeBytes: sizes === "not allowed" ? sizes : sumOf(sizes),
    inRecords: live?.inRecords,
    inBytes: live?.inBytes,
    retention,
    note: state.view.noteOf(name),
    groups: groupRows.length,
    lag,
  });
  return { ...row, partitionRows, groupRows, damage: damage.problemsOf(name) };
}

function newestRecords(
  { kafka }: ConsoleState,
  topic: TopicDescription,
  tiering: ReadonlyMap<number, PartitionTiering>,
): Promise<ReadonlyMap<number, FoundOffset>> {
  const timeoutMs = tiering.size === 0 ? CALL.timeoutMs : FIGURES_MAX_MS;
  // An open page asks every two seconds, which must not cause downloads from the bucket.
  const partitions = topic.partitions.filter(
    ({ partition }) => tiering.get(partition)?.localRecords !== 0,
  );
  return answeredOffsets(kafka.cluster, { ...topic, partitions }, "maxTimestamp", { timeoutMs });
}

function knownTiering(figures: PartitionTiering | undefined): Pick<PartitionRow, "tiering"> {
  if (figures === undefined) return {};
  return {
    tiering: Object.fromEntries(Object.entries(figures).filter(([, value]) => value !== null)),
  };
}

/** Bytes of the replicas on these brokers, by partition. Brokers that do not answer are left out. */
async function sizesOf(
  { kafka }: ConsoleState,
  described: TopicDescription,
): Promise<ReadonlyMap<number, number> | "not allowed"> {
  const partitions = described.partitions.map(({ partition }) => ({
    topic: described.name,
    partition,
  }));
  const brokers = new Set(
    described.partitions.flatMap(({ replicas, offlineReplicas }) =>
      replicas.filter((id) => !offlineReplicas.includes(id)),
    ),
  );
  const sizes = new Map<number, number>();
  if (brokers.size === 0) return sizes;
  const options = { timeoutMs: FIGURES_MAX_MS, partitions };
  for (const { value, error } of await kafka.admin.describeLogDirs([...brokers], options)) {
    if (error instanceof AuthorizationError) return "not allowed";
    for (const { topic, partition, sizeBytes } of value?.logDirs.flatMap((dir) => dir.replicas) ??
      []) {
      if (topic === partitions[0]?.topic)
        sizes.set(partition, (sizes.get(partition) ?? 0) + sizeBytes);
    }
  }
  return sizes;
}

function sumOf(sizes: ReadonlyMap<number, number>): number | undefined {
  return sizes.size === 0 ? undefined : [...sizes.values()].reduce((sum, one) => sum + one, 0);
}

async function countedLogs(
  { counter }: ConsoleState,
  { name: topic, topicId, partitions }: TopicDescription,
  offsets: ReadonlyMap<number, Bounds>,
): Promise<ReadonlyMap<number, CountedLog>> {
  const logs = partitions.flatMap(({ partition, leader, leaderEpoch }) => {
    const bounds = offsets.get(partition);
    if (bounds === undefined || leader === null) return [];
    const place = { topic, topicId: topicId ?? topic, partition, leader, hasGroup: false };
    return [
      {
        ...place,
        leaderEpoch: leaderEpoch ?? -1,
        startOffset: bounds.start,
        endOffset: bounds.end,
      },
    ];
  });
  await counter.update(logs, COUNT_WAIT_MS);
  return new Map(
    logs.map((log) => [
      log.partition,
      { ...log, counts: counter.countsOf(log.topicId, log.partition) },
    ]),
  );
}

function logFigures(
  log: CountedLog | undefined,
  isRateUpperBound: boolean,
): Pick<PartitionRow, "startOffset" | "endOffset" | "records" | "upperBounds"> {
  if (log === undefined) return {};
  const count = countRecords(log);
  return {
    startOffset: log.startOffset,
    endOffset: log.endOffset,
    records: count.records,
    ...upperBounds({ records: count.isUpperBound, inRecords: isRateUpperBound }),
  };
}

/** The groups that read a topic, and their total lag in it. Brokers list all groups only for a user who may describe the cluster. */
function readersOf(
  { view }: ConsoleState,
  topic: string,
  logs: ReadonlyMap<number, CountedLog>,
  mayDescribeCluster: boolean,
): { groupRows: TopicDetail["groupRows"]; lag: Count | undefined } {
  const readers = view.sample.groups.filter((group) => topicsOf(group).has(topic));
  const groupRows = readers
    .map((group) => ({
      name: group.name,
      state: group.state,
      ...lagFields(lagIn(group, topic, logs)),
    }))
    .sort((a, b) => (b.lag ?? -1) - (a.lag ?? -1) || (a.name < b.name ? -1 : 1));
  const lags = withoutRerunGroups(readers, ({ name }) => name)
    .filter((group) => !skips(group, topic))
    .map((group) => lagIn(group, topic, logs));
  // A sample from before the topic was created cannot have its groups.
  const isSampled = view.topicRow(topic) !== undefined;
  const none = unread(mayDescribeCluster && view.knowsListedGroups && isSampled);
  return { groupRows, lag: lags.length === 0 ? none.lag : totalOf(lags) };
}

function lagIn(
  group: GroupSample,
  topic: string,
  logs: ReadonlyMap<number, CountedLog>,
): Count | undefined {
  const lags = partitionLags(group, topic, (partition) => logs.get(partition));
  return totalOf(Array.from(lags, ({ lag }) => lag));
}
