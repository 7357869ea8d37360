import {
  manifestTopicOf,
  statusTopicOf,
} from "../../client/admin/stream-programs/program-names.ts";
import { checkTopicName } from "../../client/topics/topic.ts";
import { assert } from "../../../common/core/assert.ts";
import { createKeyForm } from "../keys/key-form.ts";
import { indexSlot, isIndexKey } from "../keys/key-index.ts";
import { isHiddenSlot } from "../operators/windows/sliding-window.ts";
import { isTimeSlot } from "../operators/timed-operator.ts";
import { firstCompleteStart, windowExtent, windowSlot } from "../operators/windows/window.ts";
import type { StepDescription } from "./description.ts";
import { allInputsOf, upstreamOf, type Graph, type Step } from "./graph.ts";
import { QueryHandle } from "./handle.ts";
import { defaultDeadLetterTopic, type StreamsOptions } from "./options.ts";
import { defaultOrder, planOrder } from "./order-plan.ts";
import type {
  InputPlan,
  KeyGroup,
  Plan,
  QueryPlan,
  RepartitionPlan,
  SourceMove,
  StagePlan,
  StorePlan,
} from "./plan.ts";
import type { OrderChoice } from "./step-order.ts";
import { invalidTopology } from "./topology-error.ts";

/** Splits the steps into stages. No step can be added afterwards. */
export function compile(
  graph: Graph,
  options: StreamsOptions,
  moved?: Plan["moved"],
  order: OrderChoice = defaultOrder(options),
): Plan {
  const { name, steps } = graph;
  if (steps.length === 0) {
    throw invalidTopology(
      `the program "${name}" reads no topic`,
      "Call stream(), table() or globalTable() first.",
    );
  }
  graph.seal();
  // A move must not disorder the updates of a source that the program has read directly so far.
  const exactUpdates = order.exactUpdates || (moved?.moves.length ?? 0) > 0;
  for (const [step, planned] of planOrder(steps, { ...order, exactUpdates })) step.order = planned;
  const all = mergeOverlapping(steps.map((step) => [step, ...step.inputs])).map((group) =>
    planStage(
      graph,
      steps.filter((step) => group.includes(step)),
    ),
  );
  all.sort((a, b) => (a.name < b.name ? -1 : 1));
  const keyGroups = findKeyGroups(steps, moved?.moves ?? []);
  const sinks = steps.flatMap(({ kind, declared }) =>
    kind === "sink" && declared ? [declared] : [],
  );
  const letters = [options.onError, options.onDecodeError].flatMap((policy) =>
    typeof policy === "object" ? policy.deadLetter : [],
  );
  if (steps.some(isKeyed)) letters.push(defaultDeadLetterTopic({ name, options }));
  const plan: Plan = {
    name,
    options,
    order,
    steps,
    moved,
    stages: all.filter((stage) => !isGlobal(stage)),
    globals: all.filter(isGlobal),
    repartitions: steps
      .filter(({ kind }) => kind === "receive")
      .map((step) => planRepartition(all, keyGroups, step)),
    keyGroups,
    copartitions: keyGroups.map(({ topics }) => topics).filter((topics) => topics.length > 1),
    sinks: [...new Map(sinks.map((topic) => [topic.name, topic])).values()],
    deadLetterTopics: [...new Set(letters)],
    description: { name, steps: steps.map((step) => describe(graph, all, step)) },
  };
  checkTopics(plan, steps);
  return plan;
}

