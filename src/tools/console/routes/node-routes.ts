import type { Hono } from "hono";
import { readBody } from "../http/request.ts";
import { BadRequest, bytes, listOf, text, whole } from "../../changes/input/checks.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { isDryRun, requireDryRunField } from "../http/dry-run.ts";
import { CALL, respond, serve } from "../http/respond.ts";
import { throwFirstError } from "../audit/change-outcome.ts";
import { planElection } from "../../changes/cluster/election.ts";
import { planUnregistration } from "../../changes/cluster/unregistration.ts";
import { planCancellation } from "../../changes/placement/cancellation.ts";
import type { JobChange } from "../../changes/placement/job-plan.ts";
import { stepsOf } from "../../changes/placement/loop/job.ts";
import { singleChange } from "../../changes/single-change.ts";
import { moveReplicas, type PlannedMove } from "../../changes/declared/moves.ts";

/** Nodes, moves of partitions between them, and preferred leaders. */
export function nodeRoutes(app: Hono, { nodes, kafka }: ConsoleState): void {
  const { cluster } = kafka;
  app.get("/api/nodes", async (context) => context.json(await nodes.info()));
  app.delete("/api/nodes/:id", async (context) => {
    const id = whole(0)(context.req.param("id"), "The id of a node");
    if (isDryRun(context) && !(await nodes.info()).nodes.some((node) => node.id === id))
      throw new BadRequest(`There is no node ${id}.`, undefined, "BROKER_ID_NOT_REGISTERED");
    const plan = await planUnregistration(cluster, "broker", id, CALL);
    return respond(context, kafka, nodes.refreshingAfter(plan));
  });
  serve(app, moveReplicas, async ({ kind, brokers, topics, bytesPerSecond }, context) => {
    requireDryRunField(context);
    if (brokers.length === 0) throw new BadRequest("The request names no broker.");
    const request =
      kind === "move"
        ? { kind, topics: listOf(text)(topics, '"topics"'), to: brokers }
        : { kind, brokers };
    const plan = await nodes.planMoves(request, bytesPerSecond);
    return respond(context, kafka, nodes.refreshingAfter(plan), {
      body: (_, applied) => ({ applied, rows: moveRows(plan) }),
    });
  });
  app.delete("/api/moves", async (context) =>
    respond(context, kafka, nodes.refreshingAfter(await planCancellation(cluster, CALL)), {
      body: (results) => ({ cancelled: results.filter(({ unchanged }) => !unchanged).length }),
    }),
  );
  app.put("/api/throttle", async (context) => {
    const { bytesPerSecond: given } = await readBody<Record<string, unknown>>(context);
    const rate = given === null ? null : bytes(given, '"bytesPerSecond"');
    const change = { kind: "throttle", name: "moves", action: "set", differences: [] } as const;
    return respond(
      context,
      kafka,
      singleChange(change, () => nodes.throttle(rate)),
    );
  });
  app.post("/api/elections", async (context) => {
    const plan = await planElection(cluster, "preferred", null, CALL);
    return respond(context, kafka, nodes.refreshingAfter(plan), {
      async body() {
        const outcomes = plan.result();
        if (outcomes === undefined) return { elected: (await nodes.info()).awayFromPreferred };
        throwFirstError(outcomes);
        return { elected: outcomes.filter(({ value }) => value?.elected === true).length };
      },
    });
  });
}

/** The moves that are planned or have started. Throws if the job as a whole has failed. */
function moveRows(plan: JobChange): PlannedMove[] {
  const result = plan.result();
  if (result !== undefined && typeof result.end !== "string") throw result.end;
  const steps =
    result?.steps ?? stepsOf(plan.planned.plan).map((step) => ({ step, state: "planned" }));
  return steps.flatMap(({ step, state }) => {
    if (step.kind !== "move") return [];
    const { topic, partition, before, replicas: after } = step;
    const failure = typeof state === "string" ? {} : { error: state.message, code: state.code };
    return { topic, partition, before, after, ...failure };
  });
}
