import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { ReplayProgress, ReplayRequest } from "../../../shared/message-api.ts";
import { readBeginning } from "../../../shared/message-cursor.ts";
import { apiPath } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { topicList } from "../../state/live.ts";
import { isNarrowed, wantedOf, type Wanted } from "../../state/message-pages.ts";
import { linkTo, route } from "../../state/router.ts";
import { postForEvents } from "../../state/post-events.ts";
import { replaySnippets } from "../code/change-snippets.ts";
import { Code, WithAddress } from "../code/code.tsx";
import { replayCommand } from "../code/list-snippets.ts";
import { Dialog } from "../common/dialog.tsx";
import { Button } from "../common/button.tsx";
import { Field } from "../common/field.tsx";
import { FormDialog } from "../common/form-dialog.tsx";
import { CountProgress } from "../common/progress.tsx";
import { partitionOptions } from "../topics/partition-options.ts";
import { showToast, showProblem } from "../common/toast.tsx";
import { LossNotice } from "../topics/loss-notice.tsx";
import { usePlan } from "../common/plan.tsx";
import { localTime } from "./message-controls.tsx";

/** Copies a range of records to another topic. */
export function ReplayDialog({
  topic,
  partitions,
  onClose,
}: {
  topic: string;
  partitions: number;
  onClose: () => void;
}): JSX.Element {
  const [target, setTarget] = useState(`${topic}-replay`);
  const wanted = wantedOf(route.value.query);
  const range = rangeFieldsOf(wanted);
  const [partition, setPartition] = useState(
    Number(wanted.partition) < partitions ? wanted.partition : "",
  );
  const [kind, setKind] = useState<RangeKind>(range?.kind ?? "all");
  const [from, setFrom] = useState(range?.from ?? "");
  const [to, setTo] = useState(range?.to ?? "");
  const [perSecond, setPerSecond] = useState("");
  const [progress, setProgress] = useState<ReplayProgress | undefined>(undefined);
  const [copied, setCopied] = useState<ReplayProgress & { readonly target: string }>();
  const request: ReplayRequest = {
    target,
    ...(partition === "" ? {} : { partition: Number(partition) }),
    from: positionOf(kind, from) ?? "earliest",
    to: positionOf(kind, to) ?? "end",
    ...(perSecond === "" ? {} : { perSecond: Number(perSecond) }),
  };
  const path = apiPath(["topics", topic, "replay"]);
  const plan = usePlan([{ method: "POST", path, body: request }]);
  const run = async (signal: AbortSignal): Promise<void> => {
    setProgress({ copied: 0, total: 0, done: false });
    try {
      const last = await replay(topic, request, signal, setProgress);
      if (last?.error !== undefined) showProblem(new Error(last.error));
      else if (last?.done === true) setCopied({ ...last, target });
    } catch (thrown) {
      if (signal.aborted) showToast("Stopped", "Records copied before remain in the target topic.");
      else showProblem(thrown);
    }
    setProgress(undefined);
  };
  if (copied !== undefined) {
    return (
      <Dialog title={`Replay ${topic}`} onClose={onClose}>
        <p role="status">
          {format.plural(copied.copied, "record")} copied to {copied.target}.
        </p>
        <LossNotice losses={copied.warnings ?? []} />
        <div class="row">
          <a class="button primary" href={linkTo(["topics", copied.target])} onClick={onClose}>
            Open {copied.target}
          </a>
          <Button onClick={onClose}>Close</Button>
        </div>
      </Dialog>
    );
  }
  const step = `${range?.from}${range?.to}`.includes(".") ? 0.001 : 1;
  const rangeEnd = kind === "time" ? { type: "datetime-local", step } : { type: "number", min: 0 };
  return (
    <FormDialog
      title={`Replay ${topic}`}
      submit={{ label: "Replay", run }}
      canStop
      code={replaySnippets(topic, partitions, request)}
      onClose={onClose}
    >
      <p class="muted">
        Appends committed records with their keys, values, headers and timestamps to another topic.
        If it does not exist, it is created with the same settings.
      </p>
      <IgnoredChoice topic={topic} target={target} wanted={wanted} hasRange={range !== undefined} />
      <Field label="Target topic" required list="replay-topics" value={target} onInput={setTarget}>
        <datalist id="replay-topics">
          {topicList.value.slice(0, 200).map(({ name }) => (
            <option key={name} value={name} />
          ))}
        </datalist>
      </Field>
      <div class={kind === "time" ? "fields times" : "fields"}>
        <Field
          label="Partition"
          options={partitionOptions(partitions)}
          value={partition}
          onInput={setPartition}
        />
        <Field
          label="Records"
          options={[
            ["all", "all"],
            ["time", "in a time range"],
            ["offset", "in an offset range"],
          ]}
          value={kind}
          onInput={(choice) => {
            setKind(choice);
            setFrom("");
            setTo("");
          }}
        />
        {kind === "all" ? null : (
          <>
            <Field
              label={kind === "time" ? "From" : "From offset"}
              {...rangeEnd}
              placeholder="first record"
              value={from}
              onInput={setFrom}
            />
            <Field
              label={kind === "time" ? "Until" : "To offset (exclusive)"}
              {...rangeEnd}
              placeholder="current end"
              value={to}
              onInput={setTo}
            />
          </>
        )}
        <Field
          label="Records per second"
          type="number"
          min={1}
          placeholder="unlimited"
          value={perSecond}
          onInput={setPerSecond}
        />
      </div>
      <LossNotice losses={plan.warnings} />
      {progress && <CountProgress count={progress.copied} total={progress.total} />}
    </FormDialog>
  );
}

