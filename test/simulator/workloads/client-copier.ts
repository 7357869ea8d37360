import type { Consumer } from "../../../src/libraries/client/consumer/consumer.ts";
import type { ConsumerRecord } from "../../../src/libraries/client/reading/consumer-record.ts";
import type { TransactionalProducer } from "../../../src/libraries/client/producer/transactional-producer.ts";
import type { TransactionVersion } from "../../../src/libraries/client/producer/transactions/transaction-coordinator.ts";
import { COPIES, COPY_PARTITIONS, COPYING_GROUP, valueOfCopy } from "./copied-records.ts";
import { ClientActor, type ClientSession } from "./client-actor.ts";
import type { Scene } from "./scene.ts";
import { producerOfVersion, transactionErrors } from "./transactional-programs.ts";

const RECORDS_MAX = 20;
/** Records of a transaction once the faults are over, when it only catches up. */
const LAST_RECORDS_MAX = 1000;
const POLL_MS = 500;
const ABORT_PROBABILITY = 0.15;

/** The program ends a transaction itself. */
class AbortedByProgram extends Error {}

/** Copies records exactly once: a transaction has the copies, and the offsets of their originals. */
export class ClientCopier extends ClientActor {
  readonly #topics: readonly string[];
  readonly #version: TransactionVersion;

  constructor(scene: Scene, name: string, topics: readonly string[], version: TransactionVersion) {
    super(scene, name);
    this.#topics = topics;
    this.#version = version;
  }

  protected opened(session: ClientSession): void {
    void this.#copyAll(session);
  }

  /** Does nothing, because the copier works all the time. The scene only ends its sessions. */
  protected act(): void {}

  async #copyAll(session: ClientSession): Promise<void> {
    const { random, scene, name } = this;
    const { kafka } = session;
    const consumer = kafka.consume(this.#topics, {
      group: COPYING_GROUP,
      commit: "manual",
      sessionTimeoutMs: 1500,
      heartbeatIntervalMs: 300,
    });
    // The program before this one may have been killed in a transaction.
    const producer = producerOfVersion(kafka, this.#version, name, {
      transactionTimeoutMs: random.pick([1000, 4000]),
    });
    try {
      while (!consumer.isClosed) {
        const max = scene.isOver ? LAST_RECORDS_MAX : random.between(1, RECORDS_MAX);
        const records = await consumer.poll(POLL_MS, { max });
        if (records.length === 0) continue;
        if (await this.#copy(session, consumer, producer, records)) continue;
        this.renew(session);
        return;
      }
    } catch (thrown) {
      scene.checkers.clientErrors.thrown(`a transaction of ${name}`, thrown, transactionErrors);
      if (!consumer.isClosed) this.renew(session);
    }
  }

  /**
   * Copies the records in one transaction. After an abort it begins another one with the same records, or returns false:
   * then the program starts again at the committed offsets.
   */
  async #copy(
    session: ClientSession,
    consumer: Consumer<readonly string[]>,
    producer: TransactionalProducer,
    records: readonly ConsumerRecord[],
  ): Promise<boolean> {
    const { random, scene } = this;
    const { trace } = scene.world;
    const copied = records.map(valueOfCopy).join(" ");
    for (;;) {
      try {
        await producer.transaction(async (transaction) => {
          const sent = records.map((record) =>
            transaction.send(COPIES, {
              value: valueOfCopy(record),
              partition: record.partition % COPY_PARTITIONS,
            }),
          );
          await Promise.all(sent);
          // At the end of a run it only catches up.
          if (!scene.isOver && random.chance(0.2))
            await this.sleepIn(session, random.fraction() * 1000);
          await transaction.commitOffsets(consumer, { records });
          if (!scene.isOver && random.chance(ABORT_PROBABILITY)) throw new AbortedByProgram();
        });
        trace.note("client copied", this.name, copied);
        trace.reached("committed transactions");
        return true;
      } catch (thrown) {
        trace.note("client aborted", this.name, copied);
        trace.reached("aborted transactions");
        if (!(thrown instanceof AbortedByProgram)) throw thrown;
        if (random.chance(0.3)) return false;
      }
    }
  }
}
