import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import type { Options } from "../../command-line/command.ts";
import { groupDescribe, itemOf, printDescriptions } from "./group-describe.ts";
import { groupsWithLag, refuseOtherTypes } from "../../resources/groups.ts";
import type { parsePartitions } from "../../../changes/input/partitions.ts";
import type { GroupDescriptionItem } from "./group-shape.ts";
import {
  describeFound,
  groupOfProgram,
} from "../../../../libraries/client/admin/stream-programs/describe-program.ts";
import { programsAmong, streamsNames, WITHOUT_GROUP } from "../../resources/stream-programs.ts";
import { queryCommand } from "../query-command.ts";

export const streamsDescribe = queryCommand({
  ...groupDescribe,
  name: "streams describe",
  about: "Show state, topology, tasks, committed offsets and lag of stream programs",
  examples: [
    ["moldau streams describe word-count", "offsets, lag and subtopologies"],
    ["moldau streams describe word-count --members", "members with their partitions"],
  ],
  run: (call) => printDescriptions(call, streamsItems),
});

/** Streams groups, and programs of `moldau/streams`. */
async function streamsItems(
  cluster: Cluster,
  args: readonly string[],
  options: Options<typeof groupDescribe>,
  wanted: readonly ReturnType<typeof parsePartitions>[],
): Promise<GroupDescriptionItem[]> {
  const names = await streamsNames(cluster, args, options);
  const programs = await programsAmong(cluster, names);
  const groups = await groupsWithLag(
    cluster,
    names.filter((name) => !programs.has(name)),
  );
  refuseOtherTypes(
    groups.map(({ description }) => description),
    "Streams",
  );
  const items = groups.map((group) => itemOf(group, wanted));
  for (const [name, found] of programs) {
    const hasGroup = (await groupOfProgram(cluster, name)) !== undefined;
    const [group] = hasGroup ? await groupsWithLag(cluster, [name]) : [];
    const item = group === undefined ? { group: name, ...EXPIRED } : itemOf(group, wanted);
    items.push({ ...item, program: await describeFound(cluster, found) });
  }
  return items;
}

const EXPIRED = {
  ...WITHOUT_GROUP,
  assignor: "",
  coordinator: "none",
  coordinatorId: -1,
  lag: null,
  members: [],
  partitions: [],
  subtopologies: null,
};
