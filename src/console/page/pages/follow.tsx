import type { JSX } from "preact";
import type { TrailAnswer, TrailRow } from "../../shared/question-api.ts";
import { AsCode } from "../parts/code/code.tsx";
import { followCommand } from "../parts/code/list-snippets.ts";
import { Button } from "../parts/common/button.tsx";
import { Input } from "../parts/common/field.tsx";
import { Card, Page } from "../parts/common/page.tsx";
import { TimeInput } from "../parts/messages/message-controls.tsx";
import { PayloadLine } from "../parts/messages/payload.tsx";
import { AnswerState } from "../parts/messages/search-state.tsx";
import { useAnswer } from "../state/answer.ts";
import { apiPath } from "../state/api.ts";
import * as format from "../state/format.ts";
import { rangeText, wantedOf } from "../state/message-pages.ts";
import { linkTo, route, setQuery } from "../state/router.ts";

const FOLLOWED = [
  ["", "Key or trace id"],
  ["key", "Only the key"],
  ["trace", "Only the trace id"],
] as const;

const LETTER_KINDS = {
  letter: ["bad", "dead letter"],
  rerun: ["accent", "queued to run again"],
  discard: ["", "discarded"],
  unknown: ["", "entry for a dead letter"],
} as const;

/** The records of all topics that have the key or the trace id of the record in the address. */
export function Follow({ topic }: { topic: string }): JSX.Element {
  const at = route.value.query.get("at") ?? "";
  const [partition = "", offset = ""] = at.split(":");
  const wanted = wantedOf(route.value.query);
  const { from, to, by } = wanted;
  const path = apiPath(["topics", topic, "messages", partition, offset, "trail"], { from, to, by });
  const asking = useAnswer<TrailAnswer>(path);
  const { answer } = asking;
  return (
    <Page
      title="Follow a record"
      crumbs={
        <a href={linkTo(["topics", topic], { at })}>
          Record {offset} of {topic}-{partition}
        </a>
      }
      actions={
        answer && (
          <AsCode of={{ cli: followCommand(answer, wanted, `${topic}-${partition}@${offset}`) }} />
        )
      }
    >
      <div class="row">
        <Input
          aria-label="What to follow"
          options={FOLLOWED}
          value={by}
          onInput={(choice) => setQuery({ by: choice }, false)}
        />
        <label class="row">
          From <TimeInput name="from" label="From" position={from} />
        </label>
        <label class="row">
          Before <TimeInput name="to" label="Before" position={to} />
        </label>
        <Button onClick={() => setQuery({ from: "", to: "" }, false)}>Any time</Button>
        <Button onClick={asking.again}>Refresh</Button>
      </div>
      <Card flush>
        <AnswerState asking={asking} />
        {answer && (
          <div class="card-body page">
            <Summary answer={answer} range={rangeText(wanted)} />
            <ol class="trail" aria-label="Timeline">
              {answer.steps.map((step, index) => (
                <Step
                  key={index}
                  step={step}
                  isStart={step.topic === topic && placeOf(step) === at}
                />
              ))}
            </ol>
          </div>
        )}
      </Card>
    </Page>
  );
}

function Summary({ answer, range }: { answer: TrailAnswer; range: string }): JSX.Element {
  const { key, traceId, steps, topics } = answer;
  const tookMs = steps.reduce((sum, { afterMs = 0 }) => sum + afterMs, 0);
  return (
    <div role="status" class="answer-summary">
      <p>
        <strong>{format.plural(steps.length, "record")}</strong>
        {steps.length > 1 ? ` within ${gapText(tookMs)}` : ""}. The search read the committed
        records of <span title={topics.join(", ")}>{format.plural(topics.length, "topic")}</span>{" "}
        {range}.
      </p>
      <dl class="trail-marks">
        {key && (
          <>
            <dt>Key</dt>
            <dd>
              <PayloadLine payload={key} />
            </dd>
          </>
        )}
        {traceId && (
          <>
            <dt>Trace id</dt>
            <dd class="mono">{traceId}</dd>
          </>
        )}
      </dl>
    </div>
  );
}

function Step({ step, isStart }: { step: TrailRow; isStart: boolean }): JSX.Element {
  const { topic, record, afterMs, letter, waitingGroups } = step;
  return (
    <li class={letter?.kind === "letter" ? "failed" : ""}>
      <div class="row">
        <a href={linkTo(["topics", topic], { at: placeOf(step) })}>
          <strong>{topic}</strong>
        </a>
        <span class="muted num" title={format.fullTime(record.timestamp)}>
          {format.time(record.timestamp)}
        </span>
        {afterMs === undefined ? null : <span class="num">+{gapText(afterMs)}</span>}
        {isStart ? <span class="badge accent">this record</span> : null}
        {step.foundBy === "trace" ? <span class="badge">same trace</span> : null}
        {letter && (
          <span class={`badge ${LETTER_KINDS[letter.kind][0]}`}>
            {LETTER_KINDS[letter.kind][1]}
          </span>
        )}
      </div>
      {step.foundBy === "trace" && record.key.kind !== "null" ? (
        <dl class="trail-marks">
          <dt>Key</dt>
          <dd>
            <PayloadLine payload={record.key} />
          </dd>
        </dl>
      ) : null}
      <div>
        <PayloadLine payload={record.value} isValue />
      </div>
      {letter?.group === undefined ? null : (
        <p>
          {letter.kind === "letter" ? "It failed in" : "For"} group{" "}
          <GroupLink name={letter.group} />.
        </p>
      )}
      {letter?.kind === "letter" ? <p>{letter.error}</p> : null}
      {waitingGroups.length === 0 ? null : (
        <p class="row" title="These groups have not committed an offset beyond the record.">
          <span class="badge warn">not reached by</span>
          {waitingGroups.map((name) => (
            <GroupLink key={name} name={name} />
          ))}
        </p>
      )}
    </li>
  );
}

function GroupLink({ name }: { name: string }): JSX.Element {
  return (
    <a class="in-text" href={linkTo(["groups", name])}>
      {name}
    </a>
  );
}

function gapText(ms: number): string {
  return ms < 60_000 ? format.milliseconds(ms) : format.duration(ms);
}

function placeOf({ record }: TrailRow): string {
  return `${record.partition}:${record.offset}`;
}
