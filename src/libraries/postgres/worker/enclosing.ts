/**
 * Refuses a transaction within another. One that commits by itself would repeat with each attempt of the enclosing function. It cannot
 * join either, because the asynchronous context also reaches the work of other requests, as through a queue.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { KafkaError } from "../../client/errors/errors.ts";
import { invalidOption } from "../../client/producer/records/producer-error.ts";
import { sharedByCopies } from "../../../common/core/package-copies.ts";
import type { OpenTransaction } from "../writing/open-transaction.ts";

/** By the outbox's name. */
const enclosing = sharedByCopies(
  "enclosing-transactions",
  new AsyncLocalStorage<ReadonlyMap<string, OpenTransaction>>(),
);

export function enclose<T>(
  name: string,
  open: OpenTransaction,
  work: () => Promise<T>,
): Promise<T> {
  return enclosing.run(new Map(enclosing.getStore()).set(name, open), work);
}

export function refusalIfEnclosed(name: string): KafkaError | undefined {
  if (enclosing.getStore()?.get(name)?.isRunning !== true) return undefined;
  return invalidOption(
    "outbox.transaction was called within the function of a worker or of another transaction",
    "Pass the enclosing call's { tx, send } to the shared function. If its work must commit by itself, pass the option { separate: true }, which takes a further connection.",
  );
}
