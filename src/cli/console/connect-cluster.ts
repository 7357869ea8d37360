import { ConnectClient } from "../../console/connect/connect-client.ts";
import type { HostPlatform } from "../../platform/host-platform.ts";
import { usageProblem } from "../terminal/problem.ts";

/** The Connect cluster of `--connect URL`. */
export function connectClusterOf(
  { http, clock }: HostPlatform,
  url: string | undefined,
): ConnectClient | undefined {
  return url === undefined ? undefined : new ConnectClient(url, http, clock);
}

/** The Connect clusters of `--connect PROFILE=URL`, by profile. */
export function connectClustersOf(
  { http, clock }: HostPlatform,
  entries: readonly string[],
  profiles: readonly string[],
): ReadonlyMap<string, ConnectClient> {
  const clusters = new Map<string, ConnectClient>();
  for (const text of entries) {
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
