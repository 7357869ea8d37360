import assert from "node:assert/strict";
import { suite, test, type TestContext } from "node:test";
import * as fc from "fast-check";
import { SimRandom } from "../../../common/platform/simulated/random.ts";
import { int64 } from "./byte-string.ts";
import { DUE_PAGE_ENTRIES } from "./due-index.ts";
import { instanceState, type InstanceStateOptions } from "./instance-state.ts";
import { MemoryFolder } from "./memory-folder.ts";
import { ModelRun, type Machine } from "./model.fixture.ts";
import { openStateFolder } from "./sqlite-folder.ts";
import { changelog, commit, sales, SteppedClock, temporaryFolder } from "./state.fixture.ts";

const machines: Record<string, (t: TestContext) => Machine> = {
  memory() {
    const folder = new MemoryFolder("one");
    return {
      open: () => Promise.resolve(folder.open()),
      losePower: (random) => folder.crash(random),
    };
  },
  SQLite(t) {
    const path = temporaryFolder(t);
    return { open: () => openStateFolder({ path, program: "shop" }) };
  },
};

async function start(machine: Machine, options: Partial<InstanceStateOptions> = {}) {
  const clock = new SteppedClock();
  const discards: string[] = [];
  const instance = instanceState({
    folder: await machine.open(),
    clock,
    onDiscard: (line) => discards.push(line),
    ...options,
  });
  return { instance, clock, discards, [Symbol.asyncDispose]: () => clock.finish(instance.close()) };
}

async function withOneRow(machine: Machine): Promise<Machine> {
  await using run = await start(machine);
  const task = run.instance.openTask("0", [sales]);
  task.store("sales").put("north", "", "1", 5);
  commit(task);
  return machine;
}

