import { kafkaError, type KafkaError } from "../errors/errors.ts";
import { ConsumerRecord, type RecordOrigin, type RecordPlace } from "../reading/consumer-record.ts";
import { AcknowledgeType } from "./acknowledgements.ts";
import { ShareLease, type LeaseSession } from "./share-lease.ts";

/** Called once with the broker's error, if there is one, and with the end of a renewed lock. */
export type Answered = (refusal: KafkaError | undefined, lockedUntilMs: number) => void;

/** Sends the acknowledgements of a record. */
export interface RecordHolder extends LeaseSession {
  /** Why the record is no longer locked for this member. */
  readonly ended: KafkaError | undefined;
  nowMs(): number;
  /** The body of the loop has ended for the record, after this time. */
  letGo(offset: number, durationMs: number): void;
  /** Applies `deadLetter` to a failed job. Returns `undefined` if the broker is to decide. */
  failed(offset: number, isRejected: boolean, cause: unknown): Promise<void> | undefined;
  /** Queues an acknowledgement for the broker. */
  acknowledge(offset: number, type: AcknowledgeType, untilMs: number, answered?: Answered): void;
}

/** Acknowledgements that end the lock of a record. */
export type FinalType = Exclude<
  AcknowledgeType,
  typeof AcknowledgeType.RENEW | typeof AcknowledgeType.GAP
>;

/**
 * A record of a share group. It is locked for this member until it is acknowledged or its lock expires; the consumer
 * renews the lock while the body of the loop runs. Unless the record was accepted or rejected, it is delivered again,
 * perhaps to another member.
 *
 * Calls resolve when the broker has confirmed; you need not wait for them. They reject with a `KafkaError`:
 * `INVALID_RECORD_STATE` if the lock had expired or the record is already acknowledged, `SHARE_SESSION_NOT_FOUND` if
 * the connection was lost, `NOT_LEADER_OR_FOLLOWER` if the partition has a new leader. The record is delivered again
 * then, unless it was accepted.
 */
export class ShareRecord<
  K = Buffer | null,
  V = Buffer | null,
  H = Readonly<Record<never, never>>,
  N extends string = string,
