import { checkRetention } from "../../client/calls/declared-retention.ts";
import { manifestTopicOf } from "../../client/admin/stream-programs/program-names.ts";
import { callOptions } from "../../client/calls/requests/routes.ts";
import type { Kafka } from "../../client/kafka.ts";
import { assert } from "../../../common/core/assert.ts";
import { largest } from "../../../common/core/lists.ts";
import { decideMoves } from "../placement/decide-moves.ts";
import { confirmMoves } from "../placement/place-sources.ts";
import { isSameProgram } from "../placement/stored-plan.ts";
import { checkGrowth, PlanOutdated } from "../placement/plan-outdated.ts";
import type { Changelog } from "../state/state.ts";
import { withMoves } from "../topology/moved-sources.ts";
import { awaitedSteps } from "../topology/order-plan.ts";
import type { Plan } from "../topology/plan.ts";
import { prepareDeadLetterTopics } from "./dead-letter-topics.ts";
import { decideManifest, hasState, sourceTopics } from "./decide-manifest.ts";
import { overtaken, readManifest, writeManifest } from "./manifest-topic.ts";
import {
  isSameManifest,
  layoutOf,
  type InternalTopic,
  type KnownTopic,
  type Manifest,
  type ManifestChange,
} from "./manifest.ts";
import { openOwnTopics } from "./own-topics.ts";
import type { Preparation } from "./preparation.ts";
import {
  createInternalTopics,
  findExpectedTopics,
  findTopics,
  growChangelogs,
  refuseTaken,
} from "./program-topics.ts";
import { ProgramRefused, refusal } from "./refusal.ts";
import { checkSettings, type TopicLimits } from "./topic-settings.ts";
import { deleteRetired, verifyFirstStart, verifyUpgrade } from "./upgrade.ts";
import { refuseLostManifest, refuseLostRevision } from "./lost-manifest.ts";
import { decideMessageLimits, raiseMessageLimits } from "./message-limits.ts";
import { readGroup, readMembers, sumOffsets } from "./program-group.ts";
import { outlineOf } from "../rebuild/rebuilt-plan.ts";
import { splitSourceWarnings } from "../rebuild/split-sources.ts";
import { planStart, recordStart, type PlannedStart } from "../starts/plan-start.ts";
import { reportRefusal } from "../status/refused-start.ts";
import { followRestores } from "./restored-topics.ts";
import { verifyRunnable, type InstanceSettings } from "./runnable.ts";
import { SourceHistory } from "./source-history.ts";
import { superseded } from "./superseded.ts";
import { describeChangelog, TakeoverDeferred, verifyTopics } from "./takeover.ts";

/** Long enough for the coordinator to abort the transaction of an instance that crashed. */
const TIMEOUT_MS = 120_000;

export interface PrepareOptions extends Pick<
  Preparation,
  "acceptOffsets" | "maxMessageBytes" | "misplacedSource"
> {
  /** Cancels only the preparation. A program that this signal closes still needs its checks for the last commit. */
  readonly signal?: AbortSignal | undefined;
  /** The replication factor of new topics. Default: the brokers' default. */
  readonly replicationFactor?: number | undefined;
  /** The caller must end it. An instance that only restarts itself has none, because it must not stop another version. */
  readonly handover?: Handover;
  /** Throws {@link TakeoverDeferred} instead of stopping the instances of another version. */
  readonly defersTakeover?: boolean;
  /** The instance that will run the program. If the brokers would refuse it, the previous version stays. */
  readonly instance?: InstanceSettings;
}

/** Stops the instances of the previous version, and keeps them from starting again until it is ended. */
export interface Handover {
  stopInstances(preparation: Preparation, stored: Manifest): Promise<void>;
  end(): Promise<void>;
}

interface Start extends PlannedStart {
  readonly defersTakeover: boolean;
  readonly instance: InstanceSettings | undefined;
  readonly handover: Handover | undefined;
}

