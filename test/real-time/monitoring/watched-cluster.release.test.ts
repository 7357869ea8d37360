/** A secure cluster of three processes under a real Prometheus: the dashboard has data, and each fault is named. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, beforeEach, test, type TestContext } from "node:test";
import { nodeFamilies } from "../../../src/tools/host/monitor/metrics/node-metrics.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { letter, markTopic, noteFailure } from "../../client/dead-letters.fixture.ts";
import { root } from "../cli/process.fixture.ts";
import { startPrometheus, type Prometheus } from "./prometheus.fixture.ts";
import { NODE_IDS, SecureCluster, SMALL_NODE } from "./secure-cluster.fixture.ts";

interface Dashboard {
  readonly panels: readonly {
    readonly targets?: readonly { readonly expr: string; readonly legendFormat?: string }[];
  }[];
  readonly templating: {
    readonly list: readonly { readonly type: string; readonly query: string }[];
  };
}

/** These depend on the machine that runs the test, or on the faults of the tests before. */
const INCIDENTAL_ALERTS =
  /^Moldau(DiskAlmostFull|NodeBusy|FailedProduceRequests|FrequentElections):.*$/gm;

/** These have series only during a problem that has lasted minutes, which test/monitoring provokes on virtual time. */
const PROBLEM_METRICS =
  /\bmoldau_(work_stalled|clients_blocked|directory_full_in_seconds|consumergroup_dead_letters_unknown)\b/;

const opened = new AsyncDisposableStack();
let cluster: SecureCluster;
let prometheus: Prometheus;

function until<T>(
  what: string,
  ask: () => T | Promise<T>,
  holds: (answer: T) => boolean,
): Promise<T> {
  return eventually(nodeClock, what, ask, { holds, everyMs: 500 });
}

async function untilProbe(id: number, path: string, wanted: string): Promise<void> {
  await until(
    `${path} is ${wanted}`,
    () => cluster.probe(id, path),
    (answer) => answer === wanted,
  );
}

async function succeed(command: string, input?: string): Promise<void> {
  const { code, stderr } = await cluster.run(command, input);
  assert.equal(code, 0, stderr);
}

const produce = (): Promise<void> =>
  succeed("produce orders -p 0", `${"x".repeat(1000)}\n`.repeat(1000));

async function activeController(): Promise<number> {
  const agreed =
    "min(kafka_server_raftmetrics_current_leader) == max(kafka_server_raftmetrics_current_leader) > 0";
  const [leader] = await until(
    "the nodes agree",
    () => prometheus.query(agreed),
    ({ length }) => length === 1,
  );
  return Number(leader?.value[1]);
}

/** Waits until the log, the alerts and `cluster health` each have lines that match their patterns. */
async function expectNamed(
  t: TestContext,
  wanted: Readonly<Record<"log" | "alerts" | "health", readonly string[]>>,
): Promise<void> {
  const sources = [
    [wanted.log, () => cluster.log.join("\n")],
    [wanted.alerts, () => prometheus.firing()],
    [wanted.health, async () => (await cluster.run("cluster health")).stdout],
  ] as const;
  for (const [texts, read] of sources) {
    const patterns = texts.map((text) => new RegExp(`^.*${text}.*$`, "m"));
    const found = await until<string>(texts.join("; "), read, (text) =>
      patterns.every((one) => one.test(text)),
    );
    for (const pattern of patterns) t.diagnostic(pattern.exec(found)?.[0] ?? "");
  }
}

/** Waits until a query of the dashboard has a number, in a series with these labels. */
async function expectData(expression: string, labels: readonly string[] = []): Promise<void> {
  const query = expression
    .replaceAll("$job", "moldau")
    .replaceAll(/\$(namespace|topic)/g, ".*")
    .replaceAll("$__rate_interval", "5m");
  if (PROBLEM_METRICS.test(query)) return assert.deepEqual(await prometheus.query(query), []);
  await until(
    query,
    () => prometheus.query(query),
    (series) =>
      series.some(
        ({ metric, value }) =>
          Number.isFinite(Number(value[1])) && labels.every((label) => label in metric),
      ),
  );
}

before(async () => {
  cluster = opened.use(new SecureCluster());
  await cluster.setUp();
  const targets = NODE_IDS.map((id) => cluster.monitorOf(id));
  prometheus = opened.use(await startPrometheus(cluster.scratch.path, targets));
  cluster.start(1);
  await untilProbe(1, "/livez", "200 ok");
  await untilProbe(1, "/readyz", "503 the node is waiting for an active controller to register it");
  cluster.start(2);
  cluster.start(3);
  for (const id of NODE_IDS) await untilProbe(id, "/readyz", "200 ok");
  await succeed("topic create orders -p 3");
  await produce();
});

