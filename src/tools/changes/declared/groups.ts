import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { BadRequest, fields, listOf, object, optional, text, whole } from "../input/checks.ts";
import { parsePartitions, topicChoice, type TopicChoice } from "../input/partitions.ts";
import { position, type Position } from "../input/position.ts";
import { answer, argument, declare, flag, literal } from "./declaration.ts";

const OFFSET_MAX = Number.MAX_SAFE_INTEGER;
const offset = whole(0, OFFSET_MAX);
const shift = whole(-OFFSET_MAX, OFFSET_MAX);

export type Target =
  | Position
  | { readonly kind: "current" }
  | { readonly kind: "shift"; readonly count: number };

/** A target for some partitions. */
export interface Seek extends TopicChoice {
  readonly to: Target;
}

export interface OffsetRow extends TopicPartition {
  readonly before?: number;
  readonly after: number;
  readonly endOffset: number;
}

export interface Reset {
  readonly name: string;
  readonly to?: Target | readonly Seek[] | undefined;
  readonly shift?: number | undefined;
  readonly topics?: readonly TopicChoice[] | undefined;
}

export const resetOffsets = declare({
  route: "POST /api/groups/:name/offsets",
  command: "group reset",
  input: {
    name: argument(text),
    to: flag(optional(targetOrSeeks), {
      name: "to",
      takes: "position",
      about:
        "earliest, latest, current, an offset, -10 (ten before the end), a time such as 2026-01-31T12:00, or 15m (ago)",
      completes: ["earliest", "latest", "current"],
    }),
    shift: flag(optional(shift), {
      name: "shift",
      takes: "count",
      about: "move by this many offsets; negative is back",
    }),
    topics: flag(optional(listOf(topicChoice)), {
      name: "topic",
      short: "t",
      takes: "topic[:partition,…]",
      about: "only this topic, or these partitions of it",
      completes: "topics",
      repeatable: true,
    }),
  },
  answer: answer<{ readonly rows: readonly OffsetRow[] }>(),
  program({ name, to, shift: count, topics: choices }) {
    const topics = choices?.map(({ topic }) => topic);
    if (count !== undefined) return shiftProgram(name, count, topics);
    if (to === undefined || !("kind" in to)) return undefined;
    const place = to.kind === "time" ? { time: to.timeMs } : to.kind;
    const values = [name, place, ...(topics === undefined ? [] : [{ topics }])];
    return `console.log(await kafka.admin.resetGroupOffsets(${values.map(literal).join(", ")}));`;
  },
});

/** A reset with a target for each partition. */
export const seekOffsets = declare({
  route: resetOffsets.route,
  command: "group seek",
  input: { name: argument(text), to: argument(listOf(seek)) },
  answer: resetOffsets.answer,
  program({ name, to: seeks }) {
    const rows = seeks.flatMap(({ topic, partitions = [], to }) =>
      to.kind === "offset"
        ? partitions.map((partition) => `  ${literal({ topic, partition, offset: to.offset })},\n`)
        : [],
    );
    return `console.log(await kafka.admin.alterGroupOffsets(${literal(name)}, [\n${rows.join("")}]));`;
  },
});

export const deleteGroup = declare({
  route: "DELETE /api/groups/:name",
  command: "group delete",
  input: { name: argument(text) },
  program: ({ name }) => `await kafka.admin.deleteGroup(${literal(name)});`,
});

export function seekText({ topic, partition }: TopicPartition, to: number | string): string {
  return `${topic}:${partition}=${to}`;
}

/** Checks `orders:0=120`. */
function seek(value: unknown, what: string): Seek {
  const given = text(value, what);
  const [, partitions, to] = /^(.+:[\d,-]+)=(.+)$/.exec(given) ?? [];
  if (partitions !== undefined)
    return { ...parsePartitions(partitions), to: target(to, partitions) };
  throw new BadRequest(
    `"${given}" has no position`,
    "Write topic:partition=position, such as orders:0=120.",
  );
}

function target(value: unknown, what: string): Target {
  return value === "current" ? { kind: "current" } : position(value, what);
}

/** Besides the words of the commands, scripts send `{ timeMs }`, `{ shift }` and `{ offsets }`. */
function targetOrSeeks(value: unknown, what: string): Target | readonly Seek[] {
  if (typeof value !== "object") return target(value, what);
  if (Array.isArray(value)) return listOf(seek)(value, what);
  const given = object(value, what);
  if ("timeMs" in given) return { kind: "time", timeMs: offset(given.timeMs, '"timeMs"') };
  if ("shift" in given) return { kind: "shift", count: shift(given.shift, '"shift"') };
  return listOf(fields({ topic: text, partition: whole(0), offset }))(
    given.offsets,
    '"offsets"',
  ).map((one) => seek(seekText(one, one.offset), what));
}

function shiftProgram(group: string, count: number, topics?: readonly string[]): string {
  const isMoved =
    topics === undefined
      ? '(one) => !("isDeadLetterTopic" in one)'
      : `({ topic }) => ${literal(topics)}.includes(topic)`;
  return `const offsets = (await kafka.admin.groupOffsets(${literal(group)}))
  .filter(${isMoved})
  .map(({ topic, partition, offset }) => ({ topic, partition, offset: Math.max(0, offset + ${count}) }));
console.log(await kafka.admin.alterGroupOffsets(${literal(group)}, offsets));`;
}
