import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { CauseRow } from "../../../shared/dead-letter-api.ts";
import type { WriteProgress } from "../../../shared/message-api.ts";
import type { ReplayPlan, ReplayRequest } from "../../../shared/replay-api.ts";
import { readBeginning } from "../../../shared/message-cursor.ts";
import { apiPath } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { topicList } from "../../state/live.ts";
import { linkTo } from "../../state/router.ts";
import { hasRange, type Selected } from "../../state/wanted.ts";
import { conditionText, NOT_APPLIED, type Condition } from "../../../shared/conditions.ts";
import { replaySnippets } from "../code/replay-snippets.ts";
import { Dialog } from "../common/dialog.tsx";
import { Button } from "../common/button.tsx";
import { Check, Field } from "../common/field.tsx";
import { FormDialog } from "../common/form-dialog.tsx";
import { CountProgress } from "../common/progress.tsx";
import { UnfinishedNotice, useLongChange } from "../common/long-change.tsx";
import { LossNotice } from "../topics/loss-notice.tsx";
import { usePlan } from "../common/plan.tsx";
import { rangeText } from "./range-picker.tsx";
import { unfinishedWrite } from "./unfinished-write.ts";

const SPANS_SHOWN = 8;

/** Copies the records of a selection to another topic, or the dead letters of a cause back to theirs. */
export function ReplayDialog({
  topic,
  partitions,
  wanted,
  cause,
  onClose,
}: Selected & {
  cause?: CauseRow;
  onClose: () => void;
}): JSX.Element {
  const [target, setTarget] = useState(cause?.sourceTopics[0] ?? `${topic}-replay`);
  const [perSecond, setPerSecond] = useState("");
  const [offsets, setOffsets] = useState(wanted.offsets ?? "");
  const [keepsPartitions, setKeepsPartitions] = useState(cause === undefined);
  const [hasNewTimes, setNewTimes] = useState(false);
  const [copied, setCopied] = useState<WriteProgress & { readonly target: string }>();
  const conditions = wanted.conditions.filter(({ name }) => !NOT_APPLIED.replay[name]);
  const ignored = wanted.conditions.filter((condition) => !conditions.includes(condition));
  // Without these conditions, a replay would copy records that the page does not show.
  const isRefused = ignored.some(({ name, value }) => name === "filter" || value === "current");
  const request: ReplayRequest = {
    target,
    conditions,
    from: positionOf(wanted.from) ?? "earliest",
    to: positionOf(wanted.to) ?? "end",
    ...(offsets !== "" && { offsets }),
    ...(cause && { cause: cause.id }),
    ...(!keepsPartitions && { keepPartitions: false }),
    ...(hasNewTimes && { newTimestamps: true }),
    ...(perSecond === "" ? {} : { perSecond: Number(perSecond) }),
  };
  const path = apiPath(["topics", topic, "replay"]);
  const plan = usePlan<ReplayPlan>(isRefused ? [] : [{ method: "POST", path, body: request }]);
  const copying = useLongChange<WriteProgress>(
    (last) => unfinishedWrite(last, "copied"),
    plan.preview,
  );
  const { progress, unfinished, asking } = copying;
  const [isRest, setIsRest] = useState(false);
  const run = async (signal: AbortSignal): Promise<void> => {
    const last = await copying.run(() => plan, signal);
    if (last === undefined) return;
    if ((last.error ?? last.rest) === undefined) setCopied({ ...last, target });
    if (last.copied === 0 || last.rest === undefined) return;
    setOffsets(last.rest);
    setIsRest(true);
  };
  const label = asking ?? (isRest ? "Replay the rest" : "Replay");
  const disabled = asking === undefined && (plan.answer?.total ?? 0) === 0;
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
  const applied = [
    conditions.map(conditionText),
    cause ? `cause ${cause.id}` : [],
    hasRange(wanted) ? rangeText(wanted) : [],
  ];
  return (
    <FormDialog
      title={`Replay ${topic}`}
      submit={{ label, run, disabled }}
      plan={plan}
      canStop
      code={replaySnippets(topic, partitions, wanted, request)}
      onClose={onClose}
    >
      <p class="muted">
        Appends committed records with their keys, values, headers and timestamps to another topic.
        If it does not exist, it is created with the same settings.
      </p>
      <Conditions applied={applied.flat()} ignored={ignored} />
      <Field label="Target topic" required list="replay-topics" value={target} onInput={setTarget}>
        <datalist id="replay-topics">
          {topicList.value.slice(0, 200).map(({ name }) => (
            <option key={name} value={name} />
          ))}
        </datalist>
      </Field>
      <div class="fields">
        <Field
          label="Only these offsets"
          class="mono"
          placeholder="such as 0:5-9,1:17"
          value={offsets}
          onInput={setOffsets}
        />
        <Field
          label="Records per second"
          type="number"
          min={1}
          placeholder="unlimited"
          value={perSecond}
          onInput={setPerSecond}
        />
      </div>
      <Check checked={keepsPartitions} onInput={setKeepsPartitions}>
        Keep the partition of each record, if the target has it
      </Check>
      <Check checked={hasNewTimes} onInput={setNewTimes}>
        Use the current time instead of the timestamps
      </Check>
      <UnfinishedNotice of={unfinished} />
      {progress ? (
        <CountProgress count={progress.copied} total={progress.total} />
      ) : (
        plan.answer && <Planned {...plan.answer} />
      )}
    </FormDialog>
  );
}

function Planned({ total, isEstimate, offsets }: ReplayPlan): JSX.Element {
  const spans = offsets.split(",");
  return (
    <p role="status">
      <strong>
        {isEstimate === true && "At most "}
        {format.plural(total, "record")} will be copied.
      </strong>{" "}
      {total > 0 && (
        <span class="muted">
          Offsets by partition: {spans.slice(0, SPANS_SHOWN).join(", ")}
          {spans.length > SPANS_SHOWN && ` and ${format.count(spans.length - SPANS_SHOWN)} more`}
        </span>
      )}
    </p>
  );
}

/** The conditions of the search bar, and why a replay cannot apply some of them. */
function Conditions({
  applied,
  ignored,
}: {
  applied: readonly string[];
  ignored: readonly Condition[];
}): JSX.Element {
  return (
    <>
      {applied.length > 0 && (
        <div class="row" role="group" aria-label="Conditions of the replay">
          Only the records that match
          {applied.map((text) => (
            <code key={text} class="condition">
              {text}
            </code>
          ))}
        </div>
      )}
      {ignored.map((condition) => (
        <div key={conditionText(condition)} class="notice warning" role="note">
          <strong>
            A replay cannot apply <code>{conditionText(condition)}</code>.
          </strong>
          {NOT_APPLIED.replay[condition.name]}
          {condition.name === "filter" &&
            " To copy only its matches, download them and import the file with moldau replay --from-file."}
        </div>
      ))}
    </>
  );
}

function positionOf(text: string): { offset: number } | { timeMs: number } | undefined {
  const at = readBeginning(text);
  if (at?.kind === "time") return { timeMs: at.timeMs };
  return at?.kind === "offset" ? { offset: at.offset } : undefined;
}
