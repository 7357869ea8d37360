import type { Hono } from "hono";
import type { Outcome } from "../../client/admin/outcome.ts";
import { BadRequest, list, readBody, text } from "../http/request.ts";
import { problemOf } from "../http/problem.ts";
import { deleteRecords } from "../messages/delete-records.ts";
import type { BulkAction, BulkResults } from "../shared/api.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { isDryRun, plannedOrDone } from "../http/dry-run.ts";
import { checkGroupDeletion } from "../groups/check-deletion.ts";
import { subjectsOf } from "../../changes/undo.ts";
import { prepareRouteUndo } from "../http/undo.ts";

const CALL_MAX_MS = 15_000;
/** Names in one request. The page sends more requests for more of them, and shows its progress. */
const NAMES_MAX = 100;

/** One action for several topics or groups. A failure of one does not affect the others. */
export function bulkRoutes(app: Hono, state: ConsoleState): void {
  app.post("/api/bulk", async (context) => {
    const body = await readBody<BulkAction>(context, "action", "names");
    const names = list(body.names, '"names"').map((name) => text(name, "A name"));
    if (names.length === 0 || names.length > NAMES_MAX) {
      throw new BadRequest(`"names" must have from 1 to ${NAMES_MAX} names.`);
    }
    const kind = body.action === "delete-groups" ? "group" : "topic";
    const advise = await prepareRouteUndo(context, state.kafka, subjectsOf(kind, names));
    const { results } = await resultsOf(state, body.action, [...new Set(names)], isDryRun(context));
    const done = results.flatMap(({ name, problem }) => (problem === undefined ? name : []));
    return plannedOrDone(context, { results, ...advise(subjectsOf(kind, done)) });
  });
}

async function resultsOf(
  state: ConsoleState,
  action: BulkAction["action"],
  names: readonly string[],
  dryRun: boolean,
): Promise<BulkResults> {
  const { admin } = state.kafka;
  const bounds = { timeoutMs: CALL_MAX_MS };
  switch (action) {
    case "delete-topics":
      return {
        results: (
          await (dryRun ? admin.describeTopics(names, bounds) : admin.deleteTopics(names, bounds))
        ).map(resultOf),
      };
    case "delete-groups":
      if (dryRun)
        return forEachName(names, (name) => checkGroupDeletion(state.kafka, name).then(() => ({})));
      return { results: (await admin.deleteGroups(names, bounds)).map(resultOf) };
    case "empty-topics":
      return forEachName(names, (name) =>
        deleteRecords(state.kafka, state.reader, name, {}, dryRun),
      );
    default:
      throw new BadRequest('"action" must be delete-topics, empty-topics or delete-groups.');
  }
}

async function forEachName(
  names: readonly string[],
  act: (name: string) => Promise<object>,
): Promise<BulkResults> {
  const results: BulkResults["results"][number][] = [];
  for (const name of names) {
    try {
      results.push({ name, ...(await act(name)) });
    } catch (thrown) {
      results.push({ name, problem: problemOf(thrown).body });
    }
  }
  return { results };
}

function resultOf({ name, error }: Outcome<unknown>): BulkResults["results"][number] {
  return error === undefined ? { name } : { name, problem: problemOf(error).body };
}
