/** `moldau secure --nodes`, and nodes that start with what it makes. */
import assert from "node:assert/strict";
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { reservePort } from "../ports.fixture.ts";
import { jsonLines, scratchFolder } from "../../cli/moldau.fixture.ts";
import { moldauOnMachine, startBroker, type BrokerProcess } from "./process.fixture.ts";

const scratch = scratchFolder();
const running: BrokerProcess[] = [];
after(async () => {
  await Promise.all(running.map((one) => one.stop()));
  scratch.remove();
});

/** Addresses of this machine that stand for three. Linux has all of them. */
const hosts = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];

test("three nodes that start in copies of their folders are a cluster", async () => {
  const port = await reservePort(3);
  const cluster = join(scratch.path, "cluster");
  const args = ["secure", "--data", cluster];
  const made = await moldauOnMachine([
    ...args,
    ...markedBlock("secure-machines").replace("one,two,three", hosts.join()).split(" ").slice(2),
    "-p",
    String(port),
  ]);
  assert.equal(made.code, 0, made.stderr);
  await Promise.all(
    hosts.map(async (host) => {
      const folder = join(scratch.path, host);
      cpSync(join(`${cluster}-secure`, host), folder, { recursive: true });
      // Only here do the nodes share a machine, and need addresses of their own.
      const own = ["CLIENTS", "CONTROLLER", "NODES"].map(
        (name, at) => `${name}://${host}:${port + at}`,
      );
      const settings = ["server.properties", "--set", `listeners=${own.join()}`];
      running.push(await startBroker(["start", ...settings, "--console", "off"], { folder }));
    }),
  );
  const as = (user: string, ...command: readonly string[]) =>
    moldauOnMachine([
      ...command,
      "--command-config",
      join(`${cluster}-secure`, `${user}.properties`),
    ]);
  const listed = jsonLines((await as("admin", "cluster")).stdout);
  assert.deepEqual(
    listed.map(({ host, fenced }) => `${String(host)} ${String(fenced)}`),
    hosts.map((host) => `${host} false`),
  );
  const created = await as("admin", "topic", "create", "orders");
  assert.equal(created.code, 0, created.stderr);
  assert.match(
    (await as("admin", "topic", "describe", "orders")).stdout,
    /"replicas":\[\d,\d,\d\]/,
  );
  assert.doesNotMatch((await as("shop", "topic", "list")).stdout, /orders/, "shop has no rights");

  const of = (host: string) => readFileSync(join(`${cluster}-secure`, host, "node.pem"), "utf8");
  const before = hosts.map(of);
  assert.match((await moldauOnMachine(args)).stdout, /are renewed/);
  assert.ok(hosts.every((host, index) => of(host) !== before[index]));
  for (const [more, reason] of [
    [["ada"], /has its users already/],
    [["--host", "kafka"], /--host is for one machine/],
  ] as const) {
    const { code, stderr } = await moldauOnMachine([...args, ...more]);
    assert.equal(code, 2);
    assert.match(stderr, reason);
  }
});
