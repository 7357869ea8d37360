import { ConnectClient } from "../../console/connect/connect-client.ts";
import type { HostPlatform } from "../../platform/host-platform.ts";
import type { Options } from "../parsing/options.ts";
import { usageProblem } from "../terminal/problem.ts";

/** The Connect cluster of `--connect URL`. */
export function connectClusterOf(
  { http, clock }: HostPlatform,
  options: Options,
  name: "connect" | "console-connect" = "connect",
): ConnectClient | undefined {
  const url = options.list(name).at(-1);
  return url === undefined ? undefined : new ConnectClient(url, http, clock);
}

/** The Connect clusters of `--connect PROFILE=URL`, by profile. */
export function connectClustersOf(
  { http, clock }: HostPlatform,
  options: Options,
  profiles: readonly string[],
): ReadonlyMap<string, ConnectClient> {
  const clusters = new Map<string, ConnectClient>();
  for (const text of options.list("connect")) {
    const [, profile = "", url = ""] = /^([^=/]+)=(.*)$/.exec(text) ?? [];
    if (!profiles.includes(profile)) {
      throw usageProblem(
        `--connect ${text} names no profile of this console`,
        `with several clusters, write --connect ${profiles[0]}=http://host:8083`,
      );
    }
    clusters.set(profile, new ConnectClient(url, http, clock));
  }
  return clusters;
}
