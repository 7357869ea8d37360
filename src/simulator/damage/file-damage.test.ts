import assert from "node:assert/strict";
import { test } from "node:test";
import { SimWorld } from "../../platform/simulated/platform.ts";
import { SimRandom } from "../../platform/simulated/random.ts";
import { chooseFile } from "./file-damage.ts";

test("one file of an unknown kind is chosen about as often as many of another kind, and an unsynced file never", () => {
  const { disk } = new SimWorld({ seed: 1 }).host("one");
  disk.makeDirectory("/data/orders-0");
  const indexes = Array.from({ length: 30 }, (_, offset) => `orders-0/${offset}.index`);
  for (const name of [...indexes, "new-kind", "unsynced"]) {
    const file = disk.open(`/data/${name}`, "create");
    file.write(Buffer.of(1), 0, 1, 0);
    if (name !== "unsynced") file.datasyncNow();
  }
  const random = new SimRandom(1, "test");
  const chosen = Array.from({ length: 100 }, () => chooseFile(disk, random, () => true));
  assert.ok(chosen.filter((path) => path === "/data/new-kind").length > 30);
  assert.ok(!chosen.includes("/data/unsynced"));
});
