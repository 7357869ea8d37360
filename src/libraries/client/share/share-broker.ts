import { setMaxListeners } from "node:events";
import type { Clock } from "../../../common/platform/clock.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { brokerError, type KafkaError } from "../errors/errors.ts";
import { Acknowledgements, type Acknowledgement } from "./acknowledgements.ts";
import type { Acquirer } from "./acquired-chunk.ts";
import type { SharePartition } from "./share-partition.ts";
import { ShareSession } from "./share-session.ts";

/**
 * How long acknowledgements that no caller waits for are delayed, so that they can be sent together, mostly in a
 * ShareFetch.
 */
const ACKNOWLEDGE_WITHIN_MS = 500;
/** The same as a share of a lock, for groups with short locks. */
const ACKNOWLEDGE_WITHIN_LOCK = 0.1;
/** The duration of locks until the broker sends it. */
const LOCK_MS = 30_000;

export interface BrokerOwner {
  readonly cluster: Cluster;
  /** A broker refused an acknowledgement, or could not be reached. */
  onRefused(partition: SharePartition, acknowledgement: Acknowledgement, refusal: KafkaError): void;
}

/** A share session with a broker, for the records that it acquired. */
export class SessionAcquirer implements Acquirer {
  readonly queue = new Acknowledgements();
  /** When queued acknowledgements have to be sent, by the monotonic clock. */
  dueAtMs = Infinity;
  ended: KafkaError | undefined;
  readonly clock: Clock;
  readonly #broker: SharedBroker;
  readonly #lost = new AbortController();
  readonly signal: AbortSignal = this.#lost.signal;

  constructor(broker: SharedBroker) {
    this.clock = broker.core.cluster.platform.clock;
    this.#broker = broker;
    // Each lease and each waiting job listens.
    setMaxListeners(0, this.signal);
  }

  lockedUntilMs(): number {
    return this.clock.monotonicMs() + this.#broker.lockMs;
  }

  add(partition: SharePartition, acknowledgement: Acknowledgement): void {
    if (this.ended !== undefined) {
      this.#broker.core.onRefused(partition, acknowledgement, this.ended);
      return;
    }
    this.queue.add(partition, acknowledgement);
    if (this.dueAtMs === Infinity) {
      const withinMs = Math.min(
        ACKNOWLEDGE_WITHIN_MS,
        this.#broker.lockMs * ACKNOWLEDGE_WITHIN_LOCK,
      );
      this.dueAtMs = this.clock.monotonicMs() + withinMs;
    }
    this.#broker.onAdded();
  }

  /** Ends the session: its locks are lost, and queued acknowledgements fail. */
  end(why: KafkaError): void {
    this.ended = why;
    this.#lost.abort(why);
    while (!this.queue.isEmpty) {
      for (const { partition, acknowledgements } of this.queue.take()) {
        for (const one of acknowledgements) this.#broker.core.onRefused(partition, one, why);
      }
    }
  }
}

/** A broker that leads partitions of this member. */
export class SharedBroker {
  readonly nodeId: number;
  readonly session = new ShareSession();
  acquirer: SessionAcquirer;
  /** The duration of locks that the broker sent last. */
  lockMs = LOCK_MS;
  /** The request in flight. */
  working: Promise<void> | undefined;
  /** Whether that request asks for records. */
  isAcquiring = false;
  /** When its response is overdue; `Infinity` without a request. */
  overdueAtMs = Infinity;
  /** Whether the last request for records brought some. */
  hasBacklog = true;
  /** The time of that request, and its number among those of the member. */
  askedMs = -Infinity;
  turn = 0;
  retryAtMs = 0;
  /** Failures in a row. */
  failures = 0;
  /** The same before the last response. Acknowledgements that it refused continue the count. */
  failuresBefore = 0;
  readonly core: BrokerOwner;
  /** Called for each acknowledgement that is queued. */
  readonly onAdded: () => void;

  constructor(nodeId: number, core: BrokerOwner, onAdded: () => void) {
    this.nodeId = nodeId;
    this.core = core;
    this.onAdded = onAdded;
    this.acquirer = new SessionAcquirer(this);
  }

  /** The next request starts a new session. The broker releases the records of the old one. */
  lost(cause: KafkaError): void {
    this.session.lost();
    const why = brokerError(
      ErrorCode.SHARE_SESSION_NOT_FOUND,
      { nodeId: this.nodeId },
      "the session in which the record was acquired has ended, and the record is delivered again",
      { cause, retriable: false },
    );
    const { acquirer } = this;
    this.acquirer = new SessionAcquirer(this);
    acquirer.end(why);
  }
}
