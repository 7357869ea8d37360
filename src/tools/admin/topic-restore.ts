/** Restores one topic from the backup. The brokers do the work, and finish it without the client. */
import { MoldauError } from "../../common/core/errors.ts";
import { restoreHoldName } from "../../common/core/restored-topic.ts";
import { ZERO_UUID } from "../../common/core/uuid.ts";
import { BackupAction } from "../../common/protocol/backup-request.ts";
import type { BucketReport } from "../../common/protocol/bucket-report.ts";
import { ErrorCode } from "../../common/protocol/error-code.ts";
import type {
  DeletedTopic,
  RestoreChoice,
  RunningRestore,
  TopicRestorePlan,
} from "../../common/protocol/topic-restore.ts";
import type { CallOptions, Cluster } from "../../libraries/client/cluster/cluster.ts";
import { brokerError } from "../../libraries/client/errors/errors.ts";
import { requestBackup } from "./backup.ts";
import { describeLogDirsAt } from "../../libraries/client/calls/log-dirs.ts";
import { callOptions, everyBroker } from "../../libraries/client/calls/requests/routes.ts";
import {
  checkCreation,
  createRestored,
  undoDifferences,
  type Creation,
} from "./restore/restore-creation.ts";
import { schemaDifferences } from "./restore/schema-differences.ts";
import { subscriberDifferences } from "./restore/subscriber-differences.ts";
import { presentGroupDifferences } from "./restore/present-groups.ts";
import { sinkDifferences } from "./restore/sink-differences.ts";

const CREATIONS_MAX = 3;
const READER_KINDS = ["more-readers", "fewer-readers", "acl-added"];

/** @throws MoldauError BACKUP_UNAVAILABLE if the cluster makes no backups */
export async function listDeletedTopics(
  cluster: Cluster,
  options: CallOptions = {},
): Promise<readonly DeletedTopic[]> {
  return (await requestBackup(cluster, { action: BackupAction.LIST_DELETED_TOPICS }, options))
    .deletedTopics;
}

/** Makes all checks of a restore, and changes nothing. */
export async function planRestore(
  cluster: Cluster,
  choice: RestoreChoice,
): Promise<TopicRestorePlan> {
  const plan = await prepare(cluster, choice, { isDryRun: true });
  // Without the source, the plan could not say which records the restore loses.
  if (plan.source.point === "") throw cannotRestore("a broker of an earlier version");
  if (plan.isUnderWay) return plan;
  await checkBrokers(cluster);
  const error = await checkCreation(cluster, choice.target, plan);
  if (error !== undefined && !isOvertaken(choice, error)) throw error;
  const isCopy = choice.target !== choice.topic && plan.replacedId === ZERO_UUID;
  const differences = [
    ...plan.differences,
    ...(await undoDifferences(cluster, choice.target, plan)),
    ...(await presentGroupDifferences(cluster, choice.target, plan)),
    ...(isCopy ? [] : await sinkDifferences(cluster, choice.target)),
    ...(await schemaDifferences(cluster, choice, plan)),
    ...(await subscriberDifferences(cluster, choice)),
  ];
  return { ...plan, differences };
}

/**
 * Begins a restore from the point that {@link planRestore} has chosen. Resolves with the point that has
 * the replaced topic, or with an empty string if the name was free.
 */
