import { planElection } from "../../changes/cluster/election.ts";
import { planReassignment, type ReplicaChange } from "../../changes/placement/reassignment.ts";
import { throttleLogDirs, throttleMoves } from "../../changes/placement/replication-throttle.ts";
import { applyPlan, type Result } from "../../changes/plan.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { registeredBrokerIds } from "../../../libraries/client/calls/brokers.ts";
import {
  describeTopics,
  type TopicDescription,
} from "../../../libraries/client/calls/describe-topics.ts";
import { describeLogDirs, type ReplicaMove } from "../../../libraries/client/calls/log-dirs.ts";
import { valueOf } from "../../../libraries/client/calls/outcome.ts";
import { withTargets } from "../../../libraries/client/calls/target-replicas.ts";
import {
  alterPartitionReassignments,
  listPartitionReassignments,
  type Reassignment,
} from "../../../libraries/client/calls/reassignments.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { placeReplicas } from "../../../server/controller/rules/replica-placer.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { topicPartitionName, type TopicPartition } from "../../../common/core/topic-partition.ts";
import type { Options } from "../command-line/command.ts";
import { dryRunOption } from "../command-line/common-options.ts";
import { flag, text, whole, fileName } from "../command-line/option.ts";
import { refuseWith, warnWith, warnWithout } from "../command-line/flag-rules.ts";
import { entriesIn, partitionsIn } from "../files/partitions-json.ts";
import { readText } from "../files/read-file.ts";
import { parseNumbers } from "../../changes/input/partitions.ts";
import { reportDryRun } from "../terminal/dry-run.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { usageProblem } from "../terminal/problem.ts";
import { write, type Terminal } from "../terminal/terminal.ts";
import { printWarnings } from "../terminal/warnings.ts";
import { findLogDirReversals, logDirMoveLines, moveLogDirs } from "./log-dir-moves.ts";
import {
  kafkaCommand,
  kafkaOptions,
  needed,
  oneAction,
  refuseFlags,
  warn,
  formerConfig,
  type ToolCall,
} from "./options.ts";
import { runPlan, showPlan, throwFirstError } from "./plans.ts";
import { clearThrottles } from "./reassignment-throttles.ts";

/** How long moves between directories may wait for their replicas, as in Kafka's tool. */
const MOVE_TIMEOUT_MS = 10_000;

export const kafkaLeaderElection = kafkaCommand({
  name: "kafka-leader-election",
  options: {
    ...kafkaOptions,
    "election-type": text({
      takes: "type",
      about: "preferred or unclean",
      completes: ["preferred", "unclean"],
    }),
    topic: text({
      takes: "name",
      about: "elect a leader for a partition of this topic; needs --partition",
      completes: "topics",
    }),
    partition: whole({ takes: "number", min: 0, about: "partition of --topic" }),
    "all-topic-partitions": flag({ about: "elect leaders for all partitions" }),
    "path-to-json-file": fileName({ about: "elect leaders for the partitions in a JSON file" }),
    "admin.config": formerConfig,
    ...dryRunOption,
  },
  rules: [
    refuseWith(
      "--topic --partition --path-to-json-file",
      "--all-topic-partitions",
      "remove one of them",
    ),
    warnWith("--topic --partition", "--path-to-json-file"),
  ],
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const asked = needed(options, "election-type").toLowerCase();
    if (asked !== "preferred" && asked !== "unclean") {
      throw usageProblem(`there is no --election-type "${asked}"`, "use preferred or unclean");
    }
    const partitions = electionPartitions(options);
    const cluster = await connect();
    const plan = await planElection(cluster, asked, partitions, { validates: options["dry-run"] });
    throwFirstError(await runPlan(terminal, cluster, plan, options));
    if (options["dry-run"]) {
      const request = `request a leader election (${asked.toUpperCase()}) for partition`;
      return reportDryRun(terminal, plan.partitions?.map((name) => `${request} ${name}`) ?? []);
    }
    const outcomes = plan.result() ?? [];
    const names = (wanted: (outcome: (typeof outcomes)[number]) => boolean): string[] =>
      outcomes.filter(wanted).map(({ topic, partition }) => topicPartitionName(topic, partition));
    const elected = names(({ value }) => value?.elected === true);
    const right = names(({ value }) => value?.elected === false);
    const failed = outcomes.filter(({ error }) => error !== undefined);
    if (elected.length > 0) {
      const what = `Successfully completed leader election (${asked.toUpperCase()}) for partitions`;
      await write(terminal.stdout, `${what} ${elected.join(", ")}\n`);
    }
    if (right.length > 0 && partitions !== null) {
      await write(
        terminal.stdout,
        `Valid replica already elected for partitions ${right.join(", ")}\n`,
      );
    }
    for (const { name, error } of failed) {
      await write(
        terminal.stderr,
        `Error completing leader election (${asked.toUpperCase()}) for partition: ${name}: ${error?.message}\n`,
      );
    }
    if (failed.length === 0) return ExitCode.ok;
    return failed.length < outcomes.length ? ExitCode.partial : ExitCode.failed;
  },
});

