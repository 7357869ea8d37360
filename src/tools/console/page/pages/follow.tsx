import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { followedPlaces } from "../../../selection/followed-places.ts";
import type { TrailAnswer, TrailRow } from "../../shared/trail-api.ts";
import { AsCode } from "../parts/code/code.tsx";
import { Button } from "../parts/common/button.tsx";
import { Input } from "../parts/common/field.tsx";
import { Card, Page } from "../parts/common/page.tsx";
import { searches } from "../parts/frame/find-box.tsx";
import { followCommand, type TrailQuery } from "../parts/frame/follow-command.ts";
import { PayloadLine } from "../parts/messages/payload.tsx";
import { AnswerState } from "../parts/messages/search-state.tsx";
import { useAnswer, type Asking } from "../state/answer.ts";
import { apiPath } from "../state/api.ts";
import * as format from "../state/format.ts";
import { cluster, topics as knownTopics } from "../state/live.ts";
import { linkTo, route, setQuery } from "../state/router.ts";
import { timeIn } from "../state/wanted.ts";

const WEEK_MS = 7 * 24 * 3_600_000;
const TOPICS_NAMED_MAX = 8;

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

/** The records of all topics that have the key or the trace id that was typed into the box. */
export function FollowText(): JSX.Element {
  const find = route.value.query.get("find") ?? "";
  if (find.trim() !== "") return <Found find={find} />;
  return (
    <Page title="Timeline">
      <p>Type a key or a trace id into the box, to see its records in all topics.</p>
    </Page>
  );
}

function Found({ find }: { find: string }): JSX.Element {
  const query = trailQuery();
  const asking = useAnswer<TrailAnswer>(apiPath(["trail"], { find, ...query }), searches.value);
  const { answer } = asking;
  const name = find.trim();
  return (
    <Page
      title={`Timeline of ${name}`}
      about={
        knownTopics.value.has(name) ? (
          <>
            This page searches for a key. There is also{" "}
            <a class="in-text" href={linkTo(["topics", name])}>
              a topic with this name
            </a>
            .
          </>
        ) : undefined
      }
      actions={answer && <AsCode of={{ cli: followCommand(answer, query, { find }) }} />}
    >
      <Timeline asking={asking} query={query} />
    </Page>
  );
}

/** The records of all topics that have the key or the trace id of the record in the address. */
export function FollowRecord({ topic }: { topic: string }): JSX.Element {
  const at = route.value.query.get("at") ?? "";
  const [partition = "", offset = ""] = at.split(":");
  const query = trailQuery();
  const path = apiPath(["topics", topic, "messages", partition, offset, "trail"], query);
  const asking = useAnswer<TrailAnswer>(path);
  const { answer } = asking;
  const record = `${topic}-${partition}@${offset}`;
  return (
    <Page
      title="Follow a record"
      crumbs={
        <a href={linkTo(["topics", topic], { at })}>
          Record {offset} of {topic}-{partition}
        </a>
      }
      actions={answer && <AsCode of={{ cli: followCommand(answer, query, { record }) }} />}
    >
      <Timeline asking={asking} query={query} start={{ topic, at }} />
    </Page>
  );
}

function trailQuery(): TrailQuery {
  const { query } = route.value;
  return { from: query.get("from") ?? "", to: query.get("to") ?? "", by: query.get("by") ?? "" };
}

function Timeline({
  asking,
  query,
  start,
}: {
  asking: Asking<TrailAnswer>;
  query: TrailQuery;
  /** The record from which the search began. */
  start?: { readonly topic: string; readonly at: string };
}): JSX.Element {
  const { answer } = asking;
  const isEmpty = answer?.steps.length === 0;
  const hasChoice = start !== undefined || answer?.traceId !== undefined || query.by !== "";
  return (
    <>
      <div class="row">
        {hasChoice ? (
          <Input
            aria-label="What to follow"
            options={FOLLOWED}
            value={query.by}
            onInput={(by) => setQuery({ by }, false)}
          />
        ) : null}
        <TimeField name="from" label="From" atMs={timeIn(query.from) ?? answer?.fromMs} />
        <TimeField name="to" label="Before" atMs={timeIn(query.to)} />
        {isEmpty ? null : <Button onClick={searchAnyTime}>Any time</Button>}
        <Button onClick={asking.again}>Refresh</Button>
      </div>
      <Card flush>
        <AnswerState asking={asking} />
        {answer && (
          <div class="card-body page">
            <Summary answer={answer} query={query} />
            {isEmpty ? (
              <WiderRanges fromMs={answer.fromMs} query={query} />
            ) : (
              <ol class="trail" aria-label="Timeline">
                {answer.steps.map((step, index) => (
                  <Step
                    key={index}
                    step={step}
                    isStart={step.topic === start?.topic && placeOf(step) === start.at}
                  />
                ))}
              </ol>
            )}
          </div>
        )}
      </Card>
    </>
  );
}

