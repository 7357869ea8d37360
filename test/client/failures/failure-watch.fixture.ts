import assert from "node:assert/strict";
import type { WorkerStatus } from "../../../src/index.ts";
import type { LogFields } from "../../../src/common/logging/logger.ts";
import type { FailureLedger, Outcome } from "./failure-ledger.fixture.ts";
import { partitionOf, placeOf, type Entry, type Sent } from "./failure-records.fixture.ts";
import {
  ATTEMPTS,
  GIVE_UP_MAX,
  isTransactional,
  TIMEOUT_MS,
  WORKER_CALLS_MAX,
  type FailureWorld,
  type Way,
} from "./failure-world.fixture.ts";

/** The time that a member may take to report something. */
const REPORT_MS = 4_000;

/** One call of the program's function. */
export interface Call {
  readonly entries: readonly Entry[];
  /** The partition that it comes from, unless it is the rerun of a worker. */
  readonly partition: string | undefined;
  readonly attempt: number;
  readonly beganMs: number;
  readonly signal: AbortSignal;
}

/** What has happened to a record during one {@link Ownership}. */
interface Progress {
  readonly beganMs: number;
  last: Outcome | "running" | "letter";
  sinceMs: number;
  /** The `attempt` that its next call must have, if that is known. */
  nextAttempt?: number | undefined;
  /** Why it must become a letter without another call. */
  dueBecause?: string;
}

/** The time from the assignment of a partition to its revocation. */
class Ownership {
  readonly records = new Map<number, Progress>();
  isEnding = false;

  offsets(...states: Progress["last"][]): number[] {
    return [...this.records]
      .filter(([, { last }]) => states.includes(last))
      .map(([offset]) => offset);
  }
}

/** The rules for one member. It sees only the calls, warnings, assignments and commits of that member. */
export class MemberWatch {
  isStopping = false;
  isCrashed = false;
  /** Without brokers a member loses its partitions, so only the rules of its group still hold. */
  isCutOff = false;
  /** Until this time a call hangs, which may delay a handover and cost the member its partitions. */
  hangsUntilMs = -Infinity;
  /** A `RetryLater` has asked for no calls between these times. */
  readonly pauses: { readonly fromMs: number; readonly untilMs: number }[] = [];
  readonly #world: FailureWorld;
  readonly #ledger: FailureLedger;
  readonly #way: Way;
  readonly #name: string;
  readonly #owned = new Map<string, Ownership>();
  readonly #running = new Map<Call, Ownership | undefined>();
  readonly #warnings: { message: string; fields: LogFields; atMs: number }[] = [];

  constructor(world: FailureWorld, ledger: FailureLedger, way: Way, name: string) {
    this.#world = world;
    this.#ledger = ledger;
    this.#way = way;
    this.#name = name;
  }

  /** A member that has crashed does nothing any more. */
  check(rule: string, check: () => void): void {
    if (!this.isCrashed && !this.isCutOff) this.#world.check(rule, check, this.#name);
  }

  warnings(pattern: RegExp, sinceMs = 0): LogFields[] {
    return this.#warnings
      .filter(({ message, atMs }) => atMs >= sinceMs && pattern.test(message))
      .map(({ fields }) => fields);
  }

  onWarning(message: string, fields: LogFields): void {
    if (this.isCrashed) return;
    this.#warnings.push({ message, fields, atMs: this.#world.nowMs });
    if (!message.includes("went to the dead letter topic")) return;
    const { topic, partition, offset } = fields;
    const place = placeOf({
      topic: String(topic),
      partition: Number(partition),
      offset: Number(offset),
    });
    this.#ledger.note(place, message.includes("cannot be decoded") ? "undecodable" : "letter");
    const sent = this.#world.sent.get(place);
    if (sent !== undefined) this.#onLetter(sent);
  }

  onAssigned(partition: string): void {
    this.#owned.set(partition, new Ownership());
  }

  onRevoking(partition: string): void {
    const ownership = this.#owned.get(partition);
    if (ownership !== undefined) ownership.isEnding = true;
  }

