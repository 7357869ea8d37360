/** The library, the commands, the console and the metrics report the same lag. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { sleep } from "../../src/common/platform/waiting.ts";
import { RetryLater } from "../../src/libraries/client/failures/handler-errors.ts";
import { runningNodeOf } from "../../src/testing/test-broker.ts";
import type { GroupDetail } from "../../src/tools/console/shared/group-api.ts";
import type { OverviewSample } from "../../src/tools/console/shared/live-api.ts";
import type { TopicDetail, TopicRows } from "../../src/tools/console/shared/topic-api.ts";
import { hostMonitor } from "../../src/tools/host/monitor/monitor-host.ts";
import { commandsOf } from "../cli/pairs/commands.fixture.ts";
import { Scrape } from "../monitoring/scrape.fixture.ts";
import type { ConsoleClient } from "./console-client.fixture.ts";
import { Features, groupRow, jobs } from "./pairs/features.fixture.ts";

/** The console fetches all offsets at least this often. */
const ROUND_MS = 35_000;

async function get<T>(api: ConsoleClient, path: string): Promise<T> {
  return JSON.parse(await api.text(path)) as T;
}

/** The lag of a topic on its page and in the list. */
async function topicLags(api: ConsoleClient, name: string): Promise<(number | undefined)[]> {
  const [rows] = await api.events<TopicRows>("/api/live", "topics", () => true);
  const listed = rows?.changed.find((row) => row.name === name) ?? assert.fail(name);
  return [(await get<TopicDetail>(api, `/api/topics/${name}`)).lag, listed.lag];
}

async function totalLag(api: ConsoleClient): Promise<number | undefined> {
  const [sample] = await api.events<OverviewSample>("/api/live", "overview", () => true);
  return (sample ?? assert.fail("no overview")).totalLag;
}

async function scrapeNodes({ cluster }: Features, ids: readonly number[]): Promise<Scrape> {
  const { platform, fetch } = cluster.serving;
  const texts = ids.map(async (id) => {
    const host = await hostMonitor({
      platform,
      logger: cluster.logger,
      host: "127.0.0.1",
      port: 0,
    });
    host.monitor.watch(runningNodeOf(cluster.broker, id)!);
    host.monitor.started();
    cluster.defer(() => host.close());
    return (await fetch(`${host.url}/metrics`)).text();
  });
  return new Scrape(await Promise.all(texts));
}

test("all interfaces agree on the records that wait, and on a lag that is unknown", async () => {
  await using features = await Features.start({ brokers: 3 });
  const { kafka, cluster } = features;
  const { admin } = kafka;
  // Each group reads the topic of its name, which has 100 records in its first partition.
  const waiting = { healthy: 100, leaderless: undefined, classic: 100, consumer: 100, deleted: 10 };
  for (const name of Object.keys(waiting)) {
    await admin.createTopic({ name, assignments: [[name === "leaderless" ? 3 : 1], [2]] });
    const records = jobs(100).map((value) => ({ value, partition: 0 }));
    await kafka.producer().sendAll(name, records);
    if (name === "classic" || name === "consumer")
      await kafka.consume(name, { group: name, groupProtocol: name, commit: "manual" }).ready();
    else await admin.resetGroupOffsets(name, "earliest", { topics: [name] });
  }
  const api = await features.console();
  assert.equal((await groupRow(api, "leaderless"))?.lag, 100);
  await admin.deleteRecords([{ topic: "deleted", partition: 0, before: 90 }]);
  await cluster.broker.faults.stop({ broker: 3 });
  await sleep(cluster.clock, ROUND_MS);

  for (const name of ["classic", "consumer"]) assert.deepEqual(await admin.groupOffsets(name), []);
  const { field } = commandsOf(features);
  const ofConsole = new Scrape([await api.text("/metrics")]);
  const ofNodes = await scrapeNodes(features, [1, 2]);
  for (const [name, lag] of Object.entries(waiting)) {
    const first = `group="${name}",topic="${name}",partition="0"`;
    const [onPage, inList] = await topicLags(api, name);
    const reported = {
      library: (await admin.groupLag(name)).lag,
      "library, several groups": (await admin.groupLagOf([name]))[0]?.value?.lag,
      "moldau lag": (await field(`lag ${name}`, "lag"))[0],
      "moldau group describe": (await field(`group describe ${name}`, "lag"))[0],
      "page of the group": (await get<GroupDetail>(api, `/api/groups/${name}`)).lag,
      "list of groups": (await groupRow(api, name))?.lag,
      "page of the topic": onPage,
      "list of topics": inList,
      "metrics of the console": ofConsole.sum("moldau_group_lag_records", first),
      "metrics of the nodes": ofNodes.sum("kafka_consumergroup_lag", first),
    };
    for (const [where, value] of Object.entries(reported))
      assert.equal(value ?? undefined, lag, `${name}: ${where}`);
  }
  assert.equal(await totalLag(api), undefined);
});

