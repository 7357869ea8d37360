import type { BrokerConfig } from "../../config/broker-config.ts";
import type { Clock, Timer } from "../../../common/platform/clock.ts";
import type { Network } from "../../../common/platform/network.ts";
import type { Random } from "../../../common/platform/random.ts";
import {
  fetchWithBasesResponse,
  type FetchWithBasesResponse,
  type ReportedBasis,
} from "../../../common/protocol/compaction-report.ts";
import { ErrorCode, errorName } from "../../../common/protocol/error-code.ts";
import {
  fetchRequest,
  type FetchRequestInput,
  type FetchResponse,
} from "../../../common/protocol/messages/fetch.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import { SummedLines } from "../../../common/logging/summed-lines.ts";
import type { BrokerAddress } from "../../../common/wire/address.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { ConnectionSecurity } from "../../../common/wire/authentication.ts";
import { backoffMs } from "../../../common/wire/backoff.ts";
import { BrokerConnection } from "../../../common/wire/connection.ts";
import type { ResponseListener } from "../../../common/wire/exchange.ts";
import { WireError } from "../../../common/wire/wire-error.ts";
import { FINAL_EPOCH, NO_SESSION, fetchPartitionKey } from "../fetch/session.ts";
import type { Partition } from "../partition/partition.ts";
import { inTurns, type Steps } from "../turns/turns.ts";
import type { ReplicationQuota } from "../partition/replication-quota.ts";
import { SmallSet } from "../partition/small-set.ts";
import { findMismatch, needsBasisCheck, type Mismatch } from "./basis-check.ts";
import { hasOffsetOutside, isPlain, outsideLocalLog } from "./fetch-responses.ts";
import { FetcherSession, type SessionFields } from "./fetcher-session.ts";
import { FollowedPartitions, type Followed } from "./followed-partitions.ts";
import {
  appendFetched,
  continuesLog,
  divergingOffset,
  dropUncompared,
  lastRecordEpoch,
  moveIntoRange,
  mustFlush,
  type FetchedPartition,
} from "./follower-log.ts";
import { EARLIEST, LATEST, LeaderOffsets } from "./leader-offsets.ts";
import { TieredStarts, type TieredSegments } from "./tiered-start.ts";

const fetchCall = apiCall(fetchRequest, fetchWithBasesResponse);
/**
 * The pause after the first failure; later ones double up to `replica.fetch.backoff.ms`. A new leader often has the
 * metadata some milliseconds after its followers, and until they fetch, producers wait.
 */
const FIRST_PAUSE_MS = 20;

/** How long replicas wait before they look again whether they are still throttled. */
const THROTTLED_PAUSE_MS = 100;

/** How often a replica looks whether its truncation is on the disk. */
const TRUNCATING_PAUSE_MS = 20;

/** The longest wait of a fetch while a log start is being saved. A deletion waits for the fetch that reports it. */
const SAVING_START_MS = 20;

/** How often replicas in a full directory look whether it has space again, and where the leader's log starts. */
const FULL_PAUSE_MS = 1000;

/** How long a fetch that waits may keep new partitions waiting. One that brings records has ended by then. */
const INTERRUPT_MS = 20;

/** Interruptions that may follow each other closely. A new cluster gets several topics at once, and a large one in several turns. */
const INTERRUPT_BURST = 5;

/** Errors of a leader that end when it and its follower have the same metadata. */
const passing: ReadonlySet<number> = new Set([
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.INCONSISTENT_TOPIC_ID,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.UNKNOWN_LEADER_EPOCH,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
]);

/** The active partitions that a fetch reads. */
type Due = SmallSet<Followed>;