beforeEach(async () => {
  await until(
    "the cluster is healthy",
    () => cluster.run("cluster health --no-strict"),
    ({ code }) => code === 0,
  );
  await expectData("sum(moldau_node_ready) == 3");
  await until(
    "no alert fires",
    () => prometheus.firing(),
    (text) => text.replace(INCIDENTAL_ALERTS, "").trim() === "",
  );
  cluster.log.length = 0;
});

after(() => opened.disposeAsync());

test("alerts name a failing record and dead letters, until the group is past them", async (t) => {
  await using kafka = await cluster.connect();
  // The coordinator must log in to the other brokers for two of these partitions.
  await kafka.admin.createTopic({ name: "dead", assignments: NODE_IDS.map((id) => [id]) });
  await kafka.producer().sendAll(
    "dead",
    [0, 1, 2].map((partition) => letter({ group: "mail", partition, offset: 0 })),
  );
  await markTopic(kafka, { group: "mail", topic: "dead" });
  const failure = { offset: 0, attempts: 9, sinceMs: nodeClock.nowMs() - 600_000, name: "Error" };
  await noteFailure(kafka, { group: "mail", topic: "orders", ...failure });
  const alerts = ["mail has been failing on a record for 10m", "mail has open dead letters: 3"];
  await expectNamed(t, { log: [], alerts, health: [] });
  await succeed("group discard mail --all --yes");
  await succeed("group reset mail --to=current --clear-failures --yes");
  await expectData("sum(moldau_consumergroup_dead_letters) == 0");
  await kafka.admin.deleteTopic("dead");
});

test("every metric and every query of the dashboard has data", async () => {
  // A latency needs requests to one broker before and after a scrape, and the panel of errors needs an error.
  await expectData('moldau_request_duration_seconds_count{api="Produce"}');
  await produce();
  assert.notEqual((await cluster.run("topic create orders")).code, 0);
  await succeed("consume orders --group billing --from earliest -n 10");
  await succeed("topic create billing-dead");
  await succeed("cluster scrub");
  await using kafka = await cluster.connect();
  await markTopic(kafka, { group: "billing", topic: "billing-dead" });
  for (const { name, labels } of nodeFamilies) await expectData(name, labels);
  const file = join(root, "deploy", "grafana", "dashboard.json");
  const { panels, templating } = JSON.parse(readFileSync(file, "utf8")) as Dashboard;
  for (const { expr, legendFormat = "" } of panels.flatMap(({ targets = [] }) => targets)) {
    await expectData(expr, legendFormat.match(/(?<=\{\{)\w+/g) ?? []);
  }
  for (const { query } of templating.list.filter(({ type }) => type === "query")) {
    const [, selector = "", label = ""] =
      /^label_values\((.*), (\w+)\)$/.exec(query) ?? assert.fail(query);
    await expectData(selector, [label]);
  }
});

test("log and alerts name a bucket that fails", async (t) => {
  using _unmounted = cluster.unmountBucket();
  await produce();
  await expectNamed(t, {
    log: ["the backup fails for "],
    alerts: ["MoldauBucketFailing", "MoldauBackupTooOld"],
    health: [],
  });
});

test("log, alerts and cluster health name a broker that was killed", async (t) => {
  const id = (await activeController()) === 1 ? 2 : 1;
  cluster.signal(id, "SIGKILL");
  t.after(() => cluster.start(id));
  await expectNamed(t, {
    log: [`broker ${id} is fenced: `],
    alerts: [`Node ${id} at .* is down`, `Broker ${id} is fenced`, "MoldauUnderReplicated"],
    health: [`broker ${id} is down`],
  });
  assert.doesNotMatch(await prometheus.firing(), new RegExp(`Node ${id} .* hangs`));
});

test("log, alerts and cluster health name a controller that hangs", async (t) => {
  const id = await activeController();
  cluster.signal(id, "SIGSTOP");
  t.after(() => cluster.signal(id, "SIGCONT"));
  await expectNamed(t, {
    log: ["was follower: the leader .*does not answer", `no heartbeat of broker ${id}`],
    alerts: [`Node ${id} at .* hangs`, `Controller ${id} does not fetch`],
    health: [`controller ${id} does not answer`],
  });
});

test("log, alerts and cluster health name a full disk", async (t) => {
  using _full = cluster.fillDisk();
  await produce();
  await expectNamed(t, {
    log: [`node ${SMALL_NODE}: .*counts as full`],
    alerts: [`The disk of node ${SMALL_NODE} is full`],
    health: [`the disk of broker ${SMALL_NODE} is full`],
  });
});

test("log, alerts and cluster health name a lost quorum, and the last broker stays ready", async (t) => {
  for (const id of [2, 3]) cluster.signal(id, "SIGKILL");
  const cause = ["no active controller"];
  await expectNamed(t, { log: cause, alerts: cause, health: cause });
  assert.equal(await cluster.probe(1, "/readyz"), "200 ok");
});
