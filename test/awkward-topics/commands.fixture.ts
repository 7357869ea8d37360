/** The commands of `moldau`, and Kafka's tools. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { jsonLines, type CommandOutcome } from "../cli/moldau.fixture.ts";
import { StreamsMember } from "../client/streams-member.fixture.ts";
import type { AwkwardCluster } from "./awkward-cluster.fixture.ts";
import { isInLog, logsOf, recordsOf } from "./expected.fixture.ts";
import { differences } from "./judge.fixture.ts";
import {
  canBeCopied,
  hasPartition,
  hasStart,
  placeOf,
  RANGES,
  spell,
  timeOf,
  type Answer,
  type FrontEnd,
  type Position,
  type Question,
} from "./question.fixture.ts";

const CONDITIONS = "key text grep where";
const STARTS = "from.offset from.minute from.last partition";
const READING = `${RANGES} ${CONDITIONS} partition uncommitted first`;

/** Times take turns in their spellings. */
function written(position: Position): string {
  return spell(position, {
    offset: String,
    time: (ms) => (ms % 60_000 === 0 ? new Date(ms).toISOString() : `s@${ms}`),
    last: (count) => `-${count}`,
  });
}

export function flagsOf(question: Omit<Question, "topic">): string[] {
  const { from, until, partition, first, key, trace, text, grep, where, decode } = question;
  const flags = {
    from: from && written(from),
    until: until && written(until),
    partition,
    count: first,
    "key-is": key,
    decode: decode && `key=${decode}`,
    trace,
    text,
    grep,
    where,
  };
  return [
    ...Object.entries(flags).flatMap(([flag, it]) => (it === undefined ? [] : `--${flag}=${it}`)),
    ...(question.uncommitted ? ["--uncommitted"] : []),
  ];
}

/** A command says things in its warnings, and in all its output if it fails. */
export async function answerOf(
  running: Promise<CommandOutcome>,
  read: (stdout: string) => Omit<Answer, "said"> | Promise<Omit<Answer, "said">>,
): Promise<Answer> {
  const { code, stdout, stderr } = await running;
  if (code !== 0) return { isRefused: true, said: `${stderr}${failuresIn(stdout)}` };
  const said = stderr.split("\n").filter((line) => /^(warning|skip)/i.test(line));
  return { ...(await read(stdout)), said: said.join("\n") };
}

function failuresIn(stdout: string): string {
  const lines = stdout.split("\n");
  return lines.filter((line) => /error/i.test(line)).join("\n");
}

function listed(stdout: string): { records: string[] } {
  return { records: jsonLines(stdout).map(placeOf) };
}

/** The figure that a change shows in its field `records`. */
export function recordsShown(stdout: string, side: "before" | "after"): number | undefined {
  const figures = jsonLines(stdout)
    .flatMap((change) => (change["differences"] ?? []) as Record<string, string | null>[])
    .filter(({ field }) => field === "records");
  if (figures.length === 0) return undefined;
  return figures.reduce((sum, figure) => sum + Number(figure[side]), 0);
}

/** `orders` or `orders:1`. */
function subjectOf({ topic, partition }: Question, name = topic): string {
  return partition === undefined ? name : `${name}:${partition}`;
}

function offsetsIn(text: string, line: RegExp): { offsets: Map<number, number | null> } {
  const rows = [...text.matchAll(line)];
  return { offsets: new Map(rows.map(([, at, offset]) => [Number(at), offset ? +offset : null])) };
}

function kafkaTool(cluster: AwkwardCluster, ...[tool = "", ...args]: string[]) {
  return cluster.moldau([tool, "--bootstrap-server", cluster.kit.bootstrap, ...args]);
}

function reader(command: string, ...fixed: string[]): FrontEnd["ask"] {
  return (cluster, question) => {
    const args = [command, question.topic, ...fixed, ...flagsOf(question), "-o", "ndjson"];
    return answerOf(cluster.moldau(args), listed);
  };
}

/** For commands that begin elsewhere by default. */
function fromEarliest(command: string, ...fixed: string[]): FrontEnd["ask"] {
  return (cluster, question) =>
    reader(command, ...fixed, ...(question.from ? [] : ["--from=earliest"]))(cluster, question);
}

