import assert from "node:assert/strict";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join, sep } from "node:path";
import { test, type TestContext } from "node:test";
import { DiskError, type Disk, type DiskFile } from "../disk.ts";
import { isTemporaryDiskError } from "../disk-problem.ts";
import { nodeDisk } from "./disk.ts";
import { windowsDisk } from "./windows-disk.ts";

/** The machine's disk, which refuses the renames that Windows refuses. Wine permits some of them. */
function setUp(t: TestContext, onPause: (ms: number) => void = () => undefined) {
  const folder = fs.mkdtempSync(join(tmpdir(), "moldau-windows-"));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  const open = new Set<DiskFile>();
  const strict: Disk = {
    ...nodeDisk,
    open(path, mode) {
      const file = nodeDisk.open(path, mode);
      const close = file.close.bind(file);
      open.add(file);
      return Object.assign(file, {
        close: () => {
          if (open.delete(file)) close();
        },
      });
    },
    rename(from, to) {
      const isInUse = [...open].some(({ path }) => path === to || path.startsWith(from + sep));
      const isReadOnly = fs.existsSync(to) && (fs.statSync(to).mode & 0o200) === 0;
      if (isInUse || isReadOnly) throw new DiskError("denied", "rename", from);
      nodeDisk.rename(from, to);
    },
  };
  const at = (path: string): string => join(folder, path);
  for (const name of ["orders-1", "orders-10"]) fs.mkdirSync(at(name));
  return { disk: windowsDisk(strict, onPause), strict, at };
}

const append = (file: DiskFile, text: string): void =>
  file.write(Buffer.from(text), 0, text.length, file.size());

test("a folder is renamed while its files are read and synced, and they stay usable", async (t) => {
  const { disk, at } = setUp(t);
  const file = disk.open(at("orders-1/log"), "create");
  const other = disk.open(at("orders-10/log"), "create");
  append(file, "a");
  const underWay = Promise.all([file.datasync(), file.readAsync(Buffer.alloc(1), 0, 1, 0)]);
  disk.rename(at("orders-1"), at("aside"));
  disk.rename(at("aside/log"), at("aside/old"));
  assert.deepEqual(await underWay, [undefined, 1]);
  for (const one of [file, other]) {
    append(one, "b");
    one.close();
  }
  assert.equal(disk.readFile(at("aside/old")).toString(), "ab");
  assert.equal(disk.readFile(at("orders-10/log")).toString(), "b");
});

for (const how of ["rename", "remove", "removeAsync", "removeTree"] as const) {
  test(`after ${how}, the holder of the old file cannot write to a new one of its name`, async (t) => {
    const { disk, at } = setUp(t);
    const old = disk.open(at("orders-1/log"), "create");
    disk.rename(at("orders-1"), at("aside"));
    fs.writeFileSync(at("new"), "");
    if (how === "rename") disk.rename(at("new"), at("aside/log"));
    else await disk[how](at("aside/log"));
    fs.writeFileSync(at("aside/log"), "new");
    assert.throws(() => append(old, "x"), DiskError);
    old.close();
  });
}

test("a file that is open and read-only is replaced", (t) => {
  const { disk, at } = setUp(t);
  const old = disk.open(at("snapshot"), "create");
  disk.setPermissions(at("snapshot"), 0o400);
  fs.writeFileSync(at("part"), "new");
  disk.rename(at("part"), at("snapshot"));
  old.close();
  assert.equal(disk.readFile(at("snapshot")).toString(), "new");
});

test("a rename waits for another program that has a file open, but not for ever", (t) => {
  let closesSoon = false;
  const { disk, strict, at } = setUp(t, () => {
    if (closesSoon) foreign.close();
  });
  const foreign: DiskFile = strict.open(at("orders-1/log"), "create");
  assert.throws(() => disk.rename(at("orders-1"), at("aside")), { kind: "denied" });
  closesSoon = true;
  disk.rename(at("orders-1"), at("aside"));
  assert.deepEqual(disk.list(at("aside")), ["log"]);
});

test("a rename outlasts a long scan, unless its caller repeats it after a transient error", (t) => {
  let waitedMs = 0;
  const { disk, strict, at } = setUp(t, (ms) => {
    if ((waitedMs += ms) > 25_000) foreign.close();
  });
  const foreign: DiskFile = strict.open(at("checkpoint"), "create");
  fs.writeFileSync(at("next"), "new");
  assert.throws(
    () => disk.rename(at("next"), at("checkpoint"), { isRepeated: true }),
    isTemporaryDiskError,
  );
  assert.equal(waitedMs, 1000);
  disk.rename(at("next"), at("checkpoint"));
  assert.equal(disk.readFile(at("checkpoint")).toString(), "new");
});
