/** Tests that the console finds the reason why a group makes no progress. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type {
  GroupDetail,
  GroupPartition,
  Verdict,
} from "../../src/tools/console/shared/group-api.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { crashBesideOtherGroup } from "./crash-loop.fixture.ts";
import type { ConsoleClient } from "./console-client.fixture.ts";
import { ConsoleCluster } from "./console.fixture.ts";

const TOPIC = "orders";
const RECORDS = 50;
/** Offset of a record that consumers fail to process. */
const POISON = 20;

let cluster: ConsoleCluster;
let console_: ConsoleClient;
/** Aborted after the tests. */
const stop = new AbortController();

before(async () => {
  cluster = await ConsoleCluster.start();
  console_ = await cluster.startConsole();
  await cluster.kafka.admin.createTopic({ name: TOPIC, partitions: 1 });
  const producer = cluster.kafka.producer();
  for (let index = 0; index < RECORDS; index++) {
    await producer.send(TOPIC, { key: "k", value: JSON.stringify({ number: index }) });
  }
  await producer.close();
  // As before a restart of the broker, which forgets who has committed.
  const client = await cluster.connect("reborn-1");
  const reborn = client.consume(TOPIC, { group: "reborn", commit: "manual" });
  for await (const record of reborn) {
    if (record.offset === POISON) break;
    await reborn.commit();
  }
  await reborn.close();
  // The broker counts fetches from the first request to the console on.
  await console_.fetch("/api/cluster");
});

after(() => {
  stop.abort();
  return cluster?.close();
});

/** Runs in the background until the tests are done. */
function inBackground(work: Promise<unknown>): void {
  work.catch((thrown: unknown) => {
    if (!stop.signal.aborted) throw thrown;
  });
}

async function verdictOf(group: string, kind: Verdict["kind"]): Promise<GroupPartition> {
  const rows = await eventually(
    cluster.clock,
    `the verdict ${kind} of ${group}`,
    async () => {
      const response = await console_.fetch(`/api/groups/${group}`);
      return response.ok ? ((await response.json()) as GroupDetail).partitionRows : [];
    },
    { holds: (found) => found[0]?.verdict.kind === kind, everyMs: 500 },
  );
  assert.ok(rows[0] !== undefined);
  return rows[0];
}

test("verdicts for no member and for members that pause, never commit, seek back, restart, or have read everything", async () => {
  const gone = (await cluster.connect("gone")).consume(TOPIC, { group: "gone" });
  for await (const record of gone) if (record.offset === 9) break;
  await gone.close();

  const paused = (await cluster.connect("paused-1")).consume(TOPIC, { group: "paused" });
  inBackground(
    (async () => {
      for await (const record of paused) if (record.offset === 5) paused.pause();
    })(),
  );

  const silent = (await cluster.connect("silent-1")).consume(TOPIC, {
    group: "silent",
    commit: "manual",
  });
  inBackground(
    (async () => {
      for await (const _record of silent);
    })(),
  );

  const seeker = (await cluster.connect("seeker-1")).consume(TOPIC, { group: "seeker" });
  inBackground(
    (async () => {
      for await (const record of seeker) {
        if (record.offset !== POISON) continue;
        seeker.seek({ topic: TOPIC, partition: 0 }, POISON);
        await sleep(cluster.clock, 100);
      }
    })(),
  );

  await using loops = new AsyncDisposableStack();
  for (const consumer of [paused, silent, seeker]) loops.use(consumer);
  for (const group of ["starter", "reborn"]) {
    const client = await cluster.connect(`${group}-1`);
    const crash = async (): Promise<void> => {
      await using starter = client.consume(TOPIC, { group, commit: "manual" });
      for await (const record of starter) {
        if (record.offset === POISON) break;
        await starter.commit();
      }
    };
    loops.use(cluster.repeat(500, crash));
  }

  const done = (await cluster.connect("done-1")).consume(TOPIC, { group: "done" });
  inBackground(
    (async () => {
      for await (const _record of done);
    })(),
  );

  const withoutMember = await verdictOf("gone", "no-member");
  assert.equal(withoutMember.lag, RECORDS - 9);
  assert.match((await verdictOf("done", "well")).verdict.text, /are read and committed/);
  assert.match((await verdictOf("paused", "never-fetches")).verdict.text, /does not fetch/);
  const seeking = await verdictOf("seeker", "same-offset");
  assert.match(seeking.verdict.text, /goes back to offset 20 again and again/);
  assert.equal(seeking.verdict.record?.offset, POISON);
  assert.equal(seeking.verdict.record?.value.text, `{"number":${POISON}}`);
  const starting = await verdictOf("starter", "same-offset");
  assert.match(starting.verdict.text, /started \d+ times at offset 20/);
  assert.equal(starting.verdict.record?.offset, POISON);
  // It holds in each moment, with and without a member.
  await verdictOf("reborn", "same-offset");
  for (let looks = 0; looks < 10; looks++) {
    const response = await console_.fetch("/api/groups/reborn");
    const { partitionRows } = (await response.json()) as GroupDetail;
    assert.equal(partitionRows[0]?.verdict.kind, "same-offset", partitionRows[0]?.verdict.text);
    await sleep(cluster.clock, 70);
  }
  const quiet = await verdictOf("silent", "never-commits");
  assert.match(quiet.verdict.text, /has read up to offset 50 but does not commit/);
});

