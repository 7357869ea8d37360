import assert from "node:assert/strict";
import { test } from "node:test";
import { UNTIERED } from "../points/backed-up-cluster.fixture.ts";
import { withOperator } from "./operator.fixture.ts";

test("the restore and keep-newer name the newer records that were deleted, and another point returns them", () =>
  withOperator({ configs: UNTIERED }, async (operator) => {
    const writeAndSave = async (values: string): Promise<string> => {
      await operator.ok(`produce orders ${values}`);
      return /"after":"(\d+\.\d+)"/.exec(await operator.ok("backup now"))![1]!;
    };
    const [good, later] = [await writeAndSave("a"), await writeAndSave("b c")];
    await operator.ok("topic empty orders --yes");
    await operator.ok("produce orders d");
    const deleted =
      /already deleted up to 2 other newer records, at the offsets 1 to 2 in orders-0\./;
    const restored = await operator.ok(`topic restore orders --replace --point ${good} --yes`);
    assert.match(restored, deleted);
    assert.match(restored, /keep-newer first.*\n +moldau topic resume-cleanup orders/);
    assert.match(await operator.ok("topic keep-newer orders --all --yes"), deleted);

    const copied = await operator.ok(`topic restore orders --point ${later} --as lost --yes`);
    assert.doesNotMatch(copied, /keep-newer|already deleted/);
    await operator.ok("replay lost orders -p 0 --from 1 --keep-partitions");
    assert.deepEqual(await operator.values(), ["a", "d", "b", "c"]);
  }));
