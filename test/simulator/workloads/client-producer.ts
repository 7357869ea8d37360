import type { Producer } from "../../../src/libraries/client/producer/producer.ts";
import type { ProducerOptions } from "../../../src/libraries/client/producer/producer-options.ts";
import type { RecordMetadata } from "../../../src/libraries/client/producer/records/producer-record.ts";
import type { ClientRecord, ClientSender, ClientTopic } from "../history/client-history.ts";
import { readRecordId, recordIdOf, valueOfRecord } from "../history/sent-records.ts";
import { ClientActor, type ClientSession } from "./client-actor.ts";

const BURST_MAX = 12;
const KEYS = 5;
/** Allowance beyond the delivery timeout: for the wait for memory and metadata, and for the last response. */
const SEND_SLACK_MS = 10_000;
const BLOCK_TIMEOUT_MS = 30_000;

/** Errors of a record. */
const sendErrors = ["TIMED_OUT", "CLOSED"] as const;
/** In a cluster: a broker that is cut off does not know a new partition. The producer asks others for a while. */
const clusterSendErrors = [...sendErrors, "UNKNOWN_TOPIC_OR_PARTITION"] as const;
const UNKNOWN_MS_MIN = 1000;

interface Sending {
  readonly producer: Producer;
  readonly sender: ClientSender;
  readonly options: ProducerOptions;
  readonly deliveryTimeoutMs: number;
  order: number;
}

/** Uses the producer of the client in all its ways. */
export class ClientProducer extends ClientActor {
  #sending: Sending | undefined;
  #producers = 0;
  /** Records without an outcome. */
  readonly #open = new Set<ClientRecord>();
  /** Posted records, which the next flush settles. */
  readonly #posted = new Set<ClientRecord>();

