/** Generates programs. Each step has its declaration, and a model that computes its result from lists. */
import { json, topic } from "../../../src/libraries/client/index.ts";
import type { Random } from "../../../src/common/platform/random.ts";
import {
  streams,
  tumbling,
  type App,
  type Stream,
  type Table,
} from "../../../src/libraries/streams/index.ts";

export const SOURCES = ["a", "b", "rows"] as const;
export const IDLE_MS = 2_000;
const WINDOW_MS = 1_000;

export const numbers = (name: string, partitions = 2) =>
  topic(name, { key: "string", value: json<number>(), partitions });

export interface Row {
  readonly key: string;
  readonly value: number;
  readonly time: number;
}

export interface Event extends Row {
  readonly source: string;
}

type Handle = Stream<string | null, number> | Table<string, number>;

export interface Node {
  readonly name: string;
  readonly operation: keyof typeof OPERATIONS | "source" | "table";
  readonly inputs: readonly Node[];
  /** `closed` is a stream of the results of windows or joins, whose order is not defined. */
  readonly type: "stream" | "closed" | "table" | "sink";
  /** A correction of the step changes it. */
  factor: number;
}

interface Operation {
  readonly takes: readonly (Node["type"] | "rows")[];
  readonly gives: Node["type"];
  readonly hasState?: true;
  declare(node: Node, ...inputs: Handle[]): Handle | void;
  model(node: Node, ...inputs: Row[][]): Row[];
}

type S = Stream<string | null, number>;
type T = Table<string, number>;

const groupOf = (value: number): string => `k${value % 5}`;
const adding = ({ factor }: Node) => ({
  start: () => 0,
  add: (sum: number, value: number) => sum + factor * value,
});
const valueOf = (rows: Row[], key: string): number =>
  rows.findLast((row) => row.key === key)?.value ?? 0;

function sums({ factor }: Node, rows: Row[], by = ({ key }: Row) => key): Row[] {
  return [...Map.groupBy(rows, by).values()].map((group) => ({
    ...group.at(-1)!,
    value: factor * group.reduce((sum, { value }) => sum + value, 0),
  }));
}

/** The model of a table lists its changes, and this gives its rows. */
export function newest(rows: Row[]): Row[] {
  return [...new Map(rows.map((row) => [row.key, row])).values()];
}

const sum: Operation = {
  takes: ["stream"],
  gives: "table",
  hasState: true,
  declare: (node, input: S) => input.aggregate(node.name, adding(node)),
  model: (node, rows) => sums(node, rows),
};
const sink: Operation = {
  takes: ["stream"],
  gives: "sink",
  declare: ({ name }, input: S) => input.to(numbers(name, 1)),
  model: (_, rows) => rows,
};
const OPERATIONS = {
  sum,
  sink,
  sumOfWindows: { ...sum, takes: ["closed"] },
  sinkOfWindows: { ...sink, takes: ["closed"] },
  filter: {
    takes: ["stream"],
    gives: "stream",
    declare: (_, input: S) => input.filter((value) => value % 3 !== 0),
    model: (_, rows) => rows.filter(({ value }) => value % 3 !== 0),
  },
  merge: {
    takes: ["stream", "stream"],
    gives: "stream",
    declare: (_, left: S, right: S) => left.merge(right),
    model: (_, left, right) => [...left, ...right].sort((a, b) => a.time - b.time),
  },
  keyBy: {
    takes: ["stream"],
    gives: "stream",
    declare: ({ name }, input: S) => input.keyBy(name, groupOf),
    model: (_, rows) => rows.map((row) => ({ ...row, key: groupOf(row.value) })),
  },
  numbered: {
    takes: ["stream"],
    gives: "stream",
    hasState: true,
    declare: ({ name, factor }, input: S) =>
      input.process<number, number>(name, {
        onRecord(_, cell) {
          cell.set((cell.get() ?? 0) + factor);
          cell.emit(cell.get()!);
        },
      }),
    model: ({ factor }, rows) =>
      rows.map((row, index) => ({
        ...row,
        value: factor * rows.slice(0, index + 1).filter(({ key }) => key === row.key).length,
      })),
  },
  lookup: {
    takes: ["stream", "rows"],
    gives: "stream",
    declare: (_, input: S, table: T) =>
      input.lookup(table, { orFirstRow: false }).map(([value, row = 0]) => value + row),
    model: (_, rows, changes) =>
      rows.map((row) => ({
        ...row,
        value:
          row.value +
          valueOf(
            changes.filter(({ time }) => time <= row.time),
            row.key,
          ),
      })),
  },
  lookupByField: {
    takes: ["stream", "rows"],
    gives: "stream",
    declare: ({ name }, input: S, table: T) =>
      input
        .lookup(table, { name, by: groupOf, orFirstRow: false })
        .map(([value, row = 0]) => value + row),
    model: (_, rows, changes) =>
      rows.map((row) => ({
        ...row,
        value:
          row.value +
          valueOf(
            changes.filter(({ time }) => time <= row.time),
            groupOf(row.value),
          ),
      })),
  },
  pairs: {
    takes: ["stream", "stream"],
    gives: "closed",
    hasState: true,
    declare: ({ name }, left: S, right: S) =>
      left
        .leftJoin(name, right, { beforeMs: WINDOW_MS, afterMs: WINDOW_MS, graceMs: 0 })
        .map(([a, b = 0]) => a + b),
    model: (_, left, right) =>
      left.flatMap((row) => {
        const near = right.filter(
          ({ key, time }) => key === row.key && Math.abs(time - row.time) <= WINDOW_MS,
        );
        return near.length === 0
          ? row
          : near.map(({ value }) => ({ ...row, value: row.value + value }));
      }),
  },
  window: {
    takes: ["stream"],
    gives: "closed",
    hasState: true,
    declare: (node, input: S) =>
      input
        .window(tumbling({ sizeMs: WINDOW_MS, graceMs: 0 }))
        .aggregate(node.name, adding(node))
        .final()
        .map(({ value }) => value),
    model: (node, rows) =>
      sums(node, rows, ({ key, time }) => `${key} ${Math.floor(time / WINDOW_MS)}`),
  },
  regroup: {
    takes: ["table"],
    gives: "table",
    hasState: true,
    declare: (node, table: T) =>
      table.regroup(node.name, () => "k0", {
        ...adding(node),
        remove: (all, value) => all - node.factor * value,
      }),
    model: (node, rows) =>
      sums(
        node,
        newest(rows).map((row) => ({ ...row, key: "k0" })),
      ),
  },
  join: {
    takes: ["table", "table"],
    gives: "table",
    hasState: true,
    declare: ({ name }, left: T, right: T) => left.leftJoin(name, right).map(([a, b = 0]) => a + b),
    model: (_, left, right) =>
      left.map((row) => ({ ...row, value: row.value + valueOf(right, row.key) })),
  },
  foreignJoin: {
    takes: ["table", "table"],
    gives: "table",
    hasState: true,
    declare: ({ name }, left: T, right: T) =>
      left.leftJoin(name, right, { by: groupOf }).map(([a, b = 0]) => a + b),
    model: (_, left, right) =>
      left.map((row) => ({ ...row, value: row.value + valueOf(right, groupOf(row.value)) })),
  },
} satisfies Record<string, Operation>;