export async function startRestore(
  cluster: Cluster,
  choice: RestoreChoice,
  planned: TopicRestorePlan,
): Promise<string> {
  if (planned.isUnderWay) return planned.undoPoint;
  const { undoPoint, replacedId } = await begin(cluster, choice, planned).catch(
    async (error: unknown) => {
      await releaseSource(cluster, choice.target);
      throw error;
    },
  );
  // Until a broker knows the topic, the restore would look as if it had finished.
  const deadline = cluster.deadline();
  await deadline.retry(async () => {
    const [topic] = await cluster.metadataOf([choice.target], callOptions(deadline));
    const isReplaced = replacedId !== ZERO_UUID && topic?.topicId === replacedId;
    if (isReplaced || topic?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
      throw brokerError(ErrorCode.LEADER_NOT_AVAILABLE, { topic: choice.target });
  });
  return undoPoint;
}

async function begin(
  cluster: Cluster,
  choice: RestoreChoice,
  planned: TopicRestorePlan,
): Promise<Pick<TopicRestorePlan, "undoPoint" | "replacedId">> {
  let last: Creation | undefined;
  for (let attempt = 1; ; attempt++) {
    const plan = await prepare(cluster, { ...choice, point: planned.point }, { isDryRun: false });
    // If only the response was lost, the last attempt has replaced the topic.
    if (plan.isUnderWay || (plan.undoPoint !== "" && plan.undoPoint === last?.undoPoint))
      return { undoPoint: plan.undoPoint, replacedId: ZERO_UUID };
    checkSameReaders(planned, plan);
    if (plan.gaps !== planned.gaps)
      throw new MoldauError("the damage in the bucket has changed since the plan was made", {
        code: "TOPIC_RESTORE_REFUSED",
        remedy: "Repeat the command.",
      });
    const confirmed = { ...plan, differences: planned.differences };
    last = await createRestored(cluster, choice.target, confirmed, () => bucketReports(cluster));
    if (last.error === undefined) return { undoPoint: last.undoPoint, replacedId: plan.replacedId };
    if (!isOvertaken(choice, last.error) || attempt === CREATIONS_MAX) throw last.error;
  }
}

/** The hold of a restore that has not begun would block erasures. If this fails too, the hold ends after a day. */
async function releaseSource(cluster: Cluster, target: string): Promise<void> {
  const holdName = restoreHoldName(target);
  try {
    const { points: all } = await requestBackup(cluster, { action: BackupAction.DESCRIBE });
    const points = all.flatMap(({ name, holds }) => (holds.includes(holdName) ? name : []));
    if (points.length === 0) return;
    // Only the response may have been lost, or another command may have begun the restore.
    const running = runningRestores((await bucketReports(cluster)).map(({ bucket }) => bucket));
    if (running.some(({ topic }) => restoreHoldName(topic) === holdName)) return;
    await requestBackup(cluster, { action: BackupAction.RELEASE, points, holdName });
  } catch (error) {
    if (!(error instanceof MoldauError)) throw error;
    cluster.logger.info(`the hold ${holdName} may stay for a day: ${error.message}`);
  }
}

/** A producer or the registry has created the name since the plan, so the next attempt replaces that topic. */
function isOvertaken({ replace }: RestoreChoice, { code }: MoldauError): boolean {
  return replace === true && code === "TOPIC_ALREADY_EXISTS";
}

function checkSameReaders(confirmed: TopicRestorePlan, { differences }: TopicRestorePlan): void {
  const known = new Set(confirmed.differences.map(({ message }) => message));
  const added = differences.find(
    ({ kind, message }) => READER_KINDS.includes(kind) && !known.has(message),
  );
  if (added === undefined) return;
  throw new MoldauError(`the ACLs have changed since the plan was made: ${added.message}`, {
    code: "TOPIC_RESTORE_REFUSED",
    remedy: "Repeat the command.",
  });
}

/** Adds up what the brokers report about each restore that is under way. */
export function runningRestores(reports: readonly (BucketReport | undefined)[]): RunningRestore[] {
  const totals = new Map<string, RunningRestore>();
  for (const part of reports.flatMap((report) => report?.restore.running ?? [])) {
    const before = totals.get(part.topic);
    const restoredBytes = Math.min(
      part.sizeBytes,
      part.restoredBytes + (before?.restoredBytes ?? 0),
    );
    totals.set(part.topic, { ...(part.failure === "" ? (before ?? part) : part), restoredBytes });
  }
  return [...totals.values()];
}

/** Asks all running brokers. A broker without a bucket has no report. */
export async function bucketReports(
  cluster: Cluster,
): Promise<
  { readonly id: number; readonly broker: string; readonly bucket: BucketReport | undefined }[]
> {
  const deadline = cluster.deadline();
  const answers = await everyBroker(cluster, deadline, async (connection) => {
    const { bucket } = await describeLogDirsAt(
      connection,
      { partitions: [], includeBucket: true },
      cluster.bounds(deadline),
    );
    return { broker: connection.where, bucket };
  });
  return answers.map(([id, answer]) => ({ ...answer, id }));
}

async function prepare(
  cluster: Cluster,
  choice: RestoreChoice,
  { isDryRun }: { readonly isDryRun: boolean },
): Promise<TopicRestorePlan> {
  const restore = { replace: false, skipDamaged: false, ...choice };
  const request = { action: BackupAction.PREPARE_RESTORE, restore, isDryRun };
  return (await requestBackup(cluster, request)).plan;
}

/** Apache Kafka or an older version would serve its partitions of the topic empty. */
async function checkBrokers(cluster: Cluster): Promise<void> {
  const unable = (await bucketReports(cluster)).find(
    ({ bucket }) => bucket?.restore.isSupported !== true || !bucket.restore.supportsGaps,
  );
  if (unable !== undefined) throw cannotRestore(unable.broker);
}

function cannotRestore(broker: string): MoldauError {
  return new MoldauError(`${broker} cannot restore topics`, {
    code: "TOPIC_RESTORE_REFUSED",
    remedy: "Run this version of Moldau on all brokers, with backups on.",
  });
}
