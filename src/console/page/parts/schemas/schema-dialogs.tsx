import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { CompatibilityChange, SchemaDeletion } from "../../../shared/schema-api.ts";
import { apiPath, call } from "../../state/api.ts";
import { AsCode } from "../code/code.tsx";
import { ConfirmName } from "../common/confirm-name.tsx";
import { Dialog } from "../common/dialog.tsx";
import { compatibilitySnippets, deleteSchemaSnippets } from "../code/schema-snippets.ts";
import { showProblem, showToast } from "../common/toast.tsx";
import { callWithUndo, UndoOutlook } from "../backup/undo.tsx";
import { PlanNotice, usePlan } from "../common/plan.tsx";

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
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const path =
      subject === undefined
        ? "api/schema-compatibility"
        : apiPath(["schemas", subject, "compatibility"]);
    try {
      const body: CompatibilityChange = { level: level === "" ? null : level };
      await call("PUT", path, body);
      showToast("Compatibility level set");
      onDone();
    } catch (thrown) {
      showProblem(thrown);
    }
  };
  return (
    <Dialog
      title={
        subject === undefined ? "Compatibility of all subjects" : `Compatibility of ${subject}`
      }
      onClose={onClose}
    >
      <form class="page" onSubmit={(event) => void submit(event)}>
        {subject === undefined ? <p>Subjects with a level of their own keep it.</p> : null}
        <label class="field">
          <span>Level</span>
          <select
            class="input"
            autofocus
            aria-describedby="level-meaning"
            value={level}
            onChange={(event) => setLevel(event.currentTarget.value)}
          >
            {subject === undefined ? null : <option value="">The level of all subjects</option>}
            {Object.keys(LEVELS).map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
        <p id="level-meaning" class="muted" role="status">
          {meaningOf(level)}
        </p>
        <div class="row">
          <button type="submit" class="button primary">
            Save
          </button>
          {level === "" ? null : <AsCode of={compatibilitySnippets(url, subject, level)} />}
        </div>
      </form>
    </Dialog>
  );
}

/** Deletes a version or a subject. */
export function DeleteSchemaDialog({
  url,
  subject,
  version,
  isDeleted = false,
  onClose,
  onDone,
}: {
  url: string;
  subject: string;
  /** `undefined` for the whole subject. */
  version?: number | undefined;
  /** Whether the subject or version is already soft-deleted. */
  isDeleted?: boolean;
  onClose: () => void;
  onDone: () => void;
}): JSX.Element {
  const [typed, setTyped] = useState("");
  const [isPermanent, setPermanent] = useState(isDeleted);
  const deletion: SchemaDeletion = {
    isPermanent,
    ...(version === undefined ? {} : { version }),
  };
  const path = apiPath(["schemas", subject, "delete"]);
  const plan = usePlan([{ method: "POST", path, body: deletion }]);
  const what = version === undefined ? "all versions" : `version ${version}`;
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    try {
      await callWithUndo("POST", path, deletion);
      showToast(`${version === undefined ? subject : `Version ${version}`} deleted`);
      onDone();
    } catch (thrown) {
      showProblem(thrown);
    }
  };
  return (
    <Dialog
      title={version === undefined ? "Delete the subject" : `Delete version ${version}`}
      onClose={onClose}
    >
      <form class="page" onSubmit={(event) => void submit(event)}>
        <p>
          This deletes {what} of <strong style={{ overflowWrap: "anywhere" }}>{subject}</strong>
          {isPermanent ? " permanently." : "."}
        </p>
        {isDeleted ? null : (
          <label class="check">
            <input
              type="checkbox"
              checked={isPermanent}
              onInput={(event) => setPermanent(event.currentTarget.checked)}
            />
            Delete permanently
          </label>
        )}
        <PlanNotice plan={plan} />
        <UndoOutlook />
        <ConfirmName noun="subject" typed={typed} onInput={setTyped} autofocus />
        <div class="row">
          <button
            type="submit"
            class="button danger"
            disabled={typed !== subject || plan.isLoading}
          >
            Delete
          </button>
          <AsCode of={deleteSchemaSnippets(url, subject, deletion, isDeleted)} />
        </div>
      </form>
    </Dialog>
  );
}
