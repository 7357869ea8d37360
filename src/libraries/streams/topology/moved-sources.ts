/** Adds the repartitions that a program needs because of the way in which its sources are partitioned. */
import { moveName } from "../../client/admin/stream-programs/program-names.ts";
import {
  MovedBranch,
  MovedReceiver,
  MovedSender,
  movedCodecOf,
} from "../operators/moved-source.ts";
import { Operator } from "../operators/operator.ts";
import { rowCodecOfSource } from "../operators/row-codec.ts";
import { WithTombstones } from "../operators/source.ts";
import { Filter } from "../operators/stateless.ts";
import { compile, isKeyed } from "./compile.ts";
import { Graph, upstreamOf, type Step } from "./graph.ts";
import { needsAllBranches, needsGate } from "./joint-effects.ts";
import { firstRowsIdOf } from "./lookup-sources.ts";
import type { Plan, SourceMove } from "./plan.ts";

function isTableSource({ stages }: Plan, source: string): boolean {
  return stages.some(({ inputs }) =>
    inputs.some((input) => input.topic === source && input.isTable),
  );
}

/**
 * Compiles the declared plan again, and keeps the ids of its steps. Branches without state or lookups still read
 * their source directly, unless a failure in another branch must be able to undo them.
 */
export function withMoves(
  declared: Plan,
  moves: readonly SourceMove[],
  order = declared.order,
): Plan {
  const isSameOrder =
    order.inOrder === declared.order.inOrder && order.exactUpdates && !order.keepsSorters;
  const plainTables = order.withoutFirstRows?.map(firstRowsIdOf) ?? [];
  const plainLookups = declared.steps.filter(
    ({ firstRows = "", orFirstRow }) => orFirstRow === undefined && plainTables.includes(firstRows),
  );
  if (moves.length === 0 && isSameOrder && plainLookups.length === 0) return declared;
  const isRead = ({ id }: Step): boolean =>
    declared.steps.some((step) => step.firstRows === id && !plainLookups.includes(step));
  const unread = upstreamOf(
    declared.steps.filter((step) => plainTables.includes(step.id) && !isRead(step)),
  );
  const graph = new Graph(declared.name, declared.steps.length);
  const keyed = upstreamOf(declared.steps.filter(isKeyed));
  const copies = new Map<Step, Step>();
  const moved = new Map<Step, ReadonlyMap<Step, Step>>();
  for (const [number, step] of declared.steps.entries()) {
    if (unread.includes(step)) continue;
    const { inputs, remote, sides } = step;
    const copyOf = (input: Step): Step => moved.get(input)?.get(step) ?? copies.get(input)!;
    const copy = graph.add(
      {
        ...step,
        inputs: inputs.map(copyOf),
        ...(plainLookups.includes(step) && { firstRows: undefined }),
        ...(remote && { remote: copyOf(remote) }),
        ...(sides && { sides: { left: copyOf(sides.left), right: copyOf(sides.right) } }),
      },
      number,
    );
    copies.set(step, copy);
    const move = moves.find(({ topic }) => topic === step.topic);
    if (move === undefined || !keyed.includes(step)) continue;
    const all = declared.steps.filter((other) => other.inputs.includes(step));
    const stateful = all.filter((reader) => keyed.includes(reader));
    const {
      allBranches = needsAllBranches(declared, move.topic),
      restoresKeys = move.isCanonical,
    } = move;
    const readers = allBranches === false ? stateful : all;
    const inputOf = addMove(graph, copy, { ...move, allBranches, restoresKeys, declared }, readers);
    const replace = (reader: Step): Step => {
      const hasState = stateful.includes(reader);
      if (hasState && !restoresKeys) return inputOf(reader);
      const needsMark = !hasState && allBranches === "marked";
      return graph.add({
        kind: "map",
        inputs: [inputOf(reader)],
        key: step.key,
        create: (place) => new MovedBranch(place, { hasState, needsMark }),
      });
    };
    moved.set(step, new Map(readers.map((reader) => [reader, replace(reader)])));
  }
  return compile(graph, declared.options, { declared, moves }, order);
}

function takesTombstones({ kind }: Step): boolean {
  return kind === "table" || kind === "updates";
}

/** Returns the step that replaces the source for each of its readers. */
function addMove(
  graph: Graph,
  source: Step,
  { declared, ...move }: SourceMove & { readonly declared: Plan },
  readers: readonly Step[],
): (reader: Step) => Step {
  const { key } = source;
  const { value } = source.declared!;
  const hasTombstones = readers.some(takesTombstones);
  const records = hasTombstones
    ? graph.add({
        kind: "updates",
        inputs: [source],
        key,
        create: (place) => new WithTombstones(place),
      })
    : source;
  const name = moveName(move);
  const route = { topic: graph.repartitionTopic(name), key, codec: movedCodecOf(value) };
  const sender = graph.add({
    kind: "keyBy",
    name,
    inputs: [records],
    key,
    topic: route.topic,
    partitions: move.partitions,
    create: (place) => new MovedSender(place, { ...route, topic: place.topic! }, move),
  });
  const receiver = graph.add({
    kind: "receive",
    inputs: [],
    remote: sender,
    key,
    topic: route.topic,
    format: {
      value: route.codec.name,
      moves: move.topic,
      ...(move.hash === "crc32" && { hash: move.hash }),
      ...(move.allBranches && { allBranches: move.allBranches }),
      ...(move.restoresKeys === true && { sourceKeys: true }),
    },
    create: (place) => new MovedReceiver(place, value),
  });
  const all = needsGate(declared, move.topic)
    ? graph.add({
        kind: "merge",
        name,
        suffix: "-gate",
        inputs: [receiver],
        key,
        gate: { isTable: isTableSource(declared, move.topic), value },
        inputCodecs: [rowCodecOfSource(value)],
        create: (place) => new Operator(place),
      })
    : receiver;
  if (!hasTombstones || readers.every(takesTombstones)) return () => all;
  const values = graph.add({
    kind: "filter",
    inputs: [all],
    key,
    create: (place) => new Filter(place, (found) => found !== null),
  });
  return (reader) => (takesTombstones(reader) ? all : values);
}
