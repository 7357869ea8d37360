/** Judges a timeline by what the manual promises while a fault lasts. */
import { LAG_AGE_MS, type ResumeBounds } from "../../liveness/bounds.fixture.ts";
import { INSTANCES, type InstanceName } from "./network.fixture.ts";
import { ACCOUNTS, PARTITIONS, PARTS, type Part } from "./shop.fixture.ts";
import type { Job, Timeline } from "./timeline.fixture.ts";

/** A part that has resumed finishes each record within this time. */
export const PROMPT_MS = 15_000;
/** A part has resumed if it has finished a record of this age, and no older one waits. */
const FRESH_MS = 4_000;
/** A record that no longer counts as lag still needs a commit, before kcat can see its result. */
const COMMIT_MS = 3_000;
/** `outbox.status()` rejects after 15 seconds, and its timer may fire a little late. */
const OUTBOX_STATUS_MS = 17_000;
const OUTBOX_CONNECTIONS_MAX = 2;
const VICTIM: InstanceName = "a";
const BLAMES_A_TIMEOUT = /(raise|increase|longer|larger|too long for) (the |its )?[\w.]*timeout/i;

export interface Promises {
  readonly bounds: ResumeBounds;
  /** The bound of the relay, if it has a row of its own. */
  readonly relayMs?: number;
  /** These parts wait until the fault ends, in all partitions or only in those of the struck instance. They then resume within `thenMs`. */
  readonly waits?: {
    readonly parts: readonly Part[];
    readonly onlyOfVictim: boolean;
    readonly thenMs: number;
  };
  /** The struck instance cannot take orders. */
  readonly stopsOrders?: true;
  /** The struck instance does not run. */
  readonly freezes?: true;
  /** The struck instance loses its partitions, and cannot join its groups again. */
  readonly expels?: true;
  /** The stream program of the struck instance may drop payments, if it counts them and warns. */
  readonly dropsPayments?: true;
}

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
const isOpenAt = ({ result }: Job, atMs: number): boolean => (result?.atMs ?? Infinity) > atMs;

export class Rules {
  readonly #timeline: Timeline;
  readonly #promises: Promises;
  readonly #beganMs: number;
  #endedMs = Infinity;

  constructor(timeline: Timeline, promises: Promises, beganMs: number) {
    this.#timeline = timeline;
    this.#promises = promises;
    this.#beganMs = beganMs;
  }

  faultEnds(atMs: number): void {
    this.#endedMs = atMs;
  }

