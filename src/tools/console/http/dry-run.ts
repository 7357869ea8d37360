import type { Context, MiddlewareHandler } from "hono";
import { nearestName } from "../../../common/core/nearest-name.ts";
import { mayChange } from "./guard.ts";
import { bodyRead, bodyText, readBody } from "./request.ts";
import { BadRequest } from "../../changes/input/checks.ts";

const FIELD = "dryRun";
const REMEDY = 'Write "dryRun": true in the body, or ?dryRun=true in the URL.';
const TYPING_ERRORS_MAX = 2;

const dryRuns = new WeakSet<Request>();

/**
 * Decides whether a request is a dry run, once for the route and the audit log. Refuses a request
 * that only looks like a dry run, because its sender does not expect a change.
 */
export const readDryRun: MiddlewareHandler = async (context, next) => {
  if (!mayChange(context)) return next();
  const query = [...new URL(context.req.url).searchParams].map(
    ([name, value]) => [name, value === "false" ? false : value] as const,
  );
  const answers = new Set<boolean>();
  for (const [name, value] of [...query, ...Object.entries(await optionalBody(context))]) {
    if (name !== FIELD) refuseMisspelling(name);
    else if (value !== null) answers.add(parseFlag(value));
  }
  if (answers.size > 1) throw new BadRequest('"dryRun" is both true and false.', REMEDY);
  if (answers.has(true)) treatAsDryRun(context);
  return next();
};

/** Whether the request must change nothing. The functions of `respond.ts` obey it for every route. */
export function isDryRun(context: Context): boolean {
  return dryRuns.has(context.req.raw);
}

/** For a declared change whose requests must say whether they are a dry run. */
export function requireDryRunField(context: Context): void {
  const { dryRun } = bodyRead(context);
  if (typeof dryRun === "boolean" || (isDryRun(context) && dryRun === undefined)) return;
  throw new BadRequest('"dryRun" must be true or false.');
}

/** Declares that the route changes nothing for this request. */
export function treatAsDryRun(context: Context): void {
  dryRuns.add(context.req.raw);
}

/** Some routes need no body and ignore an invalid one, unless it mentions a dry run. */
async function optionalBody(context: Context): Promise<object> {
  try {
    return await readBody(context);
  } catch (thrown) {
    const text = await bodyText(context).catch(() => undefined);
    // UTF-16 has a zero byte beside each letter.
    if (text === undefined || /d\W?r\W?y/i.test(text)) throw thrown;
    return {};
  }
}

function parseFlag(value: unknown): boolean {
  if (value === false) return false;
  if (value === true || value === "true" || value === 1 || value === "1") return true;
  throw new BadRequest('"dryRun" must be true or false.', REMEDY);
}

function refuseMisspelling(name: string): void {
  const letters = name.toLowerCase().replaceAll(/[^a-z]/g, "");
  const isSimilar =
    /dryrun|^dry$|^validateonly$/.test(letters) ||
    nearestName(letters, [FIELD], TYPING_ERRORS_MAX) !== undefined;
  if (!isSimilar) return;
  throw new BadRequest(`There is no field "${name}"; did you mean "dryRun"?`, REMEDY);
}
