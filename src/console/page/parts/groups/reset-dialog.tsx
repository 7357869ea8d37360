import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { GroupDetail, OffsetsPlan, OffsetsReset } from "../../../shared/group-api.ts";
import { apiPath, call } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { AsCode } from "../code/code.tsx";
import { resetSnippets } from "../code/change-snippets.ts";
import { Figure } from "../common/figure.tsx";
import { Dialog } from "../common/dialog.tsx";
import { showToast, showProblem } from "../common/toast.tsx";
import { callWithUndo, UndoOutlook } from "../backup/undo.tsx";
import { LossNotice } from "../topics/loss-notice.tsx";

type Kind = "earliest" | "latest" | "time" | "shift" | "offsets";

/** Resets the committed offsets of a group, after a preview of the changes. */
export function ResetDialog({
  detail,
  onClose,
  onDone,
}: {
  detail: GroupDetail;
  onClose: () => void;
  onDone: () => void;
}): JSX.Element {
  const [topic, setTopic] = useState("");
  const [kind, setKind] = useState<Kind>("earliest");
  const [time, setTime] = useState("");
  const [shift, setShift] = useState(-10);
  const [own, setOwn] = useState<Readonly<Record<string, number>>>({});
  const [plan, setPlan] = useState<OffsetsPlan | undefined>(undefined);
  const rows = detail.partitionRows.filter((row) =>
    topic === "" ? !row.isDeadLetterTopic : row.topic === topic,
  );
  const topics = [...new Set(detail.partitionRows.map((row) => row.topic))];

  const reset = (dryRun: boolean): OffsetsReset => ({
    ...(topic === "" ? {} : { topics: [{ topic }] }),
    to:
      kind === "time"
        ? { timeMs: Date.parse(time) }
        : kind === "shift"
          ? { shift }
          : kind === "offsets"
            ? {
                offsets: rows.map((row) => ({
                  topic: row.topic,
                  partition: row.partition,
                  offset:
                    own[`${row.topic} ${row.partition}`] ?? row.committed ?? row.startOffset ?? 0,
                })),
              }
            : kind,
    dryRun,
  });
  const send = async (dryRun: boolean): Promise<void> => {
    try {
      const path = apiPath(["groups", detail.name, "offsets"]);
      const answer = await (dryRun ? call : callWithUndo)<OffsetsPlan>("POST", path, reset(dryRun));
      if (dryRun) {
        setPlan(answer);
      } else {
        showToast(`Offsets of ${detail.name} reset`);
        onDone();
      }
    } catch (thrown) {
      showProblem(thrown);
    }
  };
  const change = (next: () => void) => {
    setPlan(undefined);
    next();
  };
  const hasMembers = detail.memberRows.length > 0;
  return (
    <Dialog title={`Reset offsets of ${detail.name}`} onClose={onClose} wide>
      {hasMembers ? (
        <div class="notice warning">
          <strong>The group has members.</strong>
          <span>
            Stop its consumers first. Kafka resets offsets only for groups without members.
          </span>
        </div>
      ) : null}
      <div class="fields">
        <label class="field">
          <span>Topic</span>
          <select
            class="input"
            value={topic}
            onChange={(event) => change(() => setTopic(event.currentTarget.value))}
          >
            <option value="">all topics of the group</option>
            {topics.map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
        <label class="field">
          <span>New position</span>
          <select
            class="input"
            value={kind}
            onChange={(event) => change(() => setKind(event.currentTarget.value as Kind))}
          >
            <option value="earliest">first record</option>
            <option value="latest">end of the log</option>
            <option value="time">time</option>
            <option value="shift">shift by a number of offsets</option>
            <option value="offsets">offset for each partition</option>
          </select>
        </label>
        {kind === "time" ? (
          <label class="field">
            <span>Time</span>
            <input
              class="input"
              type="datetime-local"
              step={1}
              value={time}
              onInput={(event) => change(() => setTime(event.currentTarget.value))}
            />
          </label>
        ) : null}
        {kind === "shift" ? (
          <label class="field">
            <span>Shift by, in offsets (negative: backwards)</span>
            <input
              class="input"
              type="number"
              value={shift}
              onInput={(event) => change(() => setShift(Number(event.currentTarget.value)))}
            />
          </label>
        ) : null}
      </div>
      {kind === "offsets" ? (
        <div class="table-wrap">
          <table>
            <thead>
              <tr>
                <th>Partition</th>
                <th class="num">Start</th>
                <th class="num">End</th>
                <th>New offset</th>
              </tr>
            </thead>
            <tbody>
              {rows.map((row) => (
                <tr key={`${row.topic} ${row.partition}`}>
                  <td class="cell-name">
                    {row.topic}-{row.partition}
                  </td>
                  <td class="num">
                    <Figure of={row.startOffset} as={format.count} />
                  </td>
                  <td class="num">
                    <Figure of={row.endOffset} as={format.count} />
                  </td>
                  <td>
                    <input
                      class="input"
                      type="number"
                      min={0}
                      aria-label={`Offset of ${row.topic}-${row.partition}`}
                      value={
                        own[`${row.topic} ${row.partition}`] ??
                        row.committed ??
                        row.startOffset ??
                        0
                      }
                      onInput={(event) => {
                        const value = Number(event.currentTarget.value);
                        change(() => setOwn({ ...own, [`${row.topic} ${row.partition}`]: value }));
                      }}
                    />
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      ) : null}
      {plan === undefined ? null : <Plan plan={plan} />}
      <LossNotice losses={plan?.warnings ?? []} />
      <div class="row">
        <button
          type="button"
          class={plan === undefined ? "button primary" : "button"}
          disabled={kind === "time" && time === ""}
          onClick={() => void send(true)}
        >
          Preview
        </button>
        <button
          type="button"
          class={plan === undefined ? "button" : "button primary"}
          disabled={plan === undefined || hasMembers}
          onClick={() => void send(false)}
        >
          Reset
        </button>
        <AsCode of={resetSnippets(detail.name, reset(true), detail.type === "share")} />
      </div>
      <UndoOutlook />
    </Dialog>
  );
}

function Plan({ plan }: { plan: OffsetsPlan }): JSX.Element {
  return (
    <div class="table-wrap" tabIndex={0} role="region" aria-label="Preview">
      <table>
        <thead>
          <tr>
            <th>Partition</th>
            <th class="num">Old offset</th>
            <th class="num">New offset</th>
            <th class="num">Difference</th>
            <th class="num">Offsets left</th>
          </tr>
        </thead>
        <tbody>
          {plan.rows.map((row) => {
            const change = row.after - (row.before ?? 0);
            return (
              <tr key={`${row.topic} ${row.partition}`}>
                <td class="cell-name">
                  {row.topic}-{row.partition}
                </td>
                <td class="num">{row.before === undefined ? "–" : format.count(row.before)}</td>
                <td class="num">{format.count(row.after)}</td>
                <td class="num">
                  {change > 0 ? "+" : ""}
                  {format.count(change)}
                </td>
                <td class="num">{format.count(Math.max(0, row.endOffset - row.after))}</td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </div>
  );
}
