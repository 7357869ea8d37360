import { listOffsets } from "../../../client/consumer/positions/list-offsets.ts";
import type { AssignedPartition } from "../../../client/consumer/state/assigned-partition.ts";
import { leaderOf } from "../../../client/reading/leaders.ts";
import { sleep } from "../../../../common/platform/waiting.ts";
import { isWorthRetrying, randomPauseMs } from "../../connection/retry.ts";
import { KafkaJSNonRetriableError, KafkaJSNumberOfRetriesExceeded } from "../../errors/errors.ts";
import { HandlerCall } from "./handler-calls.ts";
import { needsRejoin } from "./handler-errors.ts";
import { HandlerTurn } from "./handler-turn.ts";
import type { OffsetLedger } from "./offset-ledger.ts";
import type { RunContext } from "./run-context.ts";

/** How often a handler that has not returned is logged. */
const SLOW_HANDLER_MS = 300_000;
/** How long `stop` waits for handlers before it logs that. */
const SLOW_STOP_MS = 10_000;

/** Starts handlers for the partitions that have records, applies seeks and pauses between them, and retries. */
export class Dispatcher {
  readonly #run: RunContext;
  readonly #ledger: OffsetLedger;
  /**
   * The partitions with a running handler or lookup. The key is the name, because a partition that was lost and assigned
   * again is another object, and must not get a second handler.
   */
  readonly #busy = new Map<string, AssignedPartition>();
  /** With the option `failures`, the turns of those with a handler. */
  readonly #turns = new Map<string, HandlerTurn>();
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
    if (run.retries === undefined) return;
    // The notes of commits must know which of the fetched records are unfinished.
    run.core.loop = {
      firstUndone: (partition) => ledger.firstUndone(partition),
      isAtWorkOn: ({ name }) => this.#hasSlot(name),
      isAtWork: false,
      abandon: () => undefined,
    };
  }

  get isIdle(): boolean {
    return this.#busy.size === 0;
  }

  /** Whether a handler or lookup is running. A record that waits for a retry does not count. */
  get isAtWork(): boolean {
    return this.#slotsUsed > 0;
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
    this.endWaits();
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

  /** Leaves waiting records unfinished if their partitions must be given up. **So a back-off delays no rebalance and no stop.** */
  endWaits(): void {
    for (const turn of this.#turns.values()) turn.endIfDue();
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
      if (!this.#hasSlot(partition)) continue;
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
    this.#turns.get(name)?.endIfDue();
    // A record may wait for the end of a pause.
    if (this.#turns.size > 0) core.wakeLoop();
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
    const busyBrokers = new Set(
      [...this.#busy.values()].filter(({ name }) => this.#hasSlot(name)).map(brokerOf),
    );
    for (const [name, offset] of controls.seeks) {
      const partition = core.partitions.get(name);
      if (partition === undefined || partition.isRevoked || this.#turns.has(name)) continue;
      if (busyBrokers.has(brokerOf(partition))) continue;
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
    let used = this.#slotsUsed;
    // Retries come first, so that busy partitions cannot starve them.
    for (const turn of this.#turns.values()) {
      if (turn.hasSlot || used >= settings.concurrency) continue;
      if (turn.offerSlot()) used++;
    }
    while (controls.isRunning && this.#slotsUsed < settings.concurrency) {
      const partition = core.buffer.nextPartition();
      if (partition === undefined) return;
      if (this.#busy.has(partition.name)) core.hold(partition);
      else this.#occupy(partition, () => this.#handle(partition));
    }
  }

  #handle(partition: AssignedPartition): Promise<void> {
    const run = this.#run;
    if (run.retries === undefined) return new HandlerCall(run, this.#ledger, partition).process();
    const turn = new HandlerTurn(run, partition, {
      mustEnd: () => this.#mustEnd(partition),
      // The seeks of other partitions may have waited for this handler.
      onReleased: () => this.#applySeeks(),
      renewalEnded: () => this.#ledger.queue.settled(),
    });
    this.#turns.set(partition.name, turn);
    return new HandlerCall(run, this.#ledger, partition, turn).process();
  }

  /** Whether a record of the partition must not wait or run again. */
  #mustEnd(partition: AssignedPartition): boolean {
    const { isRunning, seeks } = this.#run.controls;
    if (!isRunning || partition.isRevoked || partition.isGone) return true;
    return this.#failure !== undefined || seeks.has(partition.name) || this.#reset.has(partition);
  }

  #hasSlot(name: string): boolean {
    return this.#busy.has(name) && this.#turns.get(name)?.hasSlot !== false;
  }

  get #slotsUsed(): number {
    let used = this.#busy.size;
    for (const { hasSlot } of this.#turns.values()) if (!hasSlot) used--;
    return used;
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
        this.#turns.delete(partition.name);
        partition.isBlocked = false;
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
    if (!needsRejoin(error)) this.#failure ??= error;
    else if (!partition.isRevoked && !partition.isGone) this.#run.member.rejoin(error.message);
    this.endWaits();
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
