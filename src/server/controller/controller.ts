import type { BrokerConfig } from "../config/broker-config.ts";
import { MoldauError } from "../../common/core/errors.ts";
import type { ClusterRecord } from "../metadata/cluster-record.ts";
import { supports } from "../metadata/features.ts";
import { MetadataImage, type BrokerImage } from "../metadata/image.ts";
import type { MetadataState } from "../metadata/metadata-state.ts";
import { NO_LEADER } from "../metadata/partition-image.ts";
import type { Clock, Timer } from "../../common/platform/clock.ts";
import { diskProblemOf } from "../../common/platform/disk-problem.ts";
import type { Random } from "../../common/platform/random.ts";
import { yieldToEventLoop } from "../../common/platform/waiting.ts";
import type { ControllerRegistrationRequest } from "../../common/protocol/messages/controller-registration.ts";
import type { RecoveryReport } from "../../common/protocol/recovery-report.ts";
import { MetadataLogError, MetadataLogFullError, NotLeaderError } from "../raft/errors.ts";
import type { RaftBatch } from "../raft/state-machine.ts";
import type { QuorumDescription } from "../raft/quorum-description.ts";
import type { VoterChanges } from "../raft/voters/voter-changes.ts";
import { Access } from "../../common/security/authorizer/access.ts";
import type { StandardAuthorizer } from "../../common/security/authorizer/standard-authorizer.ts";
import type { Logger } from "../../common/logging/logger.ts";
import { authorizeRequest } from "./authorization.ts";
import { BrokerSessions } from "./broker-sessions.ts";
import { BrokerTrials, type TryBroker } from "./broker-trials.ts";
import { logChange, type DecidedChange } from "./change-lines.ts";
import { decideBootstrap } from "./decisions/bootstrap.ts";
import { decideFenceBroker } from "./decisions/fence-broker.ts";
import { EarlyFencing } from "./early-fencing.ts";
import type { QuorumListener } from "./quorum-member.ts";
import { MutationQuotas } from "./mutation-quotas.ts";
import { PartitionRecoveries, type AskBroker, type OwnBroker } from "./partition-recoveries.ts";
import { PeriodicDecisions } from "./periodic-decisions.ts";
import { unacceptedAddresses } from "./unaccepted-addresses.ts";
import type { ControllerApi, DecidingController, SubmitOptions } from "./rules/controller-api.ts";
import type { ClientConnection, Heartbeat, RequestingClient } from "./rules/controller-api.ts";
import {
  apiError,
  metadataVersionOf,
  type ApiError,
  type ControllerState,
  type Decide,
  type Decision,
  type DecisionSteps,
} from "./rules/decision.ts";
import { sharedHostWarnings } from "./shared-hosts.ts";
import { Takeover } from "./rules/takeover.ts";
import type { FindingsOf } from "./rules/unclean-recovery.ts";
import { decideControllerRegistration } from "./decisions/controller-registration.ts";

/** The metadata log, to which the leader of the quorum appends. */
export interface Proposer {
  readonly isLeader: boolean;
  readonly logEndOffset: number;
  readonly highWatermark: number;
  /** Appends one batch. `state.head` has it when this returns. */
  propose(records: readonly ClusterRecord[]): RaftBatch<ClusterRecord>;
  describeQuorum(): QuorumDescription;
  readonly voterChanges: VoterChanges;
  /** The first records of a new cluster, from formatting. */
  readonly bootstrapRecords: readonly ClusterRecord[] | undefined;
}

export interface ControllerOptions {
  readonly state: MetadataState;
  readonly proposer: Proposer;
  readonly clock: Clock;
  readonly random: Random;
  readonly config: BrokerConfig;
  readonly clusterId: string;
  readonly logger: Logger;
  readonly askBroker: AskBroker;
  readonly tryBroker: TryBroker;
  readonly ownBroker?: OwnBroker | undefined;
  /** Fences brokers that send no heartbeat for so long. */
  readonly brokerSessionMs: number;
  /** The broker in this process, if no other controller can fence it: it sends no heartbeats at intervals. */
  readonly localBrokerId?: number;
  /** How this controller registers itself. */
  readonly registration: ControllerRegistrationRequest;
  /** Without one every client may do everything. */
  readonly authorizer?: StandardAuthorizer | undefined;
  /** The cluster cannot be bootstrapped: the process must end. */
  readonly onFailure: (error: Error) => void;
}

