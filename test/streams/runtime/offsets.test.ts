import assert from "node:assert/strict";
import { test } from "node:test";
import { kafkaError } from "../../../src/libraries/client/errors/errors.ts";
import type { ConsumerRecord } from "../../../src/libraries/client/index.ts";
import { Purger } from "../../../src/libraries/streams/runtime/offsets/purger.ts";
import { SourceTombstones } from "../../../src/libraries/streams/runtime/offsets/source-tombstones.ts";
import { fetchLag } from "../../../src/libraries/streams/runtime/reading/reader.ts";
import { retry } from "../../../src/libraries/streams/runtime/retries.ts";
import { ChangelogFollower } from "../../../src/libraries/streams/runtime/tasks/changelog-follower.ts";
import { RecordOrder } from "../../../src/libraries/streams/runtime/tasks/record-order.ts";
import { TaskInput } from "../../../src/libraries/streams/runtime/tasks/task-input.ts";
import { TombstoneWatch } from "../../../src/libraries/streams/runtime/tasks/tombstone-watch.ts";
import { memoryTaskState } from "../../../src/libraries/streams/state/memory-task-state.ts";
import { Parts, prepareInstance, sharedKit } from "./parts.fixture.ts";

const DAY_MS = 86_400_000;
const kit = await sharedKit();

test("a task continues at a final copy of its offset, and at another copy only on request", async () => {
  await using instance = await prepareInstance(kit, "start", 2);
  const { parts, copies, starts } = instance;
  const facts = async (accept = false) =>
    (await starts(accept)).map(({ offset, isNew, endOffset }) => [
      offset,
      isNew,
      offset < endOffset,
    ]);
  const untouched = [0, true, false];
  await parts.write(["a", "b"]);
  assert.deepEqual(await facts(), [[0, true, true], untouched]);
  assert.equal(parts.takeWarnings(), "");
  const copy = { ...(await starts())[0]!, offset: 2 };
  await copies.write([copy], "final");
  assert.deepEqual(await facts(), [[2, false, false], untouched]);
  assert.match(parts.takeWarnings(), /start.in-0: the group has no offset.*"goesOnAt":2/);
  await copies.write([copy], "running");
  await assert.rejects(starts(), {
    code: "OFFSETS_CHANGED",
    message: /start.in-0: .* has expired or was deleted.* offset 2 or further$/,
    remedy: /acceptOffsets/,
  });
  await parts.setOffset(1);
  assert.deepEqual(await facts(true), [[1, false, true], untouched]);
  assert.match(parts.takeWarnings(), /was set to 1 from outside.*"goesOnAt":1/);
  // A doubt that passes, such as the answer of a former coordinator, stops nothing.
  await copies.write([copy], "final");
  const doubting = facts();
  await kit.pause(1_500);
  await parts.setOffset(2);
  assert.deepEqual(await doubting, [[2, false, false], untouched]);
  assert.equal(parts.takeWarnings(), "");
});