/** Browsers report a change after each key, so a time counts only after Enter, or when the focus leaves. */
function TimeField({
  name,
  label,
  atMs,
}: {
  name: "from" | "to";
  label: string;
  atMs: number | undefined;
}): JSX.Element {
  const [draft, setDraft] = useState<string>();
  const commit = ({ currentTarget: field }: { currentTarget: HTMLInputElement }): void => {
    setDraft(undefined);
    if (draft === undefined || !field.validity.valid) return;
    const open = name === "from" ? "oldest" : "";
    setQuery(
      { [name]: field.value === "" ? open : `time:${Math.max(0, Date.parse(field.value))}` },
      false,
    );
  };
  return (
    <label class="row">
      {label}{" "}
      <Input
        type="datetime-local"
        aria-label={label}
        step={1}
        min="1970-01-01T00:00"
        max="9999-12-31T23:59"
        value={draft ?? (atMs === undefined ? "" : format.inputTime(atMs - (atMs % 1000)))}
        onInput={setDraft}
        onBlur={commit}
        onKeyDown={(event) => {
          if (event.key === "Enter" && event.currentTarget.reportValidity()) commit(event);
        }}
      />
    </label>
  );
}

function WiderRanges({
  fromMs,
  query,
}: {
  fromMs: number | undefined;
  query: TrailQuery;
}): JSX.Element {
  if (["", "oldest"].includes(query.from) && fromMs === undefined && query.to === "")
    return <p class="muted">The key must match exactly, including its case.</p>;
  const weekMs = Math.max(0, (fromMs ?? 0) - WEEK_MS);
  return (
    <div class="row">
      <span class="muted">Search a wider range:</span>
      {weekMs === 0 ? null : (
        <Button onClick={() => setQuery({ from: `time:${weekMs}` }, false)}>7 more days</Button>
      )}
      <Button onClick={searchAnyTime}>Any time</Button>
    </div>
  );
}

function searchAnyTime(): void {
  setQuery({ from: "oldest", to: "" }, false);
}

function rangeText({ fromMs }: TrailAnswer, { from, to }: TrailQuery): string {
  if (from === "" && to === "" && fromMs !== undefined) return "in the last 24 hours";
  const words = (text: string, atMs = timeIn(text)): string | undefined => {
    if (atMs !== undefined) return format.dateAndTime(atMs);
    return text.startsWith("offset:") ? text.replace(":", " ") : undefined;
  };
  return `from ${words(from, fromMs) ?? "the beginning"} until ${words(to) ?? "now"}`;
}

function Summary({ answer, query }: { answer: TrailAnswer; query: TrailQuery }): JSX.Element {
  const { key, traceId, steps, topics } = answer;
  const tookMs = steps.reduce((sum, { afterMs = 0 }) => sum + afterMs, 0);
  // A typed trace id is also searched as a key, which is worth a line only if a record has that key.
  const isOnlyTrace =
    traceId !== undefined &&
    route.value.query.has("find") &&
    steps.length > 0 &&
    steps.every(({ foundBy }) => foundBy === "trace");
  const places = followedPlaces(answer, steps.length);
  const more = topics.length - TOPICS_NAMED_MAX;
  return (
    <div role="status" class="answer-summary">
      <p>
        <strong>{format.plural(steps.length, "record")}</strong>
        {steps.length > 1 ? ` within ${gapText(tookMs)}` : ""}. The search read the committed
        records of <span title={topics.join(", ")}>{format.plural(topics.length, "topic")}</span>{" "}
        {rangeText(answer, query)}.
      </p>
      <dl class="trail-marks">
        {key && !isOnlyTrace && (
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
        {steps.length === 0 && topics.length > 0 && (
          <>
            <dt>Topics</dt>
            <dd>
              {topics.slice(0, TOPICS_NAMED_MAX).join(", ")}
              {more > 0 ? ` and ${format.count(more)} more` : ""}
            </dd>
          </>
        )}
      </dl>
      {places && <p class="muted small">{places}</p>}
      {cluster.value === undefined || cluster.value.showsAll === true ? null : (
        <p class="muted small">Topics and groups that you may not describe are left out.</p>
      )}
    </div>
  );
}

function Step({ step, isStart }: { step: TrailRow; isStart: boolean }): JSX.Element {
  const { topic, record, afterMs, letter, waitingGroups, emptyGroups } = step;
  return (
    <li class={letter?.kind === "letter" ? "failed" : ""}>
      <div class="row">
        <a href={linkTo(["topics", topic], { at: placeOf(step) })}>
          <strong>{topic}</strong>
        </a>
        <span class="muted num">
          partition {record.partition}, offset {record.offset}
        </span>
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
            <span key={name}>
              <GroupLink name={name} />
              {emptyGroups.includes(name) ? <span class="muted"> (no members)</span> : null}
            </span>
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
