/** Runs the dry run of every route and command, and compares the state before and after it. Checks all output of commands too. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join, sep } from "node:path";
import { test, type TestContext } from "node:test";
import { crc32 } from "node:zlib";
import { allCommands } from "../../src/tools/cli/command-line/catalog.ts";
import { ConnectClient } from "../../src/tools/console/connect/connect-client.ts";
import type { AuditList } from "../../src/tools/console/shared/audit-api.ts";
import type { Clock } from "../../src/common/platform/clock.ts";
import type { HttpAnswer, HttpCall } from "../../src/common/platform/http.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import type { RunningNode } from "../../src/server/node/node.ts";
import { DYNAMIC, Machines } from "../cli/machines.fixture.ts";
import { scratchFolder, type CommandOutcome } from "../cli/moldau.fixture.ts";
import { checkItems, checkListing, commandOf } from "../cli/output.fixture.ts";
import { commandsOf } from "../cli/pairs/commands.fixture.ts";
import { jsonRequest } from "../console/console-client.fixture.ts";
import { Features, PASSWORD, REGISTRY } from "../console/pairs/features.fixture.ts";
import {
  BUCKET,
  FILES,
  ON_ONE_BROKER,
  ON_THREE_NODES,
  WITH_A_BACKUP,
  WITHOUT_A_LINE,
  type Step,
} from "./commands.fixture.ts";
import { ROUTES } from "./routes.fixture.ts";
import { checkDryRun, folderState, nodeState, type Observed } from "./state.fixture.ts";
import { changingRoutes, hasDryRun, matchesRoute } from "./catalog.fixture.ts";

/** The virtual time in which a cluster comes to rest after a preparation, such as a node's crash. */
const REST_MS = 3000;

/** These lines find a problem, and exit with 1. */
const FINDS_PROBLEM = /^schema check |--mark/;

test("every command has a line in the tables, or is known to change nothing", async () => {
  const lines = [...ON_ONE_BROKER, ...ON_THREE_NODES, ...WITH_A_BACKUP].filter(
    (step) => typeof step === "string",
  );
  const names = new Set((await Promise.all(lines.map(commandOf))).map(({ name }) => name));
  const missing = (await allCommands()).filter(
    (command) =>
      !names.has(command.name) && (hasDryRun(command) || !WITHOUT_A_LINE.includes(command.name)),
  );
  assert.deepEqual(
    missing.map(({ name }) => name),
    [],
    "commands must be in commands.fixture.ts",
  );
});

test("every route that is not a GET has a row in the table", async () => {
  const known = ROUTES.flatMap((step) => (typeof step === "function" ? [] : step[0]));
  const missing = (await changingRoutes()).filter(
    (route) => !known.some((request) => matchesRoute(route, request)),
  );
  assert.deepEqual(missing, [], "routes must be in routes.fixture.ts");
});

/** Stands in for Kafka Connect, which needs Java, and collects the calls that change something. */
function connectWorker(clock: Clock, changes: string[]): ConnectClient {
  const body = Buffer.from('{"connector":{},"tasks":[],"configs":[]}');
  const call = ({ method, url }: HttpCall): Promise<HttpAnswer> => {
    if (method !== "GET" && !String(url).endsWith("/validate"))
      changes.push(`call ${changes.length}`);
    return Promise.resolve({ status: 200, body });
  };
  return new ConnectClient("http://worker:8083", { call }, clock);
}

test("the dry run of a route changes nothing, and its confirmation has one effect and one audit entry", async () => {
  await using features = await Features.start({
    brokers: 3,
    logins: true,
    schemas: true,
    tier: true,
    settings: {
      "default.replication.factor": 3,
      "rlmm.config.remote.log.metadata.topic.num.partitions": 1,
    },
  });
  const { clock, folder, node } = features.cluster;
  await features.register("first", '"int"');
  const connectChanges: string[] = [];
  const api = await features.console("ada", {
    auditFile: join(folder, "audit.jsonl"),
    connectCluster: connectWorker(clock, connectChanges),
  });
  const audit = async (): Promise<string[]> =>
    (await api.get<AuditList>("/api/audit")).entries
      .map(({ result }) => result)
      .filter((result) => result !== "started");
  const observed = { clock, state: () => [...nodeState(node), ...connectChanges] };
  for (const step of ROUTES) {
    if (typeof step === "function") {
      await step(features);
      await sleep(clock, REST_MS);
      continue;
    }
    const [route, body] = step;
    const [method = "", path = ""] = route.split(" ");
    const send = async (query: string, fields: object): Promise<string> => {
      const response = await api.fetch(path + query, jsonRequest(method, { ...body, ...fields }));
      return `${response.status} ${route}: ${await response.text()}`;
    };
    let confirm = (): Promise<string> => Promise.resolve("");
    let response = "";
    const run = async (dryRun: boolean): Promise<void> => {
      const before = await audit();
      response = await (dryRun ? send("", { dryRun }) : confirm());
      assert.match(response, /^20/);
      if (dryRun) {
        const query = `?plan=${/"planId":"(.*?)"/.exec(response)?.[1]}`;
        confirm = () => send(query, { dryRun: false });
        assert.match(await send("?dryRun=true", {}), /^200.*"applied":false/);
        assert.match(await send("", { dry_run: true }), /^400.*did you mean/);
      }
      assert.deepEqual(await audit(), [dryRun ? "failed" : "done", ...before], route);
    };
    await checkDryRun(observed, route, run, () => features.write(["a new record"]));
    const [state, entries] = [observed.state(), await audit()];
    const repeated = await confirm();
    // A stream repeats only its last event.
    assert.equal(repeated.split("event: ").at(-1), response.split("event: ").at(-1));
    assert.deepEqual([observed.state(), await audit()], [state, entries], route);
  }
});

