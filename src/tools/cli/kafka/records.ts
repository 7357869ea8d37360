import { planRecordDeletion } from "../../changes/topics/record-deletion.ts";
import { listTopics } from "../../../libraries/client/calls/describe-topics.ts";
import {
  listOffsets,
  type OffsetPlace,
  type OffsetQuery,
} from "../../../libraries/client/calls/offsets.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { topicPartitionName } from "../../../common/core/topic-partition.ts";
import type { Options } from "../command-line/command.ts";
import { dryRunOption } from "../command-line/common-options.ts";
import { flag, text } from "../command-line/option.ts";
import { readText } from "../files/read-file.ts";
import { wholeName } from "../parsing/name-patterns.ts";
import { parseNumbers } from "../../changes/input/partitions.ts";
import { reportDryRun } from "../terminal/dry-run.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import { write } from "../terminal/terminal.ts";
import { parseOffsetsJson } from "../commands/records/record-delete.ts";
import { kafkaCommand, kafkaOptions, needed } from "./options.ts";
import { runPlan, showPlan } from "./plans.ts";

const TIMES: Readonly<Record<string, OffsetPlace>> = {
  latest: "latest",
  "-1": "latest",
  earliest: "earliest",
  "-2": "earliest",
  "max-timestamp": "maxTimestamp",
  "-3": "maxTimestamp",
  "earliest-local": "earliestLocal",
  "-4": "earliestLocal",
  "latest-tiered": "latestTiered",
  "-5": "latestTiered",
  "earliest-pending-upload": "earliestPendingUpload",
  "-6": "earliestPendingUpload",
};

/** Selects partitions. */
type Wants = (topic: string, partition: number) => boolean;

export const kafkaGetOffsets = kafkaCommand({
  name: "kafka-get-offsets",
  options: {
    ...kafkaOptions,
    topic: text({
      takes: "regex",
      about: "topics that match a regular expression",
      completes: "topics",
    }),
    "topic-partitions": text({
      takes: "list",
      about: "topic1:1,topic2:0-3,topic3,topic4:5-,topic5:-3",
    }),
    partitions: text({ takes: "ids", about: "only these partitions" }),
    time: text({
      takes: "time",
      about:
        "a timestamp, latest (default), earliest, max-timestamp, earliest-local, latest-tiered, earliest-pending-upload; or -1 to -6",
    }),
    "exclude-internal-topics": flag({ about: "leave out internal topics" }),
  },
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const time = options.time ?? "latest";
    const at = TIMES[time] ?? (/^\d+$/.test(time) ? { timestamp: Number(time) } : undefined);
    if (at === undefined) {
      throw usageProblem(
        `--time does not understand "${time}"`,
        `use a timestamp, or one of ${Object.keys(TIMES).join(", ")}`,
      );
    }
    const wants = wantsOf(options);
    const cluster = await connect();
    const includeInternal = !options["exclude-internal-topics"];
    const topics = await listTopics(cluster, { includeInternal });
    const wanted = topics
      .flatMap(({ name, partitions }) => partitions.map((one) => ({ ...one, topic: name })))
      .filter(({ topic, partition }) => wants(topic, partition));
    if (wanted.length === 0) {
      throw new Problem(
        "MLD3010",
        "Error occurred: Could not match any topic-partitions with the specified filters",
        {
          exitCode: ExitCode.notFound,
        },
      );
    }
    const skip = (topic: string, partition: number, reason: string): Promise<void> =>
      write(
        terminal.stderr,
        `Skip getting offsets for topic-partition ${topic}-${partition} due to error: ${reason}\n`,
      );
    const queries: OffsetQuery[] = [];
    for (const { topic, partition, leader } of wanted) {
      if (leader === null) await skip(topic, partition, "it has no leader");
      else queries.push({ topic, partition, at });
    }
    for (const { topic, partition, value, error } of await listOffsets(cluster, queries)) {
      if (error !== undefined) {
        await skip(topic, partition, error.message);
      } else if (value.offset !== null) {
        await write(terminal.stdout, `${topic}:${partition}:${value.offset}\n`);
      }
    }
    return ExitCode.ok;
  },
});

function wantsOf(options: Options<typeof kafkaGetOffsets>): Wants {
  const list = options["topic-partitions"];
  const topic = options.topic;
  const partitions = options.partitions;
  if (list !== undefined) {
    if (topic !== undefined || partitions !== undefined) {
      throw usageProblem("--topic-partitions cannot be used with --topic or --partitions");
    }
    const rules = list.split(",").map(ruleOf);
    return (name, partition) => rules.some((rule) => rule(name, partition));
  }
  const pattern = topic === undefined ? undefined : wholeName(topic);
  const numbers = partitions === undefined ? undefined : parseNumbers(partitions);
  return (name, partition) =>
    (pattern?.test(name) ?? true) && (numbers?.includes(partition) ?? true);
}

/** Parses `topic:0`, `topic:0-3` (without 3), `topic:5-`, `topic:-3` or `topic`; topics are patterns. */
function ruleOf(text: string): Wants {
  const match = /^([^:,]*)(?::(?:(\d+)|(\d*)-(\d*))?)?$/.exec(text);
  if (match === null) throw usageProblem(`--topic-partitions does not understand "${text}"`);
  const [, topic = "", one, from = "", to = ""] = match;
  const pattern = topic === "" ? undefined : wholeName(topic);
  const isRange = match[3] !== undefined;
  const isWanted = (partition: number): boolean => {
    if (one !== undefined) return partition === Number(one);
    if (!isRange) return true;
    return partition >= Number(from || 0) && partition < (to === "" ? Infinity : Number(to));
  };
  return (name, partition) => (pattern?.test(name) ?? true) && isWanted(partition);
}

export const kafkaDeleteRecords = kafkaCommand({
  name: "kafka-delete-records",
  options: {
    ...kafkaOptions,
    "offset-json-file": text({
      takes: "file",
      about: '{"partitions":[{"topic":"orders","partition":0,"offset":120}],"version":1}',
      completes: "files",
    }),
    ...dryRunOption,
  },
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const file = needed(options, "offset-json-file");
    const wanted = parseOffsetsJson(readText(file), file);
    const cluster = await connect();
    const deletions = wanted.map(({ topic, partition, at }) => {
      const before = at.kind === "offset" ? at.offset : ("end" as const);
      return { topic, partition, before };
    });
    const plan = await planRecordDeletion(cluster, deletions);
    if (options["dry-run"]) {
      for (const { topic } of wanted) await cluster.topic(topic);
      await showPlan(terminal, plan);
      const changes = wanted.map(({ topic, partition, at }) => {
        const records =
          at.kind === "offset" ? `the records before offset ${at.offset}` : "all records";
        return `delete ${records} of ${topicPartitionName(topic, partition)}`;
      });
      return reportDryRun(terminal, changes);
    }
    await write(terminal.stdout, "Executing records delete operation\n");
    const outcomes = await runPlan(terminal, cluster, plan, options);
    const lines = outcomes.map(({ change, value, error }) => {
      const said =
        value === undefined ? `error: ${messageOf(error)}` : `low_watermark: ${value.lowWatermark}`;
      return `partition: ${change.name}\t${said}\n`;
    });
    await write(terminal.stdout, `Records delete operation completed:\n${lines.join("")}`);
    const failed = outcomes.filter(({ error }) => error !== undefined).length;
    if (failed === 0) return ExitCode.ok;
    return failed < outcomes.length ? ExitCode.partial : ExitCode.failed;
  },
});
