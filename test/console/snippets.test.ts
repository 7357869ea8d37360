/** Runs the commands and programs behind "As CLI" and "As TypeScript" on every page and in every dialog. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import { delimiter, join } from "node:path";
import { after, before, test } from "node:test";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { Browser, Locator, Page } from "playwright-core";
import { buildConsolePage } from "../../scripts/console-page.ts";
import { launchBrowser, withoutBrowser } from "../browser.ts";
import { scratchFolder } from "../cli/moldau.fixture.ts";
import { bin } from "../real-time/cli/process.fixture.ts";
import { startConsole, type ConsoleUnderTest } from "./console.fixture.ts";

const skip = { skip: withoutBrowser };
const root = fileURLToPath(new URL("../..", import.meta.url));
const hooks = pathToFileURL(join(root, "scripts", "moldau-from-source.mjs")).href;
const tsc = join(root, "node_modules", ".bin", "tsc");
/** Recent enough that retention does not delete the records. */
const BEGAN_MS = Date.now() - 3_600_000;
const RUN_MAX_MS = 60_000;
/** Has characters that are special in a shell and in TypeScript. */
const ODD_GROUP = `it's "$HOME" \\ \`x\` \${y}`;
const scratch = scratchFolder();
/** Programs must be below the repository, so that Node finds the package. */
const programs = join(root, ".cache", `snippets-${process.pid}`);

let console_: ConsoleUnderTest;
let browser: Browser;
let page: Page;

interface Shown {
  readonly cli: string;
  readonly typescript: string;
}

