/** A worker that starts removes the members that have crashed on its machine, and no others. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { uuidBytes } from "../../../src/common/core/uuid.ts";
import type { WorkerOptions } from "../../../src/index.ts";
import type { MachineLocks } from "../../../src/common/platform/machine-locks.ts";
import { runWith } from "../documented-program.fixture.ts";
import { openMachines, SESSION_MS } from "./machines.fixture.ts";
import { forever, group, invoices, orders, refunds } from "./shop.fixture.ts";

const PAUSE_MS_MAX = 1_500;
const asClone = { locks: (own: MachineLocks) => ({ ...own, scope: () => "-snapshot" }) };

for (const other of [undefined, "here", "there"]) {
  test(`a restarted worker continues at once, with ${other === undefined ? "no other instance" : `another instance ${other}`}`, async () => {
    await using shop = await openMachines();
    if (other !== undefined) await shop.settled(other);
    (await shop.settled("here")).network.kill();
    shop.work(await shop.spawn("here"));
    assert.ok((await shop.pauseMs()) <= PAUSE_MS_MAX);
    assert.equal(shop.counts.removals, 1);
    assert.equal((await shop.members()).length, other === undefined ? 1 : 2);
  });
}

test("successors that start together remove all workers of a killed process, and not each other", async () => {
  await using shop = await openMachines();
  const killed = await shop.settled("here");
  shop.work(killed);
  await shop.scene.pause(4_000);
  killed.network.kill();
  const [one, other] = await Promise.all([shop.spawn("here"), shop.spawn("here")]);
  for (const process of [one, one, other]) shop.work(process);
  await shop.scene.pause(4_000);
  assert.equal(shop.counts.removals, 2);
  assert.equal((await shop.members()).length, 3);
});

test("the records of a stopped instance wait for one heartbeat of the other", async () => {
  await using shop = await openMachines();
  await shop.settled("there");
  await (await shop.settled("here")).worker.stop();
  assert.ok((await shop.pauseMs()) <= PAUSE_MS_MAX);
});

test("with the guide's recipe, the other instances take over seven seconds after a crash", async () => {
  await using shop = await openMachines();
  const options = (await runWith(
    {},
    `${markedBlock("worker-short-session")}; return options`,
  )) as WorkerOptions;
  await shop.settled("there", options);
  (await shop.settled("here", options)).network.kill();
  assert.ok((await shop.pauseMs()) <= 7_500);
});

test("a successor does not wait for its predecessor's open transaction", async () => {
  await using shop = await openMachines();
  const options = { group, transactional: true } as const;
  const killed = await shop.spawn("here");
  killed.kafka.worker(orders, options, async (_, { send }) => {
    await send(invoices, { value: 1 });
  });
  await shop.scene.pause(4_000);
  // The offsets are pending too, so the coordinator withholds them from the next owner.
  shop.broker.faults.answer("EndTxn", "CONCURRENT_TRANSACTIONS", { times: Infinity });
  await shop.fill("a");
  await shop.scene.pause(1_000);
  killed.network.kill();
  shop.broker.faults.heal();
  const { kafka } = await shop.spawn("here");
  kafka.worker(orders, options, async (_, { send }) => {
    await send(invoices, { value: 2 });
  });
  await shop.scene.pause(PAUSE_MS_MAX);
  assert.deepEqual(await shop.invoiced(), [2]);
});

const off = { removePredecessors: false };
const classic = { groupProtocol: "classic" } as const;
for (const [when, before, after] of [
  ["it starts on another machine", {}, { machine: "there" }],
  ["it has the option off", {}, { options: off }],
  ["its predecessor had the option off", { options: off }, {}],
  ["its predecessor was a static member", { options: { instanceId: "one" } }, {}],
  ["the group is a classic one", { options: classic }, { options: classic }],
  ["the system has no locks", {}, { locks: () => undefined }],
  ["the machine is unknown", {}, { locks: (own) => ({ ...own, scope: () => undefined }) }],
  ["no lock can be taken", {}, { locks: (own) => ({ ...own, take: () => undefined }) }],
  ["every lock seems free", {}, { locks: (own) => ({ ...own, take: () => () => undefined }) }],
] satisfies [string, Start, Start][]) {
  test(`a successor waits for the session if ${when}`, async () => {
    await using shop = await openMachines();
    const [first, second]: [Start, Start] = [before, after];
    (await shop.settled("here", first.options)).network.kill();
    shop.work(await shop.spawn(second.machine ?? "here", second), second.options);
    assert.ok((await shop.pauseMs()) > SESSION_MS - 5_000);
    assert.equal(shop.counts.removals, 0);
  });
}

interface Start {
  readonly machine?: string;
  readonly options?: Partial<WorkerOptions>;
  readonly locks?: (own: MachineLocks) => MachineLocks | undefined;
}

test("clones of a snapshot do not remove each other, but each removes its own predecessor", async () => {
  await using shop = await openMachines();
  await shop.settled("here", {}, asClone);
  const clone = await shop.settled("there", {}, asClone);
  assert.equal(shop.counts.removals, 0);
  clone.network.kill();
  await shop.settled("there", {}, asClone);
  assert.equal(shop.counts.removals, 1);
  const ids = (await shop.members()).map(({ memberId }) => memberId);
  assert.equal(ids.length, 2);
  for (const id of ids) assert.ok(uuidBytes(id) !== undefined && !id.startsWith("-"), id);
});

test("a plain consumer is not removed", async () => {
  await using shop = await openMachines();
  const killed = await shop.spawn("here");
  await killed.kafka.consume(orders, { group }).ready();
  killed.network.kill();
  await shop.settled("here");
  assert.equal((await shop.members()).length, 2);
});

test("a worker that could not leave is removed only when its last call has returned", async () => {
  await using shop = await openMachines({
    settings: { "group.consumer.session.timeout.ms": 60_000 },
  });
  const { kafka } = await shop.spawn("here");
  const call = Promise.withResolvers<void>();
  const stopped = kafka.worker(orders, { group }, () => call.promise);
  await shop.fill("a");
  await shop.until(() => stopped.isAtWork);
  shop.broker.faults.answer("ConsumerGroupHeartbeat", "UNKNOWN_SERVER_ERROR");
  await stopped.stop({ drainMs: 0 });
  await shop.settled("here");
  assert.equal(shop.counts.removals, 0);
  call.resolve();
  await shop.settled("here");
  assert.equal(shop.counts.removals, 1);
});

test("a worker holds one lock through all its members, and frees it after a stop", async () => {
  await using shop = await openMachines();
  const held = new Set<string>();
  const locks = (own: MachineLocks): MachineLocks => ({
    ...own,
    take(name) {
      const free = own.take(name);
      if (free === undefined) return undefined;
      held.add(name);
      return () => (held.delete(name), free());
    },
  });
  // The worker tries the classic protocol, and then the new one with a new member.
  shop.broker.faults.answer("ConsumerGroupHeartbeat", "INCONSISTENT_GROUP_PROTOCOL");
  shop.broker.faults.answer("JoinGroup", "INCONSISTENT_GROUP_PROTOCOL", { times: Infinity });
  const { worker } = await shop.settled("here", {}, { locks });
  const [member] = await shop.members();
  assert.deepEqual(
    Array.from(held, (name) => member!.memberId.startsWith(name)),
    [true],
  );
  await worker.stop();
  await shop.scene.pause(1);
  assert.equal(held.size, 0);
});

for (const error of ["GROUP_AUTHORIZATION_FAILED", "COORDINATOR_LOAD_IN_PROGRESS"] as const) {
  test(`a worker joins within a second if each description fails with ${error}`, async () => {
    await using shop = await openMachines();
    shop.broker.faults.answer("ConsumerGroupDescribe", error, { times: Infinity });
    shop.work(await shop.spawn("here"));
    assert.ok((await shop.pauseMs()) <= PAUSE_MS_MAX);
  });
}

test("a removal that takes longer continues after the join", async () => {
  await using shop = await openMachines();
  (await shop.settled("here")).network.kill();
  shop.broker.faults.loseAnswer("ConsumerGroupDescribe", { times: Infinity });
  const worker = shop.work(await shop.spawn("here"));
  await shop.scene.pause(PAUSE_MS_MAX);
  assert.ok(worker.status().ready);
  shop.broker.faults.heal();
  assert.ok((await shop.pauseMs()) <= 5_000);
});

test("a worker that stops during the removal leaves no member behind", async () => {
  await using shop = await openMachines();
  (await shop.settled("here")).network.kill();
  shop.broker.faults.answer("ConsumerGroupDescribe", "COORDINATOR_LOAD_IN_PROGRESS", {
    client: "here",
    times: Infinity,
  });
  const worker = (await shop.spawn("here")).kafka.worker(orders, { group }, forever);
  await shop.scene.pause(500);
  await worker.stop();
  await worker.done;
  await shop.scene.pause(2_000);
  assert.equal((await shop.members()).length, 1);
});

test("the permissions of a consumer are enough, unless the group reads a topic that the worker may not describe", async () => {
  const acls = [
    { resourceType: "topic", resourceName: orders.name, operation: "read" },
    { resourceType: "group", resourceName: group, operation: "read" },
  ] as const;
  await using shop = await openMachines({
    users: { root: "secret", ada: { password: "secret", acls } },
  });
  const start = () => shop.settled("here", { deadLetter: false }, { username: "ada" });
  (await start()).network.kill();
  const second = await start();
  assert.equal(shop.counts.removals, 1);
  await shop.kafka.consume(refunds, { group }).ready();
  second.network.kill();
  await start();
  assert.equal(shop.counts.removals, 1);
});