function electionPartitions(options: Options<typeof kafkaLeaderElection>): TopicPartition[] | null {
  const file = options["path-to-json-file"];
  const topic = options.topic;
  if (options["all-topic-partitions"]) return null;
  if (file !== undefined) {
    const example = '{"partitions":[{"topic":"orders","partition":0}]}';
    const listed = partitionsIn(readText(file), { file, example }, () => ({}));
    const fitsFlags = listed.every(
      (entry) =>
        entry.topic === (topic ?? entry.topic) &&
        entry.partition === (options.partition ?? entry.partition),
    );
    if (!fitsFlags) refuseFlags(options, "path-to-json-file", ["topic", "partition"]);
    return listed;
  }
  if (topic === undefined) {
    throw usageProblem(
      "name the partitions: --all-topic-partitions, --topic with --partition, or --path-to-json-file",
    );
  }
  const partition = options.partition;
  if (partition === undefined) throw usageProblem("--partition is missing");
  return [{ topic, partition }];
}

const REASSIGN_EXAMPLE =
  '{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[1,2]}]}';

export const kafkaReassignPartitions = kafkaCommand({
  name: "kafka-reassign-partitions",
  options: {
    ...kafkaOptions,
    generate: flag({ about: "propose an assignment" }),
    execute: flag({ about: "start the reassignment" }),
    verify: flag({ about: "show the progress" }),
    cancel: flag({ about: "cancel the reassignment" }),
    list: flag({ about: "list current reassignments" }),
    "reassignment-json-file": fileName({ about: "the new assignment" }),
    "topics-to-move-json-file": fileName({ about: "for --generate" }),
    "broker-list": text({ takes: "ids", about: "for --generate" }),
    additional: flag({ about: "add to the current reassignments" }),
    "disallow-replication-factor-change": flag({ about: "keep the number of replicas" }),
    "disable-rack-aware": flag({ about: "for --generate: ignore the racks of brokers" }),
    throttle: whole({ takes: "rate", min: -1, about: "bytes per second between brokers" }),
    "replica-alter-log-dirs-throttle": whole({
      takes: "rate",
      min: -1,
      about: "bytes per second between directories",
    }),
    "preserve-throttles": flag({ about: "keep throttles with --verify and --cancel" }),
    timeout: whole({ takes: "ms", min: 1, about: "time to wait, in milliseconds" }),
    ...dryRunOption,
  },
  rules: [
    warnWith("--reassignment-json-file", "--generate --list"),
    warnWithout("--topics-to-move-json-file --broker-list --disable-rack-aware", "--generate"),
    warnWithout(
      "--additional --disallow-replication-factor-change --throttle --replica-alter-log-dirs-throttle",
      "--execute",
    ),
    warnWithout("--preserve-throttles", "--verify --cancel"),
  ],
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const action = oneAction(options, ["generate", "execute", "verify", "cancel", "list"]);
    const cluster = await connect();
    const call = { terminal, cluster, options };
    switch (action) {
      case "generate":
        await generate(call);
        return ExitCode.ok;
      case "list":
        await listOngoing(call);
        return ExitCode.ok;
      case "execute":
        return execute(call, wantedIn(options));
      case "verify":
        return verify(call, wantedIn(options));
      case "cancel":
        return cancel(call, wantedIn(options));
    }
  },
});

