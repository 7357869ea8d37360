import type { JSX } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import type { MessageDetail, MessageRow, Payload } from "../../../shared/message-api.ts";
import { messageLine } from "../../../shared/message-line.ts";
import { apiPath, useGet } from "../../state/api.ts";
import { fieldChanges } from "../../state/diff.ts";
import { parseJson } from "../../state/json.ts";
import * as format from "../../state/format.ts";
import { linkTo } from "../../state/router.ts";
import { AsCode, copy } from "../code/code.tsx";
import { Dialog } from "../common/dialog.tsx";
import { Button } from "../common/button.tsx";
import { Table } from "../common/table.tsx";
import { LoadState } from "../common/page.tsx";
import { headerText, PayloadView } from "./payload.tsx";
import { isTyping } from "../frame/keys.tsx";
import { messageSnippets } from "../code/snippets.ts";
import { TransactionNotice } from "./transaction-mark.tsx";
import { ActionButtons, LetterDialog, type LetterChange } from "../dead-letters/letter-dialog.tsx";
import { ProduceDialog } from "./produce-dialog.tsx";

/** At first, *Follow* searches this long before and after a record, as `moldau follow --record` does. */
const REACH_MS = 24 * 3_600_000;

export interface MessagePlace {
  readonly partition: number;
  readonly offset: number;
}

