import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { orMissing, type RegistryClient } from "../../../common/schemas/registry-client.ts";
import { readTopicLogs, recordsBetween } from "../groups/record-tally.ts";
import { difference, type Change, type Outcome, type Plan } from "../plan.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { registrySubjects, UNSAVED_REGISTRY } from "../undo.ts";
import { commandLine, requestOf } from "../declared/declaration.ts";
import { restoreSchema } from "../declared/schemas.ts";

export interface WantedDeletion {
  readonly subjects: readonly string[];
  /** Default: all versions. */
  readonly version?: number | "latest" | undefined;
  readonly isPermanent: boolean;
  /** A registry deletes permanently only what is soft-deleted. This takes both steps. */
  readonly softDeletesFirst?: boolean;
  /** Names the registry in the command that undoes the deletion. It follows a space. */
  readonly registryFlag?: string;
}

export interface SubjectDeletion extends Change {
  readonly subject: string;
}

export interface SchemaDeletionPlan extends Plan<SubjectDeletion> {
  /** The versions that `apply` has deleted, by subject. */
  readonly deleted: ReadonlyMap<string, readonly number[]>;
}

const WHOLE_REGISTRY =
  "A backup can undo this only by restoring the whole registry, which drops all schemas that were registered since.";

/**
 * A soft deletion is undone without a backup. A permanent one needs a `cluster` that has the registry's topic for its
 * recovery point, and to count the records.
 */
export async function planSchemaDeletion(
  cluster: Cluster | undefined,
  registry: RegistryClient,
  wanted: WantedDeletion,
): Promise<SchemaDeletionPlan> {
  const { subjects, version, isPermanent } = wanted;
  const saved =
    (cluster && isPermanent && (await orUnknown(registrySubjects(cluster, registry)))) || [];
  const records = cluster && saved.length > 0 ? await countTopics(cluster, subjects) : undefined;
  const which = version === undefined ? "" : ` version ${version}`;
  const changes = subjects.map(async (subject): Promise<SubjectDeletion> => {
    const versions = await orUnknown(
      orMissing(() => versionsToDelete(registry, subject, wanted)).then((found) => found ?? []),
    );
    const count =
      versions === undefined
        ? "an unknown number of versions"
        : countText(versions.length, "version");
    const warning = isPermanent
      ? `Consumers can no longer decode the records that were written with ${count} of ${subject}, unless another subject has the same schema. ${records?.get(topicOf(subject)) ?? "The number of these records is unknown."}`
      : `Producers no longer find ${count} of ${subject}, but its records stay readable. A producer that registers its schema automatically adds it again.`;
    const warnings =
      versions?.length === 0 ? [] : [warning, ...(saved.length > 0 ? [WHOLE_REGISTRY] : [])];
    return {
      kind: "schema",
      name: subject + which,
      action: "delete",
      differences: [],
      basis: { versions: versions?.join(", ") },
      warnings,
      subject,
    };
  });
  const deleted = new Map<string, readonly number[]>();
  const remove = async ({ subject }: SubjectDeletion): Promise<Outcome> => {
    if (isPermanent && wanted.softDeletesFirst === true)
      await orMissing(() => registry.delete(subject, { version }));
    const versions = await registry.delete(subject, { version, permanent: isPermanent });
    deleted.set(subject, versions);
    return {
      differences: [difference("versions", versions.join(", "), null)],
      undoCommands: isPermanent
        ? []
        : [commandLine(restoreSchema, { subject, versions }, wanted.registryFlag)],
    };
  };
  return {
    changes: await Promise.all(changes),
    question: `Delete ${subjects.join(", ")}${which}${isPermanent ? " permanently" : ""}?`,
    subjectsOf: () => saved,
    undoObstacle: isPermanent && saved.length === 0 ? UNSAVED_REGISTRY : undefined,
    undo([made]) {
      if (made === undefined || isPermanent) return undefined;
      const request = requestOf(restoreSchema, {
        subject: made.subject,
        versions: deleted.get(made.subject),
      });
      return { about: `Restore ${made.name}.`, request };
    },
    apply: (open) =>
      Promise.all(open.map((change) => remove(change).catch((error: unknown) => ({ error })))),
    deleted,
  };
}

/** Throws if the subject does not exist. */
export async function versionsToDelete(
  registry: RegistryClient,
  subject: string,
  { version, isPermanent }: Pick<WantedDeletion, "version" | "isPermanent">,
): Promise<number[]> {
  const versions = await registry.versions(subject, { withDeleted: isPermanent });
  if (version === "latest") return versions.slice(-1);
  return versions.filter((one) => version === undefined || one === version);
}

/** The topic of a subject with the usual naming strategy; otherwise an empty string. */
function topicOf(subject: string): string {
  return /^([\w.-]+)-(?:key|value)$/.exec(subject)?.[1] ?? "";
}

/** A sentence for each topic of the subjects whose records can be counted. */
async function countTopics(
  cluster: Cluster,
  subjects: readonly string[],
): Promise<Map<string, string>> {
  const names = [...new Set(subjects.map(topicOf))].filter((name) => name !== "");
  const sentences = new Map<string, string>();
  for (const [topic, own] of await readTopicLogs(cluster, names)) {
    const logs = own.filter((log) => log !== undefined);
    const records = logs.reduce((sum, log) => sum + recordsBetween(log, 0, Infinity).records, 0);
    if (own.length > 0 && logs.length === own.length)
      sentences.set(topic, `That concerns up to ${countText(records, "record")} of ${topic}.`);
  }
  return sentences;
}
