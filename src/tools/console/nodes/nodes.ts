import {
  clusterFacts,
  type ClusterFacts,
  type NodeFacts,
} from "../../admin/health/cluster-facts.ts";
import { nodesOf, type NodeDescription } from "../../admin/nodes.ts";
import {
  movesUnderWay,
  type MoveRequest,
  type MovingPartition,
} from "../../changes/placement/partition-moves.ts";
import {
  clearBrokerThrottles,
  clearTopicThrottles,
  throttleOf,
} from "../../changes/placement/replication-throttle.ts";
import { JobRunner } from "../../changes/placement/loop/job-runner.ts";
import { runningTransfers } from "../../changes/placement/loop/observation.ts";
import { isBroker } from "../../changes/placement/loop/decide-job.ts";
import { Observer } from "../../changes/placement/loop/observer.ts";
import { MoveThrottles } from "../../changes/placement/throttles/move-throttles.ts";
import type { QuorumReplica } from "../../../libraries/client/calls/quorum.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import { DENIAL_KEPT_MS } from "../sessions/user-rights.ts";
import type { Timer } from "../../../common/platform/clock.ts";
import type { LogDirRow, MoveRow, NodeRow, NodesInfo } from "../shared/cluster-api.ts";
import { logDirUsage } from "../state/broker-rows.ts";
import { healthInfoOf } from "../state/warnings.ts";
import { BadRequest } from "../../changes/input/checks.ts";
import { CLIENTS } from "../../../common/protocol/stall-report.ts";
import { planJob, type JobChange } from "../../changes/placement/job-plan.ts";
import type { Change, Plan } from "../../changes/plan.ts";

const CALL_MAX_MS = 15_000;
/** All open pages share an answer of this age. */
const FRESH_MS = 1500;
/** The pause between two answers, as a multiple of the time that one takes. It limits the load on large clusters. */
const PAUSE_FACTOR = 4;
const PAUSE_MAX_MS = 10_000;
/** How often moves with a limit are checked, to remove the limit after them. */
const CHECK_MS = 2000;
const bounds = { timeoutMs: CALL_MAX_MS };
const soon = { timeoutMs: 2000 };

/** The nodes of the cluster, and the moves of partitions between them. */
export class Nodes {
  readonly #kafka: Kafka;
  #known: { readonly untilMs: number; readonly value: Promise<NodesInfo> } | undefined;
  readonly #observer: Observer;
  readonly #throttles: MoveThrottles;
  /** Whether this console has set a throttle that it has not removed yet. */
  #isThrottling = false;
  /** When the brokers were last asked whether the user may describe the cluster. */
  #checkedMs = -Infinity;
  #facts: ClusterFacts | undefined;
  #timer: Timer | undefined;

  constructor(kafka: Kafka) {
    this.#kafka = kafka;
    this.#observer = new Observer(kafka.cluster);
    this.#throttles = new MoveThrottles(kafka.cluster);
  }

