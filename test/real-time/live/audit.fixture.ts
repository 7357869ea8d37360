/** Compares everything that a viewer has ever shown with the records that kcat reads. */
import assert from "node:assert/strict";
import { selected, type History, type Version } from "./history.fixture.ts";
import type { Key, Selection } from "./topics.fixture.ts";
import type { Change, Viewer } from "./viewers.fixture.ts";

/** The manual says "about 15 seconds". The rest is for the timers of a page, and for a busy machine. */
const BEHIND_MS_MAX = 20_000;

export interface Truth {
  readonly history: History;
  /** When the writer knew that a record was committed, by its place. */
  readonly committedMs: ReadonlyMap<string, number>;
}

export type Watched = Pick<Viewer, "name" | "selections" | "changes" | "openedMs" | "readMs">;

/**
 * Fails if a viewer has shown a value that was not committed, or a row outside its selection. A view that was not stale must
 * also have had each row at least as new as it had shown it before, as it was at the first request, and as it was
 * {@link BEHIND_MS_MAX} earlier. Returns the number of values that it has checked.
 */
export function audit(viewer: Watched, truth: Truth): number {
  const unknown = viewer.changes.find(({ view }) => !Object.hasOwn(viewer.selections, view));
  assert.equal(unknown, undefined, `${viewer.name} has a view that its route did not select`);
  for (const [view, selection] of Object.entries(viewer.selections)) {
    const changes = viewer.changes.filter((change) => change.view === view);
    const keys = new Set(truth.history[selection.topic].keys());
    for (const { rows } of changes) for (const [key] of rows) keys.add(key);
    const rows = new Map(
      [...keys].map((key) => [key, new Row(`${viewer.name}, ${view}`, selection, key, truth)]),
    );
    changes.forEach((change, index) => {
      for (const [key, json] of change.rows) rows.get(key)!.show(json ?? undefined);
      if (change.stale) return;
      const untilMs = changes[index + 1]?.atMs ?? viewer.readMs;
      const dueMs = Math.max(viewer.openedMs, untilMs - BEHIND_MS_MAX);
      for (const row of rows.values()) row.checkCurrent(dueMs, change);
    });
  }
  return viewer.changes.reduce((count, { rows }) => count + rows.length, 0);
}

/** One key in one view of a viewer. */
class Row {
  readonly #title: string;
  readonly #versions: readonly Version[];
  /** What the selection has of each version. Index 0 stands for the time before the first version, here and below. */
  readonly #values: readonly (string | undefined)[];
  readonly #committedMs: readonly number[];
  #shown: string | undefined;
  /** The viewer has shown this version or a later one. */
  #seen = 0;

  constructor(place: string, selection: Selection, key: Key, { history, committedMs }: Truth) {
    this.#title = `${place} ${JSON.stringify(selection)}, key ${JSON.stringify(key)}`;
    this.#versions = history[selection.topic].get(key) ?? [];
    this.#values = [undefined, ...this.#versions.map((one) => selected(selection, key, one))];
    this.#committedMs = [0, ...this.#versions.map((one) => committedMs.get(one.place) ?? Infinity)];
  }

  show(json: string | undefined): void {
    this.#shown = json;
    if (json === undefined) return;
    const index = this.#values.indexOf(json);
    if (index === -1) {
      const isCommitted = this.#versions.some((version) => version.json === json);
      assert.fail(`${this.#title}: a ${isCommitted ? "foreign" : "never committed"} value ${json}`);
    }
    this.#seen = Math.max(this.#seen, index);
  }

  /** The row must have all versions that were committed before `dueMs`. */
  checkCurrent(dueMs: number, { atMs }: Change): void {
    const fail = (fault: string, index: number): never =>
      assert.fail(
        `${this.#title}: ${fault}, and not stale at ${new Date(atMs).toISOString()}: ` +
          `${this.#shown} in place of ${this.#values[index]} (${this.#versions[index - 1]?.place})`,
      );
    if (!this.#values.includes(this.#shown, this.#seen)) fail("older than before", this.#seen);
    const due = this.#committedMs.findLastIndex((ms) => ms < dueMs);
    const index = this.#values.indexOf(this.#shown, Math.max(due, this.#seen));
    if (index === -1) fail("out of date", due);
    this.#seen = index;
  }
}
