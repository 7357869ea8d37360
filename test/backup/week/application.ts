import { KafkaError } from "../../../src/libraries/client/errors/errors.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import { MoldauError } from "../../../src/common/core/errors.ts";
import { json, topic as typedTopic } from "../../../src/index.ts";
import type { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";
import { streams, type Running } from "../../../src/libraries/streams/index.ts";
import { MemoryFolder } from "../../../src/libraries/streams/state/memory-folder.ts";
import type { Model } from "./model.ts";
import {
  CLICKS,
  CONSUMER_GROUP,
  JOBS,
  ORDERS,
  PROGRAM,
  SHARE_GROUP,
  TOPICS,
  TOTALS,
  type Subscription,
} from "./shop.ts";
import type { Site } from "./site.ts";
import { confirm, since } from "./timeline.ts";
import { TRANSACTION_TIMEOUT_MS, type Writer } from "./writer.ts";

export const MEMBERSHIP = { sessionTimeoutMs: 3000, heartbeatIntervalMs: 1000 };
/** After this time the sessions, locks and transactions of a killed application have expired. */
export const EXPIRY_MS = 6000;
const HOST = "application";
const PAUSE_MS_MAX = 600;

/** Producers, a consumer group, a share group and a stream program. The groups are slow, so they have a lag. */
export class Application {
  /** A mistake is under way, so the clients may fail. */
  isDisturbed = false;
  /** Whether the last process was killed, so that the stream program could not save its final offsets. */
  wasKilled = false;
  readonly #site: Site;
  readonly #model: Model;
  readonly #writer: Writer;
  readonly #random: SimRandom;
  readonly #folder = new MemoryFolder(PROGRAM);
  #kafka: Kafka | undefined;
  #jobs: Promise<unknown>[] = [];

  constructor(site: Site, model: Model, writer: Writer) {
    this.#site = site;
    this.#model = model;
    this.#writer = writer;
    this.#random = site.world.random.fork(HOST);
  }

  get isRunning(): boolean {
    return this.#kafka !== undefined;
  }

  async start(): Promise<void> {
    const kafka = await this.#site.connect(HOST);
    this.#kafka = kafka;
    this.isDisturbed = false;
    const producer = kafka.transactionalProducer("checkout", {
      transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
      checkRetention: false,
    });
    this.#jobs = [
      ...TOPICS.map((topic) => this.#repeat(kafka, () => this.#writer.send(kafka, topic))),
      this.#repeat(kafka, () => this.#writer.transact(kafka, producer)),
      this.#bill(kafka),
      this.#work(kafka),
      ...(this.#random.chance(0.7) ? [this.startProgram(kafka)] : []),
    ].map((job) =>
      job.catch((thrown: unknown) => {
        if (!this.isDisturbed || !(thrown instanceof MoldauError)) this.#site.fail(thrown);
      }),
    );
  }

  /** A disturbed application is killed, because it may wait for a topic that is gone. */
  async stop(): Promise<void> {
    const kafka = this.#kafka;
    if (kafka === undefined) return;
    this.#kafka = undefined;
    this.wasKilled = this.isDisturbed;
    if (!this.wasKilled) {
      const closing = Promise.all(this.#jobs).then(() => kafka.close());
      await this.#site.inTime("the application", closing);
    }
    this.#site.world.host(HOST).kill();
    this.#folder.crash(undefined);
    await this.#site.sleep(this.wasKilled ? EXPIRY_MS : PAUSE_MS_MAX);
  }

  /** The program counts the clicks of each key. */
  startProgram(kafka: Kafka): Promise<Running> {
    const program = streams(PROGRAM);
    program
      .stream(typedTopic(CLICKS, { key: "string", value: "string" }))
      .count("total")
      .to(typedTopic(TOTALS, { key: "string", value: json<number | null>() }));
    return program.start(kafka, {
      folder: this.#folder.open(),
      commitMs: 500,
      sessionTimeoutMs: MEMBERSHIP.sessionTimeoutMs,
      transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
    });
  }

  #bill(kafka: Kafka): Promise<void> {
    const group = CONSUMER_GROUP;
    const consumer = kafka.consume([ORDERS, JOBS], { group, commit: "manual", ...MEMBERSHIP });
    return this.#repeat(kafka, async () => {
      const confirmations = (await consumer.poll(PAUSE_MS_MAX, { max: 2 })).map(
        ({ topic, value }) => this.#process({ group, topic }, String(value)),
      );
      const polledAtMs = this.#site.nowMs;
      try {
        if (confirmations.length > 0) await consumer.commit();
      } catch (thrown) {
        // A fault can outlast the member's session. The group then refuses the commit, and repeats the records.
        const followsFault = polledAtMs < this.#site.recoveredAtMs + MEMBERSHIP.sessionTimeoutMs;
        if (followsFault && thrown instanceof KafkaError && thrown.needsRejoin) return;
        throw thrown;
      }
      for (const noteCommit of confirmations) noteCommit();
    });
  }

  /** Some jobs stay unfinished, so that the state of the group has gaps. */
  async #work(kafka: Kafka): Promise<void> {
    const group = SHARE_GROUP;
    const consumer = kafka.share(JOBS, { group, deadLetter: false, acknowledge: "explicit" });
    const accept = async (): Promise<void> => {
      for await (const record of consumer) {
        if (record.deliveryCount === 1 && this.#random.chance(0.4)) continue;
        const noteCommit = this.#process({ group, topic: JOBS }, String(record.value));
        // If the acknowledgement fails, the job may or may not count as finished.
        record.accept().then(noteCommit, () => undefined);
      }
    };
    const stopping = this.#repeat(kafka, () => Promise.resolve());
    await Promise.all([accept(), stopping.then(() => consumer.close())]);
  }

  /** Returns a function that notes the group's commit. */
  #process(subscription: Subscription, value: string): () => void {
    const fact = this.#model.processed(subscription).add(value, since(this.#site.nowMs));
    const noteCommit = this.#model.database.insert(subscription, value);
    return () => {
      confirm(fact, this.#site.nowMs);
      noteCommit();
    };
  }

  async #repeat(kafka: Kafka, step: () => Promise<unknown>): Promise<void> {
    while (this.#kafka === kafka) {
      await step();
      await sleep(kafka.cluster.platform.clock, this.#random.below(PAUSE_MS_MAX));
    }
  }
}
