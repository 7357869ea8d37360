import type { ComponentChildren, JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import type { BulkAction, BulkResults } from "../../../shared/api.ts";
import { apiPath } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { bulkSnippets } from "../code/change-snippets.ts";
import { AsCode } from "../code/code.tsx";
import { Dialog } from "../common/dialog.tsx";
import { showProblem } from "../common/toast.tsx";
import { callWithUndo, UndoOutlook } from "../backup/undo.tsx";
import { PlanNotice, usePlan, type ChangeRequest } from "../common/plan.tsx";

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

type Result = BulkResults["results"][number];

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
}: {
  title: string;
  about: string;
  /** On the button. */
  verb: string;
  noun: "topic" | "group";
  action: BulkAction["action"];
  heads: readonly string[];
  items: readonly BulkItem[];
  /** Called with the names that are done. */
  onClose: (done: readonly string[]) => void;
}): JSX.Element {
  // The list changes while its items are deleted. The dialog keeps those that it showed first.
  const [items] = useState(given);
  const [typed, setTyped] = useState("");
  const [results, setResults] = useState<readonly Result[]>([]);
  const [isBusy, setBusy] = useState(false);
  const abort = useRef<AbortController | undefined>(undefined);
  const names = items.map(({ name }) => name);
  const requests = requestsFor(action, names);
  const plan = usePlan(requests);
  const wanted = String(items.length);
  const done = results.filter(({ problem }) => problem === undefined).map(({ name }) => name);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const controller = new AbortController();
    abort.current = controller;
    setBusy(true);
    let all: readonly Result[] = [];
    try {
      for (const { path, body } of requests) {
        if (controller.signal.aborted) break;
        const answer = await callWithUndo<BulkResults>("POST", path, body);
        all = [...all, ...answer.results];
        setResults(all);
      }
    } catch (thrown) {
      showProblem(thrown);
    }
    setBusy(false);
  };
  const leave = (): void => {
    abort.current?.abort();
    onClose(done);
  };
  const hasBegun = isBusy || results.length > 0;
  return (
    <Dialog title={title} onClose={leave} wide>
      <form class="page" onSubmit={(event) => void submit(event)}>
        {hasBegun ? (
          <Outcome results={results} total={items.length} noun={noun} />
        ) : (
          <>
            <p>{about}</p>
            <UndoOutlook />
            <PlanNotice plan={plan} />
            <Preview items={items} noun={noun} heads={heads} />
            <label class="field">
              <span>
                Type the number of {noun}s to confirm: {wanted}
              </span>
              <input
                class="input"
                autofocus
                inputMode="numeric"
                value={typed}
                onInput={(event) => setTyped(event.currentTarget.value)}
              />
            </label>
          </>
        )}
        <div class="row">
          {hasBegun ? null : (
            <>
              <button
                type="submit"
                class="button danger"
                disabled={plan.isLoading || typed.trim() !== wanted}
              >
                {verb} {format.plural(items.length, noun)}
              </button>
              <AsCode of={bulkSnippets(action, names)} />
            </>
          )}
          {isBusy ? (
            <button type="button" class="button" onClick={() => abort.current?.abort()}>
              Stop
            </button>
          ) : hasBegun ? (
            <button type="button" class="button primary" onClick={leave}>
              Done
            </button>
          ) : null}
        </div>
      </form>
    </Dialog>
  );
}

function requestsFor(action: BulkAction["action"], names: readonly string[]): ChangeRequest[] {
  const requests: ChangeRequest[] = [];
  for (let from = 0; from < names.length; from += REQUEST_NAMES) {
    const body: BulkAction = { action, names: names.slice(from, from + REQUEST_NAMES) };
    requests.push({ method: "POST", path: apiPath(["bulk"]), body });
  }
  return requests;
}

function Preview({
  items,
  noun,
  heads,
}: {
  items: readonly BulkItem[];
  noun: string;
  heads: readonly string[];
}): JSX.Element {
  const sorted = [...items].sort(
    (a, b) => Number(b.obstacle !== undefined) - Number(a.obstacle !== undefined),
  );
  return (
    <div class="table-wrap short" tabIndex={0} role="region" aria-label="Preview">
      <table>
        <thead>
          <tr>
            <th>{noun === "topic" ? "Topic" : "Group"}</th>
            {heads.map((head) => (
              <th key={head} class="num">
                {head}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {sorted.slice(0, ROWS_MAX).map(({ name, cells, obstacle }) => (
            <tr key={name}>
              <td class="cell-name">
                {name} {obstacle === undefined ? null : <span class="badge warn">{obstacle}</span>}
              </td>
              {cells.map((cell, index) => (
                <td key={heads[index]} class="num">
                  {cell}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      <More count={items.length} />
    </div>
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
      <div class="table-wrap short" tabIndex={0} role="region" aria-label="Results">
        <table>
          <tbody>
            {sorted.slice(0, ROWS_MAX).map(({ name, deleted, problem }) => (
              <tr key={name}>
                <td class="cell-name">{name}</td>
                <td>
                  {problem === undefined ? (
                    <span class="badge good">
                      {deleted === undefined
                        ? "deleted"
                        : `up to ${format.plural(deleted, "record")} deleted`}
                    </span>
                  ) : (
                    <>
                      <span class="badge bad">refused</span> {problem.message}
                    </>
                  )}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
        <More count={results.length} />
      </div>
    </>
  );
}

function More({ count }: { count: number }): JSX.Element | null {
  if (count <= ROWS_MAX) return null;
  return <p class="empty muted">… and {format.count(count - ROWS_MAX)} more</p>;
}
