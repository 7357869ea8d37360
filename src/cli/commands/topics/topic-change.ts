import { alterConfigs, describeConfigs, type ConfigChange } from "../../../client/admin/configs.ts";
import { ConfigResourceType } from "../../../client/admin/config-values.ts";
import { describeTopics, type TopicDescription } from "../../../client/admin/describe-topics.ts";
import { listLogBounds } from "../../../client/admin/log-positions.ts";
import { deleteRecords } from "../../../client/admin/offsets.ts";
import {
  createPartitions,
  createTopics,
  deleteTopics,
  type CreatedTopic,
  type NewTopic,
} from "../../../client/admin/topics.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { carryOut } from "../change-plan.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { topicAlter, topicCreate, topicDelete, topicEmpty } from "../../specs/topic.ts";
import { explainSetting, valueWithout } from "../../resources/configs.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { countText } from "../../../core/quantity-text.ts";
import { parseNumbers } from "../../parsing/name-patterns.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { missingTopic, topicNames } from "../../resources/topics.ts";
import { lossBySettings, lossOf } from "../../../client/admin/names/internal-topics.ts";
import { topicOwners } from "../../../client/admin/stream-programs/topic-owners.ts";
import { carryOutWithUndo } from "../undo.ts";
import type { UndoSubject } from "../../../changes/undo.ts";
import { assessSettings } from "../../../changes/risks/assess-settings.ts";
import { morePartitionsRisk } from "../../../changes/risks/setting-risks.ts";
import { difference, type Change, type Outcome, type Difference } from "../../../changes/plan.ts";

const UNKNOWN = "unknown";

/** `moldau topic create`. The broker checks the request, also with `--dry-run`. */
export async function runCreate(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof topicCreate>,
): Promise<ExitCode> {
  const configs = Object.fromEntries(options.config);
  const assign = options.assign;
  const wanted = {
    partitions: options.partitions,
    replicationFactor: options.replicas,
  };
  if (assign !== undefined && (wanted.partitions ?? wanted.replicationFactor) !== undefined) {
    throw usageProblem("--assign cannot be used with --partitions or --replicas");
  }
  const assignments = assign?.split("/").map((brokers) => parseNumbers(brokers, assign));
  const topics = args.map((name): NewTopic => ({ name, ...wanted, configs, assignments }));
  return withCluster(terminal, options, async (cluster) => {
    const create = async (validateOnly: boolean) => {
      const outcomes = await createTopics(cluster, topics, { validateOnly });
      const isWrong = outcomes.some(({ error }) => error?.code === "INVALID_CONFIG");
      const names = isWrong ? await topicSettingNames() : [];
      return outcomes.map(({ value, error }) => ({
        value,
        code: error?.code,
        error: explainSetting(error, Object.keys(configs), names),
      }));
    };
    const isDry = options["dry-run"];
    const checked = isDry ? await create(true) : [];
    const changes = topics.map((topic, index): Change => {
      const base = { kind: "topic", name: topic.name, action: "create" } as const;
      const outcome = checked[index];
      if (outcome?.error !== undefined) {
        return {
          ...base,
          differences: [],
          settled: settledBy(outcome, options),
        };
      }
      return { ...base, differences: createdDifferences(topic, outcome?.value) };
    });
    return carryOut(terminal, options, {
      changes,
      apply: async () => {
        const created = await create(false);
        return created.map(({ error, code, value }, index): Outcome => {
          if (error === undefined)
            return { differences: createdDifferences(topics[index]!, value) };
          const isAccepted = code === "TOPIC_ALREADY_EXISTS" && options["if-not-exists"];
          return isAccepted ? { unchanged: true } : { error };
        });
      },
    });
  });
}

/** The result of a dry run: an existing topic is no error with `--if-not-exists`. */
function settledBy(
  { code, error }: { readonly code: string | undefined; readonly error?: unknown },
  options: Options<typeof topicCreate>,
): NonNullable<Change["settled"]> {
  const isAccepted = code === "TOPIC_ALREADY_EXISTS" && options["if-not-exists"];
  return isAccepted ? { result: "unchanged" } : { result: "failed", error };
}

