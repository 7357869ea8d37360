import { acceptLoss, formatRanges } from "../../admin/damage.ts";
import { askScrubber } from "../../admin/scrub.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import {
  comparePartitions,
  topicPartitionName,
  type TopicPartition,
} from "../../../common/core/topic-partition.ts";
import { difference, type Change, type Outcome, type Difference, type Plan } from "../plan.ts";
import { countLosses, type RecordLoss } from "../records/record-loss.ts";
import { brokersText } from "../../admin/health/health-check.ts";
import type { LossRequest, LossResponse } from "../../../common/protocol/damage-report.ts";

/** A group without its offsets starts again by its reset policy, and with `latest` it skips intact records. */
const COORDINATOR_WARNINGS: ReadonlyMap<string, string> = new Map([
  [
    "__consumer_offsets",
    "groups may lose their offsets, and skip records. Stop their consumers first, and reset their offsets afterwards",
  ],
  [
    "__transaction_state",
    'open transactions may block consumers. Afterwards list them with "moldau txn hanging --older-than 1s", and end each with "moldau txn abort"',
  ],
  [
    "__share_group_state",
    "share groups may lose their offsets, and skip waiting records. First set share.auto.offset.reset=earliest for them",
  ],
]);

interface PlannedLoss extends LossResponse {
  readonly brokerId: number;
  /** The brokers whose replicas are damaged too. */
  readonly others?: readonly number[];
}

export interface LossChange extends Change {
  readonly request: LossRequest;
  /** `undefined` if the change has failed already. */
  readonly plan?: PlannedLoss;
}

export interface LossOptions {
  readonly withoutBucket: boolean;
  /** Throws the error of a partition, instead of continuing with the others. */
  readonly stopsAtError: boolean;
}

/** Has one change for each damaged partition, which gives up the offsets that cannot be repaired. */
export async function planLossAcceptance(
  cluster: Cluster,
  wanted: readonly TopicPartition[] | "all",
  { withoutBucket, stopsAtError }: LossOptions,
): Promise<Plan<LossChange>> {
  const { partitions, warnings } =
    wanted === "all" ? await suspectPartitions(cluster) : { partitions: wanted, warnings: [] };
  const changes: LossChange[] = [];
  for (const place of partitions) {
    const request = { ...place, isDryRun: true, withoutBucket, confirmed: [] };
    try {
      const plan = await planLoss(cluster, request);
      if (plan !== undefined) changes.push(changeOf(request, plan));
    } catch (error) {
      if (stopsAtError || !isOfPartition(error)) throw error;
      changes.push({ ...changeOf(request), settled: { result: "failed", error } });
    }
  }
  const plans = changes.flatMap(({ plan }) => plan ?? []);
  const offsets = plans.reduce((sum, plan) => sum + lostOffsets(plan), 0);
  const planned =
    plans.length === 1
      ? changes.find(({ plan }) => plan !== undefined)!.name
      : countText(plans.length, "partition");
  return {
    changes,
    warnings: [...warnings, ...(await countLosses(cluster, recordLosses(changes))).warnings],
    question: `Give up ${countText(offsets, "offset")} of ${planned} permanently?`,
    countsOffsets: true,
    apply: async (confirmed) => {
      const outcomes: Outcome[] = [];
      for (const change of confirmed) {
        try {
          outcomes.push(await giveUp(cluster, change));
        } catch (error) {
          if (stopsAtError || !(error instanceof MoldauError)) throw error;
          outcomes.push({ error });
        }
      }
      return outcomes;
    },
  };
}

/** No group reads the topics of the coordinators, which have their own warnings. */
function recordLosses(changes: readonly LossChange[]): RecordLoss[] {
  const lost = changes.flatMap(({ request: { topic, partition }, plan }) =>
    (plan?.lost ?? []).map(({ fromOffset, toOffset }) => ({
      topic,
      partition,
      first: fromOffset,
      end: toOffset,
    })),
  );
  return [...Map.groupBy(lost, ({ topic }) => topic)]
    .filter(([topic]) => !COORDINATOR_WARNINGS.has(topic))
    .map(([topic, ranges]) => ({ topic, ranges, isComplete: true, cause: "damage" }));
}

function isOfPartition(error: unknown): boolean {
  return error instanceof MoldauError && ["LOSS_REFUSED", "DAMAGE_UNKNOWN"].includes(error.code);
}

