import { identifyCause } from "../../../libraries/client/failures/cause-id.ts";
import { readDeadLetter } from "../../../libraries/client/failures/letter-formats.ts";
import { isActionFor } from "../../changes/copies/dead-letter-return.ts";
import { parseCauseId } from "../parsing/dead-letter-choice.ts";
import type { RecordChoice } from "./record-choice.ts";

/**
 * The rules of `replay` for dead letters. With a cause it takes only the letters with that cause that have
 * their record. Without one it takes everything except the requests and markers about the target's records.
 */
export function letterChoice({
  cause,
  target,
}: Readonly<Record<"cause" | "target", string | undefined>>): RecordChoice {
  const id = cause === undefined ? undefined : parseCauseId(cause);
  return {
    matches(record) {
      const letter = readDeadLetter(record);
      return id === undefined
        ? !isActionFor(letter, target)
        : letter?.kind === "letter" && !letter.isShortened && identifyCause(letter).id === id;
    },
  };
}