  get #sendErrors(): readonly string[] {
    return this.scene.cluster.nodes.length > 1 ? clusterSendErrors : sendErrors;
  }

  /** Resolves when every record has an outcome. */
  async settled(): Promise<void> {
    while (this.#open.size > 0 && this.scene.history.violation === undefined) {
      const { session } = this;
      if (session !== undefined && this.#sending !== undefined && this.#posted.size > 0) {
        this.#flush(session, this.#sending);
      }
      await this.scene.sleep(50);
    }
  }

  protected opened(session: ClientSession): void {
    this.#sending = this.#begin(session);
  }

  /** Creates a producer with random options. */
  #begin({ kafka }: ClientSession): Sending {
    const { random, scene } = this;
    const isIdempotent = random.chance(0.8);
    const deliveryTimeoutMs = random.pick([3000, 20_000, 120_000]);
    const inFlightRequestsMax = random.between(1, 5);
    const options: ProducerOptions = {
      // With acks=1 a change of leaders may lose acknowledged records, and by default so may a power loss.
      acks:
        isIdempotent || scene.cluster.nodes.length > 1 || scene.plan.hasDefaultFlushes === true
          ? -1
          : random.pick([1, -1]),
      idempotent: isIdempotent,
      compression: random.pick(scene.plan.codecs),
      lingerMs: random.pick([undefined, undefined, 0, 5, 50]),
      batchBytes: random.pick([200, 1000, 20_000]),
      inFlightRequestsMax,
      deliveryTimeoutMs,
      blockTimeoutMs: BLOCK_TIMEOUT_MS,
      retryBackoffMs: random.pick([1, 20, 100]),
      onError: (error, records) => {
        scene.checkers.clientErrors.thrown(`a post of ${this.name}`, error, this.#sendErrors);
        for (const record of records) {
          const id = readRecordId({ value: Buffer.from(record.value ?? []) });
          const found = id === undefined ? undefined : scene.history.clients.records.get(id);
          if (found !== undefined) this.#settle(found, "failed");
        }
      },
    };
    const sender: ClientSender = {
      name: `${this.name}#${this.#producers++}`,
      isIdempotent,
    };
    const producer = kafka.producer(options);
    return { producer, sender, options, deliveryTimeoutMs, order: 0 };
  }

  protected act(session: ClientSession): void {
    const sending = this.#sending;
    if (sending === undefined) return;
    const { random, scene } = this;
    const topic = random.pick(scene.history.clients.topics);
    const what = random.fraction();
    if (what < 0.6) this.#send(session, sending, topic);
    else if (what < 0.75) this.#sendAll(session, sending, topic);
    else if (what < 0.9) this.#post(sending, topic);
    else if (what < 0.98) this.#flush(session, sending);
    else this.#renew(session, sending);
  }

  protected override ended(): void {
    for (const record of this.#open) this.#settle(record, "unknown");
    this.#posted.clear();
    this.#sending = undefined;
  }

  #send(session: ClientSession, sending: Sending, topic: ClientTopic): void {
    for (let i = this.random.between(1, BURST_MAX); i > 0; i--) {
      const record = this.#make(sending, topic);
      const sent = sending.producer.send(topic.name, this.#toSend(record));
      void this.#outcome(
        session,
        sending,
        [record],
        sent.then((metadata) => [metadata]),
      );
    }
  }

  #sendAll(session: ClientSession, sending: Sending, topic: ClientTopic): void {
    const records: ClientRecord[] = [];
    for (let i = this.random.between(1, BURST_MAX); i > 0; i--) {
      records.push(this.#make(sending, topic));
    }
    const sent = sending.producer.sendAll(
      topic.name,
      records.map((record) => this.#toSend(record)),
    );
    void this.#outcome(session, sending, records, sent);
  }

  /** Posts records. The next flush settles them, or `onError` does. */
  #post(sending: Sending, topic: ClientTopic): void {
    for (let i = this.random.between(1, BURST_MAX); i > 0; i--) {
      const record = this.#make(sending, topic);
      try {
        sending.producer.post(topic.name, this.#toSend(record));
        this.#posted.add(record);
      } catch (thrown) {
        this.scene.checkers.clientErrors.thrown(`a post of ${this.name}`, thrown, this.#sendErrors);
        this.#settle(record, "failed");
      }
    }
  }

  #flush(session: ClientSession, sending: Sending): void {
    const posted = [...this.#posted];
    this.#posted.clear();
    void this.#outcome(session, sending, posted, sending.producer.flush());
  }

  /** Closes the producer, with or without time to drain, and creates another. */
  #renew(session: ClientSession, sending: Sending): void {
    const posted = [...this.#posted];
    this.#posted.clear();
    const drainMs = this.random.pick([0, 50, 1000]);
    void this.#outcome(session, sending, posted, sending.producer.close({ drainMs }));
    this.#sending = this.#begin(session);
  }

  #make(sending: Sending, topic: ClientTopic): ClientRecord {
    const { random, scene } = this;
    const id = recordIdOf(scene.batchId(), 0);
    const record: ClientRecord = {
      id,
      sender: sending.sender,
      order: sending.order++,
      sentMs: scene.world.clock.monotonicMs(),
      topic,
      wantedPartition: random.chance(0.5) ? random.below(topic.partitions.length) : -1,
      state: "open",
      place: undefined,
      acknowledgedAt: undefined,
    };
    scene.history.clients.records.set(id, record);
    this.#open.add(record);
    return record;
  }

  #toSend({ id, wantedPartition }: ClientRecord) {
    const { random, scene } = this;
    return {
      key: random.chance(0.5) ? `key ${id % KEYS}` : null,
      value: valueOfRecord(id, random.between(8, scene.plan.valueBytesMax)),
      ...(wantedPartition < 0 ? {} : { partition: wantedPartition }),
    };
  }

  /** Waits for the outcome of records. It stays unknown when the process ends first. */
  async #outcome(
    { process }: ClientSession,
    sending: Sending,
    records: readonly ClientRecord[],
    sent: Promise<readonly RecordMetadata[] | void>,
  ): Promise<void> {
    const { clientPromises, clientErrors } = this.scene.checkers;
    const atMostMs = sending.deliveryTimeoutMs + BLOCK_TIMEOUT_MS + SEND_SLACK_MS;
    const ask = clientPromises.asked(`a send of ${sending.sender.name}`, atMostMs);
    void process.life.ended.then(() => clientPromises.ended(ask));
    try {
      const metadata = await sent;
      records.forEach((record, index) => this.#acknowledged(record, metadata?.[index]));
    } catch (thrown) {
      const sinceMs = this.scene.world.clock.monotonicMs() - UNKNOWN_MS_MIN;
      const isEarly = records.length > 0 && records.every(({ sentMs }) => sentMs > sinceMs);
      const expected = isEarly ? sendErrors : this.#sendErrors;
      clientErrors.thrown(`a send of ${sending.sender.name}`, thrown, expected);
      for (const record of records) this.#settle(record, "failed");
    }
    clientPromises.ended(ask);
  }

  #acknowledged(record: ClientRecord, metadata: RecordMetadata | undefined): void {
    if (!this.#settle(record, "acknowledged") || metadata === undefined) return;
    const { history, world } = this.scene;
    world.trace.reached("acknowledged records");
    const topic = history.clients.topicNamed(metadata.topic) ?? record.topic;
    const partition = topic.partition(metadata.partition);
    history.emit({ kind: "record acknowledged", record, partition, offset: metadata.offset });
  }

  /** Returns false when the record had an outcome already. */
  #settle(record: ClientRecord, state: ClientRecord["state"]): boolean {
    if (record.state !== "open") return false;
    record.state = state;
    this.#open.delete(record);
    return true;
  }
}
