/**
 * Namespaces in which a kubelet can run without changing the real machine. They have no route to any other network.
 * The root file system, /proc/sys and /sys are read-only, except for one folder and one cgroup, which end with them.
 */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Outcome, run } from "../../../scripts/lib.ts";
import { checked } from "../docker/built-image.fixture.ts";
import { until } from "../docker/container-host.fixture.ts";

const SCRIPT = join(import.meta.dirname, "isolated-host.sh");
const NAMESPACES = ["net", "mnt", "pid", "cgroup", "uts", "ipc"];

/** The settings that the kubelet, kube-proxy and the CNI plugins change on an ordinary machine. */
const SETTINGS = [
  "/proc/sys/vm/{overcommit_memory,panic_on_oom}",
  "/proc/sys/kernel/{hostname,panic,panic_on_oops,keys/*}",
  "/proc/sys/net/{bridge/*,ipv4/ip_forward,ipv4/conf/all/*}",
  "/proc/sys/net/netfilter/nf_conntrack_{max,buckets,tcp_*,udp_*}",
];
/** The folders that these programs and containerd create on an ordinary machine. */
const FOLDERS = [
  "/{run,opt,var/lib}/{cni,containerd,kubelet}",
  "/var/log/{pods,containers}",
  "/usr/libexec/kubernetes",
  "/sys/fs/cgroup/{,*/}{kubepods,machine-0}",
];

function describeRealMachine(): string[] {
  const settings = fs.globSync(SETTINGS).map((path) => `${path}=${fs.readFileSync(path, "utf8")}`);
  return [...settings, ...fs.globSync(FOLDERS), ...fs.readdirSync("/sys/class/net")].sort();
}

export class IsolatedHost {
  readonly folder = fs.mkdtempSync(join(tmpdir(), "moldau-kubernetes-"));
  readonly #realMachine = describeRealMachine();
  /** The script is detached, so that it also cleans up after a test that was killed. */
  readonly #holder = spawn("bash", [SCRIPT, "hold", this.folder], {
    stdio: ["pipe", "ignore", "inherit"],
    detached: true,
  });
  readonly #ends: Promise<unknown>[] = [once(this.#holder, "close")];

  static async open(): Promise<IsolatedHost> {
    const host = new IsolatedHost();
    await until("the namespaces exist", () => {
      if (host.#holder.exitCode !== null) throw new Error("the namespaces could not be made");
      return fs.existsSync(host.at("up"));
    });
    await host.#assertIsolated().catch(async (thrown: unknown) => {
      await host.close();
      throw thrown;
    });
    return host;
  }

  async #assertIsolated(): Promise<void> {
    for (const link of NAMESPACES.map((name) => `/proc/self/ns/${name}`)) {
      assert.notEqual(await this.output(["readlink", link]), fs.readlinkSync(link));
    }
    const writable = "find /proc/sys /sys/module /sys/kernel /etc -type f -writable";
    assert.equal(await this.shell(writable), "");
    assert.equal(await this.shell("findmnt -rn -t cgroup,cgroup2 -o FSROOT | sort -u"), "/");
    assert.equal(await this.shell("ip -brief link show up | cut -d ' ' -f 1"), "lo");
    assert.equal(await this.shell("ip -4 route; ip -6 route show default"), "");
  }

  at(...path: string[]): string {
    return join(this.folder, ...path);
  }

  attempt(command: readonly string[], input = ""): Promise<Outcome> {
    return run("bash", [SCRIPT, "enter", this.folder, ...command], { input });
  }

  /** The standard output of a command that must succeed. */
  async output(command: readonly string[], input = ""): Promise<string> {
    return checked(command, await this.attempt(command, input));
  }

  shell(script: string): Promise<string> {
    return this.output(["bash", "--norc", "-e", "-o", "pipefail", "-c", script]);
  }

  /** Starts a command that runs beside the test, and writes to the file NAME.log. */
  start(name: string, command: readonly string[]): ChildProcess {
    const log = fs.openSync(this.at(`${name}.log`), "a");
    const child = spawn("bash", [SCRIPT, "enter", this.folder, ...command], {
      stdio: ["pipe", log, log],
    });
    fs.closeSync(log);
    this.#ends.push(once(child, "close"));
    return child;
  }

  /** Ends all processes. Fails if anything is left, or if the real machine has changed. */
  async close(): Promise<void> {
    const cgroups = fs.readFileSync(this.at("cgroups"), "utf8").match(/^\S+/gm) ?? [];
    this.#holder.stdin.end();
    await Promise.all(this.#ends);
    // The kernel removes only a cgroup without processes.
    assert.deepEqual([this.folder, ...cgroups].filter(fs.existsSync), []);
    assert.deepEqual(describeRealMachine(), this.#realMachine);
  }
}
