import type { Consumer } from "../../../src/libraries/client/consumer/consumer.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import type { TransactionalProducer } from "../../../src/libraries/client/producer/transactional-producer.ts";
import type { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import type { Scene } from "../workloads/scene.ts";
import { COPYING_GROUP, type CopyLedger } from "./copy-ledger.ts";
import { lossErrors, recordOf, TRANSACTION_TIMEOUT_MS } from "./writers.ts";

const NAME = "copier";
const POLL_MS = 1000;

/** Commits copies and the offsets of their originals together. After a failure it starts again at the committed offset. */
export class Copier {
  readonly #scene: Scene;
  readonly #kafka: Kafka;
  readonly #ledger: CopyLedger;
  readonly #random: SimRandom;
  isStopping = false;
  isRunning = false;

  constructor(scene: Scene, kafka: Kafka, ledger: CopyLedger) {
    this.#scene = scene;
    this.#kafka = kafka;
    this.#ledger = ledger;
    this.#random = scene.random(NAME);
  }

  start(): void {
    this.isStopping = false;
    this.isRunning = true;
    this.#run().catch((thrown: unknown) =>
      this.#scene.checkers.clientErrors.thrown(NAME, thrown, []),
    );
  }

  async #run(): Promise<void> {
    const { checkers, world } = this.#scene;
    const check = (thrown: unknown): void => {
      world.trace.milestone("transaction failed", NAME, String(thrown));
      checkers.clientErrors.thrown(NAME, thrown, lossErrors);
    };
    while (!this.isStopping) {
      const producer = this.#kafka.transactionalProducer(NAME, {
        transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
        requestTimeoutMs: 2000,
      });
      const consumer = this.#kafka.consume(this.#ledger.input.topic, {
        group: COPYING_GROUP,
        commit: "manual",
        metadataMaxAgeMs: 2000,
      });
      await this.#copy(consumer, producer).catch(check);
      await producer.close().catch(check);
      await consumer.close().catch(check);
    }
    this.isRunning = false;
  }

  async #copy(consumer: Consumer<string>, producer: TransactionalProducer): Promise<void> {
    const scene = this.#scene;
    const random = this.#random;
    while (!this.isStopping) {
      const records = await consumer.poll(POLL_MS, { max: random.pick([3, 500]) });
      if (records.length === 0) continue;
      const transaction = await producer.begin();
      const writes = records.map(({ offset, headers }) =>
        this.#ledger.add({ id: Number(String(headers.get("id"))), offset }),
      );
      scene.world.trace.note("client copies", writes[0]!.key, writes.length);
      await Promise.all(
        writes.map(async (write) => {
          write.offset = (
            await transaction.send(this.#ledger.output.topic, recordOf(write))
          ).offset;
        }),
      );
      await transaction.commitOffsets(consumer, { records });
      await scene.sleep(random.below(random.pick([10, 1000])));
      if (!scene.isOver && random.chance(0.1)) return transaction.abort();
      for (const write of writes) write.outcome = "unknown";
      await transaction.commit();
      for (const write of writes) write.outcome = "committed";
      scene.world.trace.reached("transactions with offsets");
    }
  }
}