/** The names of all topic settings. */
async function topicSettingNames(): Promise<readonly string[]> {
  const { topicSettings } = await import("../../../config/settings/topic-settings.ts");
  return topicSettings.map(({ name }) => name);
}

function createdDifferences(wanted: NewTopic, created: CreatedTopic | undefined): Difference[] {
  const count = (
    reported: number | null | undefined,
    requested: number | undefined,
  ): string | number => reported ?? requested ?? "the broker's default";
  const { assignments } = wanted;
  return [
    difference(
      "partitions",
      null,
      count(created?.partitions, assignments?.length ?? wanted.partitions),
    ),
    difference(
      "replicas",
      null,
      count(created?.replicationFactor, assignments?.[0]?.length ?? wanted.replicationFactor),
    ),
    ...Object.entries(wanted.configs ?? {}).map(([name, value]) => difference(name, null, value)),
  ];
}

/** Existing topics, and settled changes for the missing ones. */
interface Found {
  readonly topics: readonly TopicDescription[];
  readonly missing: readonly Change[];
}

async function findTopics(
  cluster: Cluster,
  names: readonly string[],
  options: Options<typeof topicAlter | typeof topicDelete | typeof topicEmpty>,
  action: Change["action"],
): Promise<Found> {
  const topics: TopicDescription[] = [];
  const missing: Change[] = [];
  for (const outcome of await describeTopics(cluster, names)) {
    const { name, error } = outcome;
    if (error === undefined) {
      topics.push(outcome.value);
      continue;
    }
    if (error.code !== "UNKNOWN_TOPIC_OR_PARTITION") throw error;
    const settled = options["if-exists"]
      ? ({ result: "unchanged" } as const)
      : ({ result: "failed", error: await missingTopic(cluster, name) } as const);
    missing.push({ kind: "topic", name, action, differences: [], settled });
  }
  return { topics, missing };
}

interface Alteration extends Change {
  readonly partitions: number | undefined;
  readonly configs: readonly ConfigChange[];
  readonly subjects: readonly UndoSubject[];
}

/** `moldau topic alter`. */
export async function runAlter(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof topicAlter>,
): Promise<ExitCode> {
  const partitions = options.partitions;
  const replicas = options.replicas;
  const configs: ConfigChange[] = [
    ...[...options.config].map(([name, value]) => ({ name, value })),
    ...options.unset.map((name) => ({ name, value: null })),
  ];
  if (replicas !== undefined) {
    if (partitions !== undefined || configs.length > 0) {
      throw usageProblem("--replicas cannot be used with other changes", "run the command twice");
    }
    const { runResize } = await import("./topic-move.ts");
    return runResize(terminal, args, options, replicas);
  }
  if (options.throttle !== undefined || options["no-wait"]) {
    throw usageProblem("--throttle and --no-wait need --replicas");
  }
  if (partitions === undefined && configs.length === 0) {
    throw usageProblem(
      "there is nothing to alter",
      "add -p, --replicas, -c name=value or --unset name",
    );
  }
  return withCluster(terminal, options, async (cluster) => {
    const names = await topicNames(cluster, args, options);
    const { topics, missing } = await findTopics(cluster, names, options, "alter");
    const owners = await topicOwners(cluster, names);
    const changes = await Promise.all(
      topics.map((topic) =>
        alterationOf(cluster, topic, partitions, configs, owners.get(topic.name)),
      ),
    );
    const isDry = options["dry-run"];
    const checked = isDry ? await alter(cluster, changes, true) : [];
    const planned = changes.map((change, index): Alteration => {
      const { error } = checked[index] ?? {};
      return error === undefined || change.settled !== undefined
        ? change
        : { ...change, settled: { result: "failed", error } };
    });
    const nothing = { partitions: undefined, configs: [], subjects: [] };
    return carryOutWithUndo<Alteration>(terminal, options, cluster, {
      isRoutine: true,
      subjectsOf: ({ subjects }) => subjects,
      changes: [...planned, ...missing.map((change) => ({ ...change, ...nothing }))],
      apply: (open) => alter(cluster, open, false),
    });
  });
}

