import assert from "node:assert/strict";
import * as http from "node:http";
import { networkInterfaces } from "node:os";
import type { AddressInfo } from "node:net";
import { after, test } from "node:test";
import { freePorts } from "../real-time/free-ports.fixture.ts";
import { jsonLines, moldauHere, scratchFolder } from "./moldau.fixture.ts";
import { startBroker, type BrokerProcess } from "../real-time/cli/process.fixture.ts";

const scratch = scratchFolder();
after(() => scratch.remove());

/** A broker with an advertised address, for the duration of a test. */
async function withAdvertised(
  advertised: string | undefined,
  use: (broker: BrokerProcess, port: number) => Promise<void>,
): Promise<void> {
  const port = await freePorts(1);
  const flags = advertised === undefined ? [] : ["--advertised", advertised];
  const args = ["dev", "--port", String(port), ...flags];
  const broker = await startBroker(args, { folder: scratch.path });
  try {
    await use(broker, port);
  } finally {
    await broker.stop();
  }
}

interface Check {
  readonly check: string;
  readonly target: string;
  readonly brokerId: number | null;
  readonly status: string;
  readonly problem: string | null;
  readonly code: string | null;
  readonly fix: string | null;
}

async function doctor(bootstrap: string, ...args: string[]) {
  const command = ["doctor", "-b", bootstrap, "--timeout", "2s", ...args];
  const { code, stdout } = await moldauHere([...command, "-o", "ndjson"]);
  const checks = jsonLines(stdout) as unknown as Check[];
  const words = (await moldauHere([...command, "-o", "table"])).stdout;
  return { code, checks, words };
}

test("a broker that can be reached is reported as ok", async () => {
  await withAdvertised(undefined, async ({ ready }) => {
    const { code, checks, words } = await doctor(ready.bootstrap);
    assert.equal(code, 0);
    assert.deepEqual(
      checks.map(({ check, status }) => [check, status]),
      [
        ["bootstrap", "ok"],
        ["broker", "ok"],
      ],
    );
    assert.match(words, /✓ 127\.0\.0\.1:\d+ +\d/);
    assert.match(words, new RegExp(`cluster ${ready.clusterId}, 1 broker\n`));
    assert.match(words, /All addresses can be reached/);
  });
});

test("an advertised port without a listener is found", async () => {
  await withAdvertised("localhost:1", async (_broker, port) => {
    const bootstrap = `127.0.0.1:${port}`;
    const { code, checks, words } = await doctor(bootstrap);
    assert.equal(code, 1);
    const [, broker] = checks;
    assert.deepEqual(
      [broker?.target, broker?.brokerId, broker?.status],
      ["localhost:1", 1, "failed"],
    );
    assert.match(
      String(broker?.problem),
      /no process listens at localhost:1 \(connection refused\)/,
    );
    assert.match(String(broker?.fix), new RegExp(`set advertised\\.listeners to ${bootstrap}`));
    assert.equal(broker?.code, "ECONNREFUSED");
    assert.match(words, /✗ 1 {2}localhost:1/);
    assert.match(words, /why: no process listens[^]*fix: check that port/);
    assert.match(words, /The only broker cannot be reached/);
  });
});

test("an advertised name of a container is found", async () => {
  for (const [name, problem] of [
    ["kafka", /inside a network of containers/],
    ["3f9c1a2b4d5e", /the id of a container/],
  ] as const) {
    await withAdvertised(`${name}:9092`, async (_broker, port) => {
      const { code, checks } = await doctor(`127.0.0.1:${port}`);
      assert.equal(code, 1);
      assert.match(String(checks[1]?.problem), problem);
    });
  }
});

test("an advertised localhost is found by a client on another machine", async (t) => {
  const own = Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    .find(({ family, internal }) => family === "IPv4" && !internal);
  if (own === undefined) return t.skip("this machine has no address of its own");
  await withAdvertised("localhost", async (_broker, port) => {
    const bootstrap = `${own.address}:${port}`;
    const { code, checks, words } = await doctor(bootstrap);
    // This client is on the same machine, where localhost works.
    assert.equal(code, 0);
    assert.equal(checks[1]?.status, "warning");
    assert.match(String(checks[1]?.problem), /advertises localhost/);
    assert.match(String(checks[1]?.fix), new RegExp(`set advertised\\.listeners to ${bootstrap}`));
    assert.match(words, /! 1 {2}localhost:/);
  });
});

test("wrong ports, unknown hosts, web servers and wrong protocols are found", async () => {
  const web = http.createServer((_request, response) => response.end("hello"));
  await new Promise<void>((resolve) => web.listen(0, "127.0.0.1", resolve));
  const { port } = web.address() as AddressInfo;
  try {
    await withAdvertised(undefined, async ({ ready }) => {
      const all = await doctor(
        `127.0.0.1:1,nobody.invalid:9092,127.0.0.1:${port},${ready.bootstrap}`,
      );
      assert.equal(all.code, 5);
      assert.deepEqual(
        all.checks.map(({ status }) => status),
        ["failed", "failed", "failed", "ok", "ok"],
      );
      const problems = all.checks.map(({ problem }) => problem);
      assert.match(String(problems[0]), /no process listens at 127\.0\.0\.1:1/);
      assert.match(String(problems[1]), /the host nobody\.invalid cannot be resolved/);
      assert.match(String(problems[2]), /a web server answers/);
      const tls = await doctor(ready.bootstrap, "--tls");
      assert.equal(tls.code, 1);
      assert.match(String(tls.checks[0]?.problem), /does not use TLS/);
      const login = await doctor(ready.bootstrap, "--user", "ada", "-X", "sasl.password=x");
      assert.match(String(login.checks[0]?.problem), /does not use SASL/);
      assert.match(login.words, /No broker can be reached/);
    });
  } finally {
    web.close();
  }
});
