import { codecAt } from "../../client/topics/codec.ts";
import { assert } from "../../../common/core/assert.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { TaskKeys } from "../keys/task-keys.ts";
import { isMoved, sourceOf, type Item, type Origin } from "../operators/item.ts";
import { MapAsync } from "../operators/map-async.ts";
import { isSentAgain } from "../operators/moved-source.ts";
import type { Job, Operator, TaskContext } from "../operators/operator.ts";
import { encodePlainData } from "../operators/plain-data.ts";
import type { AnyCodec } from "../operators/row-codec.ts";
import { resetOfCopies } from "../rebuild/rebuilt-plan.ts";
import { rebuildEndOf } from "../rebuild/skipped-input.ts";
import type { ByteString } from "../state/byte-string.ts";
import type { Store, WorkingState } from "../state/state.ts";
import { reachable, type Step } from "../topology/graph.ts";
import { findKeptEffect } from "../topology/joint-effects.ts";
import { defaultDeadLetterTopic, FUTURE_MS_MAX } from "../topology/options.ts";
import type { Plan, StagePlan } from "../topology/plan.ts";
import { CodecWaits, unwrapSettled } from "./codec-waits.ts";
import {
  type DroppedRecord,
  type LargestJob,
  type LateOutcome,
  type Output,
  type OutputList,
  type ProcessorHost,
  type TableTimes,
  type UpdatedRow,
} from "./contract.ts";
import {
  concernsAllRecords,
  createDeadLetter,
  isTaskError,
  createStepError,
  withoutContent,
  type Failure,
} from "./failure.ts";
import { Outputs } from "./outputs.ts";

/** This many characters of a topic id distinguish it from the earlier ids of its topic. */
const ID_SUFFIX_LENGTH = 8;
const NO_JOB: LargestJob = { id: "", bytes: 0 };

export interface ProcessorOptions {
  readonly plan: Plan;
  readonly stage: StagePlan;
  readonly partition: number;
  readonly state: WorkingState;
  /** The state of a stage in `plan.globals`. */
  readonly globalState: (stage: string) => Pick<WorkingState, "store">;
  readonly host: ProcessorHost;
  /**
   * The name in the cluster of a repartition topic, which differs from the plan's after `renamed`.
   */
  readonly topicOf?: ((planned: string) => string) | undefined;
}

/** Thrown through the operators if the codec of a key has to wait. */
export class KeyPending extends Error {
  readonly ready: Promise<unknown>;

  constructor(ready: Promise<unknown>) {
    super("the codec of a key has to wait");
    this.ready = ready;
  }
}

interface LaterOutput {
  readonly outcome: Promise<PromiseSettledResult<Output>>;
  readonly row: UpdatedRow | undefined;
  readonly sink: Operator | undefined;
}

/** Runs one job at a time, undoes it if it fails, and applies the error policy. */
export class JobRunner implements TaskContext {
  readonly clock;
  readonly platform;
  readonly futureMsMax: number;
  readonly idleMs: number;
  readonly outputs: Outputs;
  readonly codecWaits: CodecWaits;
  readonly keys: TaskKeys;
  readonly warn;
  sequence = 0;
  readUpToWallMs = -1;
  current: Operator | undefined;
  /** Whether started work waits for `resume`. No other job may run until then. */
  isWaiting = false;
  largestJob = NO_JOB;
  readonly #options: ProcessorOptions;
  /** The ids of the steps that carry committed table changes, and of the steps that derive tables from them. */
  readonly #changeCarriers: ReadonlySet<string>;
  readonly #tableSteps: ReadonlySet<string>;
  /** The steps that the current job bypasses, with their errors. */
  readonly #bypassed = new Map<Operator, unknown>();
  #bytesBeforeJob = 0;
  readonly #undoable: Operator[] = [];
  readonly #asyncSteps: MapAsync[] = [];
  readonly #codecs = new Map<AnyCodec, AnyCodec>();
  /** The results of asynchronous key codecs for the current job. */
  readonly #lateKeys = new Map<string, PromiseSettledResult<unknown>>();
  #laterOutputs: LaterOutput[] = [];
  #continuation: (() => void) | undefined;
  #isClosed = false;