async function alterationOf(
  cluster: Cluster,
  topic: TopicDescription,
  partitions: number | undefined,
  configs: readonly ConfigChange[],
  program: string | undefined,
): Promise<Alteration> {
  const resource = { type: ConfigResourceType.topic, name: topic.name };
  const names = configs.map(({ name }) => name);
  const [described] = await describeConfigs(cluster, [resource], { names });
  const isUnknown = described?.error !== undefined;
  const before = new Map(described?.value?.map((entry) => [entry.name, entry]));
  const changed = configs.filter(({ name, value }) => {
    const entry = before.get(name);
    if (isUnknown) return true;
    return value === null ? entry?.source === "topic" : entry?.value !== value || entry.isDefault;
  });
  const { warnings, subjects } = await assessSettings(cluster, resource, changed);
  const grows = partitions !== undefined && partitions !== topic.partitions.length;
  const differences = [
    ...(grows ? [difference("partitions", topic.partitions.length, partitions)] : []),
    ...changed.map(({ name, value }) => {
      const entry = before.get(name);
      const after = value ?? valueWithout(entry, resource) ?? "(default)";
      return difference(name, isUnknown ? UNKNOWN : entry?.value, after);
    }),
  ];
  return {
    kind: "topic",
    name: topic.name,
    action: "alter",
    differences,
    partitions: grows ? partitions : undefined,
    configs: changed,
    subjects,
    warnings,
    note:
      grows && partitions > topic.partitions.length ? morePartitionsRisk(topic.name) : undefined,
    loss: grows
      ? lossOf(topic.name, program)
      : lossBySettings(
          topic.name,
          changed.map(({ name }) => name),
          program,
        ),
    ...(differences.length === 0 ? { settled: { result: "unchanged" } } : {}),
  };
}

/** Changes settings before partitions: they are refused more often, and added partitions cannot be removed. */
async function alter(
  cluster: Cluster,
  changes: readonly Alteration[],
  validateOnly: boolean,
): Promise<Outcome[]> {
  const configured = changes.filter(({ configs }) => configs.length > 0);
  const configs = await alterConfigs(
    cluster,
    configured.map(({ name, configs: of }) => ({
      resource: { type: ConfigResourceType.topic, name },
      changes: of,
    })),
    { validateOnly },
  );
  const errors = new Map<string, unknown>();
  for (const [index, { error }] of configs.entries()) {
    const change = configured[index];
    if (error === undefined || change === undefined) continue;
    const asked = change.configs.map(({ name }) => name);
    errors.set(change.name, explainSetting(error, asked, await topicSettingNames()));
  }
  const growing = changes.flatMap(({ name, partitions }) =>
    partitions === undefined || errors.has(name) ? [] : [{ topic: name, count: partitions }],
  );
  for (const { name, error } of await createPartitions(cluster, growing, { validateOnly })) {
    if (error !== undefined) errors.set(name, error);
  }
  return changes.map(({ name }) => ({ error: errors.get(name) }));
}

/** `moldau topic delete`. */
export function runDelete(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof topicDelete>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const names = await topicNames(cluster, args, options);
    const { topics, missing } = await findTopics(cluster, names, options, "delete");
    const owners = await topicOwners(cluster, names);
    const counts = await recordCounts(cluster, topics);
    const changes = topics.map(({ name, partitions }): Change => {
      const differences = [
        difference("partitions", partitions.length, null),
        difference("records", counts.get(name) ?? UNKNOWN, null),
      ];
      return {
        kind: "topic",
        name,
        action: "delete",
        differences,
        loss: lossOf(name, owners.get(name)),
      };
    });
    const shown = topics.map(({ name }) => name).join(", ");
    return carryOutWithUndo(terminal, options, cluster, {
      changes: [...changes, ...missing],
      countsOffsets: true,
      question: `Delete ${countText(topics.length, "topic")} with all records: ${shown}?`,
      apply: (open) =>
        deleteTopics(
          cluster,
          open.map(({ name }) => name),
        ),
    });
  });
}

