/** Runs the commands and programs behind "As CLI" and "As TypeScript" on every page and in every dialog. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { Locator } from "playwright-core";
import { actionsIn, letter, markTopic } from "../../client/dead-letters.fixture.ts";
import type { ConsoleClient } from "../../console/console-client.fixture.ts";
import { WITH_AUTHORIZER } from "../../console/console.fixture.ts";
import { startRegistry, type ConsoleRegistry } from "../../console/registry.fixture.ts";
import { root } from "../cli/process.fixture.ts";
import { cluster, load, startCluster, useConsole } from "./cluster.fixture.ts";
import { exampleFor, runIn } from "./programs.fixture.ts";
import {
  programCount,
  programs,
  runCommands,
  runProgram,
  scratch,
  shown,
  useShownCode,
  type Shown,
} from "./shown-code.fixture.ts";
import { untilFound } from "./found-records.fixture.ts";
import { menuItem } from "./search-bar.fixture.ts";
import { page, useBrowser } from "./windows.fixture.ts";

const tsc = join(root, "node_modules", ".bin", "tsc");
/** Recent enough that retention does not delete the records. */
const BEGAN_MS = Date.now() - 3_600_000;
/** Has characters that are special in a shell and in TypeScript. */
const ODD_GROUP = `it's "$HOME" \\ \`x\` \${y}`;

useBrowser();
useShownCode();
useConsole({ network: "tcp", settings: WITH_AUTHORIZER, prepare, start });

let registry: ConsoleRegistry;

async function start(): Promise<ConsoleClient> {
  registry = await startRegistry(cluster);
  return cluster.startConsole({ registry: registry.client });
}

async function prepare(): Promise<void> {
  const { admin } = cluster.kafka;
  await admin.createTopic({ name: "orders", partitions: 2 });
  await admin.createTopic({ name: "doomed", partitions: 1 });
  const producer = cluster.kafka.producer();
  for (let index = 0; index < 20; index++) {
    await producer.send("orders", {
      key: `key-${index % 3}`,
      value: JSON.stringify({ index, total: index * 10 }),
      timestamp: BEGAN_MS + index * 1000,
    });
  }
  await admin.createTopics([{ name: "sums-manifest" }, { name: "sums-status" }]);
  const manifest = { format: "moldau-streams", program: "sums", sources: [] };
  await producer.send("sums-manifest", { key: "manifest", value: JSON.stringify(manifest) });
  await producer.close();
  for (const group of ["billing", ODD_GROUP]) {
    const consumer = cluster.kafka.consume("orders", { group, until: "end" });
    for await (const _record of consumer);
    await consumer.close();
  }
  await admin.createAcls([
    { resourceType: "topic", resourceName: "x", principal: "User:ada", operation: "read" },
  ]);
  await admin.alterUserScramCredentials([
    { user: "ada", mechanism: "SCRAM-SHA-256", password: "secret" },
  ]);
  await admin.alterClientQuotas([{ entity: { user: "ada" }, quotas: { request_percentage: 70 } }]);
}

async function openLive(hash: string): Promise<void> {
  await load(hash);
  await page.getByText("Live", { exact: true }).first().waitFor();
}

/** Runs both. */
async function runBoth({ cli, typescript }: Shown): Promise<{ cli: string; program: string }> {
  return { cli: await runCommands(cli), program: await runProgram(typescript) };
}

