/** Every kind of group on every kind of topic: pages, metrics and commands against the truth. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { GroupDetail, GroupRows } from "../../src/tools/console/shared/group-api.ts";
import type { TopicDetail, TopicRows } from "../../src/tools/console/shared/topic-api.ts";
import { isUpperBound } from "../../src/tools/console/shared/upper-bounds.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { jsonLines } from "../cli/moldau.fixture.ts";
import { commandsOf } from "../cli/pairs/commands.fixture.ts";
import type { ConsoleClient } from "./console-client.fixture.ts";
import { ConsoleCluster } from "./console.fixture.ts";
import { createGroups, createTopics, TOPICS, type KnownGroup } from "./known-figures.fixture.ts";
import { WITH_BUCKET } from "./tiered-topic.fixture.ts";

let cluster: ConsoleCluster;
let groups: readonly KnownGroup[];
const consoles = new Map<string, ConsoleClient>();

before(async () => {
  cluster = await ConsoleCluster.start(WITH_BUCKET);
  await createTopics(cluster);
  groups = await createGroups(cluster);
  consoles.set("moldau start", await cluster.startConsole());
  consoles.set("moldau console", await cluster.startConsole({ insight: undefined }));
  for (const client of consoles.values()) await client.text("/metrics");
  // This is long enough for a group with lag to be called stuck.
  await sleep(cluster.clock, 30_000);
});
after(() => cluster.close());

/** The lag of a group in each topic. Only that in the compacted topic is an upper bound. */
function lagsOf({ unread }: KnownGroup): [string, number, boolean][] {
  return TOPICS.map((topic) => [topic, unread, unread > 0 && topic === "compacted"]);
}

test("no kind of topic or group has a rate at the first sample, and all have 0 after the second", async () => {
  for (const options of [{}, { insight: undefined }]) {
    await using client = await cluster.startConsole(options);
    const rates = async (): Promise<unknown[]> => {
      const [[topics], [rows]] = await Promise.all([
        client.events<TopicRows>("/api/live", "topics", () => true),
        client.events<GroupRows>("/api/live", "groups", () => true),
      ]);
      const all = [
        ...topics!.changed.flatMap((row) => (row.isInternal ? [] : [row.inRecords, row.inBytes])),
        ...rows!.changed.map(({ lagTrend }) => lagTrend),
      ];
      return [...new Set(all)];
    };
    assert.deepEqual(await rates(), [undefined]);
    await sleep(cluster.clock, 30_000);
    assert.deepEqual(await rates(), [0]);
  }
});

for (const kind of ["moldau start", "moldau console"]) {
  test(`${kind}: the pages of topics count records`, async () => {
    const client = consoles.get(kind)!;
    const [list] = await client.events<TopicRows>("/api/live", "topics", () => true);
    const lag = groups.reduce((sum, { unread }) => sum + unread, 0);
    for (const topic of TOPICS) {
      const page = await client.get<TopicDetail>(`/api/topics/${topic}`);
      const row = list?.changed.find(({ name }) => name === topic);
      for (const shown of [row, page, page.partitionRows[0]]) {
        assert.deepEqual(
          [topic, shown?.records, isUpperBound(shown, "records")],
          [topic, 4, topic === "compacted"],
        );
      }
      assert.deepEqual([topic, row?.lag, page.lag], [topic, lag, lag]);
    }
  });

  test(`${kind}: the pages and metrics of groups have their lag and verdict`, async () => {
    const client = consoles.get(kind)!;
    const [list] = await client.events<GroupRows>("/api/live", "groups", () => true);
    const metrics = (await client.text("/metrics")).split("\n");
    for (const group of groups) {
      const { name, type, unread } = group;
      const page = await client.get<GroupDetail>(`/api/groups/${name}`);
      const shown = page.partitionRows.map((row) => [row.topic, row.lag, isUpperBound(row, "lag")]);
      assert.deepEqual([name, shown], [name, lagsOf(group)]);
      const truth = { name, type, lag: unread * TOPICS.length, isStuck: unread > 0 };
      assert.partialDeepStrictEqual(page, truth);
      assert.partialDeepStrictEqual(
        list?.changed.find((row) => row.name === name),
        truth,
      );
      for (const { topic, verdict } of page.partitionRows) {
        assert.equal(verdict.kind === "well", unread === 0, `${name}, ${topic}: ${verdict.text}`);
      }
      for (const line of [
        `moldau_group_stuck{group="${name}"} ${Number(unread > 0)}`,
        `moldau_group_lag_is_upper_bound{group="${name}"} ${Number(unread > 0)}`,
        ...TOPICS.map(
          (topic) =>
            `moldau_group_lag_records{group="${name}",topic="${topic}",partition="0"} ${unread}`,
        ),
      ]) {
        assert.ok(metrics.includes(line), `the metrics must have ${line}`);
      }
    }
  });
}

test("the commands print the same lag", async () => {
  const { ok, run } = commandsOf({ cluster });
  const byTopic = jsonLines(await ok("lag"));
  const totals = jsonLines((await ok("group list")) + (await ok("group describe --regex .*")));
  for (const group of groups) {
    const isOwn = (row: Record<string, unknown>): boolean => row["group"] === group.name;
    const shown = byTopic
      .filter(isOwn)
      .map(({ topic, lag, lagIsUpperBound = false }) => [topic, lag, lagIsUpperBound]);
    assert.deepEqual([group.name, shown], [group.name, lagsOf(group)]);
    const total = [group.unread * TOPICS.length, group.unread > 0];
    assert.deepEqual(
      totals.filter(isOwn).map(({ lag, lagIsUpperBound = false }) => [lag, lagIsUpperBound]),
      [total, total],
    );
  }
  assert.match((await run("lag classic-3 -o table")).stderr, /counts offsets/);
  assert.equal((await run("lag classic-0 -o table")).stderr, "");
});

test("previews say that they count offsets", async () => {
  const { run, ok } = commandsOf({ cluster });
  await ok("config set topic compacted cleanup.policy=compact,delete retention.ms=-1 --yes");
  for (const command of [
    "topic delete compacted",
    "topic empty compacted",
    "group reset classic-0 --to 1",
  ]) {
    assert.match((await run(`${command} --dry-run -o table`)).stderr, /count offsets/, command);
  }
});
