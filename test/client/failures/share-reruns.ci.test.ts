/** The cases of a share group's retries and reruns that its model does not generate. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { checkReaders } from "../../../src/tools/changes/groups/dead-letters.ts";
import { planGroupDeletion } from "../../../src/tools/changes/groups/group-deletion.ts";
import { applyPlan } from "../../../src/tools/changes/plan.ts";
import { only } from "../../../src/libraries/client/calls/outcome.ts";
import {
  RetryLater,
  Unprocessable,
} from "../../../src/libraries/client/failures/handler-errors.ts";
import type { ShareOptions } from "../../../src/libraries/client/share/share-options.ts";
import type { ShareRecord } from "../../../src/libraries/client/share/share-record.ts";
import { json, topic, type Kafka, type WorkerOptions } from "../../../src/index.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { letter, type LetterFacts } from "../dead-letters.fixture.ts";
import { KitScene, numbers } from "../kit-scene.fixture.ts";
import { allow } from "../pairs/pair-scene.fixture.ts";
import { configureShareGroup } from "../share-group.fixture.ts";

let scene: KitScene;
let kafka: Kafka;

before(async () => {
  const acls = [
    ...allow("topic", "acls", "read"),
    ...allow("group", "acls", "read", "alterConfigs"),
    ...allow("topic", "acls-dead", "write"),
  ];
  scene = await KitScene.open({ users: { admin: "secret", worker: { password: "secret", acls } } });
  kafka = await scene.logIn("admin");
});

after(() => scene[Symbol.asyncDispose]());

/** A topic and a share group of this name, whose workers have never read the dead letter topic with these letters. */
async function queue(name: string, letters: readonly LetterFacts[] = []): Promise<string> {
  const dead = `${name}-dead`;
  await kafka.admin.createTopics([
    { name },
    { name: dead, partitions: 2, config: { "retention.ms": -1 } },
  ]);
  await using share = kafka.share(name, { group: name, deadLetter: false });
  await share.ready();
  const records = letters.map((facts) =>
    letter({ group: name, topic: name, value: "1", ...facts }),
  );
  await kafka.producer().sendAll(dead, records);
  return dead;
}

async function logIn(username: string) {
  const warnings: string[] = [];
  const warn = (...parts: unknown[]): void => void warnings.push(JSON.stringify(parts));
  const client = await scene.connect({
    sasl: { mechanism: "SCRAM-SHA-256", username, password: "secret" },
    logger: { debug() {}, info() {}, warn, error: warn },
  });
  return { client, warnings, offsets: [] as number[] };
}

async function startWorker(
  name: string,
  work: (job: ShareRecord<unknown, unknown, unknown>) => unknown = () => undefined,
  { username = "admin", ...options }: Partial<ShareOptions> & { username?: string } = {},
) {
  const { client, warnings, offsets } = await logIn(username);
  const share = client.share(topic(name, { value: json() }), { group: name, ...options });
  const working = share.forEach((job) => {
    offsets.push(job.offset);
    return work(job);
  });
  const stop = (): Promise<void> => share.close().then(() => working);
  return { share, offsets, warnings, [Symbol.asyncDispose]: stop };
}

/** The same with `kafka.worker`. */
async function startQueue(
  name: string,
  work: (job: { readonly offset: number }) => unknown = () => undefined,
  options: Pick<WorkerOptions, "retry" | "concurrency" | "onDecodeError"> = {},
) {
  const { client, warnings, offsets } = await logIn("admin");
  const source = topic(name, { value: json() });
  const worker = client.worker(source, { group: name, order: "none", ...options }, (job) => {
    offsets.push(job.offset);
    return work(job);
  });
  return { offsets, warnings, [Symbol.asyncDispose]: () => worker.stop() };
}

async function untilListed(group: string, wanted: RegExp): Promise<void> {
  const isListed = async (): Promise<boolean> => {
    const { causes } = await kafka.admin.deadLetters({ group, topic: `${group}-dead` });
    const lines = causes.map((one) => `${one.dead} dead, ${one.queued} queued: ${one.message}`);
    return wanted.test(lines.sort().join("\n"));
  };
  await eventually(scene.clock, `the list is ${wanted}`, isListed, {
    everyMs: 1_000,
    withinMs: 60_000,
  });
}

async function send(name: string, count: number): Promise<void> {
  await kafka.producer().sendAll(
    name,
    numbers(count).map((job) => ({ value: `${job}` })),
  );
}

