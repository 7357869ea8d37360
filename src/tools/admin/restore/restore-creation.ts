/** Creates the topic of a plan, which begins its restore. */
import { REPLACED_NOTE, REPLACES_SETTING } from "../../../common/core/restored-topic.ts";
import { ZERO_UUID } from "../../../common/core/uuid.ts";
import { BackupAction } from "../../../common/protocol/backup-request.ts";
import type { TopicRestorePlan } from "../../../common/protocol/topic-restore.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { KafkaError } from "../../../libraries/client/errors/errors.ts";
import { requestBackup } from "../backup.ts";
import { createTopics } from "../../../libraries/client/calls/topics.ts";
import { changeSeal, TopicSeal, type AskBrokers } from "./topic-seal.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import {
  differenceOf,
  type RestoreDifference,
} from "../../../common/protocol/restore-difference.ts";
import { damageMessage, requestUndoPoint } from "./undo-point.ts";

/** A replacement can be undone for this long, even if the backup has a shorter retention. */
const UNDO_MS_MIN = 3_600_000;

export interface Creation {
  readonly error: KafkaError | undefined;
  /** The point that has the replaced topic, or an empty string if the name was free. */
  readonly undoPoint: string;
}

/** Resolves with the error that the creation would have, and changes nothing. */
export async function checkCreation(
  cluster: Cluster,
  name: string,
  plan: TopicRestorePlan,
): Promise<KafkaError | undefined> {
  const options = { validateOnly: true };
  if (plan.replacedId === ZERO_UUID) return create(cluster, name, plan, options);
  await changeSeal(cluster, { name, topicId: plan.replacedId }, options);
  return create(cluster, name, plan, {
    ...options,
    settings: { [REPLACES_SETTING]: plan.replacedId },
  });
}

/** Says beforehand if the topic that a plan replaces cannot be saved in full. */
export async function undoDifferences(
  cluster: Cluster,
  name: string,
  plan: TopicRestorePlan,
): Promise<RestoreDifference[]> {
  if (plan.replacedId === ZERO_UUID) return [];
  const { damaged } = await requestUndoPoint(cluster, { topics: [name], isDryRun: true });
  return damaged.map((subject) =>
    differenceOf("replaced-damaged", { subject, message: damageMessage([subject]) }),
  );
}

export function replacesDamaged({ differences }: TopicRestorePlan): boolean {
  return differences.some(({ kind }) => kind === "replaced-damaged");
}

/** A replaced topic is sealed and saved first. The controller then swaps the topics in one step. */
export async function createRestored(
  cluster: Cluster,
  name: string,
  plan: TopicRestorePlan,
  askBrokers: AskBrokers,
): Promise<Creation> {
  if (plan.replacedId === ZERO_UUID)
    return { error: await create(cluster, name, plan, {}), undoPoint: "" };
  const seal = new TopicSeal(cluster, { name, topicId: plan.replacedId });
  try {
    const token = await seal.acquire(askBrokers);
    const undoPoint = await save(cluster, name, plan);
    const settings = {
      [REPLACES_SETTING]: `${plan.replacedId} ${token}`,
      [REPLACED_NOTE]: undoPoint,
    };
    return { error: await create(cluster, name, plan, { settings }), undoPoint };
  } finally {
    await seal.release();
  }
}

async function save(cluster: Cluster, topic: string, plan: TopicRestorePlan): Promise<string> {
  const reason = `topic restore ${topic} --replace`;
  const { point, damaged } = await requestUndoPoint(cluster, { topics: [topic], reason });
  if (damaged.length > 0 && !replacesDamaged(plan))
    throw new MoldauError(
      `${topic} is not replaced, because the bucket has lost some of its objects`,
      {
        code: "TOPIC_RESTORE_REFUSED",
        remedy:
          'Repair them as "moldau cluster health" advises, or repeat the command to accept that it cannot be undone in full.',
      },
    );
  const { name, remainingMs } = point!;
  if (remainingMs < UNDO_MS_MIN) {
    const hold = { points: [name], holdName: "replaced-topic", holdMs: UNDO_MS_MIN };
    await requestBackup(cluster, { action: BackupAction.HOLD, ...hold });
  }
  return name;
}

async function create(
  cluster: Cluster,
  name: string,
  plan: TopicRestorePlan,
  {
    validateOnly = false,
    settings,
  }: { readonly validateOnly?: boolean; readonly settings?: Readonly<Record<string, string>> },
): Promise<KafkaError | undefined> {
  const planned = plan.settings.map((setting) => [setting.name, setting.value ?? ""] as const);
  const config = { ...Object.fromEntries(planned), ...settings };
  const topic = { name, partitions: plan.partitions, replicationFactor: plan.replicas, config };
  const [outcome] = await createTopics(cluster, [topic], { validateOnly, waitForLeaders: false });
  return outcome?.error;
}