before(async () => {
  if (withoutBrowser !== false) return;
  await buildConsolePage();
  fs.mkdirSync(programs, { recursive: true });
  const shim = `#!/bin/sh\nexec "${process.execPath}" "${bin}" "$@"\n`;
  fs.writeFileSync(join(scratch.path, "moldau"), shim, { mode: 0o755 });
  const settings = [
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:ANONYMOUS",
  ];
  console_ = await startConsole(true, settings, true);
  const { admin } = console_.kafka;
  await admin.createTopic({ name: "orders", partitions: 2 });
  await admin.createTopic({ name: "doomed", partitions: 1 });
  const producer = console_.kafka.producer();
  for (let index = 0; index < 20; index++) {
    await producer.send("orders", {
      key: `key-${index % 3}`,
      value: JSON.stringify({ index, total: index * 10 }),
      timestamp: BEGAN_MS + index * 1000,
    });
  }
  await producer.close();
  for (const group of ["billing", ODD_GROUP]) {
    const consumer = console_.kafka.consume("orders", { group, until: "end" });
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
  browser = await launchBrowser();
  page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  page.setDefaultTimeout(20_000);
});

after(async () => {
  await browser?.close();
  await console_?.close();
  scratch.remove();
  fs.rmSync(programs, { recursive: true, force: true });
});

async function open(hash: string): Promise<void> {
  // Loads a new document, which closes all dialogs.
  await page.goto("about:blank");
  await page.goto(`${console_.address}/${hash}`);
  await page.getByText("Live", { exact: true }).first().waitFor();
}

/** The commands and the program of a page or a dialog. */
async function shown(within: Page | Locator = page): Promise<Shown> {
  await within.getByRole("button", { name: "As CLI" }).first().click();
  const dialog = page.getByRole("dialog", { name: "Show as code" });
  const cli = await dialog.getByLabel("commands", { exact: true }).innerText();
  const typescript = await dialog.getByLabel("program", { exact: true }).innerText();
  await page.keyboard.press("Escape");
  await dialog.waitFor({ state: "detached" });
  return { cli, typescript };
}

function run(
  file: string,
  args: readonly string[],
  until?: RegExp,
): Promise<{ readonly code: number | null; readonly output: string }> {
  const path = [scratch.path, process.env["PATH"] ?? ""].join(delimiter);
  const child = spawn(file, args, {
    cwd: scratch.path,
    timeout: RUN_MAX_MS,
    env: { ...process.env, NODE_TEST_CONTEXT: undefined, PATH: path },
    stdio: ["ignore", "pipe", "pipe"],
    detached: true,
  });
  let output = "";
  const take = (bytes: Buffer): void => {
    output += bytes.toString();
    // Output may arrive after the processes have ended.
    const isRunning = child.exitCode === null && child.signalCode === null;
    if (isRunning && until?.test(output) === true) process.kill(-child.pid!);
  };
  child.stdout.on("data", take);
  child.stderr.on("data", take);
  return new Promise((resolve, reject) => {
    child.on("error", reject);
    child.on("close", (code) => resolve({ code: until === undefined ? code : 0, output }));
  });
}

/** Runs commands in a shell, with --yes for those that need confirmation. */
async function runCommands(cli: string, until?: RegExp): Promise<string> {
  const needsYes =
    /^(moldau (?:(?:topic|group|acl|user|schema) delete|group reset(?!.*--dry-run)|replay).*)$/gm;
  const { code, output } = await run("sh", ["-ec", cli.replaceAll(needsYes, "$1 --yes")], until);
  assert.equal(code, 0, `${cli}\n${output}`);
  return output;
}

let programCount = 0;

async function runProgram(typescript: string, until?: RegExp): Promise<string> {
  const file = join(programs, `program-${++programCount}.ts`);
  fs.writeFileSync(file, typescript);
  const { code, output } = await run(process.execPath, ["--import", hooks, file], until);
  assert.equal(code, 0, `${typescript}\n${output}`);
  return output;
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
  test(`code of the page ${screen} runs`, skip, async () => {
    await open(hash);
    const { cli, program } = await runBoth(await shown());
    assert.match(cli, expected);
    assert.match(program, expected);
  });
}

test("code of a search and of a filter finds the same messages as the page", skip, async () => {
  await open("#/topics/orders/messages?from=oldest&search=KEY-1");
  await page.getByText(/^7 messages found/).waitFor();
  const searched = await shown();
  assert.match(searched.cli, /case-sensitive/);
  await open(
    `#/topics/orders/messages?from=oldest&filter=${encodeURIComponent("value.total > 100 && offset >= 0 && key !== null")}`,
  );
  await page.getByText(/^9 messages found/).waitFor();
  const filtered = await shown();
  await runCommands(filtered.cli);
  assert.equal((await runProgram(filtered.typescript)).trim().split("\n").length, 9);
  await open("#/topics/orders/messages?from=oldest&search=%22total%22:150");
  const { cli, program } = await runBoth(await shown());
  assert.equal(cli.trim().split("\n").length, 1);
  assert.equal(program.trim().split("\n").length, 1);
});

test("code of the live list runs", skip, async () => {
  await open("#/topics/orders/messages?tail=1");
  const { cli, typescript } = await shown();
  const producer = console_.kafka.producer();
  const posting = setInterval(() => producer.post("doomed", { value: "tail me" }), 100);
  const until = /tail me/;
  await Promise.all([
    runCommands(cli.replace("orders", "doomed"), until),
    runProgram(typescript.replace("orders", "doomed"), until),
  ]);
  clearInterval(posting);
  await producer.close();
});

test("code of a message runs", skip, async () => {
  await open("#/topics/orders/messages?from=oldest");
  await page
    .getByRole("button", { name: /^Open message 0 / })
    .first()
    .click();
  const { cli, program } = await runBoth(await shown(page.getByRole("dialog").first()));
  assert.match(cli, /"offset":\s*0\b/);
  assert.match(program, /"index":/);
});

test("code of the dialogs creates a topic, adds partitions and deletes it", skip, async () => {
  const { admin } = console_.kafka;
  await open("#/topics");
  await page.getByRole("button", { name: "Create topic" }).click();
  await page.getByLabel("Name").fill("made.here");
  await page.getByLabel("Partitions").fill("3");
  await page.getByLabel("Replicas").fill("1");
  await page.getByLabel("Cleanup policy").selectOption("compact,delete");
  await page.getByLabel("Retention").selectOption("3600000");
  const create = await shown(page.getByRole("dialog").first());
  await open("#/topics/orders/partitions");
  await page.getByRole("button", { name: "Add partitions" }).click();
  await page.getByLabel("Total partitions").fill("5");
  const grow = await shown(page.getByRole("dialog").first());
  await open("#/topics/doomed");
  await page.getByRole("button", { name: "Delete records" }).click();
  const empty = await shown(page.getByRole("dialog").first());
  await page.keyboard.press("Escape");
  await page.getByRole("button", { name: "Delete", exact: true }).click();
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
    await console_.kafka.producer().send("made.here", { key: "k", partition: 0, value: "x" });
    // On a terminal the command asks before it deletes records.
    await go({ ...empty, cli: `${empty.cli} --yes` });
    const [start] = await admin.listOffsets([{ topic: "made.here", partition: 0, at: "earliest" }]);
    assert.equal(start?.value?.offset, 1);
    await go(remove);
    assert.ok((await admin.listTopics()).every(({ name }) => name !== "made.here"));
  }
});

