/** A single node of any version, in its own process. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { root, sourcePath } from "../../../scripts/lib.ts";
import { bin, startBroker, type BrokerProcess } from "../cli/process.fixture.ts";

/** Releases run from their sources, so each process would strip the same types again. */
export const COMPILE_CACHE = { NODE_COMPILE_CACHE: join(root, ".cache", "releases", "compiled") };

/** The command line in the clone, in the sources of a release, or in an unpacked package. */
export function binOf(code: string): string {
  if (code === root) return bin;
  return existsSync(join(code, "src"))
    ? sourcePath("cli/bin.ts", code)
    : join(code, "dist/cli/bin.js");
}

/** Starts a node on the directory `data` in `folder`. */
export function startNode(
  code: string,
  folder: string,
  flags: readonly string[] = [],
): Promise<BrokerProcess> {
  const settings = setFlags({
    // The earliest release would take the port 9093 for its controller.
    "controller.quorum.voters": "1@127.0.0.1:0",
    "group.initial.rebalance.delay.ms": 0,
    "offsets.topic.num.partitions": 1,
    "log.index.size.max.bytes": 4096,
  });
  const args = ["start", "--data", join(folder, "data"), "--port", "0", "--console", "off"];
  return startBroker([...args, ...settings, ...flags], {
    folder,
    bin: binOf(code),
    env: COMPILE_CACHE,
  });
}

export function setFlags(settings: Readonly<Record<string, number | string>>): string[] {
  return Object.entries(settings).flatMap(([name, value]) => ["--set", `${name}=${value}`]);
}
