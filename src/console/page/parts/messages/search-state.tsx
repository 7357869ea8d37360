import type { JSX } from "preact";
import { Button } from "../common/button.tsx";
import { Meter } from "../common/progress.tsx";

/** How far a search has come, from 0 to 1, and the button that stops it. */
export function SearchProgress({
  share,
  onStop,
}: {
  share: number;
  onStop: () => void;
}): JSX.Element {
  return (
    <div class="search-progress">
      <Meter share={share} label="Progress of the search" />
      <Button kind="small" onClick={onStop}>
        Stop
      </Button>
    </div>
  );
}

/** Says what an answer lacks. */
export function Notes({ notes }: { notes: readonly string[] }): JSX.Element | null {
  if (notes.length === 0) return null;
  return (
    <div class="answer-notes" role="note">
      {notes.map((note) => (
        <p key={note}>{note}</p>
      ))}
    </div>
  );
}
