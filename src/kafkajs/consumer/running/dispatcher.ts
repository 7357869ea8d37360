import { listOffsets } from "../../../client/consumer/positions/list-offsets.ts";
import type { AssignedPartition } from "../../../client/consumer/state/assigned-partition.ts";
import { leaderOf } from "../../../client/reading/leaders.ts";
import { sleep } from "../../../platform/waiting.ts";
import { isWorthRetrying, randomPauseMs } from "../../connection/retry.ts";
import { KafkaJSNonRetriableError, KafkaJSNumberOfRetriesExceeded } from "../../errors/errors.ts";
import { HandlerCall } from "./handler-calls.ts";
import type { OffsetLedger } from "./offset-ledger.ts";
import type { RunContext } from "./run-context.ts";

/** How often a handler that has not returned is logged. */
const SLOW_HANDLER_MS = 300_000;
/** How long `stop` waits for handlers before it logs that. */
const SLOW_STOP_MS = 10_000;

/** The `type` of the errors after which kafkajs joins its group again, instead of counting a failure. */
const rejoinTypes: ReadonlySet<unknown> = new Set([
  "REBALANCE_IN_PROGRESS",
  "ILLEGAL_GENERATION",
  "UNKNOWN_MEMBER_ID",
  "NOT_COORDINATOR_FOR_GROUP",
]);

/** Starts handlers for the partitions that have records, applies seeks and pauses between them, and retries. */
export class Dispatcher {
  readonly #run: RunContext;
  readonly #ledger: OffsetLedger;
  /**
   * The partitions with a running handler or lookup. The key is the name, because a partition that was lost and assigned
   * again is another object, and must not get a second handler.
   */
  readonly #busy = new Map<string, AssignedPartition>();
  /** When each of them began, or was last logged as slow. */
  readonly #busySinceMs = new Map<string, number>();
  /** The partitions that the client has reset, until the ledger knows of it. */
  readonly #reset = new WeakSet<AssignedPartition>();
  /** The first error since the last retry. Partitions finish their fetched batch, and then stay held until the retry. */
  #failure: Error | undefined;
  /** As in kafkajs, only joining the group resets this count. */
  #retryCount = 0;
  readonly #stopping = new AbortController();
  #isSeekDue = false;

  constructor(run: RunContext, ledger: OffsetLedger) {
    this.#run = run;
    this.#ledger = ledger;
  }

  get isIdle(): boolean {
    return this.#busy.size === 0;
  }

