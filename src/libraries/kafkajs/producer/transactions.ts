import { KafkaError } from "../../client/errors/errors.ts";
import type { OffsetToCommit } from "../../client/group/membership.ts";
import {
  partsOf,
  type TransactionalProducer,
} from "../../client/producer/transactional-producer.ts";
import type { Transaction as ClientTransaction } from "../../client/producer/transactions/transaction.ts";
import { KafkaJSNonRetriableError } from "../errors/errors.ts";
import type { SentOffsets } from "../sent-offsets.ts";
import { AbortOnlyError } from "./abort-only.ts";
import { PendingCalls } from "./pending-calls.ts";
import { batchOf, type Batch, type SendCall } from "./send-call.ts";
import type { Session } from "./session.ts";
import type { Offsets, RecordMetadata, Transaction } from "./types.ts";

const ENDED = "Cannot continue to use transaction once ended";

/** What transactions need of their producer. */
export interface TransactionHost {
  readonly transactionalId: string | undefined;
  readonly sentOffsets: SentOffsets;
  /** Connects if necessary. */
  withSession<T>(use: (session: Session) => Promise<T>): Promise<T>;
  /** Checks the argument of a call, and that the producer is connected. */
  readCall(batch: Batch): SendCall;
}

/** Begins the transactions of one producer, through all its sessions. */
export class Transactions {
  readonly #host: TransactionHost;
  #producer: TransactionalProducer | undefined;
  #last: OpenTransaction | undefined;
  #isBeginning = false;

  constructor(host: TransactionHost) {
    this.#host = host;
  }

  async begin(): Promise<Transaction> {
    const { transactionalId } = this.#host;
    if (!transactionalId) {
      throw new KafkaJSNonRetriableError(
        "Must provide transactional id for transactional producer",
      );
    }
    const left = this.#last?.isLeftOpen === true ? this.#last : undefined;
    if (this.#isBeginning || (left === undefined && this.#last?.isOngoing === true)) {
      throw new KafkaJSNonRetriableError(
        "There is already an ongoing transaction for this producer. Please end the transaction before beginning another.",
      );
    }
    this.#isBeginning = true;
    try {
      if (left !== undefined) await left.methods().abort();
      this.#last = await this.#host.withSession((session) =>
        session.run(async () => {
          const producerOf = (of: Session): TransactionalProducer =>
            this.#producerOf(of, transactionalId);
          const producer = producerOf(session);
          return new OpenTransaction(
            { ...this.#host, producerOf },
            session,
            producer,
            await producer.begin(),
          );
        }),
      );
      return this.#last.methods();
    } finally {
      this.#isBeginning = false;
    }
  }

  /**
   * A fenced producer must stay fenced, or it would in turn fence its successor. So after a reconnect or a failure the
   * new producer presents the former identity, which the coordinator refuses if another process has taken the id.
   */
  #producerOf(session: Session, transactionalId: string): TransactionalProducer {
    const former = this.#producer;
    const fatal = former?.fatalError;
    if (fatal instanceof KafkaError && fatal.code === "PRODUCER_FENCED") throw fatal;
    const producer = session.transactional(transactionalId);
    if (former !== undefined && former !== producer) {
      partsOf(producer).manager.current = partsOf(former).manager.current;
    }
    this.#producer = producer;
    return producer;
  }
}

interface OpenTransactionHost extends TransactionHost {
  producerOf(session: Session): TransactionalProducer;
}

class OpenTransaction {
  readonly #host: OpenTransactionHost;
  #session: Session;
  #producer: TransactionalProducer;
  #transaction: ClientTransaction;
  /** The move to a new session after a `disconnect`. */
  #moving: Promise<void> | undefined;
  readonly #pending = new PendingCalls();
  /** One function for each `sendOffsets`, which tells the consumers of the commit. */
  readonly #offsetListeners: (() => void)[] = [];
  #hasCalls = false;
  #state: "open" | "ending" | "ended" = "open";
  /** Set by the first call that fails. */
  #refusal: AbortOnlyError | undefined;

  constructor(
    host: OpenTransactionHost,
    session: Session,
    producer: TransactionalProducer,
    transaction: ClientTransaction,
  ) {
    this.#host = host;
    this.#session = session;
    this.#producer = producer;
    this.#transaction = transaction;
  }

  /** Whether the transaction keeps the producer from beginning another one. */
  get isOngoing(): boolean {
    return this.#state !== "ended" && this.#producer.fatalError === undefined;
  }

  /** Whether the program has not used the transaction since a `disconnect`. */
  get isLeftOpen(): boolean {
    const isLeft = this.#session.closing !== undefined && this.#moving === undefined;
    return isLeft && this.#state === "open" && this.isOngoing;
  }

