import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { commandLine, requestOf } from "../../../../changes/declared/declaration.ts";
import {
  deleteSchema,
  restoreSchema,
  setCompatibility,
  setDefaultCompatibility,
} from "../../../../changes/declared/schemas.ts";
import { Check, Field, type Option } from "../common/field.tsx";
import { FormDialog } from "../common/form-dialog.tsx";
import {
  compatibilitySnippets,
  deleteSchemaSnippets,
  registryFlags,
} from "../code/schema-snippets.ts";
import { showToast } from "../common/toast.tsx";
import { UndoOutlook } from "../backup/undo.tsx";
import { usePlan } from "../common/plan.tsx";
import { Button } from "../common/button.tsx";

/** Each level with its meaning. */
const LEVELS = {
  BACKWARD: "Consumers with the new schema read data of the newest version.",
  BACKWARD_TRANSITIVE: "Consumers with the new schema read data of all versions.",
  FORWARD: "Consumers with the newest version read data of the new schema.",
  FORWARD_TRANSITIVE: "Consumers with any version read data of the new schema.",
  FULL: "The new schema and the newest version read each other's data.",
  FULL_TRANSITIVE: "The new schema and all versions read each other's data.",
  NONE: "Nothing is checked.",
} as const;

function meaningOf(level: string): string {
  return Object.entries(LEVELS).find(([name]) => name === level)?.[1] ?? "";
}

/** Sets the compatibility level of a subject, or of all subjects that have none of their own. */
export function CompatibilityDialog({
  url,
  subject,
  level: before,
  hasOwn = true,
  onClose,
  onDone,
}: {
  url: string;
  subject?: string | undefined;
  level: string;
  /** Whether the subject has a level of its own. */
  hasOwn?: boolean;
  onClose: () => void;
  onDone: () => void;
}): JSX.Element {
  // An empty text is the level of all subjects.
  const [level, setLevel] = useState(hasOwn ? before : "");
  const plan = usePlan([
    subject === undefined
      ? requestOf(setDefaultCompatibility, { level })
      : requestOf(setCompatibility, { subject, level: level === "" ? null : level }),
  ]);
  const run = async (): Promise<void> => {
    await plan.confirm();
    showToast("Compatibility level set");
    onDone();
  };
  const options: Option[] = Object.keys(LEVELS);
  if (subject !== undefined) options.unshift(["", "The level of all subjects"]);
  return (
    <FormDialog
      title={`Compatibility of ${subject ?? "all subjects"}`}
      plan={plan}
      submit={{ label: "Save", run }}
      code={level === "" ? undefined : compatibilitySnippets(url, subject, level)}
      onClose={onClose}
    >
      {subject === undefined ? <p>Subjects with a level of their own keep it.</p> : null}
      <Field label="Level" autofocus options={options} value={level} onInput={setLevel}>
        <p class="muted" role="status">
          {meaningOf(level)}
        </p>
      </Field>
    </FormDialog>
  );
}

interface DeletedProps {
  readonly url: string;
  readonly subject: string;
  /** `undefined` for the whole subject. */
  readonly version?: number | undefined;
  readonly onClose: () => void;
  readonly onDone: () => void;
}

/** Deletes a version or a subject. `isDeleted` says that it is already soft-deleted. */
export function DeleteSchemaDialog({
  url,
  subject,
  version,
  isDeleted = false,
  onClose,
  onDone,
}: DeletedProps & { isDeleted?: boolean }): JSX.Element {
  const [isPermanent, setPermanent] = useState(isDeleted);
  const deletion = { subject, isPermanent, ...(version !== undefined && { version }) };
  const plan = usePlan([requestOf(deleteSchema, deletion)]);
  const what = version === undefined ? "all versions" : `version ${version}`;
  const run = async (): Promise<void> => {
    await plan.confirm();
    showToast(`${version === undefined ? subject : `Version ${version}`} deleted`);
    onDone();
  };
  return (
    <FormDialog
      title={version === undefined ? "Delete the subject" : `Delete version ${version}`}
      plan={plan}
      confirm={{ noun: "subject", name: subject }}
      submit={{ label: "Delete", kind: "danger", run }}
      code={deleteSchemaSnippets(url, deletion, isDeleted)}
      onClose={onClose}
    >
      <p>
        This deletes {what} of <strong style={{ overflowWrap: "anywhere" }}>{subject}</strong>
        {isPermanent ? " permanently." : "."}
      </p>
      {isDeleted ? null : (
        <Check checked={isPermanent} onInput={setPermanent}>
          Delete permanently
        </Check>
      )}
      {isPermanent ? <UndoOutlook /> : <p class="muted">You can restore it later.</p>}
    </FormDialog>
  );
}

/** Brings back a soft-deleted version, or all versions of a subject. */
function RestoreSchemaDialog({
  url,
  subject,
  version,
  onClose,
  onDone,
}: DeletedProps): JSX.Element {
  const input = { subject, versions: version === undefined ? undefined : [version] };
  const plan = usePlan([requestOf(restoreSchema, input)]);
  const run = async (): Promise<void> => {
    await plan.confirm();
    onDone();
  };
  return (
    <FormDialog
      title={`Restore ${version === undefined ? subject : `version ${version}`}`}
      plan={plan}
      submit={{ label: "Restore", run }}
      code={{ cli: commandLine(restoreSchema, input, registryFlags(url)) }}
      onClose={onClose}
    >
      <p>Each version returns with its number and its id.</p>
    </FormDialog>
  );
}

/** The buttons of a soft-deleted version or subject. */
export function DeletedActions({
  name,
  onDone,
  ...deleted
}: Omit<DeletedProps, "onClose"> & { name: string }): JSX.Element {
  const [opened, open] = useState<"restore" | "delete" | undefined>(undefined);
  const onClose = (): void => open(undefined);
  const finish = (): void => {
    onClose();
    onDone();
  };
  const props = { ...deleted, onClose, onDone: finish };
  return (
    <span class="row">
      <Button
        data-changes
        kind="small"
        aria-label={`Restore ${name}`}
        onClick={() => open("restore")}
      >
        Restore
      </Button>
      <Button
        data-changes
        kind="small"
        aria-label={`Delete ${name} permanently`}
        onClick={() => open("delete")}
      >
        Delete permanently
      </Button>
      {opened === "restore" && <RestoreSchemaDialog {...props} />}
      {opened === "delete" && <DeleteSchemaDialog {...props} isDeleted />}
    </span>
  );
}
