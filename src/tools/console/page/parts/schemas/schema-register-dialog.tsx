import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { SchemaInfo, SchemaResult, SchemaUse } from "../../../shared/schema-api.ts";
import { apiPath, call } from "../../state/api.ts";
import { Button } from "../common/button.tsx";
import { Field } from "../common/field.tsx";
import { FormDialog } from "../common/form-dialog.tsx";
import { registerSnippets } from "../code/schema-snippets.ts";
import { showToast } from "../common/toast.tsx";

const TYPES = [
  ["AVRO", "Avro"],
  ["PROTOBUF", "Protobuf"],
  ["JSON", "JSON Schema"],
] as const;
const EMPTY: SchemaInfo = { type: "AVRO", schema: "", references: [] };

/** Registers a version of a subject, or a new subject. The registry checks the schema before. */
export function RegisterSchemaDialog({
  url,
  subject: known,
  newest = EMPTY,
  onClose,
  onDone,
}: {
  url: string;
  /** `undefined` for a new subject. */
  subject?: string | undefined;
  /** The schema that the new version begins with. */
  newest?: SchemaInfo | undefined;
  onClose: () => void;
  onDone: (subject: string) => void;
}): JSX.Element {
  const [subject, setSubject] = useState(known ?? "");
  const [type, setType] = useState(newest.type);
  const [schema, setSchema] = useState(newest.schema);
  const [references, setReferences] = useState(newest.references);
  const [result, setResult] = useState<SchemaResult | undefined>(undefined);
  const info = { type, schema, references };
  const send = async (dryRun: boolean): Promise<void> => {
    const path = apiPath(["schemas", subject, "versions"]);
    const answer = await call<SchemaResult>("POST", path, { ...info, dryRun });
    setResult(answer);
    if (dryRun || answer.wasKnown || answer.problems.length > 0) return;
    showToast(`Version ${answer.version} of ${subject} registered`);
    onDone(subject);
  };
  const isRefused = result !== undefined && result.problems.length > 0;
  return (
    <FormDialog
      title={known === undefined ? "Register a schema" : `New version of ${known}`}
      wide
      submit={{ label: "Register", run: () => send(false) }}
      buttons={
        <Button disabled={subject === "" || schema === ""} onClick={() => send(true)}>
          Check
        </Button>
      }
      code={registerSnippets(url, subject, info)}
      onInput={() => setResult(undefined)}
      onClose={onClose}
    >
      <div class="fields">
        {known === undefined ? (
          <Field
            label="Subject"
            required
            autofocus
            autocapitalize="none"
            autocomplete="off"
            placeholder="orders-value"
            value={subject}
            onInput={setSubject}
          />
        ) : null}
        <Field label="Format" options={TYPES} value={type} onInput={setType} />
      </div>
      <Field
        label="Schema"
        rows={14}
        required
        spellcheck={false}
        autofocus={known !== undefined}
        aria-invalid={isRefused}
        value={schema}
        onInput={setSchema}
      >
        <div role="status">{result && <Result of={result} subject={subject} />}</div>
      </Field>
      <References of={references} onChange={setReferences} />
    </FormDialog>
  );
}

function Result({ of, subject }: { of: SchemaResult; subject: string }): JSX.Element {
  if (of.problems.length > 0) {
    return (
      <div class="notice error">
        <strong>The registry does not accept this schema:</strong>
        <ul class="reasons">
          {of.problems.map((reason) => (
            <li key={reason}>
              <Reason text={reason} />
            </li>
          ))}
        </ul>
      </div>
    );
  }
  return (
    <div class="notice">
      {of.wasKnown
        ? `${subject} has this schema already: version ${of.version}.`
        : "The registry accepts this schema."}
    </div>
  );
}

/** The form in which registries give a reason. Other texts are shown as they are. */
const REASON =
  /^\{errorType:\s*["'](\w+)["'],\s*description:\s*["'](.*)["'],\s*(?:path|additionalInfo):\s*["'](.*)["']\}$/s;

function Reason({ text }: { text: string }): JSX.Element {
  const [, type, description, place] = REASON.exec(text) ?? [];
  if (description === undefined) return <>{text}</>;
  return (
    <>
      {description} <span class="muted small mono">{`${type} ${place}`}</span>
    </>
  );
}

const NEW_USE: SchemaUse = { name: "", subject: "", version: 1 };

/** The other schemas that the schema uses. */
function References({
  of,
  onChange,
}: {
  of: readonly SchemaUse[];
  onChange: (references: readonly SchemaUse[]) => void;
}): JSX.Element {
  return (
    <fieldset class="choices">
      <legend>References to other schemas</legend>
      {of.map((one, at) => {
        const change = (part: Partial<SchemaUse>): void =>
          onChange(of.with(at, { ...one, ...part }));
        const label = `Reference ${at + 1}`;
        return (
          <div key={at} class="fields end reference" role="group" aria-label={label}>
            <Field
              label="Name in the schema"
              required
              value={one.name}
              onInput={(text) => change({ name: text })}
            />
            <Field
              label="Subject of the reference"
              required
              value={one.subject}
              onInput={(text) => change({ subject: text })}
            />
            <Field
              label="Version"
              type="number"
              min={1}
              required
              value={one.version}
              onInput={(text) => change({ version: Number(text) })}
            />
            <Button
              aria-label={`Remove reference ${at + 1}`}
              onClick={() => onChange(of.toSpliced(at, 1))}
            >
              Remove
            </Button>
          </div>
        );
      })}
      <Button onClick={() => onChange([...of, NEW_USE])}>Add a reference</Button>
    </fieldset>
  );
}