/** Who sent a request, and in which version. */
export interface ClientOfRequest extends RequestingClient {
  readonly apiVersion: number;
  readonly principal: { readonly type: string; readonly name: string };
  readonly clientAddress: string;
}

/** A reply that waits until the log is committed up to `endOffset`. */
interface WaitingReply {
  readonly endOffset: number;
  readonly release: () => void;
  readonly fail: (error: Error) => void;
}

/** Checks of the brokers' sessions within the time of one. */
const SESSION_CHECKS = 8;
/** Records in a batch of a change that may be split (`inParts`). */
export const RECORDS_PER_BATCH_MAX = 10_000;
/** Records in a batch of a change that is a metadata transaction (`inSteps`). */
const RECORDS_PER_STEP_MAX = 500;

/** Nodes ask for themselves without a name. */
const NODE = { type: "User", name: "ANONYMOUS" };

/** How long a decision is worked on before other events are handled. */
const DECISION_STEP_MS = 2;

const PREFERRED_REASON = "its preferred replica is in sync (auto.leader.rebalance.enable)";
const RECOVERY_REASON = "it had no leader, and a replica can be elected now";

const beginTransaction: ClusterRecord = {
  kind: "BeginTransactionRecord",
  version: 0,
  value: { name: "A large change" },
};
const endTransaction: ClusterRecord = { kind: "EndTransactionRecord", version: 0, value: {} };
/** Aborts a metadata transaction whose controller has crashed, or whose disk was full. */
const abortTransaction: ClusterRecord = {
  kind: "AbortTransactionRecord",
  version: 0,
  value: { reason: "It was not written completely" },
};

/**
 * The active controller. It decides one request after the other on the newest metadata, appends the records to
 * the metadata log, and answers when they are committed. A request that only reads waits for the changes
 * before it, so no answer depends on records that may still be lost.
 */
export class Controller implements DecidingController, QuorumListener {
  readonly #options: ControllerOptions;
  readonly #waiting: WaitingReply[] = [];
  /** A decision is made in steps, or its records are written in steps. */
  #isBusy = false;
  /** The decisions that wait for the end of that. */
  readonly #postponed: (() => void)[] = [];
  readonly #loggedHostWarnings = new Set<string>();
  #idleTimer: Timer | undefined;
  readonly #sessions: BrokerSessions;
  readonly #early: EarlyFencing;
  #sessionTimer: Timer | undefined;
  readonly #periodic: PeriodicDecisions;
  readonly #quotas: MutationQuotas;
  readonly #trials: BrokerTrials;
  #takeover = new Takeover(MetadataImage.empty);
  /** While this controller is active. */
  #recoveries: PartitionRecoveries | undefined;