/** A whole message, and the changes since the previous one with the same key. */
export function MessageDialog({
  topic,
  partitions,
  place,
  row,
  onClose,
  onOpen,
  onStep,
}: {
  topic: string;
  partitions: number;
  place: MessagePlace;
  /** The beginning of the message, if the list has it. */
  row: MessageRow | undefined;
  onClose: () => void;
  /** Shows another message instead. */
  onOpen: (place: MessagePlace) => void;
  /** Shows the next (1) or the previous (-1) row. */
  onStep: (step: number) => void;
}): JSX.Element {
  const { partition, offset } = place;
  const { value: detail, problem } = useGet<MessageDetail>(
    apiPath(["topics", topic, "messages", partition, offset]),
  );
  const whole =
    detail?.message.offset === offset && detail.message.partition === partition
      ? detail.message
      : row;
  const isCut =
    whole === undefined ||
    [whole.key, whole.value, ...whole.headers.map(({ value }) => value)].some(
      ({ truncated, decoded }) => truncated === true || decoded?.isCut === true,
    );
  const [isAgain, setAgain] = useState(false);
  const [change, setChange] = useState<LetterChange>();
  const letter = whole === detail?.message ? detail?.letter : undefined;
  useLayoutEffect(() => {
    if (isAgain || change) return undefined;
    const onKey = (event: KeyboardEvent): void => {
      // In wide content, arrow keys scroll.
      const isWithin = (event.target as Element).closest?.("pre, .table-wrap") ?? null;
      if (isTyping(event) || isWithin !== null) return;
      if (event.key === "j" || event.key === "ArrowRight") onStep(1);
      else if (event.key === "k" || event.key === "ArrowLeft") onStep(-1);
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, [onStep, isAgain, change]);
  if (change) return <LetterDialog change={change} onClose={() => setChange(undefined)} />;
  if (isAgain && whole !== undefined) {
    return (
      <ProduceDialog
        topic={topic}
        partitions={partitions}
        begin={whole}
        onClose={() => setAgain(false)}
      />
    );
  }
  return (
    <Dialog
      title={`Record ${format.count(offset)} of partition ${partition}`}
      onClose={onClose}
      wide
      isViewer
      foot={
        <>
          <span class="joined" role="group" aria-label="Other rows">
            <Button onClick={() => onStep(-1)}>Previous row</Button>
            <Button onClick={() => onStep(1)}>Next row</Button>
          </span>
          <Button onClick={() => copy(location.href)}>Copy link</Button>
          {whole === undefined ? null : (
            <Button onClick={() => copy(asJson(topic, whole))}>Copy as JSON</Button>
          )}
          <Button
            data-changes
            disabled={isCut || whole.isMasked === true}
            {...(isCut
              ? { title: "The record is too large to produce from here." }
              : whole.isMasked === true
                ? { title: "Fields of this record are hidden." }
                : {})}
            onClick={() => setAgain(true)}
          >
            Produce again
          </Button>
          <AsCode of={messageSnippets(topic, partition, offset)} />
        </>
      }
    >
      {whole === undefined ? (
        <LoadState what="the record" value={whole} problem={problem} />
      ) : (
        <>
          <div class="row spread">
            <p class="muted">
              {format.fullTime(whole.timestamp)} ({whole.timestampType})
              {whole.isMasked === true ? ". This console hides fields of the topic: ***" : ""}
            </p>
            <a
              class="button small"
              href={followLink(topic, whole)}
              title="Finds the records with this key or trace id in all topics"
            >
              Follow
            </a>
          </div>
          <TransactionNotice row={whole} />
          {letter && (
            <div class="row" role="group" aria-label="Dead letter">
              <span>
                The dead letter of {letter.record} in the group {letter.group}
              </span>
              <ActionButtons onChoose={(action) => setChange({ action, ...letter, topic })} />
            </div>
          )}
          <PayloadView payload={whole.key} label="key" />
          <PayloadView key={`${partition} ${offset}`} payload={whole.value} label="value" />
          <HeaderTable message={whole} />
        </>
      )}
      <Before detail={detail?.message.offset === offset ? detail : undefined} onOpen={onOpen} />
    </Dialog>
  );
}

export function followLink(topic: string, { partition, offset, timestamp }: MessageRow): string {
  const range = {
    from: `time:${Math.max(0, timestamp - REACH_MS)}`,
    to: `time:${timestamp + REACH_MS}`,
  };
  return linkTo(["topics", topic, "follow"], {
    at: `${partition}:${offset}`,
    ...(timestamp < 0 ? {} : range),
  });
}

function HeaderTable({ message }: { message: MessageRow }): JSX.Element | null {
  if (message.headers.length === 0) return null;
  return (
    <>
      <h3>
        Headers <span class="muted small">{format.count(message.headers.length)}</span>
      </h3>
      <Table
        class="even names"
        rows={message.headers}
        columns={[
          { class: "mono cell-name", cell: ({ key }) => key },
          {
            class: "mono",
            cell: ({ value }) => (
              <span class={value.kind === "null" || value.kind === "binary" ? "muted" : ""}>
                {headerText(value)}
              </span>
            ),
          },
        ]}
      />
    </>
  );
}

/** The previous record with the same key, and the fields that changed. */
function Before({
  detail,
  onOpen,
}: {
  detail: MessageDetail | undefined;
  onOpen: (place: MessagePlace) => void;
}): JSX.Element | null {
  if (detail === undefined) return null;
  const { message, previous } = detail;
  if (message.key.kind === "null") return null;
  if (previous === undefined) {
    return (
      <>
        <h3>Changes</h3>
        <p class="muted">
          No record with the same key in the {format.plural(detail.scanned, "record")} before this
          one.
        </p>
      </>
    );
  }
  const changes = fieldChanges(contentOf(previous.value), contentOf(message.value));
  return (
    <>
      <div class="row spread">
        <h3>
          Changes since the previous record of this key{" "}
          <span class="muted small">
            offset {format.count(previous.offset)}, {format.time(previous.timestamp)}
          </span>
        </h3>
        <Button kind="small" onClick={() => onOpen(previous)}>
          Show previous
        </Button>
      </div>
      {changes.length === 0 ? (
        <p class="muted">The value is the same.</p>
      ) : (
        <Table
          class="even"
          rows={changes}
          rowProps={(change) => ({ class: `diff-${change.kind}` })}
          columns={[
            {
              title: "Field",
              class: "mono cell-name",
              cell: (change) => (change.path === "" ? "value" : change.path),
            },
            {
              title: "Before",
              class: "mono",
              cell: (change) => (change.kind === "added" ? "–" : JSON.stringify(change.before)),
            },
            {
              title: "Now",
              class: "mono",
              cell: (change) => (change.kind === "removed" ? "–" : JSON.stringify(change.after)),
            },
          ]}
        />
      )}
    </>
  );
}

function contentOf({ kind, text, decoded }: Payload): unknown {
  if (decoded !== undefined) return contentOf({ kind: "json", text: decoded.text, bytes: 0 });
  if (kind === "null") return null;
  if (kind !== "json") return text;
  try {
    return parseJson(text);
  } catch {
    return text;
  }
}

/** The message as in a download, but indented, and with a JSON value as JSON instead of a string. */
function asJson(topic: string, message: MessageRow): string {
  const { value } = message;
  const line = parseJson(messageLine(topic, message)) as Record<string, unknown>;
  const whole = value.kind === "json" ? { ...line, value: contentOf(value) } : line;
  return JSON.stringify(whole, null, 2);
}
