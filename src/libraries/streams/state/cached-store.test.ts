import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { decodePlainData, encodePlainData } from "../operators/plain-data.ts";
import { memoryTaskState } from "./memory-task-state.ts";
import { changelog, commit, sales } from "./state.fixture.ts";

test("a commit has one record for each row that differs from the last commit", () => {
  const task = memoryTaskState([{ ...sales, slotBytes: 1 }]);
  const store = task.store("sales");
  store.put("north", "a", "1", 1);
  store.put("north", "a", "2", 2, 258);
  store.put("brief", "a", "1", 3);
  store.delete("brief", "a");
  task.mark();
  store.put("undone", "a", "1", 4);
  task.undo();
  const key = Buffer.from("northa");
  assert.deepEqual(commit(task), [
    { key, value: Buffer.from("2"), timestamp: 2, due: Buffer.of(0, 0, 0, 0, 0, 0, 1, 2) },
  ]);
  assert.equal(task.hasChanges, false);
  store.delete("north", "a");
  assert.equal(task.hasChanges, true);
  assert.deepEqual(commit(task), [{ key, value: null, timestamp: 2, due: undefined }]);
});

test("a row that its changelog would refuse fails its record, and changes nothing", () => {
  const store = memoryTaskState([sales]).store("sales");
  const largest = "x".repeat(changelog.rowBytesMax - 1);
  store.put("k", "", largest, 0);
  assert.throws(() => store.put("k", "", `${largest}x`, 0), {
    name: "MoldauError",
    code: "ROW_TOO_LARGE",
    remedy: /shop-sales-changelog/,
  });
  assert.equal(store.get("k", "")?.value, largest);
});

test("a lookup gives a new value of the current row, whatever happened to the row and to earlier values", async () => {
  const values = [
    { a: 1 },
    { a: "ü" },
    { a: { b: 1 } },
    [1],
    new Date(0),
    7,
    JSON.parse('{"__proto__":1}'),
  ];
  const action = fc.constantFrom("put", "delete", "undo", "commit", "abort");
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(action, fc.constantFrom(...values.map(encodePlainData)))),
      (steps) => {
        const task = memoryTaskState([sales]);
        const store = task.store("sales");
        for (const [name, value] of steps) {
          if (name === "put") store.put("k", "", value, 0);
          else if (name === "delete") store.delete("k", "");
          else if (name === "commit") commit(task);
          else task[name]();
          const row = store.get("k", "");
          for (let round = 0; round < 3; round++) {
            const found = store.lookUp("k", decodePlainData);
            assert.deepEqual(found, row && decodePlainData(row.value));
            if (!(found instanceof Object)) continue;
            for (const part of [...Object.values(found), found])
              Object.assign(part, { changed: true });
          }
        }
      },
    ),
  );
});
