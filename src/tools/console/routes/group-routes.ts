import type { Hono } from "hono";
import { deleteGroup, resetOffsets, type OffsetRow } from "../../changes/declared/groups.ts";
import { planGroupDeletion } from "../../changes/groups/group-deletion.ts";
import { planOffsetReset } from "../../changes/groups/offset-reset.ts";
import { readGroup } from "../../changes/groups/read-groups.ts";
import { wantedOffsets } from "../../changes/groups/wanted-offsets.ts";
import { groupDetail } from "../groups/group-detail.ts";
import { requireDryRunField } from "../http/dry-run.ts";
import { CALL, planOptions, respond, serve } from "../http/respond.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { configRoutes } from "./config-routes.ts";

export function groupRoutes(app: Hono, state: ConsoleState): void {
  const { kafka } = state;
  const { admin, cluster } = kafka;

  app.get("/api/groups/:name", async (context) =>
    context.json(await groupDetail(state, context.req.param("name"))),
  );
  app.get("/api/groups/:name/history", async (context) => {
    await state.firstSample();
    return context.json(state.groupHistory(context.req.param("name")));
  });
  serve(app, deleteGroup, async ({ name }, context) =>
    respond(context, kafka, await planGroupDeletion(cluster, [name], planOptions(context))),
  );
  serve(app, resetOffsets, async (reset, context) => {
    requireDryRunField(context);
    const group = await readGroup(cluster, reset.name, CALL);
    const wanted = await wantedOffsets(reset, {
      partitions: group.partitions,
      numbersOf: async (topic) =>
        (await admin.describeTopic(topic, CALL)).partitions.map(({ partition }) => partition),
      nowMs: cluster.platform.clock.nowMs(),
    });
    const options = { ...CALL, commitsUnchanged: true };
    const plan = await planOffsetReset(cluster, [{ group, wanted }], options);
    const rows = plan.moves.map(({ topic, partition, committed, offset, end }): OffsetRow => {
      const before = committed === null ? {} : { before: committed };
      return { topic, partition, ...before, after: offset, endOffset: end };
    });
    return respond(context, kafka, plan, { body: (_, applied) => ({ applied, rows }) });
  });
  configRoutes(app, kafka, "group");
}