test("a member that crashes is told apart from another group with its client id and host", async () => {
  await using _loop = await crashBesideOtherGroup(cluster, TOPIC, POISON);
  assert.equal((await verdictOf("crashing", "same-offset")).verdict.record?.offset, POISON);
  for (let looks = 0; looks < 20; looks++) {
    const { partitionRows } = await console_.get<GroupDetail>("/api/groups/crashing");
    assert.match(partitionRows[0]!.verdict.text, /started \d+ times at offset 20/);
    await sleep(cluster.clock, 170);
  }
});

test("the verdict of a rebalance names the member that the group waits for", async () => {
  const options = { group: "held", groupProtocol: "classic", assignors: ["range"] } as const;
  const first = (await cluster.connect("busy-1")).consume(TOPIC, options);
  const held = Promise.withResolvers<void>();
  const reached = Promise.withResolvers<void>();
  inBackground(
    (async () => {
      for await (const _record of first) {
        reached.resolve();
        // The consumer keeps its partitions while it processes the record.
        await held.promise;
      }
    })(),
  );
  await reached.promise;
  const second = (await cluster.connect("newcomer-1")).consume(TOPIC, options);
  inBackground(
    (async () => {
      for await (const _record of second);
    })(),
  );
  const row = await verdictOf("held", "rebalancing");
  assert.deepEqual(row.verdict.waitingFor, ["busy-1 (busy-1)"]);
  assert.match(row.verdict.text, /waits for busy-1/);
  held.resolve();
  await verdictOf("held", "well");
});

test("the history of a group has members that joined and left, and offsets that were reset", async () => {
  const group = "marked";
  const first = (await cluster.connect("marked-1")).consume(TOPIC, { group });
  inBackground(
    (async () => {
      for await (const _record of first);
    })(),
  );
  const kinds = async (): Promise<readonly string[]> => {
    const response = await console_.fetch(`/api/groups/${group}/history`);
    const { events } = (await response.json()) as { events: { kind: string }[] };
    return events.map(({ kind }) => kind);
  };
  await using _page = await console_.watch();
  await verdictOf(group, "well");
  await eventually(cluster.clock, "a sample of it", async () => (await sampled(group)) > 0);
  const second = (await cluster.connect("marked-2")).consume(TOPIC, { group });
  inBackground(
    (async () => {
      for await (const _record of second);
    })(),
  );
  await eventually(cluster.clock, "a member joined", kinds, {
    holds: (found) => found.includes("joined"),
  });
  await second.close();
  await eventually(cluster.clock, "a member left", kinds, {
    holds: (found) => found.includes("left"),
  });
  await first.close();
  await console_.fetch(`/api/groups/${group}/offsets`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ to: "earliest", dryRun: false }),
  });
  await eventually(cluster.clock, "offsets were reset", kinds, {
    holds: (found) => found.includes("reset"),
  });
});

async function sampled(group: string): Promise<number> {
  const response = await console_.fetch(`/api/groups/${group}/history`);
  return ((await response.json()) as { samples: unknown[] }).samples.length;
}
