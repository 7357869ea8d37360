import { invalidArgument } from "../../options/options.ts";
import { shareOptions, type ShareOptions } from "../../share/share-options.ts";
import { workerOptions, type WorkerOptions } from "../worker-options.ts";

/** The worker applies these itself. */
const OF_WORKER = new Set(["order", "concurrency", "timeoutMs", "retry", "onDeadLetter", "signal"]);
/** A queue can honour only these values of a consumer group's options. */
const OF_QUEUE = new Map([
  ["isolation", "read_committed"],
  ["onOutOfRange", "earliest"],
]);

/** The options for the member of a worker with `order: "none"`. Throws `INVALID_ARGUMENT` for those that a share group cannot honour. */
export function queueOptionsOf(given: WorkerOptions, hasExtension: boolean): ShareOptions {
  if (hasExtension) refuse("an outbox", "it stores the offsets of a consumer group");
  if (given.deadLetter === false)
    refuse("deadLetter: false", "the broker would drop a job after five deliveries");
  const options: Record<string, unknown> = {};
  for (const name of Object.keys(workerOptions.fields)) {
    const value: unknown = Reflect.get(given, name);
    if (value === undefined || OF_WORKER.has(name) || OF_QUEUE.get(name) === value) continue;
    if (Object.hasOwn(shareOptions.fields, name)) options[name] = value;
    else if (value !== false) refuse(`the option ${name}`, "it needs a consumer group");
  }
  const { group, onDecodeError } = given;
  return { ...options, group, onDecodeError: onDecodeError === "skip" ? "reject" : onDecodeError };
}

function refuse(what: string, reason: string): never {
  throw invalidArgument({
    message: `a worker with order "none" cannot have ${what}, because ${reason}`,
    remedy: 'Do without it, or use order "partition" or "key".',
  });
}
