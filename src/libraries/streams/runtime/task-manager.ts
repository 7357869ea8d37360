import type { KafkaError } from "../../client/errors/errors.ts";
import { MIB } from "../../client/options/kinds.ts";
import { WakeTimer } from "../../client/reading/wake-timer.ts";
import { smallest } from "../../../common/core/lists.ts";
import type { PreparedProgram } from "../manifest/prepare.ts";
import { SourceWatch } from "../placement/source-watch.ts";
import type { InstanceState } from "../state/state.ts";
import type { QueryPlan } from "../topology/plan.ts";
import { Committer, transactionalIdOf } from "./committer.ts";
import { waitBestEffort, type Conditions } from "./conditions.ts";
import type { RuntimeContext } from "./context.ts";
import { taskSignature } from "./group/assign-tasks.ts";
import { TaskGroup } from "./group/task-group.ts";
import { changelogsOf, Layout, type TaskSpec } from "./layout.ts";
import { verifyRepartitions } from "./offsets/lost-batches.ts";
import { MisplacedKeys } from "./offsets/misplaced-keys.ts";
import { OffsetCopies } from "./offsets/offset-copies.ts";
import { Purger } from "./offsets/purger.ts";
import type { Readiness } from "./readiness.ts";
import { highWatermarks } from "./reading/log-bounds.ts";
import { Reader } from "./reading/reader.ts";
import { every, inBackground, retry } from "./retries.ts";
import type { ActiveTask, TaskCommit } from "./tasks/active-task.ts";
import type { Duty, TaskServices } from "./tasks/local-task.ts";
import type { Processors } from "./tasks/processors.ts";
import type { TaskInput } from "./tasks/task-input.ts";
import { TaskSet } from "./tasks/task-set.ts";
import { TimeWatch } from "./time/time-watch.ts";
import type { WriteGate } from "./write-gate.ts";

/** With this many bytes of outputs, a commit starts before its interval has passed. */
const OUTPUT_BYTES_MAX = 4 * MIB;
/**
 * How long revoked tasks may take for their last commit. After that their next owner repeats their
 * work.
 */
const FINISH_MS = 5_000;
/** The timeout of each later step of closing. Docker kills a container after 10 seconds. */
const CLOSE_STEP_MS = 2_000;
const TICK_MS_MIN = 50;
const TICK_MS_MAX = 1_000;
const PURGE_EVERY_MS = 30_000;
const CHECK_EVERY_MS = 60_000;

export interface TaskManagerParts {
  readonly program: PreparedProgram;
  readonly state: InstanceState;
  readonly gate: WriteGate;
  readonly processors: Processors;
  readonly conditions: Conditions;
  readonly readiness: Readiness;
  readonly endpoint: string | undefined;
}

/** Runs the tasks that the group assigns to this instance, and decides when they commit. */
export class TaskManager {
  readonly group: TaskGroup;
  readonly tasks: TaskSet;
  readonly #context: RuntimeContext;
  readonly #parts: TaskManagerParts;
  readonly #services: TaskServices;
  readonly #committer: Committer;
  readonly #purger: Purger;
  readonly #misplaced: MisplacedKeys;
  readonly #timer: WakeTimer;
  #layout: Layout;
  #times: TimeWatch;
  #checked: Promise<void> = Promise.resolve();
  #commitAtMs = 0;
  /** The ids of the tasks that are being revoked or closed. */
  readonly #finishing = new Set<string>();
  #isClosing = false;
  #hasSpares = false;

