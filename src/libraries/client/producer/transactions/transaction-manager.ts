import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import { clientError, kafkaError, KafkaError } from "../../errors/errors.ts";
import type { GroupMetadata, OffsetToCommit } from "../../group/membership.ts";
import type { IdentitySource, ProducerIdentity } from "../batches/identity.ts";
import type { ResolvedOptions } from "../producer-options.ts";
import { errorOf } from "../records/producer-error.ts";
import { TransactionCoordinator, type TransactionVersion } from "./transaction-coordinator.ts";

/** The states of a transactional producer. */
export type TransactionState =
  /** Without an identity. */
  | "new"
  /** Between transactions. */
  | "ready"
  /** In a transaction. */
  | "open"
  /** In a transaction that can only be aborted. */
  | "broken"
  /** Committing or aborting. */
  | "committing"
  | "aborting"
  /** Cannot be used any more: fenced, or not authorized. */
  | "fatal";

type TransactionEvent = "initialized" | "begin" | "commit" | "abort" | "break" | "end" | "fail";

/** Any other transition is a mistake of the caller. */
const transitions: Readonly<
  Record<TransactionState, Readonly<Partial<Record<TransactionEvent, TransactionState>>>>
> = {
  new: { initialized: "ready", fail: "fatal" },
  ready: { begin: "open", fail: "fatal" },
  open: { commit: "committing", abort: "aborting", break: "broken", fail: "fatal" },
  broken: { abort: "aborting", break: "broken", fail: "fatal" },
  committing: { end: "ready", break: "broken", fail: "fatal" },
  aborting: { end: "ready", break: "aborting", fail: "fatal" },
  fatal: { break: "fatal", fail: "fatal" },
};

/**
 * Codes after which the identity cannot be used any more. An old epoch is not among them: the coordinator also
 * increases it when it aborts a transaction that was open for too long (KIP-588). See `#recover`.
 */
const fatalCodes: ReadonlySet<string> = new Set([
  "TRANSACTION_COORDINATOR_FENCED",
  "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
  "CLUSTER_AUTHORIZATION_FAILED",
  "INVALID_TRANSACTION_TIMEOUT",
  "UNSUPPORTED_API",
  "UNSUPPORTED_VERSION",
  "UNSUPPORTED_FOR_MESSAGE_FORMAT",
  "CLOSED",
]);

export interface TransactionManagerOptions {
  readonly transactionalId: string;
  readonly timeoutMs: number;
  /** The options of the producer. */
  readonly options: ResolvedOptions;
  /** Limits the protocol version in tests. */
  readonly versionMax?: TransactionVersion | undefined;
}

/**
 * The identity of a transactional producer and the state of its transaction. In version 1 partitions are added before
 * they are written to. In version 2 writing adds them, and each transaction has its own epoch, so that a late batch
 * cannot get into the next transaction (KIP-890).
 */
export class TransactionManager implements IdentitySource {
  readonly isIdempotent = true;
  readonly isTransactional = true;
  readonly transactionalId: string;
  current: ProducerIdentity | undefined;
  fatal: Error | undefined;
  readonly #coordinator: TransactionCoordinator;
  readonly #cluster: Cluster;
  readonly #options: TransactionManagerOptions;
  readonly #onChange: () => void;
  #state: TransactionState = "new";
  #version: TransactionVersion = 1;
  /** Why the transaction can only be aborted. */
  #cause: Error | undefined;
  /** Version 1: partitions of the transaction, and those to add. */
  readonly #added = new Set<string>();
  readonly #wanted = new Map<string, TopicPartition>();
  #adding: Promise<void> | undefined;
  /** Whether the coordinator may know of the transaction. */
  #isStarted = false;
  /** Version 1: whether the coordinator has confirmed the transaction. */
  #isKnown = false;
  /** Version 1: whether sequences were lost, so that the next transaction needs another epoch. */
  #needsEpoch = false;

