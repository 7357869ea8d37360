import { codecId, type CompressionCodec } from "../../../common/records/compression.ts";
import { isRegistered } from "../codecs.ts";
import type { ClientContext } from "../connection/client-context.ts";
import type { ClientOwner } from "../connection/client-owner.ts";
import { environmentVariable } from "../environment.ts";
import { KafkaJSError, KafkaJSNonRetriableError } from "../errors/errors.ts";
import { connectionEvents } from "../instrumentation.ts";
import type { Logger } from "../logger.ts";
import { warnOfNumbers } from "../number-option.ts";
import { Partitioners } from "./partitioners.ts";
import { batchOf, readCall, type Batch, type SendCall } from "./send-call.ts";
import { Session } from "./session.ts";
import { Transactions } from "./transactions.ts";
import type { PartitionerArgs, Producer, ProducerConfig, RecordMetadata } from "./types.ts";

const events = connectionEvents("producer");
/** The codecs that were checked, by the root logger of a `Kafka`. */
const checkedCodecs = new WeakMap<Logger, Set<CompressionCodec>>();

/** Creates the result of `kafka.producer`: own properties that need no `this`, because tracing libraries replace them. */
export function createProducer(context: ClientContext, given: ProducerConfig = {}): Producer {
  const config = { ...given };
  const { idempotent = false, transactionalId, retry, metadataMaxAge } = config;
  const owner = context.createOwner({ kind: "producer", retry, metadataMaxAge });
  if (idempotent && owner.retry.retries < 1) {
    throw new KafkaJSNonRetriableError(
      "Idempotent producer must allow retries to protect against transient errors",
    );
  }
  if (!config.createPartitioner) warnOfPartitioner(context.logger);
  const lifecycle = new Lifecycle(owner, config);
  const read = (batch: Batch, isIdempotent: boolean): SendCall => {
    const call = readCall(batch, isIdempotent, context.platform.clock.nowMs());
    lifecycle.checkConnected();
    if (typeof batch.timeout === "string") warnOfNumbers(context.logger, batch);
    checkRegisteredCodec(call.settings.compression, context.logger);
    return call;
  };
  const send = (batch: Batch): Promise<RecordMetadata[]> => lifecycle.send(read(batch, idempotent));
  const transactions = new Transactions({
    transactionalId,
    sentOffsets: context.sentOffsets,
    withSession: (use) => lifecycle.withSession(use),
    readCall: (batch) => read(batch, true),
  });
  return {
    connect: () => lifecycle.connect(),
    disconnect: () => lifecycle.disconnect(),
    isIdempotent: () => idempotent,
    events,
    on: owner.instrumentation.on,
    send: async (record) => await send(batchOf(record)),
    sendBatch: async (batch) => await send(batch),
    transaction: () => transactions.begin(),
    logger: () => owner.logger,
  };
}

/** Connects and disconnects a producer. */
class Lifecycle {
  readonly #owner: ClientOwner;
  readonly #config: ProducerConfig;
  readonly #partitioner: (args: PartitionerArgs) => number;
  #session: Session | undefined;
  /** Whether the program has called `connect`. A transaction may open the session earlier. */
  #isConnected = false;
  #disconnecting: Promise<void> | undefined;
  /** The calls of `disconnect` so far. */
  #disconnects = 0;

  constructor(owner: ClientOwner, config: ProducerConfig) {
    this.#owner = owner;
    this.#config = config;
    this.#partitioner = (config.createPartitioner ?? Partitioners.DefaultPartitioner)();
  }

  checkConnected(): void {
    if (this.#disconnecting !== undefined) {
      throw new KafkaJSNonRetriableError(
        "The producer is disconnecting; therefore, it can't safely accept messages anymore",
      );
    }
    if (!this.#isConnected) throw new KafkaJSError("The producer is disconnected");
  }

  send(call: SendCall): Promise<RecordMetadata[]> {
    return this.#session?.send(call) ?? this.withSession((session) => session.send(call));
  }

  /** Runs a call with the session, which is opened if necessary. */
  async withSession<T>(use: (session: Session) => Promise<T>): Promise<T> {
    while (this.#session === undefined) await this.#open();
    return use(this.#session);
  }

  /** Opens the session, unless the program disconnects meanwhile. */
  async #open(): Promise<void> {
    const disconnects = this.#disconnects;
    if (this.#disconnecting !== undefined) await this.#disconnecting.catch(() => undefined);
    if (disconnects !== this.#disconnects) return;
    const client = await this.#owner.client();
    if (disconnects !== this.#disconnects) await this.#disconnecting?.catch(() => undefined);
    else this.#session ??= new Session(client, this.#owner, this.#config, this.#partitioner);
  }

  /**
   * If `disconnect` overtakes this call, kafkajs stays connected. Here the connections close, so that the process can
   * exit, and the next `send` opens them again.
   */
  async connect(): Promise<void> {
    if (this.#session === undefined) await this.#open();
    this.#isConnected = true;
    this.#owner.instrumentation.emit(events.CONNECT);
    const session = this.#session;
    if (!this.#config.idempotent || session === undefined) return;
    try {
      await session.engines.identify();
    } catch (thrown) {
      throw session.errorOf(thrown);
    }
  }

  disconnect(): Promise<void> {
    this.#disconnects++;
    this.#disconnecting ??= this.#close().finally(() => (this.#disconnecting = undefined));
    return this.#disconnecting;
  }

  async #close(): Promise<void> {
    const session = this.#session;
    this.#session = undefined;
    this.#isConnected = false;
    await this.#owner.disconnect(session?.close());
  }
}

let hasWarned = false;

/** Warns once in a process, as kafkajs does. */
function warnOfPartitioner(logger: Logger): void {
  if (hasWarned || environmentVariable("KAFKAJS_NO_PARTITIONER_WARNING") !== undefined) return;
  hasWarned = true;
  logger.warn(
    "This producer hashes keys like kafkajs 2 and Java. If your topics were written by kafkajs 1, keep the partitions of their keys with createPartitioner: Partitioners.LegacyPartitioner. KAFKAJS_NO_PARTITIONER_WARNING=1 turns this warning off.",
  );
}

/** Warns once if instances of this program that still run kafkajs could not read what the built-in codec writes. */
function checkRegisteredCodec(codec: CompressionCodec, logger: Logger): void {
  if (codec === "none" || checkedCodecs.get(logger)?.has(codec) === true) return;
  checkedCodecs.set(logger, (checkedCodecs.get(logger) ?? new Set<CompressionCodec>()).add(codec));
  if (codec === "gzip" || isRegistered(codecId(codec))) return;
  logger.warn(
    `Messages are compressed with the built-in ${codec}, but CompressionCodecs has no codec of this format; consumers that run kafkajs need one to read them`,
  );
}
