import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import * as format from "../../state/format.ts";
import { Button } from "../common/button.tsx";
import { FormDialog } from "../common/form-dialog.tsx";
import { Table } from "../common/table.tsx";
import { UndoOutlook } from "../backup/undo.tsx";
import { PlanNotice, usePlan } from "../common/plan.tsx";
import {
  changeMany,
  type BulkAction,
  type BulkResult as Result,
} from "../../../../changes/declared/bulk.ts";
import { requestOf, type ChangeRequest } from "../../../../changes/declared/declaration.ts";
import { codeOf } from "../code/snippets.ts";

/** Names in one request. */
const REQUEST_NAMES = 50;
/** Rows of the preview and of the results. Problems come first. */
const ROWS_MAX = 200;

/** A topic or a group that the action is for. */
export interface BulkItem {
  readonly name: string;
  readonly cells: readonly ComponentChildren[];
  /** Why the cluster will refuse it. */
  readonly obstacle?: string | undefined;
}

interface BulkProps {
  title: string;
  about: string;
  /** On the button. */
  verb: string;
  noun: "topic" | "group";
  action: BulkAction;
  heads: readonly string[];
  items: readonly BulkItem[];
  /** Called with the names that are done. */
  onClose: (done: readonly string[]) => void;
}

/** Shows what will be deleted, deletes it after a confirmation, and shows a result for each item. */
export function BulkDialog({
  title,
  about,
  verb,
  noun,
  action,
  heads,
  items: given,
  onClose,
}: BulkProps): JSX.Element {
  // The list changes while its items are deleted. The dialog keeps those that it showed first, with their newest numbers.
  const [first] = useState(given);
  const newest = new Map(given.map((item) => [item.name, item]));
  const items = first.map((item) => newest.get(item.name) ?? item);
  const [results, setResults] = useState<readonly Result[]>([]);
  const [isBusy, setBusy] = useState(false);
  const names = items.map(({ name }) => name);
  const requests = requestsFor(action, names);
  const plan = usePlan<NonNullable<typeof changeMany.answer>>(requests);
  const done = results.filter(({ problem }) => problem === undefined).map(({ name }) => name);
  const run = async (signal: AbortSignal): Promise<void> => {
    setBusy(true);
    let all: readonly Result[] = [];
    try {
      for (const index of requests.keys()) {
        if (signal.aborted) break;
        const answer = await plan.confirm(index);
        all = [...all, ...answer.results];
        setResults(all);
      }
    } finally {
      setBusy(false);
    }
  };
  const leave = (): void => onClose(done);
  const hasBegun = isBusy || results.length > 0;
  const label = `${verb} ${format.plural(items.length, noun)}`;
  return (
    <FormDialog
      title={title}
      wide
      submit={hasBegun ? undefined : { label, kind: "danger", run, disabled: plan.isLoading }}
      confirm={hasBegun ? undefined : { noun, name: items.length }}
      canStop
      buttons={
        hasBegun && (
          <Button kind="primary" onClick={leave}>
            Done
          </Button>
        )
      }
      code={codeOf(changeMany, { action, names })}
      onClose={leave}
    >
      {hasBegun ? (
        <Outcome results={results} total={items.length} noun={noun} />
      ) : (
        <>
          <p>{about}</p>
          <UndoOutlook />
          <PlanNotice plan={plan} />
          <Preview items={items} noun={noun} heads={heads} />
        </>
      )}
    </FormDialog>
  );
}

function requestsFor(action: BulkAction, names: readonly string[]): ChangeRequest[] {
  const requests: ChangeRequest[] = [];
  for (let from = 0; from < names.length; from += REQUEST_NAMES) {
    requests.push(
      requestOf(changeMany, { action, names: names.slice(from, from + REQUEST_NAMES) }),
    );
  }
  return requests;
}

function Preview({ items, noun, heads }: Pick<BulkProps, "items" | "noun" | "heads">): JSX.Element {
  const sorted = [...items].sort(
    (a, b) => Number(b.obstacle !== undefined) - Number(a.obstacle !== undefined),
  );
  return (
    <Table
      label="Preview"
      class="short"
      rows={sorted}
      rowsMax={ROWS_MAX}
      columns={[
        {
          title: noun === "topic" ? "Topic" : "Group",
          class: "cell-name",
          cell: ({ name, obstacle }) => (
            <>
              {name} {obstacle === undefined ? null : <span class="badge warn">{obstacle}</span>}
            </>
          ),
        },
        ...heads.map((title, index) => ({
          title,
          class: "num",
          cell: ({ cells }: BulkItem) => cells[index],
        })),
      ]}
    />
  );
}

function Outcome({
  results,
  total,
  noun,
}: {
  results: readonly Result[];
  total: number;
  noun: string;
}): JSX.Element {
  const failed = results.filter(({ problem }) => problem !== undefined);
  const done = results.length - failed.length;
  const sorted = [...failed, ...results.filter(({ problem }) => problem === undefined)];
  return (
    <>
      <p role="status">
        <strong>
          {format.count(done)} of {format.plural(total, noun)} done
        </strong>
        {failed.length === 0 ? "" : `, ${format.count(failed.length)} refused`}
      </p>
      <div class="meter" aria-hidden="true">
        <span style={{ width: `${(results.length / Math.max(1, total)) * 100}%` }} />
      </div>
      <Table
        label="Results"
        class="short"
        rows={sorted}
        rowsMax={ROWS_MAX}
        columns={[
          { class: "cell-name", cell: ({ name }) => name },
          {
            cell: ({ deleted, problem }) =>
              problem === undefined ? (
                <span class="badge good">
                  {deleted === undefined
                    ? "deleted"
                    : `up to ${format.plural(deleted, "record")} deleted`}
                </span>
              ) : (
                <>
                  <span class="badge bad">refused</span> {problem.message}
                </>
              ),
          },
        ]}
      />
    </>
  );
}
