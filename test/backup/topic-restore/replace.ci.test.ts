import assert from "node:assert/strict";
import { test } from "node:test";
import { changeSeal } from "../../../src/tools/admin/restore/topic-seal.ts";
import { NO_SAVED_TOPIC } from "../../../src/common/protocol/saved-topic.ts";
import { planRestore, startRestore } from "../../../src/tools/admin/topic-restore.ts";
import { SEAL_MS } from "../../../src/common/core/restored-topic.ts";
import { UNTIERED } from "../points/backed-up-cluster.fixture.ts";
import { withOperator } from "./operator.fixture.ts";

const REPLACE = "topic restore orders --replace --yes";
const undoIn = (printed: string): string =>
  `${/ {2}moldau (topic restore .*)/.exec(printed)?.[1]} --yes`;

test("each record that is acknowledged during a replacement is in the saved topic or in the restored one", () =>
  withOperator({ brokers: 3, configs: UNTIERED }, async (operator, tiered, backup) => {
    await backup.write("good");
    await backup.next();
    await operator.fails(REPLACE, /earlier topic with the name orders.*--at or --point/s);
    await tiered.deleteTopic();
    await tiered.createTopic("orders", { ...UNTIERED, "segment.ms": 77_777 });
    await backup.next();
    await using kafka = await operator.connect();
    const producer = kafka.producer();
    const acknowledged = ["good"];
    const stop = new AbortController();
    const replacing = operator.ok(`${REPLACE} -o table`).finally(() => stop.abort());
    while (!stop.signal.aborted) {
      const value = String(acknowledged.length);
      await producer.send("orders", { value });
      acknowledged.push(value);
    }
    const printed = await replacing;
    assert.match(
      printed,
      /orders loses .*newer records.*segment.ms goes back from 77777.*would be restored.*bring it back/s,
    );
    const [first, ...later] = await operator.values();
    await operator.fails(REPLACE, /restored already.*To undo that restore/s);
    await operator.ok(undoIn(printed));
    assert.deepEqual([first, ...(await operator.values()), ...later], acknowledged);
  }));

test("a replacement waits for open transactions, and an interrupted one lets producers continue", () =>
  withOperator({ configs: UNTIERED }, async (operator, tiered, backup) => {
    const command = `${REPLACE} --point 1.${(await backup.next()).sequence}`;
    await operator.ok(`backup hold ${command.split(" ").at(-1)}`);
    await using kafka = await operator.connect();
    const { topicId } = await kafka.admin.describeTopic("orders");
    await changeSeal(kafka.cluster, { name: "orders", topicId });
    await tiered.cluster.pause(SEAL_MS / 2);
    assert.notEqual(tiered.leader().sealToken, undefined);
    let replacing = Promise.resolve("");
    await kafka.transaction("shop", async (transaction) => {
      await transaction.send("orders", { value: "first" });
      await operator.fails(command, /orders cannot be saved whole.*open transactions/s);
      assert.doesNotMatch(await operator.ok("backup list"), /topic-restore-orders/);
      replacing = operator.ok(command);
      await tiered.until("the topic is sealed", () => tiered.leader().sealToken !== undefined);
      const { sealToken } = tiered.leader();
      await transaction.send("orders", { value: "second" });
      assert.equal(tiered.leader().sealToken, sealToken);
    });
    await operator.ok(undoIn(await replacing));
    assert.deepEqual(await operator.values(), ["first", "second"]);
  }));

test("a topic that is created after the plan is replaced too, and a repeated command prints the same undo", () =>
  withOperator({}, async (operator, tiered, backup) => {
    await tiered.writeSegments(2);
    await tiered.offloaded();
    const records = await operator.records();
    await backup.next();
    await tiered.deleteTopic();
    await using kafka = await operator.connect();
    const choice = {
      topic: "orders",
      target: "orders",
      point: "",
      timeMs: -1,
      withGroups: false,
      replace: true,
    };
    const plan = await planRestore(kafka.cluster, choice);
    await tiered.createTopic("orders");
    const heal = tiered.bucket.plan({ operation: "put", key: ".log", times: Infinity });
    const undoPoint = await startRestore(kafka.cluster, choice, plan);
    const repeated = operator.ok(REPLACE);
    await tiered.cluster.pause(2000);
    heal();
    assert.equal(
      undoIn(await repeated),
      `topic restore orders --point ${undoPoint} --groups --replace --yes`,
    );
    assert.deepEqual(await operator.records(), records);
  }));

test("a restore is refused until no broker of version 0.2.0 is left", () =>
  withOperator({ brokers: 2 }, async (operator, tiered, backup) => {
    await backup.next();
    const { restores } = tiered.node(2).broker.backup!;
    const report = restores.report.bind(restores);
    restores.report = (point) => ({ ...report(point), supportsGaps: false });
    await operator.fails("topic restore orders --as copy --yes", /node-2.* cannot restore topics/);
    restores.report = report;
    await operator.ok("topic restore orders --as copy --yes");
  }));

test("a restore is refused if a broker of version 0.3.0 has left the source out of its plan", () =>
  withOperator({}, async (operator, tiered, backup) => {
    await backup.next();
    const { restores } = tiered.node().broker.backup!;
    const plan = restores.plan.bind(restores);
    restores.plan = async (...given) => ({ ...(await plan(...given)), source: NO_SAVED_TOPIC });
    await operator.fails("topic restore orders --as copy --yes", /earlier version cannot restore/);
    restores.plan = plan;
    await operator.ok("topic restore orders --as copy --yes");
  }));
