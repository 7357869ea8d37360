import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { NewSchema, SchemaInfo, SchemaResult, SchemaUse } from "../../../shared/schema-api.ts";
import { apiPath, call } from "../../state/api.ts";
import { AsCode } from "../code/code.tsx";
import { Dialog } from "../common/dialog.tsx";
import { registerSnippets } from "../code/schema-snippets.ts";
import { showProblem, showToast } from "../common/toast.tsx";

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
    try {
      const body: NewSchema = { ...info, dryRun };
      const path = apiPath(["schemas", subject, "versions"]);
      const answer = await call<SchemaResult>("POST", path, body);
      setResult(answer);
      if (dryRun || answer.wasKnown || answer.problems.length > 0) return;
      showToast(`Version ${answer.version} of ${subject} registered`);
      onDone(subject);
    } catch (thrown) {
      showProblem(thrown);
    }
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    void send(false);
  };
  const isRefused = result !== undefined && result.problems.length > 0;
  return (
    <Dialog
      title={known === undefined ? "Register a schema" : `New version of ${known}`}
      onClose={onClose}
      wide
    >
      <form class="page" onSubmit={submit} onInput={() => setResult(undefined)}>
        <div class="fields">
          {known === undefined ? (
            <label class="field">
              <span>Subject</span>
              <input
                class="input"
                required
                autofocus
                autocapitalize="none"
                autocomplete="off"
                placeholder="orders-value"
                value={subject}
                onInput={(event) => setSubject(event.currentTarget.value)}
              />
            </label>
          ) : null}
          <label class="field">
            <span>Format</span>
            <select
              class="input"
              value={type}
              onChange={(event) => setType(event.currentTarget.value)}
            >
              {TYPES.map(([value, name]) => (
                <option key={value} value={value}>
                  {name}
                </option>
              ))}
            </select>
          </label>
        </div>
        <div class="field">
          <label for="schema-text">Schema</label>
          <textarea
            id="schema-text"
            class="input mono"
            rows={14}
            required
            spellcheck={false}
            autofocus={known !== undefined}
            aria-invalid={isRefused}
            aria-describedby="schema-result"
            value={schema}
            onInput={(event) => setSchema(event.currentTarget.value)}
          />
          <div id="schema-result" role="status">
            {result === undefined ? null : <Result of={result} subject={subject} />}
          </div>
        </div>
        <References of={references} onChange={setReferences} />
        <div class="row">
          <button type="submit" class="button primary">
            Register
          </button>
          <button
            type="button"
            class="button"
            disabled={subject === "" || schema === ""}
            onClick={() => void send(true)}
          >
            Check
          </button>
          <AsCode of={registerSnippets(url, subject, info)} />
        </div>
      </form>
    </Dialog>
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
          <div key={at} class="fields reference" role="group" aria-label={label}>
            <label class="field">
              <span>Name in the schema</span>
              <input
                class="input"
                required
                value={one.name}
                onInput={(event) => change({ name: event.currentTarget.value })}
              />
            </label>
            <label class="field">
              <span>Subject of the reference</span>
              <input
                class="input"
                required
                value={one.subject}
                onInput={(event) => change({ subject: event.currentTarget.value })}
              />
            </label>
            <label class="field">
              <span>Version</span>
              <input
                class="input"
                type="number"
                min={1}
                required
                value={one.version}
                onInput={(event) => change({ version: Number(event.currentTarget.value) })}
              />
            </label>
            <div class="field end">
              <button
                type="button"
                class="button"
                aria-label={`Remove reference ${at + 1}`}
                onClick={() => onChange(of.toSpliced(at, 1))}
              >
                Remove
              </button>
            </div>
          </div>
        );
      })}
      <button type="button" class="button" onClick={() => onChange([...of, NEW_USE])}>
        Add a reference
      </button>
    </fieldset>
  );
}
