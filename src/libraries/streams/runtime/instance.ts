import { clientError, withGrant } from "../../client/errors/errors.ts";
import type { Kafka } from "../../client/kafka.ts";
import { assert } from "../../../common/core/assert.ts";
import type { PreparedProgram } from "../manifest/prepare.ts";
import { permissionsOf } from "../manifest/program-permissions.ts";
import { PlanOutdated } from "../placement/plan-outdated.ts";
import { isDamage } from "../state/state-error.ts";
import type { InstanceState } from "../state/state.ts";
import type { Plan, QueryPlan } from "../topology/plan.ts";
import { Conditions } from "./conditions.ts";
import type { RuntimeContext } from "./context.ts";
import { taskId, type TaskSpec } from "./layout.ts";
import { logStop } from "./log-stop.ts";
import { NewLookups } from "./offsets/new-lookups.ts";
import type { Settings } from "./options.ts";
import { Pace } from "./pace/pace.ts";
import { StuckTasks } from "./pace/stuck-tasks.ts";
import type { Readiness } from "./readiness.ts";
import { inBackground } from "./retries.ts";
import { TaskManager } from "./task-manager.ts";
import { GlobalTable, type GlobalSource } from "./tasks/global-table.ts";
import { KeptState } from "./tasks/kept-state.ts";
import type { LocalTask } from "./tasks/local-task.ts";
import { Processors } from "./tasks/processors.ts";
import type { InstanceView, Phase, TaskView } from "./view.ts";
import { WriteGate } from "./write-gate.ts";

/**
 * A turn of the loop ends after this time or this many slices, so that heartbeats and responses are not
 * delayed.
 */
const TURN_MS = 5;
const TURN_SLICES = 8;
/** The instance stops if its state files are damaged more often than this. */
const DAMAGES_MAX = 10;

export interface InstanceParts {
  readonly kafka: Kafka;
  readonly plan: Plan;
  readonly settings: Settings;
  readonly state: InstanceState;
  /** A program that has only global tables has no manifest and no group. */
  readonly program: PreparedProgram | undefined;
  readonly globals: readonly GlobalSource[];
  /** The tasks that an instance without a `program` loads into its folder, for the instance that follows it. */
  readonly kept?: readonly TaskSpec[];
  readonly readiness: Readiness;
  readonly endpoint: string | undefined;
  /** The counters of the instance that this one replaces. */
  readonly counted?: ReturnType<InstanceView["counters"]>;
  /** Called after each turn of the loop. */
  readonly onTurn: () => void;
  /** Stops the queries and the status, before the instance's state is closed. */
  readonly onStopped: (cause: unknown) => Promise<unknown>;
}

/** One running instance of a program: its processing loop and its lifecycle. */
export class Instance implements InstanceView {
  readonly kafka: Kafka;
  readonly plan: Plan;
  readonly instanceId: string;
  /** Settles when the instance has released everything. */
  readonly ended: Promise<void>;
  readonly #parts: InstanceParts;
  readonly #context: RuntimeContext;
  readonly #stop = new AbortController();
  readonly #conditions = new Conditions();
  readonly #gate: WriteGate;
  readonly #processors: Processors;
  #manager: TaskManager | undefined;
  #kept: KeptState | undefined;
  #globals: readonly GlobalTable[] = [];
  #lifecycle: "open" | "reopening" | "closing" | "closed" = "open";
  #failure: { readonly error: unknown } | undefined;
  #isWoken = false;
  #damages = 0;

