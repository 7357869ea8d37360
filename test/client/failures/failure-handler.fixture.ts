import assert from "node:assert/strict";
import { once } from "node:events";
import { isKafkaError, RetryLater, Unprocessable } from "../../../src/index.ts";
import type { FailureLedger, Outcome } from "./failure-ledger.fixture.ts";
import {
  checkBytes,
  checkDecoded,
  partitionOf,
  placeOf,
  rerunPlaceOf,
  type Entry,
  type SourceRecord,
} from "./failure-records.fixture.ts";
import type { Call, MemberWatch } from "./failure-watch.fixture.ts";
import { TIMEOUT_MS, type FailureWorld, type Way } from "./failure-world.fixture.ts";

/** These exceed a worker's timeout, then also `maxPollIntervalMs`, and then also the wait of a stop. */
const HANGS_MS = [3_500, 14_000, 30_000];

function refuse(): never {
  throw new Error("this property cannot be read");
}

const UNREADABLE = { get: refuse, enumerable: true };
const GETTERS = {
  stack: UNREADABLE,
  name: UNREADABLE,
  message: UNREADABLE,
  cause: UNREADABLE,
  code: UNREADABLE,
};

/** What programs throw. */
const THROWN: readonly ((message: string) => unknown)[] = [
  (message) => new Error(message),
  (message) => new TypeError(message),
  (message) => message,
  () => undefined,
  () => null,
  () => Symbol("failed"),
  () => Object.create(null),
  () => Object.defineProperties({}, GETTERS),
  (message) => Object.defineProperties(new Error(message), GETTERS),
];

interface HandlerParts {
  readonly way: Way;
  readonly ledger: FailureLedger;
  readonly watch: MemberWatch;
}

/** The function of a careless program. It changes its records, throws anything, hangs, and may ignore its signal. */
export class CarelessHandler {
  readonly #world: FailureWorld;
  readonly #parts: HandlerParts;

  constructor(world: FailureWorld, parts: HandlerParts) {
    this.#world = world;
    this.#parts = parts;
  }

  /** Runs `work` for the records, and reports the call. */
  async handle(
    records: SourceRecord[],
    signal: AbortSignal,
    work: (call: Call) => Promise<void>,
  ): Promise<void> {
    const { way, watch } = this.#parts;
    const entries = records.map((record) => this.#entryOf(record));
    const first = records[0]!;
    const partition = first.isRerun ? undefined : partitionOf(first);
    const call = { entries, partition, signal, attempt: first.attempt, beganMs: this.#world.nowMs };
    watch.check("a batch has one partition", () =>
      assert.ok(records.every((one) => partitionOf(one) === partitionOf(first))),
    );
    watch.onCall(call);
    for (const record of records.splice(0)) this.#change(record);
    try {
      await this.#hang(call);
      await work(call);
    } catch (thrown) {
      watch.onOutcome(call, this.#outcomeOf(call, thrown));
      throw thrown;
    }
    // The worker takes a return after the signal for that signal's error.
    if (signal.aborted) watch.onOutcome(call, this.#outcomeOf(call, undefined));
    else watch.onOutcome(call, way.commits === "transaction" ? "returned" : "succeeded");
  }

  /** Calls the gateway for the records. */
  async process(entries: readonly Entry[]): Promise<void> {
    const { scene, random } = this.#world;
    const { watch } = this.#parts;
    if (entries.every(({ sent }) => sent.kind === "ignored")) return;
    if (random.chance(0.5)) await scene.pause(random.below(200));
    const { gateway, isRepaired } = this.#world;
    if (gateway === "busy")
      throw new RetryLater(
        "the gateway is busy",
        random.chance(0.5)
          ? { afterMs: random.pick([500, 3_000, 12_000]), pauseAll: random.chance(0.5) }
          : {},
      );
    if (gateway !== "up" || watch.isCrashed)
      throw random.pick(THROWN)("the gateway gave no answer within 30 s");
    for (const { sent } of isRepaired ? [] : entries) {
      if (sent.kind === "invalid") throw new Unprocessable(`order ${sent.offset} is invalid`);
      if (sent.kind === "poison") throw random.pick(THROWN)(`order ${sent.offset} has no total`);
    }
  }

  #outcomeOf(call: Call, thrown: unknown): Outcome {
    const { watch } = this.#parts;
    const { nowMs } = this.#world;
    // The brokers have failed `send`, which says nothing about the record.
    if (isKafkaError(thrown)) return "postponed";
    if (thrown instanceof Unprocessable) return "invalid";
    if (thrown instanceof RetryLater) {
      if (this.#parts.way.order !== "key" || thrown.pauseAll)
        watch.pauses.push({ fromMs: nowMs, untilMs: nowMs + (thrown.afterMs ?? 0) });
      return "postponed";
    }
    return call.signal.aborted && nowMs - call.beganMs < TIMEOUT_MS - 1 ? "postponed" : "failed";
  }

  #entryOf(record: SourceRecord): Entry {
    const { watch } = this.#parts;
    const sent = this.#world.sent.get(placeOf(record.origin))!;
    watch.check("a call gets the value that was sent", () => checkDecoded(record, sent));
    watch.check("a call gets the bytes that were sent", () => checkBytes(record, sent));
    const { isRerun, timestamp, headers } = record;
    watch.check("a rerun equals the first delivery", () =>
      assert.deepEqual(
        [placeOf(record), timestamp, headers.size],
        [placeOf(sent), sent.timestamp, 1],
      ),
    );
    return { sent, isRerun, place: isRerun ? rerunPlaceOf(sent) : placeOf(sent) };
  }

  #change(record: SourceRecord): void {
    const { watch } = this.#parts;
    const place = placeOf(record);
    if (this.#world.random.chance(0.3))
      for (const bytes of [record.keyBytes, record.valueBytes, record.headers.get("id")])
        bytes?.fill("x");
    switch (record.topic) {
      case "orders":
        record.value.total.cents *= 100;
        return;
      case "refunds":
        record.key?.reverse();
        record.value?.reverse();
        return;
    }
    watch.check("no rerun is dropped", () => assert.fail(`${place} matches no case of the switch`));
  }

  async #hang({ entries, signal }: Call): Promise<void> {
    const { scene, random, nowMs, isRepaired } = this.#world;
    const { ledger, watch } = this.#parts;
    const entry = entries.find(
      ({ sent, place }) => sent.kind === "hanging" && !ledger.has(place, "hung"),
    );
    if (entry === undefined || isRepaired) return;
    ledger.note(entry.place, "hung");
    const hangMs = random.pick(HANGS_MS);
    if (random.chance(0.3)) {
      await Promise.race([once(signal, "abort"), scene.pause(hangMs)]);
      signal.throwIfAborted();
      return;
    }
    watch.hangsUntilMs = Math.max(watch.hangsUntilMs, nowMs + hangMs);
    await scene.pause(hangMs);
  }
}