export interface FetcherOptions {
  /** This broker. */
  readonly nodeId: number;
  readonly config: BrokerConfig;
  readonly clock: Clock;
  readonly random: Random;
  readonly network: Network;
  /** For connections to other brokers. Default: plaintext. */
  readonly security?: ConnectionSecurity | undefined;
  readonly logger: Logger;
  readonly quota: ReplicationQuota;
  /** `undefined` on a broker without a bucket. */
  readonly tieredSegments?: TieredSegments | undefined;
  /** Epoch of a broker's registration, −1 without one. It changes when the broker restarts. */
  readonly brokerEpochOf: (brokerId: number) => number;
  /** The address of a broker for other brokers; `undefined` if it is not registered. */
  readonly addressOf: (brokerId: number) => BrokerAddress | undefined;
}

/**
 * Copies partitions from one leader, with one fetch at a time. A fetch begins at the log ends, and so tells the leader what
 * this broker has.
 */
export class LeaderFetcher {
  /** Epoch of the leader's registration when this fetcher began. */
  readonly leaderBrokerEpoch: number;
  readonly #leader: number;
  readonly #options: FetcherOptions;
  readonly #followed = new FollowedPartitions();
  readonly #session: FetcherSession;
  /** The lines about the partitions of one answer. */
  readonly #lines: SummedLines;
  readonly #tieredStarts: TieredStarts;
  #connection: BrokerConnection | undefined;
  #failures = 0;
  /** The number of truncations in progress. Their log lines are summed up together. */
  #truncations = 0;
  #isRunning = false;
  #isClosed = false;
  #wake: (() => void) | undefined;
  /** The active partitions of the fetch that the leader has not answered yet. */
  #asked: Due | undefined;
  /** The last fetch whose interruption was planned. */
  #toInterrupt: Due | undefined;
  /** That fetch is given up, because it keeps new partitions waiting. */
  #isInterrupted = false;
  /** The earliest time of the next interruption. */
  #mayInterruptMs = -Infinity;
  #interruptTimer: Timer | undefined;

