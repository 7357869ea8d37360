import type { Hono } from "hono";
import type { MoveRequest } from "../../changes/placement/partition-moves.ts";
import { BadRequest, list, readBody, text, wholeIn, wholeNumber } from "../http/request.ts";
import type { NewMoves } from "../shared/cluster-api.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { isDryRun, planned, plannedOrDone, readChange } from "../http/dry-run.ts";

const NODE_ID_MAX = 2 ** 31 - 1;
const RATE_MAX = Number.MAX_SAFE_INTEGER;

/** Nodes, moves of partitions between them, and preferred leaders. */
export function nodeRoutes(app: Hono, { nodes }: ConsoleState): void {
  app.get("/api/nodes", async (context) => context.json(await nodes.info()));
  app.delete("/api/nodes/:id", async (context) => {
    await nodes.unregister(wholeNumber(context.req.param("id"), "node id"), isDryRun(context));
    return plannedOrDone(context);
  });
  app.post("/api/moves", async (context) => {
    const body = await readChange<NewMoves>(context, "kind", "brokers");
    const { dryRun } = body;
    const bytesPerSecond =
      body.bytesPerSecond === undefined ? undefined : rateOf(body.bytesPerSecond);
    return context.json(await nodes.move(requestOf(body), { dryRun, bytesPerSecond }));
  });
  app.delete("/api/moves", async (context) =>
    plannedOrDone(context, { cancelled: await nodes.cancel(isDryRun(context)) }),
  );
  app.put("/api/throttle", async (context) => {
    const { bytesPerSecond } = await readBody<{ readonly bytesPerSecond: unknown }>(
      context,
      "bytesPerSecond",
    );
    const rate = bytesPerSecond === null ? null : rateOf(bytesPerSecond);
    if (isDryRun(context)) return planned(context);
    await nodes.throttle(rate);
    return context.json({});
  });
  app.post("/api/elections", async (context) =>
    plannedOrDone(context, { elected: await nodes.electPreferred(isDryRun(context)) }),
  );
}

function rateOf(value: unknown): number {
  return wholeIn(value, 1, RATE_MAX, "The limit");
}

/** Throws {@link BadRequest} for an invalid request. */
function requestOf({ kind, brokers, topics }: NewMoves): MoveRequest {
  const ids = list(brokers, '"brokers"').map((id) => wholeIn(id, 0, NODE_ID_MAX, "A broker id"));
  if (ids.length === 0) throw new BadRequest("The request names no broker.");
  if (kind === "add" || kind === "remove") return { kind, brokers: ids };
  if (kind !== "move") throw new BadRequest('"kind" must be "add", "remove" or "move".');
  const names = list(topics, '"topics"').map((name) => text(name, "The name of a topic"));
  return { kind, topics: names, to: ids };
}
