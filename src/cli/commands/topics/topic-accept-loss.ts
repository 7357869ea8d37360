import { acceptLoss, formatRanges } from "../../../client/admin/damage.ts";
import { brokersText } from "../../../client/admin/health/health-check.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { MoldauError } from "../../../core/errors.ts";
import { countText } from "../../../core/quantity-text.ts";
import { topicPartitionName } from "../../../core/topic-partition.ts";
import type { LossRequest, LossResponse } from "../../../protocol/damage-report.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { partitionsOf } from "../../resources/topics.ts";
import type { Difference } from "../../shapes/change.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { topicAcceptLoss } from "../../specs/topic.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { carryOut, difference } from "../change-plan.ts";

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

/** `moldau topic accept-loss`. */
export function run(
  terminal: Terminal,
  [topic = ""]: readonly string[],
  options: Options<typeof topicAcceptLoss>,
): Promise<ExitCode> {
  const { partition } = options;
  if (partition === undefined)
    throw usageProblem(
      "--partition is missing",
      "moldau cluster health names the damaged partitions",
    );
  const name = topicPartitionName(topic, partition);
  return withCluster(terminal, options, async (cluster) => {
    await partitionsOf(cluster, [`${topic}:${partition}`]);
    const request = {
      topic,
      partition,
      isDryRun: true,
      withoutBucket: options["without-bucket"],
      confirmed: [],
    };
    const plan = await planLoss(cluster, request);
    if (plan === undefined) {
      const empty = `No replica of ${name} is known to be damaged. To verify the files, run: moldau cluster scrub`;
      return carryOut(terminal, options, { changes: [], empty, apply: () => Promise.resolve([]) });
    }
    const { brokerId, lost: confirmed, others = [] } = plan;
    const kept =
      `the damaged files of ${name} on ${brokersText(others)} may still have these records. ` +
      "They will be kept in -stray folders there, and moldau log dump reads them";
    const warnings = [COORDINATOR_WARNINGS.get(topic), others.length > 0 ? kept : undefined];
    const loss = warnings.filter((warning) => warning !== undefined).join("; ");
    return carryOut(terminal, options, {
      changes: [
        {
          kind: "partition",
          name,
          action: "alter",
          differences: differencesOf(plan),
          ...(loss !== "" && { loss }),
        },
      ],
      question: `Give up ${countText(lostOffsets(plan), "offset")} of ${name} permanently?`,
      countsOffsets: true,
      apply: async () => {
        const done = await acceptLoss(cluster, brokerId, {
          ...request,
          isDryRun: false,
          confirmed,
        });
        if (!done.isKnown) throw unknownState(name, [brokerId]);
        return [
          done.isDamaged
            ? { differences: differencesOf({ ...done, brokerId }) }
            : { unchanged: true, differences: [] },
        ];
      },
    });
  });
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