type Call = ToolCall<typeof kafkaReassignPartitions>;

type Wanted = TopicPartition & {
  readonly replicas: readonly number[];
  /** The log directory of each replica; `any` leaves it to the broker. */
  readonly logDirs?: readonly string[];
};

function wantedIn(options: Options<typeof kafkaReassignPartitions>): Wanted[] {
  const file = needed(options, "reassignment-json-file");
  return partitionsIn(readText(file), { file, example: REASSIGN_EXAMPLE }, (entry) => {
    const replicas = entry.integers("replicas");
    const dirs = entry.optional("log_dirs");
    if (dirs === undefined) return { replicas };
    const logDirs = Array.isArray(dirs) ? dirs.map(String) : [];
    if (logDirs.length === replicas.length) return { replicas, logDirs };
    throw usageProblem(
      `${file}: log_dirs has ${logDirs.length} entries, and replicas has ${replicas.length}`,
      'give each replica a directory or "any", or leave log_dirs out',
    );
  });
}

/** The replicas that the file puts into a directory. */
function logDirMovesOf(wanted: readonly Wanted[]): ReplicaMove[] {
  return wanted.flatMap(({ topic, partition, replicas, logDirs = [] }) =>
    replicas.flatMap((brokerId, index) => {
      const path = logDirs[index] ?? "any";
      return path === "any" ? [] : [{ topic, partition, brokerId, path }];
    }),
  );
}

/** Bytes per second of a flag; as in Kafka's tool, a negative number is no limit. */
function rateOf(rate: number | undefined): number | undefined {
  return rate === undefined || rate < 0 ? undefined : rate;
}

function names(partitions: readonly TopicPartition[]): string {
  return partitions.map(({ topic, partition }) => topicPartitionName(topic, partition)).join(",");
}

/** An assignment in the format of the tool. */
function assignmentJson(
  partitions: readonly Wanted[],
  dirOf: (partition: TopicPartition, broker: number) => string,
): string {
  return JSON.stringify({
    version: 1,
    partitions: partitions.map(({ topic, partition, replicas }) => ({
      topic,
      partition,
      replicas,
      log_dirs: replicas.map((broker) => dirOf({ topic, partition }, broker)),
    })),
  });
}

/** The current assignment of partitions. */
function replicasIn(topics: readonly TopicDescription[]): Wanted[] {
  return topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partition, replicas }) => ({ topic: name, partition, replicas })),
  );
}

async function currentJson(cluster: Cluster, partitions: readonly Wanted[]): Promise<string> {
  const outcomes = await describeLogDirs(cluster, null, { partitions });
  const dirs = new Map<string, string>();
  for (const { value } of outcomes) {
    for (const { path, replicas } of value?.logDirs ?? []) {
      for (const { topic, partition } of replicas)
        dirs.set(`${value?.brokerId} ${topic}-${partition}`, path);
    }
  }
  return assignmentJson(
    partitions,
    ({ topic, partition }, broker) => dirs.get(`${broker} ${topic}-${partition}`) ?? "any",
  );
}

