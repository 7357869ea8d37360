/** Runs the service of docs/develop/worker.md as a process, with a gateway that fails in each way. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createServer } from "node:http";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { connect } from "../../../src/index.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { outcomeOf, root } from "../cli/process.fixture.ts";
import { reservePort } from "../ports.fixture.ts";
import { Blocks } from "./blocks.fixture.ts";

const hooks = pathToFileURL(join(root, "scripts", "setup", "moldau-from-source.mjs")).href;
const blocks = new Blocks();
/** With one attempt, any outage that the program takes for an ordinary error makes a letter. */
const QUICK_RETRIES = "retry: { attempts: 1, delayMs: 20, delayMaxMs: 100 }";

test("the service outlasts outages, sets bad orders aside, answers probes and exits on SIGTERM", async (t) => {
  const answers: Record<string, (number | "reset")[]> = {
    valid: ["reset", 503, 429, 200],
    invalid: [400],
    unknown: [404],
    last: [200],
  };
  await using kafka = await connect(blocks.bootstrap);
  await kafka.admin.createTopic({ name: "web-orders", partitions: 6 });
  await kafka.producer().sendAll(
    "web-orders",
    Object.keys(answers).map((id) => ({ key: "ada", value: JSON.stringify({ id }) })),
  );
  const [gatewayPort, probePort] = [await reservePort(), await reservePort()];
  const program = blocks
    .text("worker-service")
    .replace("localhost:4000/", `127.0.0.1:${gatewayPort}/`)
    .replace("listen(3000)", `listen(${probePort}, "127.0.0.1")`)
    .replace('group: "billing"', `$&, ${QUICK_RETRIES}`);
  const service = spawn(process.execPath, [
    "--import",
    hooks,
    blocks.write("billing.mjs", program),
  ]);
  const ended = outcomeOf(service);
  t.after(() => (service.kill("SIGKILL"), ended));

  await eventually(
    nodeClock,
    "the group exists",
    async () => (await kafka.admin.groupOffsets("billing")).length > 0,
  );
  const failures = () => kafka.admin.deadLetters({ group: "billing" });
  await eventually(nodeClock, "the group reports the refused connection", async () => {
    assert.equal((await failures()).failing[0]?.name, "RetryLater");
    return true;
  });
  for (const path of ["ready", "alive"])
    assert.equal((await fetch(`http://127.0.0.1:${probePort}/${path}`)).status, 200);

  await using _gateway = createServer(({ headers }, response) => {
    const answer = answers[String(headers["idempotency-key"])]!.shift()!;
    if (answer === "reset") response.destroy();
    else response.writeHead(answer).end("{}");
  }).listen(gatewayPort, "127.0.0.1");
  await eventually(nodeClock, "the last order is charged", () => answers["last"]!.length === 0);
  service.kill("SIGTERM");
  assert.equal((await ended).code, 0);

  assert.deepEqual(Object.values(answers).flat(), []);
  const { causes } = await failures();
  assert.deepEqual(causes.map(({ name, dead }) => `${dead} ${name}`).toSorted(), [
    "1 Error",
    "1 Unprocessable",
  ]);
  assert.equal((await kafka.admin.groupLag("billing")).lag, 0);
});