  constructor(leader: number, options: FetcherOptions) {
    this.#leader = leader;
    this.#options = options;
    this.#lines = new SummedLines(options.logger);
    this.leaderBrokerEpoch = options.brokerEpochOf(leader);
    this.#session = new FetcherSession(options.config.get("replica.fetch.max.bytes"));
    this.#tieredStarts = new TieredStarts(options, {
      isFollowed: (followed) => this.#followed.get(followed.key) === followed,
      ended: (followed, failure) => this.#tieredStartEnded(followed, failure),
    });
  }

  /** Follows a partition in its present leader epoch. */
  add(partition: Partition): void {
    if (!this.#followed.add(partition)) return;
    this.#wake?.();
    if (this.#isRunning) {
      this.#interruptSoon();
      return;
    }
    this.#isRunning = true;
    // The first fetch may wait for records, and must do so for all partitions that the same change of the metadata brings.
    this.#options.clock.defer(() => void this.#run());
  }

  remove(partition: Partition): void {
    this.#followed.remove(partition);
  }

  close(): void {
    this.#isClosed = true;
    this.#followed.clear();
    this.#connection?.close();
    this.#interruptTimer?.cancel();
    this.#wake?.();
  }

  /**
   * A fetch that waits for records does not name partitions that came since, and their producers wait for this replica. So
   * the next fetch begins on another connection. That costs a full fetch, so after a burst it happens only once in the time that
   * a fetch may wait.
   */
  #interruptSoon(): void {
    const { clock, config } = this.#options;
    const nowMs = clock.monotonicMs();
    const asked = this.#asked;
    if (asked === undefined || asked === this.#toInterrupt || nowMs < this.#mayInterruptMs) return;
    const waitMs = config.get("replica.fetch.wait.max.ms");
    this.#mayInterruptMs =
      Math.max(this.#mayInterruptMs, nowMs - (INTERRUPT_BURST - 1) * waitMs) + waitMs;
    this.#toInterrupt = asked;
    this.#interruptTimer?.cancel();
    this.#interruptTimer = clock.setTimer(INTERRUPT_MS, () => {
      this.#interruptTimer = undefined;
      if (this.#asked !== asked) return;
      this.#isInterrupted = true;
      this.#connection?.close();
    });
  }

  async #run(): Promise<void> {
    while (!this.#isClosed && this.#followed.size > 0) {
      if (this.#hasUnflushedOrFull()) {
        await this.#flushAppended();
        await this.#pauseFull();
      }
      // A new connection begins a new session, whose first fetch names the idle partitions too.
      if (this.#connection?.isOpen === false) this.#disconnect();
      const due = this.#due();
      this.#removeUnflushed(due);
      const hasThrottled = this.#removeThrottled(due);
      if (due.size === 0 && !this.#followed.hasIdle) {
        await this.#pause(hasThrottled ? THROTTLED_PAUSE_MS : this.#nextRetryMs());
      } else await this.#fetch(due);
      if (this.#truncations === 0) this.#lines.end();
      if (this.#followed.size === 0) await this.#closeSession();
    }
    this.#isRunning = false;
    this.#disconnect();
  }

  /** Frees the session's place at the leader. If this fails, the leader evicts the session when it needs the place. */
  async #closeSession(): Promise<void> {
    const fields = this.#session.closing();
    if (fields === undefined || this.#connection?.isOpen !== true) return;
    this.#resetSession();
    try {
      await this.#connection.request(fetchCall, this.#requestOf(fields, 0), {
        timeoutMs: this.#timeoutMs,
      });
      this.#session.answered(NO_SESSION);
    } catch (thrown) {
      if (!(thrown instanceof WireError)) throw thrown;
      this.#disconnect();
    }
  }

  /** Usually no replica has to wait for its disk, and the steps for those that do would slow each fetch. */
  #hasUnflushedOrFull(): boolean {
    for (const { partition } of this.#followed.active()) {
      if (partition.isOffline) continue;
      if (partition.log.space.isFull || mustFlush(partition)) return true;
    }
    return false;
  }

  #due({ areFull } = { areFull: false }): Due {
    const nowMs = this.#options.clock.monotonicMs();
    const due = new SmallSet<Followed>();
    for (const followed of this.#followed.active()) {
      if (followed.retryAtMs > nowMs || followed.partition.isOffline) continue;
      const { truncation, space } = followed.partition.log;
      // The fetcher of a former leader may have begun it.
      if (truncation.isUnderWay) followed.retryAtMs = nowMs + TRUNCATING_PAUSE_MS;
      else if (space.isFull === areFull) due.add(followed);
    }
    return due;
  }

  /**
   * Replicas in a full directory do not fetch, because a leader would take those that have all records for in sync. They
   * only follow the start of the leader's log, so that deleted records free space here too.
   */
  async #pauseFull(): Promise<void> {
    const full = this.#due({ areFull: true }).list();
    if (full.length === 0) return;
    const retryAtMs = this.#options.clock.monotonicMs() + FULL_PAUSE_MS;
    for (const followed of full) followed.retryAtMs = retryAtMs;
    try {
      const leader = new LeaderOffsets(await this.#connect(), this.#options);
      const starts = await leader.list(full, EARLIEST);
      for (const followed of full) {
        const { log } = followed.partition;
        const start = starts.get(log.name);
        if (start === undefined || this.#followed.get(followed.key) !== followed) continue;
        log.advanceLogStartOffset(Math.min(start, log.highWatermark));
      }
    } catch (thrown) {
      if (!(thrown instanceof WireError)) throw thrown;
      this.#disconnect();
    }
  }

  /**
   * Leaves out replicas that became due during the flush of the others, and still need their own. The leader would commit
   * the records that a fetch reports, and a loss of power could take them from this replica.
   */
  #removeUnflushed(due: Due): void {
    for (const followed of due.list()) if (mustFlush(followed.partition)) due.delete(followed);
  }

  /** Leaves out replicas that have used up the quota, unless they are in sync. Returns whether there are any. */
  #removeThrottled(due: Due): boolean {
    if (!this.#options.quota.isExceeded) return false;
    const { size } = due;
    for (const followed of due.list()) {
      if (this.#obeysQuota(followed.partition)) due.delete(followed);
    }
    return due.size < size;
  }

  #obeysQuota(partition: Partition): boolean {
    const { quota, nodeId } = this.#options;
    return quota.isThrottled(partition) && !partition.state.isr.includes(nodeId);
  }

  async #flushAppended(): Promise<void> {
    const unflushed = this.#due()
      .list()
      .filter(({ partition }) => mustFlush(partition));
    if (unflushed.length === 0) return;
    const flushing = unflushed.map((followed) =>
      // The disk is full, or the directory has failed, which its log handles.
      followed.partition.log.flush().catch(() => this.#postpone(followed)),
    );
    await Promise.all(flushing);
  }

  /** A fetch waits at most until the next partition is due that it does not name. This also begins to save new log starts. */
  #maxWaitMs(due: Due): number {
    const { clock, config } = this.#options;
    let waitMs = config.get("replica.fetch.wait.max.ms");
    for (const followed of this.#followed.active()) {
      const { retryAtMs, partition } = followed;
      if (partition.isOffline) continue;
      if (partition.log.savedStart.catchUp()) waitMs = Math.min(waitMs, SAVING_START_MS);
      if (due.has(followed)) continue;
      const nowMs = clock.monotonicMs();
      // One that is due already is throttled.
      waitMs = Math.min(waitMs, retryAtMs <= nowMs ? THROTTLED_PAUSE_MS : retryAtMs - nowMs);
    }
    return Math.ceil(waitMs);
  }

  #nextRetryMs(): number {
    let next = Infinity;
    for (const { retryAtMs, partition } of this.#followed.active()) {
      if (!partition.isOffline) next = Math.min(next, retryAtMs);
    }
    return Math.max(0, next - this.#options.clock.monotonicMs());
  }

  /** Waits so long, or until a partition is added. */
  async #pause(durationMs: number): Promise<void> {
    let timer: Timer | undefined;
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
      if (durationMs < Infinity) timer = this.#options.clock.setTimer(durationMs, resolve);
    });
    this.#wake = undefined;
    timer?.cancel();
  }

  async #fetch(due: Due): Promise<void> {
    try {
      const connection =
        this.#connection?.isOpen === true ? this.#connection : await this.#connect();
      if (due.some(needsBasisCheck)) await this.#checkBases(connection, due);
      // Another fetcher may have had a partition meanwhile, and may have appended records that are not flushed.
      for (const followed of due.list())
        if (this.#followed.get(followed.key) !== followed) due.delete(followed);
      if (due.size === 0 && !this.#followed.hasIdle) return;
      const response = await this.#fetchWhilePlain(connection, due);
      if (response === undefined) return;
      if (response.errorCode !== ErrorCode.NONE) {
        // The leader has forgotten the session, or was restarted.
        if (response.errorCode === ErrorCode.FETCH_SESSION_ID_NOT_FOUND) {
          this.#session.answered(NO_SESSION);
        }
        this.#resetSession();
        return;
      }
      this.#session.answered(response.sessionId);
      if (response.sessionId === NO_SESSION) {
        if (this.#leavesOutRecords(response)) this.#followed.rotate();
        this.#resetSession();
      }
      if (response.bases.length > 0) await this.#adoptBases(response.bases);
      const taking = inTurns(this.#options.clock, this.#take(response));
      if (taking instanceof Promise) await taking;
      // A log that was emptied for the first of these records has forgotten their basis.
      if (response.bases.length > 0) await this.#adoptBases(response.bases);
      if (hasOffsetOutside(response)) await this.#resetOffsets(connection, response);
    } catch (thrown) {
      if (!(thrown instanceof WireError)) throw thrown;
      this.#asked = undefined;
      this.#disconnect();
      if (this.#isClosed) return;
      if (this.#isInterrupted) {
        this.#isInterrupted = false;
        return;
      }
      this.#failures++;
      if (this.#failures === 1) this.#warn(`cannot fetch: ${thrown.message}`);
      await this.#pause(this.#backoffMs(this.#failures));
    }
  }

  /**
   * Appends each plain response and sends the next fetch in the socket's callback. Resolves with the first other response, or with
   * `undefined` when the next fetch needs the preparation of {@link #run}.
   */
  #fetchWhilePlain(
    connection: BrokerConnection,
    first: Due,
  ): Promise<FetchWithBasesResponse | undefined> {
    const { promise, resolve, reject } = Promise.withResolvers<
      FetchWithBasesResponse | undefined
    >();
    const listener: ResponseListener<FetchWithBasesResponse> = {
      failed: reject,
      answered: (response) => {
        this.#asked = undefined;
        this.#failures = 0;
        if (!isPlain(response)) {
          resolve(response);
          return true;
        }
        try {
          this.#takePlain(response);
          const due = this.#dueAtOnce();
          if (due === undefined) resolve(undefined);
          else this.#ask(connection, due, listener);
        } catch (thrown) {
          reject(thrown);
        }
        return false;
      },
    };
    this.#ask(connection, first, listener);
    return promise;
  }

  /** The partitions of the next fetch, unless a replica has to wait for its disk, the quota or a check of its basis. */
  #dueAtOnce(): Due | undefined {
    if (this.#hasUnflushedOrFull() || this.#options.quota.isExceeded) return undefined;
    const due = this.#due();
    const isEmpty = due.size === 0 && !this.#followed.hasIdle;
    return isEmpty || due.some(needsBasisCheck) ? undefined : due;
  }

  #ask(
    connection: BrokerConnection,
    due: Due,
    listener: ResponseListener<FetchWithBasesResponse>,
  ): void {
    const maxWaitMs = this.#maxWaitMs(due);
    // The settings may have changed while the connection was made.
    const leftOut = this.#followed.ask(
      due,
      (partition) =>
        this.#obeysQuota(partition) || mustFlush(partition) || partition.log.savedStart.catchUp(),
    );
    this.#asked = due;
    const request = this.#requestOf(this.#session.next(due.list(), leftOut), maxWaitMs);
    // The records of the last fetch are written.
    connection.releaseResponses();
    connection.requestNow(fetchCall, request, this.#timeoutMs, listener);
  }

  get #timeoutMs(): number {
    return this.#options.config.get("replica.socket.timeout.ms");
  }

  /** Leaves out the compacted replicas that may not fetch yet, and empties those that have to be copied again. */
  async #checkBases(connection: BrokerConnection, due: Due): Promise<void> {
    const unchecked = due.list().filter(needsBasisCheck);
    const answers = await new LeaderOffsets(connection, this.#options).compareBases(unchecked);
    for (const followed of unchecked) {
      const {
        key,
        partition: { log },
      } = followed;
      const answer = answers.get(log.name);
      if (this.#followed.get(key) !== followed || log.damage.ranges.length > 0) continue;
      if (followed.partition.isInSync) continue;
      // A damaged leader learns from the fetch whether this replica can take over.
      if (answer?.errorCode === ErrorCode.KAFKA_STORAGE_ERROR) continue;
      if (answer?.errorCode === ErrorCode.NONE) {
        followed.leaderCompactedTo = answer.compactedTo;
        const mismatch = findMismatch(log, answer);
        if (mismatch === undefined) followed.isBasisChecked = true;
        else this.#truncate(followed, mismatch);
      } else this.#takeError(followed, answer?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR);
      if (!followed.isBasisChecked) due.delete(followed);
    }
  }

  /** Saves what fetched records depend on, which changes once for each compaction of the leader. If that fails, they are ignored. */
  async #adoptBases(bases: readonly ReportedBasis[]): Promise<void> {
    const saving = bases.map(async (reported) => {
      const followed = this.#current(reported.topicId, reported);
      if (followed === undefined) return;
      const isSaved = await followed.partition.log.listing.adoptBasis(reported.basis);
      if (isSaved || this.#followed.get(followed.key) !== followed) return;
      followed.isAsked = false;
      followed.changed();
      this.#postpone(followed);
    });
    await Promise.all(saving);
  }

  #requestOf(
    {
      sessionId = NO_SESSION,
      sessionEpoch = FINAL_EPOCH,
      topics = [],
      forgottenTopicsData = [],
    }: SessionFields,
    maxWaitMs: number,
  ): FetchRequestInput {
    const { config, nodeId, brokerEpochOf } = this.#options;
    return {
      replicaState: { replicaId: nodeId, replicaEpoch: brokerEpochOf(nodeId) },
      maxWaitMs,
      minBytes: config.get("replica.fetch.min.bytes"),
      maxBytes: config.get("replica.fetch.response.max.bytes"),
      sessionId,
      sessionEpoch,
      topics,
      forgottenTopicsData,
    };
  }

  async #connect(): Promise<BrokerConnection> {
    if (this.#connection?.isOpen === true) return this.#connection;
    this.#resetSession();
    const { network, clock, nodeId, addressOf, security } = this.#options;
    const address = addressOf(this.#leader);
    if (address === undefined) {
      throw new WireError("CONNECTION_FAILED", `broker ${this.#leader} has no address for brokers`);
    }
    this.#connection = await BrokerConnection.open(address, {
      network,
      clock,
      security,
      clientId: `broker-${nodeId}-fetcher-0`,
      isNode: true,
      timeoutMs: this.#timeoutMs,
    });
    if (this.#isClosed) this.#connection.close();
    return this.#connection;
  }

  #disconnect(): void {
    this.#connection?.close();
    this.#connection = undefined;
    this.#resetSession();
  }

  #resetSession(): void {
    this.#session.reset();
    this.#followed.activateAll();
  }

  /**
   * Takes over the answers for partitions that are still followed in the epoch of the fetch. The late answer of a former leader
   * could cut records that the next one has committed.
   */
  *#take(response: FetchResponse): Steps<void> {
    for (const { topicId, partitions } of response.responses) {
      for (const answer of partitions) {
        const followed = this.#current(topicId, answer);
        if (followed !== undefined) this.#takePartition(followed, answer);
        yield;
      }
    }
  }

  /** Like {@link #take}, in one step. */
  #takePlain({ sessionId, responses }: FetchResponse): void {
    this.#session.answered(sessionId);
    for (const { topicId, partitions } of responses) {
      for (const answer of partitions) {
        const followed = this.#current(topicId, answer);
        if (followed !== undefined) this.#takePartition(followed, answer);
      }
    }
    if (this.#truncations === 0) this.#lines.end();
  }

  #leavesOutRecords({ responses }: FetchResponse): boolean {
    return responses.some(({ topicId, partitions }) =>
      partitions.some((answer) => {
        const end = this.#current(topicId, answer)?.partition.log.logEndOffset ?? Infinity;
        return (answer.records?.length ?? 0) === 0 && answer.highWatermark > end;
      }),
    );
  }

  #current(
    topicId: string,
    { partitionIndex }: FetchedPartition | ReportedBasis,
  ): Followed | undefined {
    const followed = this.#followed.get(fetchPartitionKey(topicId, partitionIndex));
    // A replica that has just found damage is removed in a later turn.
    const isWanted =
      followed?.isAsked === true && followed.partition.log.damage.ranges.length === 0;
    return isWanted ? followed : undefined;
  }

  #takePartition(followed: Followed, answer: FetchedPartition): void {
    const { partition } = followed;
    const { errorCode, divergingEpoch, records } = answer;
    // An error postpones the partition without a change of its log.
    followed.changed();
    if (outsideLocalLog.has(errorCode)) {
      followed.isUnconfirmed = false;
      return;
    }
    if (errorCode !== ErrorCode.NONE) {
      this.#takeError(followed, errorCode);
      return;
    }
    if (divergingEpoch.epoch >= 0 || divergingEpoch.endOffset >= 0) {
      this.#takeDivergence(followed, answer);
      return;
    }
    if (followed.isUnconfirmed) dropUncompared(partition.log, answer.logStartOffset);
    followed.isUnconfirmed = false;
    if (records !== null && records.length > 0) {
      const nowMs = this.#options.clock.nowMs();
      const appended =
        partition.isInSync && !continuesLog(partition.log, records, answer.highWatermark)
          ? ErrorCode.CORRUPT_MESSAGE
          : appendFetched(partition, records, nowMs, followed.leaderEpoch);
      if (appended !== ErrorCode.NONE) {
        // The log directory reports its own problems, once for all partitions.
        if (appended !== ErrorCode.KAFKA_STORAGE_ERROR) {
          this.#warnOnce(followed, "cannot append to", errorName(appended));
        }
        this.#postpone(followed);
        return;
      }
      const { quota, clock } = this.#options;
      if (quota.isThrottled(partition)) quota.record(records.length);
      const delayMs = partition.log.throttle.admit(partition.topic, records.length);
      if (delayMs > 0) followed.retryAtMs = clock.monotonicMs() + delayMs;
    }
    followed.failures = 0;
    followed.warning = undefined;
    partition.followLeader(answer);
  }

  #takeError(followed: Followed, errorCode: number): void {
    // With a fenced epoch the leader has newer metadata than this broker, which will get them too.
    if (errorCode === ErrorCode.FENCED_LEADER_EPOCH) followed.retryAtMs = Infinity;
    else this.#postpone(followed);
    if (!passing.has(errorCode)) this.#warnOnce(followed, "cannot fetch", errorName(errorCode));
  }

  #takeDivergence(followed: Followed, { divergingEpoch, logStartOffset }: FetchedPartition): void {
    const { log } = followed.partition;
    const { epoch, endOffset } = divergingEpoch;
    const isEmptied = followed.isUnconfirmed && log.logStartOffset === log.logEndOffset;
    let offset = isEmptied ? Math.max(0, logStartOffset) : divergingOffset(log, divergingEpoch);
    // Without a common epoch the logs may part among the deleted records, and the truncation removes the evidence for that.
    if (followed.isUnconfirmed && epoch < (log.epochOf(log.logStartOffset) ?? epoch))
      offset = Math.min(offset, Math.max(0, logStartOffset));
    // A log that was copied after compaction lacks the epochs without surviving records. The epoch before them seems to include them.
    const compactedTo = Math.min(endOffset, followed.leaderCompactedTo);
    const leaderLog = `ends epoch ${epoch} at offset ${endOffset}`;
    if (isEmptied && offset >= log.logEndOffset) followed.isUnconfirmed = false;
    else this.#truncate(followed, { offset, leaderLog, compactedTo });
  }

  /** Begins a truncation. The other partitions are fetched meanwhile. */
  #truncate(followed: Followed, mismatch: Mismatch): void {
    const { offset, leaderLog, hasOtherGaps = false, compactedTo = -1 } = mismatch;
    const { partition, key } = followed;
    const { truncation, listing, logEndOffset } = partition.log;
    const isWanted = (): boolean => this.#followed.get(key) === followed;
    // Compaction may have removed older values because of the records that are lost now, and only the leader still has them.
    const dropsAll = hasOtherGaps || (offset < listing.basis.endOffset && !partition.isInSync);
    const options = { keepsCommitted: true, dropsAll, hasOtherGaps, compactedTo, isWanted };
    this.#truncations++;
    void truncation.run(offset, options).then((isDone) => {
      if (isDone) followed.retryAtMs = 0;
      else this.#postpone(followed);
      // A replica that leads by now may have grown.
      if (partition.log.logEndOffset < logEndOffset)
        this.#logTruncation(partition, logEndOffset, leaderLog);
      if (--this.#truncations > 0) return;
      this.#lines.end();
      this.#wake?.();
    });
  }

  #postpone(followed: Followed): void {
    followed.failures++;
    followed.retryAtMs = this.#options.clock.monotonicMs() + this.#backoffMs(followed.failures);
  }

  #backoffMs(failures: number): number {
    const { random, config } = this.#options;
    const maxMs = config.get("replica.fetch.backoff.ms");
    return backoffMs(random, failures, { firstMs: FIRST_PAUSE_MS, maxMs });
  }

  /** Asks for the first and last offset of partitions whose logs end outside of the leader's. */
  async #resetOffsets(connection: BrokerConnection, response: FetchResponse): Promise<void> {
    const leader = new LeaderOffsets(connection, this.#options);
    const tiered: Followed[] = [];
    for (const { topicId, partitions } of response.responses) {
      for (const answer of partitions) {
        if (!outsideLocalLog.has(answer.errorCode)) continue;
        const followed = this.#current(topicId, answer);
        if (followed === undefined) continue;
        const isMoved = answer.errorCode === ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE;
        if (isMoved || this.#tieredStarts.skipsAllTiered(followed)) {
          tiered.push(followed);
          continue;
        }
        const { name, truncation } = followed.partition.log;
        await truncation.lowerCheckpoints(Infinity);
        const end = (await leader.list([followed], LATEST)).get(name);
        const start = (await leader.list([followed], EARLIEST)).get(name);
        if (this.#current(topicId, answer) === undefined) continue;
        const { logEndOffset } = followed.partition.log;
        const range = `starts at offset ${start} and ends at ${end}`;
        if (start === undefined || end === undefined) this.#postpone(followed);
        else if (logEndOffset > end) this.#truncate(followed, { offset: end, leaderLog: range });
        else {
          moveIntoRange(followed.partition.log, { start, end });
          this.#logTruncation(followed.partition, logEndOffset, range);
          this.#checkLastEpoch(followed);
        }
      }
    }
    if (tiered.length > 0) await this.#tieredStarts.begin(leader, tiered);
  }

  /** A leader refuses each fetch after an epoch that it does not know. The log stays, because the leader may be the outdated one. */
  #checkLastEpoch(followed: Followed): void {
    if ((lastRecordEpoch(followed.partition.log) ?? -1) <= followed.leaderEpoch) return;
    this.#postpone(followed);
    const reason =
      "its log has a later leader epoch than its leader; if it stays out of sync, move this replica to another broker";
    this.#warnOnce(followed, "cannot fetch", reason);
  }

  #tieredStartEnded(followed: Followed, failure: string | undefined): void {
    const { name, logStartOffset, logEndOffset } = followed.partition.log;
    if (failure === undefined) {
      followed.retryAtMs = 0;
      const line = `${name} follows broker ${this.#leader} from offset ${logEndOffset}; in tiered storage it starts at ${logStartOffset}`;
      this.#lines.add("info", "replicas were started from tiered storage", () => line);
      this.#interruptSoon();
    } else {
      this.#postpone(followed);
      this.#warnOnce(followed, "cannot skip the tiered records of", failure);
    }
    this.#wake?.();
  }

  /** Logs that the end of a log has moved, if it has. `leaderLog` says what the log of the leader does. */
  #logTruncation({ log }: Partition, endBefore: number, leaderLog: string): void {
    const { name, logEndOffset } = log;
    if (logEndOffset === endBefore) return;
    const change =
      logEndOffset < endBefore
        ? `truncated ${name} from offset ${endBefore} to ${logEndOffset}`
        : `truncated all of ${name}, which ended at offset ${endBefore} and now starts at ${logEndOffset}`;
    const line = `${change}: the log of its leader, broker ${this.#leader}, ${leaderLog}`;
    this.#lines.add("info", `logs were truncated to follow broker ${this.#leader}`, () => line);
  }

  #warnOnce(followed: Followed, what: string, reason: string): void {
    const { name, logEndOffset } = followed.partition.log;
    const warning = `${what} ${name} at offset ${logEndOffset}: ${reason}`;
    if (warning === followed.warning) return;
    const kind = `partitions cannot be copied from broker ${this.#leader}: ${reason}`;
    this.#lines.add("warn", kind, () => `follower of broker ${this.#leader}: ${warning}`);
    followed.warning = warning;
  }

  #warn(message: string): void {
    this.#options.logger.warn(`follower of broker ${this.#leader}: ${message}`);
  }
}
