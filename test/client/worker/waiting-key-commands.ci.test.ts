import assert from "node:assert/strict";
import { test } from "node:test";
import { crc32 } from "node:zlib";
import { withDoneNote } from "../../../src/common/records/done-note.ts";
import { RetryLater } from "../../../src/index.ts";
import { sorted } from "../kit-scene.fixture.ts";
import { runCommand } from "./command.fixture.ts";
import { group, openShop, orders } from "./shop.fixture.ts";

test("lag and group failures show waiting keys, and only a skip or a reset to current keeps them", async () => {
  await using shop = await openShop("abaaaaaaaa");
  const { admin } = shop.kafka;
  const hash = crc32("b");
  const keys = [{ hash, offset: 1, sinceMs: 1_000 }];
  const failure = { offset: 1, attempts: 2, sinceMs: 1_000, name: "Error" };
  const note = { topicId: "any", from: 1, to: 7, epoch: 0, keys };
  const metadata = withDoneNote(JSON.stringify({ moldauFailure: failure }), note);
  const store = () =>
    admin.alterGroupOffsets(group, [{ topic: "orders", partition: 0, offset: 1, metadata }]);
  const run = (line: string) => runCommand(shop, `moldau ${line}`);
  await store();

  const lag = JSON.parse((await run("lag -o json")).stdout);
  assert.partialDeepStrictEqual([lag].flat(), [{ lag: 9, waitingKeys: 1, unread: 3 }]);
  assert.match((await run("group failures billing -o table")).stdout, /^b +orders-0@1 /m);

  for (const [flags, isKept] of [
    ["--to current", true],
    ["--to current --clear-failures", true],
    ["--to 1", false],
    ["--shift 0", false],
    ["--to 0", false],
  ] as const) {
    await store();
    const { stdout, stderr } = await run(`group reset billing --topic orders:0 ${flags} --yes`);
    const [commit] = await admin.groupOffsets(group);
    assert.deepEqual(commit?.waiting, isKept ? { doneUntil: 7, keys } : undefined, flags);
    assert.equal(/will process .*[5-7] records.* again/.test(stdout + stderr), !isKept, stderr);
  }
});

for (const [flags, expected] of [
  ["--to 2", [2, 4, 5, 7]],
  ["--shift 1", [2, 4, 5, 7]],
  ["--to 3", [4, 5, 7]],
  ["--to 6", [7]],
  ["--to 9", []],
] as const) {
  test(`after a skip with ${flags}, only the later waiting records run`, async () => {
    await using shop = await openShop("abcabcaba");
    const options = { group, order: "key" } as const;
    const first = shop.kafka.worker(orders, options, ({ key }) => {
      if (key !== "a") throw new RetryLater("down");
    });
    await shop.scene.pause(3_000);
    await first.stop();
    await runCommand(shop, `moldau group reset billing --topic orders:0 ${flags} --yes`);
    const ran: number[] = [];
    await shop.kafka.worker(orders, { ...options, until: "end" }, ({ offset }) => ran.push(offset))
      .done;
    assert.deepEqual(sorted(ran), expected);
  });
}
