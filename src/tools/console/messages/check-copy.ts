import { BadRequest } from "../../changes/input/checks.ts";
import type { Masks } from "./masks.ts";

/** Refuses a replay or a restore into a topic that would show the hidden fields of the source. */
export function checkCopyStaysHidden(
  masks: Masks | undefined,
  { source, target }: { readonly source: string; readonly target: string },
): void {
  const hidden = masks?.shownBy(source, target);
  if (hidden === undefined) return;
  throw new BadRequest(
    `The console hides ${hidden}, which a copy in ${target} would show.`,
    "Choose a target topic in which it is hidden too.",
  );
}
