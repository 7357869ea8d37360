import type { JSX } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import type { MessagePage } from "../../../shared/message-api.ts";
import type { CountAnswer } from "../../../shared/question-api.ts";
import { useAnswer } from "../../state/answer.ts";
import { apiPath, useGet } from "../../state/api.ts";
import { fieldPaths } from "../../state/field-paths.ts";
import * as format from "../../state/format.ts";
import { choiceOf, rangeText, type Wanted } from "../../state/message-pages.ts";
import { setQuery } from "../../state/router.ts";
import { Button } from "../common/button.tsx";
import { Field } from "../common/field.tsx";
import { Card } from "../common/page.tsx";
import { Table } from "../common/table.tsx";
import { CountChart, seriesColor } from "./count-chart.tsx";
import { AnswerState, Notes } from "./search-state.tsx";

const OFFERED_MAX = 60;
const HOUR_MS = 3_600_000;

/** Counts the records that the controls above it choose. */
export function RecordCount({
  topic,
  wanted,
  times,
}: {
  topic: string;
  wanted: Wanted;
  times: number;
}): JSX.Element {
  const { by, sum } = wanted;
  const path = apiPath(["topics", topic, "count"], { ...choiceOf(wanted), by, sum });
  const asking = useAnswer<CountAnswer>(path, times);
  return (
    <Card flush>
      <CountForm topic={topic} wanted={wanted} onSubmit={asking.again} />
      <Notes
        notes={
          wanted.filter === ""
            ? []
            : ["The count does not use the JavaScript filter. Write the condition under Where."]
        }
      />
      <AnswerState asking={asking} />
      {asking.answer && <Counted answer={asking.answer} wanted={wanted} />}
    </Card>
  );
}

function CountForm({
  topic,
  wanted,
  onSubmit,
}: {
  topic: string;
  wanted: Wanted;
  onSubmit: () => void;
}): JSX.Element {
  const [by, setBy] = useState(wanted.by);
  const [sum, setSum] = useState(wanted.sum);
  useLayoutEffect(() => setBy(wanted.by), [wanted.by]);
  useLayoutEffect(() => setSum(wanted.sum), [wanted.sum]);
  const newest = useGet<MessagePage>(apiPath(["topics", topic, "messages"])).state.value.value;
  const offered = [...fieldPaths(newest?.messages ?? [], OFFERED_MAX), "key", "partition"];
  const submit = (event: Event): void => {
    event.preventDefault();
    setQuery({ by, sum }, false);
    onSubmit();
  };
  const lastHour = (): void =>
    setQuery({ by, sum, from: `time:${Date.now() - HOUR_MS}`, to: "" }, false);
  const input = { class: "mono", list: "count-fields", spellcheck: false };
  return (
    <div class="card-head count-tools">
      <form class="row" onSubmit={submit} aria-label="Count">
        <Field {...input} label="Count by" placeholder="value.region" value={by} onInput={setBy} />
        <Field {...input} label="Add up" placeholder="value.total" value={sum} onInput={setSum} />
        <datalist id="count-fields">
          {offered.map((field) => (
            <option key={field} value={field} />
          ))}
        </datalist>
        <Button type="submit" kind="primary">
          Count
        </Button>
        <Button onClick={lastHour}>Last hour</Button>
      </form>
      <Button onClick={() => setQuery({ count: "", by: "", sum: "" }, false)}>
        Show the records
      </Button>
    </div>
  );
}

function Counted({ answer, wanted }: { answer: CountAnswer; wanted: Wanted }): JSX.Element {
  const { count, sum, rows } = answer;
  return (
    <>
      <div class="card-body page">
        <p role="status" class="answer-summary">
          <strong>{format.plural(count, "record")}</strong> {rangeText(wanted)}.
          {sum === undefined ? "" : ` The sum of ${wanted.sum} is ${format.decimal(sum)}.`}
        </p>
        <CountChart answer={answer} what={sum === undefined ? "Records" : `Sum of ${wanted.sum}`} />
      </div>
      {wanted.by === "" || rows.length === 0 ? null : (
        <Table
          label="Counts"
          class="counts"
          rows={rows.map((row, index) => ({ ...row, index }))}
          columns={[
            {
              title: wanted.by,
              class: "mono",
              cell: ({ value, index, isPartial }) => (
                <>
                  {answer.series ? null : (
                    <span class="swatch" style={{ background: seriesColor(index) }} />
                  )}
                  {value || <em class="muted">{value === null ? "missing or null" : "empty"}</em>}
                  {isPartial && (
                    <>
                      {" "}
                      <span class="badge warn">partial</span>
                    </>
                  )}
                </>
              ),
            },
            { title: "Records", class: "num", cell: (row) => format.count(row.count) },
            sum !== undefined && {
              title: "Sum",
              class: "num",
              cell: (row) => format.decimal(row.sum ?? ""),
            },
          ]}
        />
      )}
    </>
  );
}
