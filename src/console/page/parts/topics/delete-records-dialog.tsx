import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { RecordsDeleted, RecordsToDelete } from "../../../shared/topic-api.ts";
import { apiPath } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { deleteRecordsSnippets } from "../code/change-snippets.ts";
import { AsCode } from "../code/code.tsx";
import { ConfirmName } from "../common/confirm-name.tsx";
import { Dialog } from "../common/dialog.tsx";
import { showProblem, showToast } from "../common/toast.tsx";
import { callWithUndo, UndoOutlook } from "../backup/undo.tsx";
import { PlanNotice, usePlan } from "../common/plan.tsx";

/** Deletes all records of a topic, or those of one partition before an offset. */
export function DeleteRecordsDialog({
  topic,
  partitions,
  onClose,
  onDone,
}: {
  topic: string;
  partitions: number;
  onClose: () => void;
  onDone: () => void;
}): JSX.Element {
  const [partition, setPartition] = useState("");
  const [before, setBefore] = useState("");
  const [typed, setTyped] = useState("");
  const isAll = partition === "";
  const records: RecordsToDelete = isAll
    ? {}
    : { partition: Number(partition), ...(before === "" ? {} : { before: Number(before) }) };
  const path = apiPath(["topics", topic, "delete-records"]);
  const plan = usePlan([{ method: "POST", path, body: records }]);
  const needsName = isAll || plan.losses.length > 0 || plan.problem !== undefined;
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    try {
      const { deleted } = await callWithUndo<RecordsDeleted>("POST", path, records);
      showToast(`Up to ${format.plural(deleted, "record")} deleted`);
      onDone();
    } catch (thrown) {
      showProblem(thrown);
    }
  };
  return (
    <Dialog title="Delete records" onClose={onClose}>
      <form class="page" onSubmit={(event) => void submit(event)}>
        <p>
          This deletes records of <strong>{topic}</strong>. The topic keeps its settings, and groups
          keep their offsets.
        </p>
        <UndoOutlook />
        <label class="field">
          <span>Records of</span>
          <select
            class="input"
            value={partition}
            onChange={(event) => setPartition(event.currentTarget.value)}
          >
            <option value="">All partitions</option>
            {Array.from({ length: partitions }, (_, index) => (
              <option key={index} value={index}>
                Partition {index}
              </option>
            ))}
          </select>
        </label>
        {isAll ? null : (
          <label class="field">
            <span>First offset to keep (empty: delete all)</span>
            <input
              class="input"
              type="number"
              min={0}
              value={before}
              onInput={(event) => setBefore(event.currentTarget.value)}
            />
          </label>
        )}
        <PlanNotice plan={plan} />
        {needsName ? <ConfirmName noun="topic" typed={typed} onInput={setTyped} /> : null}
        <div class="row">
          <button
            type="submit"
            class="button danger"
            disabled={plan.isLoading || (needsName && typed !== topic)}
          >
            Delete records
          </button>
          <AsCode of={deleteRecordsSnippets(topic, records)} />
        </div>
      </form>
    </Dialog>
  );
}
