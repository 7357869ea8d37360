/** Makes a recovery point before a change that destroys data, and finds the commands that undo the change. */
import { MoldauError } from "../../common/core/errors.ts";
import { commandFor } from "../../common/core/shell-word.ts";
import type { DescribedPoint } from "../../common/protocol/backup-request.ts";
import type { RegistryClient } from "../../common/schemas/registry-client.ts";
import type { Cluster } from "../../libraries/client/cluster/cluster.ts";
import { AuthorizationError } from "../../libraries/client/errors/errors.ts";
import { describeTopics } from "../../libraries/client/calls/describe-topics.ts";
import { SCHEMAS_TOPIC } from "../../common/core/registered-schemas.ts";
import { damageMessage, requestUndoPoint } from "../admin/restore/undo-point.ts";
import { describeBackup } from "../admin/backup.ts";
import { orUnknown } from "../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY } from "./risks/optional-reads.ts";
import { bucketReports, runningRestores } from "../admin/topic-restore.ts";

/**
 * A bucket that hangs must not keep an operator from deleting a topic that fills the disks. But after a crash, a broker
 * writes nothing to the bucket for up to 30 seconds.
 */
const WAIT_MS_MAX = 40_000;

/** A topic that loses records, or a group that loses offsets. Without `topics`, it loses all. */
export type UndoSubject =
  | { readonly kind: "topic"; readonly name: string }
  | { readonly kind: "group"; readonly name: string; readonly topics?: readonly string[] };

export interface UndoObstacle {
  /** A change is refused if the cluster may have a backup, but the point has `failed`. */
  readonly kind: "no-backup" | "not-saved" | "failed";
  readonly message: string;
}

export interface PreparedUndo {
  /** The new recovery point, which is missing in a dry run, and if no point could be made. */
  readonly point?: DescribedPoint | undefined;
  /** The topics that the point cannot restore. */
  readonly unsaved: readonly string[];
  /** The topics that the point can restore only in part. */
  readonly damaged?: readonly string[];
  /** The user must see this before the change is made. */
  readonly obstacle?: UndoObstacle;
}

export interface UndoCommand {
  readonly subject: UndoSubject;
  readonly command: string;
  readonly isPartial: boolean;
}

export function subjectsOf(kind: UndoSubject["kind"], names: readonly string[]): UndoSubject[] {
  return names.map((name) => ({ kind, name }));
}

/** The topic of a registry that keeps its schemas in this cluster. */
export async function registrySubjects(
  cluster: Cluster,
  registry: RegistryClient,
): Promise<UndoSubject[]> {
  if ((await clusterIdOf(registry)) !== cluster.clusterId) return [];
  const [topic] = await describeTopics(cluster, [SCHEMAS_TOPIC]);
  return topic?.value === undefined ? [] : subjectsOf("topic", [SCHEMAS_TOPIC]);
}

export const UNSAVED_REGISTRY: UndoObstacle = {
  kind: "not-saved",
  message: `No recovery point is made first, because the registry's topic ${SCHEMAS_TOPIC} is not found on the brokers of this connection.`,
};

/** Makes a recovery point, or says why that is not possible. A dry run only looks for obstacles. */
export async function prepareUndo(
  cluster: Cluster,
  subjects: readonly UndoSubject[],
  { isDryRun = false }: { readonly isDryRun?: boolean } = {},
): Promise<PreparedUndo> {
  if (subjects.length === 0) return { unsaved: [] };
  const abort = new AbortController();
  const { signal } = abort;
  const timer = cluster.platform.clock.setTimer(WAIT_MS_MAX, () => abort.abort());
  try {
    const request = { topics: topicsOf(subjects), isDryRun, reason: reasonOf(subjects) };
    const { point, damaged } = await requestUndoPoint(cluster, request, { signal });
    const unsaved = await findUnsaved(cluster, subjects, signal);
    const messages = damaged.length === 0 ? [] : [damageMessage(damaged)];
    if (unsaved.length > 0)
      messages.push(
        `No recovery point can bring back ${unsaved.join(", ")}, because a topic is restored only if it has leaders and does not belong to the brokers.`,
      );
    if (messages.length === 0) return { point, unsaved };
    const isHarmless = damaged.length === 0 && (await areBeingRestored(cluster, unsaved));
    const kind = isHarmless ? "not-saved" : "failed";
    return { point, unsaved, damaged, obstacle: { kind, message: messages.join(" ") } };
  } catch (error) {
    if (!(error instanceof MoldauError)) throw error;
    return { unsaved: [], obstacle: await obstacleOf(cluster, error, signal.aborted) };
  } finally {
    timer.cancel();
  }
}

