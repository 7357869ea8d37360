/** The three views of a selection. */
import type { ComponentChildren, JSX } from "preact";
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { absenceNote } from "../../../../selection/field.ts";
import type { Problem } from "../../../shared/api.ts";
import { chipsOf, NOT_APPLIED } from "../../../shared/conditions.ts";
import type { MessageRow } from "../../../shared/message-api.ts";
import type { SearchAnswer } from "../../../shared/search-api.ts";
import { useAnswer, type Asking } from "../../state/answer.ts";
import { apiPath } from "../../state/api.ts";
import { undecidedNotes } from "../../state/filter.ts";
import * as format from "../../state/format.ts";
import { isNarrow } from "../../state/narrow.ts";
import { useHistogram } from "../../state/use-histogram.ts";
import { usePages, type Paged } from "../../state/use-pages.ts";
import { useTail } from "../../state/use-tail.ts";
import {
  columnsOf,
  isAbout,
  isNarrowed,
  isNewestFirst,
  pairsOf,
  startOf,
  timeIn,
  valuesOf,
  withoutFilters,
  type Selected,
  type Wanted,
} from "../../state/wanted.ts";
import { Button } from "../common/button.tsx";
import { Icon } from "../common/icons.tsx";
import { ProblemNotice } from "../common/page.tsx";
import { ColumnsButton } from "./columns.tsx";
import { DownloadOrReplay } from "./download.tsx";
import { HistogramChart } from "./histogram.tsx";
import { MessageList, Pager } from "./message-list.tsx";
import { NoMessages } from "./no-messages.tsx";
import { Counted, CountForm } from "./record-count.tsx";
import { SearchFigures, SearchLine } from "./search-line.tsx";

export interface ViewProps extends Selected {
  /** Another number repeats the search. */
  times: number;
  /** The fields that the records are known to have. */
  fields: readonly string[];
  onRepeat: () => void;
  onProduce: () => void;
  /** The search bar completes from the rows, and marks a condition that the server has refused. */
  onRows: (rows: readonly MessageRow[]) => void;
  onProblem: (problem: Problem | undefined) => void;
}

export function RecordsView(props: ViewProps): JSX.Element {
  const { topic, wanted, times } = props;
  const paged = usePages(topic, wanted, times);
  // The server cannot count what JavaScript selects.
  const isCounted = isNarrowed(wanted) && valuesOf(wanted, "filter").length === 0;
  const { search, chart, chartButton } = useSearch(props, isCounted ? {} : undefined);
  const { shown, isBusy, isStopped } = paged;
  const isNewest = isNewestFirst(wanted);
  const rows = useMemo(
    () => (isNewest ? shown.messages.toReversed() : shown.messages),
    [shown.messages],
  );
  const problem = paged.problem ?? search.problem;
  useReport(props, problem, rows);
  const isCounting = isCounted && search.share !== undefined;
  const share = isCounting
    ? search.share
    : isBusy && isNarrowed(wanted)
      ? shown.progress
      : undefined;
  const onStop = (): void => [paged, search].forEach(({ stop }) => stop());
  const found = search.answer ?? search.found;
  const pageNotes = paged.isStale
    ? []
    : [shown.heldBack ?? [], shown.notes, undecidedNotes(shown.undecided)].flat();
  const stopNotes = isStopped ? ["The search was stopped before its end."] : [];
  return (
    <>
      <Tools>
        {chartButton}
        <ColumnsButton topic={topic} wanted={wanted} rows={rows} />
        <DownloadOrReplay {...props} />
      </Tools>
      {chart}
      <SearchLine
        wanted={wanted}
        isBusy={isBusy || isCounting}
        progress={share === undefined ? undefined : { share, onStop }}
        leftOut={found?.leftOut}
        notes={[...stopNotes, ...(found?.notes ?? pageNotes)]}
      >
        {isCounted ? (
          <SearchFigures search={search} wanted={wanted} />
        ) : (
          <ListFigures paged={paged} wanted={wanted} />
        )}
      </SearchLine>
      <Trouble problem={problem} wanted={wanted} />
      <MessageList {...props} rows={rows} columns={shown.columns} isStale={paged.isStale} />
      {rows.length === 0 && !isBusy && !isStopped && problem === undefined && (
        <NoMessages {...props} older={shown.older} />
      )}
      <Pager paged={paged} isNewestFirst={isNewest} />
    </>
  );
}

