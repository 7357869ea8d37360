import assert from "node:assert/strict";
import { crc32 } from "node:zlib";
import {
  parseCommitNote,
  type FailureNote,
} from "../../../src/libraries/client/failures/commit-note.ts";
import type { OffsetToCommit } from "../../../src/libraries/client/group/membership.ts";
import {
  partitionOf,
  placeOf,
  rerunPlaceOf,
  type Entry,
  type Position,
  type Sent,
} from "./failure-records.fixture.ts";
import { ATTEMPTS, GIVE_UP_MAX, type FailureWorld } from "./failure-world.fixture.ts";
import { identifyCause } from "../../../src/libraries/client/failures/cause-id.ts";

const BUSY = identifyCause({ name: "RetryLater", message: "the gateway is busy" }).id;

/**
 * How a call has ended for a record.
 *
 * - `returned`: the function of a transactional worker has succeeded, but its transaction may still fail.
 * - `invalid`: the error allows no other attempt.
 * - `postponed`: the function has thrown `RetryLater`, or a stop has aborted it. That is no attempt.
 * - `torn`: its batch has failed after a transaction, so nobody knows which records were processed.
 */
export type Outcome = "succeeded" | "returned" | "failed" | "invalid" | "postponed" | "torn";

/** `covered` means that a transaction of the program has committed an offset past the record. */
type Happening = Outcome | "covered" | "began" | "hung" | "letter" | "undecodable";

const SUCCESS: readonly Happening[] = ["succeeded", "returned"];
const DONE: readonly Happening[] = [...SUCCESS, "letter", "undecodable"];
const ATTEMPT: readonly Happening[] = ["failed", "invalid", "returned", "torn"];

interface Event {
  readonly what: Happening;
  /** Orders the events and commits of a group, also within a millisecond. */
  readonly step: number;
  readonly atMs: number;
}

/** A request in the dead letter topic to run a record again. */
export interface RerunRequest extends Position {
  readonly origin: Position;
  readonly timestamp: number;
}

interface Commit extends Position {
  readonly step: number;
  readonly failure: FailureNote | undefined;
  /** The offset before which the commit calls the records of a key done. */
  readonly doneEnd: (key: string) => number;
}

function doneEndOf({ offset, metadata }: OffsetToCommit): Commit["doneEnd"] {
  const { to = offset, except = "" } = JSON.parse(metadata || "{}").moldauDone ?? {};
  const bytes = Buffer.from(except, "base64");
  const ends = new Map<number, number>();
  for (let at = 0; at < bytes.length; at += 12)
    ends.set(bytes.readUInt32BE(at), offset + bytes.readUInt32BE(at + 4));
  return (key) => ends.get(crc32(key)) ?? to;
}

function count(events: readonly Event[], kinds: readonly Happening[], before = Infinity): number {
  return events.filter(({ what, step }) => step < before && kinds.includes(what)).length;
}

/** What the members of one group have done, and the rules that hold across members. */
export class FailureLedger {
  readonly #world: FailureWorld;
  readonly #events = new Map<string, Event[]>();
  readonly #commits: Commit[] = [];
  /** For each partition, the offsets of its counted letters since the last success. After a seek, a record can get a second letter. */
  readonly #givenUp = new Map<string, Set<number>>();
  readonly #highestSuccess = new Map<string, number>();
  #lastSuccessStep = -1;
  #step = 0;

  constructor(world: FailureWorld) {
    this.#world = world;
  }

