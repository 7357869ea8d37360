import type {
  RawRecord,
  RecordMetadata,
} from "../../../libraries/client/producer/records/producer-record.ts";
import type { TransactionalProducer } from "../../../libraries/client/producer/transactional-producer.ts";
import type { Transaction } from "../../../libraries/client/producer/transactions/transaction.ts";
import { problemOf, Problem } from "../terminal/problem.ts";

/** Sends all records in a transaction, and closes the producer. `timeoutMs` limits the start and the end. */
export async function sendInTransaction(
  producer: TransactionalProducer,
  topic: string,
  records: AsyncIterable<RawRecord>,
  timeoutMs: number,
): Promise<RecordMetadata[]> {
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
