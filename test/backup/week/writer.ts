import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import type { TransactionalProducer } from "../../../src/libraries/client/producer/transactional-producer.ts";
import { MoldauError } from "../../../src/common/core/errors.ts";
import type { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";
import type { Model, ShopRecord } from "./model.ts";
import { JOBS, ORDERS, partitionsOf } from "./shop.ts";
import { GATEWAY_HOST, type Site } from "./site.ts";
import { confirm, since } from "./timeline.ts";

export const KEYS: readonly string[] = ["a", "b", "c", "d"];
/** Begins the key that all records of one transaction share. */
export const TRANSACTION_KEY = "transaction-";
const CLOCK_ERRORS_MS = [-86_400_000, -5000, 5000, 1_800_000];
export const TRANSACTION_TIMEOUT_MS = 4000;
const OPEN_MS_MAX = 1200;

/** Writes records, and notes them in the model. */
export class Writer {
  readonly #site: Site;
  readonly #model: Model;
  readonly #random: SimRandom;
  readonly #wrongTimeShare: number;
  #count = 0;
  readonly #producers = new WeakMap<Kafka, ReturnType<Kafka["producer"]>>();
  #gateway: Kafka | undefined;

  constructor(site: Site, model: Model) {
    this.#site = site;
    this.#model = model;
    this.#random = site.world.random.fork("writer");
    this.#wrongTimeShare = this.#random.pick([0, 0.2, 0.6]);
  }

  async send(kafka: Kafka, topic: string, fields: Partial<ShopRecord> = {}): Promise<ShopRecord> {
    const record = this.#newRecord(topic, fields);
    const fact = this.#model.write(topic, record, since(this.#site.nowMs));
    const producer = this.#producers.get(kafka) ?? kafka.producer({ checkRetention: false });
    this.#producers.set(kafka, producer);
    record.offset = (await producer.send(topic, record)).offset;
    confirm(fact, this.#site.nowMs);
    return record;
  }

  /** Sends with a producer that is not restarted when a topic is restored. */
  async sendByGateway(topic: string, fields: Partial<ShopRecord>): Promise<ShopRecord> {
    if (this.#gateway === undefined || this.#site.world.host(GATEWAY_HOST).process === undefined)
      this.#gateway = await this.#site.connect(GATEWAY_HOST);
    return this.send(this.#gateway, topic, fields);
  }

  /** Writes to all partitions of two topics. The records count from their commit on. */
  async transact({ cluster }: Kafka, producer: TransactionalProducer): Promise<void> {
    const key = `${TRANSACTION_KEY}${this.#count++}`;
    const writes = [ORDERS, JOBS].flatMap((topic) =>
      partitionsOf(topic).map((partition) => ({
        topic,
        record: this.#newRecord(topic, { partition, key }),
      })),
    );
    const transaction = await producer.begin();
    const expiresMs = this.#site.nowMs + TRANSACTION_TIMEOUT_MS;
    try {
      for (const { topic, record } of writes) {
        record.offset = (await transaction.send(topic, record)).offset;
        await sleep(cluster.platform.clock, this.#random.below(OPEN_MS_MAX / writes.length));
      }
    } catch (thrown) {
      // A broker can be down for so long that the coordinator aborts the transaction.
      const isFenced = thrown instanceof MoldauError && thrown.code === "INVALID_PRODUCER_EPOCH";
      if (!isFenced || this.#site.nowMs < expiresMs) throw thrown;
      return transaction.abort();
    }
    if (this.#random.chance(0.25)) return transaction.abort();
    const begins = since(this.#site.nowMs);
    const facts = writes.map(({ topic, record }) => this.#model.write(topic, record, begins));
    await transaction.commit();
    for (const fact of facts) confirm(fact, this.#site.nowMs);
  }

  #newRecord(topic: string, fields: Partial<ShopRecord>): ShopRecord {
    const random = this.#random;
    const errorMs = random.chance(this.#wrongTimeShare) ? random.pick(CLOCK_ERRORS_MS) : 0;
    return {
      partition: random.pick(partitionsOf(topic)),
      key: random.pick(KEYS),
      value: `${this.#count++}@${Math.floor(this.#site.world.clock.monotonicMs())}`,
      timestamp: this.#site.nowMs + errorMs,
      ...fields,
    };
  }
}