  constructor(options: ProcessorOptions) {
    const { host, plan } = options;
    this.#options = options;
    this.clock = host.clock;
    this.platform = host.platform;
    this.futureMsMax = plan.options.futureMsMax ?? FUTURE_MS_MAX;
    this.idleMs = Math.ceil(plan.options.idleMs ?? Infinity);
    this.outputs = new Outputs(host);
    this.codecWaits = new CodecWaits(host);
    this.warn = host.warn;
    this.keys = new TaskKeys(options, (name, argument, call) => this.settle(name, argument, call));
    const { steps } = options.stage;
    this.#changeCarriers = new Set(steps.filter(carriesCommittedChanges).map(({ id }) => id));
    this.#tableSteps = new Set(Array.from(stepsThatDeriveTables(steps), ({ id }) => id));
  }

  get writesDeadLetters(): boolean {
    return typeof this.#options.plan.options.onError === "object";
  }

  get outputBytes(): number {
    return this.outputs.bytes;
  }

  get commitBytes(): number {
    let bytes = this.#writtenBytes;
    for (const step of this.#asyncSteps) bytes += step.expectedBytes;
    return bytes;
  }

  get #writtenBytes(): number {
    return this.outputs.bytes + this.#options.state.changedBytes;
  }

  takeOutputs(): OutputList {
    this.largestJob = NO_JOB;
    return this.outputs.take();
  }

  register(operator: Operator): void {
    if (operator.undo !== undefined) this.#undoable.push(operator);
    if (operator instanceof MapAsync) this.#asyncSteps.push(operator);
  }

  run(job: Job, item = job.item): void {
    this.#bytesBeforeJob = this.#writtenBytes;
    this.#options.state.mark();
    this.outputs.mark();
    for (const operator of this.#undoable) operator.mark?.();
    this.current = job.operator;
    try {
      job.run(item);
    } catch (thrown) {
      return this.#rollBack(job, thrown);
    }
    if (this.#laterOutputs.length === 0) this.#end(job);
    else this.#awaitOutputs(job);
  }

  /**
   * Stops all work until the promise, which never rejects, has resolved and `resume` has called `onResolved`.
   */
  wait<T>(promise: Promise<T>, onResolved?: (value: T) => void): void {
    this.isWaiting = true;
    void promise.then((value) => {
      this.#continuation = () => onResolved?.(value);
      this.wake();
    });
  }

  /** Returns whether there was work to continue. */
  resume(): boolean {
    const continuation = this.#continuation;
    if (continuation === undefined) return false;
    this.#continuation = undefined;
    this.isWaiting = false;
    continuation();
    return true;
  }

  /** Applies the error policy. `start` is the step at which the failed job began. */
  fail(
    operator: Operator,
    item: Item,
    cause: unknown,
    option: Failure["policy"],
    start?: Operator,
  ): void {
    if (isTaskError(cause)) throw cause;
    const { plan } = this.#options;
    const step = operator.place.id;
    const isTableChange =
      this.#changeCarriers.has((start ?? operator).place.id) && this.#tableSteps.has(step);
    const policy = plan.options[option] ?? plan.options.onError ?? "throw";
    const keptStep = policy === "throw" ? undefined : start && this.#keptStep(start, item);
    const failure = { step, item, cause, policy: option, isTableChange, keptStep };
    if (
      policy === "throw" ||
      isTableChange ||
      keptStep !== undefined ||
      concernsAllRecords(cause)
    ) {
      operator.counters.failed++;
      throw createStepError(failure);
    }
    this.drop("failed", operator, item, messageOf(cause));
    if (policy !== "skip") this.#sendLetter(policy.deadLetter, failure);
  }

  setAside({ place }: Operator, item: Item, reason: string): void {
    this.#sendLetter(defaultDeadLetterTopic(this.#options.plan), {
      step: place.id,
      item,
      cause: reason,
    });
  }