test("code of a description writes what the page shows", skip, async () => {
  await open("#/topics/orders");
  await page.getByRole("button", { name: "Add a description" }).click();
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

test("code of the dialogs for several topics and groups", skip, async () => {
  const { admin } = console_.kafka;
  await admin.createTopics([{ name: "many-1" }, { name: "many-2" }]);
  await console_.kafka.producer().send("many-2", { value: "x" });
  for (const group of ["many-1", "many-2"]) {
    await admin.alterGroupOffsets(group, [{ topic: "orders", partition: 0, offset: 0 }]);
  }
  const codeOf = async (hash: string, name: string): Promise<Shown> => {
    await open(hash);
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

test("code of the settings dialog changes a setting", skip, async () => {
  await open("#/topics/orders/config");
  await page.getByRole("button", { name: "Edit retention.ms", exact: true }).click();
  await page.getByLabel(/^Value/).fill("7200000");
  const { cli, typescript } = await shown(page.getByRole("dialog").first());
  await runCommands(cli);
  await page.goto("about:blank");
  await open("#/topics/orders/config");
  await page.getByText("7200000").first().waitFor();
  await runProgram(typescript.replace("7200000", "7300000"));
  await open("#/topics/orders/config");
  await page.getByText("7300000").first().waitFor();
});

test("code of the produce dialog writes the same messages", skip, async () => {
  await console_.kafka.admin.createTopic({ name: "written", partitions: 2 });
  await open("#/topics/written");
  await page.getByRole("button", { name: "Produce", exact: true }).click();
  const dialog = page.getByRole("dialog").first();
  const value = `it's "odd" \\ \`x\` $HOME \${y}\n-second line`;
  await dialog.getByLabel(/^Key/).fill("k {{i}}");
  await dialog.getByLabel("Value", { exact: true }).fill(value);
  await dialog.getByLabel("Partition").selectOption("1");
  await dialog.getByLabel(/^Headers/).fill("who: page\nwhat: a=b");
  const one = await shown(dialog);
  await dialog.getByLabel("Number of messages").fill("3");
  await dialog.getByLabel("Messages per second").fill("50");
  const many = await shown(dialog);
  await dialog.getByLabel("Number of messages").fill("1");
  await dialog.getByText("Base64").last().click();
  await dialog.getByLabel("Value", { exact: true }).fill("AP8=");
  const binary = await shown(dialog);
  await dialog.getByLabel(/^Tombstone/).check();
  const tombstone = await shown(dialog);
  for (const one_ of [one, many, binary, tombstone]) await runBoth(one_);
  const written: (readonly [key: string | undefined, value: string | undefined, string[]])[] = [];
  const consumer = console_.kafka.consume("written", { partitions: [1], until: "end" });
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

test("code of the replay dialog copies the range", skip, async () => {
  await open("#/topics/orders");
  await page.getByRole("button", { name: "Replay", exact: true }).click();
  const dialog = page.getByRole("dialog").first();
  await dialog.getByLabel("Target topic").fill("again");
  const all = await shown(dialog);
  await dialog.getByLabel("Partition").selectOption("0");
  const range = dialog.locator("label", { hasText: /^Records(?! per)/ }).locator("select");
  await range.selectOption("offset");
  await dialog.getByLabel("From offset").fill("1");
  await dialog.getByLabel(/^To offset/).fill("3");
  await dialog.getByLabel("Records per second").fill("100");
  const some = await shown(dialog);
  const countOf = async (): Promise<number> => {
    let count = 0;
    for await (const _record of console_.kafka.consume("again", { until: "end" })) count++;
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

test("code of the dialogs resets offsets in every way and deletes a group", skip, async () => {
  const { admin } = console_.kafka;
  const offsets = async (): Promise<number[]> => {
    const found = [...(await admin.groupOffsets("billing"))];
    return found.sort((a, b) => a.partition - b.partition).map(({ offset }) => offset);
  };
  const ends = await offsets();
  await open("#/groups/billing");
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
  await open(`#/groups/${encodeURIComponent(ODD_GROUP)}`);
  await page.getByRole("button", { name: "Delete" }).click();
  await runCommands((await shown(page.getByRole("dialog").first())).cli);
  await open("#/groups/billing");
  await page.getByRole("button", { name: "Delete" }).click();
  await runProgram((await shown(page.getByRole("dialog").first())).typescript);
  assert.deepEqual(await admin.listGroups(), []);
});

/** Libraries downloaded by the interop suite. Without them, the Python and Java examples are skipped. */
const fetched = join(root, ".cache", "interop");
const isFetched = (folder: string): boolean => fs.existsSync(join(fetched, folder, ".made-from"));

test("the examples for an empty cluster run: command line, Node, Python, Java", skip, async () => {
  const empty = await startConsole();
  try {
    await page.goto("about:blank");
    await page.goto(empty.address);
    const example = async (language: string): Promise<string> => {
      await page.getByLabel("Language").selectOption(language);
      return page.getByLabel(`example for ${language}`, { exact: true }).innerText();
    };
    const [cli, node, python, java] = [
      await example("Command line"),
      await example("Node"),
      await example("Python"),
      await example("Java"),
    ];
    await runCommands(cli, /"total\\?":4\.9/);
    await runProgram(node, /order-1 \{"total":4\.9\}/);
    if (isFetched("python")) {
      const file = join(scratch.path, "example.py");
      fs.writeFileSync(file, python);
      const venv = join(fetched, "python", "venv", "bin", "python3");
      const { output } = await run(venv, ["-u", file], /b'order-1'/);
      assert.match(output, /b'order-1' b'\{"total":4\.9\}'/);
    }
    if (isFetched("java-broker")) {
      const file = join(scratch.path, "Example.java");
      const packages = ["clients.consumer", "clients.producer", "common.serialization"];
      const imports = packages.map((name) => `import org.apache.kafka.${name}.*;`).join("\n");
      fs.writeFileSync(
        file,
        `${imports}\nimport java.time.*;\nimport java.util.*;\npublic class Example { public static void main(String[] args) throws Exception {\n${java}\n} }\n`,
      );
      const libraries = join(fetched, "java-broker", "lib", "*");
      const { output } = await run("java", ["-cp", libraries, file], /"total":4\.9/);
      assert.match(output, /\{"total":4\.9\}/);
    }
  } finally {
    await empty.close();
  }
});

test("code of the pages and dialogs of schemas runs", skip, async () => {
  const dialog = page.getByRole("dialog");
  await open("#/schemas");
  await page.getByRole("button", { name: "Register a schema" }).click();
  await dialog.getByLabel("Subject").fill("notes/v'1");
  await dialog.getByLabel("Format").selectOption("JSON");
  const words = { type: "object", description: "it's `$HOME`\\n" };
  await dialog.getByLabel("Schema", { exact: true }).fill(JSON.stringify(words));
  const register = await shown(dialog.first());
  await runBoth(register);
  await dialog.getByRole("button", { name: "Check" }).click();
  await dialog.getByText("has this schema already: version 1").waitFor();

  await open("#/schemas");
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
  await dialog.getByLabel("Delete for good").check();
  const deletion = await shown(dialog.first());
  await runCommands(deletion.cli);
  await runCommands(register.cli);
  await runProgram(deletion.typescript);
  await open("#/schemas");
  await page.getByText("There are no such subjects.").waitFor();
});

test("the programs compile", skip, async () => {
  const config = join(programs, "tsconfig.json");
  fs.writeFileSync(
    config,
    JSON.stringify({
      extends: join(root, "tsconfig.json"),
      compilerOptions: {
        noEmit: true,
        paths: { moldau: [join(root, "src", "index.ts")] },
        noUnusedLocals: false,
        noUnusedParameters: false,
      },
      include: [join(programs, "*.ts")],
    }),
  );
  assert.ok(programCount > 20, `${programCount} programs`);
  const { code, output } = await run(process.execPath, [tsc, "-p", config]);
  const own = output.split("\n").filter((line) => line.includes("program-"));
  assert.deepEqual(own, [], output);
  assert.equal(code, 0, output);
});

test("code of the security dialogs creates, changes and deletes", skip, async () => {
  const { admin } = console_.kafka;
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
  await open("#/security/acls");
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

  await open("#/security/quotas");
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

  await open("#/security/users");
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
  await runProgram(user.typescript.replace("process.env.NEW_PASSWORD", '"secret"'));
  assert.equal((await admin.describeUserScramCredentials()).length, 1);
});
