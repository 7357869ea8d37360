import assert from "node:assert/strict";
import { test } from "node:test";
import { crc32 } from "node:zlib";
import { withDoneNote } from "../../../src/common/records/done-note.ts";
import { runCommand } from "./command.fixture.ts";
import { group, openShop } from "./shop.fixture.ts";

test("lag and group failures show waiting keys, and only a reset to current keeps them", async () => {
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
    ["--to 2", false],
  ] as const) {
    await store();
    const { stdout, stderr } = await run(`group reset billing --topic orders:0 ${flags} --yes`);
    const [commit] = await admin.groupOffsets(group);
    assert.deepEqual(commit?.waiting, isKept ? { doneUntil: 7, keys } : undefined, flags);
    assert.equal(/will process .*[56] records.* again/.test(stdout + stderr), !isKept, stderr);
  }
});
