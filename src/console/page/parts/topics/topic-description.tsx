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
import { topicNoteSnippets } from "../code/change-snippets.ts";
import { AsCode } from "../code/code.tsx";
import { Dialog } from "../common/dialog.tsx";
import { Markdown } from "./markdown.tsx";
import { refusedBy, showProblem, showToast } from "../common/toast.tsx";

/** The description and labels of a topic, with a button to change them. */
export function TopicNote({ topic }: { topic: TopicRow }): JSX.Element {
  const path = apiPath(["topics", topic.name, "note"]);
  const { state, reload } = useGet<TopicNoteChange>(path);
  const [isOpen, open] = useState(false);
  const note = state.value.path === path ? state.value.value : undefined;
  // Another user may change it.
  useReloadOnChange(reload, topic.noteOffset);
  const { description = "", labels = [] } = note ?? {};
  return (
    <div class="topic-note">
      {description === "" ? null : (
        <div class="about" tabIndex={0} role="region" aria-label="Description">
          <Markdown text={description} />
        </div>
      )}
      <div class="row">
        {labels.map((label) => (
          <a key={label} class="badge accent" href={linkTo(["topics"], { label })}>
            {label}
          </a>
        ))}
        <button
          type="button"
          data-changes
          class="button bare"
          disabled={note === undefined}
          onClick={() => open(true)}
        >
          {description === "" && labels.length === 0 ? "Add a description" : "Edit description"}
        </button>
      </div>
      {isOpen && note !== undefined ? (
        <NoteDialog
          topic={topic.name}
          before={note}
          onClose={() => open(false)}
          onDone={() => {
            open(false);
            reload();
          }}
        />
      ) : null}
    </div>
  );
}

function NoteDialog({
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
  const [isBusy, setBusy] = useState(false);
  const labels = readLabels(labelText);
  const used = [...new Set(topicList.value.flatMap((row) => row.labels))].sort();
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    setBusy(true);
    try {
      const change: TopicNoteChange = { ...before, description, labels };
      await call("PUT", apiPath(["topics", topic, "note"]), change);
      showToast(`The description of ${topic} is saved`);
      onDone();
    } catch (thrown) {
      showProblem(thrown);
      setBusy(false);
    }
  };
  return (
    <Dialog title="Describe the topic" onClose={onClose}>
      <form class="page" onSubmit={(event) => void submit(event)}>
        <label class="field">
          <span>Description</span>
          <textarea
            class="input"
            rows={8}
            autofocus
            maxLength={DESCRIPTION_MAX}
            aria-invalid={refusedBy("NOTE_CHANGED")}
            placeholder="Its owner, its content, and where to ask"
            value={description}
            onInput={(event) => setDescription(event.currentTarget.value)}
          />
        </label>
        <label class="field">
          <span>Labels, separated by commas</span>
          <input
            class="input"
            maxLength={LABELS_MAX * (LABEL_MAX + 2)}
            aria-invalid={refusedBy("BAD_REQUEST")}
            placeholder="billing, personal data"
            value={labelText}
            onInput={(event) => setLabelText(event.currentTarget.value)}
          />
        </label>
        {used.length === 0 ? null : (
          <div class="row" role="group" aria-label="Labels of other topics">
            {used.slice(0, 12).map((label) => (
              <button
                key={label}
                type="button"
                class="button chip"
                aria-pressed={labels.includes(label)}
                onClick={() => {
                  const others = labels.filter((one) => one !== label);
                  const next = others.length < labels.length ? others : [...labels, label];
                  setLabelText(next.join(", "));
                }}
              >
                {label}
              </button>
            ))}
          </div>
        )}
        <p class="muted">Everyone who may read topics of this cluster sees this in the console.</p>
        <div class="row">
          <button type="submit" class="button primary" disabled={isBusy}>
            Save
          </button>
          <AsCode of={topicNoteSnippets(topic, { description, labels })} />
        </div>
      </form>
    </Dialog>
  );
}
