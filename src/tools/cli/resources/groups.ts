import type { AnyGroupDescription } from "../../../libraries/client/calls/describe-groups.ts";
import { listGroups } from "../../../libraries/client/calls/groups.ts";
import type { GroupType } from "../../../libraries/client/calls/names/group-types.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { isKafkaError } from "../../../libraries/client/errors/errors.ts";
import { namesMatching, notFound } from "../parsing/name-patterns.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { Problem } from "../terminal/problem.ts";
import { lagsOf, type CountedLag } from "./group-lag.ts";
import { listGroupOffsets } from "../../../libraries/client/calls/group-offsets.ts";
import { valueOf } from "../../../libraries/client/calls/outcome.ts";
import type { PartitionOffset } from "../../../libraries/client/calls/log-positions.ts";

/** The group names of a command: the arguments, or with `--regex` all names that match them. */
export async function groupNames(
  cluster: Cluster,
  args: readonly string[],
  options: { readonly regex: boolean },
): Promise<readonly string[]> {
  if (!options.regex) return args;
  return namesMatching("group", args, await allGroupNames(cluster));
}

export async function allGroupNames(cluster: Cluster): Promise<string[]> {
  const groups = await listGroups(cluster, {});
  return groups.map(({ group }) => group);
}

/** The problem of an unknown group, with the most similar name as a hint. */
export async function missingGroup(cluster: Cluster, name: string): Promise<Problem> {
  return notFound("group", name, await allGroupNames(cluster));
}

/** Waits for a call, and turns its error about an unknown group into {@link missingGroup}. */
export async function namingMissingGroup<T>(
  cluster: Cluster,
  name: string,
  call: Promise<T>,
): Promise<T> {
  try {
    return await call;
  } catch (thrown) {
    const isMissing = isKafkaError(thrown) && thrown.code === "GROUP_ID_NOT_FOUND";
    throw isMissing ? await missingGroup(cluster, name) : thrown;
  }
}

export interface GroupWithLag {
  readonly description: AnyGroupDescription;
  readonly lag: CountedLag;
}

/** Groups with members, offsets and lag. Throws a problem for a group that does not exist. */
export async function groupsWithLag(
  cluster: Cluster,
  names: readonly string[],
): Promise<GroupWithLag[]> {
  const groups: GroupWithLag[] = [];
  for (const { name, value, error } of await lagsOf(cluster, names)) {
    if (error?.code === "GROUP_ID_NOT_FOUND") throw await missingGroup(cluster, name);
    if (error !== undefined) throw error;
    const { description } = value;
    if (description === null) throw await missingGroup(cluster, name);
    groups.push({ description, lag: value });
  }
  return groups;
}

/** Refuses groups of other types than a command is for. */
export function refuseOtherTypes(groups: readonly AnyGroupDescription[], wanted: GroupType): void {
  const other = groups.find(({ type }) => type !== wanted);
  if (other === undefined) return;
  const { group, type } = other;
  const text = `${group} is a ${type.toLowerCase()} group, not a ${wanted.toLowerCase()} group`;
  throw new Problem("MLD3011", text, { remedy: "use moldau group", exitCode: ExitCode.notFound });
}

/** The committed offsets of a group; empty if it does not exist. */
export async function committedOf(
  cluster: Cluster,
  group: string,
): Promise<readonly PartitionOffset[]> {
  const [found] = await listGroupOffsets(cluster, [group]);
  if (found?.error?.code === "GROUP_ID_NOT_FOUND") return [];
  return found === undefined ? [] : valueOf(found);
}
