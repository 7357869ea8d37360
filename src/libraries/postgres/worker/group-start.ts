import { logBounds } from "../../client/calls/log-positions.ts";
import { isKafkaError } from "../../client/errors/errors.ts";
import { RetryLater } from "../../client/failures/handler-errors.ts";
import { loggable } from "../../client/retries/record-retries.ts";
import type { TopicSelection } from "../../client/reading/topic-selection.ts";
import { hasWorker } from "../../client/worker/running-workers.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import { OutboxError } from "../outbox-error.ts";
import { reportable } from "../tables/database.ts";
import { ADD_PLAIN, ADD_SINCE, ADD_SUCCESSOR, GroupRows } from "./group-rows.ts";
import { problemOf, splitRemedy, type StartFacts, type StartProblem } from "./start-step.ts";
import { copyOffsets, findRival, isToStore, lookUpFormer, readersOf } from "./succession.ts";
import type { Bounds, Positions } from "./succession.ts";
import type { WorkerContext } from "./worker-context.ts";
import type { OutboxWorkerOptions } from "./worker-options.ts";

const RETRY_MS = 2_000;
/** A worker that cannot start repeats the reason after this many tries. */
const LOG_EVERY = 30;
/** A deployment that has not stopped the other group after this many tries, or five minutes, may be meant as a split. */
const RIVAL_TRIES = 300_000 / RETRY_MS;

/** The name under which a group's ids of a topic are stored, and the date of the first. */
export interface IdPlace {
  readonly group: string;
  readonly sinceMs: number;
  /** Whether the results of the option `id` are stored without the topic, so that `isNew` finds them. */
  readonly isPlain: boolean;
}

/** How a worker begins a topic. */
interface Plan {
  readonly topic: string;
  readonly facts: StartFacts;
  /** A running group that shares the ids. */
  readonly rival?: string;
  /** The name of the ids, if only `isNew` has used it so far. */
  readonly effect?: string | undefined;
  readonly takeOver?: () => Promise<void>;
}

/** Lets a group begin where the program has chosen, or where its predecessor has stopped, and knows where its ids are. */
export class GroupStart {
  /** Whether only another group that runs has kept the worker from joining. */
  isStandingBy = false;
  #rivalTries = 0;
  readonly #context: WorkerContext;
  readonly #selection: TopicSelection;
  readonly #options: OutboxWorkerOptions;
  readonly #places = new Map<string, IdPlace>();
  /** The offsets that the group takes over, by topic. The brokers refuse to store them while another worker of the group runs. */
  readonly #starts = new Map<string, readonly { partition: number; offset: number }[]>();
  /** The topics that the group may have read before it had their rows. The age of its ids says nothing about the others. */
  readonly #readBefore = new Set<string>();
  /** The option `idsOf`, once that group has proved to exist. A mistyped name must not be stored. */
  #former: string | undefined;

  constructor(context: WorkerContext, selection: TopicSelection, options: OutboxWorkerOptions) {
    this.#context = context;
    this.#selection = selection;
    this.#options = options;
  }

  /** Resolves when the worker may join its group. It keeps looking, because another instance may add the row or the offsets. */
  async wait(signal: AbortSignal): Promise<void> {
    const { logger, platform } = this.#context.kafka.cluster;
    const { group } = this.#options;
    for (let waits = 0, failures = 0; !signal.aborted;) {
      try {
        const problems = await this.#begin(signal);
        const isWaiting = problems?.some((one) => one.waits) ?? true;
        if (isWaiting) this.isStandingBy = problems === undefined;
        if (problems !== undefined && (!isWaiting || waits++ % LOG_EVERY === 0))
          for (const { message, topic, remedy } of problems)
            logger.error(message, { group, topic, remedy });
        if (!isWaiting) return;
      } catch (thrown) {
        if (thrown instanceof OutboxError || isKafkaError(thrown)) throw thrown;
        const error = loggable(reportable(thrown));
        if (!signal.aborted && failures++ % LOG_EVERY === 0)
          logger.warn("a worker waits for its database", { group, error });
      }
      await sleep(platform.clock, RETRY_MS, signal);
    }
  }

  offsetWithoutCommit(topic: string, partition: number): number | undefined {
    return this.#starts.get(topic)?.find((one) => one.partition === partition)?.offset;
  }