/** Says which choices of the page a replay cannot follow, and how to copy the records of the list. */
function IgnoredChoice({
  topic,
  target,
  wanted,
  hasRange,
}: {
  topic: string;
  target: string;
  wanted: Wanted;
  hasRange: boolean;
}): JSX.Element | null {
  if (hasRange && !isNarrowed(wanted)) return null;
  const isFiltered = wanted.filter !== "";
  return (
    <div class="notice warning" role="note">
      <p>
        {isNarrowed(wanted) && <strong>The search on the page does not apply here. </strong>}
        {!hasRange && <strong>The range on the page does not fit these fields. </strong>}
        Replay copies all records that the fields below select.{" "}
        {isFiltered
          ? "To copy only the matches, choose Download all matches on the page, and import the file with moldau replay --from-file."
          : "To copy only the matches, run this command:"}
      </p>
      {!isFiltered && (
        <WithAddress>
          <Code text={replayCommand(topic, target, wanted)} label="command for the matches" />
        </WithAddress>
      )}
    </div>
  );
}

type RangeKind = "all" | "time" | "offset";

/** The range of the page, or `undefined` if the fields cannot hold it, such as an offset together with a time. */
function rangeFieldsOf(wanted: Wanted): { kind: RangeKind; from: string; to: string } | undefined {
  const fields = { kind: "all" as RangeKind, from: "", to: "" };
  for (const end of wanted.isTail ? [] : (["from", "to"] as const)) {
    const at = readBeginning(wanted[end]);
    if (at?.kind !== "time" && at?.kind !== "offset") continue;
    if (fields.kind !== "all" && fields.kind !== at.kind) return undefined;
    fields.kind = at.kind;
    fields[end] = at.kind === "offset" ? String(at.offset) : exactLocalTime(at.timeMs);
    // A local time is ambiguous in the hour in which the clocks are set back.
    if (at.kind === "time" && Date.parse(fields[end]) !== at.timeMs) return undefined;
  }
  return fields;
}

function exactLocalTime(ms: number): string {
  return localTime(ms) + (ms % 1000 === 0 ? "" : `.${String(ms % 1000).padStart(3, "0")}`);
}

/** The position at which a range begins or ends, or `undefined` if the field is empty. */
function positionOf(
  kind: RangeKind,
  text: string,
): { readonly offset: number } | { readonly timeMs: number } | undefined {
  if (kind === "all" || text === "") return undefined;
  return kind === "time" ? { timeMs: Date.parse(text) } : { offset: Number(text) };
}

/** Sends the request and reports its progress. */
async function replay(
  topic: string,
  request: ReplayRequest,
  signal: AbortSignal,
  onProgress: (progress: ReplayProgress) => void,
): Promise<ReplayProgress | undefined> {
  let last: ReplayProgress | undefined;
  await postForEvents(apiPath(["topics", topic, "replay"]), request, signal, (_kind, data) => {
    last = data as ReplayProgress;
    onProgress(last);
  });
  return last;
}
