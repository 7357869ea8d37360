import { test } from "node:test";
import { UNKNOWN_LOG_END } from "../../src/storage/damage/damage-marker.ts";
import { LOSSES, RECORDS, TwoDisks } from "./lost-directory.fixture.ts";

for (const [loss, lose] of Object.entries(LOSSES)) {
  test(`if the directory of an only replica ${loss}, it waits for the operator and skips its offsets`, () =>
    TwoDisks.run("broker,controller", async (it) => {
      lose(it);
      await it.start();
      await it.assertLost();
      await it.assertContinuesAt(RECORDS, "kept");
      it.cluster.losePower(it.node);
      await it.start();
      await it.assertLost();
      await it.accept();
      it.cluster.losePower(it.node);
      await it.start();
      await it.assertContinuesAt(UNKNOWN_LOG_END);
    }));
}
