import assert from "node:assert/strict";
import { get, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { after, test } from "node:test";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { moldau, startBroker } from "../cli/process.fixture.ts";
import { reservePort } from "../ports.fixture.ts";

const scratch = scratchFolder();
after(() => scratch.remove());

async function read(port: number, path: string): Promise<string> {
  const options = {
    host: "127.0.0.1",
    port,
    path,
    agent: false,
    headers: { host: "another-name" },
  };
  return text(
    await new Promise<IncomingMessage>(
      (resolve, reject) => void get(options, resolve).on("error", reject),
    ),
  );
}

test("each node of --brokers has its own port under any host name, and a port in use stops a start", async () => {
  const port = await reservePort(2);
  const args = ["dev", "--port", "0", "--console", "off"];
  const env = { MOLDAU_MONITOR: `${port}` };
  await using cluster = await startBroker([...args, "--brokers", "2"], {
    folder: scratch.path,
    env,
  });
  assert.match(await read(port, "/metrics"), /^moldau_node_info\{node_id="1"/m);
  assert.match(await read(port + 1, "/metrics"), /^moldau_node_info\{node_id="2"/m);
  assert.partialDeepStrictEqual(cluster.ready.nodes?.[1], {
    monitor: `http://127.0.0.1:${port + 1}`,
  });
  assert.match((await moldau(args, { env })).stderr, /cannot open the monitoring port/);
  const failed = await moldau(["dev", "--port", `${port}`, "--monitor", "0"]);
  assert.equal(failed.code, 1, "the monitoring port does not keep the process of a failed start");
});

test("a controller has the port too, and says that it has no console", async () => {
  const port = await reservePort(2);
  const settings = [
    "process.roles=controller",
    "node.id=1",
    `listeners=CONTROLLER://127.0.0.1:${port + 1}`,
    "controller.listener.names=CONTROLLER",
    `controller.quorum.voters=1@127.0.0.1:${port + 1}`,
  ].map((setting) => `--set=${setting}`);
  await using node = await startBroker(["dev", `--monitor=${port}`, "--console=0", ...settings], {
    folder: scratch.path,
    env: { CLUSTER_ID: "kqRcYTpmTYqc3Vb-Q2Zt0A" },
  });
  assert.equal(await read(port, "/livez"), "ok\n");
  const { code, stdout } = await node.stop();
  assert.equal(code, 0);
  assert.match(stdout, /--console has no effect on a node that is only a controller/);
});