  constructor(cluster: Cluster, options: TransactionManagerOptions, onChange: () => void) {
    this.#cluster = cluster;
    this.#options = options;
    this.#onChange = onChange;
    this.transactionalId = options.transactionalId;
    this.#coordinator = new TransactionCoordinator(cluster, options.transactionalId, {
      timeoutMs: options.timeoutMs,
      backoff: options.options.retryBackoff,
    });
  }

  get state(): TransactionState {
    return this.#state;
  }

  /** Why the transaction can only be aborted, or the producer cannot be used. */
  get cause(): Error | undefined {
    return this.fatal ?? this.#cause;
  }

  get unwritableReason(): Error | undefined {
    const isOver = this.#state === "broken" || this.#state === "aborting";
    return this.fatal ?? (isOver ? this.brokenError() : undefined);
  }

  get addsImplicitly(): boolean {
    return this.#version === 2;
  }

  /**
   * Gets an identity, which fences other producers of the transactional id. If {@link current} was set to the identity of
   * a predecessor, this fails with `PRODUCER_FENCED` when another producer has taken the id since.
   */
  async init(deadline: Deadline): Promise<void> {
    if (this.fatal !== undefined) throw this.fatal;
    const isNew = this.#state === "new";
    if (!isNew && !(this.#state === "ready" && this.#needsEpoch)) return;
    try {
      await this.#takeIdentity(this.current, deadline);
    } catch (thrown) {
      if (isFatal(thrown) || isFenced(thrown)) this.#fail(thrown);
      throw thrown;
    }
    if (isNew) this.#move("initialized");
    this.#onChange();
  }

  async #takeIdentity(before: ProducerIdentity | undefined, deadline: Deadline): Promise<void> {
    const { identity, version } = await this.#coordinator.initProducerId(before, deadline);
    this.current = identity;
    this.#version = this.#options.versionMax === 1 ? 1 : version;
    this.#needsEpoch = false;
  }

  /** Begins a transaction. The coordinator learns of it with the first record. */
  begin(): void {
    this.#move("begin");
    this.#cause = undefined;
    this.#isStarted = false;
    this.#isKnown = false;
    this.#added.clear();
    this.#wanted.clear();
  }

  /** Continues the transaction that a closed producer has left open, in place of {@link init} and {@link begin}. */
  takeOver(former: TransactionManager): void {
    this.current = former.current;
    this.fatal = former.fatal;
    this.#state = former.#state;
    this.#version = former.#version;
    this.#cause = former.#cause;
    this.#isStarted = former.#isStarted;
    this.#isKnown = former.#isKnown;
    this.#needsEpoch = former.#needsEpoch;
  }

  /** Takes no more records. Flush before {@link end}. */
  beginCommit(): void {
    if (this.#state === "broken") throw this.brokenError();
    this.#move("commit");
  }

  beginAbort(): void {
    this.#move("abort");
    this.#wanted.clear();
  }

  /** Sends the outcome to the coordinator. */
  async end(committed: boolean, deadline: Deadline): Promise<void> {
    await this.#adding;
    if (committed && !this.#hasAllRecords) throw this.brokenError();
    try {
      if (this.#isStarted) await this.#tellOutcome(committed, deadline);
      // After a commit `init` takes the epoch, so that its failure is not reported as one of the commit.
      if (this.#needsEpoch && !committed) await this.#takeIdentity(this.current, deadline);
    } catch (thrown) {
      if (isFenced(thrown) || isForgotten(thrown)) await this.#recover(committed, thrown, deadline);
      else this.#endFailed(committed, thrown);
    }
    this.#move("end");
  }

  /**
   * A record that fails while the commit waits for it leaves the state `broken` or `fatal`. A commit would then make the
   * other records visible without it.
   */
  get #hasAllRecords(): boolean {
    return this.#state === "committing";
  }

  /**
   * Handles an old epoch. Either the coordinator has aborted the transaction because it was open for too long, and this
   * producer can continue; or another producer has fenced this one. The coordinator also forgets ids that were idle for
   * long (`transactional.id.expiration.ms`), and then assigns a new producer id.
   */
  async #recover(committed: boolean, thrown: unknown, deadline: Deadline): Promise<void> {
    try {
      await this.#takeIdentity(this.current, deadline);
    } catch (refusal) {
      this.#fail(isFenced(refusal) && isFenced(thrown) ? thrown : refusal);
      throw this.brokenError();
    }
    this.#isStarted = false;
    if (!committed) return;
    this.#break(tooSlow(this.transactionalId, thrown));
    throw this.brokenError();
  }

  async #tellOutcome(committed: boolean, deadline: Deadline): Promise<void> {
    const { current } = this;
    if (current === undefined) return;
    try {
      const next = await this.#coordinator.end(current, this.#version, committed, deadline);
      if (next === undefined) return;
      this.current = next;
      // After lost sequences a new epoch is enough.
      this.#needsEpoch = false;
    } catch (thrown) {
      const isUnheard = thrown instanceof KafkaError && thrown.code === "INVALID_TXN_STATE";
      // Adding partitions has failed, so there is nothing to abort.
      if (committed || this.#isKnown || !isUnheard) throw thrown;
    }
  }

  #endFailed(committed: boolean, thrown: unknown): never {
    if (thrown instanceof KafkaError && thrown.code === "TRANSACTION_ABORTABLE" && committed) {
      this.#break(thrown);
      throw this.brokenError();
    }
    // The coordinator may have got the outcome or not, so no transaction may follow.
    this.#fail(committed ? outcomeUnknown(this.transactionalId, thrown) : thrown);
    throw this.brokenError();
  }

  /** Stores offsets of a group as part of the transaction. */
  async commitOffsets(
    metadata: GroupMetadata,
    offsets: readonly OffsetToCommit[],
    deadline: Deadline,
  ): Promise<void> {
    const { current } = this;
    if (this.#state !== "open" || current === undefined) throw this.brokenError();
    this.#isStarted = true;
    try {
      if (this.#version === 1) {
        await this.#coordinator.addOffsets(current, metadata.group, deadline);
        this.#isKnown = true;
      }
      const version = this.#version;
      await this.#coordinator.commitOffsets(current, version, metadata, offsets, deadline);
    } catch (thrown) {
      this.#failed(thrown);
      throw thrown;
    }
  }

  want(): void {
    // A program that begins a transaction has an identity.
  }

  renew(): void {
    // Lost sequences break the whole transaction, see `gaveUp`.
  }

  mayWrite(topic: string, partition: number): boolean {
    if (this.#state !== "open" && this.#state !== "committing") return false;
    if (this.#version === 2) {
      this.#isStarted = true;
      return true;
    }
    const name = `${partition} ${topic}`;
    if (this.#added.has(name)) return true;
    if (!this.#wanted.has(name)) this.#wanted.set(name, { topic, partition });
    // Other due partitions are added with the same request.
    this.#adding ??= Promise.resolve().then(() => this.#addWanted());
    return false;
  }

  async #addWanted(): Promise<void> {
    const { blockTimeoutMs } = this.#options.options;
    while (this.#wanted.size > 0 && this.current !== undefined) {
      const wanted = [...this.#wanted];
      this.#isStarted = true;
      const partitions = wanted.map(([, partition]) => partition);
      try {
        const deadline = this.#cluster.deadline({ timeoutMs: blockTimeoutMs });
        await this.#coordinator.addPartitions(this.current, partitions, deadline);
        this.#isKnown = true;
        for (const [name] of wanted) this.#added.add(name);
      } catch (thrown) {
        this.#failed(thrown);
        this.#wanted.clear();
      }
      for (const [name] of wanted) this.#wanted.delete(name);
    }
    this.#adding = undefined;
    this.#onChange();
  }

  gaveUp(error: Error): void {
    if (this.#version === 1) this.#needsEpoch = true;
    if (this.#isTakingRecords) this.#failed(error);
  }

  /** A transaction that lacks a record must not be committed. The producer can continue. */
  refused(error: Error): void {
    if (this.#isTakingRecords) this.#break(error);
  }

  get #isTakingRecords(): boolean {
    return this.#state === "open" || this.#state === "committing";
  }

  #failed(thrown: unknown): void {
    if (isFatal(thrown)) this.#fail(thrown);
    else this.#break(errorOf(thrown));
  }

  #break(cause: Error): void {
    this.#cause ??= cause;
    if (this.#version === 1) this.#needsEpoch = true;
    this.#move("break");
    this.#onChange();
  }

  #fail(thrown: unknown): void {
    this.fatal ??= fatalError(this.transactionalId, thrown);
    this.#move("fail");
    this.#onChange();
  }

  /** Why the transaction takes nothing more. */
  brokenError(): Error {
    if (this.fatal !== undefined) return this.fatal;
    const id = this.transactionalId;
    if (this.#cause === undefined && this.#state === "aborting") {
      const message = `transactional id ${id}: the transaction was aborted`;
      return clientError("TRANSACTION_ABORTED", message);
    }
    if (this.#cause === undefined) {
      const message = `transactional id ${id}: there is no open transaction`;
      return kafkaError(message, { code: "INVALID_TXN_STATE", context: { transactionalId: id } });
    }
    const message = `transactional id ${id}: the transaction can only be aborted: ${this.#cause.message}`;
    return clientError("TRANSACTION_ABORTED", message, {
      context: { transactionalId: id },
      cause: this.#cause,
    });
  }

  #move(event: TransactionEvent): void {
    const next = transitions[this.#state][event];
    if (next === undefined) {
      const id = this.transactionalId;
      const message = `transactional id ${id}: a transaction that is ${this.#state} cannot ${event}`;
      throw kafkaError(message, { code: "INVALID_TXN_STATE", context: { transactionalId: id } });
    }
    this.#state = next;
  }

  close(): void {
    this.#wanted.clear();
    this.#coordinator.close();
  }
}

function isFatal(thrown: unknown): boolean {
  return !(thrown instanceof KafkaError) || fatalCodes.has(thrown.code);
}

function isFenced(thrown: unknown): boolean {
  return thrown instanceof KafkaError && thrown.code === "PRODUCER_FENCED";
}

/** Whether the coordinator has forgotten the transactional id, or has another producer id for it. */
function isForgotten(thrown: unknown): boolean {
  return thrown instanceof KafkaError && thrown.code === "INVALID_PRODUCER_ID_MAPPING";
}

/** The error for a transaction that its coordinator has aborted. */
function tooSlow(transactionalId: string, cause: unknown): Error {
  const message = "the transaction was open for too long and has been aborted";
  return kafkaError(`transactional id ${transactionalId}: ${message}`, {
    code: "TRANSACTION_ABORTABLE",
    context: { transactionalId },
    remedy: "Do less in one transaction, or give it more time (transactionTimeoutMs).",
    cause,
  });
}

/** The error for a commit whose outcome is not known. */
function outcomeUnknown(transactionalId: string, thrown: unknown): unknown {
  const isRefused = thrown instanceof KafkaError && thrown.errorCode !== undefined;
  if (!(thrown instanceof KafkaError) || (isRefused && !thrown.retriable)) return thrown;
  const { code, errorCode, context, message } = thrown;
  const fate = "it is unknown whether the transaction was committed";
  return kafkaError(`transactional id ${transactionalId}: ${fate}: ${message}`, {
    code,
    errorCode,
    context,
    cause: thrown,
    remedy:
      "A new producer with the transactional id waits until the transaction has ended; then read what was written.",
  });
}

/** The same error, marked as fatal. */
function fatalError(transactionalId: string, thrown: unknown): Error {
  if (!(thrown instanceof KafkaError)) return errorOf(thrown);
  const { message, code, errorCode, context, remedy } = thrown;
  return kafkaError(message, {
    code,
    errorCode,
    retriable: false,
    fatal: true,
    remedy,
    context: { ...context, transactionalId },
    cause: thrown,
  });
}
