import { diffArrays } from "diff";

/** A line of a text or of its new version. */
export interface DiffLine {
  readonly kind: "same" | "added" | "removed";
  readonly text: string;
}

/** The time grows with the square of the changed lines. Beyond this many, the whole text counts as changed. */
const CHANGED_LINES_MAX = 3000;

/** The lines of two texts, with the longest common part kept. */
export function lineDiff(before: string, after: string): readonly DiffLine[] {
  const old = before.split("\n");
  const next = after.split("\n");
  const changes = diffArrays(old, next, { maxEditLength: CHANGED_LINES_MAX });
  if (changes === undefined) return [...linesOf("removed", old), ...linesOf("added", next)];
  return changes.flatMap(({ added, removed, value }) =>
    linesOf(added ? "added" : removed ? "removed" : "same", value),
  );
}

function linesOf(kind: DiffLine["kind"], texts: readonly string[]): readonly DiffLine[] {
  return texts.map((text) => ({ kind, text }));
}