  constructor(options: ControllerOptions) {
    const { clock, config, brokerSessionMs } = options;
    this.#options = options;
    this.#periodic = new PeriodicDecisions({
      clock,
      config,
      submit: (decide) => this.submit(decide, { reason: () => PREFERRED_REASON }),
      recover: () => this.#recoveries?.lookSoon(),
    });
    this.#sessions = new BrokerSessions(clock, brokerSessionMs);
    this.#early = new EarlyFencing({
      clock,
      sessionMs: brokerSessionMs,
      onChange: () => this.#checkSessions(),
    });
    this.#quotas = new MutationQuotas(options);
    this.#trials = new BrokerTrials(options);
  }

  get isActive(): boolean {
    return this.#options.proposer.isLeader;
  }

  get clusterId(): string {
    return this.#options.clusterId;
  }

  get voterChanges(): VoterChanges {
    return this.#options.proposer.voterChanges;
  }

  heardFrom(heartbeat: Heartbeat, connection: ClientConnection | undefined): void {
    const { brokerId, brokerEpoch, currentMetadataOffset } = heartbeat;
    const { state, logger, localBrokerId, ownBroker } = this.#options;
    this.#sessions.heard(brokerId, brokerEpoch);
    const broker = state.head.brokers.get(brokerId);
    if (broker?.epoch === brokerEpoch) {
      const seemedAlive = this.#takeover.seemsAlive(broker);
      this.#takeover.heard(broker, currentMetadataOffset);
      if (this.#early.heard(broker, connection)) {
        logger.warn(
          `broker ${brokerId} was fenced because its connections were closed and its port refused new ones, but it runs. ` +
            "If a proxy between the nodes restarts often, set broker.session.timeout.ms on the controllers: then only that counts",
        );
      }
      if (!seemedAlive) this.#recoveries?.lookSoon();
      this.#recoveries?.takeLogs(broker, heartbeat.leaderlessLogs ?? []);
      if (this.isActive && brokerId !== ownBroker?.id) this.#trials.heard(broker, state.head);
    }
    const isRemote = brokerId !== localBrokerId;
    if (isRemote && this.#sessionTimer === undefined && this.isActive) this.#checkSessions();
  }

  /** The listener of a broker is closed, which is one of the signs for {@link EarlyFencing}. */
  brokerEnded(broker: BrokerImage): void {
    // The watches follow the committed metadata, which may have an earlier process.
    const isNewest = this.#options.state.head.brokers.get(broker.id)?.epoch === broker.epoch;
    if (isNewest) this.#early.ended(broker);
  }

  async askReplicas(): Promise<(state: ControllerState) => FindingsOf> {
    if (this.#recoveries === undefined) throw notActive();
    return this.#recoveries.askReplicas();
  }

  wantsLogsOf(brokerId: number): boolean {
    return this.#recoveries?.wantsLogsOf(brokerId) ?? false;
  }

  describeRecovery(): RecoveryReport {
    const { head } = this.#options.state;
    return {
      awaited: this.#recoveries?.awaited(head) ?? [],
      failedTrials: this.#trials.failures(head),
      unacceptedAddresses:
        this.voterChanges.kraftVersion === 0
          ? []
          : unacceptedAddresses(this.describeQuorum().nodes, head.controllers),
    };
  }

  describeQuorum(): QuorumDescription {
    return this.#options.proposer.describeQuorum();
  }

  /**
   * Answers a request. If this node does not lead, or its metadata log cannot take the change, the
   * response says so with an error code.
   * @param client whose quota counts; without one the request is a node's own
   */
  async answer<Request, Response>(
    api: ControllerApi<Request, Response>,
    request: Request,
    apiVersion: number,
    client?: RequestingClient,
  ): Promise<Response> {
    const { strictQuotaVersion } = api;
    const principal = client?.principal ?? NODE;
    const quota =
      client === undefined || strictQuotaVersion === undefined
        ? undefined
        : this.#quotas.of(this.#options.state.head, client, apiVersion >= strictQuotaVersion);
    try {
      return await api.answer(this, request, apiVersion, {
        principal,
        quota,
        connection: client?.connection,
      });
    } catch (thrown) {
      const refusal = refusalOf(thrown);
      if (refusal === undefined) throw thrown;
      return api.refuse(request, refusal);
    }
  }

  /** Answers a client, on this node or on a broker that forwards the request, as far as its rights go. */
  async answerClient<Request, Response>(
    api: ControllerApi<Request, Response>,
    request: Request,
    client: ClientOfRequest,
  ): Promise<Response> {
    const { authorizer, state } = this.#options;
    const { apiVersion, principal, clientAddress } = client;
    if (authorizer === undefined) return this.answer(api, request, apiVersion, client);
    const requester = { principal, clientAddress, apiKey: api.call.api.key };
    const access = new Access(authorizer, requester);
    const verdict = authorizeRequest(api, request, access, state.head);
    if (verdict === undefined) return this.answer(api, request, apiVersion, client);
    if ("response" in verdict) return verdict.response;
    return verdict.complete(await this.answer(api, verdict.request, apiVersion, client));
  }

  /**
   * Decides, appends the records, and resolves with the reply when they are committed. No other decision comes
   * between reading the metadata and appending the records.
   * @throws NotLeaderError, also if leadership ends before the commit: the change may take effect or not
   */
  submit<R>(decide: Decide<R>, options: SubmitOptions = {}): Promise<R> {
    const { proposer, state } = this.#options;
    if (this.#isBusy) {
      return new Promise((resolve, reject) => {
        this.#postponed.push(() => {
          this.submit(decide, options).then(resolve, reject);
        });
      });
    }
    try {
      if (!proposer.isLeader) throw notActive();
      if (state.inTransaction) proposer.propose([abortTransaction]);
      const decided = decide(this.#state());
      if (!("next" in decided)) return this.#append(decided, options);
      const decision = this.#step(decided);
      return decision === undefined
        ? this.#decideInSteps(decided, options)
        : this.#append(decision, options);
    } catch (thrown) {
      return Promise.reject(thrown instanceof Error ? thrown : new Error(String(thrown)));
    }
  }

  #append<R>({ records, reply }: Decision<R>, options: SubmitOptions): Promise<R> {
    const { proposer, state } = this.#options;
    const before = state.head;
    if (records.some(concernsRecoveries)) this.#recoveries?.lookSoon();
    for (const { kind, value } of records) {
      if (kind !== "BrokerRegistrationChangeRecord" || value.inControlledShutdown === 0) continue;
      this.#takeover.beganShutdown(value.brokerId, proposer.logEndOffset + records.length - 1);
    }
    if (options.inSteps === true && records.length > RECORDS_PER_STEP_MAX && this.#canStep) {
      return this.#writeInSteps(records).then(() => this.#whenCommitted(reply));
    }
    const batchMax = options.inParts === true ? RECORDS_PER_BATCH_MAX : Infinity;
    for (let from = 0; from < records.length; from += batchMax) {
      proposer.propose(records.length <= batchMax ? records : records.slice(from, from + batchMax));
    }
    this.#warnOfSharedHosts(records);
    const committed = this.#whenCommitted(reply);
    const { reason } = options;
    if (reason !== undefined && records.length > 0) {
      this.#logWhenSettled(committed, { before, after: state.head, records, reason });
    }
    return committed;
  }

  #warnOfSharedHosts(records: readonly ClusterRecord[]): void {
    const changesNode = ({ kind }: ClusterRecord): boolean =>
      kind === "BrokerRegistrationChangeRecord" || kind === "RegisterControllerRecord";
    if (!this.isActive || !records.some(changesNode)) return;
    const { state, proposer, logger } = this.#options;
    const { brokers, controllers } = state.head;
    const voters = proposer.describeQuorum().voters.flatMap(({ id }) => controllers.get(id) ?? []);
    for (const warning of sharedHostWarnings([...brokers.values()], voters)) {
      if (!this.#loggedHostWarnings.has(warning)) logger.warn(warning);
      this.#loggedHostWarnings.add(warning);
    }
  }

  #logWhenSettled(committed: Promise<unknown>, change: Omit<DecidedChange, "isCommitted">): void {
    // A single node fences and elects itself at every stop and start, which is no news.
    if (this.#isAloneIn(change.before) && this.#isAloneIn(change.after)) return;
    const { logger } = this.#options;
    const compared = this.#recoveries?.compared;
    committed.then(
      () => logChange(logger, { ...change, compared, isCommitted: true }),
      () => logChange(logger, { ...change, compared, isCommitted: false }),
    );
  }

  #isAloneIn({ brokers }: MetadataImage): boolean {
    const { localBrokerId } = this.#options;
    return localBrokerId !== undefined && [...brokers.keys()].every((id) => id === localBrokerId);
  }

  /** Decides for a few milliseconds. `undefined` if there is more to decide. */
  #step<R>(steps: DecisionSteps<R>): Decision<R> | undefined {
    const { clock } = this.#options;
    const untilMs = clock.monotonicMs() + DECISION_STEP_MS;
    do {
      const step = steps.next();
      if (step.done === true) return step.value;
    } while (clock.monotonicMs() < untilMs);
    return undefined;
  }

  /** Goes on with a long decision after other events. Other decisions wait until its records are appended. */
  async #decideInSteps<R>(steps: DecisionSteps<R>, options: SubmitOptions): Promise<R> {
    const { proposer, state, clock } = this.#options;
    const { head } = state;
    this.#isBusy = true;
    let committed: Promise<R>;
    try {
      let decision: Decision<R> | undefined;
      while (decision === undefined) {
        await yieldToEventLoop(clock);
        if (!proposer.isLeader || state.head !== head) {
          throw new NotLeaderError("another controller became active during a decision");
        }
        decision = this.#step(steps);
      }
      this.#isBusy = false;
      committed = this.#append(decision, options);
    } catch (thrown) {
      this.#isBusy = false;
      throw thrown;
    } finally {
      this.#submitPostponed();
    }
    return committed;
  }

  #submitPostponed(): void {
    for (const submit of this.#postponed.splice(0)) submit();
  }

  /**
   * Writes thousands of records as a metadata transaction (KIP-868), with a turn for other events between the
   * batches. They take effect together or not at all; other decisions wait. If it fails, the next decision
   * aborts the transaction.
   */
  async #writeInSteps(records: readonly ClusterRecord[]): Promise<void> {
    const { proposer, clock } = this.#options;
    this.#isBusy = true;
    try {
      proposer.propose([beginTransaction]);
      for (let from = 0; from < records.length; from += RECORDS_PER_STEP_MAX) {
        await yieldToEventLoop(clock);
        proposer.propose(records.slice(from, from + RECORDS_PER_STEP_MAX));
      }
      proposer.propose([endTransaction]);
    } finally {
      this.#isBusy = false;
      this.#submitPostponed();
    }
  }

  get #canStep(): boolean {
    return supports(metadataVersionOf(this.#options.state.head), "metadataTransactions");
  }

  /** This node leads the quorum: bootstraps an empty cluster, and registers itself. */
  elected(): void {
    const { proposer, state, registration, onFailure } = this.#options;
    const failed = (error: unknown): void => {
      // Another controller leads now, and bootstraps the cluster.
      if (error instanceof NotLeaderError) return;
      onFailure(error instanceof Error ? error : new Error(String(error)));
    };
    this.#takeover = new Takeover(state.head, (broker) => this.#early.seemsGone(broker));
    this.#early.start();
    this.#recoveries = new PartitionRecoveries({
      ...this.#options,
      submit: (decide) => this.submit(decide, { inParts: true, reason: () => RECOVERY_REASON }),
    });
    this.#recoveries.lookSoon();
    this.submit((now) => decideBootstrap(now, proposer.bootstrapRecords)).catch(failed);
    const known = state.head.controllers.get(registration.controllerId);
    if (known?.incarnationId !== registration.incarnationId) {
      this.submit((now) => decideControllerRegistration(now, registration)).catch(failed);
    }
    this.#scheduleNoOp();
    this.#checkSessions();
    this.#periodic.start();
  }

  /** This node does not lead any more. Changes that are not committed may take effect or not. */
  resigned(reason: string): void {
    this.#idleTimer?.cancel();
    this.#idleTimer = undefined;
    this.#sessionTimer?.cancel();
    this.#sessionTimer = undefined;
    this.#sessions.clear();
    this.#trials.clear();
    this.#early.stop();
    this.#periodic.stop();
    this.#recoveries?.stop();
    this.#recoveries = undefined;
    for (const { fail } of this.#waiting.splice(0)) fail(new NotLeaderError(reason));
  }

  /** Records below `endOffset` are committed: sends the replies that waited for them. */
  committed(endOffset: number): void {
    let count = 0;
    while (count < this.#waiting.length && this.#waiting[count]!.endOffset <= endOffset) count++;
    if (count === 0) return;
    for (const { release } of this.#waiting.splice(0, count)) release();
  }

  #state(): ControllerState {
    const { state, proposer, clock, random, config, clusterId } = this.#options;
    return {
      image: state.head,
      nextOffset: proposer.logEndOffset,
      nowMs: clock.nowMs(),
      random,
      config,
      clusterId,
      takeover: this.#takeover,
      quorum: {
        kraftVersion: proposer.voterChanges.kraftVersion,
        voterIds: () => proposer.describeQuorum().voters.map(({ id }) => id),
      },
    };
  }

  #whenCommitted<R>(reply: R): Promise<R> {
    const { proposer } = this.#options;
    const endOffset = proposer.logEndOffset;
    if (endOffset <= proposer.highWatermark) return Promise.resolve(reply);
    return new Promise((resolve, reject) => {
      this.#waiting.push({ endOffset, release: () => resolve(reply), fail: reject });
    });
  }

  /** Fences the brokers that have ended or were silent for too long, now and at intervals. */
  #checkSessions(): void {
    const { state, clock, brokerSessionMs, localBrokerId } = this.#options;
    this.#sessionTimer?.cancel();
    this.#sessionTimer = undefined;
    // A heartbeat of another broker begins the checks.
    if (this.#isAloneIn(state.head)) return;
    for (const broker of this.#early.due(state.head)) {
      this.#early.fenced(broker);
      this.#fence(
        broker,
        `the connections of broker ${broker.id} were closed, and its port refuses new ones`,
      );
    }
    for (const broker of this.#sessions.expired(state.head)) {
      if (broker.id === localBrokerId) continue;
      this.#fence(
        broker,
        `no heartbeat of broker ${broker.id} has arrived for ${brokerSessionMs} ms`,
      );
    }
    this.#sessionTimer = clock.setTimer(brokerSessionMs / SESSION_CHECKS, () => {
      if (this.isActive) this.#checkSessions();
    });
  }

  #fence(broker: BrokerImage, reason: string): void {
    const options = { inParts: true, reason: () => reason };
    // If it fails, the next check tries again, or that of another controller.
    this.submit((now) => decideFenceBroker(now, broker), options).catch(() => undefined);
  }

  /** A NoOpRecord at intervals shows the other replicas that the log moves, and the high watermark. */
  #scheduleNoOp(): void {
    const { clock, config } = this.#options;
    const intervalMs = config.get("metadata.max.idle.interval.ms");
    if (intervalMs <= 0) return;
    this.#idleTimer?.cancel();
    this.#idleTimer = clock.setTimer(intervalMs, () => {
      if (!this.isActive) return;
      // If it fails, the driver or the next change reports it.
      void this.submit(decideNoOp).catch(() => undefined);
      this.#scheduleNoOp();
    });
  }
}