test("a share group's lag is unknown while its position in a partition with records is", async () => {
  await using features = await Features.start({ partitions: 2 });
  const { kafka } = features;
  await features.write(jobs(10));
  await kafka.admin.alterConfigs(
    { type: "group", name: "late" },
    { "share.auto.offset.reset": "latest" },
  );
  await kafka.admin.alterConfigs(
    { type: "group", name: "early" },
    { "share.auto.offset.reset": "earliest" },
  );
  const api = await features.console();
  for (const [group, lag] of [
    ["late", undefined],
    ["early", 10],
  ] as const) {
    const member = kafka.share("orders", { group });
    await member.ready();
    await member.close();
    await sleep(features.cluster.clock, ROUND_MS);
    const reported = [
      (await kafka.admin.groupLag(group)).lag,
      (await commandsOf(features).field(`lag ${group}`, "lag"))[0],
      (await get<GroupDetail>(api, `/api/groups/${group}`)).lag,
      (await groupRow(api, group))?.lag,
    ];
    assert.deepEqual(
      reported.map((value) => value ?? undefined),
      [lag, lag, lag, lag],
      group,
    );
  }
});

test("a queue's lag includes its moved jobs once, and is unknown to a user who may not see them", async () => {
  await using features = await Features.start({ logins: true });
  const { kafka, cluster } = features;
  await features.write(jobs(10));
  await using _ = kafka.worker("orders", { group: "mail", order: "none" }, ({ offset }) => {
    if (offset < 7) throw new RetryLater("down", { afterMs: 600_000 });
  });
  await sleep(cluster.clock, 40_000);
  const api = await features.console();
  const { field } = commandsOf(features, { user: "ada" });
  const { lag, partitions } = await kafka.admin.groupLag("mail");
  const rows = partitions.map((one) => [one.topic, one.lag, one.hasReruns]);
  assert.deepEqual(rows, [
    ["mail-dead", 7, true],
    ["orders", 0, undefined],
  ]);
  const reported = {
    library: lag,
    "moldau lag": (await field("lag mail --by group", "lag"))[0],
    "moldau lag, by topic": (await field("lag mail", "lag"))[0],
    "moldau group list": (await field("group list mail", "lag"))[0],
    "moldau group describe": (await field("group describe mail", "lag"))[0],
    "page of the group": (await get<GroupDetail>(api, "/api/groups/mail")).lag,
    "list of groups": (await groupRow(api, "mail"))?.lag,
    "total of the console": await totalLag(api),
    "metrics of the console": new Scrape([await api.text("/metrics")]).sum(
      "moldau_group_lag_records",
      'group="mail"',
    ),
    "metrics of the nodes": (await scrapeNodes(features, [1])).sum("kafka_consumergroup_lag"),
  };
  for (const [where, value] of Object.entries(reported)) assert.equal(value, 7, where);
  assert.deepEqual(await topicLags(api, "mail-dead"), [7, 7]);

  const ofBob = await features.console("bob");
  assert.equal((await get<GroupDetail>(ofBob, "/api/groups/mail")).lag, undefined);
  assert.equal((await groupRow(ofBob, "mail"))!.lag, undefined);
});

test("the console leaves a lag out if the groups that have it are hidden from the user", async () => {
  await using features = await Features.start({ logins: true });
  await features.write(jobs(4));
  await features.kafka.admin.resetGroupOffsets("billing", "earliest", { topics: ["orders"] });
  // Brokers do not list the group for bob. They list it for eve, but refuse its offsets.
  for (const [user, lag] of [
    ["ada", 4],
    ["bob", undefined],
    ["eve", undefined],
  ] as const) {
    const api = await features.console(user);
    for (const moment of ["at once", "later"]) {
      const metrics = new Scrape([await api.text("/metrics")]);
      assert.deepEqual(
        [
          ...(await topicLags(api, "orders")),
          await totalLag(api),
          metrics.sum("moldau_topic_lag_records", '"orders"'),
        ],
        [lag, lag, lag, lag],
        `${user}, ${moment}`,
      );
      await sleep(features.cluster.clock, 5000);
    }
  }
});
