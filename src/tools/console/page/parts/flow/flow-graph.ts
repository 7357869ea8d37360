import type { FlowClient, FlowGroup, FlowSample } from "../../../shared/flow-api.ts";
import * as format from "../../state/format.ts";
import { isUpperBound, type Counted, type CountedFigure } from "../../../shared/upper-bounds.ts";

/** A topic or a service. A service is a group with its producers, or the producers of a client id. */
export interface Box {
  readonly id: string;
  readonly kind: "producer" | "topic" | "group";
  readonly name: string;
  readonly figure: string;
  readonly warning?: string | undefined;
  readonly producers: readonly FlowClient[];
}

export type Line = FlowSample["edges"][number];

export interface FlowGraph {
  readonly boxes: readonly Box[];
  readonly lines: readonly Line[];
}

/** A topic is uneven if its busiest partition gets more than this multiple of the mean. */
const SKEW_MAX = 2;
const KAFKA_STREAMS_SUFFIX =
  /-(?:changelog|repartition|subscription-(?:registration|response)-topic)$/;

/** Whether a topic is named like the internal topics of the Kafka Streams program `group`. */
export function isKafkaStreamsTopic(topic: string, group: string): boolean {
  return topic.startsWith(`${group}-`) && KAFKA_STREAMS_SUFFIX.test(topic);
}

/** Makes one box of each service. The order does not depend on rates, so that boxes stay in place. */
export function buildGraph(sample: FlowSample): FlowGraph {
  const topics = sample.topics
    .filter((topic) => !isPrivateTopic(topic, sample))
    .map(({ id, name, inRecords, skew, ...row }): Box => ({
      id,
      kind: "topic",
      name,
      figure: `${boundSign(row, "inRecords")}${rateText(inRecords)}`,
      warning: skew > SKEW_MAX ? `uneven ×${skew.toFixed(1)}` : undefined,
      producers: [],
    }));
  const boxes = new Map([...topics, ...sample.groups.map(groupBox)].map((box) => [box.id, box]));
  const edges = sample.edges.filter(({ to }) => boxes.has(to));
  const services = new Map<string, string>();
  for (const producer of sample.producers) {
    const { id, clientId, group } = producer;
    const box =
      (group === undefined ? undefined : boxes.get(`group:${group}`)) ??
      boxes.get(`producer:${clientId}`) ??
      (edges.some(({ from }) => from === id) ? producerBox(clientId) : undefined);
    if (box === undefined) continue;
    services.set(id, box.id);
    boxes.set(box.id, { ...box, producers: [...box.producers, producer] });
  }
  const lines = sumLines(
    edges.map((edge) => ({ ...edge, from: services.get(edge.from) ?? edge.from })),
  ).filter(({ from }) => boxes.has(from));
  const sorted = [...boxes.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
  return { boxes: sorted.map((box) => withProducerRate(box, lines)), lines };
}

/** An internal topic of Kafka Streams that no other group reads. The server omits those of Moldau. */
function isPrivateTopic(topic: Pick<Box, "id" | "name">, { groups, edges }: FlowSample): boolean {
  return groups.some(
    ({ id, name }) =>
      isKafkaStreamsTopic(topic.name, name) &&
      edges.every(({ from, to }) => from !== topic.id || to === id),
  );
}

function groupBox({ id, name, members, lag, ...row }: FlowGroup): Box {
  const figure = `lag ${boundSign(row, "lag")}${lag === undefined ? "unknown" : format.short(lag)}`;
  const warning = members === 0 ? "no consumer" : undefined;
  return { id, kind: "group", name, figure, warning, producers: [] };
}

function boundSign(row: Counted, figure: CountedFigure): string {
  return isUpperBound(row, figure) ? "≤ " : "";
}

function producerBox(clientId: string): Box {
  const name = clientId === "" ? "(no client id)" : clientId;
  return { id: `producer:${clientId}`, kind: "producer", name, figure: "", producers: [] };
}

function withProducerRate(box: Box, lines: readonly Line[]): Box {
  if (box.kind !== "producer") return box;
  const own = lines.filter(({ from }) => from === box.id);
  return { ...box, figure: rateText(sumOf(own, "records")) };
}

function rateText(rate: number | undefined): string {
  return rate === undefined ? "…" : `${format.rate(rate)}/s`;
}

/** The sum is unknown if one of its parts is. */
function sumOf(lines: readonly Line[], name: "records" | "bytes"): number | undefined {
  const known = lines.flatMap((line) => line[name] ?? []);
  return known.length < lines.length ? undefined : known.reduce((sum, rate) => sum + rate, 0);
}

export function lineKey({ from, to }: Line): string {
  return `${from} ${to}`;
}

/** Adds up the lines of the instances of a service. */
function sumLines(lines: readonly Line[]): Line[] {
  const sums = new Map<string, Line>();
  for (const [key, own] of Map.groupBy(lines, lineKey)) {
    const { from, to, upperBounds } = own.at(-1)!;
    const [records, bytes] = [sumOf(own, "records"), sumOf(own, "bytes")];
    sums.set(key, {
      from,
      to,
      ...(upperBounds && { upperBounds }),
      ...(records === undefined ? {} : { records }),
      ...(bytes === undefined ? {} : { bytes }),
    });
  }
  return [...sums].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, line]) => line);
}

/** The boxes with traffic or lag, the groups in trouble, and all groups of topics with traffic, even stopped ones. */
export function activeIds({ topics, groups }: FlowSample, { lines }: FlowGraph): Set<string> {
  const busy = new Set<string>();
  for (const { id, inRecords = 0 } of topics) if (inRecords > 0) busy.add(id);
  for (const { id, lag = 0, members = 0, isInTrouble } of groups)
    if (isInTrouble || (lag > 0 && members > 0)) busy.add(id);
  const active = new Set(busy);
  for (const { from, to, records = 0 } of lines)
    if (records > 0 || busy.has(to) || busy.has(from)) active.add(from).add(to);
  return active;
}

export function subgraph({ boxes, lines }: FlowGraph, ids: ReadonlySet<string>): FlowGraph {
  return {
    boxes: boxes.filter(({ id }) => ids.has(id)),
    lines: lines.filter(({ from, to }) => ids.has(from) && ids.has(to)),
  };
}

/** The ids of a box and of all boxes upstream and downstream of it. */
export function connectedIds({ lines }: FlowGraph, id: string): ReadonlySet<string> {
  return new Set([...reachableIds(lines, id), ...reachableIds(lines.map(reverse), id)]);
}

/** Splits a graph into the parts that no line connects. The largest part is the first. */
export function splitGraph(graph: FlowGraph): FlowGraph[] {
  const undirected = [...graph.lines, ...graph.lines.map(reverse)];
  const parts: ReadonlySet<string>[] = [];
  for (const { id } of graph.boxes) {
    if (!parts.some((part) => part.has(id))) parts.push(reachableIds(undirected, id));
  }
  return parts.sort((a, b) => b.size - a.size).map((ids) => subgraph(graph, ids));
}

function reverse(line: Line): Line {
  return { ...line, from: line.to, to: line.from };
}

function reachableIds(lines: readonly Line[], start: string): ReadonlySet<string> {
  const reached = new Set([start]);
  for (const id of reached) for (const { from, to } of lines) if (from === id) reached.add(to);
  return reached;
}
