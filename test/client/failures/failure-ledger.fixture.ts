import assert from "node:assert/strict";
import { parseCommitNote } from "../../../src/client/failures/commit-note.ts";
import type { OffsetToCommit } from "../../../src/client/group/membership.ts";

export const ATTEMPTS = 3;
export const GIVE_UP_MAX = 2;

/** `poison` fails until the program is repaired, and `invalid` too, but with a limit of one attempt. */
export type OrderKind = "valid" | "poison" | "invalid" | "undecodable";

/** A record that a group has to process: an order in the source topic, or a request in the dead letter topic. */
export interface Entry {
  /** As `topic-partition`. */
  readonly partition: string;
  readonly offset: number;
  readonly key: string;
  readonly kind: OrderKind;
  readonly isRequest: boolean;
}

export function placeOf({ partition, offset }: Pick<Entry, "partition" | "offset">): string {
  return `${partition}@${offset}`;
}

/** What the members of one group have done, and the invariants about it. Each method throws if one is broken. */
export class FailureLedger {
  /** The places of the records that have succeeded, and of those with an acknowledged letter. */
  readonly succeeded = new Set<string>();
  readonly lettered = new Set<string>();
  readonly #failures = new Map<string, number>();
  /** For each partition, its counted letters since the last success. */
  readonly #givenUp = new Map<string, number>();
  /** For each committed offset, the places that were done when it was first sent. */
  readonly #commits: { partition: string; offset: number; done: ReadonlySet<string> }[] = [];

  isDone(place: string): boolean {
    return this.succeeded.has(place) || this.lettered.has(place);
  }

  onSuccess(entry: Entry): void {
    this.succeeded.add(placeOf(entry));
    this.#givenUp.delete(entry.partition);
  }

  onFailure(entry: Entry): void {
    const place = placeOf(entry);
    this.#failures.set(place, (this.#failures.get(place) ?? 0) + 1);
  }

  /** No record becomes a letter before its limit, and an outage does not flood the topic. */
  onLetter(entry: Entry, isCounted: boolean, slack: number): void {
    const place = placeOf(entry);
    this.lettered.add(place);
    if (!isCounted) return;
    assert.ok((this.#failures.get(place) ?? 0) >= ATTEMPTS, `${place} is a letter too early`);
    if (entry.isRequest) return;
    const count = (this.#givenUp.get(entry.partition) ?? 0) + 1;
    this.#givenUp.set(entry.partition, count);
    assert.ok(count <= GIVE_UP_MAX + slack, `${place} is letter ${count} in a row`);
  }

  /** The counts of a member that has crashed are lost. */
  onCrash(): void {
    this.#givenUp.clear();
  }

  /** A note names a record that has failed, and no more often than it has. */
  onCommit({ topic, partition: index, offset, metadata }: OffsetToCommit): void {
    const partition = `${topic}-${index}`;
    this.#commits.push({ partition, offset, done: new Set([...this.succeeded, ...this.lettered]) });
    const failure = parseCommitNote(metadata)?.failure;
    if (failure === undefined || failure.name === "RecordError") return;
    const place = placeOf({ partition, offset: failure.offset });
    assert.ok(failure.offset >= offset, `the commit of ${offset} reports ${place}`);
    assert.ok(
      failure.attempts <= (this.#failures.get(place) ?? 0),
      `${place} has failed less often than ${metadata} says`,
    );
    assert.doesNotMatch(failure.message ?? "", /\d/);
  }

  /** Every record below a committed offset had succeeded or had an acknowledged letter. */
  checkCommits(entries: readonly Entry[]): void {
    const byPartition = Map.groupBy(entries, ({ partition }) => partition);
    for (const { partition, offset, done } of this.#commits) {
      for (const entry of byPartition.get(partition) ?? []) {
        const isKept = entry.offset >= offset || done.has(placeOf(entry));
        assert.ok(isKept, `the commit of ${offset} has passed ${placeOf(entry)}`);
      }
    }
  }
}
