import assert from "node:assert/strict";
import { test } from "node:test";
import { withApplication } from "./application.fixture.ts";

test("the printed commands undo each change that destroys the records or offsets of a group", () =>
  withApplication(async (app, operator) => {
    await app.send(2);
    await operator.ok("consume jobs -g billing -e");
    await app.send(2);
    for (const mistake of [
      "topic delete jobs -y",
      "topic empty jobs -y",
      "record delete jobs --before 3 -y",
      "kafka-topics --delete --topic jobs",
      "group reset billing --to latest -t jobs -t totals -y",
      "group seek billing jobs:0=0 -y",
      "group delete-offsets billing jobs -y",
      "group delete billing -y",
      "kafka-consumer-groups --group billing --reset-offsets --all-topics --to-latest --execute",
      "kafka-consumer-groups --group billing --delete-offsets --topic jobs",
      "kafka-consumer-groups --group billing --delete",
    ]) {
      await app.undo(await operator.ok(mistake));
      assert.equal(await app.unread(), "23", mistake);
      assert.equal((await app.kafka.admin.groupOffsets("billing")).length, 1, mistake);
    }
  }));

test("a group returns to a time between two points", () =>
  withApplication(async (app, operator, { cluster }) => {
    await app.send(3);
    await operator.ok("group seek billing jobs:0=1 -y");
    await cluster.pause(5000);
    const time = new Date(app.kafka.cluster.platform.clock.nowMs()).toISOString();
    await cluster.pause(5000);
    await app.kafka.admin.resetGroupOffsets("billing", "latest");
    await operator.fails("group restore billing --at 2099-01-01T00:00Z -y", /future/);
    await operator.ok(`group restore billing --at ${time} -y`);
    assert.equal(await app.unread(), "12");
  }));