const READERS: readonly FrontEnd[] = [
  {
    name: "consume -e",
    covers: ["consume", "record consume"],
    takes: `${READING} decode`,
    meaning: "selects",
    ask: reader("consume", "-e"),
  },
  {
    name: "consume --idle",
    isVariant: true,
    covers: ["consume"],
    takes: `from.offset from.minute from.last ${CONDITIONS} partition uncommitted`,
    meaning: "selects",
    isConsumer: true,
    ask: reader("consume", "--idle=2s"),
  },
  {
    name: "consume -g -e",
    isVariant: true,
    covers: ["consume"],
    takes: "uncommitted",
    meaning: "selects",
    ask: (cluster, question) => reader("consume", "-e", "-g", cluster.newName())(cluster, question),
  },
  {
    name: "consume -g in two runs",
    isVariant: true,
    covers: ["consume"],
    takes: "uncommitted",
    accepts: canBeCopied,
    meaning: "selects",
    async ask(cluster, question) {
      const group = ["-e", "-g", cluster.newName()];
      const first = await reader("consume", ...group, "-n", "3")(cluster, question);
      const rest = await reader("consume", ...group)(cluster, question);
      const records = [first, rest].flatMap((one) => one.records ?? []);
      return { ...rest, records, said: `${first.said}\n${rest.said}` };
    },
  },
  {
    name: "consume -g --until, and then the rest",
    isVariant: true,
    covers: ["consume"],
    takes: "until.offset until.minute until.last",
    accepts: (question) => question.until !== undefined && canBeCopied(question),
    // A group must not skip a record, so a time is Kafka's position here.
    meaning: "starts",
    async ask(cluster, question) {
      const { topic } = question;
      const group = cluster.newName();
      const running = cluster.moldau([
        "consume",
        topic,
        "-e",
        "-g",
        group,
        ...flagsOf(question),
        "-o",
        "ndjson",
      ]);
      // A run that fails at an open transaction has printed and committed the records before it.
      const first = listed((await running).stdout);
      // With `-e`, the rest would wait for an open transaction.
      const ending = topic === "pending" ? "--idle=10s" : "-e";
      const rest = await reader("consume", ending, "-g", group)(cluster, { topic });
      const all = recordsOf({ topic, sql: "state = 'committed'" }, "starts").map(placeOf);
      assert.equal(differences([...first.records, ...(rest.records ?? [])], all), undefined);
      return answerOf(running, listed);
    },
  },
  {
    name: "consume -g --dry-run after group reset --from-file",
    isVariant: true,
    covers: ["consume", "group reset"],
    takes: "from.offset until.offset key where",
    accepts: (question) => hasStart(question) && canBeCopied(question),
    meaning: "starts",
    async ask(cluster, question) {
      const { from, ...rest } = question;
      const group = cluster.newName();
      const lines = logsOf(question).map(
        (log) => `${log.topic},${log.partition},${written(from!)}`,
      );
      const file = cluster.fileWith(lines.join("\n"));
      const moving = cluster.moldau(["group", "reset", group, "--from-file", file, "-y"]);
      const moved = await answerOf(moving, () => ({}));
      if (moved.isRefused === true) return moved;
      return await reader("consume", "-e", "-g", group, "--dry-run")(cluster, rest);
    },
  },
  {
    name: "count of two topics, by topic",
    isVariant: true,
    covers: ["count"],
    takes: `${RANGES} key where`,
    accepts: ({ orSays }) => orSays === undefined,
    meaning: "selects",
    ask(cluster, question) {
      const args = ["count", "int-keys", question.topic, "--by=topic", ...flagsOf(question)];
      return answerOf(cluster.moldau([...args, "-o", "ndjson"]), (stdout) => ({
        count: Number(
          jsonLines(stdout).find(({ value }) => value === question.topic)?.["count"] ?? 0,
        ),
      }));
    },
  },
  {
    name: "consume of a pattern, with times as durations",
    isVariant: true,
    covers: ["consume"],
    takes: "from.minute from.last until.minute",
    meaning: "selects",
    ask(cluster, { topic, from, until }) {
      const ago = (flag: string, position: Position | undefined): string[] => {
        if (position === undefined) return [];
        if (!("minute" in position)) return [`${flag}=${written(position)}`];
        return [`${flag}=${Math.ceil((cluster.kit.clock.nowMs() - timeOf(position)) / 1000)}s`];
      };
      const range = [...ago("--from", from), ...ago("--until", until)];
      const args = ["consume", "-r", `${topic}|words`, "-e", ...range, "-o", "ndjson"];
      return answerOf(cluster.moldau(args), (stdout) => ({
        records: jsonLines(stdout)
          .filter((record) => record["topic"] === topic)
          .map(placeOf),
      }));
    },
  },
  {
    name: "tail --idle",
    isVariant: true,
    covers: ["tail"],
    takes: "from.last from.minute partition uncommitted",
    accepts: hasStart,
    meaning: "newest",
    isConsumer: true,
    ask: reader("tail", "--idle=2s"),
  },
  {
    name: "tail -e",
    covers: ["tail", "record tail"],
    takes: `${READING} decode`,
    accepts: ({ from, first }) => first === undefined || from === undefined || !("last" in from),
    meaning: "newest",
    ask: fromEarliest("tail", "-e"),
  },
  {
    name: "tail -n",
    covers: ["tail"],
    takes: "from.last partition uncommitted",
    accepts: ({ from }) => from !== undefined && written(from) !== "-0",
    meaning: "newest",
    ask: (cluster, { from, ...rest }) =>
      reader("tail", `--count=${written(from!).slice(1)}`)(cluster, rest),
  },
  {
    name: "count",
    covers: ["count", "record count"],
    takes: `${RANGES} ${CONDITIONS} partition`,
    meaning: "selects",
    ask: (cluster, question) =>
      answerOf(
        cluster.moldau(["count", question.topic, ...flagsOf(question), "-o", "id"]),
        (stdout) => ({ count: Number(stdout) }),
      ),
  },
  {
    name: "follow",
    covers: ["follow", "record follow"],
    takes: `${RANGES} key trace`,
    accepts: ({ key, trace }) => (key ?? trace) !== undefined,
    meaning: "selects",
    ask: fromEarliest("follow"),
  },
  {
    name: "replay",
    covers: ["replay", "record replay"],
    takes: READING,
    meaning: "selects",
    async ask(cluster, question) {
      const target = await cluster.emptyLike("outbox");
      const args = ["replay", question.topic, target, ...flagsOf(question), "-y", "-o", "ndjson"];
      return answerOf(cluster.moldau(args), async (stdout) => ({
        records: await cluster.copiesIn(target, question.topic),
        count: recordsShown(stdout, "after"),
      }));
    },
  },
  {
    name: "replay --dry-run",
    isVariant: true,
    covers: ["replay"],
    takes: READING,
    meaning: "selects",
    ask(cluster, question) {
      const args = ["replay", question.topic, "copy", ...flagsOf(question), "--dry-run"];
      return answerOf(cluster.moldau([...args, "-o", "ndjson"]), (stdout) => ({
        count: recordsShown(stdout, "after"),
      }));
    },
  },
  {
    name: "replay --to-file",
    isVariant: true,
    covers: ["replay"],
    takes: READING,
    meaning: "selects",
    ask: (cluster, question) =>
      answerOf(
        cluster.moldau(["replay", question.topic, "--to-file=-", ...flagsOf(question)]),
        listed,
      ),
  },
  {
    name: "replay --from-file",
    isVariant: true,
    covers: ["replay"],
    takes: "key text where",
    // The records of a file have no place in a log, so the command refuses to compare one.
    accepts: ({ topic, where = "" }) =>
      !["offline", "pending"].includes(topic) && !where.startsWith("offset "),
    meaning: "selects",
    async ask(cluster, question) {
      const { stdout } = await cluster.moldau(["replay", question.topic, "--to-file=-"]);
      const target = await cluster.emptyLike("outbox");
      const args = ["replay", "--from-file", cluster.fileWith(stdout), target, "-y"];
      return answerOf(cluster.moldau([...args, ...flagsOf(question)]), async () => ({
        records: await cluster.copiesIn(target, question.topic),
      }));
    },
  },
  {
    name: "kafka-console-consumer",
    covers: ["kafka-console-consumer"],
    takes: "from.offset partition uncommitted first",
    // The tool needs a partition for an offset, and fails for an offset outside the log, as Kafka's does.
    accepts: (question) => !hasStart(question) || (hasPartition(question) && isInLog(question)),
    meaning: "starts",
    isConsumer: true,
    ask(cluster, { topic, from, partition, uncommitted, first }) {
      const args = [
        `--topic=${topic}`,
        "--timeout-ms=5000",
        `--isolation-level=read_${uncommitted ? "uncommitted" : "committed"}`,
        from === undefined ? "--from-beginning" : `--offset=${written(from)}`,
        ...(partition === undefined ? [] : [`--partition=${partition}`]),
        ...(first === undefined ? [] : [`--max-messages=${first}`]),
        ...["partition=true", "offset=true", "value=false"].map((it) => `--property=print.${it}`),
      ];
      return answerOf(kafkaTool(cluster, "kafka-console-consumer", ...args), (stdout) => ({
        records: [...stdout.matchAll(/Partition:(\d+)\sOffset:(\d+)/g)].map(
          ([, at, offset]) => `${at}@${offset}`,
        ),
      }));
    },
  },
  {
    name: "kafka-consumer-perf-test",
    covers: ["kafka-consumer-perf-test"],
    takes: "",
    meaning: "starts",
    isConsumer: true,
    accepts: ({ topic }) => ["compacted", "trimmed", "tiered", "uneven"].includes(topic),
    ask(cluster, { topic }) {
      const args = [`--topic=${topic}`, "--num-records=999", "--timeout=5000", "--hide-header"];
      return answerOf(kafkaTool(cluster, "kafka-consumer-perf-test", ...args), (stdout) => ({
        count: Number(stdout.trim().split("\n").at(-1)?.split(",")[4]),
      }));
    },
  },
];