async function generate({ terminal, cluster, options }: Call): Promise<void> {
  const file = needed(options, "topics-to-move-json-file");
  const brokers = parseNumbers(needed(options, "broker-list"));
  const example = '{"version":1,"topics":[{"topic":"orders"}]}';
  const listed = entriesIn(readText(file), { file, list: "topics", example });
  const topics = listed.map((entry) => entry.text("topic"));
  const described = (await describeTopics(cluster, topics)).map((outcome) => valueOf(outcome));
  const current = (await withTargets(cluster, described)).flatMap(({ name: topic, partitions }) =>
    partitions.map(({ partition, target, replicas }) => ({
      topic,
      partition,
      replicas: target ?? replicas,
    })),
  );
  const short = current.find(({ replicas }) => replicas.length > brokers.length);
  if (short !== undefined) {
    throw usageProblem(
      `${short.topic} has ${short.replicas.length} replicas, but --broker-list only ${brokers.length} brokers`,
    );
  }
  const placed = options["disable-rack-aware"]
    ? undefined
    : await overRacks(terminal, cluster, current, brokers);
  const proposed =
    placed ??
    current.map((partition, index) => ({
      ...partition,
      replicas: partition.replicas.map((_, at) => brokers[(index + at) % brokers.length] ?? 0),
    }));
  const before = `Current partition replica assignment\n${await currentJson(cluster, current)}\n`;
  const after = `Proposed partition reassignment configuration\n${assignmentJson(proposed, () => "any")}\n`;
  await write(terminal.stdout, `${before}\n${after}`);
}

/** Spreads each partition over the racks as the controller does; `undefined` unless all of the brokers have a rack. */
async function overRacks(
  terminal: Terminal,
  cluster: Cluster,
  partitions: readonly Wanted[],
  ids: readonly number[],
): Promise<Wanted[] | undefined> {
  const brokers = [...new Set(ids)].map((id) => ({
    id,
    rack: cluster.brokers.get(id)?.rack ?? null,
    fenced: false,
  }));
  const without = brokers.filter(({ rack }) => rack === null).map(({ id }) => id);
  if (without.length > 0) {
    const warning = `The proposal ignores racks, because these brokers have no known rack: ${without.join(", ")}.`;
    if (without.length < brokers.length) await printWarnings(terminal, [warning]);
    return undefined;
  }
  const alike = Map.groupBy(partitions, ({ topic, replicas }) => `${topic} ${replicas.length}`);
  return [...alike.values()].flatMap((some) => {
    const factor = some[0]?.replicas.length ?? 0;
    const placement = placeReplicas(brokers, some.length, factor, terminal.platform.random);
    if (!placement.ok) throw usageProblem(placement.reason);
    return some.map((partition, index) => ({
      ...partition,
      replicas: placement.assignments[index]!,
    }));
  });
}

async function listOngoing({ terminal, cluster }: Call): Promise<void> {
  const ongoing = await listPartitionReassignments(cluster, null);
  if (ongoing.length === 0) {
    await write(terminal.stdout, "No partition reassignments found.\n");
    return;
  }
  const lines = ongoing.map(({ topic, partition, replicas, addingReplicas, removingReplicas }) => {
    const adding =
      addingReplicas.length === 0 ? "" : ` adding replicas: ${addingReplicas.join(",")}.`;
    const removing =
      removingReplicas.length === 0 ? "" : ` removing replicas: ${removingReplicas.join(",")}.`;
    return `${topicPartitionName(topic, partition)}: replicas: ${replicas.join(",")}.${adding}${removing}\n`;
  });
  await write(terminal.stdout, `Current partition reassignments:\n${lines.join("")}`);
}