  constructor(context: RuntimeContext, parts: TaskManagerParts) {
    const { program, state, processors, endpoint } = parts;
    const layout = new Layout(context.plan, program);
    this.#context = context;
    this.#parts = parts;
    this.#layout = layout;
    this.#times = new TimeWatch(context, layout);
    this.#purger = new Purger(context);
    this.#misplaced = new MisplacedKeys(context);
    this.#timer = new WakeTimer(context.cluster.platform.clock, context.wake);
    this.#services = {
      context,
      processors,
      repartitions: layout.repartitions,
      inputReader: new Reader(context, layout.partitions),
      changelogReader: new Reader(context, changelogsOf(layout.tasks)),
      limitsOf: (topic) => program.limitsOf(topic),
      copies: new OffsetCopies(context),
      whenStartable: () => Promise.all([this.#checked, this.#committer.whenDecided()]),
      restart: (task) => this.tasks.restart([task]),
    };
    this.tasks = new TaskSet(this.#services, state);
    const sources = new SourceWatch(context, (topic) => program.partitionsOf(topic));
    this.#committer = new Committer(context, transactionalIdOf(context.plan.name, state), {
      crc32Topics: new Map(
        layout.repartitions
          .filter(({ format }) => format["hash"] === "crc32")
          .map(({ topic }) => [topic, program.partitionsOf(topic)]),
      ),
      member: () => this.group.committingMember(),
      beforeCommit: (commits) => sources.beforeCommit(commits.flatMap(({ task }) => task.inputs)),
      onCommitted: (commits, written) => {
        for (const task of this.tasks.active) task.batches.dropBefore(written);
        this.#onCommitted(commits);
      },
      onRefused: (refusal) => this.#onRefused(refusal),
      onFailed: (commits) =>
        this.tasks.restart(
          this.tasks.all.filter(({ active }) => commits.some(({ task }) => task === active)),
        ),
    });
    this.group = new TaskGroup(context, {
      instanceId: state.instanceId,
      endpoint,
      tasks: () => this.#layout.tasks,
      localState: () => this.tasks.localState(),
      onSynced: () => this.#checkProgram(),
      onChanged: () => this.#assign(),
      finish: (specs) => this.#finish(specs),
      onLost: () => this.#restartActiveTasks(),
    });
  }

  /** Resolves once the instance has its first assignment. */
  async start(): Promise<void> {
    const context = this.#context;
    const { idleMs } = context.plan.options;
    const tickMs = (wantedMs: number): number =>
      Math.min(TICK_MS_MAX, Math.max(TICK_MS_MIN, context.settings.commitMs, wantedMs));
    if (this.#layout.repartitions.length > 0) {
      const { partitions } = this.#layout;
      const own = partitions.filter(({ kind }) => kind === "repartition");
      await retry(context, "checking for lost records", context.stopped, () =>
        verifyRepartitions(context, partitions, own, context.stopped),
      );
      // Each round fetches all offsets, so a program with many partitions polls less often.
      every(
        context,
        tickMs(this.#layout.partitions.length),
        "fetching the times of other tasks",
        () => this.#times.round(this.tasks.active),
      );
      every(context, PURGE_EVERY_MS, "deleting processed records", () =>
        this.#purge(this.tasks.active, context.stopped),
      );
    }
    if (idleMs !== undefined)
      every(context, tickMs(idleMs / 2), "listing offsets", () =>
        advanceIdleTasks(context, this.tasks.active, idleMs),
      );
    every(context, CHECK_EVERY_MS, "checking the program", () => {
      if (!this.group.isRebalancing) this.tasks.removeUnused();
      this.#checkProgram();
      return this.#checked;
    });
    this.#services.inputReader.onTopic = (topic, count) => {
      if (count > this.#parts.program.partitionsOf(topic)) this.#checkProgram();
    };
    await this.#parts.program.handover?.end();
    await this.group.join();
    await this.#checked;
  }

  misplacedSourceOf(table: Pick<QueryPlan, "stage" | "inputs">): Promise<string | undefined> {
    return this.#misplaced.sourceOf(table, this.#layout, this.tasks.active);
  }

  /** Does a slice of work, and returns whether there is more. */
  step(areGlobalsLoaded: boolean): boolean {
    const { gate } = this.#parts;
    this.#services.inputReader.throwFailure();
    this.#services.changelogReader.throwFailure();
    this.updateSpares();
    if (!areGlobalsLoaded) this.#dropRunningCalls();
    const { active } = this.tasks;
    for (const task of active)
      task.isFinishing ||= this.#isClosing || this.#finishing.has(task.spec.id);
    const { pace } = this.#context;
    pace.beginSlice(active.reduce((sum, { processor }) => sum + processor.commitBytes, 0));
    const mayGrow = areGlobalsLoaded && totalOutputBytes(active) < OUTPUT_BYTES_MAX;
    const { hasMore, hasRestored } = this.tasks.step(() => mayGrow && gate.hasRoom);
    if (hasRestored) gate.rowsCommitted();
    return hasMore || pace.isTimeUp;
  }

  /**
   * Spare copies are standbys that the leader has not assigned. Any version of the assignor still prefers them, because
   * each JoinGroup reports them as warm.
   */
  updateSpares(): void {
    const nowMs = this.#context.cluster.platform.clock.monotonicMs();
    const wanted = this.#parts.readiness.wantsSpares(nowMs);
    if (wanted === this.#hasSpares) return;
    this.#hasSpares = wanted;
    this.#assign();
  }

  async #purge(tasks: readonly ActiveTask[], signal: AbortSignal): Promise<void> {
    const { partitions } = this.#layout;
    const inputs = repartitionInputs(tasks);
    const verified = await verifyRepartitions(this.#context, partitions, inputs, signal);
    await this.#purger.purge(verified, signal);
  }

  #restartActiveTasks(): void {
    this.tasks.restart(this.tasks.all.filter(({ duty }) => duty === "active"));
  }

  async #onRefused(refusal: KafkaError): Promise<void> {
    const context = this.#context;
    const { program, processors } = this.#parts;
    // Restart all tasks, because those outside the failed commit have unchecked results too.
    this.#restartActiveTasks();
    const haveChanged = await retry(context, "reading topic settings", context.stopped, () =>
      program.refreshLimits(context.stopped),
    );
    processors.refusedResults.note(refusal, haveChanged);
  }

