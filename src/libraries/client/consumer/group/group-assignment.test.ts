import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { SimWorld } from "../../../../common/platform/simulated/platform.ts";
import { Cluster } from "../../cluster/cluster.ts";
import { brokerError, KafkaError } from "../../errors/errors.ts";
import { OffsetCommitError } from "../../group/group-offsets.ts";
import type { OffsetToCommit } from "../../group/membership.ts";
import type { ConsumeOptions } from "../consumer-options.ts";
import { Consumer } from "../consumer.ts";
import { fakeMemberships, type FakeMembership } from "../fake-membership.fixture.ts";
import { ModelCluster } from "../model-cluster.fixture.ts";

const place = (partition: number) => ({ topic: "t", partition });

async function start(
  options: ConsumeOptions = {},
  partitions = 2,
  committed: readonly OffsetToCommit[] = [],
) {
  const world = new SimWorld({ seed: 1 });
  const { network } = world.host("b1").start().platform;
  const hosts = [{ host: "b1", network }];
  const { clock } = world;
  const model = await clock.wait(ModelCluster.start(clock, hosts));
  model.addTopic("t", partitions);
  const { platform } = world.host("client").start();
  const { bootstrap } = model;
  const cluster = await clock.wait(Cluster.connect({ platform, bootstrap }));
  const places = Array.from({ length: partitions }, (_, partition) => place(partition));
  const fake = fakeMemberships(places, committed);
  const consumer = new Consumer(
    cluster,
    "t",
    { group: "g", rebalanceTimeoutMs: 10_000, ...options },
    { createMembership: fake.createMembership },
  );
  return {
    model,
    clock,
    consumer,
    fake,
    member: (): FakeMembership => fake.made.at(-1)!,
    /** The committed offsets by partition. */
    stored: () =>
      fake.made
        .at(-1)!
        .stored.toSorted((a, b) => a.partition - b.partition)
        .map(({ offset }) => offset),
    end: async () => {
      await clock.wait(consumer.close());
      cluster.close();
    },
  };
}

test("a partition is revoked after its record is processed and committed", async () => {
  const { model, clock, consumer, member, stored, end } = await start();
  for (let i = 0; i < 3; i++) model.log("t", 0).append([`a${i}`]);
  const iterator = consumer[Symbol.asyncIterator]();
  await clock.wait(iterator.next());
  await clock.wait(iterator.next());
  let isGone = false;
  const revoked = member()
    .revoke([place(0)], "rebalance")
    .then(() => {
      isGone = true;
    });
  await clock.advance(1_000);
  assert.equal(isGone, false);
  // Asking for the next record shows that the one before is processed. The partition has no more records.
  const next = iterator.next();
  await clock.wait(revoked);
  assert.equal(stored()[0], 2);
  assert.deepEqual(consumer.assignment, [place(1)]);
  model.log("t", 1).append(["b"]);
  model.changed();
  assert.equal(String((await clock.wait(next)).value?.value), "b");
  await end();
});

test("revocation waits for a slow record no longer than the rebalance timeout", async () => {
  const { model, clock, consumer, member, stored, end } = await start();
  for (let i = 0; i < 3; i++) model.log("t", 0).append([`a${i}`]);
  const iterator = consumer[Symbol.asyncIterator]();
  await clock.wait(iterator.next());
  await clock.wait(iterator.next());
  const beganMs = clock.monotonicMs();
  await clock.wait(member().revoke([place(0)], "rebalance"));
  const tookMs = clock.monotonicMs() - beganMs;
  assert.ok(tookMs >= 8_000 && tookMs < 10_000, `${tookMs}`);
  assert.equal(stored()[0], 1);
  await end();
});

test("a group that removes the member ends the revocation: the partitions are lost", async () => {
  const { model, clock, consumer, member, end } = await start({ commit: { everyMs: 3_600_000 } });
  for (let i = 0; i < 3; i++) model.log("t", 0).append([`a${i}`]);
  const changes = consumer.rebalances();
  const iterator = consumer[Symbol.asyncIterator]();
  await clock.wait(iterator.next());
  await clock.wait(iterator.next());
  const fenced = new AbortController();
  const revoked = member().revoke([place(0)], "rebalance", fenced.signal);
  await clock.advance(100);
  fenced.abort();
  const abortedMs = clock.monotonicMs();
  await clock.wait(revoked);
  assert.ok(clock.monotonicMs() - abortedMs < 1000, "it does not wait for the record");
  assert.deepEqual(member().commits, []);
  await changes.next();
  assert.equal((await changes.next()).value?.kind, "lost");
  await end();
});

