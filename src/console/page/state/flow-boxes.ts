import type { FlowSample } from "../../shared/api.ts";
import * as format from "./format.ts";

export type BoxKind = "producer" | "topic" | "group";

export interface Box {
  readonly id: string;
  readonly kind: BoxKind;
  readonly title: string;
  readonly sub: string;
  readonly isStuck: boolean;
}

/** The ids of what moves: everything with traffic, and groups whose members have records to read, with their topics. */
export function movingIds({ edges, topics, groups }: FlowSample): ReadonlySet<string> {
  const moving = new Set<string>();
  for (const { id, inRecords } of topics) if (inRecords > 0) moving.add(id);
  for (const { id, lag = 0, members = 0 } of groups) if (lag > 0 && members > 0) moving.add(id);
  const late = new Set(moving);
  for (const { from, to, records } of edges) {
    if (records > 0) moving.add(from).add(to);
    else if (to.startsWith("group:") && late.has(to)) moving.add(from);
  }
  return moving;
}

/** The sample with only these producers, topics and groups. */
export function onlyWith(sample: FlowSample, ids: ReadonlySet<string>): FlowSample {
  const isWanted = ({ id }: { readonly id: string }): boolean => ids.has(id);
  const producers = sample.producers.filter(isWanted);
  const topics = sample.topics.filter(isWanted);
  const groups = sample.groups.filter(isWanted);
  return {
    ...sample,
    totals: { producers: producers.length, topics: topics.length, groups: groups.length },
    producers,
    topics,
    groups,
    edges: sample.edges.filter(({ from, to }) => ids.has(from) && ids.has(to)),
  };
}

/**
 * The boxes of the three columns. Topics in `first` come first, then they are sorted by name; producers and groups are
 * sorted by the topics that they are connected with. The order does not depend on rates, so boxes do not move while
 * figures change.
 */
export function boxesOf(
  sample: FlowSample,
  first: ReadonlySet<string>,
  isStuck: (group: string) => boolean,
): readonly [producers: Box[], topics: Box[], groups: Box[]] {
  const shownTopics = [...sample.topics]
    .sort((a, b) => Number(first.has(b.id)) - Number(first.has(a.id)) || (a.name < b.name ? -1 : 1))
    .map(({ id, name, inRecords, skew }): Box => ({
      id,
      kind: "topic",
      title: name,
      sub: `${format.rate(inRecords)}/s${skew > 2 ? ` · uneven ×${skew.toFixed(1)}` : ""}`,
      isStuck: false,
    }));
  const rows = new Map(shownTopics.map(({ id }, index) => [id, index]));
  const producers = sample.producers.map(({ id, clientId, host, software }): Box => ({
    id,
    kind: "producer",
    title: clientId === "" ? "(no client id)" : clientId,
    sub: software === undefined ? host : `${software} · ${host}`,
    isStuck: false,
  }));
  const groups = sample.groups.map(({ id, name, state, members = 0, lag }): Box => ({
    id,
    kind: "group",
    title: name,
    sub: `lag ${lag === undefined ? "unknown" : format.short(lag)} · ${members === 0 ? state.toLowerCase() : format.plural(members, "member")}`,
    isStuck: members > 0 && isStuck(name),
  }));
  return [besideTopics(producers, sample, rows), shownTopics, besideTopics(groups, sample, rows)];
}

/** Sorts boxes by the average row of the topics that they are connected with. */
function besideTopics(
  boxes: readonly Box[],
  { edges }: FlowSample,
  rows: ReadonlyMap<string, number>,
): Box[] {
  const sums = new Map<string, { sum: number; count: number }>();
  for (const { from, to } of edges) {
    const row = rows.get(from) ?? rows.get(to);
    if (row === undefined) continue;
    const id = rows.has(from) ? to : from;
    const { sum, count } = sums.get(id) ?? { sum: 0, count: 0 };
    sums.set(id, { sum: sum + row, count: count + 1 });
  }
  const middle = ({ id }: Box): number => {
    const { sum, count } = sums.get(id) ?? { sum: rows.size, count: 1 };
    return sum / count;
  };
  return [...boxes].sort((a, b) => middle(a) - middle(b) || (a.title < b.title ? -1 : 1));
}

/** The ids of all boxes connected with the chosen one, directly or through a topic. */
export function connectedWith({ edges }: FlowSample, chosen: string): ReadonlySet<string> {
  const connected = new Set([chosen]);
  const walk = (id: string, forwards: boolean): void => {
    for (const edge of edges) {
      const [here, there] = forwards ? [edge.from, edge.to] : [edge.to, edge.from];
      if (here !== id || connected.has(there)) continue;
      connected.add(there);
      walk(there, forwards);
    }
  };
  walk(chosen, true);
  walk(chosen, false);
  return connected;
}