/** The figures of a list that no count runs behind. */
function ListFigures({ paged, wanted }: { paged: Paged; wanted: Wanted }): JSX.Element {
  const { shown, isBusy, isStale, problem } = paged;
  if (isStale) return <strong>… records</strong>;
  if (problem !== undefined) return <strong>The records could not be read.</strong>;
  const direction = isNewestFirst(wanted) ? "older" : "newer";
  const hasMore = shown[direction] !== undefined;
  const committed = valuesOf(wanted, "uncommitted").length === 0 ? "committed " : "";
  const { length } = shown.messages;
  if (!isNarrowed(wanted)) {
    return (
      <>
        <strong>{format.plural(length, `${committed}record`)}</strong>
        {length > 1 && `, the ${isNewestFirst(wanted) ? "newest" : "oldest"} first`}.
        {hasMore && ` There are ${direction} ones.`}
      </>
    );
  }
  return (
    <>
      <strong>
        {format.plural(length, "record matches", "records match")}
        {hasMore || isBusy || paged.isStopped ? " so far" : ""}.
      </strong>{" "}
      Searched {format.plural(shown.scanned, `${committed}record`)}.
      {hasMore && !isBusy && ` There may be more in ${direction} records.`}
    </>
  );
}

export function CountView(props: ViewProps): JSX.Element {
  const { by, sum, conditions } = props.wanted;
  const { search, chart, chartButton } = useSearch(props, { by, sum });
  const { answer, problem, share, stop } = search;
  // A sum may take the current rows by default, and its links and downloads must have the same ones.
  const rows = answer?.isCurrent === true ? [{ name: "rows", value: "current" } as const] : [];
  const wanted = { ...props.wanted, conditions: chipsOf([...conditions, ...rows]) };
  const found = answer ?? search.found;
  useReport(props, problem);
  return (
    <>
      <Tools>
        <CountForm {...props} />
        <div class="row">
          {chartButton}
          <DownloadOrReplay {...props} wanted={{ ...wanted, conditions: withoutFilters(wanted) }} />
        </div>
      </Tools>
      {chart}
      <SearchLine
        wanted={wanted}
        isBusy={share !== undefined}
        progress={share === undefined ? undefined : { share, onStop: stop }}
        leftOut={found?.leftOut}
        notes={found?.notes ?? []}
      >
        <SearchFigures search={search} wanted={wanted} />
        {answer?.sum !== undefined && !answer.notes.includes(absenceNote(wanted.sum.trim())) && (
          <strong>
            {" "}
            The sum of {wanted.sum} is {format.decimal(answer.sum)}.
          </strong>
        )}
      </SearchLine>
      <Trouble problem={problem} wanted={wanted} />
      {answer?.count === 0 ? (
        <NoMessages
          {...props}
          wanted={{ ...wanted, conditions: withoutFilters(wanted) }}
          older={undefined}
        />
      ) : (
        answer && <Counted answer={answer} wanted={wanted} />
      )}
    </>
  );
}

export function LiveView(props: ViewProps): JSX.Element {
  const { topic, wanted } = props;
  const [isPaused, setPaused] = useState(false);
  const { rows, notes, status, problem, offsets } = useTail(topic, wanted, isPaused);
  const conditions = wanted.conditions.filter(({ name }) => !NOT_APPLIED.live[name]);

  useReport(props, problem, rows);
  return (
    <>
      <Tools>
        <Button aria-pressed={isPaused} onClick={() => setPaused(!isPaused)}>
          <Icon name="pause" size={16} /> <span class="wide-label">Pause</span>
        </Button>
        <ColumnsButton topic={topic} wanted={wanted} rows={rows} />
        {offsets && (
          <DownloadOrReplay
            {...props}
            wanted={{ ...wanted, conditions, from: "newest", to: "", offsets }}
          />
        )}
      </Tools>{" "}
      <SearchLine wanted={wanted} notes={notes}>
        {status}
      </SearchLine>
      <MessageList {...props} rows={rows} columns={columnsOf(wanted)} />
      {rows.length === 0 && problem === undefined && <NoMessages {...props} older={undefined} />}
    </>
  );
}