  has(place: string, ...kinds: Happening[]): boolean {
    return count(this.#eventsAt(place), kinds) > 0;
  }

  isDone(place: string): boolean {
    return this.has(place, ...DONE);
  }

  attemptsOf(place: string): number {
    return count(this.#eventsAt(place), ATTEMPT);
  }

  lastCommit(partition: string): Commit | undefined {
    return this.#commits.findLast((commit) => partitionOf(commit) === partition);
  }

  note(place: string, what: Happening): void {
    const event = { what, step: this.#step++, atMs: this.#world.nowMs };
    this.#events.set(place, [...this.#eventsAt(place), event]);
  }

  onOutcome({ place, sent, isRerun }: Entry, outcome: Outcome): void {
    this.note(place, outcome);
    if (!SUCCESS.includes(outcome)) return;
    this.#lastSuccessStep = this.#step - 1;
    if (isRerun) return;
    const partition = partitionOf(sent);
    this.#givenUp.delete(partition);
    this.#highestSuccess.set(
      partition,
      Math.max(sent.offset, this.#highestSuccess.get(partition) ?? -1),
    );
  }

  /** An outage does not flood the dead letter topic. Call this for a letter after the last of several attempts. */
  countLetter(sent: Sent, slack: number): void {
    const partition = partitionOf(sent);
    const [began] = this.#eventsAt(placeOf(sent));
    const isPassed = (this.#highestSuccess.get(partition) ?? -1) > sent.offset;
    if (isPassed && this.#lastSuccessStep > began!.step) return;
    const offsets = (this.#givenUp.get(partition) ?? new Set()).add(sent.offset);
    this.#givenUp.set(partition, offsets);
    const letters = offsets.size;
    assert.ok(letters <= GIVE_UP_MAX + slack, `${placeOf(sent)} is letter ${letters} in a row`);
  }

  /** The counts of a member that has crashed or has lost its partitions do not reach the next owner. */
  forgetCounts(): void {
    this.#givenUp.clear();
  }

  onCommit(commit: OffsetToCommit): void {
    const { topic, partition, offset, metadata } = commit;
    const failure = parseCommitNote(metadata)?.failure;
    this.#commits.push({
      topic,
      partition,
      offset,
      failure,
      doneEnd: doneEndOf(commit),
      step: this.#step++,
    });
  }

  /** Judges the commits and letters. Only the end of a run shows which request a worker's rerun belongs to. */
  checkHistory(records: readonly (Sent | RerunRequest)[]): void {
    const commits = Map.groupBy(this.#commits, partitionOf);
    for (const record of records) {
      const place = placeOf(record);
      const events = this.#eventsOf(record);
      const ofPartition = commits.get(partitionOf(record)) ?? [];
      this.#world.check("a commit passes only finished records", () => {
        const first = ofPartition.find(
          ({ offset, doneEnd }) =>
            ("origin" in record ? offset : doneEnd(record.key)) > record.offset,
        );
        const isKept = first === undefined || count(events, [...DONE, "covered"], first.step) > 0;
        assert.ok(isKept, `the commit of ${first?.offset} has passed ${place}`);
      });
      this.#world.check("a record gets its attempts", () => {
        const step = events.find(({ what }) => what === "letter")?.step;
        if (step === undefined || count(events, ["invalid", "torn"], step) > 0) return;
        assert.ok(count(events, ATTEMPT, step) >= ATTEMPTS, `${place} is a letter too early`);
      });
      for (const commit of ofPartition.filter(({ failure }) => failure?.offset === record.offset))
        this.#world.check("a note is true", () => checkNote(commit, place, events));
    }
    const places = new Set(records.map(placeOf));
    for (const { failure, ...commit } of this.#commits) {
      const place = failure && placeOf({ ...commit, offset: failure.offset });
      this.#world.check("a note is true", () =>
        assert.ok(place === undefined || places.has(place), `${place} is no record of the group`),
      );
    }
  }

  #eventsAt(place: string): readonly Event[] {
    return this.#events.get(place) ?? [];
  }

  #eventsOf(record: Sent | RerunRequest): readonly Event[] {
    const own = this.#eventsAt(placeOf(record));
    if (!("origin" in record)) return own;
    const hidden = this.#eventsAt(rerunPlaceOf(record.origin));
    return [...own, ...hidden.filter(({ atMs }) => atMs >= record.timestamp)];
  }
}

/** A note names a record that has failed or hangs, and no more attempts than it has had. */
function checkNote(
  { offset, step, failure }: Commit,
  place: string,
  events: readonly Event[],
): void {
  if (failure === undefined || failure.name === "RecordError") return;
  const text = `the commit of ${offset} says ${JSON.stringify(failure)} of ${place}`;
  assert.ok(failure.offset >= offset, text);
  assert.ok(failure.attempts <= count(events, ATTEMPT, step), text);
  const reasons: Happening[] = failure.name === "StuckCall" ? ["began"] : [...ATTEMPT, "postponed"];
  // A worker itself postpones a record that waits for an earlier call or for its transaction.
  const isOfWorker = failure.name === "RetryLater" && failure.cause !== BUSY;
  assert.ok(isOfWorker || count(events, reasons, step) > 0, text);
  assert.equal(failure.message, undefined);
}