  constructor(parts: InstanceParts) {
    const { kafka, plan, settings, state, program } = parts;
    this.kafka = kafka;
    this.plan = plan;
    this.instanceId = state.instanceId;
    this.#parts = parts;
    this.#context = {
      cluster: kafka.cluster,
      plan,
      settings,
      pace: new Pace(kafka.cluster.platform.clock, settings.transactionTimeoutMs),
      stuckTasks: new StuckTasks(settings),
      newLookups: new NewLookups({ cluster: kafka.cluster, plan, stopped: this.#stop.signal }),
      stopped: this.#stop.signal,
      wake: () => this.#wake(),
      fail: (thrown) => this.#fail(thrown),
    };
    this.#gate = new WriteGate(this.#context, state);
    this.#processors = new Processors(this.#context, program, (stage) => {
      const table = this.#global(stage);
      assert(table !== undefined, "global tables must be opened before tasks", { stage });
      return table;
    });
    this.ended = this.#conditions
      .until(() => this.#stop.signal.aborted)
      .then(() => this.#release());
    // A failure must not crash the process of a user who does not await the promise.
    this.ended.catch(() => undefined);
    settings.signal?.addEventListener("abort", this.#closeOnSignal);
  }

  /** Resolves when the global tables are loaded and the first tasks are restored. */
  async start(): Promise<void> {
    const { stopped, settings } = this.#context;
    if (settings.signal?.aborted === true) this.#closeOnSignal();
    else await this.#start().catch((thrown: unknown) => this.#fail(thrown));
    if (!stopped.aborted) return;
    await this.ended;
    throw clientError("CANCELLED", `the start of ${this.plan.name} was cancelled`, {
      cause: settings.signal?.reason,
    });
  }

  async #start(): Promise<void> {
    const { stopped } = this.#context;
    const { program, state, endpoint, readiness, kept } = this.#parts;
    const conditions = this.#conditions;
    this.#openGlobals();
    this.#kept = kept && new KeptState(this.#context, this.#processors, state, kept);
    await conditions.until(
      () => stopped.aborted || (this.#areGlobalsLoaded && this.#kept?.tasks.areLoaded !== false),
    );
    if (program === undefined || stopped.aborted) return;
    this.#manager = new TaskManager(this.#context, {
      program,
      state,
      endpoint,
      conditions,
      readiness,
      gate: this.#gate,
      processors: this.#processors,
    });
    await this.#manager.start();
    await conditions.until(() => stopped.aborted || this.phase === "running");
  }

  /** Commits, leaves the group and releases the folder. Errors go to {@link ended}. */
  async close(): Promise<void> {
    if (this.#lifecycle === "open" || this.#lifecycle === "reopening") {
      const mayCommit = this.#lifecycle === "open";
      this.#lifecycle = "closing";
      if (mayCommit) await this.#manager?.finish();
      this.#halt();
    }
    await Promise.allSettled([this.ended]);
  }

  readonly #closeOnSignal = (): void => void this.close();

  /** Begins to load what the instance needs to be ready. */
  requestReadiness(): void {
    this.#parts.readiness.request();
    this.#checkReadiness();
  }

  #checkReadiness(): void {
    const { readiness } = this.#parts;
    const manager = this.#manager;
    if (readiness.state !== "loading" || this.#lifecycle !== "open") return;
    manager?.updateSpares();
    if (this.phase !== "running") return;
    if (manager !== undefined && !(manager.group.isInSession && manager.tasks.areLoaded)) return;
    const { platform, logger } = this.kafka.cluster;
    readiness.reach(platform.clock.monotonicMs());
    logger.info("the instance is ready to take over", { program: this.plan.name });
    this.#wake();
  }

  get readiness(): InstanceView["readiness"] {
    const isClosing = this.#lifecycle === "closing" || this.#lifecycle === "closed";
    return isClosing ? undefined : this.#parts.readiness.state;
  }

  get memberId(): string {
    return this.#manager?.group.memberId ?? "";
  }

  get phase(): Phase {
    const manager = this.#manager;
    if (this.#lifecycle === "closing" || this.#lifecycle === "closed") return this.#lifecycle;
    if (!this.#areGlobalsLoaded || this.#parts.kept !== undefined) return "restoring";
    if (manager === undefined) return this.#parts.program === undefined ? "running" : "starting";
    if (manager.group.isRebalancing) return "rebalancing";
    return manager.tasks.isRestoring ? "restoring" : "running";
  }

  tasksOf(stage: string): number {
    return this.plan.stages.some(({ name }) => name === stage)
      ? (this.#parts.program?.tasksOf(stage) ?? 0)
      : 1;
  }

  partitionsOf(planned: string): number {
    return this.#parts.program?.partitionsOf(this.topicOf(planned)) ?? 1;
  }

  async misplacedSourceOf(table: Pick<QueryPlan, "stage" | "inputs">): Promise<string | undefined> {
    return this.#manager === undefined ? table.inputs[0] : this.#manager.misplacedSourceOf(table);
  }

  topicOf(planned: string): string {
    return this.#parts.program?.topicOf(planned) ?? planned;
  }

  changelogOf(store: string): string {
    const { globals, program } = this.#parts;
    const topic =
      globals.find((source) => source.store === store)?.topic ?? program?.changelogOf(store).topic;
    assert(topic !== undefined, "each store must have a changelog", { store });
    return topic;
  }

  ownerOf(stage: string, partition: number): ReturnType<InstanceView["ownerOf"]> {
    const id = taskId(stage, partition);
    const assignment = this.#manager?.group.assignment;
    const owner = assignment?.owners.find(({ tasks }) => tasks.includes(id));
    return owner && { endpoint: owner.endpoint, isLocal: owner.instanceId === this.instanceId };
  }

  task(stage: string, partition: number): TaskView | undefined {
    const task = this.#manager?.tasks.find(taskId(stage, partition));
    return task === undefined ? this.#global(stage)?.view() : this.#taskView(task);
  }

  tasks(): TaskView[] {
    return this.#lifecycle === "closed"
      ? []
      : ((this.#manager ?? this.#kept)?.tasks.all.map((task) => this.#taskView(task)) ?? []);
  }

  globals(): TaskView[] {
    return this.#globals.map((table) => table.view());
  }

  get splitTopics(): string[] {
    return [...this.#processors.splitTopics];
  }

  counters(): ReturnType<InstanceView["counters"]> {
    return this.#processors.counters(this.#parts.counted);
  }

  #taskView(task: LocalTask): TaskView {
    const view = task.view();
    const isInDoubt = view.role === "active" && this.#manager?.group.isInSession !== true;
    return isInDoubt ? { ...view, role: "restoring", inputs: [], restoreLag: undefined } : view;
  }

  #global(stage: string): GlobalTable | undefined {
    return this.#globals.find(({ source }) => source.stage.name === stage);
  }

  get #areGlobalsLoaded(): boolean {
    return (
      this.#globals.length === this.#parts.globals.length &&
      this.#globals.every(({ isLoaded }) => isLoaded)
    );
  }

  #openGlobals(): void {
    for (const source of this.#parts.globals) {
      const { stage, changelog } = source;
      const state = this.#parts.state.openTask(
        stage.name,
        stage.stores.map(({ name, slotBytes }) => ({ name, slotBytes, changelog })),
      );
      this.#globals = [
        ...this.#globals,
        new GlobalTable(this.#context, this.#processors, source, state),
      ];
    }
  }

  async #closeGlobals(): Promise<void> {
    const tables = this.#globals;
    this.#globals = [];
    await Promise.all(tables.map((table) => table.close()));
  }

