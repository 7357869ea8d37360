import assert from "node:assert/strict";
import { test } from "node:test";
import { SimRandom } from "../../common/platform/simulated/random.ts";
import { Row, Rows } from "./rows.ts";
import { ALL } from "./selection.ts";

function rowOf(
  id: string,
  at: Pick<Row, "partition" | "offset" | "timestamp">,
  json?: string,
): Row {
  return Object.assign(new Row(id, at), { json });
}

test("rows equal a fresh read after any writes, deletions and expiries", () => {
  for (let seed = 0; seed < 20; seed++) {
    const random = new SimRandom(seed);
    const keepMs = 100;
    const rows = new Rows(keepMs);
    const changed = new Map<string, string | undefined>();
    rows.onChange = (id, _, after) => changed.set(id, after?.json);
    const last = new Map<string, Row>();
    const firsts = [0, 0, 0];
    for (let nowMs = 0; nowMs < 300; nowMs++) {
      const partition = random.below(3);
      const at = { partition, offset: nowMs, timestamp: nowMs + 10 - random.below(120) };
      const row = rowOf(`${random.below(20)}`, at, random.chance(0.8) ? `${nowMs}` : undefined);
      last.set(`${row.id} ${partition}`, row);
      rows.put(row, nowMs);
      if (random.chance(0.05)) {
        firsts[partition] = Math.max(firsts[partition]!, nowMs - random.below(50));
        rows.deleteBefore(partition, firsts[partition]);
      }
      rows.expire(nowMs, true);
      const read = [...last.values()]
        .filter((one) => one.offset >= firsts[one.partition]! && one.timestamp + keepMs > nowMs)
        .sort((a, b) => a.timestamp - b.timestamp || a.partition - b.partition);
      const fresh = new Map(read.map(({ id, json }) => [id, json]));
      for (let key = 0; key < 20; key++) {
        assert.equal(rows.get(`${key}`, ALL)?.json, fresh.get(`${key}`));
        assert.equal(changed.get(`${key}`), fresh.get(`${key}`));
      }
      assert.equal(rows.size, [...fresh.values()].filter(Boolean).length);
    }
    rows.expire(1_000, true);
    assert.deepEqual([rows.size, rows.bytes, rows.ids(ALL).size], [0, 0, 0]);
  }
});

test("a tombstone is forgotten after a minute, unless the view is behind or another partition has its key", () => {
  const rows = new Rows();
  for (const [offset, id] of ["alone", "shared"].entries())
    rows.put(rowOf(id, { partition: 0, offset, timestamp: 2 }), 0);
  rows.expire(600_000, false);
  rows.put(rowOf("shared", { partition: 1, offset: 0, timestamp: 1 }, "older"), 600_000);
  rows.expire(660_000, true);
  assert.deepEqual([[...rows.ids(ALL).keys()], rows.size], [["shared"], 0]);
});

test("deletions have a bound of their own, and the newest ones stay", () => {
  const rows = new Rows();
  for (let offset = 0; offset < 1_000; offset++) {
    rows.put(rowOf(`${offset}`, { partition: 0, offset, timestamp: 2 }), 0);
    rows.limitDeletions(3_000);
    assert.ok(rows.ids(ALL).size <= 10);
  }
  rows.put(rowOf("999", { partition: 1, offset: 0, timestamp: 1 }, "older"), 0);
  assert.deepEqual([rows.size, rows.bytes], [0, 311]);
});
