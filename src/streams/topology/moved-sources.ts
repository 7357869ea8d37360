/** Adds the repartitions that a program needs because of the way in which its sources are partitioned. */
import { MovedReceiver, MovedSender, movedCodecOf } from "../operators/moved-source.ts";
import { WithTombstones } from "../operators/source.ts";
import { Filter } from "../operators/stateless.ts";
import { compile, isKeyed } from "./compile.ts";
import { Graph, upstreamOf, type Step } from "./graph.ts";
import type { Plan, SourceMove } from "./plan.ts";

export function moveName({ topic, isCanonical }: Omit<SourceMove, "partitions">): string {
  return `${topic}.moved${isCanonical ? "-canonical" : ""}`;
}

/** Compiles the declared plan again. Branches without state or lookups still read their source directly. */
export function withMoves(declared: Plan, moves: readonly SourceMove[]): Plan {
  if (moves.length === 0) return declared;
  const graph = new Graph(declared.name);
  const keyed = upstreamOf(declared.steps.filter(isKeyed));
  const copies = new Map<Step, Step>();
  const moved = new Map<Step, (reader: Step) => Step>();
  for (const step of declared.steps) {
    const { inputs, remote, sides } = step;
    const copyOf = (input: Step): Step =>
      (keyed.includes(step) ? moved.get(input)?.(step) : undefined) ?? copies.get(input)!;
    const copy = graph.add({
      ...step,
      inputs: inputs.map(copyOf),
      ...(remote && { remote: copyOf(remote) }),
      ...(sides && { sides: { left: copyOf(sides.left), right: copyOf(sides.right) } }),
    });
    copies.set(step, copy);
    const move = moves.find(({ topic }) => topic === step.topic);
    if (move === undefined || !keyed.includes(step)) continue;
    const readers = keyed.filter((other) => other.inputs.includes(step));
    moved.set(step, addMove(graph, copy, move, readers));
  }
  return compile(graph, declared.options, { declared, moves });
}

function takesTombstones({ kind }: Step): boolean {
  return kind === "table" || kind === "updates";
}

/** Returns the step that replaces the source for each of its readers. */
function addMove(
  graph: Graph,
  source: Step,
  move: SourceMove,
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
    create: (place) => new MovedSender(place, { ...route, topic: place.topic! }, move.isCanonical),
  });
  const all = graph.add({
    kind: "receive",
    inputs: [],
    remote: sender,
    key,
    topic: route.topic,
    format: {
      value: route.codec.name,
      moves: move.topic,
      ...(move.hash === "crc32" && { hash: move.hash }),
    },
    create: (place) => new MovedReceiver(place, value),
  });
  if (!hasTombstones || readers.every(takesTombstones)) return () => all;
  const values = graph.add({
    kind: "filter",
    inputs: [all],
    key,
    create: (place) => new Filter(place, (found) => found !== null),
  });
  return (reader) => (takesTombstones(reader) ? all : values);
}
