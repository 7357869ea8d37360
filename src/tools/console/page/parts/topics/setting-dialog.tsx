import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { unlessThrown } from "../../../../../common/core/errors.ts";
import { requestOf } from "../../../../changes/declared/declaration.ts";
import { changeSettings, type SettingsOwner } from "../../../../changes/declared/settings.ts";
import { exampleOf, settingValue } from "../../../../changes/input/settings.ts";
import type { ConfigRow } from "../../../shared/api.ts";
import * as format from "../../state/format.ts";
import { codeOf } from "../code/snippets.ts";
import { Button } from "../common/button.tsx";
import { Field } from "../common/field.tsx";
import { FormDialog } from "../common/form-dialog.tsx";
import { confirmPlan, fetchPlan, usePlan, type ShownPlan } from "../common/plan.tsx";
import { refusedBy, showToast } from "../common/toast.tsx";
import { LossNotice } from "./loss-notice.tsx";

interface EditDialogProps {
  readonly row: ConfigRow;
  /** The value to begin with, instead of the current one. */
  readonly begin?: string | undefined;
  readonly noun: SettingsOwner;
  readonly name: string;
  readonly onClose: () => void;
  readonly onDone: () => void;
}

/** Changes one setting. A change with warnings needs a second click. */
export function EditDialog({
  row,
  begin,
  noun,
  name,
  onClose,
  onDone,
}: EditDialogProps): JSX.Element {
  const [value, setValue] = useState(begin ?? row.value ?? "");
  const [warned, setWarned] = useState<{ value: string | null; plan: ShownPlan } | undefined>(
    undefined,
  );
  const meant = unlessThrown(() => settingValue(row.name, value)) ?? value;
  const meaning = format.settingText(row.name, meant);
  const example = exampleOf(row.name);
  const choices = choicesOf(row);
  const inputOf = (next: string | null) => ({ name, changes: { [row.name]: next } });
  const requestsOf = (next: string | null) => [requestOf(changeSettings[noun], inputOf(next))];
  // A secret is sent only when the user submits it.
  const preview = usePlan(meant === (row.value ?? "") || row.isSensitive ? [] : requestsOf(meant));
  const assess = async (next: string | null): Promise<ShownPlan> => {
    const plan = await fetchPlan(requestsOf(next));
    setWarned(plan.warnings.length > 0 ? { value: next, plan } : undefined);
    return plan;
  };
  const save = async (next: string | null): Promise<void> => {
    const seen = warned?.value === next ? warned.plan : undefined;
    const plan = seen ?? (await assess(next));
    if (seen === undefined && plan.warnings.length > 0) return;
    await confirmPlan(plan, () => assess(next));
    showToast(`${row.name} ${next === null ? "reset" : "changed"}`);
    onClose();
    onDone();
  };
  const validate = () => assess(meant).then(() => showToast("The value is valid"));
  const isWarned = warned?.value === meant || warned?.value === null;
  return (
    <FormDialog
      title={row.name}
      submit={{ label: warned?.value === meant ? "Save anyway" : "Save", run: () => save(meant) }}
      buttons={
        <>
          <Button onClick={validate}>Validate only</Button>
          {row.isDefault ? null : (
            <Button kind="danger" onClick={() => save(null)}>
              {warned?.value === null ? "Reset to default anyway" : "Reset to default"}
            </Button>
          )}
        </>
      }
      code={codeOf(changeSettings[noun], inputOf(meant))}
      onInput={() => setWarned(undefined)}
      onClose={onClose}
    >
      <p>{row.doc}</p>
      <Field
        label={`Value (${row.type})`}
        {...(choices.length > 0 ? { options: choices } : { class: "mono" })}
        autofocus
        aria-invalid={refusedBy("INVALID_CONFIG", "BAD_REQUEST")}
        value={value}
        onInput={setValue}
      >
        {example === undefined ? null : (
          <small class="muted">
            {meaning === undefined
              ? `You can write ${example}.`
              : `${meant === value ? "" : `${meant} = `}${meaning}`}
          </small>
        )}
      </Field>
      {row.defaultValue === null ? null : (
        <p class="muted">
          Default: <code>{valueText(row.defaultValue, false)}</code>
        </p>
      )}
      <LossNotice losses={(isWarned ? warned.plan : preview).warnings} />
    </FormDialog>
  );
}

export function valueText(value: string | null, isSensitive: boolean): string {
  if (isSensitive) return "(secret)";
  if (value === null) return "not set";
  return value === "" ? "(empty)" : value;
}

/** Settings of topics with few values. */
const fewValues: Readonly<Record<string, readonly string[]>> = {
  "cleanup.policy": ["delete", "compact", "compact,delete"],
  "compression.type": ["producer", "uncompressed", "zstd", "lz4", "snappy", "gzip"],
  "message.timestamp.type": ["CreateTime", "LogAppendTime"],
};

/** The values to choose from; empty for a setting with any value. The current one is always there. */
function choicesOf({ name, type, value }: ConfigRow): readonly string[] {
  const known = type === "boolean" ? ["true", "false"] : (fewValues[name] ?? []);
  return known.length === 0 || value === null || known.includes(value) ? known : [value, ...known];
}
