import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type {
  RawRecord,
  RecordMetadata,
} from "../../../libraries/client/producer/records/producer-record.ts";
import {
  TransactionalProducer,
  type TransactionalProducerOptions,
} from "../../../libraries/client/producer/transactional-producer.ts";
import type { Transaction } from "../../../libraries/client/producer/transactions/transaction.ts";
import { problemOf, Problem } from "../terminal/problem.ts";

/** Records to send in one transaction. */
export interface OneTransaction {
  readonly transactionalId: string;
  readonly topic: string;
  readonly records: AsyncIterable<RawRecord>;
  /** How long to wait for the start and for the end of the transaction. */
  readonly timeoutMs: number;
  readonly options: TransactionalProducerOptions;
}

/** Sends all records in a transaction; resolves with their offsets. */
export async function sendInTransaction(
  cluster: Cluster,
  { transactionalId, topic, records, timeoutMs, options }: OneTransaction,
): Promise<RecordMetadata[]> {
  const producer = new TransactionalProducer(cluster, transactionalId, {
    ...options,
    checkRetention: false,
  });
  try {
    const transaction = await producer.begin({ timeoutMs });
    try {
      const sent = await sendAll(transaction, topic, records);
      await transaction.commit({ timeoutMs });
      return sent;
    } catch (thrown) {
      throw await abort(transaction, thrown, timeoutMs);
    }
  } finally {
    await producer.close();
  }
}

async function sendAll(
  transaction: Transaction,
  topic: string,
  records: AsyncIterable<RawRecord>,
): Promise<RecordMetadata[]> {
  const sent: Promise<RecordMetadata>[] = [];
  for await (const record of records) {
    await transaction.ready();
    const sending = transaction.send(topic, record);
    // `Promise.all` below reports the failure; until then it must not count as unhandled.
    sending.catch(() => undefined);
    sent.push(sending);
  }
  return Promise.all(sent);
}

/** Aborts the transaction; resolves with a problem that says so. */
async function abort(
  transaction: Transaction,
  thrown: unknown,
  timeoutMs: number,
): Promise<Problem> {
  const { code, message, remedy, exitCode } = problemOf(thrown);
  let outcome = "the transaction was aborted, so nothing was written";
  try {
    if (!transaction.isOver) await transaction.abort({ timeoutMs });
  } catch (aborting) {
    outcome = `the transaction could not be aborted (${problemOf(aborting).message})`;
  }
  return new Problem(code, `${message}; ${outcome}`, { remedy, exitCode, cause: thrown });
}