function kafkaReset(tool: string, topicFlag: string): FrontEnd {
  return {
    name: `${tool} --reset-offsets`,
    isVariant: true,
    covers: [tool],
    takes: "from.offset from.minute partition",
    meaning: "locates",
    ask(cluster, question) {
      const to = spell(question.from ?? { offset: -1 }, {
        offset: (offset) => (offset < 0 ? "--to-earliest" : `--to-offset=${offset}`),
        time: (ms) => `--to-datetime=${new Date(ms).toISOString()}`,
      });
      const args = ["--group", cluster.newName(), topicFlag, subjectOf(question), to];
      return answerOf(kafkaTool(cluster, tool, "--reset-offsets", "--dry-run", ...args), (stdout) =>
        offsetsIn(stdout, /^made-\d+ +\S+ +(\d+) +(\d+)/gm),
      );
    },
  };
}

function reset(kind: "group" | "streams"): FrontEnd {
  return {
    name: `${kind} reset --to-file`,
    isVariant: true,
    covers: [`${kind} reset`],
    takes: STARTS,
    meaning: "locates",
    async ask(cluster, question) {
      const group = cluster.newName();
      if (kind === "streams")
        await (await StreamsMember.join(cluster.kit.kafka, group, "outbox")).leave();
      const file = cluster.newFile();
      const to = `--to=${question.from ? written(question.from) : "earliest"}`;
      const args = [group, "-t", subjectOf(question), to, "--to-file", file];
      return answerOf(cluster.moldau([kind, "reset", ...args, "--dry-run"]), () =>
        offsetsIn(readFileSync(file, "utf8"), /,(\d+),(\d+)$/gm),
      );
    },
  };
}