/** Writes the input files of the commands, and returns their folder with a slash at its end. */
function writeFiles(t: TestContext): string {
  const scratch = scratchFolder();
  t.after(() => scratch.remove());
  const folder = `${scratch.path.replaceAll(sep, "/")}/`;
  for (const [name, text] of Object.entries(FILES))
    fs.writeFileSync(folder + name, text.replace("@/", folder));
  return folder;
}

async function walk<Cluster>(
  cluster: Cluster,
  steps: readonly Step<Cluster>[],
  observed: Observed,
  run: (line: string) => Promise<CommandOutcome>,
): Promise<void> {
  const print = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await run(line);
    assert.equal(code, FINDS_PROBLEM.test(line) ? 1 : 0, `${line}\n${stdout}${stderr}`);
    return stdout;
  };
  for (const step of steps) {
    if (typeof step === "function") {
      await step(cluster);
      await sleep(observed.clock, REST_MS);
      continue;
    }
    if (!hasDryRun(await commandOf(step))) {
      const before = await observed.state();
      await checkListing(step, print);
      assert.deepEqual(await observed.state(), before, `"${step}" must change nothing`);
      continue;
    }
    const real = step.includes("--reset-offsets") ? `${step} --execute` : step;
    await checkDryRun(observed, step, async (isDryRun) => {
      const stdout = await print(isDryRun ? `${step} --dry-run` : real);
      // Some dry runs, and a replay to a file, report only in words.
      const needsItems = !isDryRun && !step.includes("--to-file");
      if (needsItems || stdout.startsWith("{")) await checkItems(step, stdout);
    });
  }
}

test("dry runs change nothing in a broker, its registry and the user's files", async (t) => {
  // The periodic scrub begins after ten virtual minutes, and would look like the work of a dry run.
  const settings = { "delegation.token.secret.key": "secret", "moldau.scrub.interval.ms": "-1" };
  await using features = await Features.start({ logins: true, schemas: true, settings });
  await features.register("first", '"int"');
  const { clock, node } = features.cluster;
  const folder = writeFiles(t);
  const env = {
    MOLDAU_REGISTRY: REGISTRY.replace("//", `//ada:${PASSWORD}@`),
    XDG_CONFIG_HOME: folder,
    VISUAL: "echo client.id=edited >>",
  };
  const { ok, run } = commandsOf(features, { user: "ada", env });
  const state = (): string[] => [...nodeState(node), ...folderState(folder)];
  await walk(features, ON_ONE_BROKER, { clock, state }, async (line) => {
    const token = line.includes("TOKEN") ? await ok("token list -o id") : "";
    return run(line.replaceAll("@/", folder).replace("TOKEN", token.trim()), "a line\n");
  });
});

/** The running nodes, the bucket, and the disk of machine 2, on which the commands run. */
function observe(machines: Machines): Observed {
  const disk = machines.diskOf(2);
  const state = async (): Promise<string[]> => [
    ...[...machines.nodes.values()].flatMap(nodeState),
    ...(machines.nodes.has(2)
      ? [await machines.ok("quorum replication --template %{id}:%{role}")]
      : disk
          .files()
          .filter((path) => path !== "/data/.lock")
          .map((path) => `${path} ${crc32(disk.readWritten(path))}`)),
    ...[...machines.bucket.objects]
      .filter(([url]) => !url.includes("/heartbeats/"))
      .map(([url, { bytes }]) => `${url} ${crc32(bytes)}`),
  ];
  return { clock: machines.time, state };
}

test("dry runs change nothing in the quorum and the placement of replicas", async (t) => {
  using machines = new Machines();
  await machines.startDynamic();
  await machines.pause(REST_MS);
  const folder = writeFiles(t);
  const directory = machines.nodes.get(2)?.state.logManager.metadataDirectory.id ?? "";
  const settings = machines
    .settingsOf(2, [DYNAMIC])
    .map((setting) => `--set ${setting}`)
    .join(" ");
  await walk(machines, ON_THREE_NODES, observe(machines), (line) =>
    machines.run(
      line.replace("@/", folder).replace("DIRECTORY", directory).replace("SETTINGS", settings),
      { on: 2 },
    ),
  );
});

test("dry runs change nothing in a backup", async () => {
  using machines = new Machines();
  const start = (): Promise<RunningNode> =>
    machines.start(
      1,
      "controller.quorum.voters=1@one:9093",
      "default.replication.factor=1",
      `rsm.config.tier=${BUCKET}`,
      // No regular point falls into the walk. The node writes one when it stops.
      "rsm.config.backup.interval.ms=600000",
      "offsets.topic.num.partitions=1",
      "rlmm.config.remote.log.metadata.topic.num.partitions=1",
    );
  const node = await start();
  await machines.ok("produce orders a b --create");
  await machines.ok("group seek a orders:0=1 -y");
  await machines.pause(10 * REST_MS);
  await node.close();
  await start();
  await machines.pause(10 * REST_MS);
  const [point = ""] = (await machines.ok("backup list -o id")).split("\n");
  await walk(machines, WITH_A_BACKUP, observe(machines), (line) =>
    machines.run(line.replace("POINT", point), { on: 2 }),
  );
});
