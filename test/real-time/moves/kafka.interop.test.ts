import assert from "node:assert/strict";
import { test } from "node:test";
import { describeLogDirs } from "../../../src/libraries/client/calls/log-dirs.ts";
import { connect } from "../../../src/libraries/client/connect.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { MixedNodes } from "../../interop/mixed-nodes.ts";
import { moldauOnMachine } from "../cli/process.fixture.ts";
import { growAndShrink } from "./grow-and-shrink.fixture.ts";

test("a cluster of Apache Kafka grows, replaces a dead node and shrinks with interrupted commands, and loses nothing", (context) =>
  growAndShrink("kafka", context));

test("Apache Kafka stores the marks in cordons and rates, so that a later command undoes them", async (context) => {
  const folder = scratchFolder();
  const [first, second] = [`${folder.path}/node-1`, `${folder.path}/second`];
  const nodes = new MixedNodes(folder.path, { "log.dirs": `${first},${second}` });
  context.after(() => nodes.stopAll().then(() => folder.remove()));
  await nodes.add(1, "broker,controller");
  await nodes.start(1, "kafka");
  await using kafka = await connect(nodes.bootstrap);
  const broker = { type: "broker", name: "1" } as const;
  const rate = "leader.replication.throttled.rate";
  await kafka.admin.alterConfigs(broker, { "cordoned.log.dirs": second, [rate]: "004096" });
  for (const [verb, cordoned] of [
    ["remove", [first, second]],
    ["add", [second]],
  ] as const) {
    const env = { MOLDAU_BOOTSTRAP: nodes.bootstrap };
    const { code, stderr } = await moldauOnMachine(["broker", verb, "1"], { env });
    assert.equal(code, 0, stderr);
    await eventually(nodeClock, `the broker shows the result of broker ${verb}`, async () => {
      const [described] = await describeLogDirs(kafka.cluster, [1]);
      const paths = described?.value?.logDirs
        .filter(({ isCordoned }) => isCordoned)
        .map(({ path }) => path);
      assert.deepEqual(paths?.sort(), cordoned, stderr);
      const settings = await kafka.admin.describeConfigs(broker);
      return !settings.some(({ name, isDefault }) => name === rate && !isDefault);
    });
  }
});