  /** `isClean` means that the member could commit. */
  onRevoked(partition: string, isClean: boolean): void {
    const ownership = this.#owned.get(partition);
    this.#owned.delete(partition);
    if (ownership === undefined || isTransactional(this.#way) || !isClean) return;
    const commit = this.#ledger.lastCommit(partition);
    for (const offset of ownership.offsets("succeeded")) {
      const { key } = this.#world.sent.get(`${partition}@${offset}`)!;
      this.check("a handover commits what is finished", () =>
        assert.ok(offset < (commit?.doneEnd(key) ?? 0), `${partition}@${offset} has succeeded`),
      );
    }
  }

  onStopped(): void {
    for (const { signal } of this.#running.keys())
      this.check("a stop aborts the remaining calls", () => assert.ok(signal.aborted));
  }

  onCall(call: Call): void {
    if (this.isCrashed) return;
    const ownership = this.#owned.get(call.partition ?? "");
    const { place, sent, isRerun } = call.entries[0]!;
    this.check("only the owner calls", () =>
      assert.ok(call.partition === undefined || ownership !== undefined, place),
    );
    this.check("calls keep their limits", () => this.#checkLimits(call));
    if (!isRerun) this.check("records keep their order", () => this.#checkOrder(sent));
    this.#running.set(call, ownership);
    for (const entry of call.entries) this.#ledger.note(entry.place, "began");
    if (isRerun || ownership === undefined) return;
    this.#checkNeed(call, ownership);
    for (const {
      sent: { offset },
    } of call.entries) {
      const { beganMs } = ownership.records.get(offset) ?? call;
      ownership.records.set(offset, { beganMs, last: "running", sinceMs: call.beganMs });
    }
  }

  onOutcome(call: Call, outcome: Outcome): void {
    if (this.isCrashed) return;
    this.#checkHanging(call);
    const ownership = this.#running.get(call);
    this.#running.delete(call);
    for (const entry of call.entries) {
      this.#ledger.onOutcome(entry, outcome);
      const progress = entry.isRerun ? undefined : ownership?.records.get(entry.sent.offset);
      if (ownership === undefined || progress === undefined) continue;
      progress.last = outcome;
      progress.sinceMs = this.#world.nowMs;
      if (call.entries.length > 1) continue;
      if (outcome === "invalid") progress.dueBecause = "its error allows one attempt";
      if (outcome === "postponed") progress.nextAttempt = call.attempt;
      if (outcome !== "failed") continue;
      progress.nextAttempt = call.attempt + 1;
      const later = ownership.offsets("succeeded").find((offset) => {
        const { sinceMs } = ownership.records.get(offset)!;
        return (
          offset > entry.sent.offset && sinceMs > progress.beganMs && sinceMs < progress.sinceMs
        );
      });
      if (call.attempt >= ATTEMPTS && later !== undefined)
        progress.dueBecause = `it has failed ${call.attempt} times while offset ${later} has succeeded`;
    }
  }

  /** Compares the status of a worker with what its function has seen. */
  checkStatus({ alive, stuck, lag, waitingKeys, oldestFailure }: WorkerStatus): void {
    const { nowMs } = this.#world;
    const longestMs = Math.max(
      0,
      ...[...this.#running.keys()].map(({ beganMs }) => nowMs - beganMs),
    );
    if (longestMs < TIMEOUT_MS) assert.ok(alive && !stuck, "no call hangs, but the status says so");
    if (longestMs > TIMEOUT_MS + REPORT_MS) assert.ok(stuck, `a call hangs for ${longestMs} ms`);
    let waiting = 0;
    for (const [partition, ownership] of this.#owned) {
      const open = ownership.offsets("running", "failed", "postponed");
      if (ownership.isEnding || open.length === 0) continue;
      const first = Math.min(...open);
      const reach = Math.max(...ownership.records.keys()) + 1 - first;
      waiting += reach;
      const { nextAttempt, sinceMs } = ownership.records.get(first)!;
      if (nextAttempt === undefined || nowMs - sinceMs < REPORT_MS) continue;
      assert.ok(oldestFailure, `${partition}@${first} fails, but the status has no failure`);
      if (this.#way.order === "key")
        assert.ok(waitingKeys, `${partition}@${first} fails, but no key waits`);
    }
    assert.ok((lag ?? Infinity) >= waiting, `the lag is ${lag}, but ${waiting} records wait`);
  }

  #onLetter(sent: Sent): void {
    const records = this.#owned.get(partitionOf(sent))?.records;
    const last = records?.get(sent.offset)?.last;
    const { nowMs } = this.#world;
    records?.set(sent.offset, { beganMs: nowMs, sinceMs: nowMs, last: "letter" });
    this.check("a postponed record is no letter", () =>
      assert.ok(last !== "postponed", placeOf(sent)),
    );
    // Letters that were counted before a success of another record are acknowledged after it.
    const slack = this.#way.order === "partition" ? 0 : GIVE_UP_MAX;
    if (last === "failed")
      this.check("an outage makes few letters", () => this.#ledger.countLetter(sent, slack));
  }

  #checkLimits({ entries, beganMs }: Call): void {
    assert.ok(this.#running.size < WORKER_CALLS_MAX, "too many calls");
    const isPaused = this.pauses.some(
      ({ fromMs, untilMs }) => beganMs > fromMs && beganMs < untilMs - 1,
    );
    assert.ok(!isPaused, `${entries[0]!.place} starts before afterMs has passed`);
    const others = [...this.#running.keys()].flatMap((other) => other.entries);
    for (const { sent, place } of entries) {
      const other = others.find(
        (one) => partitionOf(one.sent) === partitionOf(sent) && one.sent.key === sent.key,
      );
      assert.ok(other === undefined, `${place} starts while ${other?.place} of its key runs`);
    }
  }

  /** No record starts before its predecessor in the partition or key is done. */
  #checkOrder(sent: Sent): void {
    for (let offset = 0; offset < sent.offset; offset++) {
      const place = placeOf({ ...sent, offset });
      if (this.#way.order === "key" && this.#world.sent.get(place)!.key !== sent.key) continue;
      assert.ok(this.#ledger.isDone(place), `${placeOf(sent)} overtakes ${place}`);
    }
  }

  /** There must be a reason for each call. */
  #checkNeed({ entries, attempt }: Call, { records }: Ownership): void {
    const { place, sent } = entries[0]!;
    const { last, dueBecause, nextAttempt = attempt } = records.get(sent.offset) ?? {};
    this.check("an owner finishes a record once", () =>
      assert.ok(last !== "succeeded" && last !== "letter", `${place} runs again after: ${last}`),
    );
    this.check("a bad record becomes a letter", () =>
      assert.ok(dueBecause === undefined, `${place} runs again, although ${dueBecause}`),
    );
    this.check("attempts are counted", () => {
      const failures = this.#ledger.attemptsOf(place);
      assert.ok(
        attempt === nextAttempt && attempt <= failures + 1,
        `${place} has attempt ${attempt} after ${failures} failures`,
      );
    });
    this.check("a stop starts no record", () => assert.ok(!this.isStopping, `${place} starts`));
  }

  #checkHanging(call: Call): void {
    const { entries, beganMs, signal, partition } = call;
    const { place, sent, isRerun } = entries[0]!;
    const tookMs = Math.round(this.#world.nowMs - beganMs);
    const isKept = !this.isStopping && this.#running.get(call)?.isEnding === false;
    this.check("the signal is aborted at the timeout", () => {
      if (tookMs > TIMEOUT_MS * 1.5) assert.ok(signal.aborted, `${place} took ${tookMs} ms`);
      if (tookMs < TIMEOUT_MS && isKept) assert.ok(!signal.aborted, `${place} took ${tookMs} ms`);
    });
    if (tookMs <= TIMEOUT_MS + REPORT_MS || this.isStopping) return;
    this.check("a hanging call is reported", () => {
      assert.ok(
        this.warnings(/has not returned/, beganMs).length > 0,
        `${place} has hung for ${tookMs} ms without a warning`,
      );
      if (!isKept || isRerun) return;
      const noted = this.#ledger.lastCommit(partition!)?.failure?.offset ?? Infinity;
      assert.ok(noted <= sent.offset, `${place} has hung for ${tookMs} ms without a note`);
    });
  }
}
