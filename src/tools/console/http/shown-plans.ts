import type { Context, MiddlewareHandler } from "hono";
import { randomUuid, type Random } from "../../../common/platform/random.ts";
import { BadRequest } from "../../changes/input/checks.ts";
import { isDryRun, treatAsDryRun } from "./dry-run.ts";
import { mayChange } from "./guard.ts";
import { bodyRead } from "./request.ts";
import { outcomeOfError } from "../audit/change-outcome.ts";

/** The memory for the plans of one user, in kilobytes. The oldest plans go first. */
const KILOBYTES_MAX = 100_000;
const PLAN_KILOBYTES = 50;
const CHANGE_KILOBYTES = 1;
/** A plan keeps the request that it came from in several forms. */
const REQUEST_CHARS_PER_KILOBYTE = 250;

interface Shown {
  readonly request: string;
  readonly secrets: readonly string[];
  readonly kilobytes: number;
  readonly plan: unknown;
  /** Set while a confirmation runs, and for good once it has changed something. */
  response?: Promise<Response | undefined>;
  /** Responds to a repetition, if the first response was a stream. */
  repeat?: (context: Context) => Response;
}

interface Exchange {
  readonly keep: (shown: Shown) => string;
  readonly confirmed?: Shown;
}

const exchanges = new WeakMap<Request, Exchange>();

/** Keeps the plans of dry runs. A request with `?plan=ID` confirms one, and has its effect only once. */
export function shownPlans(random: Random): MiddlewareHandler {
  const plans = new Map<string, Shown>();
  let kilobytes = 0;
  const keep = (shown: Shown): string => {
    for (const [id, old] of plans) {
      if (kilobytes + shown.kilobytes <= KILOBYTES_MAX) break;
      plans.delete(id);
      kilobytes -= old.kilobytes;
    }
    const id = randomUuid(random);
    plans.set(id, shown);
    kilobytes += shown.kilobytes;
    return id;
  };
  return async (context, next) => {
    const id = mayChange(context) && !isDryRun(context) ? context.req.query("plan") : undefined;
    if (id === undefined) {
      exchanges.set(context.req.raw, { keep });
      return next();
    }
    const confirmed = plans.get(id);
    if (confirmed === undefined)
      throw new BadRequest(
        "The console no longer has this plan, for example because it has restarted.",
        "Check the new plan, and confirm again.",
        "PLAN_OUTDATED",
      );
    if (confirmed.request !== requestText(context, confirmed.secrets))
      throw new BadRequest("This plan belongs to another request.");
    while (confirmed.response !== undefined) {
      const first = await confirmed.response;
      if (first === undefined) continue;
      treatAsDryRun(context);
      return confirmed.repeat?.(context) ?? first.clone();
    }
    const { promise, resolve } = Promise.withResolvers<Response | undefined>();
    confirmed.response = promise;
    exchanges.set(context.req.raw, { keep, confirmed });
    let kept: Response | undefined;
    try {
      await next();
      if (context.res.ok || outcomeOfError(context.error).result === "partly")
        kept = confirmed.repeat ? context.res : context.res.clone();
    } finally {
      // After a refusal, the user may remove its cause and confirm again.
      if (kept === undefined) delete confirmed.response;
      resolve(kept);
    }
    return undefined;
  };
}

/** Keeps what a dry run has planned, and returns its id. Only the confirmation needs to have the `secrets` in its body. */
export function keepPlan(
  context: Context,
  plan: unknown,
  { changes = 0, secrets = [] }: { changes?: number; secrets?: readonly string[] | undefined } = {},
): string | undefined {
  const request = requestText(context, secrets);
  const kilobytes =
    PLAN_KILOBYTES +
    changes * CHANGE_KILOBYTES +
    Math.ceil(request.length / REQUEST_CHARS_PER_KILOBYTE);
  return exchanges.get(context.req.raw)?.keep({ request, secrets, kilobytes, plan });
}

/** The value that the same route has given to {@link keepPlan}, if this request confirms it. */
export function confirmedPlan<T>(context: Context): T | undefined {
  return exchanges.get(context.req.raw)?.confirmed?.plan as T | undefined;
}

/** A stream cannot be kept, so its route says how to respond if the confirmation is sent again. */
export function repeatWith(context: Context, repeat: (repetition: Context) => Response): void {
  const confirmed = exchanges.get(context.req.raw)?.confirmed;
  if (confirmed !== undefined) confirmed.repeat = repeat;
}

function requestText(context: Context, secrets: readonly string[]): string {
  const fields = Object.entries(bodyRead(context))
    .filter(([name]) => name !== "dryRun" && !secrets.includes(name))
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return `${context.req.method} ${context.req.path} ${JSON.stringify(fields)}`;
}
