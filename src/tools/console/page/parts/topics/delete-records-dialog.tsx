import type { JSX } from "preact";
import { useState } from "preact/hooks";
import * as format from "../../state/format.ts";
import { Field } from "../common/field.tsx";
import { FormDialog } from "../common/form-dialog.tsx";
import { partitionOptions } from "./partition-options.ts";
import { showToast } from "../common/toast.tsx";
import { UndoOutlook } from "../backup/undo.tsx";
import { useChange } from "../common/plan.tsx";
import { deleteRecords } from "../../../../changes/declared/topics.ts";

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
  const isAll = partition === "";
  const part = isAll ? {} : { partition, before: before || undefined };
  const plan = useChange(deleteRecords, { name: topic, ...part });
  const needsName = isAll || plan.losses.length > 0 || plan.problem !== undefined;
  const run = async (): Promise<void> => {
    const { deleted } = await plan.confirm();
    showToast(`Up to ${format.plural(deleted, "record")} deleted`);
    onClose();
    onDone();
  };
  return (
    <FormDialog
      title="Delete records"
      plan={plan}
      confirm={needsName ? { noun: "topic", name: topic } : undefined}
      submit={{ label: "Delete records", kind: "danger", run }}
      code={plan.code}
      onClose={onClose}
    >
      <p>
        This deletes records of <strong>{topic}</strong>. The topic keeps its settings, and groups
        keep their offsets.
      </p>
      <UndoOutlook />
      <Field
        label="Records of"
        autofocus
        options={partitionOptions(partitions)}
        value={partition}
        onInput={setPartition}
      />
      {isAll ? null : (
        <Field
          label="First offset to keep (empty: delete all)"
          type="number"
          min={0}
          value={before}
          onInput={setBefore}
        />
      )}
    </FormDialog>
  );
}
