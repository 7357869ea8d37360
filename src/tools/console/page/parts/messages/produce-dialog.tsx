import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { countOffsets, parseSpans } from "../../../../selection/offset-spans.ts";
import type { MessageRow, ProduceRequest, WriteProgress } from "../../../shared/message-api.ts";
import { apiPath, useGet } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { produceSnippets } from "../code/produce-snippets.ts";
import { Check, Field } from "../common/field.tsx";
import { FormDialog } from "../common/form-dialog.tsx";
import { UnfinishedNotice, useLongChange } from "../common/long-change.tsx";
import { fetchPlan } from "../common/plan.tsx";
import { CountProgress } from "../common/progress.tsx";
import { partitionOptions } from "../topics/partition-options.ts";
import { showToast } from "../common/toast.tsx";
import type { TopicSchemas } from "../../../shared/schema-api.ts";
import { cluster } from "../../state/live.ts";
import { contentOf, EncodingChoice, SchemaNote, usePart } from "./produce-part.tsx";
import { unfinishedWrite } from "./unfinished-write.ts";
import { unlessThrown } from "../../../../../common/core/errors.ts";

type Header = NonNullable<ProduceRequest["headers"]>[number];

const VALUE_ROWS_MAX = 12;
const EXAMPLE = '{ "id": "{{uuid}}", "at": "{{now}}" }';

/** Writes one message, or many from a template. */
export function ProduceDialog({
  topic,
  partitions,
  begin,
  onClose,
  onDone,
}: {
  topic: string;
  partitions: number;
  /** Fills the form with this message. */
  begin?: MessageRow;
  onClose: () => void;
  /** Called after records were written, also if the dialog stays open for the rest. */
  onDone?: () => void;
}): JSX.Element {
  const hasRegistry = cluster.value?.registry !== undefined;
  const asked = useGet<TopicSchemas>(
    hasRegistry ? apiPath(["topics", topic, "schemas"]) : undefined,
  );
  const schemas = hasRegistry ? asked.value : {};
  const [message, setMessage] = useState("");
  const key = usePart({
    original: begin?.key,
    newest: schemas === undefined ? "unknown" : schemas.key,
    example: "",
  });
  const value = usePart({
    original: begin?.value,
    newest: schemas === undefined ? "unknown" : schemas.value,
    example: schemas?.value?.example ?? EXAMPLE,
    message,
  });
  // The text of a message that is produced again may look like a placeholder.
  const [hasPlaceholders, setPlaceholders] = useState(begin === undefined);
  const [headers, setHeaders] = useState(begin === undefined ? "" : headerLines(begin));
  const kept = begin === undefined ? [] : otherHeaders(begin);
  const [chosenPartition, setPartition] = useState<string>();
  // The producer of the original may have another partitioner than the console.
  const isSameKey = begin !== undefined && key.isOriginal;
  const partition = chosenPartition ?? (isSameKey ? String(begin.partition) : "");
  const [isTombstone, setTombstone] = useState(begin?.value.kind === "null");
  const [typedTimes, setTimes] = useState("1");
  const [perSecond, setPerSecond] = useState("10");
  const times = Number(typedTimes);
  const [rest, setRest] = useState<string>();
  const path = apiPath(["topics", topic, "messages"]);
  const writing = useLongChange<WriteProgress>((last) => unfinishedWrite(last, "written"));
  const allHeaders =
    begin !== undefined && headers === headerLines(begin)
      ? begin.headers.map(copyOf)
      : [...headersOf(headers), ...kept];
  const hasKey =
    key.text !== "" || (!key.isEdited && begin !== undefined && begin.key.kind !== "null");
  const request: ProduceRequest = {
    key: hasKey ? key.content : null,
    value: isTombstone ? null : value.content,
    ...(key.schema === undefined ? {} : { keySchema: key.schema }),
    ...(value.schema === undefined ? {} : { valueSchema: value.schema }),
    ...(hasPlaceholders ? {} : { placeholders: false }),
    ...(allHeaders.length === 0 ? {} : { headers: allHeaders }),
    ...(partition === "" ? {} : { partition: Number(partition) }),
    ...(times > 1
      ? { repeat: { count: times, perSecond: Number(perSecond), ...(rest && { rest }) } }
      : {}),
  };
  const run = async (signal: AbortSignal): Promise<void> => {
    const last = await writing.run(
      () => fetchPlan([{ method: "POST", path, body: request }]),
      signal,
    );
    if (last === undefined) return;
    const { copied, partition: writtenTo, offset = 0 } = last;
    if (copied > 0) onDone?.();
    if (last.error ?? last.rest) return setRest(copied > 0 ? last.rest : rest);
    showToast(
      copied === 1
        ? `Written at offset ${format.count(offset)} of partition ${writtenTo}`
        : `${format.count(copied)} records written`,
    );
    onClose();
  };
  const whole = times > 1 ? `Produce ${format.count(times)}` : "Produce";
  const next = rest
    ? `Produce the remaining ${format.count(countOffsets(parseSpans(rest)))}`
    : whole;
  const label = writing.asking ?? next;
  const mistake = mistakeIn(headers);
  const isBroken = !isTombstone && value.encoding === "text" && isBrokenJson(value.text);
  return (
    <FormDialog
      title={`Produce to ${topic}`}
      wide
      submit={{ label, run, disabled: mistake !== undefined }}
      canStop={times > 1}
      code={produceSnippets(topic, request, { key: key.label?.format, value: value.label?.format })}
      onClose={onClose}
    >
      {asked.problem === undefined ? null : (
        <div class="notice warning" role="status">
          <strong>It is unknown whether {topic} has a schema.</strong>
          <span>The reason: {asked.problem.message}.</span>
          <span class="muted">If the topic has none, choose Text for key and value.</span>
        </div>
      )}
      <div class="fields end">
        <Field
          label="Key (optional)"
          tools={<EncodingChoice of="key" part={key} />}
          class="mono"
          value={key.text}
          onInput={key.setText}
        >
          {hasKey ? <SchemaNote part={key} /> : null}
        </Field>
        <Field
          label="Partition"
          options={partitionOptions(partitions, hasKey ? "by the key" : "any")}
          value={partition}
          onInput={setPartition}
        />
      </div>
      <Field
        label="Value"
        tools={<EncodingChoice of="value" part={value} />}
        disabled={isTombstone}
        rows={Math.min(VALUE_ROWS_MAX, value.text.split("\n").length)}
        value={value.text}
        onInput={value.setText}
      >
        {isTombstone ? null : <SchemaNote part={value} />}
        {isBroken ? (
          <small role="status">This is not valid JSON. It is written as text.</small>
        ) : null}
      </Field>
      {value.encoding === "schema" && value.label?.format === "PROTOBUF" ? (
        <Field
          label="Protobuf message type"
          class="mono"
          placeholder={
            begin?.value.schema === undefined
              ? "the first one of the schema"
              : "that of the original"
          }
          value={message}
          onInput={(text) => setMessage(text.trim())}
        />
      ) : null}
      <Check checked={isTombstone} onInput={setTombstone}>
        Tombstone: no value, compaction deletes the key
      </Check>
      <Field
        label="Headers, one per line: name: value"
        rows={2}
        style={{ minHeight: "54px" }}
        aria-invalid={mistake !== undefined}
        value={headers}
        onInput={setHeaders}
      >
        {mistake === undefined ? null : <small role="status">{mistake}</small>}
      </Field>
      {kept.length === 0 ? null : (
        <p class="muted">
          {format.plural(kept.length, "more header")} of the original record that cannot be edited
          here will be copied.
        </p>
      )}
      <div class="fields">
        <Field
          label="Number of records"
          type="number"
          min={1}
          max={1_000_000}
          required
          value={typedTimes}
          onInput={(text) => {
            setTimes(text);
            setRest(undefined);
          }}
        />
        <Field
          label="Records per second"
          type="number"
          min={0.1}
          max={100_000}
          step="any"
          disabled={times <= 1}
          required
          value={perSecond}
          onInput={setPerSecond}
        />
      </div>
      <Check checked={hasPlaceholders} onInput={setPlaceholders}>
        <span class="muted">
          Fill in placeholders: <code>{"{{i}}"}</code> counts from 0, <code>{"{{uuid}}"}</code> is a
          new id and <code>{"{{now}}"}</code> the time.
        </span>
      </Check>
      <UnfinishedNotice of={writing.unfinished} />
      {writing.progress && times > 1 && (
        <CountProgress count={writing.progress.copied} total={writing.progress.total} />
      )}
    </FormDialog>
  );
}