async function execute(
  { terminal, cluster, options }: Call,
  wanted: readonly Wanted[],
): Promise<ExitCode> {
  const ongoing = await listPartitionReassignments(cluster, null);
  if (ongoing.length > 0 && !options.additional) {
    throw usageProblem(
      "Cannot execute because there is an existing partition assignment.",
      "use --additional to override this check, or see --list",
    );
  }
  const topics = [...new Set(wanted.map(({ topic }) => topic))];
  const there = replicasIn((await describeTopics(cluster, topics)).map(valueOf));
  const isWanted = (one: TopicPartition): boolean =>
    wanted.some(({ topic, partition }) => topic === one.topic && partition === one.partition);
  const before = await currentJson(cluster, there.filter(isWanted));
  await write(
    terminal.stdout,
    `Current partition replica assignment\n\n${before}\n\nSave this to use as the --reassignment-json-file option during rollback\n`,
  );
  const mistakes = await mistakesIn(cluster, wanted, there);
  for (const mistake of mistakes) await warn(terminal, `Error reassigning partition ${mistake}`);
  if (mistakes.length > 0) return ExitCode.failed;
  const plan = await planReassignment(cluster, wanted, {
    allowReplicationFactorChange: !options["disallow-replication-factor-change"],
  });
  await showPlan(terminal, plan);
  const moves = logDirMovesOf(wanted);
  if (options["dry-run"])
    return reportDryRun(
      terminal,
      wanted.map((move) => `assign ${names([move])} to brokers ${move.replicas.join()}`),
    );
  const rate = rateOf(options.throttle);
  const logDirsRate = rateOf(options["replica-alter-log-dirs-throttle"]);
  if (rate !== undefined || logDirsRate !== undefined) {
    await write(
      terminal.stdout,
      "Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.\n",
    );
  }
  if (rate !== undefined) {
    await throttleMoves(cluster, { wanted, current: there, ongoing }, rate);
    await write(terminal.stdout, `The inter-broker throttle limit was set to ${rate} B/s\n`);
  }
  if (logDirsRate !== undefined) {
    const brokers = new Set(moves.map(({ brokerId }) => brokerId));
    await throttleLogDirs(cluster, brokers, logDirsRate);
    const limit = `${logDirsRate} B/s`;
    await write(terminal.stdout, `The replica-alter-dir throttle limit was set to ${limit}\n`);
  }
  const exitCode = await reportStarted(terminal, await applyPlan(plan));
  if (exitCode !== ExitCode.ok) return exitCode;
  const isMoving = await moveLogDirs(terminal, cluster, moves, options.timeout ?? MOVE_TIMEOUT_MS);
  return isMoving ? ExitCode.ok : ExitCode.partial;
}

/** As in Kafka's tool, one of these mistakes prevents all moves and throttles of the file. */
async function mistakesIn(
  cluster: Cluster,
  wanted: readonly Wanted[],
  current: readonly Wanted[],
): Promise<string[]> {
  const existing = new Set(current.map((partition) => names([partition])));
  const registered = await orUnknown(registeredBrokerIds(cluster));
  return wanted.flatMap(({ topic, partition, replicas }) => {
    const name = topicPartitionName(topic, partition);
    if (!existing.has(name)) return `${name}: the partition does not exist`;
    if (replicas.length === 0) return `${name}: the list of replicas is empty`;
    if (new Set(replicas).size < replicas.length) return `${name}: a broker is listed twice`;
    const unknown = replicas.find((id) => registered?.includes(id) === false);
    return unknown === undefined ? [] : `${name}: broker ${unknown} is not registered`;
  });
}

async function reportStarted(
  terminal: Terminal,
  results: readonly Result<ReplicaChange>[],
): Promise<ExitCode> {
  const done = results.flatMap(({ change, error }) => (error === undefined ? change : []));
  if (done.length > 0) {
    const noun = done.length === 1 ? "reassignment" : "reassignments";
    await write(terminal.stdout, `Successfully started partition ${noun} for ${names(done)}\n`);
  }
  for (const { change, error } of results) {
    if (error !== undefined)
      await warn(terminal, `Error reassigning partition ${change.name}: ${messageOf(error)}`);
  }
  if (done.length === results.length) return ExitCode.ok;
  return done.length > 0 ? ExitCode.partial : ExitCode.failed;
}

