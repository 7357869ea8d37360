import type { ClientContext } from "../connection/client-context.ts";
import type { ClientOwner } from "../connection/client-owner.ts";
import { environmentVariable } from "../environment.ts";
import { KafkaJSError, KafkaJSNonRetriableError } from "../errors/errors.ts";
import { connectionEvents } from "../instrumentation.ts";
import type { Logger } from "../logger.ts";
import { Partitioners } from "./partitioners.ts";
import { batchOf, readCall, type Batch, type SendCall } from "./send-call.ts";
import { Session } from "./session.ts";
import { Transactions } from "./transactions.ts";
import type { PartitionerArgs, Producer, ProducerConfig, RecordMetadata } from "./types.ts";

const events = connectionEvents("producer");

/** Creates the result of `kafka.producer`: own properties that need no `this`, because tracing libraries replace them. */
export function createProducer(context: ClientContext, given: ProducerConfig = {}): Producer {
  const config = { ...given };
  const { idempotent = false, transactionalId, retry, metadataMaxAge } = config;
  const owner = context.createOwner({ kind: "producer", retry, metadataMaxAge });
  if (idempotent && owner.retry.retries < 1) {
    throw new KafkaJSNonRetriableError("An idempotent producer needs retry.retries of at least 1");
  }
  if (!config.createPartitioner) warnOfPartitioner(context.logger);
  const lifecycle = new Lifecycle(owner, config);
  const read = (batch: Batch, isIdempotent: boolean): SendCall => {
    const call = readCall(batch, isIdempotent, context.platform.clock.nowMs());
    lifecycle.connected();
    return call;
  };
  const send = (batch: Batch): Promise<RecordMetadata[]> => {
    const call = read(batch, idempotent);
    return lifecycle.connected().send(call);
  };
  const transactions = new Transactions({
    transactionalId,
    sentOffsets: context.sentOffsets,
    session: () => lifecycle.session(),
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

  /** The session for a call that sends. Programs look for the first words of these messages. */
  connected(): Session {
    if (this.#disconnecting !== undefined) {
      throw new KafkaJSNonRetriableError(
        "The producer is disconnecting and takes no more messages",
      );
    }
    if (!this.#isConnected || this.#session === undefined) throw disconnected();
    return this.#session;
  }

  /** The session, which is opened if necessary. Rejects if the program disconnects meanwhile. */
  async session(): Promise<Session> {
    const disconnects = this.#disconnects;
    if (this.#disconnecting !== undefined) await this.#disconnecting.catch(() => undefined);
    if (disconnects !== this.#disconnects) throw disconnected();
    const client = await this.#owner.client();
    if (disconnects !== this.#disconnects) throw disconnected();
    this.#session ??= new Session(client, this.#owner, this.#config, this.#partitioner);
    return this.#session;
  }

  async connect(): Promise<void> {
    const session = await this.session();
    if (session !== this.#session) throw disconnected();
    this.#isConnected = true;
    this.#owner.instrumentation.emit(events.CONNECT);
    if (!this.#config.idempotent || session !== this.#session) return;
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
    try {
      await session?.close();
    } finally {
      await this.#owner.disconnect();
    }
  }
}

function disconnected(): Error {
  return new KafkaJSError("The producer is disconnected");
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