/** One command for each subject. Groups come last, because their offsets need the topics. */
export function undoCommands(
  { point, unsaved, damaged = [] }: PreparedUndo,
  subjects: readonly UndoSubject[],
): UndoCommand[] {
  if (point === undefined) return [];
  const byName = (kind: UndoSubject["kind"]): UndoSubject[][] => [
    ...Map.groupBy(
      subjects.filter((subject) => subject.kind === kind),
      ({ name }) => name,
    ).values(),
  ];
  const saved = byName("topic").filter(([subject]) => !unsaved.includes(subject!.name));
  return [...saved, ...byName("group")].map((same) => {
    const subject = same[0]!;
    const { kind, name } = subject;
    const isPartial = kind === "topic" && damaged.includes(name);
    const flags = [
      `--point ${point.name}`,
      ...flagsOf(same),
      ...(isPartial ? ["--skip-damaged"] : []),
    ];
    return { subject, isPartial, command: commandFor(`${kind} restore`, name, flags) };
  });
}

function topicsOf(subjects: readonly UndoSubject[]): string[] {
  return [...new Set(subjects.flatMap(({ kind, name }) => (kind === "topic" ? name : [])))];
}

/** Not every registry tells its cluster. */
async function clusterIdOf(registry: RegistryClient): Promise<unknown> {
  let value = await orUnknown(registry.call({ method: "GET", path: "v1/metadata/id" }));
  for (const field of ["scope", "clusters", "kafka-cluster"])
    value = new Map(Object.entries(value ?? {})).get(field);
  return value;
}

function reasonOf(subjects: readonly UndoSubject[]): string {
  const [first, ...others] = new Set(subjects.map(({ kind, name }) => `${kind} ${name}`));
  return `a change of ${first}${others.length === 0 ? "" : ` and ${others.length} more`}`;
}

function flagsOf(same: readonly UndoSubject[]): string[] {
  const flags = new Set<string>();
  for (const subject of same) {
    // A producer may create a deleted topic again at any time.
    if (subject.kind === "topic") return ["--groups", "--replace"];
    if (subject.topics === undefined) return [];
    for (const topic of subject.topics) flags.add(`--topic=${topic}`);
  }
  return [...flags];
}

/** A topic that is still being restored is in no point, and clients see no leaders for it. */
async function findUnsaved(
  cluster: Cluster,
  subjects: readonly UndoSubject[],
  signal: AbortSignal,
): Promise<string[]> {
  const names = topicsOf(subjects);
  if (names.length === 0) return [];
  return (await describeTopics(cluster, names, { signal }))
    .flatMap(({ value }) => value ?? [])
    .filter(
      ({ name, isInternal, partitions }) =>
        isInternal ||
        name === "__remote_log_metadata" ||
        partitions.every(({ leader }) => leader === null),
    )
    .map(({ name }) => name);
}

/** Deleting such a topic cancels its restore, and loses nothing. */
async function areBeingRestored(cluster: Cluster, topics: readonly string[]): Promise<boolean> {
  const reports = (await orUnknown(bucketReports(cluster))) ?? [];
  const running = runningRestores(reports.map(({ bucket }) => bucket));
  return topics.every((name) => running.some(({ topic }) => topic === name));
}

async function obstacleOf(
  cluster: Cluster,
  error: MoldauError,
  isLate: boolean,
): Promise<UndoObstacle> {
  // Some managed services do not serve the request that carries those of the backup.
  if (error.code === "BACKUP_UNAVAILABLE" || error.code === "UNSUPPORTED_API")
    return {
      kind: "no-backup",
      message: "This cluster has no backup, so no recovery point can undo this change.",
    };
  const start =
    "No recovery point can be made first, so at best an earlier one can undo this change";
  if (error instanceof AuthorizationError)
    return {
      // A user who may not even see a backup cannot count on one.
      kind: (await orUnknown(describeBackup(cluster, BRIEFLY))) ? "failed" : "not-saved",
      message: `${start}: making a point needs the permission Alter on the cluster.`,
    };
  const reason = isLate
    ? `the brokers have not made one within ${WAIT_MS_MAX / 1000} s`
    : error.message;
  return { kind: "failed", message: `${start}: ${reason}.` };
}