  /** Whether each part works in each partition, unless it may wait for the end of the fault. */
  hasResumed(nowMs: number): boolean {
    return this.#lanes().every(({ part, partition, jobs }) => {
      if (nowMs < this.#endedMs && this.#waits(part, partition)) return true;
      const oldMs = nowMs - FRESH_MS;
      return (
        jobs.some(({ beganMs, result }) => result && beganMs > Math.max(oldMs, this.#beganMs)) &&
        jobs.every(({ beganMs, result }) => result || beganMs > oldMs)
      );
    });
  }

  /** Whether each input has its result, or was counted as dropped. */
  isDrained(): boolean {
    const open = PARTS.flatMap((part) => this.#timeline.jobsOf(part)).filter(
      ({ result }) => !result,
    );
    return open.length === this.dropped();
  }

  /** How many payments the instances have counted as dropped. */
  dropped(): number {
    const samples = this.#timeline.reportsOf("sample");
    const counts = INSTANCES.map(
      (name) => samples.findLast(({ instance }) => instance === name)?.dropped ?? 0,
    );
    return counts.reduce((sum, count) => sum + count);
  }

  /** The longest delay of a record in seconds, as a cell of the printed table. */
  longestDelay(part: Part, nowMs: number): string {
    const delays = this.#lanes()
      .filter((lane) => lane.part === part)
      .flatMap(({ jobs }) => jobs.map(({ beganMs, result }) => (result?.atMs ?? nowMs) - beganMs));
    const longest = Math.round(delays.reduce((most, delay) => Math.max(most, delay), 0) / 1_000);
    if (part === "stream" && this.dropped() > 0) return `${longest}, ${this.dropped()} dropped`;
    return this.#promises.waits?.parts.includes(part) ? `${longest}, may wait` : `${longest}`;
  }

  /** One sentence for each broken promise. */
  violations(nowMs: number): string[] {
    return [
      ...this.#lateRecords(nowMs),
      ...INSTANCES.flatMap((instance) => [
        ...this.#wrongLags(instance),
        ...this.#wrongOutboxStatus(instance, nowMs),
        ...this.#outdatedAnswers(instance),
        ...this.#harmToService(instance, nowMs),
      ]),
      ...this.#wrongMessages(),
    ];
  }

  /** The jobs of each part and partition, without the partitions that may drop their records. */
  #lanes(): { part: Part; partition: number; jobs: Job[] }[] {
    return PARTS.flatMap((part) =>
      PARTITIONS.filter(
        (partition) =>
          !(this.#promises.dropsPayments && part === "stream" && this.#isOfVictim(part, partition)),
      ).map((partition) => ({ part, partition, jobs: this.#timeline.jobsOf(part, partition) })),
    );
  }

  #isOfVictim(part: Part, partition: number): boolean {
    return this.#timeline.ownerOf(part, partition, this.#beganMs) === VICTIM;
  }

  #waits(part: Part, partition: number): boolean {
    const { waits } = this.#promises;
    if (waits?.parts.includes(part) !== true) return false;
    return !waits.onlyOfVictim || this.#isOfVictim(part, partition);
  }

  #when(atMs: number): string {
    const place = atMs < this.#endedMs ? "while the fault lasted" : "after the fault had ended";
    return `at ${seconds(atMs - this.#beganMs)} (${place})`;
  }

  /** The end of a fault disturbs the service as its beginning does, so the same bound counts from there. */
  #deadlineOf(part: Part, { partition, beganMs }: Job): number {
    const { bounds, waits, relayMs = bounds.transactionalMs } = this.#promises;
    const boundMs =
      part === "relay" ? relayMs : bounds[part === "worker" ? "plainMs" : "transactionalMs"];
    const after = (eventMs: number): number => Math.max(eventMs + boundMs, beganMs + PROMPT_MS);
    if (waits !== undefined && this.#waits(part, partition))
      return Math.max(this.#endedMs + waits.thenMs, beganMs + PROMPT_MS);
    const deadlineMs =
      after(this.#beganMs) < this.#endedMs ? after(this.#beganMs) : after(this.#endedMs);
    return Math.min(deadlineMs, beganMs + boundMs);
  }

  #lateRecords(nowMs: number): string[] {
    return this.#lanes().flatMap(({ part, partition, jobs }) => {
      const late = jobs.find((job) => (job.result?.atMs ?? nowMs) > this.#deadlineOf(part, job));
      if (late === undefined) return [];
      const done =
        late.result === undefined ? "never finished" : `finished ${this.#when(late.result.atMs)}`;
      const due = seconds(this.#deadlineOf(part, late) - this.#beganMs);
      return `${part}: record ${late.id} of partition ${partition} came ${this.#when(late.beganMs)}, was due at ${due}, and ${done}`;
    });
  }

  #wrongLags(instance: InstanceName): string[] {
    const samples = this.#timeline.reportsOf("sample").filter((one) => one.instance === instance);
    return PARTS.flatMap((part) => {
      const lanes = this.#lanes().filter((lane) => lane.part === part);
      for (const { atMs } of samples.filter(({ lags }) => lags[part] === 0)) {
        const claim = `${part}: ${instance} reported a lag of 0 ${this.#when(atMs)}`;
        const own = lanes.filter(
          ({ partition }) => this.#timeline.ownerOf(part, partition, atMs) === instance,
        );
        const old = own
          .flatMap(({ jobs }) => jobs)
          .find((job) => job.beganMs < atMs - LAG_AGE_MS && isOpenAt(job, atMs + COMMIT_MS));
        if (old !== undefined)
          return `${claim}, but its record ${old.id} had waited for ${seconds(atMs - old.beganMs)}`;
        const isExpelled = this.#promises.expels && instance === VICTIM && own.length === 0;
        if (isExpelled && atMs > this.#beganMs + LAG_AGE_MS && atMs < this.#endedMs)
          return `${claim}, but it had lost its coordinator and its partitions`;
      }
      return [];
    });
  }

  #wrongOutboxStatus(instance: InstanceName, nowMs: number): string[] {
    const isOwn = (report: { instance: InstanceName }): boolean => report.instance === instance;
    const answers = this.#timeline.reportsOf("outbox answered").filter(isOwn);
    const events = this.#timeline.jobsOf("relay");
    for (const [at, { atMs }] of this.#timeline.reportsOf("outbox asked").filter(isOwn).entries()) {
      const answer = answers[at];
      const tookMs = (answer?.atMs ?? nowMs) - atMs;
      if (tookMs > OUTBOX_STATUS_MS && !(this.#promises.freezes && instance === VICTIM))
        return [
          `outbox.status() of ${instance} was called ${this.#when(atMs)}, and took ${seconds(tookMs)}`,
        ];
      const ageMs =
        atMs - (events.find((job) => isOpenAt(job, answer?.atMs ?? nowMs))?.beganMs ?? atMs);
      if (ageMs > (answer?.oldestAgeMs ?? Infinity) + LAG_AGE_MS)
        return [
          `outbox.status() of ${instance} had oldestAgeMs ${answer?.oldestAgeMs} ${this.#when(atMs)}, but an event had waited for ${seconds(ageMs)}`,
        ];
    }
    return [];
  }

  #outdatedAnswers(instance: InstanceName): string[] {
    const lanes = PARTITIONS.map((partition) => this.#timeline.jobsOf("stream", partition));
    for (const query of this.#timeline.reportsOf("query")) {
      if (query.instance !== instance || query.error !== undefined) continue;
      const jobs = lanes[ACCOUNTS.findIndex((account) => account === query.account)];
      const known = jobs?.findLast((job) => !isOpenAt(job, query.askedMs - LAG_AGE_MS));
      if (Number(known?.id ?? 0) > (query.newest?.value.last ?? 0))
        return [`a query of ${instance} ${this.#when(query.askedMs)} lacked payment ${known?.id}`];
    }
    return [];
  }

  #harmToService(instance: InstanceName, nowMs: number): string[] {
    const samples = this.#timeline.reportsOf("sample").filter((one) => one.instance === instance);
    const greedy = samples.find(
      ({ outboxConnections }) => outboxConnections > OUTBOX_CONNECTIONS_MAX,
    );
    const crowd = this.#timeline.statements.find(
      (one) => one.instance === instance && one.count > OUTBOX_CONNECTIONS_MAX,
    );
    const full = samples.find(({ freeConnections }) => freeConnections === 0);
    const untilMs = Math.min(nowMs, this.#endedMs);
    const commits = this.#timeline.orders
      .filter(
        (order) =>
          order.instance === instance && order.atMs > this.#beganMs && order.atMs < untilMs,
      )
      .map(({ atMs }) => atMs);
    const pauseMs = [this.#beganMs, ...commits].find(
      (atMs, at) => (commits[at] ?? untilMs) - atMs > PROMPT_MS,
    );
    const mayPause = this.#promises.stopsOrders && instance === VICTIM;
    return [
      greedy &&
        `the outbox of ${instance} held ${greedy.outboxConnections} connections ${this.#when(greedy.atMs)}`,
      crowd &&
        `the database ran ${crowd.count} statements of the outbox of ${instance} ${this.#when(crowd.atMs)}`,
      full && `the pool of ${instance} had no connection left ${this.#when(full.atMs)}`,
      pauseMs !== undefined &&
        !mayPause &&
        `${instance} stopped taking orders ${this.#when(pauseMs)}`,
    ].filter((text) => typeof text === "string");
  }

  #wrongMessages(): string[] {
    const logged = this.#timeline.reportsOf("log");
    const blames = logged.filter(({ text }) => BLAMES_A_TIMEOUT.test(text));
    const ends = this.#timeline.reportsOf("ended");
    const hasWarned = logged.some(
      ({ level, text }) => level === "warn" && text.includes("dropped"),
    );
    return [
      ...PARTS.flatMap((name) => blames.find(({ part }) => part === name) ?? []).map(
        ({ part, instance, atMs, text }) =>
          `${part}: ${instance} blamed a timeout ${this.#when(atMs)}: ${text}`,
      ),
      ...ends.map(
        ({ part, instance, atMs, reason }) =>
          `${part}: it ended on ${instance} ${this.#when(atMs)}: ${reason}`,
      ),
      ...(this.dropped() > 0 && !hasWarned
        ? ["stream: it dropped payments without a warning"]
        : []),
    ];
  }
}
