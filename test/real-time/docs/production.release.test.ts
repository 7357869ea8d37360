/** Runs docs/operate/production.md, and then the recipes to which it links, all on the same cluster. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { jsonLines } from "../../cli/moldau.fixture.ts";
import { machinePlatform } from "../client/machine.fixture.ts";
import { startPrometheus, type Prometheus } from "../monitoring/prometheus.fixture.ts";
import { reservePort } from "../ports.fixture.ts";
import { Site } from "./secured-site.fixture.ts";

const { clock } = machinePlatform;
const ORDERS_PER_STEP = 12;
const PORTS = 17;

/** The two applications of the page, each with its own login. */
class Shop {
  readonly valid: string[] = [];
  /** The orders that billing has processed. */
  database: string[] = [];
  readonly #site: Site;

  constructor(site: Site) {
    this.#site = site;
  }

  async sell(step: string): Promise<void> {
    const orders = Array.from({ length: ORDERS_PER_STEP }, (_, index) => `${step}-${index}`);
    const lines = orders.map((order) => `${order}=${order}`).join(" ");
    await this.#site.as("shop", `produce orders -K = ${lines}`);
    if (step !== "bad") this.valid.push(...orders);
    await this.bill();
  }

  async bill(): Promise<void> {
    const read = await this.#site.as("billing", "consume orders -g billing -e -o raw");
    this.database.push(...read.split("\n").filter((line) => line !== ""));
  }

  /** Billing has each valid order once, the backup is complete, and health has no warning. */
  async assertSound(): Promise<void> {
    assert.deepEqual(this.database.toSorted(), this.valid.toSorted());
    await this.#site.follow("production-backup");
    await this.#site.admin("cluster health --strict --wait 2m");
  }
}

function untilDown(prometheus: Prometheus, nodes: number): Promise<unknown> {
  const holds = (firing: string): boolean =>
    (firing.match(/^MoldauNodeDown/gm) ?? []).length === nodes;
  const options = { holds, everyMs: 500, withinMs: 60_000 };
  return eventually(clock, `${nodes} nodes are down`, () => prometheus.firing(), options);
}

/** Follows the page up to its ACLs. */
async function setUp(site: Site): Promise<void> {
  await site.follow("production-files", (line) =>
    line.replace(/^moldau secure.*/, "$& --port 9092"),
  );
  for (const line of markedBlock("production-environment").split("\n")) {
    const [name = "", value = ""] = line.split("=");
    site.env[name] = value;
  }
  await site.follow("production-copy");
  // The page starts the nodes as services, which ../systems/systemd/tls.fixture.ts tries.
  await site.startAll([1, 2, 3]);
  for (const step of ["login", "acls"]) await site.follow(`production-${step}`);
}

test("the registry and the console of the page have HTTPS and logins, obey the ACLs, and outlast a node", async () => {
  await using site = new Site(await reservePort(PORTS));
  await setUp(site);
  writeFileSync(join(site.folder, "order.avsc"), '"string"');
  writeFileSync(join(site.folder, "password"), "ada's password");
  await site.follow("production-schemas");
  await site.follow("production-console", (line) =>
    line.replace(/^moldau user set.*/, "$& --new-password-file password"),
  );
  const status = (address: string, flags = ""): Promise<string> =>
    site.type(
      `curl -sS --noproxy '*' --cacert moldau-data-secure/authority.pem -b cookies -c cookies -o answer -w '%{http_code}' ${flags} https://${address}`,
    );
  assert.equal(await status("one:8081/subjects"), "401");
  assert.equal(await status("one:8443/api/cluster"), "401");

  await site.kill(1);
  const registry = "--registry https://one:8081,https://two:8081,https://three:8081";
  await site.as("shop", `produce orders "tea" ${registry} -b two:9092`);
  const read = await site.as("billing", `consume orders -e -o ndjson ${registry} -b two:9092`);
  assert.equal(jsonLines(read)[0]?.["value"], "tea");
  await assert.rejects(site.as("shop", `schema compatibility - NONE ${registry}`), /refuses/);

  writeFileSync(
    join(site.folder, "login"),
    JSON.stringify({ user: "ada", password: "ada's password" }),
  );
  assert.equal(await status("two:8443/api/session", "--json @login"), "200");
  for (const path of ["cluster", "topics/orders", "schemas/orders-value", "topics/orders/messages"])
    assert.equal(await status(`two:8443/api/${path}`), "200", path);
  assert.match(await site.type("cat answer"), /tea/);
  assert.equal(await status("two:8443/api/topics", `--json '{"name":"mine"}'`), "403");
});

test("a cluster from the page gets a fourth node, loses a disk and recovers from a bad deployment", async () => {
  await using site = new Site(await reservePort(PORTS));
  const shop = new Shop(site);
  await setUp(site);
  await site.follow("production-backup");
  await shop.sell("first");
  await assert.rejects(site.as("billing", "produce orders a"), /create billing write topic:orders/);
  await assert.rejects(site.as("shop", "topic list -X sasl.password=wrong"), /MLD3020/);
  await site.type(
    "mkdir app && cp moldau-data-secure/shop.properties moldau-data-secure/authority.pem app",
  );
  await site.type("cd app && moldau doctor --command-config shop.properties");
  await site.follow("secured-renew");

  await site.follow("secured-add");
  const targets = ["one", "two", "three", "four"].map((host) => site.local(`${host}:9404`));
  await using prometheus = await startPrometheus(site.folder, targets);
  const replicas = jsonLines(await site.admin("log-dirs --by replica"));
  assert.ok(replicas.some(({ brokerId, topic }) => brokerId === 4 && topic === "orders"));
  await shop.sell("grown");
  await shop.assertSound();

  await site.kill(2);
  await site.type("rm -r two-moldau/*");
  await untilDown(prometheus, 1);
  await shop.sell("degraded");
  site.env["CLUSTER_ID"] = (await site.type("moldau kafka-cluster cluster-id"))
    .trim()
    .split(" ")
    .at(-1)!;
  await site.follow("secured-disk");
  await site.follow("secured-leaders");
  await untilDown(prometheus, 0);
  await shop.sell("replaced");
  await shop.assertSound();

  site.env["DEPLOY_TIME"] = new Date(clock.nowMs()).toISOString();
  await shop.sell("bad");
  site.env["ROLLBACK_TIME"] = new Date(clock.nowMs()).toISOString();
  await shop.sell("repaired");
  // The operator confirms each plan.
  await site.follow("bad-deployment", (line) => `${line} --yes`);
  shop.database = [];
  await shop.bill();
  await shop.sell("last");
  await shop.assertSound();
  assert.doesNotMatch(await prometheus.firing(), /^Moldau(?:Node|Backup|Bucket|RecordsLost)/m);
  assert.doesNotMatch(await site.stop(4), /check that the controllers/);
});
