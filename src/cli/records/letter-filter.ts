import { identifyCause } from "../../client/failures/cause-id.ts";
import { readDeadLetter } from "../../client/failures/letter-formats.ts";
import { isActionFor } from "../../client/producer/copying/dead-letter-return.ts";
import { parseCauseId } from "../parsing/dead-letter-choice.ts";
import type { Matches } from "./reader.ts";

/**
 * Adds the rules of `replay` for dead letters to a filter. With a cause it takes only the letters with that cause that have
 * their record. Without one it takes everything except the requests and markers about the target's records.
 */
export function withLetterFilter(
  matches: Matches | undefined,
  { cause, target }: { readonly cause: string | undefined; readonly target: string | undefined },
): Matches {
  const id = cause === undefined ? undefined : parseCauseId(cause);
  return (record) => {
    const letter = readDeadLetter(record);
    const isWanted =
      id === undefined
        ? !isActionFor(letter, target)
        : letter?.kind === "letter" && !letter.isShortened && identifyCause(letter).id === id;
    return isWanted && (matches?.(record) ?? true);
  };
}