for (const [screen, hash, expected] of [
  ["overview", "#/", /orders/],
  ["flow", "#/flow", /billing/],
  ["topics", "#/topics", /orders/],
  ["partitions", "#/topics/orders/partitions", /orders|leader/],
  ["configuration", "#/topics/orders/config", /retention\.ms/],
  ["groups of a topic", "#/topics/orders/groups", /billing/],
  ["groups", "#/groups", /billing/],
  ["a group", `#/groups/${encodeURIComponent(ODD_GROUP)}`, /orders/],
  ["stream programs", "#/streams", /sums/],
  ["a stream program", "#/streams/sums", /stopped/],
  ["nodes", "#/nodes", /127\.0\.0\.1/],
  ["ACLs", "#/security/acls", /User:ada/],
  ["users", "#/security/users", /SCRAM-SHA-256/],
  ["quotas", "#/security/quotas", /70/],
  ["newest messages", "#/topics/orders/messages", /"?index/],
  [
    "messages of a partition from an offset",
    "#/topics/orders/messages?from=offset:2&partition=1",
    /index/,
  ],
  ["messages from a time", `#/topics/orders/messages?from=time:${BEGAN_MS + 5000}`, /index/],
] as const) {
  test(`code of the page ${screen} runs`, async () => {
    await openLive(hash);
    const { cli, typescript } = await shown();
    for (const output of await Promise.all([runCommands(cli), runProgram(typescript)]))
      assert.match(output, expected);
  });
}

test("the program of a filter finds the same messages as the page", async () => {
  await openLive(
    `#/topics/orders/messages?from=oldest&filter=${encodeURIComponent("value.total > 100 && offset >= 0 && key !== null")}`,
  );
  await untilFound(9);
  const filtered = await shown();
  await runCommands(filtered.cli);
  assert.equal((await runProgram(filtered.typescript)).trim().split("\n").length, 9);
});

test("the program of a filter takes no function, array or promise as a match", async () => {
  for (const filter of ["() => false", "[]", "return Promise.resolve(false)"]) {
    await load(`#/topics/orders/messages?from=oldest&filter=${encodeURIComponent(filter)}`);
    assert.doesNotMatch(await runProgram((await shown()).typescript), /^\d+ \d+ /m, filter);
  }
});

test("the program of a filter tells 64-bit ids apart", async () => {
  await cluster.kafka.admin.createTopic({ name: "ids", partitions: 1 });
  const records = [2, 3].map((last) => ({ value: `{"id":900719925474099${last}}` }));
  await cluster.kafka.producer().sendAll("ids", records);
  for (const filter of ["value.id == 9007199254740993n", "value.id === 9007199254740993"]) {
    await load(`#/topics/ids/messages?from=oldest&filter=${encodeURIComponent(filter)}`);
    assert.match(await runProgram((await shown()).typescript), /^0 1 .*\n$/, filter);
  }
  await cluster.kafka.admin.deleteTopic("ids");
});

test("the page shows the notes of a download", async () => {
  await load("#/topics/orders/messages?where=value.absent=1");
  await (await menuItem("Download or replay", "Download all matches as JSON lines")).click();
  await page.locator(".toast", { hasText: "has the field value.absent" }).waitFor();
});

test("code of the live list runs", async () => {
  await openLive("#/topics/orders/messages?tail=1");
  const { cli, typescript } = await shown();
  await using producer = cluster.kafka.producer();
  await using _posting = cluster.repeat(100, () => producer.post("doomed", { value: "tail me" }));
  const until = /tail me/;
  await Promise.all([
    runCommands(cli.replace("orders", "doomed"), until),
    runProgram(typescript.replace("orders", "doomed"), until),
  ]);
});

test("code of a message runs", async () => {
  await openLive("#/topics/orders/messages?from=oldest");
  await page
    .getByRole("button", { name: /^Open record 0 / })
    .first()
    .click();
  const { cli, program } = await runBoth(await shown(page.getByRole("dialog").first()));
  assert.match(cli, /"offset":\s*0\b/);
  assert.match(program, /"index":/);
});

test("code of the dialogs creates a topic, adds partitions and deletes it", async () => {
  const { admin } = cluster.kafka;
  await openLive("#/topics");
  await page.getByRole("button", { name: "Create topic" }).click();
  await page.getByLabel("Name").fill("made.here");
  await page.getByLabel("Partitions").fill("3");
  await page.getByLabel("Replicas").fill("1");
  await page.getByLabel("Cleanup policy").selectOption("compact,delete");
  await page.getByLabel("Retention").selectOption("3600000");
  const create = await shown(page.getByRole("dialog").first());
  await openLive("#/topics/orders/partitions");
  await page.getByRole("button", { name: "Add partitions" }).click();
  await page.getByLabel("Total partitions").fill("5");
  const grow = await shown(page.getByRole("dialog").first());
  await openLive("#/topics/doomed");
  await (await menuItem("More actions", "Delete records")).click();
  const empty = await shown(page.getByRole("dialog").first());
  await page.keyboard.press("Escape");
  await (await menuItem("More actions", "Delete the topic")).click();
  const remove = await shown(page.getByRole("dialog").first());
  for (const way of ["cli", "typescript"] as const) {
    const go = (snippet: Shown): Promise<string> => {
      const text = snippet[way].replaceAll(/"?\b(?:orders|doomed)\b"?/g, (name) =>
        name.startsWith('"') ? '"made.here"' : "made.here",
      );
      return way === "cli" ? runCommands(text) : runProgram(text);
    };
    await go(create);
    const made = await admin.describeTopic("made.here");
    assert.equal(made.partitions.length, 3);
    const resource = { type: "topic", name: "made.here" } as const;
    const configs = await admin.describeConfigs(resource as never);
    const valueOf = (name: string) => configs.find((entry) => entry.name === name)?.value;
    assert.deepEqual(
      [valueOf("cleanup.policy"), valueOf("retention.ms")],
      ["compact,delete", "3600000"],
    );
    await go(grow);
    assert.equal((await admin.describeTopic("made.here")).partitions.length, 5);
    await cluster.kafka.producer().send("made.here", { key: "k", partition: 0, value: "x" });
    // On a terminal the command asks before it deletes records.
    await go({ ...empty, cli: `${empty.cli} --yes` });
    const [start] = await admin.listOffsets([{ topic: "made.here", partition: 0, at: "earliest" }]);
    assert.equal(start?.value?.offset, 1);
    await go(remove);
    assert.ok((await admin.listTopics()).every(({ name }) => name !== "made.here"));
  }
});

test("code of a description writes what the page shows", async () => {
  await openLive("#/topics/orders");
  await (await menuItem("More actions", "Add a description")).click();
  const dialog = page.getByRole("dialog").first();
  await dialog.getByLabel("Description").fill('It\'s "all" `orders`\n$HOME');
  await dialog.getByLabel("Labels").fill("tier 1");
  const { cli, typescript } = await shown(dialog);
  const text = page.getByRole("region", { name: "Description" });
  await runCommands(cli);
  await text.getByText("$HOME").waitFor();
  await runProgram(typescript.replace("$HOME", "again"));
  await text.getByText("again").waitFor();
  await page.getByRole("link", { name: "tier 1" }).waitFor();
});

test("code of the dialogs for several topics and groups", async () => {
  const { admin } = cluster.kafka;
  await admin.createTopics([{ name: "many-1" }, { name: "many-2" }]);
  await cluster.kafka.producer().send("many-2", { value: "x" });
  for (const group of ["many-1", "many-2"]) {
    await admin.alterGroupOffsets(group, [{ topic: "orders", partition: 0, offset: 0 }]);
  }
  const codeOf = async (hash: string, name: string): Promise<Shown> => {
    await openLive(hash);
    await page.getByLabel("Select many-2").waitFor();
    await page.getByLabel("Select all rows").check();
    await page.getByRole("button", { name }).click();
    return shown(page.getByRole("dialog").first());
  };
  await runProgram((await codeOf("#/topics?q=many", "Delete records")).typescript);
  const [start] = await admin.listOffsets([{ topic: "many-2", partition: 0, at: "earliest" }]);
  assert.equal(start?.value?.offset, 1);
  await runCommands((await codeOf("#/topics?q=many", "Delete topics")).cli);
  assert.ok((await admin.listTopics()).every(({ name }) => !name.startsWith("many")));
  await runProgram((await codeOf("#/groups?q=many", "Delete groups")).typescript);
  assert.ok((await admin.listGroups()).every(({ group }) => !group.startsWith("many")));
});

test("code of dead letters lists them, runs one cause again and discards the rest", async () => {
  const { kafka } = cluster;
  await kafka.admin.createTopic({ name: "dead" });
  await markTopic(kafka, { group: ODD_GROUP, topic: "dead" });
  const card = page.locator("section.card", { has: page.getByRole("list", { name: "Causes" }) });
  const codeOf = async (button: Locator): Promise<Shown> => {
    await button.click();
    const code = await shown(page.getByRole("dialog").first());
    await page.keyboard.press("Escape");
    return code;
  };
  for (const [offset, way] of [
    [1, "cli"],
    [3, "typescript"],
  ] as const) {
    const run = (code: Shown) =>
      way === "cli" ? runCommands(code.cli) : runProgram(code.typescript);
    const letters = [{ offset }, { offset: offset + 1, name: "Other" }];
    await kafka.producer().sendAll(
      "dead",
      letters.map((one) => letter({ ...one, group: ODD_GROUP })),
    );
    for (const hash of [
      "#/topics/dead/dead-letters",
      `#/groups/${encodeURIComponent(ODD_GROUP)}`,
    ]) {
      await openLive(hash);
      assert.match(await run(await shown(card)), /Declined/);
    }
    const rerun = await codeOf(card.locator("li", { hasText: "Declined:" }).getByText("Run again"));
    const discard = await codeOf(card.getByText("Discard all"));
    await run(rerun);
    await run(discard);
  }
  const actions = (await actionsIn(kafka, "dead")).map((action) =>
    action.replace(` ${ODD_GROUP}`, ""),
  );
  assert.deepEqual(actions, ["rerun 1", "discard 2", "rerun 3", "discard 4"]);
});

test("code of the settings dialog changes a setting", async () => {
  await openLive("#/topics/orders/config");
  await page.getByRole("button", { name: "Edit retention.ms", exact: true }).click();
  await page.getByLabel(/^Value/).fill("7200000");
  const { cli, typescript } = await shown(page.getByRole("dialog").first());
  // On a terminal the command asks before it lowers a retention.
  await runCommands(`${cli} --yes`);
  await openLive("#/topics/orders/config");
  await page.getByText("7200000").first().waitFor();
  await runProgram(typescript.replace("7200000", "7300000"));
  await openLive("#/topics/orders/config");
  await page.getByText("7300000").first().waitFor();
});

test("code of the produce dialog writes the same messages", async () => {
  await cluster.kafka.admin.createTopic({ name: "written", partitions: 2 });
  await openLive("#/topics/written");
  await page.getByRole("button", { name: "Produce", exact: true }).click();
  const dialog = page.getByRole("dialog").first();
  const value = `it's "odd" \\ \`x\` $HOME \${y}\n-second line`;
  await dialog.getByLabel(/^Key/).fill("k {{i}}");
  await dialog.getByLabel("Value", { exact: true }).fill(value);
  await dialog.getByLabel("Partition").selectOption("1");
  await dialog.getByLabel(/^Headers/).fill("who: page\nwhat: a=b");
  const one = await shown(dialog);
  await dialog.getByLabel("Number of records").fill("3");
  await dialog.getByLabel("Records per second").fill("50");
  const many = await shown(dialog);
  await dialog.getByLabel("Number of records").fill("1");
  await dialog.getByText("Base64").last().click();
  await dialog.getByLabel("Value", { exact: true }).fill("AP8=");
  const binary = await shown(dialog);
  await dialog.getByLabel(/^Tombstone/).check();
  const tombstone = await shown(dialog);
  for (const one_ of [one, many, binary, tombstone]) await runBoth(one_);
  const written: (readonly [key: string | undefined, value: string | undefined, string[]])[] = [];
  const consumer = cluster.kafka.consume("written", { partitions: [1], until: "end" });
  for await (const record of consumer) {
    const content = record.value?.includes(255) === true ? "bytes" : record.value?.toString();
    const headers = [...record.headers].map(
      (header) => `${header.key}=${header.value?.toString()}`,
    );
    written.push([record.key?.toString(), content, headers]);
  }
  await consumer.close();
  const headers = ["who=page", "what=a=b"];
  const three = ["k 0", "k 1", "k 2"].map((key) => [key, value, headers]);
  const first = ["k 0", value, headers];
  const bytes = ["k 0", "bytes", headers];
  const nothing = ["k 0", undefined, headers];
  assert.deepEqual(written, [first, first, ...three, ...three, bytes, bytes, nothing, nothing]);
});

test("code of the replay dialog copies the range", async () => {
  const dialog = page.getByRole("dialog").first();
  const openReplay = async (query: string): Promise<void> => {
    await openLive(`#/topics/orders/messages?${query}`);
    await (await menuItem("Download or replay", "Replay")).click();
    await dialog.getByLabel("Target topic").fill("again");
  };
  await openReplay("");
  const all = await shown(dialog);
  await openReplay("partition=0&from=offset:1&to=offset:3");
  await dialog.getByLabel("Records per second").fill("100");
  const some = await shown(dialog);
  const countOf = async (): Promise<number> => {
    let count = 0;
    for await (const _record of cluster.kafka.consume("again", { until: "end" })) count++;
    return count;
  };
  let expected = 0;
  for (const [snippet, count] of [
    [all, 20],
    [some, 2],
  ] as const) {
    await runBoth(snippet);
    expected += 2 * count;
    assert.equal(await countOf(), expected);
  }
});

test("code of the dialogs resets offsets in every way and deletes a group", async () => {
  const { admin } = cluster.kafka;
  const offsets = async (): Promise<number[]> => {
    const found = [...(await admin.groupOffsets("billing"))];
    return found.sort((a, b) => a.partition - b.partition).map(({ offset }) => offset);
  };
  const ends = await offsets();
  await openLive("#/groups/billing");
  await page.getByRole("button", { name: "Reset offsets" }).click();
  const dialog = page.getByRole("dialog").first();
  const ways: [snippet: Shown, expected: number[]][] = [];
  await dialog.getByLabel("New position").selectOption("earliest");
  ways.push([await shown(dialog), [0, 0]]);
  await dialog.getByLabel("New position").selectOption("latest");
  ways.push([await shown(dialog), ends]);
  await dialog.getByLabel("New position").selectOption("shift");
  await dialog.getByLabel(/^Shift by/).fill("-1");
  ways.push([await shown(dialog), ends.map((end) => end - 1)]);
  await dialog.getByLabel("Topic").selectOption("orders");
  await dialog.getByLabel("New position").selectOption("offsets");
  await dialog.getByLabel("Offset of orders-0").fill("1");
  await dialog.getByLabel("Offset of orders-1").fill("2");
  ways.push([await shown(dialog), [1, 2]]);
  await dialog.getByLabel("New position").selectOption("time");
  await dialog.getByRole("textbox", { name: "Time" }).fill("2023-01-01T00:00:00");
  ways.push([await shown(dialog), [0, 0]]);
  for (const way of ["cli", "typescript"] as const) {
    await admin.alterGroupOffsets(
      "billing",
      ends.map((offset, partition) => ({ topic: "orders", partition, offset })),
    );
    for (const [snippet, expected] of ways) {
      await (way === "cli" ? runCommands(snippet.cli) : runProgram(snippet.typescript));
      assert.deepEqual(await offsets(), expected, snippet[way]);
    }
  }
  await openLive(`#/groups/${encodeURIComponent(ODD_GROUP)}`);
  await page.getByRole("button", { name: "Delete" }).click();
  await runCommands((await shown(page.getByRole("dialog").first())).cli);
  await openLive("#/groups/billing");
  await page.getByRole("button", { name: "Delete" }).click();
  await runProgram((await shown(page.getByRole("dialog").first())).typescript);
  assert.deepEqual(await admin.listGroups(), []);
});

test("the examples for an empty cluster run: command line and Node", async () => {
  await using empty = await startCluster({ network: "tcp" });
  await page.goto((await empty.startConsole()).address);
  const [cli, node] = [await exampleFor("Command line"), await exampleFor("Node")];
  await runCommands(cli, /"total\\?":4\.9/);
  await runProgram(node, /order-1 \{"total":4\.9\}/);
});

test("no code is shown before the address of the cluster is known", async () => {
  await using empty = await startCluster({ network: "tcp" });
  const { address } = await empty.startConsole();
  const mayAnswer = Promise.withResolvers<undefined>();
  await page.route(`${address}/api/cluster`, (route) =>
    mayAnswer.promise.then(() => route.continue()),
  );
  await page.goto(address);
  await page.getByText("the topics").waitFor();
  assert.equal(await page.locator("pre").count(), 0);
  await page.goto(`${address}/#/groups`);
  await page.getByText("the groups").waitFor();
  await page.getByRole("button", { name: "As CLI" }).click();
  await page.getByRole("dialog").waitFor();
  assert.equal(await page.locator("pre").count(), 0);
  mayAnswer.resolve(undefined);
  assert.match(await page.getByLabel("commands", { exact: true }).innerText(), / -b \S+:\d+/);
  await page.unrouteAll({ behavior: "wait" });
});

test("code of the pages and dialogs of schemas runs", async () => {
  const dialog = page.getByRole("dialog");
  await openLive("#/schemas");
  await page.getByRole("button", { name: "Register a schema" }).click();
  await dialog.getByLabel("Subject").fill("notes/v'1");
  await dialog.getByLabel("Format").selectOption("JSON");
  const words = { type: "object", description: "it's `$HOME`\\n" };
  await dialog.getByLabel("Schema", { exact: true }).fill(JSON.stringify(words));
  const register = await shown(dialog.first());
  await runBoth(register);
  await dialog.getByRole("button", { name: "Check" }).click();
  await dialog.getByText("has this schema already: version 1").waitFor();

  await openLive("#/schemas");
  const { cli, program } = await runBoth(await shown());
  assert.match(cli, /notes/);
  assert.match(program, /notes/);
  await page.getByRole("link", { name: "notes/v'1" }).click();
  await page.getByRole("heading", { name: "Version 1" }).waitFor();
  assert.match((await runBoth(await shown())).program, /HOME/);
  await page.getByRole("button", { name: "Compatibility" }).click();
  await dialog.getByLabel("Level").selectOption("FORWARD");
  await runBoth(await shown(dialog.first()));
  await page.keyboard.press("Escape");
  await page.getByRole("button", { name: "Delete", exact: true }).click();
  await dialog.getByLabel("Delete permanently").check();
  const deletion = await shown(dialog.first());
  await runCommands(deletion.cli);
  await runCommands(register.cli);
  await runProgram(deletion.typescript);
  await openLive("#/schemas");
  await page.getByText("No subjects found.").waitFor();
});

test("code for a topic with a schema writes and shows JSON", async () => {
  const schema = { type: "record", name: "Sale", fields: [{ name: "total", type: "int" }] };
  await cluster.kafka.admin.createTopic({ name: "sales", partitions: 1 });
  await registry.call("POST", "/subjects/sales-value/versions", { schema: JSON.stringify(schema) });
  await openLive("#/topics/sales");
  await page.getByRole("button", { name: "Produce", exact: true }).click();
  const dialog = page.getByRole("dialog", { name: "Produce to sales" });
  await dialog.getByRole("button", { name: "Avro v1" }).waitFor();
  await dialog.getByLabel("Value", { exact: true }).fill('{"total":42}');
  await runBoth(await shown(dialog));
  await openLive(`#/topics/sales/messages?filter=${encodeURIComponent("value.total === 42")}`);
  await untilFound(2);
  assert.equal((await runProgram((await shown()).typescript)).match(/\{"total":42\}/g)?.length, 2);
});

test("code of the security dialogs creates, changes and deletes", async () => {
  const { admin } = cluster.kafka;
  const dialog = page.getByRole("dialog");
  const acls = async () => (await admin.describeAcls()).map(({ operation }) => operation).sort();
  /** Runs the commands of one dialog and the program of the other, and back. */
  const bothWays = async (one: Shown, other: Shown, check: () => Promise<void>): Promise<void> => {
    await runCommands(one.cli);
    await check();
    await runCommands(other.cli);
    await runProgram(one.typescript);
    await check();
    await runProgram(other.typescript);
  };
  await openLive("#/security/acls");
  await page.getByRole("button", { name: /^Change/ }).click();
  await dialog.getByLabel("describe-configs").check();
  await dialog.getByLabel("read", { exact: true }).uncheck();
  const change = await shown(dialog.first());
  await dialog.getByLabel("describe-configs").uncheck();
  await dialog.getByLabel("read", { exact: true }).check();
  const back = { cli: "", typescript: "" };
  for (const way of ["cli", "typescript"] as const) {
    // The way back exchanges both operations.
    back[way] = change[way].replaceAll(/describe-?configs|\bread\b/gi, (word) =>
      word !== "read" ? "read" : way === "cli" ? "describe-configs" : "describeConfigs",
    );
  }
  await bothWays(change, back, async () => assert.deepEqual(await acls(), ["describeConfigs"]));
  assert.deepEqual(await acls(), ["read"]);

  await openLive("#/security/quotas");
  await page.getByRole("button", { name: /^Change/ }).click();
  await dialog.getByLabel(/^Fetched/).fill("5000");
  await dialog.getByLabel(/^Time of/).fill("");
  const quota = await shown(dialog.first());
  await dialog.getByRole("button", { name: "Preview deletion" }).click();
  await dialog.getByRole("status", { name: "Preview" }).waitFor();
  const unset = await shown(dialog.first());
  const quotas = async () => (await admin.describeClientQuotas()).map((one) => ({ ...one.quotas }));
  await runCommands(quota.cli);
  assert.deepEqual(await quotas(), [{ consumer_byte_rate: 5000 }]);
  await runProgram(quota.typescript);
  await runCommands(unset.cli.replace("request_percentage", "consumer_byte_rate"));
  assert.deepEqual(await quotas(), []);
  await runProgram(unset.typescript);

  await openLive("#/security/users");
  await page.getByRole("button", { name: /^Change/ }).click();
  const user = await shown(dialog.first());
  await dialog.getByRole("button", { name: "Preview deletion" }).click();
  await dialog.getByRole("status", { name: "Preview" }).waitFor();
  const remove = await shown(dialog.first());
  await runCommands(remove.cli);
  fs.writeFileSync(join(scratch.path, "password"), "secret");
  await runCommands(`${user.cli} --new-password-file password`);
  await runProgram(remove.typescript);
  assert.deepEqual(await admin.describeUserScramCredentials(), []);
  await runProgram(user.typescript.replace("process.env.NEW_PASSWORD", 'String("secret")'));
  assert.equal((await admin.describeUserScramCredentials()).length, 1);
});

test("the programs compile", async () => {
  const config = join(programs, "tsconfig.json");
  fs.writeFileSync(
    config,
    JSON.stringify({
      extends: join(root, "tsconfig.json"),
      compilerOptions: {
        noEmit: true,
        incremental: false,
        tsBuildInfoFile: null,
        paths: { moldau: [join(root, "src", "index.ts")] },
        noUnusedLocals: false,
        noUnusedParameters: false,
      },
      include: [join(programs, "*.ts")],
    }),
  );
  assert.ok(programCount > 20, `${programCount} programs`);
  await runIn(scratch.path, [process.execPath, tsc, "-p", config]);
});
