/** Keeps each state and each log of the pods, because Kubernetes deletes them with the pod. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { NAMESPACE } from "./control-plane.fixture.ts";
import type { IsolatedHost } from "./isolated-host.fixture.ts";
import type { Pod } from "./objects.fixture.ts";

const WATCH = `http://localhost/api/v1/namespaces/${NAMESPACE}/pods?watch=1&resourceVersion=0&timeoutSeconds=86400`;
/** A hard link also gets the lines that are written later. */
const LINK_LOGS = "mkdir pods; while sleep 0.5; do cp -aln machine-*/log/pods/* pods; done";

const isReady = ({ metadata, status }: Pod): boolean =>
  metadata.deletionTimestamp === undefined && status.containerStatuses?.[0].ready === true;

export class PodHistory {
  readonly #host: IsolatedHost;

  constructor(host: IsolatedHost) {
    this.#host = host;
    host.start("pod-states", ["curl", "-sN", "--unix-socket", "api.sock", WATCH]);
    host.start("link-logs", ["bash", "--norc", "-c", LINK_LOGS]);
  }

  /** The logs of all pods whose names begin with this text. */
  logOf(name: string): string {
    const files = fs.globSync(this.#host.at("pods", `${NAMESPACE}_${name}*`, "*", "*.log"));
    return files.map((file) => fs.readFileSync(file, "utf8")).join("");
  }

  /** The smallest number of in-sync replicas that a controller has logged for a partition of the topic. */
  fewestInSync(topic: string): number {
    const change = new RegExp(`${topic}-\\d+ .*has the in-sync replicas (\\[.*?\\])`, "g");
    const changes = [...this.logOf("").matchAll(change)];
    return Math.min(...changes.map(([, ids]) => (JSON.parse(ids!) as number[]).length));
  }

  #nodeStates(): Pod[] {
    const lines = fs.readFileSync(this.#host.at("pod-states.log"), "utf8").split("\n").slice(0, -1);
    return lines
      .map((line): Pod => JSON.parse(line).object)
      .filter(({ metadata }) => metadata.labels?.["app.kubernetes.io/component"] === "node");
  }

  /** The kubelet would hide a crash, a failed liveness probe, and a node that outlasts its grace period. */
  assertNoNodeFailed(): void {
    const states = this.#nodeStates();
    assert.notEqual(states.length, 0, "the history must have pods of nodes");
    for (const { metadata, status } of states) {
      for (const { restartCount, state } of status.containerStatuses ?? []) {
        assert.equal(restartCount, 0, `${metadata.name} must not need a restart`);
        assert.equal(state.terminated?.exitCode ?? 0, 0, `${metadata.name} must stop cleanly`);
      }
    }
  }

  /** The nodes that were deleted so far, in that order. All nodes must have been ready before each deletion. */
  orderlyStops(): string[] {
    const latest = new Map<string, Pod>();
    const stopped = new Map<string, string>();
    for (const pod of this.#nodeStates()) {
      const { name, uid, deletionTimestamp } = pod.metadata;
      if (deletionTimestamp !== undefined && !stopped.has(uid)) {
        assert.ok([...latest.values()].every(isReady), `all must be ready before ${name} stops`);
        stopped.set(uid, name);
      }
      latest.set(name, pod);
    }
    return [...stopped.values()];
  }
}
