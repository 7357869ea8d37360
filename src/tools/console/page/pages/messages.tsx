import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { Problem } from "../../shared/api.ts";
import { problemIn } from "../../shared/conditions.ts";
import type { MessagePage, MessageRow } from "../../shared/message-api.ts";
import { Button } from "../parts/common/button.tsx";
import { Icon } from "../parts/common/icons.tsx";
import { useColumnsOf } from "../parts/messages/columns.tsx";
import { RangePicker } from "../parts/messages/range-picker.tsx";
import { SearchBar } from "../parts/messages/search-bar.tsx";
import { CountView, LiveView, RecordsView } from "../parts/messages/views.tsx";
import { apiPath, useGet, useReloadOnChange } from "../state/api.ts";
import { fieldValuesOf } from "../state/completion.ts";
import { route, setQuery } from "../state/router.ts";
import { setRecentRange, wantedOf, type View } from "../state/wanted.ts";

/** Completion knows the fields of values up to this size, and of so many rows of the list. */
const SAMPLE_BYTES = 32 * 1024;
const SAMPLE_ROWS = 100;

const VIEWS = {
  records: { title: "Records", icon: "topics", Content: RecordsView },
  count: { title: "Count", icon: "bars", Content: CountView },
  live: { title: "Live", icon: "play", Content: LiveView },
} as const;

/** The search bar, and below it one view of the records that it selects. */
export function Messages({
  topic,
  partitions,
  written,
  onProduce,
}: {
  topic: string;
  partitions: number;
  /** Incremented after each message produced on this page, to reload the list. */
  written: number;
  onProduce: () => void;
}): JSX.Element {
  useColumnsOf(topic);
  const wanted = wantedOf(route.value.query);
  const [searches, setSearches] = useState(0);
  const [rows, setRows] = useState<readonly MessageRow[]>([]);
  const [problem, setProblem] = useState<Problem | undefined>(undefined);
  const [wasFocused, setFocused] = useState(false);
  const times = written + searches;
  const fields = useFieldValues(topic, rows, wasFocused || wanted.view === "count", times);
  const onRepeat = (): void => {
    const last = route.peek().query.get("last") ?? "";
    if (/^\d+$/.test(last)) setRecentRange(wantedOf(route.peek().query), Number(last), true);
    setQuery({ page: "" });
    setSearches(searches + 1);
  };
  const { Content } = VIEWS[wanted.view];
  return (
    <>
      <SearchBar
        wanted={wanted}
        fields={fields}
        refusal={problem}
        onFocus={() => setFocused(true)}
        onRepeat={onRepeat}
      >
        <RangePicker wanted={wanted} />
        <Button
          kind="quiet icon"
          aria-label="Search again"
          title="Search again"
          disabled={wanted.view === "live"}
          onClick={onRepeat}
        >
          <Icon name="refresh" size={16} />
        </Button>
      </SearchBar>
      <section class="card selected-records">
        <ViewSwitch view={wanted.view} />
        {wanted.conditions.some(problemIn) ? (
          <p class="empty" role="status">
            Nothing was searched. Correct or remove the invalid condition.
          </p>
        ) : (
          <Content
            {...{ topic, partitions, wanted, times, onRepeat, onProduce }}
            fields={[...fields.keys()]}
            onRows={setRows}
            onProblem={setProblem}
          />
        )}
      </section>
    </>
  );
}

function ViewSwitch({ view }: { view: View }): JSX.Element {
  return (
    <div class="view-switch" role="group" aria-label="View">
      {Object.entries(VIEWS).map(([name, { title, icon }]) => (
        <Button
          key={name}
          kind="quiet"
          aria-pressed={name === view}
          onClick={() =>
            setQuery(
              { count: name === "count" ? 1 : "", tail: name === "live" ? 1 : "" },
              name === view,
            )
          }
        >
          <Icon name={icon} size={15} /> {title}
        </Button>
      ))}
    </div>
  );
}

/** The fields of the rows and of the topic's newest records, because a search may have left no rows. */
function useFieldValues(
  topic: string,
  rows: readonly MessageRow[],
  isNeeded: boolean,
  times: number,
) {
  const path = apiPath(["topics", topic, "messages"], { bytes: SAMPLE_BYTES });
  const { value, reload } = useGet<MessagePage>(isNeeded ? path : undefined);
  useReloadOnChange(reload, times);
  const newest = value?.messages;
  return useMemo(
    () => fieldValuesOf(isNeeded ? [...rows.slice(0, SAMPLE_ROWS), ...(newest ?? [])] : []),
    [rows, newest, isNeeded],
  );
}
