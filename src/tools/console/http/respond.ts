import type { Context, Hono } from "hono";
import {
  applyPlan,
  lossesOf,
  notesOf,
  openChanges,
  resultsOf,
  warningsOf,
  type Change,
  type Plan,
  type Result,
  type PlanOptions,
} from "../../changes/plan.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import { afterChanges } from "../audit/change-outcome.ts";
import { warned } from "../shared/warned.ts";
import { isDryRun } from "./dry-run.ts";
import { prepareRouteUndo } from "./undo.ts";
import {
  madeChanges,
  progressOf,
  refuseOutdated,
  withTopicIds,
} from "../../changes/confirmation.ts";
import {
  readInput,
  type Declaration,
  type Fields,
  type Input,
} from "../../changes/declared/declaration.ts";
import { problemOf } from "./problem.ts";
import { readBody } from "./request.ts";
import { confirmedPlan, keepPlan } from "./shown-plans.ts";
import { ownLoginOf } from "../../../libraries/client/cluster/cluster.ts";
import { MoldauError } from "../../../common/core/errors.ts";

/** The time limit of the calls that a route makes. */
export const CALL = { timeoutMs: 15_000 };

/** Adds the route of a declared change. */
export function serve<F extends Fields, Answer>(
  app: Hono,
  declared: Declaration<F, Answer>,
  handle: (input: Input<F>, context: Context) => Promise<Response>,
): void {
  const [method = "", path = ""] = declared.route.split(" ");
  const hasBody = Object.keys(declared.input).some((name) => !path.includes(`:${name}`));
  app.on(method, path, async (context) => {
    const body = hasBody ? await readBody(context) : {};
    return handle(readInput(declared, { ...body, ...context.req.param() }), context);
  });
}

/** The options with which a route plans its change. */
export function planOptions(context: Context): PlanOptions {
  return { ...CALL, validates: isDryRun(context) };
}

export interface Presentation<C extends Change, Value = unknown> {
  /** The route's own fields of the response. There is one result for each change of the plan. */
  readonly body?: (
    results: readonly Result<C, Value>[],
    isApplied: boolean,
  ) => object | Promise<object>;
  /** The body reports the error of each change. By default, the first error fails the request. */
  readonly reportsErrors?: boolean;
  /** The status after the change was made. */
  readonly status?: 201;
  /** Fields of the body that only the confirmation has. Its own plan is applied then, if it agrees with the one that was shown. */
  readonly secrets?: readonly string[];
}

/**
 * Responds with a plan in a dry run. Otherwise makes a recovery point, and carries out the plan. If the request confirms
 * a dry run, it carries out the plan of that dry run, and `planned` only shows whether that is out of date.
 */
export async function respond<C extends Change, Value>(
  context: Context,
  kafka: Kafka,
  planned: Plan<C, Value>,
  presentation: Presentation<C, Value> = {},
): Promise<Response> {
  const shown = confirmedPlan<Presentation<C, Value> & { plan: typeof planned }>(context);
  const now = shown || isDryRun(context) ? await withTopicIds(kafka.cluster, planned) : planned;
  const own = { ...presentation, plan: now };
  if (shown !== undefined) refuseOutdated(shown.plan, now);
  const { plan, body, reportsErrors, status, secrets } = own.secrets ? own : (shown ?? own);
  const { subjectsOf = () => [], undoObstacle } = plan;
  const refused = resultsOf(plan).find(({ error }) => error !== undefined);
  if (refused !== undefined && !reportsErrors) throw refused.error;
  const subjects = openChanges(plan).flatMap(subjectsOf);
  const advise = await prepareRouteUndo(context, kafka, subjects, undoObstacle);
  if (isDryRun(context)) {
    const fields = await body?.(resultsOf(plan), false);
    const planId = keepPlan(context, own, { changes: plan.changes.length, secrets });
    return context.json({ ...fields, ...risksOf(plan), ...advise(), applied: false, planId });
  }
  const results = await applyPlan(plan);
  const made = madeChanges(results);
  const advice = { ...advise(made.flatMap(subjectsOf)), undo: plan.undo?.(made) };
  const failed = results.find(({ error }) => error !== undefined);
  const counted = now.losingTopics === undefined ? plan : now;
  // The warnings of the whole plan also count the records of a change that has failed.
  const hasFailed = results.some(({ change, error }) => error !== undefined && !change.settled);
  const risks = risksOf(hasFailed ? { changes: made } : counted);
  if (failed === undefined || reportsErrors)
    return context.json({ ...(await body?.(results, true)), ...risks, ...advice }, status);
  const progress = progressOf(plan, results);
  if (progress === undefined || !(failed.error instanceof MoldauError))
    throw afterChanges(made.length, failed.error);
  context.error = afterChanges(made.length, failed.error);
  const problem = problemOf(failed.error, ownLoginOf(kafka.cluster)?.user);
  return context.json({ ...problem.body, progress, ...advice }, problem.status);
}

function risksOf(plan: Pick<Plan, "changes" | "warnings">): object {
  const losses = lossesOf(plan);
  const risks = warned([...warningsOf(plan), ...notesOf(plan)]);
  return losses.length > 0 ? { ...risks, losses } : risks;
}

/** A request without a plan, because it destroys no records or offsets. */
export interface Action<Checked extends object> {
  /** Changes nothing, and returns the fields of the dry run. */
  readonly check: () => Promise<Checked>;
  /** Makes the change, with the fields of the dry run that the request confirms. It can respond with a stream of its progress. */
  readonly perform: (shown: Checked | undefined) => Response | Promise<Response>;
}

export async function respondToAction<Checked extends object>(
  context: Context,
  { check, perform }: Action<Checked>,
): Promise<Response> {
  if (!isDryRun(context)) return perform(confirmedPlan(context));
  const fields = await check();
  return context.json({ ...fields, applied: false, planId: keepPlan(context, fields) });
}
