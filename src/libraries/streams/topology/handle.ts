import { isAsyncFunction } from "node:util/types";
import { callback, unchecked } from "../../client/options/kinds.ts";
import { checkArgument, declareOptions } from "../../client/options/options.ts";
import { codecOf } from "../../client/topics/codec.ts";
import { isTypedTopic, type AnyTopic } from "../../client/topics/topic.ts";
import { countCodec, rowCodec, type AnyCodec, type RowCodec } from "../operators/row-codec.ts";
import { Sink, type SinkSettings } from "../operators/sink.ts";
import type { Callback } from "../operators/stateless.ts";
import type { Folding, FoldStep, View } from "../operators/table.ts";
import type { FoldMeta } from "./api.ts";
import { reachable, recordInputsOf, type Graph, type NewStep, type Step } from "./graph.ts";
import { invalidTopology } from "./topology-error.ts";
import type { Windows } from "./windows.ts";

/** Where the rows of a table are stored, and how they are converted to the rows that the program sees. */
export interface StoredRows {
  readonly step: Step;
  readonly codec: RowCodec;
  readonly view?: View;
  readonly windows?: Windows;
  readonly historyMs?: number | undefined;
  /** Declares the global table with the first row of each key. Only the table of a topic has it. */
  readonly declareFirstRows?: () => Step;
}

export const codecOption = unchecked<AnyCodec>("a codec");
const sinkOptions = declareOptions({
  headers: callback<NonNullable<SinkSettings["headers"]>>(),
  key: callback<Callback>(),
  time: callback<Callback>(),
});

/** The output of a step, to which a program adds further steps. api.ts has the types that programs see. */
export class Handle {
  readonly graph: Graph;
  readonly step: Step;
  /** How the next steps store its values. */
  readonly codec: RowCodec;

  constructor(graph: Graph, step: Step, codec: RowCodec) {
    this.graph = graph;
    this.step = step;
    this.codec = codec;
  }

  protected add(step: Omit<NewStep, "inputs" | "key">, other?: Step): Step {
    const { key } = this.step;
    if (other !== undefined) checkSameKeys(step.name ?? step.kind, [key, other.key]);
    return this.graph.add({
      ...step,
      key,
      inputs: other === undefined ? [this.step] : [this.step, other],
    });
  }

  protected addSink(topic: AnyTopic, options: object | undefined, coalesces: boolean): void {
    checkTopic(topic);
    const callbacks = checkSync(sinkOptions.read(options));
    if (callbacks.key === undefined) checkSinkKeys(this.step, topic);
    this.add({
      kind: "sink",
      topic: topic.name,
      declared: topic,
      keepsKey: callbacks.key === undefined,
      create: (place) => new Sink(place, { ...callbacks, topic, coalesces }),
    });
  }
}

/** A handle that queries can read. */
export class QueryHandle extends Handle {
  readonly rows: StoredRows;

  constructor(graph: Graph, step: Step, codec: RowCodec, rows: StoredRows = { step, codec }) {
    super(graph, step, codec);
    this.rows = rows;
  }
}

export function checkSameKeys(step: string, sides: readonly [AnyCodec, AnyCodec]): void {
  const [left, right] = sides;
  if (keyFormatOf(left) === keyFormatOf(right)) return;
  throw invalidTopology(
    `the two sides of ${step} have keys of the codecs ${left.name} and ${right.name}, so equal keys would not meet`,
    "Declare both topics with the same codec for keys, or convert one side with keyBy(name, keyOf, { key: otherTopic.key }).",
  );
}

/** `keyBy` and `regroup` make strings of numbers, which a codec of numbers would refuse at the first record. */
function checkSinkKeys(step: Step, { name, key }: AnyTopic): void {
  const isRekeyed = [...reachable([step], recordInputsOf)].some(({ kind }) => kind === "receive");
  if (
    !isRekeyed ||
    step.key !== codecOf("string") ||
    !["int32", "int64", "float64"].includes(key.name)
  )
    return;
  throw invalidTopology(
    `the keys for "${name}" are strings, but the topic has keys of the codec ${key.name}`,
    `Give keyBy or regroup the option { key: "${key.name}" }.`,
  );
}

function keyFormatOf({ name }: AnyCodec): string {
  return name === "uuid" ? "string" : name;
}

export function checkTopic(topic: unknown): void {
  if (isTypedTopic(topic)) return;
  throw invalidTopology(
    "a step needs a declared topic",
    'Use topic("orders", { key: "string", value: json() }).',
  );
}

export function checkCallback(given: unknown, step: string): void {
  checkArgument(callback().required(), given, `the callback of ${step}`);
  if (step !== "mapAsync" && step !== "forEach") checkSync({ [step]: given });
}

/** Refuses the `async` functions among some options. Other functions may still return a promise to their step. */
export function checkSync<T extends object>(options: T): T {
  const name = Object.entries(options).find(([, given]) => isAsyncFunction(given))?.[0];
  if (name === undefined) return options;
  throw invalidTopology(
    `the callback of ${name} is async, but only mapAsync and forEach wait for a promise`,
    "Make it synchronous, and wait in a step before it: stream.mapAsync(async (value) => [value, await load(value)]).",
  );
}

export const counting: Folding = {
  codec: countCodec,
  start: () => 0,
  add: (count) => Number(count) + 1,
  ignoresValues: true,
  merge: (earlier, later) => Number(earlier) + Number(later),
};

type GivenFoldStep = (all: unknown, value: unknown, meta?: FoldMeta<unknown>) => unknown;

export interface GivenFold {
  /** Only `regroup` has a codec for keys. */
  readonly key?: AnyCodec;
  readonly value?: AnyCodec;
  readonly start: () => unknown;
  readonly add: GivenFoldStep;
  readonly remove?: GivenFoldStep;
  readonly merge?: GivenFoldStep;
}

/** Passes the third argument only if the callback declares it. `add: Math.max` would return NaN. */
function foldStep(fold: GivenFold, given: GivenFoldStep): FoldStep {
  return given.length < 3
    ? (all, value) => given.call(fold, all, value)
    : (all, value, { key, time }) => given.call(fold, all, value, { key, time });
}

export function foldingOf(given: GivenFold, needs?: "merge" | "remove"): Folding {
  const required = callback().required();
  const fields = {
    value: codecOption,
    start: required,
    add: required,
    merge: callback(),
    remove: callback(),
    ...(needs === "remove" && { key: codecOption }),
  };
  declareOptions({ ...fields, ...(needs && { [needs]: required }) }).check(given);
  const { start, add, merge, remove, value } = checkSync(given);
  return {
    start,
    add: foldStep(given, add),
    merge: merge && foldStep(given, merge),
    remove: remove && foldStep(given, remove),
    codec: rowCodec(value),
  };
}
