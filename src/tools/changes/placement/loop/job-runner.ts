import { MoldauError } from "../../../../common/core/errors.ts";
import { sleep } from "../../../../common/platform/waiting.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { AuthorizationError, KafkaError } from "../../../../libraries/client/errors/errors.ts";
import type { QuorumDescription } from "../../../../libraries/client/calls/quorum.ts";
import { MoveThrottles } from "../throttles/move-throttles.ts";
import { decideJob } from "./decide-job.ts";
import { copiesOf, waitReason, type Copy } from "./job-progress.ts";
import {
  incomplete,
  isNotReady,
  type Job,
  type JobPlan,
  type NodeStep,
  type PartitionStep,
} from "./job.ts";
import { brokerOf, haveSameTargets, type Observation } from "./observation.ts";
import { isTransientFailure, Observer } from "./observer.ts";
import { StepLedger, type StepResult } from "./step-ledger.ts";
import { forgetController, takeNodeStep, takePartitionSteps, transfersOf } from "./take-steps.ts";
import { hasFetchedSince, isFetching, voterOf } from "./voter-steps.ts";

/** The pause between two observations. A broker applies the metadata that it has fetched within this time. */
const PAUSE_MS_MIN = 500;
/** The pause grows with the length of a wait, which limits the load on the cluster. */
const PAUSE_SHARE = 0.1;
const PAUSE_MS_MAX = 5000;
/** How long a job that has begun waits for a cluster that does not answer. */
const OUTAGE_MS_MAX = 300_000;
/** How often a job sends requests, beyond its first plan, before it concludes that something undoes its work. */
const EXTRA_ROUNDS_MAX = 20;

export interface JobOptions {
  readonly bytesPerSecond?: number | undefined;
  /** Whether to wait for the end of the moves. */
  readonly waits: boolean;
  readonly onWait?: (reason: string, copies: readonly Copy[]) => void;
  readonly onNote?: (note: string) => void;
}

export interface PlannedJob {
  readonly observed: Observation;
  readonly plan: JobPlan;
}

export interface JobResult {
  /** `started` means that the job was not to wait. `failed` means that some steps have errors. */
  readonly end: "reached" | "started" | "failed" | MoldauError;
  readonly steps: readonly StepResult[];
  readonly observed: Observation;
}

type End = JobResult["end"];

/**
 * The loop of all commands that move replicas or change nodes: observe, plan, act, and observe again. Each plan
 * follows from the cluster's state alone, so a job can be interrupted and repeated at any moment.
 */
export class JobRunner {
  readonly #cluster: Cluster;
  #job: Job;
  readonly #options: JobOptions;
  readonly #observer: Observer;
  readonly #throttles: MoveThrottles;
  readonly #ledger = new StepLedger();
  readonly #uncordonable = new Set<number>();
  /** The last observation since the last request. */
  #previous: Observation | undefined;
  /** Whether the last plan had neither moves nor waits. */
  #wasSettled = false;
  /** The brokers that answered when the throttles of the running moves were last checked. */
  #throttledBrokers = "";
  /** The quorum when the leaving node was first seen without any role. */
  #departureQuorum: QuorumDescription | undefined;
  #roundsLeft = EXTRA_ROUNDS_MAX;
  #actedMs = 0;

  constructor(
    cluster: Cluster,
    job: Job,
    options: JobOptions,
    throttles = new MoveThrottles(cluster),
  ) {
    this.#cluster = cluster;
    this.#job = job;
    this.#options = options;
    this.#observer = new Observer(cluster);
    this.#throttles = throttles;
  }