  /**
   * Restarts the tasks with running calls, whose results must not look up a global table that lacks rows
   * during its reload.
   */
  #dropRunningCalls(): void {
    const unsettled = this.tasks.all.filter(({ active }) => active?.processor.isSettled === false);
    if (unsettled.length > 0) this.tasks.restart(unsettled);
  }

  /** Ends a turn of the loop: commits if that is due, and sets the timer for the next turn. */
  endTurn(): void {
    const { clock } = this.#context.cluster.platform;
    const { active } = this.tasks;
    if (this.#committer.isReady) this.#commitIfDue(active.filter(({ isTouched }) => isTouched));
    const wallMs = smallest(active.map(({ processor }) => processor.nextWallMs));
    if (wallMs < Infinity) {
      // The wall clock may jump, and a task may have no room for a timer that is due.
      const leftMs = wallMs - clock.nowMs();
      this.#timer.wakeAt(
        clock.monotonicMs() + (leftMs > 0 ? Math.min(leftMs, TICK_MS_MAX) : TICK_MS_MIN),
      );
    }
    // A task that moved here before the instance is ready would share the thread with the remaining loads.
    const isLoading = this.#parts.readiness.state === "loading";
    if (this.group.isRebalancing || this.#isClosing || isLoading) return;
    const warming = this.group.assignment?.warming ?? [];
    if (warming.length > 0 && warming.every((id) => this.tasks.find(id)?.isWarm === true))
      this.group.rejoin("standbys have caught up");
  }

  /** A task with running calls joins a later commit, so that it does not delay the others. */
  #commitIfDue(touched: readonly ActiveTask[]): void {
    if (touched.length === 0) return;
    const { cluster, settings, pace, wake } = this.#context;
    const nowMs = cluster.platform.clock.monotonicMs();
    const isDue =
      nowMs >= this.#commitAtMs ||
      pace.isFull ||
      this.#parts.state.needsCommit ||
      totalOutputBytes(touched) >= OUTPUT_BYTES_MAX;
    if (!isDue) this.#timer.wakeAt(this.#commitAtMs);
    const commits: TaskCommit[] = [];
    for (const task of touched) {
      if (!isDue && !task.isSettling && !task.isFinishing && task.hasCommitted) continue;
      if (!task.isSettling || task.processor.isSettled) wake();
      task.isSettling = true;
      const commit = task.processor.isSettled ? task.takeCommit() : undefined;
      if (commit !== undefined) commits.push(commit);
    }
    if (commits.length === 0) return;
    // The first commit of a task usually has no records, and its first results should not wait for the
    // interval.
    if (isDue && commits.some(({ task }) => task.hasCommitted))
      this.#commitAtMs = nowMs + settings.commitMs;
    this.tasks.preferNext();
    this.#committer.commit(commits);
  }

  #onCommitted(commits: readonly TaskCommit[]): void {
    const context = this.#context;
    for (const commit of commits) {
      const { task } = commit;
      task.committed(commit);
      if (!task.lacksCopies) continue;
      const copy = async (): Promise<void> => {
        await this.#services.copies.write(task.committedOffsets, "running");
        task.lacksCopies = false;
      };
      inBackground(context, task.closed, retry(context, "copying offsets", task.closed, copy));
    }
    this.#parts.gate.rowsCommitted();
  }

  #assign(): void {
    if (this.#context.stopped.aborted) return;
    const standby = new Set(this.group.assignment?.standby);
    const wanted = new Map<TaskSpec, Duty>();
    for (const spec of this.#layout.tasks) {
      if (this.group.owns(spec)) wanted.set(spec, "active");
      else {
        this.#finishing.delete(spec.id);
        const isSpare = this.#hasSpares && spec.stores.length > 0;
        if (isSpare || standby.has(spec.id)) wanted.set(spec, "standby");
      }
    }
    this.tasks.assign(wanted);
  }

  #checkProgram(): void {
    const context = this.#context;
    const { program } = this.#parts;
    this.#checked = this.#checked.then(async () => {
      await retry(context, "checking the manifest", context.stopped, () =>
        program.check(context.stopped),
      );
      const layout = new Layout(context.plan, program);
      if (taskSignature(layout.tasks) === taskSignature(this.#layout.tasks)) return;
      this.#layout = layout;
      this.#times = new TimeWatch(context, layout);
      this.#assign();
      this.group.rejoin("a source has new partitions");
    });
    inBackground(context, context.stopped, this.#checked);
  }

  async #finish(specs: readonly TaskSpec[]): Promise<void> {
    for (const { id } of specs) this.#finishing.add(id);
    this.#context.wake();
    const isDone = ({ id }: TaskSpec): boolean => {
      const task = this.tasks.find(id)?.active;
      return task === undefined || (!task.isTouched && !task.isCommitting);
    };
    await waitBestEffort(
      this.#context.cluster,
      FINISH_MS,
      this.#parts.conditions.until(() => specs.every(isDone)),
    );
    const { cluster, plan, stopped } = this.#context;
    const unfinished = specs.filter((spec) => !isDone(spec)).map(({ id }) => id);
    if (unfinished.length === 0 || stopped.aborted) return;
    cluster.logger.warn("tasks stop before their last commit, so their next owner repeats work", {
      program: plan.name,
      tasks: unfinished.join(),
      waitedMs: FINISH_MS,
    });
  }

  /** Commits what has been processed. The loop must still be running. */
  async finish(): Promise<void> {
    this.#isClosing = true;
    await this.#finish(this.#layout.tasks);
  }

  /** Leaves the group after the loop has stopped. Never rejects. */
  async close(): Promise<void> {
    const { cluster } = this.#context;
    const { copies, inputReader, changelogReader } = this.#services;
    const settled = this.tasks.active.filter(
      (task) => task.hasCommitted && !task.isCommitting && this.group.isInSession,
    );
    this.#timer.cancel();
    this.tasks.assign(new Map());
    this.#parts.conditions.check();
    const gaveUp = new AbortController();
    await Promise.all([
      waitBestEffort(
        cluster,
        CLOSE_STEP_MS,
        copies.write(
          settled.flatMap(({ committedOffsets }) => committedOffsets),
          "final",
        ),
      ),
      waitBestEffort(cluster, CLOSE_STEP_MS, this.#purge(settled, gaveUp.signal)),
      this.#committer.close(CLOSE_STEP_MS),
    ]);
    gaveUp.abort();
    await Promise.allSettled([
      copies.close(),
      inputReader.close(),
      changelogReader.close(),
      this.group.leave(CLOSE_STEP_MS),
    ]);
  }
}

function totalOutputBytes(tasks: readonly ActiveTask[]): number {
  return tasks.reduce((sum, { processor }) => sum + processor.outputBytes, 0);
}

function repartitionInputs(tasks: readonly ActiveTask[]): TaskInput[] {
  return tasks.flatMap(({ inputs }) => inputs.filter(({ start }) => start.kind === "repartition"));
}

/**
 * Lets the time of idle tasks follow the wall clock. It lists the offsets each time, so that an outage closes
 * no window.
 */
async function advanceIdleTasks(
  { cluster, stopped, wake }: RuntimeContext,
  tasks: readonly ActiveTask[],
  idleMs: number,
): Promise<void> {
  const quiet = tasks.filter((task) => task.quietSources(idleMs).length > 0);
  if (quiet.length === 0) return;
  const wallMs = cluster.platform.clock.nowMs();
  const endOf = await highWatermarks(
    cluster,
    quiet.flatMap((task) => task.quietSources(idleMs)),
    stopped,
  );
  for (const task of quiet) task.idle(idleMs, wallMs, endOf);
  wake();
}
