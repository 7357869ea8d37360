import type { Context } from "hono";
import { problemOf } from "../http/problem.ts";
import type { AuditEntry } from "../shared/audit-api.ts";

/** How a change has ended. */
export type ChangeOutcome = Pick<AuditEntry, "result" | "code">;

const errorsAfterChanges = new WeakSet<Error>();
const laterOutcomes = new WeakMap<Request, Promise<ChangeOutcome>>();

/** Returns the error, and remembers whether a part of the change was made before it. */
export function afterChanges<E>(changeCount: number, error: E): E {
  if (changeCount > 0 && error instanceof Error) errorsAfterChanges.add(error);
  return error;
}

/** Throws the first error of a change that has one outcome for each partition or other item. */
export function throwFirstError(
  outcomes: readonly { readonly error?: Error | undefined }[],
  earlierChanges = 0,
): void {
  const errors = outcomes.flatMap(({ error }) => error ?? []);
  if (errors[0] !== undefined)
    throw afterChanges(earlierChanges + outcomes.length - errors.length, errors[0]);
}

/** Keeps only the code of the error, because its message may quote what was written. */
export function outcomeOfError(error: unknown): ChangeOutcome {
  const isPartial = error instanceof Error && errorsAfterChanges.has(error);
  return { result: isPartial ? "partly" : "failed", code: problemOf(error).body.code };
}

/** Announces a change that continues after the response has begun, and resolves with its error. The signal stops the change. */
export function continuing(context: Context, signal: AbortSignal, change: Promise<unknown>): void {
  const ended = (error: unknown): ChangeOutcome => {
    if (error !== undefined) return outcomeOfError(error);
    return signal.aborted ? { result: "partly", code: "STOPPED" } : { result: "done" };
  };
  laterOutcomes.set(context.req.raw, change.then(ended));
}

/** The outcome of the change that the route has announced with {@link continuing}. */
export function laterOutcome(context: Context): Promise<ChangeOutcome> | undefined {
  return laterOutcomes.get(context.req.raw);
}