for (const [name, machineOf] of Object.entries(machines)) {
  suite(`state in ${name}`, () => {
    test("equals a model through undos, commits, aborts, evictions and crashes between slices", async (t) => {
      const run = (seed: number) => new ModelRun(machineOf(t), new SimRandom(seed)).run(1_500);
      await fc.assert(fc.property(fc.noShrink(fc.nat()), run), { numRuns: 4 });
    });

    test("equals the model with more keys than the cache and the index of due times hold", async (t) => {
      const run = (seed: number) =>
        new ModelRun(machineOf(t), new SimRandom(seed), "many keys").run(500);
      await fc.assert(fc.property(fc.noShrink(fc.nat()), run), { numRuns: 2 });
    });

    for (const [shape, addressOf] of Object.entries({
      "many keys": (n: number) => [int64(n), ""] as const,
      "many rows of one key": (n: number) => ["hot", int64(n)] as const,
    })) {
      test(`tasks with ${shape} share one cache limit, and give back each row in the order of due times`, async (t) => {
        await using run = await start(machineOf(t), { cacheBytes: 50_000 });
        const { instance, clock } = run;
        const tasks = ["0", "1"].map((task) => instance.openTask(task, [sales]));
        const rows = 2 * DUE_PAGE_ENTRIES + 1;
        async function afterRecord(): Promise<void> {
          assert.ok(instance.cachedBytes < 52_000, `${instance.cachedBytes} bytes`);
          if (!instance.needsCommit) return;
          tasks.forEach(commit);
          await clock.finish(instance.whenWritable());
        }
        for (let n = 0; n < rows; n++) {
          const [key, slot] = addressOf(n);
          for (const task of tasks) task.store("sales").put(key, slot, "x", n, (n * 7) % rows);
          await afterRecord();
        }
        const store = tasks[0]!.store("sales");
        for (let due = 0; due < rows; due++) {
          const row = store.firstDue(rows);
          assert.equal(row?.due, due);
          store.delete(row.key, row.slot);
          await afterRecord();
        }
        assert.equal(store.firstDue(Infinity), undefined);
      });
    }

    for (const [what, topicId, wallMs, reason] of [
      ["a recent run stay", "one", 43_200_000, undefined],
      ["another cluster or from before a reset are discarded", "two", 0, /an earlier topic/],
      [
        "a run so long ago that tombstones may be gone are discarded",
        "one",
        43_200_001,
        /tombstones/,
      ],
      ["a run far in the future are discarded", "one", -43_200_001, /tombstones/],
    ] as const) {
      test(`the rows of ${what}`, async (t) => {
        await using run = await start(await withOneRow(machineOf(t)));
        run.clock.wallMs = wallMs;
        const store = run.instance
          .openTask("0", [{ ...sales, changelog: { ...changelog, topicId } }])
          .committed("sales");
        assert.deepEqual(
          [store.range({ limit: 9 }).length, store.offset(0)],
          reason === undefined ? [1, 1] : [0, undefined],
        );
        assert.match(run.discards.join(), reason ?? /^$/);
      });
    }

    test("an idle task that stays caught up keeps its rows, and a store that is no longer used loses them", async (t) => {
      await using run = await start(await withOneRow(machineOf(t)));
      const sizes = [];
      for (const specs of [[sales], [sales], [], [sales]]) {
        const task = run.instance.openTask("0", specs);
        sizes.push(specs.map(() => task.committed("sales").size().rows));
        run.clock.wallMs += changelog.deleteRetentionMs;
        task.markCaughtUp();
        await run.clock.finish(task.close());
      }
      assert.deepEqual(sizes, [[1], [1], [], [0]]);
    });

    test("a store that is cleared between two slices gets neither the other slices nor their offset", async (t) => {
      await using run = await start(machineOf(t), { sliceRows: 1 });
      const task = run.instance.openTask("0", [sales]);
      for (const key of "abc") task.store("sales").put(key, "", "1", 0);
      commit(task);
      await run.clock.step();
      task.clear("sales");
      await run.clock.finish(task.close());
      const store = run.instance.openTask("0", [sales]).committed("sales");
      assert.deepEqual([store.range({ limit: 9 }), store.offset(0)], [[], undefined]);
    });

    test("a commit that ends after its task began to close is left to the next restore", async (t) => {
      await using run = await start(await withOneRow(machineOf(t)));
      const task = run.instance.openTask("0", [sales]);
      task.store("sales").put("north", "", "2", 6);
      task.takeChanges(() => undefined);
      const closing = task.close();
      task.commit([{ store: "sales", partition: 0, offset: 2 }]);
      await run.clock.finish(closing);
      assert.equal(run.instance.openTask("0", [sales]).committed("sales").offset(0), 1);
    });

    test("tasks and stores may have any names", async (t) => {
      const names = ["../up", "A", "a", 'a"; DROP TABLE stores', "x".repeat(300)];
      await using run = await start(machineOf(t));
      const specs = names.map((store) => ({ ...sales, name: store }));
      for (const id of names) {
        const task = run.instance.openTask(id, [sales, ...specs]);
        task.store(id).put("k", "", "v", 0);
        commit(task);
        await run.clock.finish(task.close());
      }
      run.instance.removeTask("A");
      assert.deepEqual(run.instance.storedTasks(), names.toSpliced(1, 1));
      for (const id of names) {
        const task = run.instance.openTask(id, specs);
        assert.deepEqual(
          names.filter((store) => task.store(store).get("k", "") !== undefined),
          id === "A" ? [] : [id],
        );
      }
    });

    test("one instance at a time has the folder, and its successor has the same id", async (t) => {
      const machine = machineOf(t);
      const first = await machine.open();
      await assert.rejects(async () => await machine.open(), { code: "STATE_FOLDER_IN_USE" });
      first.close();
      await using run = await start(machine);
      assert.equal(run.instance.instanceId, first.instanceId);
    });
  });
}

test("a full disk stops the instance with its reason, and the offset stays behind the rows that were not written", async () => {
  const folder = new MemoryFolder("one");
  await using run = await start(await withOneRow({ open: () => Promise.resolve(folder.open()) }), {
    cacheBytes: 1,
  });
  const task = run.instance.openTask("0", [sales]);
  task.store("sales").put("north", "", "2", 6);
  commit(task);
  folder.isFull = true;
  await assert.rejects(run.clock.finish(run.instance.whenWritable()), {
    name: "StateError",
    code: "STATE_DISK_FULL",
  });
  assert.equal(task.committed("sales").get("north", "")?.value, "2");
  await run.clock.finish(task.close());
  assert.equal(run.instance.openTask("0", [sales]).committed("sales").offset(0), 1);
});
