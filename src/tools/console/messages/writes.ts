/** What the requests that write records have in common. */
import { withFailedRecord, type Written } from "../../changes/copies/topic-writer.ts";
import { spansText, type Place } from "../../selection/offset-spans.ts";
import { problemOf } from "../http/problem.ts";
import type { WriteProgress } from "../shared/message-api.ts";
import { warned } from "../shared/warned.ts";

/** Rejects only before its first record. */
export type Write = (
  signal: AbortSignal,
  report: (progress: WriteProgress) => void,
) => Promise<WriteResult>;

export interface WriteResult extends Written {
  readonly planned: Pick<WriteProgress, "total" | "isEstimate">;
  /** How a message names a record. */
  readonly nameOf: (place: Place) => string;
  readonly warnings?: readonly string[];
  /** The result names the place of the last record. */
  readonly tellsPlace?: boolean;
}

/** The last event of a write. */
export function lastProgress(result: WriteResult): WriteProgress {
  const { count: copied, failed, isAllSent, error, rest, planned, last, warnings = [] } = result;
  return {
    copied,
    ...(isAllSent ? { total: copied + (failed?.count ?? 0) } : planned),
    done: true,
    ...(error !== undefined && { error: withFailedRecord(result, result.nameOf, textOf(error)) }),
    ...(rest.size > 0 && { rest: spansText(rest) }),
    ...(result.tellsPlace && last && { partition: last.partition, offset: last.offset }),
    ...warned(warnings),
  };
}

export function textOf(error: unknown): string {
  const { message, remedy } = problemOf(error).body;
  return remedy === undefined ? message : `${message.replace(/\.$/, "")}. ${remedy}`;
}