test("lost partitions are not committed, and are reported as lost", async () => {
  const { model, clock, consumer, member, end } = await start({ commit: { everyMs: 3_600_000 } });
  for (let i = 0; i < 3; i++) model.log("t", 0).append([`a${i}`]);
  const changes = consumer.rebalances();
  const iterator = consumer[Symbol.asyncIterator]();
  await clock.wait(iterator.next());
  await clock.wait(iterator.next());
  await clock.wait(member().revoke([place(0)], "lost"));
  assert.deepEqual(member().commits, []);
  assert.equal((await changes.next()).value?.kind, "assigned");
  assert.equal((await changes.next()).value?.kind, "lost");
  await end();
});

test("partitions assigned again start at the committed offset", async () => {
  const { model, clock, consumer, member, stored, end } = await start({}, 1);
  for (let i = 0; i < 4; i++) model.log("t", 0).append([`a${i}`]);
  const iterator = consumer[Symbol.asyncIterator]();
  for (let i = 0; i < 3; i++) await clock.wait(iterator.next());
  const next = iterator.next();
  await clock.wait(next);
  const revoked = member().revoke([place(0)], "rebalance");
  const more = iterator.next();
  await clock.wait(revoked);
  assert.deepEqual(stored(), [4]);
  await clock.wait(member().assign([place(0)]));
  model.log("t", 0).append(["new"]);
  model.changed();
  assert.equal((await clock.wait(more)).value?.offset, 4);
  await end();
});

test("commits are retried after retriable errors, others end the loop", async () => {
  const { model, clock, consumer, member, stored, end } = await start({}, 1);
  for (let i = 0; i < 6; i++) model.log("t", 0).append([`a${i}`]);
  const iterator = consumer[Symbol.asyncIterator]();
  await clock.wait(iterator.next());
  const { refusals } = member();
  refusals.push(brokerError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, { group: "g" }));
  refusals.push(brokerError(ErrorCode.REBALANCE_IN_PROGRESS, { group: "g" }));
  refusals.push(brokerError(ErrorCode.STALE_MEMBER_EPOCH, { group: "g" }));
  await clock.wait(iterator.next());
  await clock.advance(4_500);
  assert.equal(refusals.length, 0);
  assert.deepEqual(stored(), [1]);
  refusals.push(brokerError(ErrorCode.GROUP_AUTHORIZATION_FAILED, { group: "g" }));
  await clock.wait(iterator.next());
  await clock.advance(1_500);
  for (let i = 0; i < 3; i++) await clock.wait(iterator.next());
  await assert.rejects(clock.wait(iterator.next()), { code: "GROUP_AUTHORIZATION_FAILED" });
  await end();
});

test("a refused commit rejects, though some of its partitions may be committed", async () => {
  const { model, clock, consumer, member, end } = await start({ commit: "manual" });
  model.log("t", 0).append(["a"]);
  await clock.wait(consumer.poll(1_000));
  const refused = brokerError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, place(0));
  member().refusals.push(new OffsetCommitError("g", [{ ...place(0), error: refused }], false));
  await assert.rejects(clock.wait(consumer.commit()), { code: "TOPIC_AUTHORIZATION_FAILED" });
  await clock.wait(consumer.commit());
  assert.equal(member().commits.length, 1);
  await end();
});

test("a failed membership ends the loop with its error; the next loop joins again", async () => {
  const { model, clock, consumer, fake, member, end } = await start({}, 1);
  model.log("t", 0).append(["a"]);
  const iterator = consumer[Symbol.asyncIterator]();
  await clock.wait(iterator.next());
  await clock.wait(member().revoke([place(0)], "lost"));
  const next = iterator.next();
  const reason = new KafkaError("fenced", { code: "FENCED_INSTANCE_ID" });
  member().listener.onFailed(reason);
  await assert.rejects(clock.wait(next), { code: "FENCED_INSTANCE_ID" });
  const [again] = await clock.wait(consumer.poll(1_000));
  assert.equal(String(again?.value), "a");
  assert.equal(fake.made.length, 2);
  await end();
  assert.ok(member().hasLeft);
});

