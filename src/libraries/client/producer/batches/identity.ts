import type { Clock, Timer } from "../../../../common/platform/clock.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from "../../../../common/protocol/messages/init-producer-id.ts";
import { apiCall } from "../../../../common/wire/api-call.ts";
import { backoffMs, type BackoffBounds } from "../../../../common/wire/backoff.ts";
import type { Cluster, TopicMetadata } from "../../cluster/cluster.ts";
import { isRetriableError, KafkaError, throwOnError } from "../../errors/errors.ts";
import { errorOf } from "../records/producer-error.ts";

/** The identity of a producer (KIP-98). With a new one the sequences of all partitions start again. */
export interface ProducerIdentity {
  readonly producerId: number;
  readonly producerEpoch: number;
}

/** The last usable epoch of a producer id. */
export const PRODUCER_EPOCH_MAX = 0x7fff - 1;

export const initProducerIdCall = apiCall(initProducerIdRequest, initProducerIdResponse);
/** Brokers ignore the timeout without a transactional id. */
const NO_TRANSACTION_TIMEOUT_MS = 0x7fff_ffff;

/** The identity as the sender needs it. */
export interface IdentitySource {
  /** Whether batches have an identity and sequences. */
  readonly isIdempotent: boolean;
  /** Whether all partitions change to a new identity at the same time, as between transactions. */
  readonly isTransactional: boolean;
  /** `undefined` until the broker has assigned one, and always without idempotence. */
  readonly current: ProducerIdentity | undefined;
  /** Why there will never be an identity again. */
  readonly fatal: Error | undefined;
  /** Why buffered records cannot be written: there is no identity, or the transaction can only be aborted. */
  readonly unwritableReason: Error | undefined;
  readonly transactionalId: string | null;
  /** Whether writing to a partition adds it to the transaction (KIP-890). */
  readonly addsImplicitly: boolean;
  /** Requests an identity if there is none. */
  want(): void;
  /** Replaces an identity after lost sequences. This may take a while. */
  renew(from: ProducerIdentity): void;
  /** Whether the partition can be written to now. If not, requests what is missing. */
  mayWrite(topic: string, partition: number): boolean;
  /** Call this when records of a partition have failed. */
  gaveUp(error: Error): void;
  /** Call this when a record failed before it had a sequence. */
  refused(error: Error): void;
  /** Gives up idempotence after a broker has refused it, if the options allow that. Returns whether they do. */
  doWithout?(refusal: KafkaError): boolean;
  /** Called before sets of records for a topic are put into batches. */
  beforeSets?(topic: TopicMetadata): void;
}

/** The identity of a producer without idempotence. */
export const anonymous: IdentitySource = {
  isIdempotent: false,
  isTransactional: false,
  current: undefined,
  fatal: undefined,
  unwritableReason: undefined,
  transactionalId: null,
  addsImplicitly: true,
  want: () => undefined,
  renew: () => undefined,
  mayWrite: () => true,
  gaveUp: () => undefined,
  refused: () => undefined,
};

export interface IdentityOptions {
  /** Whether the producer works without idempotence if the broker does not support producer ids. */
  readonly mayDoWithout: boolean;
  /** The same if the broker refuses them for any other reason, or has none to give for a while. */
  readonly mayBeRefused?: boolean | undefined;
  readonly retryBackoff: BackoffBounds;
}

/**
 * The identity of an idempotent producer. It increases its epoch without a request whenever a partition has to start
 * its sequence again. Brokers then refuse late batches of the old epoch (KIP-360).
 */
export class IdempotentIdentity implements IdentitySource {
  isIdempotent = true;
  readonly isTransactional = false;
  readonly transactionalId = null;
  readonly addsImplicitly = true;
  current: ProducerIdentity | undefined;
  fatal: Error | undefined;
  readonly #cluster: Cluster;
  readonly #clock: Clock;
  readonly #mayDoWithout: boolean;
  readonly #mayBeRefused: boolean;
  readonly #onChange: () => void;
  readonly #backoff: BackoffBounds;
  #failures = 0;
  /** The sum of the pauses after transient refusals in a row. */
  #refusedMs = 0;
  #isAsking = false;
  #timer: Timer | undefined;