  #wake(): void {
    if (this.#isWoken || this.#stop.signal.aborted) return;
    this.#isWoken = true;
    this.kafka.cluster.platform.clock.defer(() => {
      this.#isWoken = false;
      try {
        if (!this.#stop.signal.aborted && this.#lifecycle !== "reopening") this.#turn();
      } catch (thrown) {
        this.#fail(thrown);
      }
      this.#conditions.check();
    });
  }

  #turn(): void {
    const { clock } = this.kafka.cluster.platform;
    const untilMs = clock.monotonicMs() + TURN_MS;
    let hasMore = true;
    for (
      let slices = 0;
      hasMore && slices < TURN_SLICES && clock.monotonicMs() < untilMs;
      slices++
    ) {
      hasMore = false;
      for (const table of this.#globals) hasMore = table.step(this.#gate.hasRoom) || hasMore;
      if (hasMore) this.#gate.rowsCommitted();
      if (this.#manager?.step(this.#areGlobalsLoaded) === true) hasMore = true;
      if (this.#kept?.step(this.#gate) === true) hasMore = true;
      this.#gate.step();
    }
    this.#checkReadiness();
    this.#manager?.endTurn();
    this.#parts.onTurn();
    if (hasMore) this.#wake();
  }

  #fail(thrown: unknown): void {
    const { cluster, stopped } = this.#context;
    if (stopped.aborted) return;
    const error = withGrant(thrown, permissionsOf(this.plan));
    if (isDamage(error) && this.#lifecycle === "open" && ++this.#damages <= DAMAGES_MAX) {
      cluster.logger.warn("damaged state is restored from its changelogs", {
        program: this.plan.name,
        error,
      });
      inBackground(this.#context, stopped, this.#reopen());
      return;
    }
    if (!(error instanceof PlanOutdated)) logStop(cluster.logger, this.plan.name, error);
    this.#failure = { error };
    this.#halt();
  }

  async #reopen(): Promise<void> {
    this.#lifecycle = "reopening";
    await Promise.all([(this.#manager ?? this.#kept)?.tasks.reopen(), this.#closeGlobals()]);
    if (this.#stop.signal.aborted) return;
    this.#openGlobals();
    this.#lifecycle = "open";
  }

  #halt(): void {
    if (this.#stop.signal.aborted) return;
    this.#lifecycle = "closing";
    this.#stop.abort();
    this.#conditions.check();
  }

  async #release(): Promise<void> {
    const { settings, state, onStopped } = this.#parts;
    settings.signal?.removeEventListener("abort", this.#closeOnSignal);
    await Promise.allSettled([
      onStopped(this.#failure?.error),
      this.#manager?.close(),
      this.#kept?.close(),
    ]);
    this.#lifecycle = "closed";
    const closed = await Promise.allSettled([this.#closeGlobals(), state.close()]);
    if (this.#failure !== undefined) throw this.#failure.error;
    for (const outcome of closed) if (outcome.status === "rejected") throw outcome.reason;
  }
}
