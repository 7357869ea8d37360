/** Declares the program of a scenario with the public API. */
import { json, topic } from "../../../src/libraries/client/index.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";
import {
  streams,
  type App,
  type GlobalTable,
  type StreamsOptions,
} from "../../../src/libraries/streams/index.ts";
import type { BlockingClock } from "./blocking-clock.ts";
import { keyCodec } from "./keys.ts";
import {
  DISORDER_MS,
  NOISE,
  stepParameters,
  type BuildContext,
  type InputTopic,
  type Numbers,
  type Rows,
  type Scenario,
} from "./scenario.ts";

export const PROGRAM = "generated";
const sink = (name: string) =>
  topic(name, {
    key: json(),
    value: json<number>(),
    tombstones: true,
    partitions: 1,
    config: { "retention.ms": -1 },
  });
/** The outputs of one version share a topic. The header `step` tells them apart. */
export const resultTopic = sink("results");
export const addedResultTopic = sink("added-results");

/** Longer than any delay of a live event, so that `idleMs` makes no event late. */
export const IDLE_MS = 1_000;
const HISTORY_MS = 3 * DISORDER_MS;

type Handle = Numbers | Rows | GlobalTable<unknown, number>;

export function declareProgram(
  { topics, steps, outputs, addedOutputs, deployment }: Scenario,
  clock: BlockingClock,
  options: StreamsOptions = {},
): App {
  const waitsForTime = steps.some(({ operation }) => operation?.waitsForTime);
  const app = streams(PROGRAM, {
    ...(waitsForTime && { idleMs: IDLE_MS }),
    ...(deployment.skipsFailures === true && { onError: "skip" }),
    ...options,
  });
  const handles = new Map(topics.map((input) => [input.name, declareSource(app, input)]));
  const slowly: BuildContext["slowly"] = (value) => {
    clock.block(deployment.callbackMs);
    return value;
  };
  for (const step of steps) {
    if (step.operation === undefined) continue;
    const inputs = step.inputs.map(({ name }) => handles.get(name));
    const handle = step.operation.build({
      ...stepParameters(step),
      name: options.renamed?.[step.name] ?? step.name,
      step,
      stream: (index) => inputs[index] as Numbers,
      table: (index) => inputs[index] as Rows,
      globalTable: (index) => inputs[index] as GlobalTable<unknown, number>,

      slowly,
      pause: (durationMs) => sleep(clock, durationMs).then(() => clock.block(0)),
    });
    handles.set(step.name, handle);
    const target = addedOutputs?.includes(step) ? addedResultTopic : resultTopic;
    if (outputs.includes(step))
      (handle as Numbers).to(target, { headers: () => ({ step: step.name }) });
  }
  return app;
}

function declareSource(app: App, input: InputTopic): Handle {
  const { name, role } = input;
  const key = keyCodec(input.keyFormat);
  const source = topic(name, { key, value: json<number>(), tombstones: role !== "stream" });
  if (role === "global table") return app.globalTable(source);
  if (role !== "stream") {
    return app.table(source, role === "versioned table" ? { historyMs: HISTORY_MS } : {}) as Rows;
  }
  const timed = topic(name, { key, value: json<{ time: number; value: number }>() });
  const stream = input.hasTimeInValue
    ? app.stream(timed, { time: ({ time }) => time }).map(({ value }) => value)
    : app.stream(source);
  const kept = stream.filter((value) => value !== NOISE);
  // Nothing shows where a custom partitioner has put a key before its topic grew.
  return input.grows && input.partitioner === "modulo" ? kept.repartition(`${name}-by-key`) : kept;
}
