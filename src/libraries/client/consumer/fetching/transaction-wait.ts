import { commandFor } from "../../../../common/core/shell-word.ts";
import { describeProducers, listTransactions } from "../../calls/transactions.ts";
import { clientError, type KafkaError } from "../../errors/errors.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { ReadingContext } from "../state/consumer-context.ts";

/** By default, the coordinator aborts the transaction of a crashed producer within 70 seconds. */
export const TRANSACTION_WAIT_MS = 75_000;
const WARN_AFTER_MS = 5_000;
const LOOKUP_MS = 2_000;

interface Wait {
  readonly partition: AssignedPartition;
  /** The first offset of the transaction. */
  readonly offset: number;
  readonly sinceMs: number;
  stage: "silent" | "warned" | "failing";
}

/**
 * With `until: "end"`, committed records may lie between an open transaction and the end. If nothing else is left to read, this
 * says what the consumer waits for, and ends the loop after a while.
 */
export class TransactionWait {
  readonly #context: ReadingContext;
  readonly #limitMs: number;
  #wait: Wait | undefined;

  constructor(context: ReadingContext) {
    this.#context = context;
    this.#limitMs = context.rules?.transactionWaitMs ?? TRANSACTION_WAIT_MS;
  }

  get isWaiting(): boolean {
    const wait = this.#wait;
    return wait !== undefined && this.#ageOf(wait) < this.#limitMs + 2 * LOOKUP_MS;
  }

  /** Call this after each Fetch response. */
  check(): void {
    const { options, partitions, cluster } = this.#context;
    if (!options.untilEnd || !options.readCommitted || this.#limitMs === 0) return;
    const left = [...partitions.values()].filter((one) => !one.isFinished && !one.isPaused);
    const [partition] = left;
    if (partition === undefined || !left.every(isAtOpenTransaction)) {
      this.#wait = undefined;
      return;
    }
    const offset = partition.lastStableOffset;
    if (this.#wait?.partition !== partition || this.#wait.offset !== offset)
      this.#wait = {
        partition,
        offset,
        sinceMs: cluster.platform.clock.monotonicMs(),
        stage: "silent",
      };
    const wait = this.#wait;
    const isOver = this.#ageOf(wait) >= this.#limitMs && this.#context.isWaitedFor === true;
    if (isOver && wait.stage !== "failing") void this.#report(wait, "failing");
    else if (wait.stage === "silent" && this.#ageOf(wait) >= WARN_AFTER_MS)
      void this.#report(wait, "warned");
  }

  async #report(wait: Wait, stage: Wait["stage"]): Promise<void> {
    wait.stage = stage;
    const error = await errorOf(this.#context, wait);
    if (wait !== this.#wait || this.#context.closing.aborted) return;
    if (stage === "warned") {
      const fields = { reason: error.message, remedy: error.remedy };
      this.#context.cluster.logger.warn("reading to the end waits for an open transaction", fields);
      return;
    }
    // The next loop waits again.
    this.#wait = undefined;
    this.#context.fail(error);
  }

  #ageOf({ sinceMs }: Wait): number {
    return this.#context.cluster.platform.clock.monotonicMs() - sinceMs;
  }
}

function isAtOpenTransaction({
  lastStableOffset,
  position,
  highWatermark,
}: AssignedPartition): boolean {
  return lastStableOffset >= 0 && lastStableOffset <= position && lastStableOffset < highWatermark;
}

async function errorOf(context: ReadingContext, wait: Wait): Promise<KafkaError> {
  const { topic, partition, name } = wait.partition;
  // A hanging transaction has no id, and the user may lack the permission to see one.
  const id = await transactionalIdOf(context, wait).catch(() => undefined);
  const last =
    id === undefined
      ? `To see whether it hangs: ${commandFor("txn hanging", topic, ["--older-than 1s"])}`
      : `To abort it: ${commandFor("txn abort", id, [])}`;
  return clientError(
    "TRANSACTION_OPEN",
    `partition ${name} cannot be read to its end, because ${id === undefined ? "a transaction" : `the transaction ${id}`} is open from offset ${wait.offset} on`,
    {
      context: { topic, partition, offset: wait.offset },
      remedy: `Read again after it has ended. If your program has opened it, read before it writes. ${last}`,
    },
  );
}

async function transactionalIdOf(
  { cluster, closing: signal }: ReadingContext,
  { partition: { topic, partition }, offset }: Wait,
): Promise<string | undefined> {
  const call = { timeoutMs: LOOKUP_MS / 2, signal };
  const [producers] = await describeProducers(cluster, [{ topic, partition }], call);
  const open = producers?.value?.find((one) => one.currentTransactionStartOffset === offset);
  if (open === undefined) return undefined;
  const [listed] = await listTransactions(cluster, {
    ...call,
    producerIds: [open.producerId],
    states: ["Ongoing"],
  });
  return listed?.transactionalId;
}