test("a group that begins at the end runs earlier requests, but no aborted one, beside a member that reads none", async () => {
  const others = numbers(300).map((offset) => ({ offset, group: "other" }));
  const dead = await queue("early", [...others, { offset: 7 }, { offset: 8 }]);
  await using plain = await startWorker("early", undefined, { deadLetter: false });
  await plain.share.ready();
  await assert.rejects(kafka.admin.rerunDeadLetters("early", { all: true }), { remedy: /--topic/ });
  const aborted = kafka.transaction("aborted", async (transaction) => {
    const facts = { group: "early", topic: "early", offset: 8, value: "1", action: "rerun" };
    await transaction.send(dead, letter(facts));
    throw new Error("interrupted");
  });
  await assert.rejects(aborted, /interrupted/);
  const record = { topic: "early", partition: 0, offset: 8 };
  await kafka.admin.discardDeadLetters("early", { record, topic: dead });
  await kafka.admin.rerunDeadLetters("early", { all: true, topic: dead });
  assert.match((await checkReaders(kafka.cluster, "early", [dead])).warnings.join(), /No member/);
  await using worker = await startWorker("early", undefined, { from: "latest" });
  await untilListed("early", /^$/);
  assert.deepEqual([worker.offsets, plain.offsets, worker.warnings], [[7], [], []]);
  assert.deepEqual((await checkReaders(kafka.cluster, "early", [dead])).warnings, []);
  assert.deepEqual(worker.share.assignment, [{ topic: "early", partition: 0 }]);
  const { changes } = await planGroupDeletion(kafka.cluster, ["early.moldau-reruns"]);
  assert.match(String(changes[0]?.settled?.error), /early would repeat finished jobs/);
  const both = await planGroupDeletion(kafka.cluster, ["early.moldau-reruns", "early"]);
  assert.match(String(both.changes[0]?.warnings), /repeats all its earlier reruns/);
});

for (const [way, remove] of Object.entries<(group: string) => Promise<void>>({
  call: (group) => kafka.admin.deleteGroup(group),
  list: async (group) => only(await kafka.admin.deleteGroups([group])),
  plan: async (group) => {
    const [result] = await applyPlan(await planGroupDeletion(kafka.cluster, [group]));
    if (result?.error instanceof Error) throw result.error;
  },
})) {
  test(`a ${way} deletes a rerun group with its share group, unless a request would run again`, async () => {
    const [idle, used] = [`${way}-idle`, `${way}-used`];
    const left = async (): Promise<string[]> =>
      (await kafka.admin.listGroups()).flatMap(({ group }) => (group.startsWith(way) ? group : []));
    const foreign = { group: "other", offset: 1, action: "rerun" };
    await queue(idle, [{ offset: 1 }, foreign]);
    const dead = await queue(used, [{ offset: 1 }]);
    await kafka.admin.rerunDeadLetters(used, { all: true, topic: dead });
    {
      await using _idle = await startWorker(idle);
      await using _used = await startWorker(used);
      await untilListed(used, /^$/);
      await assert.rejects(remove(idle), { code: "NON_EMPTY_GROUP" });
      assert.equal((await left()).length, 4);
    }
    await remove(idle);
    await remove(used);
    assert.deepEqual(await left(), [`${used}.moldau-reruns`]);
    // A program may delete each group that it has listed before.
    await remove(`${idle}.moldau-reruns`);
    await remove(`${used}.moldau-reruns`);
    assert.deepEqual(await left(), []);
    await assert.rejects(remove(idle), { code: "GROUP_ID_NOT_FOUND" });
  });
}

for (const [name, start] of Object.entries({
  consumer: () => startWorker("consumer", undefined, { onDecodeError: "reject" }),
  worker: () => startQueue("worker", undefined, { onDecodeError: "skip" }),
})) {
  test(`a rerun that a ${name} cannot decode or does not read becomes a letter again`, async () => {
    const letters = [
      { offset: 1, value: "{bad" },
      { offset: 2, topic: "elsewhere" },
    ];
    const dead = await queue(name, letters);
    await kafka.admin.rerunDeadLetters(name, { all: true, topic: dead });
    await using worker = await start();
    await untilListed(name, /^1 dead, 0 queued: it is not JSON.*\n1 dead, 0 queued: .*elsewhere$/);
    assert.deepEqual(worker.offsets, []);
  });
}

test("a rerun keeps its lock, and becomes a letter at the delivery limit of its group", async () => {
  const dead = await queue("slow", [{ offset: 1 }]);
  const settings = { "share.record.lock.duration.ms": 2_000, "share.delivery.count.limit": 2 };
  await configureShareGroup(kafka, "slow", settings);
  await kafka.admin.rerunDeadLetters("slow", { all: true, topic: dead });
  await using first = await startQueue("slow", async () => {
    await scene.pause(5_000);
    throw new RetryLater("busy", { afterMs: 600_000 });
  });
  await scene.until("the rerun has failed", () => first.warnings.length > 0);
  await scene.pause(40_000);
  await untilListed("slow", /^0 dead, 1 queued/);
  await first[Symbol.asyncDispose]();
  await using second = await startQueue("slow");
  await untilListed("slow", /^1 dead, 0 queued: it was delivered/);
  assert.deepEqual([first.offsets, second.offsets], [[1], []]);
});

