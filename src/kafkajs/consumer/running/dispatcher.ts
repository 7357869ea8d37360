import type { Deadline } from "../../../client/cluster/deadline.ts";
import { listOffsets } from "../../../client/consumer/positions/list-offsets.ts";
import type { AssignedPartition } from "../../../client/consumer/state/assigned-partition.ts";
import { sleep } from "../../../platform/waiting.ts";
import { isWorthRetrying, randomPauseMs } from "../../connection/retry.ts";
import { KafkaJSNonRetriableError, KafkaJSNumberOfRetriesExceeded } from "../../errors/errors.ts";
import { HandlerCall } from "./handler-calls.ts";
import type { OffsetLedger } from "./offset-ledger.ts";
import type { RunContext } from "./run-context.ts";

/** How often a consumer without work reports to its membership that it is alive. */
const POLLED_MS = 1_000;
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
  /** The partitions that the client has reset, until the ledger knows of it. */
  readonly #reset = new WeakSet<AssignedPartition>();
  /** The first error since the last retry. Partitions finish their fetched batch, and then stay held until the retry. */
  #failure: Error | undefined;
  /** As in kafkajs, only joining the group resets this count. */
  #retryCount = 0;
  readonly #stopping = new AbortController();

  constructor(run: RunContext, ledger: OffsetLedger) {
    this.#run = run;
    this.#ledger = ledger;
  }

  get isIdle(): boolean {
    return this.#busy.size === 0;
  }

  /** Resolves after {@link stop}. Rejects with the error with which the consumer crashes. */
  async dispatch(): Promise<void> {
    const { core, member, controls } = this.#run;
    while (controls.isRunning) {
      core.throwFailure();
      this.#startHandlers();
      if (this.isIdle) member.polled();
      if (this.isIdle && this.#failure !== undefined) await this.#retry(this.#failure);
      else await core.waitForChange(POLLED_MS);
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

  /** Resolves when the handlers of these partitions have ended, or at the deadline. */
  async drain(partitions: readonly AssignedPartition[], deadline: Deadline): Promise<void> {
    const isBusy = (partition: AssignedPartition): boolean =>
      this.#busy.get(partition.name) === partition;
    while (partitions.some(isBusy) && deadline.remainingMs() > 0 && !deadline.signal?.aborted) {
      await this.#run.core.waitForChange(Math.min(deadline.remainingMs(), POLLED_MS));
    }
  }

  onJoined(): void {
    this.#retryCount = 0;
  }

  onReset(partition: AssignedPartition): void {
    this.#reset.add(partition);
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
    const offset = controls.seeks.get(name);
    if (offset === undefined) return;
    if (offset >= 0) this.#seek(partition, offset);
    else if (controls.isRunning) this.#occupy(partition, () => this.#seekToEnd(partition, offset));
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
      controls.seeks.delete(partition.name);
      if (controls.isRunning) core.fail(owner.errorOf(thrown));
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
    const { core, member } = this.#run;
    this.#busy.set(partition.name, partition);
    core.hold(partition);
    void work()
      .catch((thrown: unknown) => this.#onFailure(partition, thrown))
      .then(() => {
        this.#busy.delete(partition.name);
        if (this.#run.controls.isRunning) member.polled();
        const current = core.partitions.get(partition.name);
        if (current !== undefined) this.#release(current);
        core.requestRecords();
      });
  }

  #release(partition: AssignedPartition): void {
    this.update(partition);
    const isFree = this.#failure === undefined && !this.#busy.has(partition.name);
    if (isFree && this.#run.controls.isRunning) this.#run.core.endHold(partition);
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