/** The offsets of a question in the format of `kafka-delete-records`. */
function deletionFile(cluster: AwkwardCluster, question: Question, topic: string): string {
  const offset = Number(written(question.from!));
  const partitions = logsOf(question).map(({ partition }) => ({ topic, partition, offset }));
  return cluster.fileWith(JSON.stringify({ version: 1, partitions }));
}

function deletion(
  change: (cluster: AwkwardCluster, question: Question, copy: string) => Promise<CommandOutcome>,
): FrontEnd["ask"] {
  return (cluster, question) =>
    cluster.withCopy(question.topic, (copy) =>
      answerOf(change(cluster, question, copy), async (stdout) => ({
        offsets: await cluster.firstOffsets(copy),
        count: stdout.startsWith("{") ? recordsShown(stdout, "before") : undefined,
      })),
    );
}

const hasOffsetInLog = (question: Question): boolean => hasStart(question) && isInLog(question);

const POSITIONS: readonly FrontEnd[] = [
  {
    name: "topic offsets --at",
    covers: ["topic offsets"],
    takes: STARTS,
    accepts: hasStart,
    meaning: "locates",
    ask(cluster, question) {
      const args = [subjectOf(question), `--at=${written(question.from!)}`, "-o", "ndjson"];
      return answerOf(cluster.moldau(["topic", "offsets", ...args]), (stdout) =>
        offsetsIn(stdout, /"partition":(\d+).*"offset":(\d*)/g),
      );
    },
  },
  {
    name: "kafka-get-offsets",
    covers: ["kafka-get-offsets"],
    takes: "from.minute partition",
    meaning: "locates",
    ask(cluster, question) {
      const { from } = question;
      const time = from ? spell(from, { offset: String, time: String }) : "earliest";
      const args = ["--topic-partitions", subjectOf(question), "--time", time];
      return answerOf(kafkaTool(cluster, "kafka-get-offsets", ...args), (stdout) => {
        // Kafka's tool prints no line for a partition whose records are all older.
        const none = logsOf(question).map(({ partition }) => [partition, null] as const);
        return { offsets: new Map([...none, ...offsetsIn(stdout, /:(\d+):(\d*)$/gm).offsets]) };
      });
    },
  },
  {
    name: "group reset",
    covers: ["group reset"],
    takes: STARTS,
    accepts: hasStart,
    meaning: "locates",
    ask(cluster, question) {
      const group = cluster.newName();
      const args = [group, "-t", subjectOf(question), `--to=${written(question.from!)}`, "-y"];
      return answerOf(cluster.moldau(["group", "reset", ...args]), async () => ({
        offsets: await cluster.commitsOf(group),
      }));
    },
  },
  reset("group"),
  reset("streams"),
  {
    name: "group seek",
    covers: ["group seek"],
    takes: STARTS,
    accepts: (question) => hasStart(question) && hasPartition(question),
    meaning: "locates",
    ask(cluster, question) {
      const group = cluster.newName();
      const target = `${subjectOf(question)}=${written(question.from!)}`;
      return answerOf(cluster.moldau(["group", "seek", group, target, "-y"]), async () => ({
        offsets: await cluster.commitsOf(group),
      }));
    },
  },
  kafkaReset("kafka-consumer-groups", "--topic"),
  kafkaReset("kafka-streams-groups", "--input-topic"),
  {
    name: "record delete",
    covers: ["record delete"],
    takes: STARTS,
    accepts: (question) => hasOffsetInLog(question) && canBeCopied(question),
    meaning: "deletes",
    ask: deletion((cluster, question, copy) => {
      const args = [subjectOf(question, copy), `--before=${written(question.from!)}`];
      return cluster.moldau(["record", "delete", ...args, "-y", "-o", "ndjson"]);
    }),
  },
  {
    name: "record delete --dry-run",
    isVariant: true,
    covers: ["record delete"],
    takes: STARTS,
    accepts: hasOffsetInLog,
    meaning: "deletes",
    ask(cluster, question) {
      const args = [subjectOf(question), `--before=${written(question.from!)}`, "--dry-run"];
      return answerOf(cluster.moldau(["record", "delete", ...args, "-o", "ndjson"]), (stdout) => {
        const kept = logsOf(question).map(({ partition, first }) => [partition, first] as const);
        const moved = offsetsIn(stdout, /-(\d+)",.*"first offset",[^}]*"after":"(\d+)/g).offsets;
        return { offsets: new Map([...kept, ...moved]), count: recordsShown(stdout, "before") };
      });
    },
  },
  {
    name: "kafka-delete-records",
    covers: ["kafka-delete-records"],
    takes: "from.offset partition",
    accepts: (question) => hasOffsetInLog(question) && canBeCopied(question),
    meaning: "deletes",
    ask: deletion((cluster, question, copy) => {
      const file = deletionFile(cluster, question, copy);
      return kafkaTool(cluster, "kafka-delete-records", "--offset-json-file", file);
    }),
  },
];

export const COMMANDS: readonly FrontEnd[] = [...READERS, ...POSITIONS];
