import type { Hono } from "hono";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { changeMany, type BulkResult } from "../../changes/declared/bulk.ts";
import { deleteRecords } from "../../changes/declared/topics.ts";
import { planGroupDeletion } from "../../changes/groups/group-deletion.ts";
import { failedBy, type Plan, type PlanOptions, type Result } from "../../changes/plan.ts";
import { countOffsets } from "../../changes/records/offset-ranges.ts";
import { planRecordDeletion } from "../../changes/topics/record-deletion.ts";
import { planTopicDeletion } from "../../changes/topics/topic-deletion.ts";
import { planTopicEmptying, type Emptying } from "../../changes/topics/topic-emptying.ts";
import { problemOf } from "../http/problem.ts";
import { planOptions, respond, serve } from "../http/respond.ts";
import { BadRequest } from "../../changes/input/checks.ts";
import type { ConsoleState } from "../state/console-state.ts";

/** Names in one request. The page sends more requests for more of them, and shows its progress. */
const NAMES_MAX = 100;

/** Deletes records, or several topics or groups at once. */
export function deletionRoutes(app: Hono, { kafka, reader }: ConsoleState): void {
  const { cluster } = kafka;
  serve(app, deleteRecords, async ({ name: topic, partition, before }, context) => {
    const options = planOptions(context);
    if (partition === undefined) {
      if (before !== undefined)
        throw new BadRequest("An offset belongs to one partition.", "Name the partition as well.");
      const plan = await planEmptying(cluster, [topic], options);
      return respond(context, kafka, plan, { body: ([result]) => countEmptied(result!) });
    }
    const bounds = (await reader.bounds(topic, partition)).get(partition);
    if (bounds === undefined) throw new BadRequest(`${topic} has no partition ${partition}.`);
    const wanted = [{ topic, partition, before: before ?? bounds.end }];
    return respond(context, kafka, await planRecordDeletion(cluster, wanted, options), {
      body: () => ({ deleted: Math.max(0, (before ?? bounds.end) - bounds.start) }),
    });
  });
  serve(app, changeMany, async ({ action, names: given }, context) => {
    if (given.length === 0 || given.length > NAMES_MAX)
      throw new BadRequest(`"names" must have from 1 to ${NAMES_MAX} names.`);
    const [names, options] = [[...new Set(given)], planOptions(context)];
    if (action === "empty-topics")
      return respond(context, kafka, await planEmptying(cluster, names, options), {
        reportsErrors: true,
        body: (results) => ({ results: results.map((one) => resultOf(one, countEmptied(one))) }),
      });
    const planDeletion = action === "delete-topics" ? planTopicDeletion : planGroupDeletion;
    const plan = (await planDeletion(cluster, names, options)) as Plan;
    return respond(context, kafka, plan, {
      reportsErrors: true,
      body: (results) => ({ results: results.map((one) => resultOf(one)) }),
    });
  });
}

function resultOf({ change: { name }, error }: Result, counts?: object): BulkResult {
  return error === undefined ? { name, ...counts } : { name, problem: problemOf(error).body };
}

/** A request does not wait for partitions without a leader. They keep their records, and the plan says so. */
async function planEmptying(
  cluster: Cluster,
  topics: readonly string[],
  options: PlanOptions,
): Promise<Plan<Emptying, number>> {
  const plan = await planTopicEmptying(cluster, topics, {
    ...options,
    select: ({ partitions }) => partitions.filter(({ leader }) => leader !== null),
  });
  const changes = plan.changes.map((change) => {
    if (change.settled !== undefined || change.ranges.length > 0) return change;
    const error = new BadRequest(`No partition of ${change.name} has a leader that responds.`);
    return { ...change, ...failedBy(error) };
  });
  return { ...plan, changes };
}

function countEmptied({ value, change }: Result<Emptying, number>): { deleted: number } {
  return { deleted: value ?? countOffsets(change.ranges) };
}