> extends ConsumerRecord<K, V, H, N> {
  readonly #holder: RecordHolder;
  #deliveryCount = 1;
  #lockedUntilMs = 0;
  #takenMs = 0;
  #isAcknowledged = false;
  /** Why the broker has refused the acknowledgement. */
  #refused: KafkaError | undefined;
  #renewing: Promise<void> | undefined;
  #lease: ShareLease | undefined;

  constructor(origin: RecordOrigin, at: RecordPlace, holder: RecordHolder) {
    super(origin, at);
    this.#holder = holder;
  }

  /** How often the group has delivered the record, including this time. */
  get deliveryCount(): number {
    return this.#deliveryCount;
  }

  /** The number of this attempt, which is {@link deliveryCount}. */
  override get attempt(): number {
    return this.#deliveryCount;
  }

  /** Milliseconds until the lock expires, as this client measures it; 0 afterwards. */
  get lockRemainingMs(): number {
    if (this.#holder.ended !== undefined) return 0;
    return Math.max(0, this.#lockedUntilMs - this.#holder.nowMs());
  }

  /** Whether the record was accepted, released or rejected. */
  get isAcknowledged(): boolean {
    return this.#isAcknowledged;
  }

  /** Accepts the record: it is processed and will not be delivered again. */
  accept(): Promise<void> {
    return this.#acknowledge(AcknowledgeType.ACCEPT);
  }

  /**
   * Releases a record that could not be processed this time. It is delivered again at once, to any member. At
   * the delivery limit it becomes a dead letter, with `cause` as its error. A lost lock
   * is not an error here, because the record is then delivered again as well.
   */
  release(cause?: unknown): Promise<void> {
    if (this.#refused !== undefined || this.#holder.ended !== undefined) return Promise.resolve();
    const refusal = this.#refusal();
    if (refusal !== undefined) return refused(refusal);
    const released = this.#fail(false, cause) ?? this.#acknowledge(AcknowledgeType.RELEASE);
    return released.catch(() => undefined);
  }

  /**
   * Rejects a record that cannot be processed. It is not delivered again, and goes to `deadLetter` with `cause`.
   */
  reject(cause?: unknown): Promise<void> {
    return this.#fail(true, cause) ?? this.#acknowledge(AcknowledgeType.REJECT);
  }

  /**
   * Renews the lock, for work that takes longer (KIP-1222). Rejects with `UNSUPPORTED_VERSION` on brokers before
   * 4.2, and with `INVALID_RECORD_STATE` if the group does not allow it (`share.renew.acknowledge.enable`).
   */
  renew(): Promise<void> {
    if (this.#renewing !== undefined) return this.#renewing;
    const refusal = this.#refusal();
    if (refusal !== undefined) return refused(refusal);
    const renewing = handled<void>((resolve, reject) => {
      this.#tell(AcknowledgeType.RENEW, (error, lockedUntilMs) => {
        this.#renewing = undefined;
        if (error !== undefined) {
          reject(error);
          return;
        }
        this.#lockedUntilMs = lockedUntilMs;
        resolve();
      });
    });
    this.#renewing = renewing;
    return renewing;
  }

  /**
   * Renews the lock until the record is acknowledged or the lease ends, for work that continues after the body of
   * the loop. The signal of the lease is aborted if the lock is lost anyway.
   */
  lease(): ShareLease {
    this.#lease?.end();
    this.#lease = new ShareLease(this, this.#holder);
    return this.#lease;
  }

  /** The consumer calls this before the program gets the record. */
  delivered(deliveryCount: number, lockedUntilMs: number): void {
    this.#deliveryCount = deliveryCount;
    this.#lockedUntilMs = lockedUntilMs;
    this.#takenMs = this.#holder.nowMs();
  }

  /** The consumer calls this when it has renewed the lock. */
  renewed(lockedUntilMs: number): void {
    this.#lockedUntilMs = lockedUntilMs;
  }

  /** The consumer calls this when the body of the loop has ended for the record. */
  finished(): void {
    this.#holder.letGo(this.offset, this.#holder.nowMs() - this.#takenMs);
  }

  /** The consumer calls this when the body of the loop has failed. Like {@link release}, but does not wait. */
  failed(cause?: unknown): void {
    if (this.#fail(false, cause) === undefined) this.settle(AcknowledgeType.RELEASE);
  }

  /** Acknowledges the record, unless the program has. Does not wait for the response. */
  settle(type: FinalType): void {
    if (this.#isAcknowledged || this.#holder.ended !== undefined) return;
    this.#isAcknowledged = true;
    this.#lease?.end();
    this.#afterRenewal(() => this.#tell(type));
  }

  #fail(isRejected: boolean, cause: unknown): Promise<void> | undefined {
    if (this.#isAcknowledged || this.#holder.ended !== undefined) return undefined;
    const handling = this.#holder.failed(this.offset, isRejected, cause);
    if (handling === undefined) return undefined;
    this.#isAcknowledged = true;
    this.#lease?.end();
    handling.catch(() => undefined);
    return handling;
  }

  #acknowledge(type: FinalType): Promise<void> {
    const refusal = this.#refusal();
    if (refusal !== undefined) return refused(refusal);
    this.#isAcknowledged = true;
    this.#lease?.end();
    return handled((resolve, reject) => {
      this.#afterRenewal(() =>
        this.#tell(type, (error) => {
          this.#refused = error;
          if (error === undefined) resolve();
          else reject(error);
        }),
      );
    });
  }

  #tell(type: AcknowledgeType, answered?: Answered): void {
    this.#holder.acknowledge(this.offset, type, this.#lockedUntilMs, answered);
  }

  /** One request must not have two acknowledgements of a record. */
  #afterRenewal(send: () => void): void {
    if (this.#renewing === undefined) send();
    else this.#renewing.then(send, send);
  }

  #refusal(): KafkaError | undefined {
    const { ended } = this.#holder;
    if (ended !== undefined) return ended;
    if (!this.#isAcknowledged) return undefined;
    if (this.#refused !== undefined) return this.#refused;
    const { topic, partition, offset } = this;
    const message = `record ${offset} of ${topic}-${partition} is already acknowledged`;
    const context = { topic, partition, offset };
    return kafkaError(message, { code: "INVALID_RECORD_STATE", context });
  }
}

/** A promise without unhandled rejections. */
function handled<T>(
  executor: (resolve: (value: T) => void, reject: (error: KafkaError) => void) => void,
): Promise<T> {
  const promise = new Promise<T>(executor);
  promise.catch(() => undefined);
  return promise;
}

function refused(error: KafkaError): Promise<never> {
  return handled((_resolve, reject) => reject(error));
}