async function verify(
  { terminal, cluster, options }: Call,
  wanted: readonly Wanted[],
): Promise<ExitCode> {
  // The brokers' rates also limit the moves of other partitions.
  const ongoing = await listPartitionReassignments(cluster, null);
  const described = await describeTopics(cluster, [...new Set(wanted.map(({ topic }) => topic))]);
  // A topic that was deleted during its move must not keep the brokers throttled.
  const there = replicasIn(
    described.filter(({ error }) => error?.code !== "UNKNOWN_TOPIC_OR_PARTITION").map(valueOf),
  );
  const lines = wanted.map(({ topic, partition, replicas }) => {
    const name = topicPartitionName(topic, partition);
    const isUnderWay = ongoing.some((one) => one.topic === topic && one.partition === partition);
    if (isUnderWay) return `Reassignment of partition ${name} is still in progress.`;
    const now = there.find((one) => one.topic === topic && one.partition === partition);
    if (now === undefined) return `There is no partition ${name}.`;
    return now.replicas.join() === replicas.join()
      ? `Reassignment of partition ${name} is completed.`
      : `There is no active reassignment of partition ${name}, but replica set is ${now.replicas.join(",")} rather than ${replicas.join(",")}.`;
  });
  const moves = await logDirMoveLines(cluster, logDirMovesOf(wanted));
  const status = [...lines, ...moves.lines].join("\n");
  await write(terminal.stdout, `Status of partition reassignment:\n${status}\n`);
  const isOver = ongoing.length === 0 && !moves.isUnderWay;
  if (isOver && !options["preserve-throttles"]) {
    if (options["dry-run"]) await reportDryRun(terminal, ["clear the throttles"]);
    else await clearThrottles(terminal, cluster, wanted);
  }
  throwFirstError(described);
  return ExitCode.ok;
}

async function cancel(
  { terminal, cluster, options }: Call,
  wanted: readonly Wanted[],
): Promise<ExitCode> {
  const ongoing = await listPartitionReassignments(cluster, wanted);
  // The cancellation deletes the new replicas, so their brokers need not answer.
  const adding = new Map(ongoing.map((move) => [names([move]), move.addingReplicas]));
  const places = logDirMovesOf(wanted).filter(
    (move) => adding.get(names([move]))?.includes(move.brokerId) !== true,
  );
  const { reversals, unknown } = await findLogDirReversals(cluster, places);
  // A move that may still be running must keep its limit.
  const clears = !options["preserve-throttles"] && unknown === undefined;
  if (ongoing.length === 0)
    await write(terminal.stdout, "None of the specified partition reassignments are active.\n");
  if (options["dry-run"]) {
    return reportDryRun(terminal, [
      ...(ongoing.length === 0 ? [] : [`cancel the reassignment of ${names(ongoing)}`]),
      ...reversals.map(
        (move) => `keep ${names([move])} in ${move.path} on broker ${move.brokerId}`,
      ),
      ...(clears ? ["clear the throttles"] : []),
    ]);
  }
  if (ongoing.length > 0) {
    const none = ongoing.map(({ topic, partition }): Reassignment => ({
      topic,
      partition,
      replicas: null,
    }));
    for (const outcome of await alterPartitionReassignments(cluster, none)) valueOf(outcome);
    const noun = ongoing.length === 1 ? "reassignment" : "reassignments";
    await write(
      terminal.stdout,
      `Successfully cancelled partition ${noun} for: ${names(ongoing)}\n`,
    );
  }
  if (unknown !== undefined)
    await write(
      terminal.stderr,
      `Error cancelling log directory moves: ${unknown}. The throttles stay in place.\n`,
    );
  else if (reversals.length === 0)
    await write(terminal.stdout, "None of the specified partition moves are active.\n");
  const isReversed = await moveLogDirs(
    terminal,
    cluster,
    reversals,
    options.timeout ?? MOVE_TIMEOUT_MS,
  );
  if (!isReversed || unknown !== undefined)
    return ongoing.length > 0 ? ExitCode.partial : ExitCode.failed;
  if (clears) await clearThrottles(terminal, cluster, [...wanted, ...ongoing], reversals);
  return ExitCode.ok;
}
