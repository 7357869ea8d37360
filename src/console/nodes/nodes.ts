import {
  clusterFacts,
  type ClusterFacts,
  type NodeFacts,
} from "../../client/admin/health/cluster-facts.ts";
import { nodesOf, type NodeDescription } from "../../client/admin/placement/nodes.ts";
import {
  cancelMoves,
  movesUnderWay,
  planMoves,
  startMoves,
  type MoveRequest,
  type MovingPartition,
} from "../../client/admin/placement/partition-moves.ts";
import {
  clearThrottle,
  throttleMoves,
  throttleOf,
} from "../../client/admin/placement/replication-throttle.ts";
import type { QuorumReplica } from "../../client/admin/quorum.ts";
import type { Kafka } from "../../client/kafka.ts";
import { DENIAL_KEPT_MS } from "../sessions/user-rights.ts";
import type { Timer } from "../../platform/clock.ts";
import type { LogDirRow, MovePlan, MoveRow, NodeRow, NodesInfo } from "../shared/cluster-api.ts";
import { healthInfoOf } from "../state/warnings.ts";
import { BadRequest } from "../http/request.ts";
import { throwFirstError } from "../audit/change-outcome.ts";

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
  /** Topics whose moves this console has limited. */
  readonly #throttled = new Set<string>();
  /** When the brokers were last asked whether the user may describe the cluster. */
  #checkedMs = -Infinity;
  #facts: ClusterFacts | undefined;
  #timer: Timer | undefined;

  constructor(kafka: Kafka) {
    this.#kafka = kafka;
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
        : await movesUnderWay(cluster, null, isAnyHanging ? soon : bounds).catch(() => []);
    // A broker that hangs would hold up the answer.
    const answering = nodes.filter(({ logDirs }) => logDirs !== null).map(({ id }) => id);
    const throttle = await throttleOf(cluster, answering, soon).catch(() => null);
    return {
      atMs: cluster.platform.clock.nowMs(),
      nodes: nodes.map((node) => ({
        ...nodeRow(node),
        ...damageOf(facts.nodes.find(({ id }) => id === node.id)),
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

  /** Plans moves, and starts them unless `dryRun` is set. */
  async move(
    request: MoveRequest,
    { dryRun, bytesPerSecond }: { dryRun: boolean; bytesPerSecond: number | undefined },
  ): Promise<MovePlan> {
    const { cluster } = this.#kafka;
    const moves = await planMoves(cluster, request, bounds);
    const outcomes = dryRun ? [] : await startMoves(cluster, moves, { ...bounds, bytesPerSecond });
    if (!dryRun && bytesPerSecond !== undefined) this.#limited(moves);
    this.#known = undefined;
    return {
      applied: !dryRun,
      rows: moves.map(({ topic, partition, before, replicas }, index) => {
        const error = outcomes[index]?.error;
        return {
          topic,
          partition,
          before,
          after: replicas,
          ...(error === undefined ? {} : { error: error.message, code: error.code }),
        };
      }),
    };
  }

  /** Cancels all moves; returns their number. */
  async cancel(dryRun: boolean): Promise<number> {
    const { cluster } = this.#kafka;
    if (dryRun) return (await movesUnderWay(cluster, null, bounds)).length;
    const outcomes = await cancelMoves(cluster, null, bounds);
    this.#known = undefined;
    throwFirstError(outcomes);
    return outcomes.length;
  }

  /** Changes the limit of the moves under way; null removes it. */
  async throttle(bytesPerSecond: number | null): Promise<void> {
    const { cluster } = this.#kafka;
    const moving = await movesUnderWay(cluster, null, bounds);
    if (bytesPerSecond === null) {
      await this.#clear(moving);
    } else {
      const wanted = moving.map((one) => ({ ...one, replicas: one.targetReplicas }));
      await throttleMoves(
        cluster,
        { wanted, current: moving, ongoing: moving },
        bytesPerSecond,
        bounds,
      );
      this.#limited(moving);
    }
    this.#known = undefined;
  }

  /** Makes preferred leaders lead; returns the number of partitions whose leader changed. */
  async electPreferred(dryRun: boolean): Promise<number> {
    if (dryRun) return (await this.info()).awayFromPreferred;
    const outcomes = await this.#kafka.admin.electLeaders("preferred", null, bounds);
    this.#known = undefined;
    throwFirstError(outcomes);
    return outcomes.filter(({ value }) => value?.elected === true).length;
  }

  async unregister(id: number, dryRun: boolean): Promise<void> {
    if (dryRun) {
      if ((await this.info()).nodes.some((node) => node.id === id)) return;
      throw new BadRequest(`There is no node ${id}.`, undefined, "BROKER_ID_NOT_REGISTERED");
    }
    await this.#kafka.admin.unregisterBroker(id, bounds);
    this.#known = undefined;
  }

  close(): void {
    this.#timer?.cancel();
  }

  #limited(moves: readonly { readonly topic: string }[]): void {
    for (const { topic } of moves) this.#throttled.add(topic);
    this.#check();
  }

  /** Removes the limit when no partition moves any more. */
  #check(): void {
    this.#timer?.cancel();
    if (this.#throttled.size === 0) return;
    const { cluster } = this.#kafka;
    this.#timer = cluster.platform.clock.setTimer(CHECK_MS, () => {
      movesUnderWay(cluster, null, bounds)
        .then((moving) => (moving.length === 0 ? this.#clear([]) : undefined))
        // The cluster does not answer at the moment.
        .catch(() => undefined)
        .finally(() => this.#check());
    });
  }

  async #clear(moving: readonly MovingPartition[]): Promise<void> {
    const topics = new Set([...this.#throttled, ...moving.map(({ topic }) => topic)]);
    await clearThrottle(this.#kafka.cluster, [...topics], bounds);
    this.#throttled.clear();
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
            path: dir.path,
            replicas: dir.replicas.length,
            usedBytes: dir.replicas.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
            ...(dir.totalBytes === null ? {} : { totalBytes: dir.totalBytes }),
            ...(dir.usableBytes === null ? {} : { freeBytes: dir.usableBytes }),
            ...(dir.error === undefined ? {} : { error: dir.error.message }),
          })),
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
