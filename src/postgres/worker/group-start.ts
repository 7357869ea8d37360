import { logBounds } from "../../client/admin/log-positions.ts";
import { isKafkaError } from "../../client/errors.ts";
import { loggable } from "../../client/failures/record-retries.ts";
import type { TopicSelection } from "../../client/reading/topic-selection.ts";
import { sleep } from "../../platform/waiting.ts";
import { OutboxError } from "../outbox-error.ts";
import { reportable } from "../tables/database.ts";
import { addSince, addSuccessor, GroupRows } from "./group-rows.ts";
import { problemOf, type StartFacts, type StartProblem } from "./start-step.ts";
import {
  copyOffsets,
  isToStore,
  lookUpFormer,
  type Bounds,
  type Succession,
} from "./succession.ts";
import type { WorkerContext } from "./worker-context.ts";
import type { OutboxWorkerOptions } from "./worker-options.ts";

const RETRY_MS = 2_000;
/** A worker that cannot start repeats the reason after this many tries. */
const LOG_EVERY = 30;
const HAS_MEMBERS: StartProblem = {
  waits: true,
  message:
    "a group waits, because it cannot take over the offsets of its predecessor while it has members",
  remedy: "Stop all its instances and other workers once.",
};

/** The name under which a group's ids of a topic are stored, and the date of the first. */
export interface IdPlace {
  readonly group: string;
  readonly sinceMs: number;
}

/** How a worker begins a topic. */
interface Plan {
  readonly topic: string;
  readonly facts: StartFacts;
  readonly takeOver?: () => Promise<StartProblem | undefined>;
}

/** Lets a group begin where the program has chosen, or where its predecessor has stopped, and knows where its ids are. */
export class GroupStart {
  readonly #context: WorkerContext;
  readonly #selection: TopicSelection;
  readonly #options: OutboxWorkerOptions;
  readonly #places = new Map<string, IdPlace>();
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
        const isWaiting = problems.some((one) => one.waits);
        if (!isWaiting || waits++ % LOG_EVERY === 0)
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

  /** Adds the permanent rows that are missing. A pattern meets its topics one by one. The caller holds a connection. */
  async placeOf(topic: string): Promise<IdPlace> {
    const known = this.#places.get(topic);
    if (known !== undefined) return known;
    const rows = await this.#storeSuccession(topic);
    const group = rows.chain(this.#options.group, topic).at(-1)!;
    const sinceMs =
      rows.sinceMs(group, topic) ?? (await addSince(this.#context.database, { group, topic }));
    this.#places.set(topic, { group, sinceMs });
    return { group, sinceMs };
  }

  /** Stores nothing while a topic waits, so that the program can still correct its options. Each step can be repeated after a crash. */
  async #begin(signal: AbortSignal): Promise<(StartProblem & { readonly topic: string })[]> {
    const { connections, transact } = this.#context;
    const plans = await this.#plans(signal);
    const problems = plans.flatMap(({ topic, facts }) => {
      const problem = problemOf(facts);
      return problem === undefined ? [] : { ...problem, topic };
    });
    if (problems.some(({ waits }) => waits)) return problems.filter(({ waits }) => waits);
    // Outside a real transaction, a claim would commit without the record's rows.
    await connections.hold(signal, () =>
      transact(async (open) => void (await open.complete(() => open.id()))),
    );
    if (plans.some(({ facts }) => facts.former?.isKnown)) this.#former = this.#options.idsOf;
    for (const { topic, takeOver } of plans) {
      const problem = await takeOver?.();
      if (problem !== undefined) return [{ ...problem, topic }];
    }
    for (const topic of this.#selection.names ?? [])
      await connections.hold(signal, () => this.placeOf(topic));
    return problems;
  }

  async #plans(signal: AbortSignal): Promise<Plan[]> {
    const { connections, database, firstRows, kafka } = this.#context;
    const { group, idsOf, from } = this.#options;
    const { names } = this.#selection;
    const [earlier, rows] = await connections.hold(
      signal,
      async () => [await firstRows(), await GroupRows.read(database)] as const,
    );
    const formerIn = (topic: string): string | undefined => idsOf ?? rows.chain(group, topic)[1];
    if (names?.every((topic) => formerIn(topic) === undefined && rows.knows(group, topic)) === true)
      return [];
    const own = await kafka.admin.groupOffsets(group, { signal });
    const plans: Plan[] = [];
    for (const [topic, bounds] of await this.#bounds(signal)) {
      const missing = bounds.filter(
        ({ partition }) => !own.some((one) => one.topic === topic && one.partition === partition),
      );
      const facts: StartFacts = {
        group,
        hasRecords: bounds.some(({ first, end }) => first < end),
        hasRow: rows.knows(group, topic),
        hasOffsets: missing.length < bounds.length,
        from: from === undefined ? "unset" : from === "latest" ? from : "earlier",
        former: undefined,
        others: earlier.groupsOf(topic).map((other) => rows.latest(other, topic)),
        effects: earlier.ofIsNew.includes(group) ? [] : earlier.ofIsNew,
      };
      const former = formerIn(topic);
      if (former === undefined) plans.push({ topic, facts });
      else
        plans.push(
          await this.#planOfSuccessor(rows, { group, topic, former }, { facts, missing }, signal),
        );
    }
    if (names !== undefined) return plans;
    // A running worker takes each new topic that matches its pattern, so a restarted one does too.
    const isSettled = ({ facts }: Plan): boolean =>
      facts.hasRow || facts.hasOffsets || facts.former?.hasOffsets === true;
    return plans.some(isSettled) ? plans.filter(isSettled) : plans;
  }

  async #planOfSuccessor(
    rows: GroupRows,
    succession: Succession,
    { facts, missing }: { readonly facts: StartFacts; readonly missing: readonly Bounds[] },
    signal: AbortSignal,
  ): Promise<Plan> {
    const { connections, kafka } = this.#context;
    const { group, topic } = succession;
    const isNew = isToStore(rows, succession);
    const { offsets, ...former } = await lookUpFormer(kafka, rows, succession, signal);
    const takeOver = async (): Promise<StartProblem | undefined> => {
      if (!former.isKnown) return undefined;
      await connections.hold(signal, () => this.#storeSuccession(topic));
      if (isNew && !former.hasOffsets && rows.ofIsNew.includes(former.group)) this.#warnUnlessId();
      if (!former.hasOffsets && facts.hasRecords) return undefined;
      const isCopied = await copyOffsets(kafka, group, { missing, offsets }, signal);
      if (isCopied || !facts.hasRecords) return undefined;
      // Another instance may have copied them, and joined.
      const own = await kafka.admin.groupOffsets(group, { signal });
      return own.some((one) => one.topic === topic) ? undefined : HAS_MEMBERS;
    };
    return { topic, facts: { ...facts, former }, takeOver };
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
    await addSuccessor(database, succession);
    const changed = await GroupRows.read(database);
    if (!isToStore(changed, succession)) return changed;
    throw new OutboxError(
      "NAME_CONFLICT",
      `the group ${this.#former} has had a successor whose rows are deleted`,
      {
        remedy: "Remove the option idsOf, or delete that group's permanent rows too.",
      },
    );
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
