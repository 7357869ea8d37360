import type { WriteProgress } from "../../../shared/message-api.ts";
import * as format from "../../state/format.ts";
import type { Unfinished } from "../common/long-change.tsx";

export function unfinishedWrite(
  { copied, total, isEstimate, error, rest }: WriteProgress,
  verb: "copied" | "written",
): Unfinished | undefined {
  if ((error ?? rest) === undefined) return undefined;
  const all = `${isEstimate === true ? "at most " : ""}${format.plural(total, "record")}`;
  const count = copied === 0 ? "No record was" : `${format.count(copied)} of ${all}`;
  return { done: `${count} ${verb}.`, error };
}
