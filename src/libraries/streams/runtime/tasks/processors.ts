import type { KeyPlacements } from "../../keys/key-placement.ts";
import type { PreparedProgram } from "../../manifest/prepare.ts";
import type { TaskState } from "../../state/state.ts";
import type { DroppedRecord, LateOutcome, Processor, StepCounters } from "../../task/contract.ts";
import { TaskProcessor } from "../../task/processor.ts";
import type { RuntimeContext } from "../context.ts";
import type { TaskSpec } from "../layout.ts";
import { RefusedResults } from "../refused-results.ts";
import type { GlobalTable } from "./global-table.ts";
import { SPLIT_KEYS_WARNING } from "../../keys/placement-guard.ts";

/** Minimum time between two log lines of one kind for one step. */
const LOG_EVERY_MS = 10_000;

type Details = Record<string, string | number | undefined>;

/** Creates the processors of an instance, logs the records that they drop, and sums their counters. */
export class Processors {
  readonly refusedResults: RefusedResults;
  readonly splitTopics = new Set<string>();
  readonly #context: RuntimeContext;
  readonly #program: PreparedProgram | undefined;
  readonly #globalTable: (stage: string) => GlobalTable;
  readonly #open = new Set<Processor>();
  readonly #closedCounters = new Map<string, StepCounters>();
  readonly #keyPlacements: KeyPlacements = new Map();
  readonly #loggedAtMs = new Map<string, number>();

  constructor(
    context: RuntimeContext,
    program: PreparedProgram | undefined,
    globalTable: (stage: string) => GlobalTable,
  ) {
    this.#context = context;
    this.#program = program;
    this.#globalTable = globalTable;
    const { clock } = context.cluster.platform;
    this.refusedResults = new RefusedResults(clock, (topic) => program?.limitsOf(topic));
  }

  open(
    { stage, partition }: Pick<TaskSpec, "stage" | "partition">,
    state: TaskState,
    wake: () => void,
  ): Processor {
    const {
      plan,
      cluster: { platform },
    } = this.#context;
    const program = this.#program;
    const processor = new TaskProcessor({
      plan,
      stage,
      partition,
      state,
      globalState: (name) => this.#globalTable(name).state,
      topicOf: (topic) => program?.topicOf(topic) ?? topic,
      host: {
        clock: platform.clock,
        platform,
        wake,
        budget: plan.globals.includes(stage) ? undefined : this.#context.pace,
        globalTimes: (name) => this.#globalTable(name).times,
        checkOutput: (output) => this.refusedResults.check(output),
        topicIdOf: (topic) => program?.topicIdOf(topic),
        stateIdOf: (store) => program?.stateIdOf(store),
        replacementOf: (source) => program?.replacementOf(source, partition),
        dropped: (record, outcome) => this.#dropped(record, outcome),
        warn: (message, facts) =>
          this.#warn(`${message} ${facts["topic"] ?? facts["step"]}`, message, facts),
        keyPlacements: this.#keyPlacements,
        registryOutage: ({ message: reason }) =>
          this.#warn("registry", "a task waits for the schema registry", { reason }),
        partitionsOf: (topic) => program?.partitionsOf(topic),
        recordBytesMax: (topic) => program?.recordBytesMax(topic),
        retentionMsOf: (topic) => program?.limitsOf(topic)?.retentionMs,
      },
    });
    this.#open.add(processor);
    return processor;
  }

  globalTablesOf({ steps }: TaskSpec["stage"]): GlobalTable[] {
    const names = steps.flatMap(({ remote, firstRows = [] }) =>
      remote?.kind === "globalTable" ? remote.id : firstRows,
    );
    return [...new Set(names)].map(this.#globalTable);
  }

  close(processor: Processor): void {
    processor.close();
    if (this.#open.delete(processor)) addCounters(this.#closedCounters, processor.counters);
  }

  counters(earlier: Processor["counters"] = new Map()): Map<string, StepCounters> {
    const sums = new Map(this.#closedCounters);
    addCounters(sums, earlier);
    for (const { counters } of this.#open) addCounters(sums, counters);
    return sums;
  }

  #dropped({ kind, step, reason, source }: DroppedRecord, outcome?: LateOutcome): void {
    const details = {
      step,
      reason,
      topic: source?.topic,
      partition: source?.partition,
      offset: source?.offset,
    };
    // A healthy program reorders records after a merge, so that is no warning.
    const level = outcome === "applied" ? "info" : "warn";
    // A drop has its own message and rate limit, so that other late records cannot hide it.
    const counter = outcome === "dropped" ? "late and dropped" : kind;
    this.#log(level, `${counter} ${step}`, `a record is counted as ${counter}`, details);
  }

  #warn(key: string, message: string, details: Details): void {
    if (message === SPLIT_KEYS_WARNING) this.splitTopics.add(String(details["topic"]));
    this.#log("warn", key, message, details);
  }

  #log(level: "info" | "warn", subject: string, message: string, details: Details): void {
    const key = `${level} ${subject}`;
    const { cluster, plan } = this.#context;
    const nowMs = cluster.platform.clock.monotonicMs();
    if (nowMs - (this.#loggedAtMs.get(key) ?? -Infinity) < LOG_EVERY_MS) return;
    this.#loggedAtMs.set(key, nowMs);
    cluster.logger[level](message, { program: plan.name, ...details });
  }
}

function addCounters(sums: Map<string, StepCounters>, counters: Processor["counters"]): void {
  for (const [step, more] of counters) {
    const {
      records = 0,
      late = 0,
      dropped = 0,
      early = 0,
      reordered = 0,
      skipped = 0,
      failed = 0,
    } = sums.get(step) ?? {};
    sums.set(step, {
      records: records + more.records,
      late: late + more.late,
      dropped: dropped + (more.dropped ?? 0),
      early: early + (more.early ?? 0),
      reordered: reordered + (more.reordered ?? 0),
      skipped: skipped + more.skipped,
      failed: failed + more.failed,
    });
  }
}
