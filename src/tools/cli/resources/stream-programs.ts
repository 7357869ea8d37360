/** Programs of `moldau/streams`, which `moldau streams` treats beside streams groups. */
import { describeGroups } from "../../../libraries/client/calls/describe-groups.ts";
import { describeTopics } from "../../../libraries/client/calls/describe-topics.ts";
import {
  listGroups,
  type GroupListing,
  type ListGroupsOptions,
} from "../../../libraries/client/calls/groups.ts";
import {
  findProgram,
  findPrograms,
  type FoundProgram,
} from "../../../libraries/client/admin/stream-programs/find-programs.ts";
import { manifestTopicOf } from "../../../libraries/client/admin/stream-programs/program-names.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { namesMatching } from "../parsing/name-patterns.ts";
import type { StreamHealth } from "../../../libraries/client/admin/stream-programs/program-types.ts";
import { readHealth } from "../../../libraries/client/admin/stream-programs/describe-program.ts";

export interface ListedGroup extends Pick<
  GroupListing,
  "group" | "type" | "state" | "protocolType"
> {
  readonly health?: StreamHealth | undefined;
}

const HEALTH_CALL = { timeoutMs: 10_000 };

/** How a program is shown whose group has expired. */
export const WITHOUT_GROUP = { type: "Classic", state: "Empty" } as const;

/** Streams groups, and the groups of programs with their health. */
export async function listStreams(
  cluster: Cluster,
  filter: ListGroupsOptions,
): Promise<readonly ListedGroup[]> {
  const listed = await listStreamsGroups(cluster, filter);
  return Promise.all(
    listed.map(async (row) =>
      row.type === "Streams"
        ? row
        : { ...row, health: await readHealth(cluster, row.group, HEALTH_CALL) },
    ),
  );
}

async function listStreamsGroups(
  cluster: Cluster,
  filter: ListGroupsOptions = {},
): Promise<readonly ListedGroup[]> {
  const { programs, notAllowed } = await findPrograms(cluster);
  if (programs.length + notAllowed.length === 0)
    return listGroups(cluster, { ...filter, types: ["Streams"] });
  const listed = new Map<string, ListedGroup>(
    programs.map(({ name }) => [name, { group: name, ...WITHOUT_GROUP, protocolType: "" }]),
  );
  for (const one of await listGroups(cluster, {})) {
    if (one.type === "Streams" || listed.has(one.group) || notAllowed.includes(one.group))
      listed.set(one.group, one);
  }
  return [...listed.values()]
    .filter(({ state }) => filter.states?.some((wanted) => wanted === state) ?? true)
    .sort((a, b) => (a.group < b.group ? -1 : 1));
}

/** The arguments, or with `--regex` all names that match them. */
export async function streamsNames(
  cluster: Cluster,
  args: readonly string[],
  options: { readonly regex: boolean },
): Promise<readonly string[]> {
  if (!options.regex) return args;
  return namesMatching(
    "group",
    args,
    (await listStreamsGroups(cluster)).map(({ group }) => group),
  );
}

/** The programs among these names. A streams group is never one. */
export async function programsAmong(
  cluster: Cluster,
  names: readonly string[],
): Promise<ReadonlyMap<string, FoundProgram>> {
  const programs = new Map<string, FoundProgram>();
  for (const { name, value } of await describeGroups(cluster, names)) {
    if (value?.type === "Streams") continue;
    const [manifest] = await describeTopics(cluster, [manifestTopicOf(name)]);
    // Brokers give this answer also for a topic that does not exist.
    if (manifest?.error?.code === "TOPIC_AUTHORIZATION_FAILED") continue;
    const found = await findProgram(cluster, name);
    if (found !== undefined) programs.set(name, found);
  }
  return programs;
}
