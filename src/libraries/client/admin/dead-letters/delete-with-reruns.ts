/** Deletes the rerun group that the members of a share group have created, together with that group. */
import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import { isKafkaError } from "../../errors/errors.ts";
import { describeGroups } from "../../calls/describe-groups.ts";
import { deleteGroups } from "../../calls/groups.ts";
import { only, type Outcome } from "../../calls/outcome.ts";
import { callOptions } from "../../calls/requests/routes.ts";
import { listShareGroupOffsets } from "../../calls/share-offsets.ts";
import { LetterScan } from "./letter-scan.ts";
import { committedBounds } from "../../calls/letter-topics.ts";
import { ownerOfRerunGroup, rerunGroupOf } from "../../failures/rerun-group.ts";

/** As `deleteGroups`. The outcomes are those of the given groups, also if a rerun group cannot be deleted. */
export async function deleteGroupsWithReruns(
  cluster: Cluster,
  groups: readonly string[],
  options: CallOptions = {},
): Promise<readonly Outcome[]> {
  const deadline = cluster.deadline(options);
  // A coordinator that is down must leave time to delete the groups of the others.
  const half = { ...options, timeoutMs: Math.ceil(deadline.remainingMs() / 2) };
  const asShare = groups.map((group) => ({ group, type: "Share" as const }));
  // The deletion reports what is wrong with the cluster.
  const described = await describeGroups(cluster, asShare, half).catch(() => []);
  const outcomes = await deleteGroups(cluster, groups, callOptions(deadline));
  for (const [index, { name, error }] of outcomes.entries()) {
    if (error !== undefined || described[index]?.value?.type !== "Share") continue;
    try {
      if (!(await hasRequests(cluster, name, () => callOptions(deadline))))
        only(await deleteGroups(cluster, [rerunGroupOf(name)], callOptions(deadline)));
    } catch (thrown) {
      if (!isKafkaError(thrown)) throw thrown;
      if (thrown.code === "GROUP_ID_NOT_FOUND") continue;
      const fields = { group: rerunGroupOf(name), reason: thrown.message };
      cluster.logger.info("the rerun group of a deleted share group stays", fields);
    }
  }
  return outcomes.map((outcome) =>
    isDeletedRerunGroup(outcome) ? { ...outcome, value: undefined, error: undefined } : outcome,
  );
}

/** A program that deletes each group of a list reaches the rerun group after its owner, so that is no error. */
export function isDeletedRerunGroup({
  name,
  error,
}: {
  readonly name: string;
  readonly error?: { readonly code: string } | undefined;
}): boolean {
  return error?.code === "GROUP_ID_NOT_FOUND" && ownerOfRerunGroup(name) !== undefined;
}

/** **A rerun group stays while its topics have a request of the group.** Without its offsets, a new group of that name would run it again. */
async function hasRequests(
  cluster: Cluster,
  group: string,
  call: () => CallOptions,
): Promise<boolean> {
  const offsets = only(await listShareGroupOffsets(cluster, [rerunGroupOf(group)], call()));
  const topics = [...new Set(offsets.map(({ topic }) => topic))];
  const bounds = await committedBounds(cluster, topics, call());
  return await new LetterScan(cluster, { group, call: call() }).hasRequest(bounds);
}
