import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import type { ReplayProgress, ReplayRequest } from "../../../shared/message-api.ts";
import { apiPath } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { topicList } from "../../state/live.ts";
import { linkTo } from "../../state/router.ts";
import { postForEvents } from "../../state/post-events.ts";
import { AsCode } from "../code/code.tsx";
import { replaySnippets } from "../code/change-snippets.ts";
import { Dialog } from "../common/dialog.tsx";
import { showToast, showProblem } from "../common/toast.tsx";
import { LossNotice } from "../topics/loss-notice.tsx";
import { usePlan } from "../common/plan.tsx";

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
  const [partition, setPartition] = useState("");
  const [kind, setKind] = useState<RangeKind>("all");
  const [from, setFrom] = useState("");
  const [to, setTo] = useState("");
  const [perSecond, setPerSecond] = useState("");
  const [progress, setProgress] = useState<ReplayProgress | undefined>(undefined);
  const [copied, setCopied] = useState<ReplayProgress & { readonly target: string }>();
  const abort = useRef<AbortController | undefined>(undefined);
  const request: ReplayRequest = {
    target,
    ...(partition === "" ? {} : { partition: Number(partition) }),
    from: positionOf(kind, from) ?? "earliest",
    to: positionOf(kind, to) ?? "end",
    ...(perSecond === "" ? {} : { perSecond: Number(perSecond) }),
  };
  const path = apiPath(["topics", topic, "replay"]);
  const plan = usePlan([{ method: "POST", path, body: request }]);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const controller = new AbortController();
    abort.current = controller;
    setProgress({ copied: 0, total: 0, done: false });
    try {
      const last = await replay(topic, request, controller.signal, setProgress);
      if (last?.error !== undefined) showProblem(new Error(last.error));
      else if (last?.done === true) setCopied({ ...last, target });
    } catch (thrown) {
      if (controller.signal.aborted)
        showToast("Stopped", "Records copied before remain in the target topic.");
      else showProblem(thrown);
    }
    setProgress(undefined);
  };
  const leave = (): void => {
    abort.current?.abort();
    onClose();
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
          <button type="button" class="button" onClick={onClose}>
            Close
          </button>
        </div>
      </Dialog>
    );
  }
  return (
    <Dialog title={`Replay ${topic}`} onClose={leave}>
      <form class="page" onSubmit={(event) => void submit(event)}>
        <p class="muted">
          Appends records with their keys, values, headers and timestamps to another topic. If it
          does not exist, it is created with the same settings.
        </p>
        <label class="field">
          <span>Target topic</span>
          <input
            class="input"
            required
            list="replay-topics"
            value={target}
            onInput={(event) => setTarget(event.currentTarget.value)}
          />
          <datalist id="replay-topics">
            {topicList.value.slice(0, 200).map(({ name }) => (
              <option key={name} value={name} />
            ))}
          </datalist>
        </label>
        <div class="fields">
          <label class="field">
            <span>Partition</span>
            <select
              class="input"
              value={partition}
              onChange={(event) => setPartition(event.currentTarget.value)}
            >
              <option value="">all</option>
              {Array.from({ length: partitions }, (_, index) => (
                <option key={index}>{index}</option>
              ))}
            </select>
          </label>
          <label class="field">
            <span>Records</span>
            <select
              class="input"
              value={kind}
              onChange={(event) => {
                setKind(event.currentTarget.value as RangeKind);
                setFrom("");
                setTo("");
              }}
            >
              <option value="all">all</option>
              <option value="time">in a time range</option>
              <option value="offset">in an offset range</option>
            </select>
          </label>
          {kind === "all" ? null : (
            <>
              <RangeEnd
                name={kind === "time" ? "From" : "From offset"}
                kind={kind}
                placeholder="first record"
                value={from}
                onInput={setFrom}
              />
              <RangeEnd
                name={kind === "time" ? "Until" : "To offset (exclusive)"}
                kind={kind}
                placeholder="current end"
                value={to}
                onInput={setTo}
              />
            </>
          )}
          <label class="field">
            <span>Records per second</span>
            <input
              class="input"
              type="number"
              min={1}
              placeholder="unlimited"
              value={perSecond}
              onInput={(event) => setPerSecond(event.currentTarget.value)}
            />
          </label>
        </div>
        <LossNotice losses={plan.warnings} />
        {progress === undefined ? null : (
          <div role="status">
            <div class="meter">
              <span
                style={{ width: `${(progress.copied / Math.max(1, progress.total)) * 100}%` }}
              />
            </div>
            <p class="muted">
              {format.count(progress.copied)} of {format.count(progress.total)}
            </p>
          </div>
        )}
        <div class="row">
          <button type="submit" class="button primary" disabled={progress !== undefined}>
            Replay
          </button>
          {progress === undefined ? null : (
            <button type="button" class="button" onClick={() => abort.current?.abort()}>
              Stop
            </button>
          )}
          <AsCode of={replaySnippets(topic, partitions, request)} />
        </div>
      </form>
    </Dialog>
  );
}

type RangeKind = "all" | "time" | "offset";

/** The position at which a range begins or ends, or `undefined` if the field is empty. */
function positionOf(
  kind: RangeKind,
  text: string,
): { readonly offset: number } | { readonly timeMs: number } | undefined {
  if (kind === "all" || text === "") return undefined;
  return kind === "time" ? { timeMs: Date.parse(text) } : { offset: Number(text) };
}

function RangeEnd({
  name,
  kind,
  placeholder,
  value,
  onInput,
}: {
  name: string;
  kind: "time" | "offset";
  placeholder: string;
  value: string;
  onInput: (text: string) => void;
}): JSX.Element {
  return (
    <label class="field">
      <span>{name}</span>
      <input
        class="input"
        {...(kind === "time" ? { type: "datetime-local", step: 1 } : { type: "number", min: 0 })}
        placeholder={placeholder}
        value={value}
        onInput={(event) => onInput(event.currentTarget.value)}
      />
    </label>
  );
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