test("rows whose keys have left the source stop a task, unless retention may explain them", async () => {
  await using instance = await prepareInstance(kit, "gone");
  const { parts, program, spec, context } = instance;
  await parts.write(["a", "b"]);
  const start = { ...(await instance.starts())[0]!, isNew: false };
  const watch = (
    keys: string[],
    { acceptOffsets = false, hasRetention = true, hasOtherUses = false, hasLag = true } = {},
  ) => {
    const state = memoryTaskState(spec.stores);
    for (const key of keys)
      state.restore("n", {
        key: Buffer.from(key),
        value: Buffer.from("v"),
        timestamp: 0,
        due: undefined,
      });
    const limits = { ...program.limitsOf(start.topic)!, hasRetention };
    return new SourceTombstones(
      parts.context(context.plan, { acceptOffsets }),
      { tables: ["n"], hasOtherUses },
      { start: { ...start, endOffset: hasLag ? 2 : 0 }, limits, state, signal: context.stopped },
    );
  };
  const check = async (tombstones: SourceTombstones, warning: RegExp): Promise<boolean> => {
    await tombstones.checkAtStart();
    assert.match(parts.takeWarnings(), warning);
    return tombstones.needsCheck;
  };
  const lost = {
    code: "INPUT_LOST",
    message: /gone.in-0: .* keys of 1 .* compaction/,
    remedy: /reset gone.*acceptOffsets/,
  };
  assert.equal(await check(watch(["a", "b"]), /^$/), true);
  const moved = watch([], { hasOtherUses: true });
  assert.equal(await check(moved, /^$/), true);
  moved.noteGap(1);
  assert.match(parts.takeWarnings(), /may have missed tombstones/);
  assert.deepEqual(moved.metadataAt(0), { complete: 0, gap: true, doubt: true });
  const punctual = watch([], { hasOtherUses: true, hasLag: false });
  punctual.noteGap(1);
  assert.equal(punctual.needsCheck, false);
  assert.equal(await check(watch(["c"], { acceptOffsets: true }), /compaction has removed/), false);
  await assert.rejects(watch(["a", "c"]).checkAtStart(), lost);
  await parts.deleteBefore(1);
  assert.equal(await check(watch(["a", "b"]), /they have expired/), true);
  await assert.rejects(watch(["a"], { hasRetention: false }).checkAtStart(), lost);
  const running = watch(["a"], { hasLag: false, hasRetention: false });
  parts.aheadMs = DAY_MS / 2;
  assert.equal(running.needsCheck, false);
  parts.aheadMs++;
  assert.equal(running.needsCheck, true);
  await assert.rejects(running.follow({ committedOffset: 2 }), lost);
});

test("a reader that was too slow for tombstones starts over once, and then stops unless that is accepted", async () => {
  await using parts = await Parts.open(kit, "slow");
  for (const [retentionMs, limitMs] of [
    [DAY_MS, DAY_MS / 2],
    [0, 120_000],
  ] as const) {
    const stores = [retentionMs, 9 * DAY_MS].map((deleteRetentionMs, at) => ({
      changelog: { topic: `t${at}`, topicId: "", deleteRetentionMs, rowBytesMax: 0 },
    }));
    const context = parts.context();
    const strict = new TombstoneWatch(context, stores);
    assert.equal(strict.mustReadAgain(), true);
    parts.aheadMs += limitMs + 1;
    assert.throws(() => strict.mustReadAgain(), { code: "RESTORE_TOO_SLOW" });
    const settings = { ...context.settings, acceptOffsets: true };
    const watch = new TombstoneWatch({ ...context, settings }, stores);
    watch.begin();
    const answers = [1, 0, 0, 1, 1].map((excessMs) => {
      parts.aheadMs += limitMs + excessMs;
      return watch.mustReadAgain();
    });
    assert.deepEqual(answers, [true, false, false, true, false]);
    assert.match(parts.takeWarnings(), /^reading took more than half.*"t0, t1"}$/);
  }
});

test("a restore reads up to the committed end, and starts over if its offset is beyond the log", async () => {
  await using instance = await prepareInstance(kit, "log");
  const { parts, spec, context, reader } = instance;
  const { stopped } = context;
  await parts.write(["a", "b", "c"], "log-n-changelog");
  for (const [offset, keys, warning] of [
    [3, "old", /^$/],
    [1, "b,c,old", /^$/],
    [4, "a,b,c", /restored from the start.*"offset":4/],
  ] as const) {
    const state = memoryTaskState(spec.stores);
    state.restore("n", {
      key: Buffer.from("old"),
      value: Buffer.from("v"),
      timestamp: 0,
      due: undefined,
    });
    state.restoredTo({ store: "n", partition: 0, offset });
    const follower = new ChangelogFollower(context, reader, spec, state);
    assert.deepEqual([follower.isAtEnds, follower.lag], [false, undefined]);
    await follower.listEnds(stopped);
    await kit.pause(500);
    assert.deepEqual(
      [follower.step(), follower.step(), follower.isAtEnds],
      [offset !== 3, false, true],
    );
    const store = state.committed("n");
    assert.equal(
      store
        .range({ limit: 9 })
        .map(({ key }) => key)
        .join(),
      keys,
    );
    assert.deepEqual(
      [store.offset(0), follower.lag, await follower.lacksCommits(stopped)],
      [3, 0, false],
    );
    await follower.listEnds(stopped, () => 4);
    assert.deepEqual([follower.isAtEnds, await follower.lacksCommits(stopped)], [false, true]);
    assert.match(parts.takeWarnings(), warning);
    follower.close();
  }
});