/** The number of offsets between the first record and the end, by topic; missing if a partition does not tell. */
async function recordCounts(
  cluster: Cluster,
  topics: readonly TopicDescription[],
): Promise<ReadonlyMap<string, number>> {
  const led = topics.flatMap(({ name, partitions }) =>
    partitions
      .filter(({ leader }) => leader !== null)
      .map(({ partition }) => ({ topic: name, partition })),
  );
  const bounds = Map.groupBy(await listLogBounds(cluster, led), ({ topic }) => topic);
  const counts = new Map<string, number>();
  for (const { name, partitions } of topics) {
    const known = bounds.get(name)?.flatMap(({ value }) => value ?? []) ?? [];
    if (known.length < partitions.length) continue;
    counts.set(
      name,
      known.reduce((sum, { first, end }) => sum + end - first, 0),
    );
  }
  return counts;
}

interface Emptying extends Change {
  readonly partitions: readonly number[];
}

/** `moldau topic empty`: deletes records up to the high watermark. */
export function runEmpty(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof topicEmpty>,
): Promise<ExitCode> {
  const only = options.partition;
  const numbers = only === undefined ? undefined : parseNumbers(only);
  return withCluster(terminal, options, async (cluster) => {
    const names = await topicNames(cluster, args, options);
    const found = await findTopics(cluster, names, options, "empty");
    const owners = await topicOwners(cluster, names);
    const topics = found.topics.map((topic) => withPartitions(topic, numbers));
    const counts = await recordCounts(cluster, topics);
    const changes = topics.map(({ name, partitions }): Emptying => {
      const count = counts.get(name) ?? UNKNOWN;
      return {
        kind: "topic",
        name,
        action: "empty",
        differences: [difference("records", count, 0)],
        loss: lossOf(name, owners.get(name)),
        partitions: partitions.map(({ partition }) => partition),
        ...(count === 0 ? { settled: { result: "unchanged" } } : {}),
      };
    });
    const sum = [...counts.values()].reduce((all, count) => all + count, 0);
    const records =
      counts.size < topics.length
        ? "all records"
        : `${countText(sum, "record")} (counted by offsets)`;
    return carryOutWithUndo(terminal, options, cluster, {
      changes: [...changes, ...found.missing.map((change) => ({ ...change, partitions: [] }))],
      countsOffsets: true,
      question: `Delete ${records} of ${topics.map(({ name }) => name).join(", ")}?`,
      apply: (open) => empty(cluster, open),
    });
  });
}

function withPartitions(
  topic: TopicDescription,
  numbers: readonly number[] | undefined,
): TopicDescription {
  if (numbers === undefined) return topic;
  const there = topic.partitions.map(({ partition }) => partition);
  const missing = numbers.find((number) => !there.includes(number));
  if (missing !== undefined) {
    throw usageProblem(
      `${topic.name} has no partition ${missing}; it has 0 to ${there.length - 1}`,
    );
  }
  const partitions = topic.partitions.filter(({ partition }) => numbers.includes(partition));
  return { ...topic, partitions };
}

async function empty(cluster: Cluster, changes: readonly Emptying[]): Promise<Outcome[]> {
  const wanted = changes.flatMap(({ name, partitions }) =>
    partitions.map((partition) => ({ topic: name, partition, before: "end" as const })),
  );
  const deleted = await deleteRecords(cluster, wanted);
  return changes.map(({ name }): Outcome => {
    const failed = deleted.find(({ topic, error }) => topic === name && error !== undefined);
    return { error: failed?.error };
  });
}
