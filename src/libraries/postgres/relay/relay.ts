import { isKafkaError } from "../../client/errors/errors.ts";
import type { Kafka } from "../../client/kafka.ts";
import type { Clock, Timer } from "../../../common/platform/clock.ts";
import { sleep, yieldToEventLoop } from "../../../common/platform/waiting.ts";
import { OutboxError } from "../outbox-error.ts";
import type { OutboxSettings } from "../outbox-options.ts";
import type { PoolShare } from "../tables/pool-share.ts";
import { BatchSender, NO_BATCH } from "./batch-sender.ts";
import { BATCH_EVENTS_MAX, isFull } from "./batch.ts";
import { createMissingTopics } from "./create-topics.ts";
import { HeldTopics } from "./held-topics.ts";
import { idlePause } from "./idle-pause.ts";
import { Lease, type TakenLease } from "./lease.ts";
import type { LocalCommits } from "./local-commits.ts";
import { PollPause } from "./poll-pause.ts";
import { RelayProblems } from "./relay-problems.ts";

/** How often the lease is tried or renewed, and due events are moved. */
const LEASE_EVERY_MS = 1_000;
/** After an error the other instances get the first try, because they may reach the brokers. */
const RETRY_MS = 1_500;
const DELETE_IDS_EVERY_MS = 60_000;
/** How long a stop waits for the running batch and the database. */
const STOP_MS = 5_000;

/** Moves events from the database to their topics. Each attempt begins with the same recovery, and any error ends it. */
export class Relay {
  readonly #kafka: Kafka;
  readonly #clock: Clock;
  readonly #settings: OutboxSettings;
  readonly #stop: AbortSignal;
  readonly #abandon = new AbortController();
  readonly #lease: Lease;
  readonly #held: HeldTopics;
  readonly #problems: RelayProblems;
  readonly #pause: PollPause;
  readonly #commits: LocalCommits;
  #deleteIdsAtMs = -Infinity;

  constructor(
    kafka: Kafka,
    { share, commits }: { readonly share: PoolShare; readonly commits: LocalCommits },
    settings: OutboxSettings,
    stop: AbortSignal,
  ) {
    this.#commits = commits;
    this.#kafka = kafka;
    this.#clock = kafka.cluster.platform.clock;
    this.#settings = settings;
    this.#stop = stop;
    this.#lease = new Lease(kafka.cluster, share, settings, this.#abandon.signal);
    this.#held = new HeldTopics(this.#clock);
    this.#problems = new RelayProblems(kafka.cluster, settings);
    this.#pause = new PollPause(settings.pollEveryMs, (tookMs) => this.#problems.slowPolls(tookMs));
  }