interface PreparedParts {
  readonly limits: ReadonlyMap<string, TopicLimits>;
  readonly history: SourceHistory;
  readonly handover: Handover | undefined;
}

interface Agreement {
  readonly manifest: Manifest;
  /** The topics that the program names. */
  readonly topics: ReadonlyMap<string, KnownTopic>;
}

/**
 * Compares a plan with the program's manifest, records it there, and creates its topics. Any number of
 * instances may do that at once, and each may crash at any point.
 *
 * @throws ProgramRefused with the remedy
 */
export async function prepareProgram(
  kafka: Kafka,
  declared: Plan,
  options: PrepareOptions = {},
): Promise<PreparedProgram> {
  const { replicationFactor, acceptOffsets, maxMessageBytes, misplacedSource } = options;
  const begin = (plan: Plan, signal: AbortSignal | undefined): Preparation => ({
    kafka,
    plan,
    replicationFactor,
    acceptOffsets,
    maxMessageBytes,
    misplacedSource,
    deadline: kafka.cluster.deadline({ signal, timeoutMs: TIMEOUT_MS }),
  });
  const { handover, instance, defersTakeover = false } = options;
  const first = begin(declared, options.signal);
  const prepared = first.deadline.retry(async () => {
    const topics = await findNamedTopics(first);
    for (const sink of declared.sinks)
      await checkRetention(kafka.cluster, sink, callOptions(first.deadline));
    const { moves } = decideMoves(declared, {
      partitionsOf: (topic) => topics.get(topic)!.partitions,
    });
    // Validate the plan first, so that a program that can never start creates no topics.
    decideManifest(withMoves(declared, moves), { previous: undefined, topics, nowMs: 0 });
    const opened = await openOwnTopics(first);
    const stored = opened && (await followRestores(first, opened));
    const history = await SourceHistory.open(first, opened?.inputs ?? []);
    const start = await planStart(first, stored, topics);
    const { plan } = start;
    const preparation = { ...first, plan };
    await prepareDeadLetterTopics(preparation);
    const manifest = await agree(preparation, stored, topics, {
      ...start,
      handover,
      instance,
      defersTakeover,
    });
    if (stored !== undefined) await raiseMessageLimits(preparation, manifest);
    const others = [...new Set([...topics.keys(), ...plan.deadLetterTopics])].map((topic) => ({
      topic,
    }));
    const limits = await checkSettings(preparation, [
      { topic: manifestTopicOf(plan.name), role: "manifest" },
      ...manifest.topics,
      ...others,
    ]);
    const compacted = manifest.inputs.filter(({ topic }) => limits.get(topic)?.isCompacted);
    await history.add(manifest.inputs, compacted);
    await deleteRetired(preparation, manifest);
    logWaitingSteps(preparation);
    for (const { message, remedy } of splitSourceWarnings(plan))
      kafka.cluster.logger.warn(message, { program: plan.name, remedy });
    return new PreparedProgram(
      plan,
      { manifest, topics },
      { limits, history, handover },
      (signal) => begin(plan, signal),
    );
  });
  await prepared.catch((error: unknown) => reportRefusal(kafka.cluster, declared.name, error));
  return prepared;
}

/** The topics of a program that may run. */
export class PreparedProgram {
  readonly handover: Handover | undefined;
  readonly #plan: Plan;
  #limits: ReadonlyMap<string, TopicLimits>;
  readonly #begin: (signal?: AbortSignal) => Preparation;
  readonly #history: SourceHistory;
  readonly #clusterId: string | undefined;
  #agreement: Agreement;
  #topics: ReadonlyMap<string, KnownTopic>;

  constructor(
    plan: Plan,
    agreement: Agreement,
    { limits, history, handover }: PreparedParts,
    begin: (signal?: AbortSignal) => Preparation,
  ) {
    this.handover = handover;
    this.#plan = plan;
    this.#agreement = agreement;
    this.#topics = allTopics(agreement);
    this.#limits = limits;
    this.#history = history;
    this.#begin = begin;
    this.#clusterId = begin().kafka.cluster.clusterId ?? undefined;
  }

