import type { ComponentChildren, JSX } from "preact";
import type { LeftOut, SearchAnswer } from "../../../shared/search-api.ts";
import type { Asking } from "../../state/answer.ts";
import * as format from "../../state/format.ts";
import { countedLink, hasRange, isCurrent, valuesOf, type Wanted } from "../../state/wanted.ts";
import { Icon } from "../common/icons.tsx";
import { SearchProgress } from "./search-state.tsx";

/** The line above the table: what was found and searched, and what was left out. */
export function SearchLine({
  wanted,
  isBusy = false,
  progress,
  leftOut = [],
  notes,
  children,
}: {
  wanted: Wanted;
  isBusy?: boolean;
  progress?: { readonly share: number; readonly onStop: () => void } | undefined;
  leftOut?: readonly LeftOut[] | undefined;
  notes: readonly string[];
  children: ComponentChildren;
}): JSX.Element {
  return (
    <div class="search-line">
      <p role="status" aria-busy={isBusy}>
        {children}
      </p>
      {progress && <SearchProgress {...progress} />}
      {leftOut.map(({ text, conditions }, at) => (
        <p key={at} class="gap" role="note">
          <Icon name="warning" size={15} />
          <span>
            {text} <a href={countedLink(wanted, conditions)}>Show them</a>
          </span>
        </p>
      ))}
      {[...new Set(notes)].map((note) => (
        <p key={note} class="gap" role="note">
          <Icon name="warning" size={15} />
          <span>{note}</span>
        </p>
      ))}
    </div>
  );
}

/** How many records a search has found, and how many it has read. */
export function SearchFigures({
  search,
  wanted,
}: {
  search: Asking<SearchAnswer>;
  wanted: Wanted;
}): JSX.Element {
  const { answer, share, problem } = search;
  const found = answer ?? search.found;
  const committed = valuesOf(wanted, "uncommitted").length === 0 ? "committed " : "";
  if (problem !== undefined) return <strong>The records could not be counted.</strong>;
  if (found === undefined) {
    return share === undefined ? (
      <strong>The search was stopped before it had a count.</strong>
    ) : (
      <strong>… records match.</strong>
    );
  }
  const noun = isCurrent(wanted) ? "current row" : "record";
  const matches = format.plural(found.count, `${noun} matches`, `${noun}s match`);
  const records = format.plural(found.searched, `${committed}record`);
  if (answer === undefined) {
    const part = `${records}, ${Math.floor(found.share * 100)}% of the ${hasRange(wanted) ? "range" : "topic"}.`;
    return (
      <>
        <strong>{matches} so far.</strong> {share === undefined ? "Stopped after" : "Searched"}{" "}
        {part}
      </>
    );
  }
  // A note may name records that the search could not reach.
  const all = answer.notes.length === 0 && found.searched > 1 ? "all " : "";
  const partitions = valuesOf(wanted, "partition");
  const scope = partitions.length === 0 ? "the topic" : `partition ${partitions.join(", ")}`;
  return (
    <>
      <strong>{matches}.</strong> Searched {all}
      {records} of{" "}
      {hasRange(wanted) ? `the range${partitions.length === 0 ? "" : ` in ${scope}`}` : scope} in{" "}
      {format.milliseconds(Math.max(1, found.tookMs))}.
    </>
  );
}