  async run(): Promise<void> {
    let timer: Timer | undefined;
    const limitStop = (): void =>
      void (timer = this.#clock.setTimer(STOP_MS, () => this.#abandon.abort()));
    this.#stop.addEventListener("abort", limitStop);
    try {
      await this.#repeatAttempts();
    } finally {
      await this.#lease.release(this.#problems.lastError);
      this.#lease.close();
      this.#stop.removeEventListener("abort", limitStop);
      timer?.cancel();
      this.#clock.virtual?.wake();
    }
  }

  async #repeatAttempts(): Promise<void> {
    while (!this.#stop.aborted) {
      try {
        const taken = await this.#lease.take();
        if (taken === undefined) await idlePause(this.#clock, LEASE_EVERY_MS, this.#stop);
        else await this.#attempt(taken);
      } catch (error) {
        if (error instanceof OutboxError) {
          this.#problems.stopped(error);
          throw error;
        }
        if (this.#stop.aborted || (isKafkaError(error) && error.code === "CLOSED")) return;
        this.#problems.failed(error);
        await this.#lease.release(this.#problems.lastError);
        this.#clock.virtual?.wake();
        await sleep(this.#clock, RETRY_MS, this.#stop);
      }
    }
  }

  /** The lease is kept in a loop of its own. Otherwise the relays would fence each other for ever once a batch takes longer than it. */
  async #attempt(taken: TakenLease): Promise<void> {
    const over = new AbortController();
    const end = (): void => over.abort();
    if (this.#stop.aborted) return;
    this.#stop.addEventListener("abort", end);
    this.#problems.inherit(taken.error);
    const loops = [this.#keepLease(over.signal), this.#recoverAndSend(taken, over.signal)];
    try {
      await Promise.race(loops);
    } finally {
      end();
      this.#stop.removeEventListener("abort", end);
      await Promise.allSettled(loops);
    }
  }

  async #keepLease(over: AbortSignal): Promise<void> {
    while (!over.aborted) {
      const renewed = await this.#lease.renew(this.#problems.lastError);
      if (renewed === undefined) return;
      const moved = renewed.hasDueEvents ? await this.#lease.moveDueEvents() : 0;
      if (moved > 0) this.#clock.virtual?.wake();
      // On a virtual clock, the next due time is needed at once, because the pause ends at it.
      let hasMore = moved >= (this.#clock.virtual === undefined ? BATCH_EVENTS_MAX : 1);
      if (this.#clock.monotonicMs() >= this.#deleteIdsAtMs) {
        if (await this.#lease.deleteIds(this.#settings.keepIdsMs)) hasMore = true;
        else this.#deleteIdsAtMs = this.#clock.monotonicMs() + DELETE_IDS_EVERY_MS;
      }
      if (hasMore) await yieldToEventLoop(this.#clock);
      else await idlePause(this.#clock, LEASE_EVERY_MS, over, renewed.nextDueAtMs);
    }
  }

  async #recoverAndSend(taken: TakenLease, over: AbortSignal): Promise<void> {
    await createMissingTopics(this.#kafka, this.#settings, over);
    const sender = new BatchSender(this.#kafka, this.#settings, taken);
    try {
      const sentId = await sender.recover(over);
      // The note of an idle outbox expires, which does no harm.
      const hasExpired = sentId === NO_BATCH && taken.stored === null;
      if (!hasExpired && sentId !== taken.stored && sentId !== taken.sent) {
        // If the lease is lost, the next relay has sent that batch.
        if ((await this.#lease.renew(this.#problems.lastError)) === undefined) return;
        this.#problems.disagreed();
      }
      await this.#sendBatches(sender, sentId, over);
    } finally {
      await sender.close();
    }
  }

  async #sendBatches(sender: BatchSender, recoveredId: string, over: AbortSignal): Promise<void> {
    let sentId = recoveredId;
    while (!over.aborted) {
      const choice = this.#held.choose();
      const commitCount = this.#commits.count;
      const beganMs = this.#clock.monotonicMs();
      const batch = await this.#lease.nextBatch(sentId, choice);
      const polledMs = this.#clock.monotonicMs();
      const [first] = batch.events;
      const failure = first && (await sender.send(batch, this.#abandon.signal));
      if (failure === "again") return;
      if (first !== undefined && failure !== undefined) {
        if (choice.eventsMax > 1) return this.#held.suspect(failure.topic);
        this.#problems.held(first, failure.error);
        return this.#held.failedAlone(failure.topic, this.#clock.monotonicMs() - polledMs);
      }
      if (first !== undefined) {
        sentId = batch.id;
        this.#clock.virtual?.wake();
      }
      const hasMore = isFull(batch, choice);
      this.#problems.solved(choice.onlyTopic);
      if (choice.onlyTopic !== undefined) this.#held.succeeded(choice.onlyTopic, hasMore);
      else if (!hasMore) {
        const poll = { tookMs: polledMs - beganMs, events: batch.events.length, atMs: polledMs };
        await this.#commits.pause(this.#pause.after(poll), commitCount, over);
      }
    }
    // The last batch is deleted now, because its note may expire before the next start.
    await this.#lease.nextBatch(sentId, { eventsMax: 0 });
  }
}