  /** Returns the first plan, or throws its refusal. Changes nothing. */
  async plan(): Promise<PlannedJob> {
    const deadline = this.#cluster.deadline();
    for (;;) {
      const observed = await this.#observer.observe();
      try {
        return { observed, plan: decideJob(observed, this.#job) };
      } catch (thrown) {
        if (!isNotReady(thrown) || deadline.remainingMs() === 0) throw thrown;
        this.#options.onWait?.(thrown.message, []);
        await deadline.wait(PAUSE_MS_MIN);
      }
    }
  }

  async run({ observed, plan }: PlannedJob): Promise<JobResult> {
    const { clock } = this.#cluster.platform;
    this.#previous = observed;
    this.#throttles.watch(observed);
    this.#wasSettled = isSettled(plan);
    this.#roundsLeft += plan.first.length + plan.last.length;
    this.#actedMs = clock.monotonicMs();
    let latest = observed;
    let failingSinceMs: number | undefined;
    let end: End | undefined;
    while (end === undefined) {
      if (this.#previous !== undefined || failingSinceMs !== undefined) await this.#pause();
      try {
        latest = await this.#observer.observe();
        this.#throttles.watch(latest);
        const previous = this.#previous;
        this.#previous = latest;
        if (previous === undefined) continue;
        if (haveSameTargets(previous, latest)) end = await this.#advance(latest);
        else this.#report(latest, "another client is changing the replicas");
        failingSinceMs = undefined;
      } catch (thrown) {
        if (!(thrown instanceof MoldauError)) throw thrown;
        failingSinceMs ??= clock.monotonicMs();
        if (clock.monotonicMs() - failingSinceMs >= this.#patienceMs(thrown)) end = thrown;
        else this.#report(latest, thrown.message);
      }
    }
    if (end instanceof MoldauError) await this.#releaseAfterError();
    return { end, steps: this.#ledger.results, observed: latest };
  }

  #patienceMs(error: MoldauError): number {
    if (isTransientFailure(error) && this.#options.waits) return OUTAGE_MS_MAX;
    return isTransientFailure(error) || isNotReady(error) ? this.#cluster.requestTimeoutMs : 0;
  }

  #pause(): Promise<void> {
    const { clock } = this.#cluster.platform;
    const pauseMs = Math.round((clock.monotonicMs() - this.#actedMs) * PAUSE_SHARE);
    return sleep(clock, Math.min(PAUSE_MS_MAX, Math.max(PAUSE_MS_MIN, pauseMs)));
  }

  /** Takes the next step that an observation allows. */
  async #advance(observed: Observation): Promise<End | undefined> {
    const wasSettled = this.#wasSettled;
    this.#wasSettled = false;
    this.#ledger.update(observed);
    const { running, hasFailures } = this.#ledger;
    if (running.length > 0) {
      // Another command may have removed the throttles before the moves began, or a broker may have come back.
      const answering = observed.brokers
        .filter(({ isAnswering }) => isAnswering)
        .map(({ id }) => id)
        .join();
      if (answering !== this.#throttledBrokers) await this.#hold(observed, running);
      this.#throttledBrokers = answering;
      return this.#wait(observed, waitReason(observed, running));
    }
    // Planning again would restart the moves that the operator has cancelled.
    if (hasFailures) return this.#finish(observed, "failed");
    const plan = decideJob(observed, withoutDeletedTopics(observed, this.#job));
    this.#job = withEndpoints(this.#job, plan);
    const first = plan.first.find(
      ({ kind, id }) => kind !== "cordon" || !this.#uncordonable.has(id),
    );
    if (first !== undefined) return this.#changeNode(observed, first);
    if (plan.requests.length + plan.running.length > 0) return this.#startMoves(observed, plan);
    const [reason] = plan.waits;
    if (reason !== undefined) return this.#wait(observed, reason);
    // The last steps and the report allow erasing a disk, so they need two observations in a row.
    this.#wasSettled = true;
    if (!wasSettled) return undefined;
    const [last] = plan.last;
    // For `broker remove --no-wait` and in the console, unregistering is a decision of its own.
    if (last !== undefined && this.#job.kind === "remove" && !this.#options.waits) return "started";
    if (last?.kind === "unregister") {
      // A repeated command would not find the broker any more, so the throttles go first.
      await this.#release({
        ...observed,
        brokers: observed.brokers.filter(({ id }) => id !== last.id),
      });
    }
    // A leader that loses its vote may not find its successor, and then cannot change its own settings.
    if (last?.kind === "remove-voter") await this.#release(observed);
    if (last !== undefined) return this.#changeNode(observed, last);
    for (const note of plan.notes) this.#options.onNote?.(note);
    return (await this.#confirmDeparture(observed)) ? this.#finish(observed, "reached") : undefined;
  }

  /** Unregisters a controller that has stopped. Returns false while it is unknown whether it still runs. */
  async #confirmDeparture(observed: Observation): Promise<boolean> {
    const { quorum } = observed;
    const id = this.#job.kind === "nodes" ? this.#job.leaving : undefined;
    if (id === undefined || quorum === null) return true;
    if (voterOf(quorum, id) !== undefined || brokerOf(observed, id) !== undefined) return true;
    if (!isFetching(quorum, id)) {
      await forgetController(this.#cluster, id);
      return true;
    }
    if (this.#departureQuorum?.leaderEpoch !== quorum.leaderEpoch) this.#departureQuorum = quorum;
    return hasFetchedSince(this.#departureQuorum, quorum, id);
  }

  #wait(observed: Observation, reason: string): End | undefined {
    this.#report(observed, reason);
    return this.#options.waits ? undefined : "started";
  }

  #report(observed: Observation, reason: string): void {
    this.#options.onWait?.(reason, copiesOf(observed, this.#job, this.#ledger.results));
  }

  #beginRound(): void {
    if (this.#roundsLeft-- === 0)
      throw incomplete(
        "the goal is not reached, because the cluster keeps changing or refusing the requests",
      );
    this.#previous = undefined;
    this.#throttledBrokers = "";
    this.#actedMs = this.#cluster.platform.clock.monotonicMs();
  }

  async #changeNode(observed: Observation, step: NodeStep): Promise<undefined> {
    this.#beginRound();
    this.#ledger.add(observed, step);
    try {
      await takeNodeStep(this.#cluster, step);
    } catch (thrown) {
      const isRefused =
        thrown instanceof KafkaError &&
        thrown.errorCode !== undefined &&
        !isTransientFailure(thrown);
      if (step.kind !== "cordon" || !isRefused) throw thrown;
      this.#uncordonable.add(step.id);
      this.#options.onNote?.(`Broker ${step.id} cannot be cordoned: ${thrown.message}`);
    }
  }

  async #startMoves(observed: Observation, plan: JobPlan): Promise<undefined> {
    const { requests, running } = plan;
    // A later plan can have consequences that the first one had not, such as for a new topic.
    for (const note of plan.notes) this.#options.onNote?.(note);
    this.#beginRound();
    await this.#hold(observed, [...running, ...requests]);
    const errors = await takePartitionSteps(this.#cluster, observed, requests);
    for (const step of [...running, ...requests]) {
      const error = errors.get(step);
      if (isTransientFailure(error)) this.#report(observed, error.message);
      else this.#ledger.add(observed, step, error);
    }
  }

  async #hold(observed: Observation, steps: readonly PartitionStep[]): Promise<void> {
    const { bytesPerSecond, onNote } = this.#options;
    if (bytesPerSecond === undefined) return;
    const notes = await this.#throttles.hold(
      observed,
      transfersOf(observed, steps),
      bytesPerSecond,
    );
    for (const note of notes) onNote?.(note);
  }

  async #finish(observed: Observation, end: End): Promise<End> {
    await this.#release(observed);
    return end;
  }

  async #release(observed: Observation): Promise<void> {
    try {
      await this.#throttles.release(observed);
    } catch (thrown) {
      if (!(thrown instanceof AuthorizationError)) throw thrown;
      this.#options.onNote?.(`A throttle is left: ${thrown.message}`);
    }
  }

  async #releaseAfterError(): Promise<void> {
    try {
      await this.#throttles.release(await this.#observer.observe());
    } catch (thrown) {
      if (!(thrown instanceof MoldauError)) throw thrown;
      this.#options.onNote?.("A throttle may be left; see moldau cluster moves.");
    }
  }
}

/** The address of a node that is only a controller is removed with the vote of its lost disk. */
function withEndpoints(job: Job, { first }: JobPlan): Job {
  const [voter] = first.flatMap((step) => (step.kind === "add-voter" ? step.voter : []));
  if (job.kind !== "nodes" || job.joining === undefined || voter === undefined) return job;
  return { ...job, joining: { ...job.joining, knownEndpoints: voter.endpoints } };
}

/** A topic that is deleted during a job must not hold up the others. */
function withoutDeletedTopics({ topicIds }: Observation, job: Job): Job {
  if (!("topics" in job)) return job;
  const topics = job.topics.filter((topic) => topicIds.has(topic));
  if (topics.length > 0 || job.topics.length === 0) return { ...job, topics };
  throw incomplete("all topics of this move have been deleted");
}

function isSettled({ requests, running, waits }: JobPlan): boolean {
  return requests.length + running.length + waits.length === 0;
}
