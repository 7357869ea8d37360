import type { JSX } from "preact";
import { seekOffsets, seekText } from "../../../../changes/declared/groups.ts";
import type { GroupDetail } from "../../../shared/group-api.ts";
import { useReloadOnChange } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { FormDialog } from "../common/form-dialog.tsx";
import { useChange } from "../common/plan.tsx";
import { showToast } from "../common/toast.tsx";
import { offsetsCode, OffsetTable } from "./reset-dialog.tsx";

export interface StuckRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

interface SkipDialogProps {
  readonly detail: GroupDetail;
  readonly record: StuckRecord;
  readonly onClose: () => void;
}

/** Moves a group past the record at which it is stuck. */
export function SkipDialog({ detail, record, onClose }: SkipDialogProps): JSX.Element {
  const { name } = detail;
  const hasMembers = detail.memberRows.length > 0;
  const plan = useChange(seekOffsets, { name, to: [seekText(record, record.offset + 1)] });
  // The plan warns of the members, and their last commits change it.
  useReloadOnChange(() => void plan.preview(), hasMembers);
  const run = async (): Promise<void> => {
    await plan.confirm();
    showToast(`${name} skips the record`);
    onClose();
  };
  return (
    <FormDialog
      title="Skip the record"
      wide
      plan={plan}
      submit={{ label: "Skip", kind: "danger", run, disabled: hasMembers || !plan.answer }}
      code={offsetsCode(detail, plan.code)}
      onClose={onClose}
    >
      <p>
        The group continues after offset {format.count(record.offset)} of {format.partition(record)}
        . The record stays in the topic, and does not become a dead letter.
      </p>
      {plan.answer && <OffsetTable rows={plan.answer.rows} />}
    </FormDialog>
  );
}
