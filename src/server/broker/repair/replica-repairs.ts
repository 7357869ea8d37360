import { MoldauError } from "../../../common/core/errors.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import type { Clock, Timer } from "../../../common/platform/clock.ts";
import type { LogManager } from "../../storage/log-manager.ts";
import type { Log } from "../../storage/log.ts";
import type { LocalRepairs, LossRequest } from "../local-repair/local-repairs.ts";
import type { MetadataView } from "../metadata/metadata-view.ts";
import type { Partition } from "../partition/partition.ts";
import type { ReplicaManager } from "../partition/replica-manager.ts";
import type { BrokerPeers } from "../peers/broker-peers.ts";
import { TurnQueue } from "../turns/turn-queue.ts";
import { askLeader } from "./ask-leader.ts";
import { adviceFor, describeSuppliers, detailOf, withDeletion } from "./repair-details.ts";
import { bytesToSetAside, factsOf } from "./repair-facts.ts";
import { withRepair, type RepairHistory } from "./repair-pauses.ts";
import {
  nextStep,
  possibleSuppliers,
  serviceAt,
  type RepairFacts,
  type RepairStep,
  type Supply,
} from "./repair-step.ts";

/** Between two looks at the damaged replicas, for the changes that no event reports. */
const LOOK_MS = 200;
/** For how long the answer of a leader counts. */
const ANSWER_MS = 1000;
/** Requests to leaders and syncs that are under way at a time. */
const BUSY_MAX = 32;
/** A shorter wait is usual, and is not logged. */
const REPORT_AFTER_MS = 5000;

export interface DamagedReplica
  extends TopicPartition, Pick<Log["damage"], "ranges" | "isEndLost" | "sinceMs"> {
  readonly directory: string;
  readonly state: "withdrawing" | "waiting" | "fetching" | "downloading" | "unrepairable";
  /** Why it waits, and the remedy. */
  readonly detail: string;
}

export interface ReplicaRepairsOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly logManager: LogManager;
  readonly metadata: MetadataView;
  readonly replicas: ReplicaManager;
  readonly peers: BrokerPeers;
  readonly localRepairs: LocalRepairs;
  readonly hasBucket: boolean;
  /** The replica is at another step of its repair, or is sound again. */
  readonly onChange: (partition: Partition) => void;
  /** Takes this broker out of all in-sync replicas for a moment. */
  readonly fenceBriefly: () => void;
}

interface Repair {
  readonly partition: Partition;
  leaderEpoch: number;
  epochSinceMs: number;
  supply: Supply | undefined;
  askedAtMs: number;
  isBusy: boolean;
  /** The leader may lack records of the files that are set aside. */
  keepsFiles: boolean;
  /** What the other parts of the broker were last told. */
  announced: string | undefined;
  announcedAtMs: number;
  logged: string | undefined;
}

interface Decided {
  readonly step: RepairStep;
  readonly facts: RepairFacts;
}

