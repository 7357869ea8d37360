import assert from "node:assert/strict";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { promisesSettled } from "../simulated/clock.ts";
import { nodeDisk, UNFREED_FILES_MAX } from "./disk.ts";

const LATER = { freesLater: true };
const onLinux = { skip: process.platform !== "linux" && "only Linux lists its open files" };

function folderWith(t: TestContext, names: readonly string[]): string {
  const folder = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "moldau-disk-")));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  for (const name of names) fs.writeFileSync(join(folder, name), name);
  return folder;
}

function countOpenFiles(folder: string): number {
  return fs.readdirSync("/proc/self/fd").filter((fd) => {
    try {
      return fs.readlinkSync(`/proc/self/fd/${fd}`).startsWith(folder);
    } catch {
      // It was closed since it was listed.
      return false;
    }
  }).length;
}

test(
  "files that are freed later lose their names at once, and few of them stay open",
  onLinux,
  async (t) => {
    const names = Array.from({ length: 2 * UNFREED_FILES_MAX }, (_, n) => String(n));
    for (const operation of ["remove", "rename"]) {
      const folder = folderWith(t, [...names, "last"]);
      for (const name of names) {
        if (operation === "remove") nodeDisk.remove(join(folder, name), LATER);
        else nodeDisk.rename(join(folder, name), join(folder, "last"), LATER);
      }
      assert.deepEqual(fs.readdirSync(folder), ["last"]);
      const open = countOpenFiles(folder);
      assert.ok(open > 1 && open <= UNFREED_FILES_MAX, `${open} files are open after ${operation}`);
      while (countOpenFiles(folder) > 0) await promisesSettled();
    }
  },
);

test("space is freed at once by default", onLinux, (t) => {
  const folder = folderWith(t, ["a", "b", "c"]);
  nodeDisk.rename(join(folder, "a"), join(folder, "b"));
  for (const name of ["b", "c"]) nodeDisk.remove(join(folder, name));
  assert.equal(countOpenFiles(folder), 0);
});

test("freeing later changes nothing about missing files", onLinux, (t) => {
  const folder = folderWith(t, ["a"]);
  const rename = (): void => nodeDisk.rename(join(folder, "a"), join(folder, "b"), LATER);
  rename();
  nodeDisk.remove(join(folder, "a"), LATER);
  assert.throws(rename, { kind: "not-found" });
  assert.deepEqual([fs.readdirSync(folder), countOpenFiles(folder)], [["b"], 0]);
});

test(
  "new directories are private, unless their parent is shared with its group on purpose",
  onLinux,
  (t) => {
    const before = process.umask(0o022);
    t.after(() => process.umask(before));
    for (const [ofParent, expected] of [
      [0o755, 0o700],
      [0o750, 0o700],
      [0o1777, 0o700],
      [0o2775, 0o2750],
      [0o2700, 0o2700],
    ] as const) {
      const folder = folderWith(t, []);
      fs.chmodSync(folder, ofParent);
      nodeDisk.makeDirectory(join(folder, "data/orders-0"));
      assert.deepEqual(
        ["", "data", "data/orders-0"].map((name) => fs.statSync(join(folder, name)).mode & 0o7777),
        [ofParent, expected, expected],
      );
    }
  },
);