  /** Resolves after {@link stop}. Rejects with the error with which the consumer crashes. */
  async dispatch(): Promise<void> {
    const { core, controls } = this.#run;
    while (controls.isRunning) {
      core.throwFailure();
      this.#startHandlers();
      if (this.isIdle && this.#failure !== undefined) await this.#retry(this.#failure);
      else await core.waitForChange();
    }
  }

  /**
   * Resolves when the running handlers have ended. A handler that waits for this never ends. It cannot be told from a
   * slow handler, whose work would be lost if this resolved early, so the wait is only logged.
   */
  async stop(): Promise<void> {
    const { core, logger, member } = this.#run;
    this.#stopping.abort();
    core.wakeLoop();
    const timer = core.cluster.platform.clock.setTimer(SLOW_STOP_MS, () =>
      logger.error(
        "The consumer cannot stop until its handlers return. If a handler awaits stop or disconnect, both wait forever: remove that await",
        { groupId: member.metadata.group, partitions: [...this.#busy.keys()] },
      ),
    );
    while (!this.isIdle) await core.waitForChange();
    timer.cancel();
  }

  /** Resolves when the handlers of these partitions have ended, or the group has continued without this member. */
  async drain(partitions: readonly AssignedPartition[], lost?: AbortSignal): Promise<void> {
    const { core } = this.#run;
    const isBusy = (partition: AssignedPartition): boolean =>
      this.#busy.get(partition.name) === partition;
    lost?.addEventListener("abort", () => core.wakeLoop());
    while (partitions.some(isBusy) && lost?.aborted !== true) await core.waitForChange();
  }

  /** Logs the handlers that have been running for long. As in kafkajs with several brokers, they keep their partitions. */
  reportSlowHandlers(): void {
    const { core, logger, member } = this.#run;
    const nowMs = core.cluster.platform.clock.monotonicMs();
    for (const [partition, sinceMs] of this.#busySinceMs) {
      if (nowMs - sinceMs < SLOW_HANDLER_MS) continue;
      this.#busySinceMs.set(partition, nowMs);
      logger.warn(
        "A handler has not finished its batch for five minutes, and its partition waits for it",
        { groupId: member.metadata.group, partition },
      );
    }
  }

  onJoined(): void {
    this.#retryCount = 0;
  }

  onReset(partition: AssignedPartition): void {
    this.#reset.add(partition);
    this.#ledger.limit(partition);
    this.update(partition);
  }

  /** Applies resets and the program's pauses and seeks to a partition. A busy one gets them when its handler has ended. */
  update(partition: AssignedPartition): void {
    const { core, controls } = this.#run;
    const { name } = partition;
    if (this.#busy.has(name) || partition.isRevoked) return;
    if (this.#reset.delete(partition)) this.#ledger.reset(partition);
    const isPaused = controls.pauses.has(partition);
    if (isPaused && !partition.isPaused) core.pause(partition);
    if (!isPaused && partition.isPaused) core.resume(partition);
    if (controls.seeks.has(name)) core.hold(partition);
    if (controls.seeks.size === 0 || this.#isSeekDue) return;
    this.#isSeekDue = true;
    core.cluster.platform.clock.defer(() => this.#applySeeks());
  }

  /** kafkajs applies and commits a seek only before the next Fetch from its broker, and so not if the consumer stops before. */
  #applySeeks(): void {
    const { core, controls } = this.#run;
    this.#isSeekDue = false;
    if (!controls.isRunning) return;
    const brokerOf = (partition: AssignedPartition): unknown =>
      leaderOf(core.cluster, partition)?.leaderId;
    const busyBrokers = new Set([...this.#busy.values()].map(brokerOf));
    for (const [name, offset] of controls.seeks) {
      const partition = core.partitions.get(name);
      if (partition === undefined || partition.isRevoked || busyBrokers.has(brokerOf(partition)))
        continue;
      if (offset < 0) this.#occupy(partition, () => this.#seekToEnd(partition, offset));
      else {
        this.#seek(partition, offset);
        this.#release(partition);
      }
    }
    core.requestRecords();
  }

  #seek(partition: AssignedPartition, offset: number): void {
    this.#run.controls.seeks.delete(partition.name);
    this.#run.core.seek(partition, offset);
    this.#ledger.moved(partition, offset);
  }

  /** `spec` is -2 for the beginning of the partition, or -1 for its end. */
  async #seekToEnd(partition: AssignedPartition, spec: number): Promise<void> {
    const { core, controls, owner } = this.#run;
    const { readCommitted } = core.options;
    const options = { readCommitted, timeoutMs: Infinity, signal: this.#stopping.signal };
    try {
      const [found] = await listOffsets(core.cluster, [partition], spec, options);
      const isWanted = controls.seeks.get(partition.name) === spec && !partition.isRevoked;
      if (isWanted && !partition.isGone) this.#seek(partition, found!.offset);
    } catch (thrown) {
      if (!controls.isRunning) return;
      controls.seeks.delete(partition.name);
      core.fail(owner.errorOf(thrown));
    }
  }

  #startHandlers(): void {
    const { core, settings, controls } = this.#run;
    while (controls.isRunning && this.#busy.size < settings.concurrency) {
      const partition = core.buffer.nextPartition();
      if (partition === undefined) return;
      if (this.#busy.has(partition.name)) core.hold(partition);
      else
        this.#occupy(partition, () =>
          new HandlerCall(this.#run, this.#ledger, partition).process(),
        );
    }
  }

  #occupy(partition: AssignedPartition, work: () => Promise<void>): void {
    const { core } = this.#run;
    this.#busy.set(partition.name, partition);
    this.#busySinceMs.set(partition.name, core.cluster.platform.clock.monotonicMs());
    core.hold(partition);
    void work()
      .catch((thrown: unknown) => this.#onFailure(partition, thrown))
      .then(() => {
        this.#busy.delete(partition.name);
        this.#busySinceMs.delete(partition.name);
        const current = core.partitions.get(partition.name);
        if (current !== undefined) this.#release(current);
        else this.#applySeeks();
        core.requestRecords();
      });
  }

  #release(partition: AssignedPartition): void {
    this.update(partition);
    const isFree = this.#failure === undefined && !this.#busy.has(partition.name);
    const { core, controls } = this.#run;
    if (isFree && controls.isRunning && !controls.seeks.has(partition.name))
      core.endHold(partition);
  }

  #onFailure(partition: AssignedPartition, thrown: unknown): void {
    const error = errorOf(thrown);
    if (!rejoinTypes.has(Reflect.get(error, "type"))) this.#failure ??= error;
    else if (!partition.isRevoked && !partition.isGone) this.#run.member.rejoin(error.message);
  }

  async #retry(error: Error): Promise<void> {
    const { owner, core } = this.#run;
    const { platform } = core.cluster;
    if (!isWorthRetrying(error)) {
      throw new KafkaJSNonRetriableError(error, { cause: error.cause ?? error });
    }
    const retryCount = this.#retryCount++;
    const retryTime = randomPauseMs(owner.retry, retryCount, platform);
    if (retryCount >= owner.retry.retries) {
      throw new KafkaJSNumberOfRetriesExceeded(error, { retryCount, retryTime });
    }
    await sleep(platform.clock, retryTime, this.#stopping.signal);
    this.#failure = undefined;
    for (const partition of core.partitions.values()) this.#release(partition);
    core.requestRecords();
  }
}

/** Handlers may throw any value. An object keeps its fields, because `retriable` decides about a retry. */
function errorOf(thrown: unknown): Error {
  return typeof thrown === "object" && thrown !== null
    ? (thrown as Error)
    : new Error(String(thrown));
}