/** Takes damaged replicas out of service, and fetches their records again. {@link nextStep} decides each step. */
export class ReplicaRepairs {
  /** Repairs from other replicas since the start. */
  repaired = 0;
  readonly #options: ReplicaRepairsOptions;
  readonly #repairs = new Map<Partition, Repair>();
  readonly #histories = new WeakMap<Partition, RepairHistory>();
  readonly #work: TurnQueue;
  #busy = 0;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(options: ReplicaRepairsOptions) {
    this.#options = options;
    this.#work = new TurnQueue(options.clock, () => undefined);
    options.logManager.damageEvents.listeners.add((log) => {
      const partition = options.replicas.openedOf(log.topic, log.partition);
      if (partition?.log === log) this.update(partition);
    });
  }

  /**
   * The replica was opened, or its state or damage has changed. It is closed at once if it has to be. All other work follows in
   * a later turn, because a read of its log may be under way.
   */
  update(partition: Partition): void {
    const { damage } = partition.log;
    if (!damage.isDamaged && !this.#repairs.has(partition)) return;
    const repair = this.#repairs.get(partition) ?? this.#begin(partition);
    if (damage.isDamaged) this.#decide(repair);
    this.#options.clock.defer(() => this.#lookAt([repair]));
  }

  remove(partition: Partition): void {
    if (this.#repairs.delete(partition)) this.#options.localRepairs.remove(partition);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#work.close();
  }

  describe(): DamagedReplica[] {
    return [...this.#repairs.values()].flatMap((repair) => {
      const { topic, partition, log } = repair.partition;
      const { isDamaged, ranges, isEndLost, sinceMs } = log.damage;
      const facts = isDamaged ? this.#factsOf(repair) : undefined;
      if (facts === undefined) return [];
      const status = this.#statusOf(repair, { step: nextStep(facts), facts });
      const directory = log.directory.path;
      return [{ topic, partition, directory, ranges, isEndLost, sinceMs, ...status }];
    });
  }

  /**
   * Gives up the damaged records of a leader, so that its partition returns to service.
   * @throws MoldauError, also while another replica may be able to supply them
   */
  async acceptLoss(
    partition: Partition,
    options: LossRequest,
  ): ReturnType<LocalRepairs["acceptLoss"]> {
    if (options.withoutBucket !== true) await this.#options.localRepairs.refresh(partition);
    const repair = partition.log.damage.isDamaged ? this.#repairs.get(partition) : undefined;
    const facts = repair && this.#factsOf(repair);
    if (facts !== undefined) {
      const step = nextStep(facts);
      const remedy =
        step === "lead-alone" || step === "await-followers"
          ? describeSuppliers(partition, facts)
          : detailOf(partition, step, facts);
      if (remedy !== undefined) {
        const message = `another replica may still have the damaged records of ${partition.log.name}`;
        throw new MoldauError(message, { code: "LOSS_NOT_ACCEPTED", remedy });
      }
    }
    const accepted = await this.#options.localRepairs.acceptLoss(partition, options);
    if (repair !== undefined) this.#look(repair);
    return accepted;
  }

  #begin(partition: Partition): Repair {
    const nowMs = this.#options.clock.monotonicMs();
    const repair: Repair = {
      partition,
      leaderEpoch: partition.leaderEpoch,
      epochSinceMs: nowMs,
      supply: undefined,
      askedAtMs: -Infinity,
      isBusy: false,
      keepsFiles: false,
      announced: undefined,
      announcedAtMs: nowMs,
      logged: undefined,
    };
    partition.log.damage.isRepairable =
      partition.state.replicas.length > 1 || this.#options.hasBucket;
    this.#repairs.set(partition, repair);
    this.#lookLater();
    return repair;
  }

  #factsOf({ partition, supply, epochSinceMs }: Repair): RepairFacts | undefined {
    const { clock, metadata, nodeId } = this.#options;
    const nowMs = clock.monotonicMs();
    const isBackingOff = nowMs < (this.#histories.get(partition)?.pausesUntilMs ?? -Infinity);
    const progress = { nodeId, supply, isBackingOff, epochAgeMs: nowMs - epochSinceMs };
    return factsOf(partition, metadata.image, progress);
  }

  /** Decides on the next step, and opens or closes the replica for it. */
  #decide(repair: Repair): Decided | undefined {
    const { partition } = repair;
    if (repair.leaderEpoch !== partition.leaderEpoch) {
      repair.leaderEpoch = partition.leaderEpoch;
      repair.epochSinceMs = this.#options.clock.monotonicMs();
      repair.supply = undefined;
      const isSetAside = partition.log.damage.refetchTo !== undefined;
      repair.keepsFiles ||= isSetAside && partition.state.leaderRecovering === true;
    }
    const facts = this.#factsOf(repair);
    if (facts === undefined) return undefined;
    const step = nextStep(facts);
    partition.limitService(serviceAt(step, facts));
    return { step, facts };
  }

  #lookLater(): void {
    if (this.#isClosed || this.#repairs.size === 0) return;
    this.#timer ??= this.#options.clock.setTimer(LOOK_MS, () => {
      this.#timer = undefined;
      // Those that have waited longest ask their leaders first.
      this.#lookAt([...this.#repairs.values()].sort((a, b) => a.askedAtMs - b.askedAtMs || 0));
      this.#lookLater();
    });
  }

  #lookAt(repairs: readonly Repair[]): void {
    if (this.#isClosed) return;
    for (const repair of repairs) this.#work.add(repair, () => this.#look(repair));
    this.#work.run();
  }

  #look(repair: Repair): void {
    const { partition } = repair;
    if (this.#isClosed || this.#repairs.get(partition) !== repair || partition.isOffline) return;
    if (!partition.log.damage.isDamaged) return this.#end(partition);
    const decided = this.#decide(repair);
    if (decided === undefined) return;
    const { localRepairs, onChange, clock } = this.#options;
    const announced = `${decided.step} ${partition.isWithdrawn} ${partition.isElectable}`;
    if (repair.announced !== announced) {
      repair.announced = announced;
      repair.announcedAtMs = clock.monotonicMs();
      if (decided.step !== "lead-alone") localRepairs.remove(partition);
      if (partition.isWithdrawn) partition.endWaits();
      onChange(partition);
    }
    if (!repair.isBusy) this.#take(repair, decided);
    this.#report(repair, decided);
  }

  #take(repair: Repair, { step, facts }: Decided): void {
    const { localRepairs, fenceBriefly, clock } = this.#options;
    const { partition } = repair;
    const { damage, truncation } = partition.log;
    const isAnswerOld =
      repair.supply === undefined || clock.monotonicMs() - repair.askedAtMs >= ANSWER_MS;
    if (repair.keepsFiles) damage.keepSetAside();
    if (step === "withdraw") {
      if (!facts.hasDirectories) fenceBriefly();
    } else if (step === "lead-alone") {
      localRepairs.update(partition);
      damage.isRepairable = facts.peers.length > 0 || localRepairs.stateOf(partition).isDownloading;
    } else if (truncation.isUnderWay) {
      // The next look continues.
    } else if (step === "abandon-refetch") {
      damage.abandonRefetch();
    } else if (step === "finish") {
      this.#whileBusy(repair, () => this.#finish(repair));
    } else if (step === "set-aside" && !isAnswerOld) {
      this.#setAside(repair);
    } else if (isAnswerOld && ["ask-leader", "await-space", "set-aside", "fetch"].includes(step)) {
      this.#whileBusy(repair, () => this.#ask(repair));
    }
  }

  /** `work` resolves with whether the next step follows at once. */
  #whileBusy(repair: Repair, work: () => Promise<boolean>): void {
    if (this.#busy >= BUSY_MAX) return;
    this.#busy++;
    repair.isBusy = true;
    void work().then((continues) => {
      this.#busy--;
      repair.isBusy = false;
      if (continues) this.#lookAt([repair]);
    });
  }

  async #ask(repair: Repair): Promise<boolean> {
    const { peers, nodeId, metadata, clock } = this.#options;
    const { partition, leaderEpoch, supply: before } = repair;
    const { damage } = partition.log;
    const from = damage.ranges[0]?.baseOffset;
    const replicaEpoch = metadata.image.brokers.get(nodeId)?.epoch ?? -1;
    const answer = await askLeader({ peers, replicaId: nodeId, replicaEpoch }, partition);
    repair.askedAtMs = clock.monotonicMs();
    const isSame = partition.leaderEpoch === leaderEpoch && damage.ranges[0]?.baseOffset === from;
    repair.supply = isSame ? answer : undefined;
    if (answer === undefined || !isSame) return false;
    repair.keepsFiles ||= answer.lacksRecords;
    // The first end counts, because a follower of a busy leader never has the newest one.
    if (from === undefined && answer.kind === "offered" && before?.kind === "offered") {
      if (before.endOffset < answer.endOffset && answer.endOffset < Infinity)
        repair.supply = before;
    }
    return true;
  }

  #setAside({ partition, keepsFiles }: Repair): void {
    const { clock, logger } = this.#options;
    const { log, state } = partition;
    const begun = { nowMs: clock.monotonicMs(), sizeBytes: bytesToSetAside(log) };
    if (!log.setDamageAside()) return;
    if (keepsFiles) log.damage.keepSetAside();
    this.#histories.set(partition, withRepair(this.#histories.get(partition), begun));
    logger.info(
      `${log.name} fetches its records from offset ${log.logEndOffset} on again from broker ${state.leader}`,
    );
  }

  async #finish({ partition: { log } }: Repair): Promise<boolean> {
    if (!(await log.damage.refetched())) return false;
    this.repaired++;
    this.#options.logger.warn(
      `${log.name} was damaged and is repaired: it has fetched its records again up to offset ${log.logEndOffset}`,
    );
    return true;
  }

  #end(partition: Partition): void {
    this.remove(partition);
    partition.returnToService();
    this.#options.onChange(partition);
  }

  #statusOf(
    { partition }: Repair,
    { step, facts }: Decided,
  ): Pick<DamagedReplica, "state" | "detail"> {
    const detail = detailOf(partition, step, facts);
    if (step === "withdraw") return { state: "withdrawing", detail };
    if (step === "finish" || (step === "fetch" && facts.supply?.kind !== "refused")) {
      return { state: "fetching", detail };
    }
    if (step !== "lead-alone") return { state: "waiting", detail };
    const local = this.#options.localRepairs.stateOf(partition);
    if (local.isDownloading) return { state: "downloading", detail: local.detail };
    const mayBeSupplied = facts.peers.some(({ stuckAt }) => stuckAt === undefined);
    const state = mayBeSupplied ? "waiting" : "unrepairable";
    const isAlone = possibleSuppliers(facts).length === 0;
    return {
      state,
      detail: isAlone ? withDeletion(`${detail} ${local.detail}`, partition) : detail,
    };
  }

  #report(repair: Repair, decided: Decided): void {
    const { clock, logger } = this.#options;
    const { state, detail } = this.#statusOf(repair, decided);
    const isLost = state === "unrepairable" && possibleSuppliers(decided.facts).length === 0;
    repair.partition.adviseClients(adviceFor(repair.partition, isLost));
    if (state === "fetching" || state === "downloading" || repair.logged === detail) return;
    const needsOperator = state === "unrepairable";
    if (!needsOperator && clock.monotonicMs() - repair.announcedAtMs < REPORT_AFTER_MS) return;
    repair.logged = detail;
    logger[needsOperator ? "error" : "warn"](
      `${repair.partition.log.name} is still damaged. ${detail}`,
    );
  }
}
