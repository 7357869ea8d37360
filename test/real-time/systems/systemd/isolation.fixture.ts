/** Checks that a container can neither change this machine nor reach a network. All checks only read. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";

/** With a user namespace of its own, root cannot set the clock, load modules or create devices. */
const NAMESPACES = ["user", "mnt", "pid", "net", "cgroup", "uts", "ipc"];

/** The devices of a container, with their major and minor numbers. */
export const DEVICES = {
  full: [1, 7],
  null: [1, 3],
  random: [1, 8],
  tty: [5, 0],
  urandom: [1, 9],
  zero: [1, 5],
} as const;

/** systemd changes these settings when it boots a real machine. */
const SYSCTLS = [
  "fs/file-max",
  "fs/nr_open",
  "fs/protected_regular",
  "kernel/core_pattern",
  "kernel/ctrl-alt-del",
  "kernel/hostname",
  "kernel/pid_max",
  "kernel/printk",
  "net/unix/max_dgram_qlen",
  "vm/max_map_count",
];

interface Mount {
  readonly path: string;
  readonly type: string;
  readonly options: string;
}

const linesOf = (path: string): string[] => fs.readFileSync(path, "utf8").trim().split("\n");

function mountsOf(pid: number): Mount[] {
  return linesOf(`/proc/${pid}/mounts`).map((line) => {
    const [, path = "", type = "", options = ""] = line.split(" ");
    return { path, type, options };
  });
}

/** The folder of a process's control group of version 2. */
export function cgroupOf(pid: number): string {
  const mount = mountsOf(process.pid).find(({ type }) => type === "cgroup2");
  const line = linesOf(`/proc/${pid}/cgroup`).find((entry) => entry.startsWith("0::"));
  assert.ok(mount && line, "this test needs control groups of version 2");
  return join(mount.path, line.slice("0::".length));
}

/** The settings of this machine that must be the same after a container has run. */
export function hostSettings(): object {
  return {
    sysctls: SYSCTLS.map((name) => [name, linesOf(`/proc/sys/${name}`)]),
    mounts: mountsOf(process.pid).filter(({ path }) => /^\/(proc|sys|dev|$)/.test(path)),
    devices: Object.keys(DEVICES).map((name) => fs.statSync(`/dev/${name}`).mode),
    controllers: linesOf(join(cgroupOf(process.pid), "cgroup.subtree_control")),
  };
}

/** Checks the first process of a container, which must see only the folders `root` and `cgroup` of this machine. */
export function assertIsolated(pid: number, own: { root: string; cgroup: string }): void {
  for (const name of NAMESPACES) {
    assert.notEqual(
      fs.readlinkSync(`/proc/${pid}/ns/${name}`),
      fs.readlinkSync(`/proc/self/ns/${name}`),
    );
  }
  const inside = `/proc/${pid}/root`;
  assert.equal(fs.statSync(`${inside}/`).ino, fs.statSync(own.root).ino);
  assert.equal(fs.statSync(`${inside}/sys/fs/cgroup`).ino, fs.statSync(own.cgroup).ino);

  const mounts = mountsOf(pid);
  const ofKernel = mounts.filter(({ path }) => /^(\/proc)?\/sys(\/|$)/.test(path));
  assert.deepEqual(ofKernel.map(({ path, options }) => `${path} ${options.slice(0, 2)}`).sort(), [
    "/proc/sys ro",
    "/proc/sys/kernel/random/boot_id ro",
    "/sys ro",
    "/sys/fs/cgroup rw",
  ]);
  assert.ok(!mounts.some(({ type }) => type === "devtmpfs" || type === "cgroup"));
  const devices = fs
    .readdirSync(`${inside}/dev`)
    .filter((name) => fs.lstatSync(`${inside}/dev/${name}`).rdev !== 0);
  assert.deepEqual(devices.sort(), Object.keys(DEVICES));

  assert.deepEqual(fs.readdirSync(`${inside}/sys/class/net`), ["lo"]);
}