  /** The declared plan, with the repartitions that its sources need. */
  get plan(): Plan {
    return this.#plan;
  }

  /** The hash of the program's layout. Instances with different layouts must not share tasks. */
  get layout(): string {
    return this.#agreement.manifest.layout;
  }

  /** The real name of a topic of the plan. A renamed step keeps its repartition topic. */
  topicOf(planTopic: string): string {
    const repartition = this.#plan.repartitions.find(({ topic }) => topic === planTopic);
    return repartition === undefined
      ? planTopic
      : this.#internal("repartition", repartition.name).topic;
  }

  /** The partition count of a source, sink or internal topic, by its real name. */
  partitionsOf(topic: string): number {
    return this.#topics.get(topic)!.partitions;
  }

  /** Maximum size of the key, value and headers of a record in a topic. */
  recordBytesMax(topic: string): number | undefined {
    return this.#limits.get(topic)?.recordBytesMax;
  }

  limitsOf(topic: string): TopicLimits | undefined {
    return this.#limits.get(topic);
  }

  /** Reloads the settings of the topics, and returns whether a limit has changed. */
  async refreshLimits(signal?: AbortSignal): Promise<boolean> {
    const before = [...this.#limits];
    const uses = before.map(([topic]) => ({ topic }));
    this.#limits = await checkSettings(this.#begin(signal), uses);
    return JSON.stringify([...this.#limits]) !== JSON.stringify(before);
  }

  topicIdOf(topic: string): string | undefined {
    return this.#topics.get(topic)?.topicId;
  }

  stateIdOf(store: string): string | undefined {
    const { topics } = this.#agreement.manifest;
    return topics.find(({ role, name }) => role === "changelog" && name === store)?.stateId;
  }

  replacementOf(source: string, partition: number): ReturnType<SourceHistory["replacementOf"]> {
    return this.#history.replacementOf(this.#topics.get(source)!, partition);
  }

  tasksOf(stage: string): number {
    const { inputs } = this.#plan.stages.find(({ name }) => name === stage)!;
    return largest(inputs.map(({ topic }) => this.partitionsOf(this.topicOf(topic))));
  }

  changelogOf(store: string): Changelog {
    return describeChangelog(this.#internal("changelog", store), this.#limits, this.#clusterId);
  }

  #internal(role: InternalTopic["role"], name: string): InternalTopic {
    const found = this.#agreement.manifest.topics.find(
      (topic) => topic.role === role && topic.name === name,
    );
    assert(found !== undefined, "the manifest must have each internal topic of the plan", { name });
    return found;
  }

  /**
   * Checks the manifest again, and updates the partition counts. Call it after each join, before any task
   * runs, and when a source has more partitions.
   *
   * @throws ProgramRefused if this instance must stop
   */
  async check(signal?: AbortSignal): Promise<void> {
    const preparation = { ...this.#begin(signal), isCheck: true };
    const { name } = this.#plan;
    const joinTopicIds = ({ topics }: Manifest): string =>
      topics.map(({ topicId }) => topicId).join();
    this.#agreement = await preparation.deadline.retry(async () => {
      const exists = (await findExpectedTopics(preparation, [manifestTopicOf(name)])).size > 0;
      const stored = exists ? await readManifest(preparation) : undefined;
      if ((preparation.kafka.cluster.clusterId ?? undefined) !== this.#clusterId) {
        const message = `the cluster was restored or replaced after this instance of "${name}" had started`;
        throw refusal("PROGRAM_RESET", message, "Start the instance again.");
      }
      if (stored !== undefined && stored.layout !== this.layout) throw this.#outdatedBy(stored);
      if (stored === undefined || joinTopicIds(stored) !== joinTopicIds(this.#agreement.manifest)) {
        throw refusal(
          "PROGRAM_RESET",
          `the program "${name}" was reset after this instance had started`,
          "Start the instance again.",
        );
      }
      const topics = await findNamedTopics(preparation);
      for (const topic of hasState(this.#plan) ? sourceTopics(this.#plan) : [])
        checkGrowth(topic, { from: this.partitionsOf(topic), to: topics.get(topic)!.partitions });
      // Without its topic, a dead letter would fail the commit each time that its record is processed.
      await prepareDeadLetterTopics(preparation);
      return { manifest: await agree(preparation, stored, topics), topics };
    });
    this.#topics = allTopics(this.#agreement);
  }

  #outdatedBy(stored: Manifest): Error {
    const { name } = this.#plan;
    const { revision, formerLayouts } = this.#agreement.manifest;
    if (isSameProgram(this.#plan, stored)) return new PlanOutdated();
    if (stored.revision >= revision || !formerLayouts.includes(stored.layout))
      return superseded(this.#plan, stored);
    const message = `the manifest of "${name}" has gone back to an earlier version, as after a reset or an unclean election`;
    return refusal("PROGRAM_RESET", message, "Start the instance again.");
  }
}

/** Nothing in the program's code shows that `idleMs` alone delays these results. */
function logWaitingSteps({ kafka, plan }: Preparation): void {
  if (plan.options.inOrder !== undefined || !plan.order.inOrder) return;
  const waiting = plan.steps.filter((step) => !step.inOrder && awaitedSteps(step).length > 0);
  if (waiting.length === 0) return;
  kafka.cluster.logger.info("steps wait for the open windows, joins and timers upstream of them", {
    program: plan.name,
    steps: waiting.map(({ id }) => id).join(),
    remedy: "If early results matter more than their order, set inOrder: false.",
  });
}

function allTopics({ manifest, topics }: Agreement): Map<string, KnownTopic> {
  return new Map(
    [...topics.values(), ...manifest.inputs, ...manifest.topics].map((known) => [
      known.topic,
      known,
    ]),
  );
}

async function findNamedTopics(preparation: Preparation): Promise<Map<string, KnownTopic>> {
  const { plan } = preparation;
  const globals = plan.globals.flatMap(({ inputs }) => inputs.map(({ topic }) => topic));
  const names = [
    ...new Set([...sourceTopics(plan), ...globals, ...plan.sinks.map(({ name }) => name)]),
  ];
  const topics = await findExpectedTopics(preparation, names);
  const missing = names.filter((name) => !topics.has(name)).map((name) => `"${name}"`);
  if (missing.length === 0) return topics;
  const remedy =
    "Create each topic before the program starts, for example with `kafka.admin.ensure(topic)`.";
  throw refusal(
    "TOPIC_MISSING",
    `the program "${plan.name}" uses topics that do not exist: ${missing.join(", ")}`,
    remedy,
  );
}

async function agree(
  preparation: Preparation,
  previous: Manifest | undefined,
  named: ReadonlyMap<string, KnownTopic>,
  start?: Start,
): Promise<Manifest> {
  let stored = previous;
  try {
    stored = await recordPlan(preparation, previous, named, start);
    if (stored.topics.every(({ topicId }) => topicId !== undefined)) return stored;
    // This waits until rewound offsets are visible. Once an instance runs, other starts no longer wait for stable offsets.
    if (stored.rebuilds !== undefined) await readGroup(preparation);
    // Names are recorded before their topics exist, so that a reset finds them. Ids are recorded before the first record.
    const created = {
      ...stored,
      revision: stored.revision + 1,
      topics: await createInternalTopics(
        preparation,
        stored.topics,
        await decideMessageLimits(preparation, stored),
      ),
    };
    await writeManifest(preparation, created);
    return created;
  } catch (error) {
    // The topics may have been compared with a manifest that another instance has replaced since.
    const isOutdated =
      error instanceof ProgramRefused &&
      (await readManifest(preparation))?.revision !== stored?.revision;
    throw isOutdated ? overtaken(preparation.plan.name) : error;
  }
}

async function recordPlan(
  preparation: Preparation,
  stored: Manifest | undefined,
  named: ReadonlyMap<string, KnownTopic>,
  start: Start | undefined,
): Promise<Manifest> {
  const { plan, deadline } = preparation;
  const previous = start?.history?.manifest ?? stored;
  const isFormerLayout = previous?.formerLayouts.includes(layoutOf(plan)) === true;
  const group = isFormerLayout ? await readGroup(preparation) : undefined;
  // Check this first, because the advice to drop the state of the newer version would be wrong.
  if (group?.isRunning === true) throw superseded(plan, previous!);
  const listed = [...(previous?.topics ?? []), ...(previous?.suspended ?? [])].map(
    ({ topic }) => topic,
  );
  const retired = await findTopics(preparation, previous?.retired.map(({ topic }) => topic) ?? []);
  const topics = new Map([
    ...named,
    ...retired,
    ...(await findExpectedTopics(preparation, listed)),
  ]);
  const decided = decideManifest(plan, {
    previous,
    topics,
    nowMs: Math.floor(deadline.clock.nowMs()),
    offsetSums: sumOffsets(group?.offsets ?? []),
  });
  // Only a start records these, or versions that run side by side would overwrite each other at each check.
  const started = preparation.isCheck
    ? previous
    : { ...plan.order, steps: outlineOf(plan), rebuilds: plan.rebuilt?.rebuilds };
  const { steps, inOrder, exactUpdates, withoutFirstRows, rebuilds } = started ?? {};
  const next = { ...decided, steps, inOrder, exactUpdates, withoutFirstRows, rebuilds };
  if (previous !== undefined && isSameManifest(previous, next)) return previous;
  const added = next.topics.filter(({ topic }) => !listed.includes(topic));
  const unlisted = added.map(({ topic }) => topic).filter((topic) => !retired.has(topic));
  if (previous === undefined) await refuseLostManifest(preparation, next);
  else await refuseLostRevision(preparation, unlisted);
  await refuseTaken(preparation, added);
  if (previous === undefined) await verifyFirstStart(preparation, next);
  const verify = previous && (() => verifyUpgrade(preparation, { previous, next }));
  // Verify before the write too, so that a refused instance in a restart loop does not fill the topic with
  // aborted manifests.
  const warnings = new Set(await verify?.());
  if (start?.refusal !== undefined) throw start.refusal;
  // This also applies to a stopped program, whose previous version may not be able to start after the write.
  const replacesVersion =
    stored !== undefined && (stored.layout !== next.layout || start?.needsHandover === true);
  if (replacesVersion && start?.instance !== undefined)
    await verifyRunnable(preparation, next, start.instance);
  await growChangelogs(preparation, next.topics, topics);
  if (start !== undefined && stored !== undefined)
    await prepareTakeover(preparation, start, { previous: stored, next });
  // Only a version that has passed all checks may stop the running one.
  if (start?.needsHandover === true) {
    if (start.handover === undefined) throw superseded(plan, stored!);
    await start.handover.stopInstances(preparation, stored!);
    throw overtaken(plan.name);
  }
  await writeManifest(preparation, next, async (transaction) => {
    if (previous !== undefined) await confirmMoves(preparation, previous, named);
    await verify?.();
    if (start !== undefined) await recordStart(preparation, start, { transaction, next });
  });
  for (const warning of warnings)
    preparation.kafka.cluster.logger.warn(warning, { program: plan.name });
  return next;
}

async function prepareTakeover(
  preparation: Preparation,
  { needsHandover = false, defersTakeover }: Start,
  { previous, next }: ManifestChange,
): Promise<void> {
  const stopsInstances =
    needsHandover ||
    (previous.layout !== next.layout && (await readMembers(preparation)).hasInstances);
  if (!stopsInstances) return;
  const kept = await verifyTopics(preparation, next);
  if (defersTakeover) throw new TakeoverDeferred(preparation.plan, kept);
}
