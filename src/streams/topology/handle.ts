import { callback, unchecked } from "../../client/options/kinds.ts";
import { checkArgument, declareOptions } from "../../client/options/options.ts";
import { isTypedTopic, type AnyTopic } from "../../client/topics/topic.ts";
import { countCodec, rowCodec, type AnyCodec, type RowCodec } from "../operators/row-codec.ts";
import { Sink, type SinkSettings } from "../operators/sink.ts";
import type { Callback } from "../operators/stateless.ts";
import type { Folding, FoldStep, View } from "../operators/table.ts";
import type { FoldMeta } from "./api.ts";
import type { Graph, NewStep, Step } from "./graph.ts";
import { invalidTopology } from "./topology-error.ts";
import type { Windows } from "./windows.ts";

/** Where the rows of a table are stored, and how they are converted to the rows that the program sees. */
export interface StoredRows {
  readonly step: Step;
  readonly codec: RowCodec;
  readonly view?: View;
  readonly windows?: Windows;
  readonly historyMs?: number | undefined;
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
    if (other !== undefined && keyFormatOf(other.key) !== keyFormatOf(key)) {
      throw invalidTopology(
        `the two sides of ${step.name ?? step.kind} have keys of the codecs ${key.name} and ${other.key.name}, so equal keys would not meet`,
        "Declare both topics with the same codec for keys, or convert one side with keyBy and its option key.",
      );
    }
    return this.graph.add({
      ...step,
      key,
      inputs: other === undefined ? [this.step] : [this.step, other],
    });
  }

  protected addSink(topic: AnyTopic, options: object | undefined, coalesces: boolean): void {
    checkTopic(topic);
    const callbacks = sinkOptions.read(options);
    this.add({
      kind: "sink",
      topic: topic.name,
      declared: topic,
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

export class GlobalTableHandle extends QueryHandle {
  readonly isGlobal = true;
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
}

export const counting: Folding = {
  codec: countCodec,
  start: () => 0,
  add: (count) => Number(count) + 1,
  merge: (earlier, later) => Number(earlier) + Number(later),
};

type GivenFoldStep = (all: unknown, value: unknown, meta?: FoldMeta<unknown>) => unknown;

export interface GivenFold {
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
  };
  declareOptions({ ...fields, ...(needs && { [needs]: required }) }).check(given);
  const { start, add, merge, remove, value } = given;
  return {
    start,
    add: foldStep(given, add),
    merge: merge && foldStep(given, merge),
    remove: remove && foldStep(given, remove),
    codec: rowCodec(value),
  };
}