  #sendLetter(topic: string, failure: Pick<Failure, "step" | "item" | "cause">): void {
    const { plan, stage } = this.#options;
    // Every instance reads a global table repeatedly, outside of transactions.
    if (plan.globals.includes(stage)) return;
    const letter = createDeadLetter(topic, failure, Math.floor(this.clock.nowMs()));
    this.outputs.add(this.outputs.fits(letter) ? letter : withoutContent(letter));
  }

  close(): void {
    this.#isClosed = true;
    this.codecWaits.close();
    for (const step of this.#asyncSteps) step.close();
  }

  store(name: string): Store {
    return this.keys.indexed(name, this.#options.state.store(name));
  }

  globalStore(name: string): Store {
    return this.keys.indexed(name, this.#options.globalState(name).store(name));
  }

  globalTimes(name: string): TableTimes | undefined {
    return this.#options.host.globalTimes?.(name);
  }

  topicOf(planned: string): string {
    return this.#options.topicOf?.(planned) ?? planned;
  }

  idSuffixOf(topic: string): string {
    return formatIdSuffix(this.#options.host.topicIdOf?.(topic));
  }

  idSuffixesOf(source: string): ((offset: number) => string) | undefined {
    const topicIdAt = this.#options.host.replacementOf?.(source);
    return topicIdAt && ((offset) => formatIdSuffix(topicIdAt(offset)));
  }

  stateIdOf(store: string): string | undefined {
    return this.#options.host.stateIdOf?.(store);
  }

  precedesReset(record: Omit<Origin, "headers">): boolean {
    return record.offset < rebuildEndOf(this.#options.plan, record);
  }

  codecAt(codec: AnyCodec): AnyCodec {
    if (codec.forClient === undefined) return codec;
    const bound = this.#codecs.get(codec) ?? codecAt(codec, this.platform);
    this.#codecs.set(codec, bound);
    return bound;
  }

  encodeKey(codec: AnyCodec, key: unknown): ByteString {
    return this.settle("encode", key, () => this.keys.form(codec).encode(key));
  }

  decodeKey(codec: AnyCodec, bytes: ByteString): unknown {
    return this.settle("decode", bytes, () => this.keys.form(codec).decode(bytes));
  }

  send(output: Output, row?: UpdatedRow): void {
    if (this.#laterOutputs.length === 0) this.outputs.add(output, row);
    else this.sendLater(Promise.resolve(output), () => output, row);
  }

  sendLater(
    output: Promise<Output>,
    again: () => Output | Promise<Output>,
    row?: UpdatedRow,
  ): void {
    this.#laterOutputs.push({
      outcome: this.codecWaits.outcome(output, again),
      row,
      sink: this.current,
    });
  }

  drop(
    kind: DroppedRecord["kind"],
    operator: Operator,
    item: Item,
    reason: string,
    outcome?: LateOutcome,
  ): void {
    operator.counters[kind]++;
    this.#options.host.dropped?.(
      { kind, step: operator.place.id, reason, source: sourceOf(item.origin) },
      outcome,
    );
  }

  wake(): void {
    if (!this.#isClosed) this.#options.host.wake();
  }

  /** The result of a codec. If the codec has to wait, the job is retried with its result. */
  settle<T>(name: string, argument: unknown, call: () => T | Promise<T>): T {
    const promise = call();
    if (!(promise instanceof Promise)) return promise;
    const id = `${this.current?.place.id} ${name} ${encodePlainData(argument)}`;
    const known = this.#lateKeys.get(id);
    if (known === undefined) {
      throw new KeyPending(
        this.codecWaits.outcome(promise, call).then((outcome) => this.#lateKeys.set(id, outcome)),
      );
    }
    promise.catch(() => undefined);
    // The cast is safe, because the same call of the same codec has produced the result.
    return unwrapSettled(known) as T;
  }

  /** A step in which a failed record would still count, because a move has split its job. */
  #keptStep({ place }: Operator, item: Item): Failure["keptStep"] {
    if (!isMoved(item.origin)) return undefined;
    const { plan, stage } = this.#options;
    const source = sourceOf(item.origin)!;
    const start = stage.steps.find(({ id }) => id === place.id)!;
    // The unmatched record of an outer join is a later result, also without a move.
    if (start.traits.defers === "outOfOrder") return undefined;
    const own = findKeptEffect(plan, start, source.topic, "copy");
    if (own !== undefined) return { id: own.id };
    // The steps that a reset has kept do not get this record again.
    if (this.precedesReset(source) || isSentAgain(item)) return undefined;
    const other = findKeptEffect(plan, start, source.topic, "program");
    return other && { id: other.id, reset: resetOfCopies(plan, source.topic) };
  }

  #awaitOutputs(job: Job): void {
    const later = this.#laterOutputs.splice(0);
    this.wait(
      Promise.all(later.map(async (output) => ({ ...output, outcome: await output.outcome }))),
      (all) => {
        try {
          for (const { outcome, row, sink } of all) {
            this.current = sink;
            this.outputs.add(unwrapSettled(outcome), row);
          }
        } catch (thrown) {
          return this.#rollBack(job, thrown);
        }
        this.#end(job);
      },
    );
  }

  #end(job: Job): void {
    const bytes = this.#writtenBytes - this.#bytesBeforeJob;
    if (bytes > this.largestJob.bytes) this.largestJob = { id: job.item.id, bytes };
    if (this.#asyncSteps.length > 0 && job.operator instanceof MapAsync)
      job.operator.noteResultBytes(bytes);
    if (this.#bypassed.size > 0) this.#reportBypassed(job);
    if (this.#lateKeys.size > 0) this.#lateKeys.clear();
    for (const step of this.#asyncSteps) step.startAdded();
  }

  #rollBack(job: Job, thrown: unknown): void {
    if (isTaskError(thrown)) throw thrown;
    this.#options.state.undo();
    this.outputs.undo();
    this.#laterOutputs = [];
    for (const operator of this.#undoable) operator.undo?.();
    if (thrown instanceof KeyPending) return this.#retryJob(job, thrown.ready);
    const failed = this.current ?? job.operator;
    if (this.#mayBypass(job, failed)) {
      failed.isBypassed = true;
      this.#bypassed.set(failed, thrown);
      return this.#retryJob(job, Promise.resolve());
    }
    this.#lateKeys.clear();
    this.fail(failed, job.item, thrown, "onError", job.operator);
  }

  /** A derived table must apply a committed change even if a downstream step fails on its result. */
  #mayBypass(job: Job, failed: Operator): boolean {
    const { onError = "throw" } = this.#options.plan.options;
    if (onError === "throw" || !this.#changeCarriers.has(job.operator.place.id)) return false;
    assert(!failed.isBypassed, "a bypassed step must not run");
    return !this.#tableSteps.has(failed.place.id);
  }

  #reportBypassed({ item }: Job): void {
    for (const [operator, cause] of this.#bypassed) {
      operator.isBypassed = false;
      this.fail(operator, item, cause, "onError");
    }
    this.#bypassed.clear();
  }

  #retryJob(job: Job, ready: Promise<unknown>): void {
    this.current = job.operator;
    const again = () => job.again?.() ?? job.item;
    this.wait(this.codecWaits.outcome(ready.then(again), again), (item) =>
      this.run(job, unwrapSettled(item)),
    );
  }
}

/**
 * Whether the jobs that begin at this step carry a change that a table has already committed. If such a job
 * were undone, the tables that are derived from that table would stay wrong permanently.
 */
function carriesCommittedChanges({ traits, remote }: Step): boolean {
  const isSent = remote !== undefined && remote.traits.committed !== "none";
  return isSent || traits.committed === "applies" || traits.committed === "both";
}

/** The steps that must see each such change. Other steps only lose a result if they miss one. */
function stepsThatDeriveTables(steps: readonly Step[]): Set<Step> {
  return reachable(
    steps.filter((step) => carriesCommittedChanges(step) || step.traits.committed === "sends"),
    ({ inputs }) => inputs.filter(({ traits }) => traits.output === "view"),
  );
}

function formatIdSuffix(topicId: string | undefined): string {
  return topicId === undefined ? "" : `~${topicId.slice(0, ID_SUFFIX_LENGTH)}`;
}
