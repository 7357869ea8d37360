/** What `kafka-consumer-groups` and `kafka-streams-groups` do with committed offsets. */

import type { WantedOffset, OffsetTarget } from "../../changes/groups/offset-moves.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { wantedIn } from "../commands/groups/group-reset.ts";
import { noOffsets } from "../files/offsets-csv.ts";
import { readText } from "../files/read-file.ts";
import { parseIsoDuration } from "../parsing/duration.ts";
import { parseTime } from "../../changes/input/position.ts";
import { flag, whole, text, fileName, type Values } from "../command-line/option.ts";
import { refuseWith, warnWith, warnWithout, type FlagRule } from "../command-line/flag-rules.ts";
import { partitionsOf } from "../resources/topics.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { Problem, problemOf, usageProblem } from "../terminal/problem.ts";
import { printWarnings } from "../terminal/warnings.ts";
import { write, type Terminal } from "../terminal/terminal.ts";
import { needed, kafkaTable, oneAction, refuseFlags, warn } from "./options.ts";
import { reportDryRun } from "../terminal/dry-run.ts";
import {
  isShareGroup,
  readGroup,
  readGroups,
  type FoundGroup,
} from "../../changes/groups/read-groups.ts";
import { planOffsetDeletion } from "../../changes/groups/offset-deletion.ts";
import {
  planOffsetReset,
  type OffsetChange,
  type OffsetReset,
} from "../../changes/groups/offset-reset.ts";
import { internalTopicsOfGroup } from "../../changes/groups/internal-topics.ts";
import { kafkaError } from "../../../libraries/client/errors/errors.ts";
import { pushAll } from "../../../common/core/lists.ts";
import { reportKeptTopics } from "./group-deletion.ts";
import { runPlan, throwFirstError } from "./plans.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { parsePartitions } from "../../changes/input/partitions.ts";
import { BadRequest } from "../../changes/input/checks.ts";

/** The topics that the flags of a tool name. */
export interface NamedTopics {
  /** Each is `orders` or `orders:0,1`. */
  readonly topics: readonly string[];
  /** The partitions of a group, if the flag for all topics is given. */
  readonly all: ((group: FoundGroup) => readonly TopicPartition[]) | undefined;
  /** The flags, for a command line that has none of them. */
  readonly flags: string;
}

/** The new offsets of `--reset-offsets`. */
export const offsetResets = {
  "to-earliest": flag({ about: "reset to the first record" }),
  "to-latest": flag({ about: "reset to the end of the log" }),
  "to-current": flag({ about: "keep the committed offsets" }),
  "to-offset": whole({
    takes: "offset",
    min: -Number.MAX_SAFE_INTEGER,
    about: "reset to this offset",
  }),
  "shift-by": whole({
    takes: "count",
    min: -Number.MAX_SAFE_INTEGER,
    about: "move by this many offsets; negative is back",
  }),
  "to-datetime": text({
    takes: "time",
    about: "reset to the first record after a time: YYYY-MM-DDThh:mm:ss.sss",
  }),
  "by-duration": text({
    takes: "duration",
    about: "reset to the first record of the last PnDTnHnMnS",
  }),
  "from-file": fileName({ about: "reset to offsets from a file of topic,partition,offset lines" }),
  execute: flag({ about: "make the change; without it, the new offsets are only shown" }),
  "dry-run": flag({ about: "only show the new offsets, or what would be deleted" }),
  export: flag({ about: "print the new offsets as lines for --from-file" }),
};

/** The rules that both tools have. `topics` are their flags for some topics and for all topics. */
export function groupRules(topics: string, allTopics: string): FlagRule[] {
  return [
    refuseWith(topics, "--delete", "remove one of them"),
    warnWith("--group --all-groups", "--list --validate-regex"),
    warnWithout("--members --offsets --verbose", "--describe"),
    warnWith("--offsets --members", "--state --members"),
    warnWithout("--state", "--list --describe --all-groups"),
    warnWithout(`${topics} ${allTopics}`, "--reset-offsets --delete-offsets"),
    warnWithout(`--${SPECIFICATIONS.join(" --")} --export`, "--reset-offsets"),
    warnWith(`${topics} ${allTopics}`, "--from-file"),
    warnWith("--execute", "--list --describe --validate-regex"),
  ];
}

/** `--group` beside `--all-groups` is refused, unless the action only reads. */
export async function checkGroupFlags(
  terminal: Terminal,
  action: string,
  options: { readonly group: readonly string[]; readonly "all-groups": boolean },
): Promise<void> {
  if (action === "list") return;
  if (action !== "describe") refuseFlags(options, "all-groups", ["group"]);
  else if (options["all-groups"] && options.group.length > 0)
    await printWarnings(terminal, ["--group has no effect with --all-groups"]);
}