test("a worker that may only write letters continues, and runs them with the permissions of its warning", async () => {
  const dead = await queue("acls");
  await configureShareGroup(kafka, "acls");
  const grants = [
    allow("topic", dead, "read"),
    allow("group", "acls.moldau-reruns", "read", "alterConfigs"),
  ];
  for (const [index, acls] of grants.entries()) {
    await send("acls", 1);
    await using worker = await startWorker("acls", (job) => job.reject(), { username: "worker" });
    await untilListed("acls", new RegExp(`^${index + 1} dead`));
    const remedy = "group:acls.moldau-reruns read,write,create,describe-configs topic:acls-dead";
    assert.equal(worker.warnings.filter((line) => line.includes(remedy)).length, 1);
    await kafka.admin.createAcls(acls.map((acl) => ({ ...acl, principal: "User:worker" })));
  }
  await kafka.admin.rerunDeadLetters("acls", { all: true, topic: dead });
  await using worker = await startWorker("acls", undefined, { username: "worker" });
  await untilListed("acls", /^$/);
  assert.deepEqual(worker.offsets, [0, 1]);
});

test("a topic that has become compacted takes requests once it is no longer compacted", async () => {
  const resource = { type: "topic", name: await queue("compact") } as const;
  await send("compact", 1);
  const keys: unknown[] = [];
  await using _ = await startWorker("compact", (job) => keys.push(job.key) === 1 && job.reject(), {
    from: "earliest",
  });
  await untilListed("compact", /^1 dead/);
  await kafka.admin.alterConfigs(resource, { "cleanup.policy": "compact" });
  const rerun = () => kafka.admin.rerunDeadLetters("compact", { all: true, topic: resource.name });
  await assert.rejects(rerun(), { remedy: /cleanup.policy=delete/ });
  await kafka.admin.alterConfigs(resource, { "cleanup.policy": "delete" });
  await scene.until("the rerun is accepted", () => rerun().catch(() => undefined));
  await untilListed("compact", /^$/);
  assert.deepEqual(keys, [null, null]);
});

test("RetryLater uses up no attempt and can pause the worker, and Unprocessable makes a letter at once", async () => {
  await queue("later");
  await send("later", 2);
  const pause = new RetryLater("busy", { afterMs: 3_000, pauseAll: true });
  const errors = [pause, ...numbers(3).map(() => new RetryLater()), new Error("once")];
  const timesMs: number[] = [];
  const work = ({ offset }: { offset: number }): void => {
    timesMs.push(scene.clock.monotonicMs());
    const error = offset === 1 ? new Unprocessable("never") : errors.shift();
    if (error !== undefined) throw error;
  };
  const retry = { attempts: 2, delayMs: 100 };
  await using worker = await startQueue("later", work, { retry, concurrency: 1 });
  await scene.untilDone(kafka, "later");
  await untilListed("later", /^1 dead, 0 queued: never$/);
  assert.deepEqual(
    worker.offsets.toSorted((a, b) => a - b),
    [0, 0, 0, 0, 0, 0, 1],
  );
  assert.ok(timesMs[1]! - timesMs[0]! >= 3_000, "no call must start during the pause");
  assert.ok(timesMs[5]! - timesMs[4]! >= 300, "the delays must grow");
});

test("a waiting job is moved, so it does not block its partition, and is no letter", async () => {
  await queue("blocked");
  await configureShareGroup(kafka, "blocked", { "share.partition.max.record.locks": 100 });
  await send("blocked", 300);
  let isDown = true;
  await using worker = await startQueue("blocked", ({ offset }) => {
    if (offset === 0 && isDown) throw new RetryLater("down");
  });
  await scene.pause(25_000);
  assert.ok(new Set(worker.offsets).size < 150, "the job must block its partition at first");
  await scene.pause(130_000);
  assert.equal(await scene.lagOf(kafka, "blocked"), 1);
  await untilListed("blocked", /^0 dead, 1 queued: down$/);
  assert.equal((await kafka.admin.topicOffsets("blocked-dead"))[0]?.latest, 1, "it moves once");
  isDown = false;
  await scene.pause(30_000);
  await untilListed("blocked", /^$/);
  assert.deepEqual(worker.offsets.filter(Boolean).length, 299);
});

test("an error of the rerun group leaves the loop alone, and the worker joins that group again", async () => {
  const dead = await queue("taken", [{ offset: 9 }]);
  await kafka.admin.rerunDeadLetters("taken", { all: true, topic: dead });
  await using other = kafka.consume(dead, { group: "taken.moldau-reruns" });
  await other.ready();
  await send("taken", 1);
  await using worker = await startWorker("taken", undefined, { from: "earliest" });
  await scene.untilDone(kafka, "taken");
  await scene.until("the worker warns", () => worker.warnings.join().includes("It tries again"));
  await other.close();
  await kafka.admin.deleteGroups(["taken.moldau-reruns"]);
  await scene.until("the letter runs", () => worker.offsets.includes(9));
});