function operationOf({ operation }: Node): Operation | undefined {
  return operation === "source" || operation === "table" ? undefined : OPERATIONS[operation];
}

export function hasState(node: Node): boolean {
  return node.operation === "table" || operationOf(node)?.hasState === true;
}

export function pick<V>(random: Random, values: readonly V[]): V {
  return values[random.below(values.length)]!;
}

/** The step and all steps upstream of it. */
export function upstream(node: Node): Node[] {
  return [node, ...node.inputs.flatMap(upstream)];
}

export function generateProgram(random: Random): Node[] {
  const nodes = SOURCES.map((name): Node => ({
    name,
    inputs: [],
    factor: 1,
    ...(name === "rows"
      ? { operation: "table", type: "table" }
      : { operation: "source", type: "stream" }),
  }));
  const append = (operation: keyof typeof OPERATIONS, inputs: Node[]): void =>
    void nodes.push({
      name: `${operation}${nodes.length}`,
      operation,
      inputs,
      type: OPERATIONS[operation].gives,
      factor: 1,
    });
  const names = Object.keys(OPERATIONS) as (keyof typeof OPERATIONS)[];
  for (const count = 7 + random.below(6); nodes.length < count;) {
    const operation = pick(random, [...names, "keyBy", "window"] as const);
    const choices = OPERATIONS[operation].takes.map((wanted) =>
      nodes.filter(({ name, type }) => type === wanted || name === wanted).slice(-3),
    );
    if (choices.every((found) => found.length > 0))
      append(
        operation,
        choices.map((found) => pick(random, found)),
      );
  }
  for (const node of nodes) {
    if (nodes.some(({ inputs }) => inputs.includes(node))) continue;
    if (node.type === "stream") append("sum", [node]);
    if (node.type === "closed") append("sinkOfWindows", [node]);
  }
  return nodes;
}

export function declareProgram(
  nodes: readonly Node[],
  onError: "throw" | "skip" = "throw",
): { app: App; tableOf: (node: Node) => T } {
  const hasWindows = nodes.some(({ type }) => type === "closed");
  const app = streams("app", { onError, ...(hasWindows && { idleMs: IDLE_MS }) });
  const handles = new Map<Node, Handle | void>();
  for (const node of nodes) {
    const inputs = node.inputs.map((input) => handles.get(input)!);
    if (node.operation === "source") handles.set(node, app.stream(numbers(node.name)));
    else if (node.operation === "table") handles.set(node, app.table(numbers(node.name)));
    else handles.set(node, operationOf(node)!.declare({ ...node }, ...inputs));
  }
  return { app, tableOf: (node) => handles.get(node) as T };
}

export function evaluate(node: Node, events: readonly Event[]): Row[] {
  return (
    operationOf(node)?.model(node, ...node.inputs.map((input) => evaluate(input, events))) ??
    events.filter(({ source }) => source === node.name)
  );
}