/** Deletes committed offsets of topics. */
export async function deleteOffsets(
  terminal: Terminal,
  cluster: Cluster,
  group: string,
  options: Pick<Values<typeof offsetResets>, "dry-run">,
  named: NamedTopics,
): Promise<ExitCode> {
  const found = await readGroup(cluster, group);
  const { partitions, errors } = await existingPartitions(cluster, named, found);
  if (errors.length > 0 && (partitions.length === 0 || options["dry-run"])) throw errors[0];
  for (const error of errors) await warn(terminal, `Error: ${error.message}`);
  const plan = await planOffsetDeletion(cluster, found, partitions);
  const outcomes = await runPlan(terminal, cluster, plan, options);
  if (options["dry-run"])
    return reportDryRun(
      terminal,
      partitions.map(
        ({ topic, partition }) => `delete the offset of group ${group} for ${topic}-${partition}`,
      ),
    );
  const isAllDone = errors.length === 0 && outcomes.every(({ error }) => error === undefined);
  const said = isAllDone
    ? `Request succeeded for deleting offsets from group ${group}.`
    : `Error: Encountered some partition-level error, see the follow-up details.`;
  const table = kafkaTable(outcomes, [
    { title: "TOPIC", of: ({ change }) => change.topic },
    { title: "PARTITION", of: ({ change }) => change.partition, width: 10 },
    {
      title: "STATUS",
      of: ({ error }) => (error === undefined ? "Successful" : `Error: ${messageOf(error)}`),
    },
  ]);
  await write(terminal.stdout, `${said}\n\n${table}`);
  return isAllDone ? ExitCode.ok : ExitCode.partial;
}

/** As in Kafka's tools, a missing topic or partition does not prevent the deletion of the other offsets. */
async function existingPartitions(
  cluster: Cluster,
  named: NamedTopics,
  group: FoundGroup,
): Promise<{
  readonly partitions: readonly TopicPartition[];
  readonly errors: readonly Problem[];
}> {
  if (named.all !== undefined || named.topics.length === 0)
    return { partitions: await chosenPartitions(cluster, named, group), errors: [] };
  const partitions: TopicPartition[] = [];
  const errors: Problem[] = [];
  const places = named.topics
    .map(parsePartitions)
    .flatMap(
      ({ topic, partitions: numbers }) => numbers?.map((number) => `${topic}:${number}`) ?? topic,
    );
  for (const place of places) {
    try {
      pushAll(partitions, await partitionsOf(cluster, [place]));
    } catch (thrown) {
      if (!(thrown instanceof Problem || thrown instanceof BadRequest)) throw thrown;
      errors.push(problemOf(thrown));
    }
  }
  return { partitions, errors };
}

const DRY_RUN_WARNING =
  "WARN: No action will be performed as the --execute option is missing. You should add the --dry-run option " +
  "explicitly if you are scripting this command.";

type ResetOptions = Values<typeof offsetResets> & {
  readonly "delete-all-internal-topics"?: boolean;
  readonly "delete-internal-topic"?: readonly string[];
};

/** Plans new offsets of groups, and sets them with `--execute`. A group with members does not prevent the reset of the others. */
export async function resetOffsets(
  terminal: Terminal,
  cluster: Cluster,
  names: readonly string[],
  options: ResetOptions,
  named: NamedTopics,
): Promise<ExitCode> {
  if (options.execute && options["dry-run"])
    throw usageProblem("only one of --execute and --dry-run");
  if (!options.execute && !options["dry-run"]) await warn(terminal, DRY_RUN_WARNING);
  const target = targetOf(options, terminal.platform.clock.nowMs());
  if (target !== undefined && named.all !== undefined && named.topics.length > 0)
    await printWarnings(terminal, [named.flags.replace(" or ", " has no effect with ")]);
  const groups = await readGroups(cluster, [...new Set(names)]);
  const { idle = [], active = [] } = Object.groupBy(groups, ({ description }) =>
    options.execute && (description?.members.length ?? 0) > 0 ? "active" : "idle",
  );
  const inFile = target === undefined ? offsetsInFile(options, names) : undefined;
  const namedTopics = [...new Set(options["delete-internal-topic"])];
  const resets: OffsetReset[] = [];
  for (const group of idle) {
    if (group.offsetsError !== undefined) throw group.offsetsError;
    if (isShareGroup(group)) throw shareGroupError(group.name);
    const wanted =
      target === undefined
        ? (inFile?.get(group.name) ?? [])
        : await offsetsAt(cluster, named, group, target);
    const once = resets.length === 0 ? namedTopics : [];
    const deletedTopics = options["delete-all-internal-topics"]
      ? internalTopicsOfGroup(group)
      : once;
    resets.push({ group, wanted, deletedTopics });
  }
  const plan = await planOffsetReset(cluster, resets, { commitsUnchanged: true });
  const results = await runPlan(terminal, cluster, plan, { "dry-run": !options.execute });
  throwFirstError(results.slice(0, plan.moves.length));
  if (idle.length > 0 || active.length === 0)
    await write(
      terminal.stdout,
      options.export ? movesCsv(plan.moves, groups.length > 1) : movesTable(plan.moves),
    );
  // A misspelt name must not look like a deleted state.
  const deletions = results
    .slice(plan.moves.length)
    .map((result) =>
      result.unchanged && namedTopics.includes(result.change.name)
        ? { ...result, error: new Error("the topic does not exist") }
        : result,
    );
  const keepsTopics = await reportKeptTopics(terminal, deletions);
  if (active.length > 0) throw activeGroups(active);
  return keepsTopics ? ExitCode.partial : ExitCode.ok;
}

