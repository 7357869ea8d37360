import { inTurns, type Steps } from "../../../../server/broker/turns/turns.ts";
import type { MetricFamily } from "../../../console/metrics/metric-family.ts";
import type { HostPlatform } from "../../../../common/platform/host-platform.ts";
import type { RunningNode } from "../../../../server/node/node.ts";
import { addBackup, backupFamilies } from "./backup-metrics.ts";
import { addController, controllerFamilies } from "./controller-metrics.ts";
import { addDamage, damageFamilies } from "./damage-metrics.ts";
import { Exposition } from "./exposition.ts";
import { failureFamilies } from "./failure-metrics.ts";
import { addGroups, groupFamilies } from "./group-metrics.ts";
import { addProcess, processFamilies } from "./process-metrics.ts";
import { addQuorum, quorumFamilies } from "./quorum-metrics.ts";
import { RecentGrowth } from "./recent-growth.ts";
import { addReplicas, replicaFamilies } from "./replica-metrics.ts";
import { addRequests, requestFamilies } from "./request-metrics.ts";
import { addStatus, statusFamilies } from "./status-metrics.ts";
import { addTiering, tieringFamilies } from "./tiering-metrics.ts";
import { addTraffic, trafficFamilies } from "./traffic-metrics.ts";
import { watchNode, type WatchedNode } from "./watched-node.ts";
import { addStalls, stallFamilies } from "./stall-metrics.ts";

/** The metrics that only the monitoring port has. A test compares them with `docs/reference/metrics.md`. @internal */
export const nodeFamilies: readonly MetricFamily[] = [
  statusFamilies,
  quorumFamilies,
  controllerFamilies,
  replicaFamilies,
  damageFamilies,
  stallFamilies,
  trafficFamilies,
  tieringFamilies,
  backupFamilies,
  groupFamilies,
  failureFamilies,
  requestFamilies,
  processFamilies,
].flatMap((families) => Object.values<MetricFamily>(families));

/** Collects the metrics of one node, in turns with its requests. */
export class NodeMetrics {
  readonly #platform: HostPlatform;
  readonly #recent: RecentGrowth;
  #node: WatchedNode | undefined;

  constructor(platform: HostPlatform) {
    this.#platform = platform;
    this.#recent = new RecentGrowth(platform.clock);
  }

  /** Until this call there are only the metrics of the process. */
  watch(node: RunningNode): void {
    this.#node = watchNode(node, this.#platform.processMeter);
  }

  async collect(isReady: boolean): Promise<Uint8Array[]> {
    const out = new Exposition();
    out.add(statusFamilies.ready, isReady);
    addProcess(out, this.#platform, this.#recent);
    if (this.#node !== undefined) await inTurns(this.#platform.clock, addNode(out, this.#node));
    return out.pieces();
  }
}

function* addNode(out: Exposition, node: WatchedNode): Steps<void> {
  addStatus(out, node);
  addQuorum(out, node);
  addDamage(out, node);
  addStalls(out, node);
  yield* addRequests(out, node);
  if (node.config.get("process.roles").includes("controller")) yield* addController(out, node);
  if (node.roles.lifecycle === undefined || node.phase() !== "serving") return;
  yield* addReplicas(out, node);
  yield* addTraffic(out, node);
  yield* addTiering(out, node);
  addBackup(out, node);
  yield* addGroups(out, node);
}