function Tools({ children }: { children: ComponentChildren }): JSX.Element {
  return <div class="row view-tools">{children}</div>;
}

/** The search bar shows a problem with one of its conditions. */
function Trouble({
  problem,
  wanted,
}: {
  problem: Problem | undefined;
  wanted: Wanted;
}): JSX.Element | null {
  if (problem === undefined || wanted.conditions.some((one) => isAbout(problem, one))) return null;
  return <ProblemNotice problem={problem} />;
}

function useReport(
  { onRows, onProblem }: ViewProps,
  problem: Problem | undefined,
  rows?: readonly MessageRow[],
): void {
  useLayoutEffect(() => rows && onRows(rows), [rows]);
  useLayoutEffect(() => onProblem(problem), [problem]);
}

/** The histogram, and the search that fills it. Without `fields` no record is read. */
function useSearch(
  { topic, wanted, times }: ViewProps,
  fields: { readonly by?: string; readonly sum?: string } | undefined,
): {
  readonly search: Asking<SearchAnswer>;
  readonly chart: ComponentChildren;
  readonly chartButton: ComponentChildren;
} {
  const { bars, trouble, isLoading } = useHistogram(topic, wanted, times);
  const { fromMs, stepMs, offsets = [], inBucket, notes = [] } = bars?.histogram ?? {};
  const grid = offsets.length === 0 ? "" : [fromMs, stepMs, offsets.length].join();
  const query = { from: startOf(wanted), to: wanted.to, ...fields, bars: grid };
  const conditions = pairsOf(withoutFilters(wanted));
  // A search that is stopped while it waits for the histogram does not begin afterwards.
  const request = JSON.stringify([{ ...query, bars: "" }, conditions, times]);
  const [dropped, drop] = useState("");
  useLayoutEffect(() => drop(""), [request]);
  const isDue = fields !== undefined && !isLoading && dropped !== request;
  const asking = useAnswer<SearchAnswer>(
    isDue ? apiPath(["topics", topic, "search"], query, conditions) : undefined,
    request,
  );
  const stop = (): void => {
    if (!isDue) drop(request);
    asking.stop();
  };
  const search = { ...asking, stop };
  const found = search.answer ?? search.found;
  const gaps = [
    trouble && `There is no histogram. ${trouble}`,
    inBucket &&
      `The bars lack ${format.plural(inBucket.offsets, "offset")} in the bucket, from before ${format.dateAndTime(inBucket.untilMs)}.`,
    found?.matchesOutside &&
      `The outer bars include ${format.plural(found.matchesOutside, "match", "matches")} from before or after the times of the axis.`,
    ...notes,
  ].filter(Boolean);
  // A phone has its first records on the screen, unless a range of times is chosen.
  const [isChosen, choose] = useState<boolean | undefined>(undefined);
  const isShown =
    !isNarrow.value || (isChosen ?? (timeIn(wanted.from) ?? timeIn(wanted.to)) !== undefined);
  const chartButton = isNarrow.value && (
    <Button
      kind="quiet icon"
      aria-label="Histogram"
      aria-pressed={isShown}
      onClick={() => choose(!isShown)}
    >
      <Icon name="bars" size={16} />
    </Button>
  );
  const chart = isShown && (
    <div class={isLoading ? "histogram-frame stale" : "histogram-frame"}>
      {bars && offsets.length > 0 && (
        <HistogramChart
          bars={bars}
          wanted={wanted}
          found={fields && (found?.bars ?? { matches: [], searched: [] })}
          isComplete={search.answer !== undefined}
        />
      )}
      {gaps.length > 0 && <p class="muted small">{gaps.join(" ")}</p>}
    </div>
  );
  return { search, chart, chartButton };
}
