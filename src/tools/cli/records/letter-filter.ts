import { isReplayed } from "../../changes/copies/dead-letter-return.ts";
import { causeId } from "../../changes/input/dead-letters.ts";
import type { RecordChoice } from "./record-choice.ts";

/** The rules of `replay` for dead letters. */
export function letterChoice({ cause, target }: Parameters<typeof isReplayed>[1]): RecordChoice {
  const rules = { cause: cause === undefined ? undefined : causeId(cause, "--cause"), target };
  return { matches: (record) => isReplayed(record, rules) };
}
