/** What becomes of a failed record, what is counted, and what the log says. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { silentLogger, type LogFields } from "../../../src/common/logging/logger.ts";
import { RetryLater, topic } from "../../../src/index.ts";
import { readLetterEntry } from "../../../src/libraries/client/failures/letter-headers.ts";
import { PartitionFailures } from "../../../src/libraries/client/failures/partition-failures.ts";
import { loggable, RecordRetries } from "../../../src/libraries/client/retries/record-retries.ts";
import { UnreadRequest } from "../../../src/libraries/client/retries/rerun-decoder.ts";
import {
  retryPolicyOf,
  type RetryOptions,
} from "../../../src/libraries/client/failures/retry-policy.ts";
import {
  setOrigin,
  type ConsumerRecord,
} from "../../../src/libraries/client/reading/consumer-record.ts";
import { RecordDecodeError } from "../../../src/libraries/client/reading/topic-decoder.ts";
import { KitScene } from "../kit-scene.fixture.ts";

const dead = topic("dead", { partitions: 5, config: { "retention.ms": -1 } });
const declined = new Error("declined");
const ORIGIN = { topic: "payments", partition: 0, offset: 7, timestamp: 0 };

/** The retries of a group, and two records of the second partition of its topic. */
async function open(retry: RetryOptions, onLetter?: () => Promise<void>) {
  const scene = await KitScene.open();
  const lines: (LogFields & { level: string; message: string })[] = [];
  const log = (level: string) => (message: string, fields?: LogFields) =>
    void lines.push({ ...fields, level, message });
  const kafka = await scene.connect({
    logger: { ...silentLogger, warn: log("warn"), error: log("error") },
  });
  await kafka.admin.ensure([dead, topic("t", { partitions: 2 })]);
  const headers = {
    "moldau.deadletter.topic": "payments",
    "moldau.deadletter.attempts": "9",
    "moldau.deadletter.error": "the first error",
  };
  const sent = { partition: 1, key: "k", value: "v", headers };
  await kafka.producer().sendAll("t", [sent, sent]);
  const records: ConsumerRecord[] = [];
  for await (const record of kafka.consume("t", { until: "end" })) records.push(record);
  const policy = retryPolicyOf({ retry, deadLetter: dead })!;
  const retries = new RecordRetries(
    kafka.cluster,
    "g",
    policy,
    onLetter && { onLetter, permissions: [] },
  );
  const failures = new PartitionFailures(policy);
  const stop = new AbortController();
  const writing: boolean[] = [];
  const failed = (offset = 0) => ({
    record: records[offset]!,
    failures,
    signal: stop.signal,
    onWriting: (isWriting: boolean) => void writing.push(isWriting),
  });
  return {
    scene,
    lines,
    retries,
    failures,
    stop,
    writing,
    failed,
    letters: () => scene.broker.topic(dead.name).records(),
    [Symbol.asyncDispose]: () => retries.close().then(() => scene[Symbol.asyncDispose]()),
  };
}

test("a record beyond giveUpMax is retried, and its warning says why and what to do", async () => {
  await using group = await open({ attempts: 2, giveUpMax: 1 });
  const outcomes: string[] = [];
  for (const offset of [0, 1])
    for (const errors of [1, 2])
      outcomes.push(await group.retries.recover(group.failed(offset), declined, errors));
  assert.deepEqual(outcomes, ["retry", "dead", "retry", "retry"]);
  assert.deepEqual(
    group.lines.map(({ level, message }) => `${level}: ${message}`),
    [
      "warn: a record failed and is retried",
      "warn: a record went to the dead letter topic",
      "warn: a record failed and is retried",
      "warn: a record failed and is retried without a limit, because its partition has reached retry.giveUpMax",
    ],
  );
  assert.match(String(group.lines.at(-1)?.remedy), /--clear-failures/);
  assert.partialDeepStrictEqual(group.failures.report(0), { givenUp: 1, failure: { offset: 1 } });
  assert.ok(group.lines.every((line) => !("rerunOf" in line)));
  assert.deepEqual(
    (await group.letters()).map(({ partition }) => partition),
    [1],
  );
});

for (const kind of ["a rerun", "a record with one attempt", "a rejected record"]) {
  test(`the letter of ${kind} is written beyond giveUpMax, and does not count`, async () => {
    const attempts = kind === "a record with one attempt" ? 1 : 2;
    await using group = await open({ attempts, giveUpMax: 1 });
    const { retries, failures } = group;
    const failed = group.failed();
    failures.inherit({ givenUp: 1 });
    if (kind === "a rerun") {
      setOrigin(failed.record, ORIGIN);
      await retries.recover(failed, declined, 1);
    }
    const outcome = await (kind === "a rejected record"
      ? retries.reject(failed, declined)
      : retries.recover(failed, declined, attempts));
    assert.deepEqual([outcome, failures.report(0)], ["dead", { givenUp: 1, failure: undefined }]);
  });
}

