/** `POST /api/topics/:name/replay` responds with `WriteProgress`, and its dry run with {@link ReplayPlan}. */
import {
  boolean,
  fields,
  listOf,
  numberIn,
  object,
  oneOf,
  optional,
  text,
  whole,
} from "../../changes/input/checks.ts";
import { causeId } from "../../changes/input/dead-letters.ts";
import type { WriteProgress } from "./message-api.ts";

const count = whole(0, Number.MAX_SAFE_INTEGER);

function place<Open extends string>(open: Open) {
  return (value: unknown, what: string): Open | { offset: number } | { timeMs: number } => {
    if (typeof value === "string") return oneOf(open)(value, what);
    const { offset, timeMs } = object(value, what);
    if (offset === undefined) return { timeMs: count(timeMs, `"timeMs" of ${what}`) };
    return { offset: count(offset, `"offset" of ${what}`) };
  };
}

export type ReplayRequest = ReturnType<typeof replayRequest>;
export const replayRequest = fields({
  target: text,
  from: place("earliest"),
  to: place("end"),
  partition: optional(whole(0)),
  /** Those of the search bar. `uncommitted` and `filter` are refused. */
  conditions: optional(listOf(fields({ name: text, value: text }))),
  /** Only these offsets of the range, such as `0:5-9,1:17`. */
  offsets: optional(text),
  /** Only the dead letters with this cause. */
  cause: optional(causeId),
  /** By default, a record keeps its partition if the target has one with this number. */
  keepPartitions: optional(boolean),
  newTimestamps: optional(boolean),
  perSecond: optional((value) => numberIn(value, 1, 1_000_000, "The rate")),
});

/** The records that the confirmation of this plan copies. */
export interface ReplayPlan extends Pick<WriteProgress, "total" | "isEstimate" | "warnings"> {
  readonly offsets: string;
  readonly topicId: string | null | undefined;
}