/** How queries read a table of the program. */
export function queryPlanOf(plan: Plan, table: object): QueryPlan {
  const rows = table instanceof QueryHandle ? table.rows : undefined;
  const isOwn = rows !== undefined && (plan.moved?.declared ?? plan).steps.includes(rows.step);
  const step = isOwn ? plan.steps.find(({ id }) => id === rows.step.id) : undefined;
  const stage = step && [...plan.stages, ...plan.globals].find(({ steps }) => steps.includes(step));
  if (rows === undefined || step === undefined || stage === undefined) {
    throw invalidTopology(
      `this is not a table of the program "${plan.name}"`,
      "Give the result of a step such as table, count or aggregate.",
    );
  }
  const { codec, windows, view = (value) => value } = rows;
  const inputs = topicsBefore([step]);
  const isIndexed = createKeyForm(step.key).hasSeveralEncodings;
  const firstStart = windows && firstCompleteStart(windows, plan.starts?.get(step.id)?.time);
  return {
    stage: stage.name,
    store: step.id,
    inputs,
    isGlobal: isGlobal(stage),
    isWindowed: windows !== undefined,
    keyCodec: step.key,
    hasCanonicalKeys: !isGlobal(stage) && !meetsSource(plan.keyGroups, inputs[0]!),
    indexSlot: isIndexed ? indexSlot(step.stores![0]!) : undefined,
    slotOf: (window) => (windows && window ? windowSlot(windows, window.start, window.end) : ""),
    isHidden: ({ key, slot }) =>
      (isIndexed && isIndexKey(key)) ||
      isTimeSlot(slot) ||
      (windows !== undefined && windowExtent(windows, slot).start < firstStart!) ||
      (windows?.kind === "sliding" && isHiddenSlot(slot)),
    rowOf(key, slot, bytes) {
      const value = bytes === null ? null : view(codec.decode(bytes), () => key);
      return { ...(windows && windowExtent(windows, slot)), value };
    },
  };
}

/** The topics of a stage whose records reach these steps. */
export function topicsBefore(steps: readonly Step[]): string[] {
  return upstreamOf(steps).flatMap(({ inputs, topic }) =>
    inputs.length === 0 && topic !== undefined ? [topic] : [],
  );
}

/** Whether a step needs all records of a key in one task. */
export function isKeyed({ kind, stores, remote }: Step): boolean {
  return kind === "lookup" ? remote === undefined : stores !== undefined && kind !== "globalTable";
}

function findKeyGroups(steps: readonly Step[], moves: readonly SourceMove[]): KeyGroup[] {
  const keyed = steps.filter(isKeyed);
  const inputs = upstreamOf(keyed).filter((step) => step.inputs.length === 0);
  const sourceOf = (input: Step) => {
    const keepsBytes = moves.some(
      ({ topic, isCanonical }) => topic === input.format?.["moves"] && !isCanonical,
    );
    return (keepsBytes ? upstreamOf([input.remote!]).at(-1)! : input).declared ?? [];
  };
  return mergeOverlapping(keyed.map((step) => topicsBefore([step]))).map((topics) => ({
    topics,
    sources: inputs.filter(({ topic }) => topics.includes(topic!)).flatMap(sourceOf),
  }));
}

function meetsSource(groups: readonly KeyGroup[], topic: string): boolean {
  return groups.some(({ topics, sources }) => sources.length > 0 && topics.includes(topic));
}

/** Merges the groups that share a member. */
export function mergeOverlapping<T>(groups: readonly (readonly T[])[]): T[][] {
  let result: T[][] = [];
  for (const group of groups) {
    const touched = result.filter((other) => group.some((member) => other.includes(member)));
    result = [
      ...result.filter((other) => !touched.includes(other)),
      [...new Set([...touched.flat(), ...group])],
    ];
  }
  return result;
}

function isGlobal({ steps }: StagePlan): boolean {
  return steps.some(({ kind }) => kind === "globalTable");
}

function planStage(graph: Graph, steps: readonly Step[]): StagePlan {
  const lookedUp = steps.flatMap(({ kind, inputs }) => (kind === "lookup" ? inputs.slice(1) : []));
  const tables = topicsBefore([
    ...lookedUp,
    ...steps.filter(({ kind }) => kind === "table" || kind === "globalTable"),
  ]);
  const inputs = steps.flatMap((step): InputPlan[] => {
    const { topic, declared } = step;
    if (step.inputs.length > 0 || topic === undefined) return [];
    // A versioned table uses time only for its own history.
    const movesTime = steps.some(
      ({ inputs, kind, feedsTime, traits }) =>
        inputs.includes(step) && (feedsTime || (traits.usesTime && kind !== "table")),
    );
    const kind = declared ? "source" : "repartition";
    return [{ topic, kind, isTable: tables.includes(topic), movesTime, declared }];
  });
  const [first = ""] = inputs.map(({ topic }) => topic).sort();
  return {
    name: steps.find(({ kind }) => kind === "globalTable")?.id ?? first,
    inputs,
    stores: steps.flatMap((step) => [...planStores(graph, step), ...planSorterStore(graph, step)]),
    steps,
  };
}