test("the delay grows with the attempts of a former owner, and with errors that use up no attempt", async () => {
  await using group = await open({ attempts: 10, delayMs: 100 });
  group.failures.inherit({ failure: { offset: 0, attempts: 3, sinceMs: 0, name: "Error" } });
  await group.retries.recover(group.failed(0), declined, 1);
  await group.retries.recover(group.failed(1), new RetryLater(), 6);
  const [inherited, postponed] = group.lines.map(({ delayMs }) => Number(delayMs));
  assert.ok(Math.abs(inherited! / 800 - 1) <= 0.2, `${inherited}`);
  assert.ok(Math.abs(postponed! / 3_200 - 1) <= 0.2, `${postponed}`);
  assert.partialDeepStrictEqual(group.lines, [
    { message: "a record failed and is retried", attempt: 4 },
    { message: "a record failed and is retried after 6 errors", attempt: 1 },
  ]);
});

test("a last attempt that fails after a revocation is logged, and makes no letter", async () => {
  await using group = await open({ attempts: 1 });
  group.stop.abort();
  assert.equal(await group.retries.recover(group.failed(), declined, 1), "cancelled");
  assert.deepEqual(
    [group.lines.map(({ error }) => error), await group.letters()],
    [[declined], []],
  );
});

test("a refused letter is logged with the command for its topic, and a revocation leaves its record unfinished", async () => {
  await using group = await open({ attempts: 1 });
  group.scene.broker.faults.answer("Produce", "TOPIC_AUTHORIZATION_FAILED", { times: Infinity });
  const recovering = group.retries.recover(group.failed(), declined, 1);
  const line = await group.scene.until("a refusal", () => group.lines[0]);
  group.stop.abort();
  assert.equal(await recovering, "cancelled");
  assert.match(String(line.remedy), /moldau topic create dead .*--partitions[= ]5/);
  assert.equal(group.failures.report(0).failure?.heldBy, "deadLetter");
});

test("closing drops a letter that the broker does not take, without a wait", async () => {
  await using group = await open({ attempts: 1 });
  const { broker } = group.scene;
  broker.faults.answer("Produce", "NOT_ENOUGH_REPLICAS", { times: Infinity });
  const recovering = group.retries.recover(group.failed(), declined, 1);
  await group.scene.pause(500);
  group.stop.abort();
  await group.retries.close();
  broker.faults.heal();
  assert.deepEqual([await recovering, await group.letters()], ["cancelled", []]);
});

test("a rerun that no member reads keeps the facts of its former letter", async () => {
  await using group = await open({}, () => assert.fail("the record has not failed again"));
  const failed = group.failed();
  setOrigin(failed.record, ORIGIN);
  assert.equal(await group.retries.reject(failed, new UnreadRequest(failed.record)), "dead");
  const [letter] = await group.letters();
  assert.partialDeepStrictEqual(readLetterEntry(letter!.headers), {
    attempts: 9,
    error: "the first error",
  });
  assert.deepEqual(
    group.lines.map(({ remedy }) => remedy),
    ["Start a member of the group that reads payments, and run the letter again."],
  );
});

test("the letter of an undecodable record is logged with the remedy of its cause, and a revocation waits for the listener", async () => {
  await using group = await open(
    {},
    async (): Promise<void> => void seen.push(group.writing.at(-1)),
  );
  const failed = group.failed();
  const cause = Object.assign(new Error("no schema"), { remedy: "Register the schema." });
  const seen: unknown[] = [];
  await group.retries.reject(failed, new RecordDecodeError(failed.record, "value", cause));
  assert.deepEqual([seen, group.writing.at(-1)], [[true], false]);
  assert.partialDeepStrictEqual(group.lines, [
    { level: "error", message: "a record cannot be decoded, and went to the dead letter topic" },
  ]);
  assert.match(String(group.lines[0]?.remedy), /^Register the schema\. List the letters/);
});

test("only an error that a logger can read is logged as an object", () => {
  const unreadable = Object.defineProperty(new Error("declined"), "cause", {
    get: () => assert.fail("the cause cannot be read"),
  });
  assert.deepEqual(
    [declined, unreadable, { name: "Fault", message: "declined" }, 42].map((thrown) =>
      loggable(thrown),
    ),
    [declined, "declined", "declined", "42"],
  );
});
