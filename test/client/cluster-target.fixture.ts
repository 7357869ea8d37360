import { readFileSync } from "node:fs";

/** A broker of the cluster under test. */
export interface ClusterNode {
  readonly id: number;
  readonly bootstrap: string;
  /** Its process; a test may end it. */
  readonly pid: number;
  readonly logDirs: readonly string[];
  /** Port of its controller listener. */
  readonly controllerPort: number;
}

/**
 * The cluster under test, read from a JSON file. Every node is also a controller; the first one is the quorum's only
 * voter (KIP-853).
 */
export interface ClusterTarget {
  readonly nodes: readonly ClusterNode[];
}

/** The rack of a broker; consumers in it read from its replicas (KIP-392). */
export function rackOf(id: number): string {
  return `rack-${id}`;
}

/** Reads the file that `npm run task -- interop client-cluster` writes; undefined without it. */
export function readClusterTarget(): ClusterTarget | undefined {
  const path = process.env["MOLDAU_TEST_KAFKA_CLUSTER"];
  if (path === undefined || path === "") return undefined;
  return JSON.parse(readFileSync(path, "utf8")) as ClusterTarget;
}