test("partitions are merged by time, and a record waits for those that may be older", async () => {
  await using instance = await prepareInstance(kit, "merge", 2);
  const { parts, context, reader } = instance;
  const send = (partition: number, ...times: number[]) =>
    parts.kafka.producer().sendAll(
      "merge.in",
      times.map((timestamp) => ({ value: "", partition, timestamp })),
    );
  await send(0, 2, 5);
  await send(1, 1, 2);
  const starts = await instance.starts();
  const fetched = starts.map((start) => reader.open(start, 0));
  await kit.pause(500);
  assert.equal(fetchLag(fetched), 4);
  reader.remove(fetched);

  const inputs = starts.map((start) => new TaskInput(context, reader, start));
  const order = new RecordOrder(context, inputs, [], context.stopped);
  const processor = {
    timeOf: ({ timestamp }: ConsumerRecord) => timestamp,
    limitsClock: () => true,
    checksJumps: () => true,
    wallMs: 0,
    process() {},
  };
  const take = (): number | undefined => {
    const input = order.next(processor);
    input?.feed(processor);
    return input?.partition;
  };
  const transaction = await parts.kafka.transactionalProducer("merge").begin();
  await transaction.send("merge.in", { value: "", partition: 1, timestamp: 3 });
  await kit.pause(500);
  assert.deepEqual([take(), take(), take(), take()], [1, 0, 1, undefined]);
  await kit.pause(500);
  assert.equal(take(), undefined);
  assert.deepEqual(
    inputs.map(({ position, clock, hasMisplacedKeys }) => [position, clock.time, hasMisplacedKeys]),
    [
      [1, 2, false],
      [2, 2, false],
    ],
  );
  await transaction.commit();
  await kit.pause(500);
  assert.deepEqual([take(), take(), take()], [1, 0, undefined]);
});

test("committed records are purged, and a lasting refusal is reported once", async () => {
  await using instance = await prepareInstance(kit, "purge");
  const { parts, context, reader } = instance;
  await parts.write(["a", "b"]);
  const input = new TaskInput(context, reader, (await instance.starts())[0]!);
  const purger = new Purger(context);
  for (const [offset, error, earliest, warning] of [
    [1, undefined, 1, /^$/],
    [1, "POLICY_VIOLATION", 1, /^$/],
    [2, undefined, 1, /cannot be deleted.*"purge.in"/],
    [2, "POLICY_VIOLATION", 1, /^$/],
    [2, undefined, 2, /^$/],
  ] as const) {
    // The second row sends no request, so its error answers the third.
    if (error !== undefined) kit.broker.faults.answer("DeleteRecords", error);
    input.committedOffset = offset;
    await purger.purge([input]);
    assert.equal((await parts.kafka.admin.topicOffsets("purge.in"))[0]?.earliest, earliest);
    assert.match(parts.takeWarnings(), warning);
  }
});

test("a transient error is retried, with a warning after 30 seconds, and no other error is", async () => {
  await using parts = await Parts.open(kit, "retry");
  const context = parts.context();
  const { clock } = context.cluster.platform;
  const untilMs = clock.monotonicMs() + 40_000;
  const attempt = (): Promise<never> =>
    Promise.reject(
      clock.monotonicMs() < untilMs
        ? kafkaError("busy", { code: "TIMED_OUT" })
        : new Error("broken"),
    );
  await assert.rejects(retry(context, "asking", context.stopped, attempt), /broken/);
  assert.equal(
    parts.takeWarnings(),
    'asking fails and is retried {"program":"retry","reason":"busy"}',
  );
  const stop = new AbortController();
  await assert.rejects(
    retry(context, "asking", stop.signal, async () => stop.abort()),
    { name: "AbortError" },
  );
});