function planStores(graph: Graph, step: Step): StorePlan[] {
  const { id, name = id, kind, key, format, stores = [] } = step;
  const inputs = topicsBefore([step]);
  return stores.map(({ suffix = "", slotBytes }) => ({
    name: id + suffix,
    step: name,
    kind,
    changelog: kind === "globalTable" ? undefined : graph.changelogOf(id + suffix),
    format: { key: key.name, ...format },
    slotBytes,
    keyCodec: key,
    onlyInput: inputs.length === 1 ? inputs[0] : undefined,
  }));
}

function planSorterStore(graph: Graph, { key, order: { sorter } }: Step): StorePlan[] {
  if (sorter === undefined) return [];
  const { store: name, owner: step } = sorter;
  const format = { key: key.name, holds: "order" };
  return [
    {
      name,
      step,
      kind: "hold",
      changelog: graph.changelogOf(name),
      format,
      slotBytes: "any",
      keyCodec: key,
      onlyInput: undefined,
    },
  ];
}

function stageNameOf(stages: readonly StagePlan[], step: Step): string {
  const stage = stages.find(({ steps }) => steps.includes(step));
  assert(stage !== undefined, "each step must be in a stage");
  return stage.name;
}

function planRepartition(
  stages: readonly StagePlan[],
  groups: readonly KeyGroup[],
  receiver: Step,
): RepartitionPlan {
  const { remote: sender, topic, key, format } = receiver;
  assert(
    sender?.name !== undefined && topic !== undefined,
    "a repartition topic must have a sender",
  );
  // Canonical keys are in different partitions from keys that are encoded as the producers of a source do.
  const isCanonical = createKeyForm(key).hasSeveralEncodings && !meetsSource(groups, topic);
  return {
    name: sender.id,
    step: sender.name,
    topic,
    partitions: sender.partitions,
    from: stageNameOf(stages, sender),
    to: stageNameOf(stages, receiver),
    upstream: topicsBefore([sender]),
    format: { key: key.name, ...(isCanonical && { canonicalKeys: true }), ...format },
  };
}

function describe(graph: Graph, stages: readonly StagePlan[], step: Step): StepDescription {
  const { id, kind, name, topic } = step;
  return {
    id,
    kind,
    ...(name !== undefined && { name }),
    stage: stageNameOf(stages, step),
    inputs: allInputsOf(step).map((input) => input.id),
    ...(topic !== undefined && { topic }),
    stores: [...planStores(graph, step), ...planSorterStore(graph, step)].map(
      (store) => store.name,
    ),
    settings: { ...step.format, ...step.settings },
  };
}

function checkTopics(plan: Plan, steps: readonly Step[]): void {
  const internal = [
    ...(plan.stages.length === 0 ? [] : [manifestTopicOf(plan.name), statusTopicOf(plan.name)]),
    ...plan.repartitions.map(({ topic }) => topic),
    ...plan.stages.flatMap(({ stores }) => stores.map(({ changelog }) => changelog)),
    ...plan.globals.map(({ name }) => name),
  ];
  const used = [...plan.deadLetterTopics, ...steps.flatMap(({ declared }) => declared?.name ?? [])];
  const taken = used.find((topic) => internal.includes(topic));
  if (taken !== undefined) {
    throw invalidTopology(
      `the program needs the name "${taken}" for itself`,
      "Choose another name for the topic, the step or the program.",
    );
  }
  for (const topic of plan.deadLetterTopics) {
    checkTopicName(topic);
    if (!topicsBefore(steps).includes(topic)) continue;
    throw invalidTopology(
      `the program reads its dead letter topic "${topic}", so a record could fail forever`,
      'Read it in another program, or choose another topic with onError: { deadLetter: "topic" }.',
    );
  }
}
