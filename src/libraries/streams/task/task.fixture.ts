import assert from "node:assert/strict";
import { topic } from "../../client/topics/topic.ts";
import { promisesSettled } from "../../../common/platform/simulated/clock.ts";
import { planOf, type App } from "../app.ts";
import { withoutLimit } from "../operators/stream-time.ts";
import { memoryTaskState } from "../state/memory-task-state.ts";
import type { Store } from "../state/state.ts";
import { toConsumerRecord } from "../testing/local-tasks.ts";
import { ManualClock } from "../testing/manual-clock.ts";
import type { StreamsTest } from "../testing/test-streams.ts";
import type { ProcessorHost } from "./contract.ts";
import type { ProcessorOptions } from "./job-runner.ts";
import { TaskProcessor } from "./processor.ts";

export const text = { key: "string", value: "string", tombstones: true } as const;
export const a = topic("a", text);
export const b = topic("b", text);
/** The same topics without tombstones, whose streams may feed tables. */
export const aEvents = topic("a", { ...text, tombstones: false });
export const bEvents = topic("b", { ...text, tombstones: false });
export const out = topic("out", text);
export const show = (value: unknown): string => JSON.stringify(value);
export const append = {
  start: () => "",
  add: (all: string, value: string) => all + value,
  merge: (x: string, y: string) => x + y,
};

/** Records of the key "k" from words such as `x@3`. */
export function records(words: string) {
  return words.split(" ").map((word) => {
    const [value = "", time] = word.split("@");
    return { key: "k", value, timestamp: Number(time) };
  });
}

export async function written(test: StreamsTest): Promise<(string | null)[]> {
  return (await test.read(out)).map(({ value }) => value);
}

/** The task that reads "a", driven as the runtime drives it. */
export class Task {
  readonly clock = new ManualClock(0);
  readonly state;
  processor: TaskProcessor;
  scannedRows = 0;
  readonly #host: Partial<ProcessorHost>;
  #offset = 0;

  constructor(app: App, host: Partial<ProcessorHost> = {}) {
    this.#host = host;
    this.state = memoryTaskState(
      stageOf(app).stores.map(({ name, slotBytes }) => ({ name, slotBytes })),
    );
    this.processor = this.processorOf(app);
  }

  processorOf(app: App): TaskProcessor {
    return new TaskProcessor(this.optionsOf(app));
  }

  optionsOf(app: App): ProcessorOptions {
    const stores = this.state;
    const state = {
      get changedBytes() {
        return stores.changedBytes;
      },
      mark: () => this.state.mark(),
      undo: () => this.state.undo(),
      committed: (name: string) => this.state.committed(name),
      store: (name: string) => this.#counted(this.state.store(name)),
    };
    const host = { clock: this.clock, wake() {}, ...this.#host };
    return {
      plan: planOf(app),
      stage: stageOf(app),
      partition: 0,
      state,
      // No global table is loaded, so lookups find no first rows.
      globalState: (name) => memoryTaskState([{ name, slotBytes: 0 }]),
      host,
    };
  }

  send(topic: string, key: string, value: string | Buffer | null, timestamp = 0): void {
    const output = {
      topic,
      key: Buffer.from(key),
      value: value === null ? null : Buffer.from(value),
      timestamp,
      headers: [],
    };
    this.processor.process(toConsumerRecord(output, this.#offset++));
  }

  reach(time: number): void {
    this.processor.setTime("a", withoutLimit(time));
    do this.processor.run();
    while (this.processor.hasWork);
  }

  /** Lets promises settle, and goes on with their results. */
  async turn(): Promise<void> {
    await promisesSettled();
    this.processor.run();
  }

  values(): string[] {
    return [...this.processor.flush()].map(({ value }) => String(value && Buffer.from(value)));
  }

  #counted(store: Store): Store {
    return {
      lookUp: store.lookUp.bind(store),
      get: store.get.bind(store),
      put: store.put.bind(store),
      delete: store.delete.bind(store),
      firstDue: store.firstDue.bind(store),
      scan: (key, range) => {
        const rows = store.scan(key, range);
        this.scannedRows += rows.length;
        return rows;
      },
    };
  }
}

function stageOf(app: App) {
  const stage = planOf(app).stages.find(({ name }) => name === "a");
  assert.ok(stage);
  return stage;
}
