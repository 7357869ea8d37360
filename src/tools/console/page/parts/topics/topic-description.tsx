import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { TopicRow } from "../../../shared/topic-api.ts";
import {
  DESCRIPTION_MAX,
  LABEL_MAX,
  LABELS_MAX,
  readLabels,
  type TopicNoteChange,
} from "../../../shared/topic-note.ts";
import { apiPath, call, useGet, useReloadOnChange } from "../../state/api.ts";
import { topicList } from "../../state/live.ts";
import { linkTo } from "../../state/router.ts";
import { topicNoteSnippets } from "../code/note-snippets.ts";
import { Button } from "../common/button.tsx";
import { Field, toggled } from "../common/field.tsx";
import { FormDialog } from "../common/form-dialog.tsx";
import { refusedBy, showToast } from "../common/toast.tsx";
import { Lazy } from "../frame/lazy.tsx";

/** The description and labels of a topic, which are `undefined` until the server has answered. */
export function useTopicNote(
  name: string,
  topic: TopicRow | undefined,
): { readonly note: TopicNoteChange | undefined; readonly reload: () => void } {
  const path = topic && apiPath(["topics", name, "note"]);
  const { path: loadedPath, value, reload } = useGet<TopicNoteChange>(path);
  // Another user may change it.
  useReloadOnChange(reload, topic?.noteOffset);
  return { note: loadedPath === path ? value : undefined, reload };
}

export function isEmptyNote(note: TopicNoteChange | undefined): boolean {
  return note === undefined || (note.description === "" && note.labels.length === 0);
}

export function TopicNote({ note }: { note: TopicNoteChange | undefined }): JSX.Element | null {
  if (note === undefined || isEmptyNote(note)) return null;
  return (
    <div class="topic-note">
      {note.description === "" ? null : (
        <div class="about" tabIndex={0} role="region" aria-label="Description">
          <Lazy
            load={() => import("./markdown.tsx")}
            pick={(m) => <m.Markdown text={note.description} />}
          />
        </div>
      )}
      <div class="row">
        {note.labels.map((label) => (
          <a key={label} class="badge accent" href={linkTo(["topics"], { label })}>
            {label}
          </a>
        ))}
      </div>
    </div>
  );
}

export function NoteDialog({
  topic,
  before,
  onClose,
  onDone,
}: {
  topic: string;
  before: TopicNoteChange;
  onClose: () => void;
  onDone: () => void;
}): JSX.Element {
  const [description, setDescription] = useState(before.description);
  const [labelText, setLabelText] = useState(before.labels.join(", "));
  const labels = readLabels(labelText);
  const used = [...new Set(topicList.value.flatMap((row) => row.labels))].sort();
  const run = async (): Promise<void> => {
    const change: TopicNoteChange = { ...before, description, labels };
    await call("PUT", apiPath(["topics", topic, "note"]), change);
    showToast(`The description of ${topic} is saved`);
    onClose();
    onDone();
  };
  return (
    <FormDialog
      title="Describe the topic"
      submit={{ label: "Save", run }}
      code={topicNoteSnippets(topic, { description, labels })}
      onClose={onClose}
    >
      <Field
        label="Description"
        rows={8}
        autofocus
        maxLength={DESCRIPTION_MAX}
        aria-invalid={refusedBy("NOTE_CHANGED")}
        placeholder="Its owner, its content, and where to ask"
        value={description}
        onInput={setDescription}
      />
      <Field
        label="Labels, separated by commas"
        maxLength={LABELS_MAX * (LABEL_MAX + 2)}
        aria-invalid={refusedBy("BAD_REQUEST")}
        placeholder="billing, personal data"
        value={labelText}
        onInput={setLabelText}
      />
      {used.length === 0 ? null : (
        <div class="row" role="group" aria-label="Labels of other topics">
          {used.slice(0, 12).map((label) => (
            <Button
              key={label}
              kind="chip"
              aria-pressed={labels.includes(label)}
              onClick={() => setLabelText(toggled(labels, label).join(", "))}
            >
              {label}
            </Button>
          ))}
        </div>
      )}
      <p class="muted">Everyone who may read topics of this cluster sees this in the console.</p>
    </FormDialog>
  );
}