function notActive(): NotLeaderError {
  return new NotLeaderError("this node is not the active controller");
}

/** Whether a partition loses its leader by this record, or may be able to get one. */
function concernsRecoveries(record: ClusterRecord): boolean {
  if (record.kind === "PartitionChangeRecord") {
    return record.value.leader === NO_LEADER || record.value.directories !== null;
  }
  if (record.kind === "ConfigRecord") return record.value.name === "unclean.leader.election.enable";
  return record.kind === "BrokerRegistrationChangeRecord";
}

function decideNoOp(): Decision<void> {
  return { records: [{ kind: "NoOpRecord", version: 0, value: {} }], reply: undefined };
}

/**
 * The error code for a change that the controller could not append to the metadata log, or `undefined`
 * when the error is a defect.
 */
function refusalOf(thrown: unknown): ApiError | undefined {
  // A controller whose log has failed stops; the next one may know whether the change was committed.
  if (thrown instanceof NotLeaderError || thrown instanceof MetadataLogError) {
    return apiError("NOT_CONTROLLER", thrown.message);
  }
  if (thrown instanceof MetadataLogFullError) {
    const problem = diskProblemOf(thrown);
    const message =
      problem === undefined
        ? sentenceOf(thrown)
        : `${problem.reason}, so the metadata log cannot take the change. ${problem.remedy}`;
    return apiError("KAFKA_STORAGE_ERROR", message);
  }
  if (thrown instanceof MoldauError && thrown.code === "METADATA_BATCH_TOO_LARGE") {
    return apiError("POLICY_VIOLATION", sentenceOf(thrown));
  }
  return undefined;
}

function sentenceOf({ message, remedy }: MoldauError): string {
  return remedy === undefined ? message : `${message}. ${remedy}`;
}