  /** Before the first record of a topic, it looks again for a rival, which may have started at the same time. The caller holds a connection. */
  async placeOf(topic: string, signal: AbortSignal): Promise<IdPlace> {
    const known = this.#places.get(topic);
    if (known !== undefined) return known;
    const { group } = this.#options;
    const { kafka } = this.#context;
    const rows = await this.#storeSuccession(topic);
    const rival = await findRival(kafka, { group, topic }, rows.relatives(group, topic), signal);
    if (rival !== undefined) {
      const message = "a record waits, because another group that shares its ids is running";
      const fields = { group, topic, otherGroup: rival, remedy: splitRemedy(group, rival) };
      kafka.cluster.logger.error(message, fields);
      throw new RetryLater(message);
    }
    const place = await this.#storePlace(rows, topic);
    this.#places.set(topic, place);
    return place;
  }

  /** A pattern meets its topics one by one. */
  async #storePlace(rows: GroupRows, topic: string): Promise<IdPlace> {
    const group = rows.chain(this.#options.group, topic).at(-1)!;
    const values = [group, topic, `${this.#readBefore.has(topic)}`];
    const sinceMs =
      rows.sinceMs(group, topic) ??
      Number((await this.#context.database.run<{ ms: string }>(ADD_SINCE, values))[0]?.ms);
    return { group, sinceMs, isPlain: rows.isPlain(group, topic) };
  }

  /**
   * Stores nothing while a topic waits, so that the program can still correct its options. Each step can be repeated after a crash.
   * Resolves with undefined if the worker waits only for a rival.
   */
  async #begin(
    signal: AbortSignal,
  ): Promise<(StartProblem & { readonly topic: string })[] | undefined> {
    const { database, hold, transact } = this.#context;
    const plans = await this.#plans(signal);
    const problems = plans.flatMap(({ topic, facts, rival }) => {
      const problem = rival === undefined ? problemOf(facts) : undefined;
      return problem === undefined ? [] : { ...problem, topic };
    });
    if (problems.some(({ waits }) => waits)) return problems.filter(({ waits }) => waits);
    // Outside a real transaction, a claim would commit without the record's rows.
    await hold(signal, () => transact((open) => open.complete(() => open.id())));
    const blocked = plans.find(({ rival }) => rival !== undefined);
    if (blocked?.rival !== undefined) {
      this.#logRival(blocked.topic, blocked.rival);
      return undefined;
    }
    for (const [effect, some] of Map.groupBy(plans, (plan) => plan.effect)) {
      const topics = some.map(({ topic }) => topic).join(" ");
      if (effect !== undefined) await hold(signal, () => database.run(ADD_PLAIN, [effect, topics]));
    }
    if (plans.some(({ facts }) => facts.former?.isKnown)) this.#former = this.#options.idsOf;
    for (const { takeOver } of plans) await takeOver?.();
    for (const topic of this.#selection.names ?? [])
      await hold(signal, async () => this.#storePlace(await this.#storeSuccession(topic), topic));
    return problems;
  }

  #logRival(topic: string, rival: string): void {
    const { logger } = this.#context.kafka.cluster;
    const { group } = this.#options;
    const message = "a worker waits until another group that shares its ids has stopped";
    const fields = { group, topic, otherGroup: rival };
    const tries = this.#rivalTries++;
    if (tries === 0) logger.info(message, fields);
    else if (tries % RIVAL_TRIES === 0)
      logger.error(message, { ...fields, remedy: splitRemedy(group, rival) });
  }

  async #plans(signal: AbortSignal): Promise<Plan[]> {
    const { database, firstRows, hold, kafka } = this.#context;
    const { group, id, idsOf, from } = this.#options;
    const { names } = this.#selection;
    const [earlier, rows] = await hold(
      signal,
      async () => [await firstRows(), await GroupRows.read(database)] as const,
    );
    const isAlone = (topic: string): boolean => rows.relatives(group, topic, idsOf).length === 0;
    if (names?.every((topic) => isAlone(topic) && rows.knows(group, topic)) === true) return [];
    const offsets = await kafka.admin.groupOffsets(group, { signal });
    const plans: Plan[] = [];
    for (const [topic, bounds] of await this.#bounds(signal)) {
      const own = offsets.filter((one) => one.topic === topic);
      const isAdded = offsets.length > 0 && own.length === 0 && !rows.knows(group, topic);
      const effects = earlier.ofIsNew.includes(group) ? [] : earlier.ofIsNew;
      // The ids of `isNew` name no topic, so the brokers say whose they may be.
      const more = isAdded && effects.length > 0 ? await readersOf(kafka, topic, { signal }) : [];
      const all = [...earlier.groupsOf(topic), ...more].map((one) => rows.latest(one, topic));
      const facts: StartFacts = {
        group,
        hasRecords: bounds.some(({ first, end }) => first < end),
        hasRow: rows.knows(group, topic),
        hasOffsets: own.length > 0,
        isAdded,
        from: from === undefined ? "unset" : from === "latest" ? from : "earlier",
        former: undefined,
        others: all.filter((other) => !isAdded || !hasWorker(kafka.cluster, other, topic)),
        effects,
      };
      const name = idsOf ?? group;
      // Several topics share one set of ids only if the program has named it, because an order's number may occur in each.
      const mayBePlain = id !== undefined && (idsOf !== undefined || names?.length === 1);
      const isSwitch = mayBePlain && earlier.ofIsNew.includes(name) && !rows.knows(name, topic);
      const plan = { topic, facts, effect: isSwitch ? name : undefined };
      const whole = isAlone(topic)
        ? plan
        : await this.#amongRelatives(rows, plan, { bounds, own }, signal);
      const hasOffsets = own.length > 0 || whole.facts.former?.hasOffsets === true;
      // The offsets of a group that has used `isNew` may have expired.
      if (hasOffsets || (offsets.length === 0 && earlier.ofIsNew.includes(name)))
        this.#readBefore.add(topic);
      plans.push(whole);
    }
    if (names !== undefined) return plans;
    // A running worker takes each new topic that matches its pattern, so a restarted one does too.
    const isSettled = ({ facts, rival }: Plan): boolean =>
      rival !== undefined || facts.hasRow || facts.hasOffsets || facts.former?.hasOffsets === true;
    return plans.some(isSettled) ? plans.filter(isSettled) : plans;
  }

  /** Reads the offsets of the other groups only after they have stopped. */
  async #amongRelatives(
    rows: GroupRows,
    plan: Plan,
    { bounds, own }: Positions,
    signal: AbortSignal,
  ): Promise<Plan> {
    const { hold, kafka } = this.#context;
    const { topic, facts } = plan;
    const { group, idsOf = rows.chain(group, topic)[1] } = this.#options;
    const isNew = idsOf !== undefined && isToStore(rows, { group, topic, former: idsOf });
    const relatives = rows.relatives(group, topic, idsOf);
    const rival = await findRival(kafka, { group, topic }, relatives, signal);
    if (rival !== undefined) return { ...plan, rival };
    const { offsets, ...former } = await lookUpFormer(kafka, rows, { topic, relatives }, signal);
    const takeOver = async (): Promise<void> => {
      if (!former.isKnown) return;
      await hold(signal, () => this.#storeSuccession(topic));
      if (isNew && !former.hasOffsets && rows.ofIsNew.includes(former.group)) this.#warnUnlessId();
      if (!former.hasOffsets && facts.hasRecords) return;
      this.#starts.set(topic, await copyOffsets(kafka, group, { bounds, own, offsets }, signal));
    };
    return { ...plan, facts: idsOf === undefined ? facts : { ...facts, former }, takeOver };
  }

  #warnUnlessId(): void {
    const { group, idsOf, id } = this.#options;
    if (id !== undefined) return;
    this.#context.kafka.cluster.logger.warn(
      "a worker without the option id does not recognize the strings that isNew has stored",
      {
        group,
        idsOf,
        remedy: "If isNew got a string and not the record, return that string from the option id.",
      },
    );
  }

  /** Reads the rows again after a change, because another group may have been faster. */
  async #storeSuccession(topic: string): Promise<GroupRows> {
    const { database } = this.#context;
    const rows = await GroupRows.read(database);
    if (this.#former === undefined) return rows;
    const succession = { group: this.#options.group, topic, former: this.#former };
    if (!isToStore(rows, succession)) return rows;
    await database.run(ADD_SUCCESSOR, [succession.group, topic, succession.former]);
    const changed = await GroupRows.read(database);
    if (!isToStore(changed, succession)) return changed;
    const message = `the group ${this.#former} has had a successor whose rows are deleted`;
    const remedy = "Remove the option idsOf, or delete that group's permanent rows too.";
    throw new OutboxError("NAME_CONFLICT", message, { remedy });
  }

  /** The partitions of each topic. A named topic that does not exist yet has none. */
  async #bounds(signal: AbortSignal): Promise<Map<string, readonly Bounds[]>> {
    const { cluster } = this.#context.kafka;
    const selection = this.#selection;
    const topics = await cluster.metadataOf(selection.names ?? null, { signal });
    const partitions = topics.flatMap(({ name: topic, isInternal, partitions: all }) =>
      topic === null || !selection.includes(topic, isInternal)
        ? []
        : all.map(({ partitionIndex: partition }) => ({ topic, partition })),
    );
    const bounds = await logBounds(cluster, partitions, { signal });
    return new Map<string, readonly Bounds[]>([
      ...(selection.names ?? []).map((name) => [name, []] as const),
      ...Map.groupBy(bounds, ({ topic }) => topic),
    ]);
  }
}