function shareGroupError(group: string): Error {
  return kafkaError(`Group '${group}' is a share group, which this tool cannot reset.`, {
    code: "GROUP_ID_NOT_FOUND",
    remedy: "List the groups with their types: moldau kafka-groups --list",
  });
}

function activeGroups(groups: readonly FoundGroup[]): Problem {
  const sentences = groups.map(
    ({ name, description }) =>
      `Assignments can only be reset if the group '${name}' is inactive, but the current state is ${description?.state}.`,
  );
  return new Problem("MLD3013", sentences.join(" "), {
    remedy: "stop all members of the group first",
  });
}

function offsetsInFile(
  options: ResetOptions,
  groups: readonly string[],
): ReadonlyMap<string, readonly WantedOffset[]> {
  const file = needed(options, "from-file");
  const text = readText(file);
  const offsets = new Map(groups.map((group) => [group, wantedIn(text, file, group)]));
  if ([...offsets.values()].every(({ length }) => length === 0))
    throw noOffsets(file, groups.join(", "));
  return offsets;
}

async function offsetsAt(
  cluster: Cluster,
  named: NamedTopics,
  group: FoundGroup,
  target: OffsetTarget,
): Promise<WantedOffset[]> {
  const partitions = await chosenPartitions(cluster, named, group);
  return partitions.map(({ topic, partition }) => ({ topic, partition, target }));
}

function movesCsv(moves: readonly OffsetChange[], withGroups: boolean): string {
  const lines = moves.map(
    ({ group, topic, partition, offset }) =>
      `${withGroups ? `${group},` : ""}${topic},${partition},${offset}\n`,
  );
  return `${lines.join("")}\n`;
}

function movesTable(moves: readonly OffsetChange[]): string {
  const table = kafkaTable(moves, [
    { title: "GROUP", of: ({ group }) => group },
    { title: "TOPIC", of: ({ topic }) => topic },
    { title: "PARTITION", of: ({ partition }) => partition, width: 10 },
    { title: "NEW-OFFSET", of: ({ offset }) => offset, width: 0 },
  ]);
  return `\n${table}`;
}

const SPECIFICATIONS = [
  "to-datetime",
  "by-duration",
  "to-earliest",
  "to-latest",
  "shift-by",
  "from-file",
  "to-current",
  "to-offset",
] as const;

/** The target of the reset; undefined if a file has the offsets. */
function targetOf(options: Values<typeof offsetResets>, nowMs: number): OffsetTarget | undefined {
  switch (oneAction(options, SPECIFICATIONS)) {
    case "from-file":
      return undefined;
    case "to-earliest":
      return { kind: "earliest" };
    case "to-latest":
      return { kind: "latest" };
    case "to-current":
      return { kind: "current" };
    case "to-offset":
      return { kind: "offset", offset: Math.max(0, options["to-offset"] ?? 0) };
    case "shift-by":
      return {
        kind: "shift",
        count: options["shift-by"] ?? 0,
      };
    case "by-duration": {
      const given = options["by-duration"] ?? "";
      const durationMs = parseIsoDuration(given);
      if (durationMs !== undefined) return { kind: "time", timeMs: Math.round(nowMs - durationMs) };
      throw usageProblem(
        `--by-duration does not understand "${given}"`,
        "write PnDTnHnMnS, such as P1DT2H",
      );
    }
    case "to-datetime": {
      const given = (options["to-datetime"] ?? "").replace(/T.*[+-]\d\d$/, "$&:00");
      // In Kafka's tool, times without a zone are UTC.
      const hasZone = /(?:Z|[+-]\d\d:?\d\d)$/.test(given);
      const timeMs = parseTime(hasZone ? given : `${given}Z`);
      if (timeMs !== undefined) return { kind: "time", timeMs };
      throw usageProblem(
        `--to-datetime does not understand "${given}"`,
        "write YYYY-MM-DDThh:mm:ss.sss",
      );
    }
  }
}

/** The partitions that the flags name. */
async function chosenPartitions(
  cluster: Cluster,
  { topics, all, flags }: NamedTopics,
  group: FoundGroup,
): Promise<readonly TopicPartition[]> {
  if (all !== undefined) return all(group);
  if (topics.length === 0) {
    throw usageProblem(`name the topics: ${flags}`);
  }
  return partitionsOf(cluster, topics);
}
