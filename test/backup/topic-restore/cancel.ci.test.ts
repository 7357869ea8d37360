import assert from "node:assert/strict";
import { test } from "node:test";
import { withOperator } from "./operator.fixture.ts";

test("a stalled restore ends the command, and deleting its topic removes its objects and its hold", () =>
  withOperator(
    { set: ["rsm.config.backup.interval.ms=20000"] },
    async (operator, tiered, backup) => {
      await tiered.writeSegments(1);
      await tiered.offloaded();
      await backup.next();
      tiered.bucket.plan({ operation: "put", key: ".rsm-manifest", times: Infinity });
      await operator.fails("topic restore orders --as copy --yes", /MLD1033 .*delete the topic/s);
      assert.equal(tiered.objects("copy").length, 2);
      await tiered.stop();
      await tiered.start(1, ["rsm.config.backup.enable=false"]);
      await tiered.until(
        "a broker without backups keeps the log closed",
        () => tiered.leader("copy").isFilling,
      );
      await tiered.stop();
      await tiered.start();
      await tiered.until("the broker leads", () => tiered.leader("copy"));
      await operator.ok("topic delete copy --yes");
      await tiered.until(
        "the objects and the hold are gone",
        // The empty mark of the released hold stays as long as its point.
        () => backup.keys("copy").every((key) => key.endsWith(".release")),
      );
    },
  ));
