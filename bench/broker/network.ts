/** The brokers and their loads run in a network namespace, so that the machine's congestion control does not decide a row. */
import { execFileSync, spawnSync } from "node:child_process";
import { javaLoadGenerator, javaToolsClassPath } from "../../test/interop/cache.ts";

const IS_INSIDE = "MOLDAU_BENCH_NAMESPACE";

/** Runs this command again in a new namespace, and exits with it. It returns only in that second process. */
export async function enterOwnNetwork(): Promise<void> {
  if (process.env[IS_INSIDE] !== undefined) {
    execFileSync("ip", ["link", "set", "lo", "up"]);
    return useCongestionControl("cubic");
  }
  // Nothing can be downloaded inside.
  await javaLoadGenerator();
  await javaToolsClassPath();
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const { status, error } = spawnSync("unshare", ["--net", "--map-root-user", ...command], {
    stdio: "inherit",
    env: { ...process.env, [IS_INSIDE]: "1" },
  });
  if (error !== undefined) throw error;
  process.exit(status ?? 1);
}

/** Applies to both ends of new connections. CUBIC is Linux's default. */
export function useCongestionControl(name: "cubic" | "bbr"): void {
  execFileSync("ip", `route replace local 127.0.0.1 dev lo table local congctl ${name}`.split(" "));
}