  constructor(cluster: Cluster, options: IdentityOptions, onChange: () => void) {
    this.#cluster = cluster;
    this.#clock = cluster.platform.clock;
    this.#mayDoWithout = options.mayDoWithout;
    this.#mayBeRefused = options.mayBeRefused ?? false;
    this.#backoff = options.retryBackoff;
    this.#onChange = onChange;
  }

  get unwritableReason(): Error | undefined {
    return this.fatal;
  }

  want(): void {
    const isAtHand = this.current !== undefined || !this.isIdempotent;
    if (isAtHand || this.fatal !== undefined || this.#isAsking) return;
    this.#isAsking = true;
    this.#ask().then(
      (identity) => {
        this.#isAsking = false;
        this.#failures = 0;
        this.#refusedMs = 0;
        this.current ??= identity;
        this.#onChange();
      },
      (thrown: unknown) => this.#failed(thrown),
    );
  }

  renew(from: ProducerIdentity): void {
    if (this.current !== from) return;
    const { producerId, producerEpoch } = from;
    const next = producerEpoch + 1;
    this.current = next > PRODUCER_EPOCH_MAX ? undefined : { producerId, producerEpoch: next };
    this.want();
  }

  mayWrite(): boolean {
    return true;
  }

  gaveUp(): void {
    // The partition handles its sequence itself.
  }

  refused(): void {
    // The caller gets the error.
  }

  doWithout(refusal: KafkaError): boolean {
    if (!this.#mayBeRefused) return false;
    if (this.isIdempotent) {
      const message = "the broker refuses an idempotent producer: retries may write twice";
      this.#cluster.logger[refusal.retriable ? "warn" : "info"](message, { code: refusal.code });
    }
    this.isIdempotent = false;
    return true;
  }

  close(): void {
    this.#timer?.cancel();
  }

  async #ask(): Promise<ProducerIdentity> {
    const response = await this.#cluster.ask(
      initProducerIdCall,
      {
        transactionalId: null,
        transactionTimeoutMs: NO_TRANSACTION_TIMEOUT_MS,
        producerId: -1,
        producerEpoch: -1,
      },
      this.#cluster.deadline(),
    );
    throwOnError(response.errorCode, { api: initProducerIdCall.api.name });
    const { producerId, producerEpoch } = response;
    return { producerId, producerEpoch };
  }

  #failed(thrown: unknown): void {
    // A broker without a controller runs out of ids, but still takes records.
    const isOverdue =
      this.#mayBeRefused &&
      isRefusal(thrown) &&
      this.#refusedMs >= this.#cluster.requestTimeoutMs / 2;
    if (isRetriableError(thrown) && !isOverdue) {
      this.#failures++;
      const pauseMs = backoffMs(this.#cluster.platform.random, this.#failures, this.#backoff);
      if (isRefusal(thrown)) this.#refusedMs += pauseMs;
      this.#timer = this.#clock.setTimer(pauseMs, () => {
        this.#isAsking = false;
        this.want();
      });
      return;
    }
    this.#isAsking = false;
    if (this.#mayDoWithout && isNotServed(thrown)) {
      this.#cluster.logger.warn(
        "the broker does not support idempotent producers: retries may write twice",
      );
      this.isIdempotent = false;
    } else if (!isRefusal(thrown) || !this.doWithout(thrown)) {
      this.fatal = errorOf(thrown);
    }
    this.#onChange();
  }
}

function isRefusal(thrown: unknown): thrown is KafkaError {
  return thrown instanceof KafkaError && thrown.errorCode !== undefined;
}

function isNotServed(thrown: unknown): boolean {
  if (!(thrown instanceof KafkaError)) return false;
  return thrown.code === "UNSUPPORTED_API" || thrown.errorCode === ErrorCode.UNSUPPORTED_VERSION;
}
