import assert from "node:assert/strict";
import { test } from "node:test";
import { clientError, kafkaError } from "../../client/errors/errors.ts";
import { ManualClock } from "../testing/manual-clock.ts";
import { findRefusal, RefusedResults } from "./refused-results.ts";

const refusal = kafkaError("refused", { code: "INVALID_TIMESTAMP" });

function open() {
  const clock = new ManualClock(1_000_000);
  const results = new RefusedResults(clock, (topic) => ({
    recordBytesMax: 1,
    deleteRetentionMs: 1,
    hasRetention: false,
    isCompacted: topic === "compacted",
    timestampMsMax: { before: 100_000, after: 200_000 },
  }));
  const check = (aheadMs: number, topic = "plain", key: string | null = null): void =>
    results.check({ topic, key, value: null, headers: [], timestamp: clock.nowMs() + aheadMs });
  return { clock, results, check };
}

test("a refusal is found among the causes of an error", () => {
  const codes = [
    "INVALID_RECORD",
    "INVALID_TIMESTAMP",
    "MESSAGE_TOO_LARGE",
    "RECORD_LIST_TOO_LARGE",
  ] as const;
  for (const code of codes) {
    const cause = kafkaError("refused", { code });
    assert.equal(findRefusal(clientError("TRANSACTION_ABORTED", "aborted", { cause })), cause);
  }
  assert.equal(findRefusal(clientError("TIMED_OUT", "late")), undefined);
});

test("results are checked only after a broker has refused one", () => {
  const { results, check } = open();
  check(900_000, "compacted");
  results.note(refusal, false);
  check(0, "compacted", "key");
  assert.throws(() => check(0, "compacted"), { code: "INVALID_RECORD" });
});

test("each further refusal narrows the valid timestamps, until the program stops", () => {
  const { results, check } = open();
  for (const [before, after] of [
    [100_000, 200_000],
    [99_000, 199_000],
    [92_000, 192_000],
    [50_000, 136_000],
  ] as const) {
    results.note(refusal, false);
    check(-before);
    check(after);
    assert.throws(() => check(-before - 1), { code: "INVALID_TIMESTAMP", remedy: /before/ });
    assert.throws(() => check(after + 1), { remedy: /after/ });
  }
  assert.throws(() => results.note(refusal, false), { cause: refusal, remedy: /clock/ });
});

test("new settings or ten quiet minutes restore the exact limits", () => {
  const { clock, results, check } = open();
  for (const haveChanged of [false, false, true]) results.note(refusal, haveChanged);
  check(200_000);
  results.note(refusal, false);
  assert.throws(() => check(200_000));
  clock.moveTo(1_600_000);
  check(200_000);
  results.note(refusal, false);
  check(200_000);
});
