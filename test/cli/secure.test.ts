/** `moldau secure`, and nodes that start with what it makes. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { cpSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { freePorts } from "../real-time/free-ports.fixture.ts";
import { jsonLines, moldauHere, scratchFolder } from "./moldau.fixture.ts";
import { moldau, startBroker, type BrokerProcess } from "../real-time/cli/process.fixture.ts";

const scratch = scratchFolder();
const running: BrokerProcess[] = [];
after(async () => {
  await Promise.all(running.map((one) => one.stop()));
  scratch.remove();
});

const data = join(scratch.path, "data");
const secure = `${data}-secure`;

function certificate(): X509Certificate {
  return new X509Certificate(readFileSync(join(secure, "node.pem")));
}

async function topicsOf(user: string): Promise<{ code: number; stderr: string }> {
  return moldauHere(["topic", "list", "--command-config", join(secure, `${user}.properties`)]);
}

test("moldau secure makes TLS and logins for a node and for a cluster, and keeps users", async () => {
  const port = await freePorts(3);
  const made = await moldau(["secure", "--data", data, "--port", String(port)]);
  assert.equal(made.code, 0, made.stderr);
  for (const name of readdirSync(secure)) {
    const mode = name === "authority.pem" ? 0o644 : 0o600;
    assert.equal(statSync(join(secure, name)).mode & 0o777, mode, name);
  }
  const first = certificate();
  const authority = new X509Certificate(readFileSync(join(secure, "authority.pem")));
  assert.ok(first.verify(authority.publicKey));

  const node = await startBroker(["start", "--data", data], { folder: scratch.path });
  running.push(node);
  assert.equal(node.ready.bootstrap, `127.0.0.1:${port}`);
  // The next command that it prints.
  const command = /moldau (topic list .*)/.exec(made.stdout)?.[1]?.split(" ") ?? [];
  const listed = await moldauHere(command);
  assert.equal(listed.code, 0, listed.stderr);
  const refused = await moldauHere(["topic", "list", "-b", node.ready.bootstrap]);
  assert.notEqual(refused.code, 0, "without TLS and login");
  await node.stop();

  const password = readFileSync(join(secure, "admin.properties"), "utf8");
  const again = await moldau(["secure", "ada", "--data", data]);
  assert.equal(again.code, 0, again.stderr);
  assert.equal(readFileSync(join(secure, "admin.properties"), "utf8"), password);
  assert.notEqual(certificate().serialNumber, first.serialNumber);
  assert.ok(certificate().verify(authority.publicKey), "clients trust the renewed certificate");

  const args = ["start", "--data", data, "--brokers", "3"];
  const cluster = await startBroker(args, { folder: scratch.path });
  running.push(cluster);
  assert.equal(cluster.ready.bootstrap.split(",").length, 3);
  for (const user of ["admin", "ada"]) assert.equal((await topicsOf(user)).code, 0, user);
});

/** Addresses of this machine that stand for three. */
const hosts = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];
const onlyLinux = process.platform === "linux" ? false : "other systems have no 127.0.0.2";

test(
  "three nodes that start in copies of their folders are a cluster",
  { skip: onlyLinux },
  async () => {
    const port = await freePorts(3);
    const cluster = join(scratch.path, "cluster");
    const args = ["secure", "--data", cluster];
    const made = await moldauHere([...args, "shop", "--nodes", hosts.join(), "-p", String(port)]);
    assert.equal(made.code, 0, made.stderr);
    const nodes = await Promise.all(
      hosts.map((host) => {
        const folder = join(scratch.path, host);
        cpSync(join(`${cluster}-secure`, host), folder, { recursive: true });
        // Only here do the nodes share a machine, and need addresses of their own.
        const own = ["CLIENTS", "CONTROLLER", "NODES"].map(
          (name, at) => `${name}://${host}:${port + at}`,
        );
        const settings = ["server.properties", "--set", `listeners=${own.join()}`];
        return startBroker(["start", ...settings, "--console", "off"], { folder });
      }),
    );
    running.push(...nodes);
    const as = (user: string, ...command: readonly string[]) =>
      moldauHere([...command, "--command-config", join(`${cluster}-secure`, `${user}.properties`)]);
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
    assert.match((await moldauHere(args)).stdout, /are renewed/);
    assert.ok(hosts.every((host, index) => of(host) !== before[index]));
    for (const [more, reason] of [
      [["ada"], /has its users already/],
      [["--nodes", "127.0.0.1,four"], /four is not one of the machines/],
      [["--host", "kafka"], /--host is for one machine/],
    ] as const) {
      const { code, stderr } = await moldauHere([...args, ...more]);
      assert.equal(code, 2);
      assert.match(stderr, reason);
    }
  },
);

test("a user name that is no file name is refused", async () => {
  const { code, stderr } = await moldauHere(["secure", "../ada", "--data", data]);
  assert.equal(code, 2);
  assert.match(stderr, /is not a user name/);
});