test("waiting for records and taking them count as polls", async () => {
  const { model, clock, consumer, member, end } = await start({}, 1);
  const iterator = consumer[Symbol.asyncIterator]();
  const next = iterator.next();
  await clock.advance(10_000);
  assert.ok(member().polls >= 5);
  const before = member().polls;
  model.log("t", 0).append(Array.from({ length: 5_000 }, (_, i) => `${i}`));
  model.changed();
  await clock.wait(next);
  for (let i = 0; i < 4_000; i++) await clock.wait(iterator.next());
  assert.ok(member().polls - before >= 3);
  await end();
});

test("a committed offset with a leader epoch is validated before reading", async () => {
  for (const onOutOfRange of ["fail", "earliest"] as const) {
    // Committed by a member that had read records of an epoch that the log has lost since.
    const stale = { ...place(0), offset: 5, leaderEpoch: 0 };
    const { model, clock, consumer, end } = await start({ onOutOfRange }, 1, [stale]);
    const log = model.log("t", 0);
    log.append(["a", "b"]);
    log.moveTo(1);
    log.append(["c"]);
    const polled = clock.wait(consumer.poll(5_000));
    if (onOutOfRange === "fail") await assert.rejects(polled, { code: "LOG_TRUNCATED" });
    else {
      const values = (await polled).map(({ value }) => String(value));
      assert.deepEqual(values, ["c"]);
    }
    await end();
  }
});

test("a member without partitions that reads until the end stops at once if the topic is empty", async () => {
  const { clock, consumer, end } = await start({ until: "end" }, 0);
  const beganMs = clock.monotonicMs();
  assert.equal((await clock.wait(consumer[Symbol.asyncIterator]().next())).done, true);
  assert.ok(clock.monotonicMs() - beganMs < 1_000);
  await end();
});

test("commit(offsets) accepts only partitions of the member", async () => {
  const { model, clock, consumer, member, end } = await start({ commit: "manual" });
  model.log("t", 0).append(["a"]);
  await clock.wait(consumer.ready());
  await clock.wait(member().revoke([place(0)], "rebalance"));
  // Another member owns it and may have read more.
  const positions = [0, 1].map((partition) => ({ ...place(partition), offset: 1 }));
  await clock.wait(consumer.commit(positions));
  const stored = member().stored.map(({ partition }) => partition);
  assert.deepEqual(stored, [1]);
  await end();
});

test("a committed offset beyond the log is reset, and the new position is committed", async () => {
  const beyond = { ...place(0), offset: 100, leaderEpoch: -1 };
  const { model, clock, consumer, stored, end } = await start({ until: "end" }, 1, [beyond]);
  for (let i = 0; i < 5; i++) model.log("t", 0).append([`a${i}`]);
  let count = 0;
  await clock.wait(
    consumer.forEach(() => {
      count++;
    }),
  );
  assert.equal(count, 5);
  await end();
  assert.deepEqual(stored(), [5]);
});

test("members offer only the cooperative assignor by default", async () => {
  // With others beside it, members would give up all partitions in each rebalance (KIP-429).
  const { clock, consumer, member, end } = await start();
  await clock.wait(consumer.ready());
  assert.deepEqual(member().options.assignors, ["cooperative-sticky"]);
  await end();
});

test("a transaction commits the records of a partition that is being revoked", async () => {
  const { model, clock, consumer, member, end } = await start({ commit: "manual" }, 1);
  for (let i = 0; i < 3; i++) model.log("t", 0).append([`a${i}`]);
  const records = await clock.wait(consumer.poll(1_000, { max: 2 }));
  const revoked = member().revoke([place(0)], "rebalance");
  const [offset] = consumer.positionsToCommit(records);
  assert.equal(offset?.offset, 2);
  consumer.committed([offset]);
  const next = consumer.poll(100);
  await clock.wait(revoked);
  assert.deepEqual(await clock.wait(next), []);
  assert.deepEqual(consumer.positionsToCommit(), []);
  await end();
});

test("a transaction with records of a partition that was taken away cannot be committed", async () => {
  const { model, clock, consumer, member, end } = await start({ commit: "manual" });
  for (const partition of [0, 1]) model.log("t", partition).append(["a", "b"]);
  const records = await clock.wait(consumer.poll(1_000));
  await clock.wait(member().revoke([place(0)], "lost"));
  for (let attempt = 0; attempt < 2; attempt++)
    assert.throws(() => consumer.positionsToCommit(records), {
      code: "TRANSACTION_ABORTED",
      retriable: false,
      message: /t-0/,
    });
  // The program knows now, and continues with the other partition.
  assert.deepEqual(
    consumer
      .positionsToCommit(records.filter(({ partition }) => partition === 1))
      .map(({ partition }) => partition),
    [1],
  );
  await end();
});
