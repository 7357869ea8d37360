import { invalidArgument } from "../options/options.ts";
import { checkWork } from "../reading/consumer-arguments.ts";
import { isThenable } from "../reading/record-work.ts";
import type { Work } from "./engine/call.ts";

/** Throws `INVALID_ARGUMENT` unless calling `work` runs it. */
export function checkWorkerFunction(work: unknown): asserts work is Work {
  checkWork(work);
  if (!Object.prototype.toString.call(work).includes("Generator")) return;
  throw invalidArgument({
    message: "the function of a worker cannot be a generator, because nothing would run its body",
    remedy: "Use an async function.",
  });
}

/** `records.map(async …)` without `Promise.all` would be committed before it has run. */
export function settleList(result: unknown): Promise<unknown> | undefined {
  if (!Array.isArray(result) || !result.some(isThenable)) return undefined;
  const all = result.map((one: unknown) => Promise.resolve(one));
  // A retry must not begin while a part of the failed call is running.
  return Promise.allSettled(all).then(() => Promise.all(all));
}