  /** Asks all nodes for their state. */
  async facts(): Promise<ClusterFacts> {
    const nowMs = this.#kafka.cluster.platform.clock.monotonicMs();
    const wasLimited = this.#facts?.isLimited === true && nowMs - this.#checkedMs < DENIAL_KEPT_MS;
    if (!wasLimited) this.#checkedMs = nowMs;
    this.#facts = await clusterFacts(this.#kafka.cluster, {
      withReplicas: true,
      before: this.#facts,
      wasLimited,
    });
    return this.#facts;
  }

  info(): Promise<NodesInfo> {
    const { clock } = this.#kafka.cluster.platform;
    const beganMs = clock.monotonicMs();
    if (this.#known !== undefined && beganMs < this.#known.untilMs) return this.#known.value;
    const value = this.#ask();
    this.#known = { untilMs: Infinity, value };
    const known = this.#known;
    const settle = (untilMs: number): void => {
      if (this.#known === known) this.#known = { untilMs, value };
    };
    value.then(
      () => {
        const tookMs = clock.monotonicMs() - beganMs;
        settle(
          beganMs + Math.max(FRESH_MS, tookMs + Math.min(tookMs * PAUSE_FACTOR, PAUSE_MAX_MS)),
        );
      },
      () => settle(0),
    );
    return value;
  }

  async #ask(): Promise<NodesInfo> {
    const { cluster } = this.#kafka;
    const facts = await this.facts();
    const { nodes, quorum, awayFromPreferred } = nodesOf(facts);
    // Only the page's progress needs the moves. The controller lists them, and the user may lack permission.
    const isAnyHanging = nodes.some(({ isSilent }) => isSilent);
    const moves =
      facts.quorum === "no controller" || facts.isLimited
        ? []
        : await movesUnderWay(cluster, isAnyHanging ? soon : bounds).catch(() => []);
    // A broker that hangs would hold up the answer.
    const answering = nodes.filter(({ logDirs }) => logDirs !== null).map(({ id }) => id);
    const throttle = await throttleOf(cluster, answering, soon).catch(() => null);
    return {
      atMs: cluster.platform.clock.nowMs(),
      nodes: nodes.map((node) => ({
        ...nodeRow(node),
        ...damageOf(facts.nodes.find(({ id }) => id === node.id)),
        ...workOf(facts.nodes.find(({ id }) => id === node.id)),
      })),
      health: healthInfoOf(facts),
      ...(facts.isLimited ? { isLimited: true as const } : {}),
      ...(quorum === null
        ? {}
        : {
            quorum: {
              leaderId: quorum.leaderId,
              leaderEpoch: quorum.leaderEpoch,
              highWatermark: quorum.highWatermark,
              voters: quorum.voters.map(memberRow),
              observers: quorum.observers.map(memberRow),
            },
          }),
      awayFromPreferred,
      moves: moves.map(moveRow),
      ...(throttle === null ? {} : { throttle }),
    };
  }

  /** Makes the next description show the result of a plan. */
  refreshingAfter<C extends Change>(plan: Plan<C>): Plan<C> {
    return { ...plan, apply: (open) => plan.apply(open).finally(() => (this.#known = undefined)) };
  }

  /** Plans moves that the brokers continue by themselves. The console removes their limit afterwards. */
  async planMoves(request: MoveRequest, bytesPerSecond: number | undefined): Promise<JobChange> {
    const { cluster } = this.#kafka;
    const runner = new JobRunner(
      cluster,
      request,
      { bytesPerSecond, waits: false },
      this.#throttles,
    );
    const plan = await planJob(request, runner);
    if (request.kind === "remove") {
      const missing = request.brokers.find((id) => !isBroker(plan.planned.observed, id));
      if (missing !== undefined)
        throw new BadRequest(
          `There is no broker ${missing}.`,
          undefined,
          "BROKER_ID_NOT_REGISTERED",
        );
    }
    if (bytesPerSecond === undefined) return plan;
    return { ...plan, apply: (open) => plan.apply(open).finally(() => this.#limited()) };
  }

  /** Changes the limit of the moves under way; null removes it. */
  async throttle(bytesPerSecond: number | null): Promise<void> {
    const { cluster } = this.#kafka;
    const observed = await this.#observer.observe(bounds);
    const moving = runningTransfers(observed);
    if (bytesPerSecond === null) {
      const released = await this.#throttles.release(observed, []);
      // If no move has a limit of its own, the user means the limit of another tool.
      if (released.length === 0) {
        await clearBrokerThrottles(cluster, [], bounds);
        await clearTopicThrottles(cluster, [...new Set(moving.map(({ topic }) => topic))], bounds);
      }
    } else {
      await this.#throttles.hold(observed, moving, bytesPerSecond);
      this.#limited();
    }
    this.#known = undefined;
  }

  close(): void {
    this.#isThrottling = false;
    this.#timer?.cancel();
  }

  #limited(): void {
    this.#isThrottling = true;
    this.#check();
  }

  /** Removes the limit when no partition moves any more. */
  #check(): void {
    this.#timer?.cancel();
    if (!this.#isThrottling) return;
    const { cluster } = this.#kafka;
    this.#timer = cluster.platform.clock.setTimer(CHECK_MS, () => {
      movesUnderWay(cluster, bounds)
        .then((moving) => (moving.length === 0 ? this.#release() : undefined))
        // The cluster does not answer at the moment.
        .catch(() => undefined)
        .finally(() => this.#check());
    });
  }

  async #release(): Promise<void> {
    const observed = await this.#observer.observe(bounds);
    await this.#throttles.release(observed);
    this.#isThrottling = runningTransfers(observed).length > 0;
    this.#known = undefined;
  }
}

function nodeRow(node: NodeDescription): NodeRow {
  const { host, port, rack, isFenced, behindBytes, metadataLag, logDirs } = node;
  return {
    id: node.id,
    roles: node.roles,
    ...(host === null ? {} : { address: `${host.includes(":") ? `[${host}]` : host}:${port}` }),
    ...(rack === null ? {} : { rack }),
    isActive: node.isActive,
    state: isFenced === null ? "unknown" : isFenced ? "fenced" : "in service",
    ...(node.isSilent ? { isSilent: true } : {}),
    leaders: node.leaders,
    preferredLeaders: node.preferredLeaders,
    replicas: node.replicas,
    outOfSync: node.outOfSync,
    ...(behindBytes === null ? {} : { behindBytes }),
    ...(metadataLag === null ? {} : { metadataLag }),
    ...(logDirs === null
      ? {}
      : {
          logDirs: logDirs.map((dir): LogDirRow => ({
            ...logDirUsage(dir),
            replicas: dir.replicas.length,
          })),
        }),
  };
}

function workOf(node: NodeFacts | undefined): Pick<NodeRow, "work"> {
  if (node?.stalls === undefined) return {};
  const { successes, groups } = node.stalls;
  const names = new Set([...successes, ...groups].map(({ work }) => work));
  names.delete(CLIENTS);
  return {
    work: Array.from(names, (name) => {
      const success = successes.find(({ work }) => work === name);
      const causes = groups.filter(({ work }) => work === name).map(({ cause }) => cause);
      return { name, causes, ...(success && { successAgeMs: success.ageMs }) };
    }),
  };
}

function damageOf(node: NodeFacts | undefined): Pick<NodeRow, "damage"> {
  if (node?.damage === undefined) return {};
  const { damagedReplicas, metadataDamage, repairs, acceptedLosses, scrub } = node.damage;
  return {
    damage: {
      damaged: damagedReplicas + (metadataDamage === "" ? 0 : 1),
      repairs,
      acceptedLosses,
      isScrubScheduled: scrub.intervalMs > 0,
      ...(scrub.completeAgeMs >= 0 && { scrubAgeMs: scrub.completeAgeMs }),
      ...(scrub.isRunning && { scrubShare: scrub.scrubbedBytes / Math.max(1, scrub.totalBytes) }),
    },
  };
}

function memberRow({ replicaId, lag, lastCaughtUpTimestamp }: QuorumReplica) {
  return {
    id: replicaId,
    lag,
    ...(lastCaughtUpTimestamp === null ? {} : { lastCaughtUpMs: lastCaughtUpTimestamp }),
  };
}

function moveRow(move: MovingPartition): MoveRow {
  const { topic, partition, addingReplicas, removingReplicas, copiedBytes, totalBytes } = move;
  return {
    topic,
    partition,
    adding: addingReplicas,
    removing: removingReplicas,
    ...(copiedBytes === null ? {} : { copiedBytes }),
    ...(totalBytes === null ? {} : { totalBytes }),
  };
}