/** Whether a header can be edited as a line of the form. */
function isLine({ key, value }: MessageRow["headers"][number]): boolean {
  const isText = value.kind === "text" || value.kind === "json";
  const isPlain = (text: string): boolean => text === text.trim() && !/[\r\n]/.test(text);
  return isText && isPlain(value.text) && isPlain(key) && /^[^:]+$/.test(key);
}

function headerLines({ headers }: MessageRow): string {
  return headers
    .filter(isLine)
    .map(({ key, value }) => `${key}: ${value.text}`)
    .join("\n");
}

function otherHeaders({ headers }: MessageRow): readonly Header[] {
  return headers.filter((header) => !isLine(header)).map(copyOf);
}

function copyOf({ key, value }: MessageRow["headers"][number]): Header {
  return { key, value: contentOf(value) };
}

function headersOf(text: string): readonly Header[] {
  return text.split("\n").flatMap((line) => {
    const colon = line.indexOf(":");
    if (colon <= 0) return [];
    return [{ key: line.slice(0, colon).trim(), value: line.slice(colon + 1).trim() }];
  });
}

/** Why a line of the headers cannot be written. */
function mistakeIn(headers: string): string | undefined {
  const index = headers
    .split("\n")
    .findIndex((line) => line.trim() !== "" && line.indexOf(":") <= 0);
  return index < 0 ? undefined : `Line ${index + 1} of the headers has no name before a colon.`;
}

/** Whether the text is meant as JSON, but is not valid. */
function isBrokenJson(text: string): boolean {
  if (!/^\s*[[{]/.test(text)) return false;
  // Placeholders outside quotes are numbers or words.
  const filled = text.replaceAll(/\{\{\w+\}\}/g, "0");
  return unlessThrown(() => JSON.parse(filled)) === undefined;
}