  /** Own properties that need no `this`, because tracing libraries replace them. */
  methods(): Transaction {
    return {
      send: (record) => this.#add(() => this.#send(batchOf(record))),
      sendBatch: (batch) => this.#add(() => this.#send(batch)),
      sendOffsets: (offsets) => this.#add(() => this.#sendOffsets(offsets)),
      commit: async () => {
        await this.#end(() => this.#commit());
        for (const onCommitted of this.#offsetListeners) onCommitted();
      },
      abort: () => this.#end(() => this.#transaction.abort()),
      isActive: () => this.#state === "open" && this.isOngoing,
    };
  }

  #checkActive(): void {
    const { fatalError } = this.#producer;
    if (fatalError !== undefined) throw this.#session.errorOf(fatalError);
    if (this.#state !== "open") {
      throw new KafkaJSNonRetriableError(ENDED);
    }
  }

  /** Runs a call in a session that is not closing. Calls keep their order. */
  async #inSession<T>(use: (session: Session) => Promise<T>): Promise<T> {
    while (this.#moving !== undefined || this.#session.closing !== undefined) {
      await (this.#moving ??= this.#move().finally(() => (this.#moving = undefined)));
    }
    return await use(this.#session);
  }

  /** The sequences are final only when the former session has closed. */
  async #move(): Promise<void> {
    await this.#session.closing;
    await this.#host.withSession((session) =>
      session.run(() => {
        const former = this.#producer;
        this.#producer = this.#host.producerOf(session);
        this.#transaction = partsOf(this.#producer).takeOver(former);
        this.#session = session;
        return Promise.resolve();
      }),
    );
  }

  async #add<T>(call: () => Promise<T>): Promise<T> {
    this.#checkActive();
    if (this.#refusal !== undefined) throw this.#refusal;
    this.#hasCalls = true;
    return await this.#pending.during(async () => {
      try {
        return await call();
      } catch (cause) {
        // The batches behind a failed one fail too, but their calls are not at fault.
        if (this.#refusal !== undefined && this.isOngoing) throw this.#refusal;
        if (!(cause instanceof AbortOnlyError)) this.#refusal = new AbortOnlyError(cause);
        throw cause;
      }
    });
  }

  #send(batch: Batch): Promise<RecordMetadata[]> {
    const call = this.#host.readCall(batch);
    return this.#inSession((session) => session.send(call, partsOf(this.#producer).engine));
  }

  async #sendOffsets(argument: Offsets & { consumerGroupId: string }): Promise<void> {
    const { consumerGroupId: group } = argument;
    if (!group) throw new KafkaJSNonRetriableError("Missing consumerGroupId");
    const offsets = this.#host.sentOffsets.withTopicIds(group, offsetsOf(argument));
    // kafkajs's API does not name the member, so the coordinator cannot check its generation.
    const metadata = { group, memberId: "", generationId: -1, instanceId: null };
    const request = (): Promise<void> => this.#transaction.commitOffsets({ metadata, offsets });
    const onCommitted = await this.#inSession((session) =>
      session.run(() => this.#host.sentOffsets.send(group, offsets, request)),
    );
    if (offsets.length > 0) this.#offsetListeners.push(onCommitted);
  }

  /** Takes no more calls, and waits for the earlier ones. After a failed commit the program can still abort. */
  async #end(finish: () => Promise<void>): Promise<void> {
    this.#checkActive();
    if (this.isLeftOpen && !this.#hasCalls) {
      // No broker knows the transaction, and a new connection would keep the process from exiting.
      this.#state = "ended";
      return;
    }
    this.#state = "ending";
    try {
      await this.#inSession((session) =>
        session.run(async () => {
          await this.#pending.idle();
          if (this.#producer.fatalError !== undefined) throw this.#producer.fatalError;
          await finish();
        }),
      );
    } finally {
      this.#state = this.#transaction.isOver ? "ended" : "open";
    }
  }

  #commit(): Promise<void> {
    if (this.#refusal !== undefined) throw this.#refusal;
    return this.#transaction.commit();
  }
}

function offsetsOf({ topics }: Offsets): OffsetToCommit[] {
  if (!Array.isArray(topics)) {
    throw new KafkaJSNonRetriableError("Missing offset topics");
  }
  return topics.flatMap(({ topic, partitions }) =>
    partitions.map((entry) => {
      const partition = wholeNumber(entry.partition, `A partition of topic "${topic}"`);
      const offset = wholeNumber(entry.offset, `The offset of ${topic}-${partition}`);
      const metadata: unknown = Reflect.get(entry, "metadata");
      const text = typeof metadata === "string" ? metadata : undefined;
      return { topic, partition, offset, leaderEpoch: -1, metadata: text };
    }),
  );
}

/** kafkajs itself gives partitions as strings in `uncommittedOffsets()`. */
function wholeNumber(given: unknown, subject: string): number {
  const text = String(given).trim();
  if (/^-?\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  throw new KafkaJSNonRetriableError(`${subject} must be a whole number, not ${text}`);
}