/** The partitions that brokers report as damaged. A report lists only some, so all partitions of a broker with more are suspect. */
async function suspectPartitions(
  cluster: Cluster,
): Promise<{ partitions: TopicPartition[]; warnings: string[] }> {
  const topics = await cluster.metadataOf(null);
  const replicas = topics.flatMap(({ name, partitions }) =>
    partitions.flatMap(({ partitionIndex: partition, replicaNodes }) =>
      replicaNodes.map((brokerId) => ({ topic: name ?? "", partition, brokerId })),
    ),
  );
  const suspects = new Map<string, TopicPartition>();
  const unknown: number[] = [];
  for (const [id, ofBroker] of Map.groupBy(replicas, ({ brokerId }) => brokerId)) {
    const broker = { id, isFenced: !cluster.brokers.has(id) };
    const { report } = await askScrubber(cluster, broker, { startsScrub: false });
    if (report === undefined) unknown.push(id);
    const isPartial = report !== undefined && report.damagedReplicas > report.replicas.length;
    for (const { topic, partition } of isPartial ? ofBroker : (report?.replicas ?? []))
      suspects.set(topicPartitionName(topic, partition), { topic, partition });
  }
  return {
    partitions: [...suspects.values()].sort(comparePartitions),
    warnings:
      unknown.length === 0
        ? []
        : [`it is unknown whether replicas are damaged on ${brokersText(unknown)}`],
  };
}

function changeOf(request: LossRequest, plan?: PlannedLoss): LossChange {
  const name = topicPartitionName(request.topic, request.partition);
  const change = { kind: "partition", name, action: "alter", request } as const;
  if (plan === undefined) return { ...change, differences: [] };
  const { others = [] } = plan;
  const kept =
    `the damaged files of ${name} on ${brokersText(others)} may still have these records. ` +
    "They will be kept in -stray folders there, and moldau log dump reads them";
  const warnings = [COORDINATOR_WARNINGS.get(request.topic), others.length > 0 ? kept : undefined];
  const loss = warnings.filter((warning) => warning !== undefined).join("; ");
  return { ...change, plan, differences: differencesOf(plan), ...(loss !== "" && { loss }) };
}

async function giveUp(cluster: Cluster, { name, request, plan }: LossChange): Promise<Outcome> {
  const { brokerId, lost: confirmed } = plan!;
  const done = await acceptLoss(cluster, brokerId, { ...request, isDryRun: false, confirmed });
  if (!done.isKnown) throw unknownState(name, [brokerId]);
  return done.isDamaged
    ? { differences: differencesOf({ ...done, brokerId }) }
    : { unchanged: true, differences: [] };
}

/** Only a damaged leader agrees, and the other damaged replicas say what they wait for. `undefined` if none is damaged. */
async function planLoss(cluster: Cluster, request: LossRequest): Promise<PlannedLoss | undefined> {
  const { topic, partition } = request;
  const [metadata] = await cluster.metadataOf([topic]);
  const state = metadata?.partitions.find(({ partitionIndex }) => partitionIndex === partition);
  const replicas = state?.replicaNodes ?? [];
  const plans: PlannedLoss[] = [];
  const others: number[] = [];
  let refusal: MoldauError | undefined;
  for (const brokerId of replicas.filter((id) => cluster.brokers.has(id))) {
    try {
      plans.push({ ...(await acceptLoss(cluster, brokerId, request)), brokerId });
    } catch (error) {
      if (!(error instanceof MoldauError) || error.code !== "LOSS_REFUSED") throw error;
      others.push(brokerId);
      if (refusal === undefined || brokerId === state?.leaderId) refusal = error;
    }
  }
  const agreed = plans.find(({ isDamaged }) => isDamaged);
  if (agreed !== undefined) return { ...agreed, others };
  if (refusal !== undefined) throw refusal;
  const unknown = replicas.filter(
    (id) => !plans.some(({ brokerId, isKnown }) => brokerId === id && isKnown),
  );
  if (unknown.length > 0) throw unknownState(topicPartitionName(topic, partition), unknown);
  return undefined;
}

function unknownState(name: string, brokerIds: readonly number[]): MoldauError {
  return new MoldauError(`it is unknown whether ${name} is damaged on ${brokersText(brokerIds)}`, {
    code: "DAMAGE_UNKNOWN",
    remedy:
      "Start the broker, with its directories online. Apache Kafka and earlier versions of Moldau do not report damage.",
  });
}

function lostOffsets({ lost }: LossResponse): number {
  return lost.reduce((sum, { fromOffset, toOffset }) => sum + toOffset - fromOffset, 0);
}

function differencesOf({ brokerId, lost, abortedTransactions }: PlannedLoss): Difference[] {
  return [
    difference("broker", null, brokerId),
    difference("lost offsets", formatRanges(lost).join(", ") || "none", null),
    ...(abortedTransactions > 0
      ? [difference("aborted transactions", null, abortedTransactions)]
      : []),
  ];
}
