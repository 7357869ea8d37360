import type { BulkAction } from "../../../shared/api.ts";
import type { MovePlan, NewMoves } from "../../../shared/cluster-api.ts";
import type { OffsetsReset } from "../../../shared/group-api.ts";
import type { ReplayRequest } from "../../../shared/message-api.ts";
import type { NewTopic, RecordsToDelete } from "../../../shared/topic-api.ts";
import { NOTES_TOPIC } from "../../../../admin/names/internal-topics.ts";
import type { TopicNote } from "../../../shared/topic-note.ts";
import { addressFlag, literal, program, shellWord, type Snippets } from "./snippets.ts";

export function createTopicSnippets(topic: NewTopic): Snippets {
  const { name, partitions, replicationFactor, config = {} } = topic;
  const settings = Object.entries(config);
  const flags = [
    ...(partitions === undefined ? [] : [` -p ${partitions}`]),
    ...(replicationFactor === undefined ? [] : [` -r ${replicationFactor}`]),
    ...settings.map(([key, value]) => ` -c ${shellWord(`${key}=${value}`)}`),
  ];
  const fields = [
    `name: ${literal(name)}`,
    ...(partitions === undefined ? [] : [`partitions: ${partitions}`]),
    ...(replicationFactor === undefined ? [] : [`replicationFactor: ${replicationFactor}`]),
    ...(settings.length === 0 ? [] : [`configs: ${JSON.stringify(config)}`]),
  ];
  return {
    cli: `moldau topic create ${shellWord(name)}${flags.join("")}${addressFlag()}`,
    typescript: program(`await kafka.admin.createTopic({ ${fields.join(", ")} });`),
  };
}

/** Writes the record that all consoles of the cluster read. */
export function topicNoteSnippets(topic: string, note: TopicNote): Snippets {
  const value = JSON.stringify(note);
  const flags = "--if-not-exists -p 1 -c cleanup.policy=compact";
  return {
    cli: [
      `moldau topic create ${NOTES_TOPIC} ${flags}${addressFlag()}`,
      `moldau produce ${NOTES_TOPIC} -k ${shellWord(topic)} ${shellWord(value)}${addressFlag()}`,
    ].join("\n"),
    typescript: program(
      `const notes = topic(${literal(NOTES_TOPIC)}, {
  partitions: 1,
  config: { "cleanup.policy": "compact" },
});
await kafka.admin.ensure(notes);
await kafka.producer().send(notes, { key: ${literal(topic)}, value: ${literal(value)} });`,
      "connect, topic",
    ),
  };
}

export function deleteTopicSnippets(topic: string): Snippets {
  return {
    cli: `moldau topic delete ${shellWord(topic)}${addressFlag()}`,
    typescript: program(`await kafka.admin.deleteTopic(${literal(topic)});`),
  };
}

export function deleteRecordsSnippets(
  topic: string,
  { partition, before }: RecordsToDelete,
): Snippets {
  const command =
    partition === undefined
      ? `topic empty ${shellWord(topic)}`
      : `record delete ${shellWord(`${topic}:${partition}`)} --before ${before ?? "latest"}`;
  const records =
    partition === undefined
      ? `partitions.map(({ partition }) => ({ topic: ${literal(topic)}, partition, before: "end" }))`
      : `[{ topic: ${literal(topic)}, partition: ${partition}, before: ${before ?? '"end"'} }]`;
  const described =
    partition === undefined
      ? `const { partitions } = await kafka.admin.describeTopic(${literal(topic)});\n`
      : "";
  return {
    cli: `moldau ${command}${addressFlag()}`,
    typescript: program(`${described}await kafka.admin.deleteRecords(${records});`),
  };
}

/** One action for several topics or groups. */
export function bulkSnippets(action: BulkAction["action"], names: readonly string[]): Snippets {
  const words = names.map(shellWord).join(" ");
  const list = `[${names.map(literal).join(", ")}]`;
  switch (action) {
    case "delete-topics":
      return {
        cli: `moldau topic delete ${words}${addressFlag()}`,
        typescript: program(`await kafka.admin.deleteTopics(${list});`),
      };
    case "delete-groups":
      return {
        cli: `moldau group delete ${words}${addressFlag()}`,
        typescript: program(`await kafka.admin.deleteGroups(${list});`),
      };
    case "empty-topics":
      return {
        cli: `moldau topic empty ${words}${addressFlag()}`,
        typescript: program(`for (const topic of ${list}) {
  const { partitions } = await kafka.admin.describeTopic(topic);
  await kafka.admin.deleteRecords(partitions.map(({ partition }) => ({ topic, partition, before: "end" })));
}`),
      };
  }
}

export function morePartitionsSnippets(topic: string, count: number): Snippets {
  return {
    cli: `moldau topic alter ${shellWord(topic)} -p ${count}${addressFlag()}`,
    typescript: program(`await kafka.admin.createPartitions(${literal(topic)}, ${count});`),
  };
}

export function movesSnippets(moves: NewMoves, plan: MovePlan): Snippets {
  const { kind, brokers, topics = [], bytesPerSecond } = moves;
  const limit = bytesPerSecond === undefined ? "" : ` --throttle ${bytesPerSecond}`;
  const command =
    kind === "move"
      ? `topic move ${topics.map(shellWord).join(" ")} --to ${brokers.join()}`
      : `broker ${kind} ${brokers.join(" ")}`;
  const rows = plan.rows.map(
    ({ topic, partition, after }) =>
      `  { topic: ${literal(topic)}, partition: ${partition}, replicas: [${after.join(", ")}] },`,
  );
  return {
    cli: `moldau ${command}${limit}${addressFlag()}`,
    typescript: program(`await kafka.admin.alterPartitionReassignments([\n${rows.join("\n")}\n]);`),
  };
}

export function deleteGroupSnippets(group: string): Snippets {
  return {
    cli: `moldau group delete ${shellWord(group)}${addressFlag()}`,
    typescript: program(`await kafka.admin.deleteGroup(${literal(group)});`),
  };
}

export function configSnippets(
  noun: "topic" | "broker" | "group",
  name: string,
  setting: string,
  value: string,
): Snippets {
  return {
    cli: `moldau config set ${noun} ${shellWord(name)} ${shellWord(`${setting}=${value}`)}${addressFlag()}`,
    typescript: program(
      `await kafka.admin.alterConfigs(
  { type: ConfigResourceType.${noun}, name: ${literal(name)} },
  { ${literal(setting)}: ${literal(value)} },
);`,
      "ConfigResourceType, connect",
    ),
  };
}

export function replaySnippets(
  topic: string,
  partitions: number,
  request: ReplayRequest,
): Snippets {
  const { target, partition, from, to, perSecond } = request;
  const cli = [
    `moldau replay ${shellWord(topic)} ${shellWord(target)} --create --keep-partitions`,
    partition === undefined ? "" : ` -p ${partition}`,
    from === "earliest" ? "" : ` --from ${positionText(from)}`,
    to === "end" ? "" : ` --until ${positionText(to)}`,
    perSecond === undefined ? "" : ` --rate ${perSecond}`,
    addressFlag(),
  ];
  const options = [
    `from: ${from === "earliest" ? '"earliest"' : "offset" in from ? `{ offset: ${from.offset} }` : `{ time: ${from.timeMs} }`}`,
    `until: "end"`,
    ...(partition === undefined ? [] : [`partitions: [${partition}]`]),
  ];
  const early =
    from !== "earliest" && "timeMs" in from
      ? `  if (record.timestamp < ${from.timeMs}) continue;\n`
      : "";
  const beyond =
    to === "end"
      ? ""
      : `  if (record.${"offset" in to ? `offset >= ${to.offset}` : `timestamp >= ${to.timeMs}`}) continue;\n`;
  const pause =
    perSecond === undefined
      ? "  await producer.ready();"
      : `  await new Promise((resolve) => setTimeout(resolve, ${Number((1000 / perSecond).toPrecision(3))}));`;
  return {
    cli: cli.join(""),
    typescript: program(`const topics = await kafka.admin.listTopics();
if (!topics.some(({ name }) => name === ${literal(target)})) {
  await kafka.admin.createTopic({ name: ${literal(target)}, partitions: ${partitions} });
}
const producer = kafka.producer();
for await (const record of kafka.consume(${literal(topic)}, { ${options.join(", ")} })) {
${early}${beyond}  const { key, value, headers, timestamp, partition } = record;
  producer.post(${literal(target)}, { key, value, headers, timestamp, partition });
${pause}
}
await producer.close();`),
  };
}

/** A position for the options `--from` and `--until`. */
function positionText(at: { readonly offset: number } | { readonly timeMs: number }): string {
  return "offset" in at ? String(at.offset) : `s@${at.timeMs}`;
}

export function resetSnippets(group: string, reset: OffsetsReset, isShare: boolean): Snippets {
  const { topics, to } = reset;
  const topic = topics?.[0]?.topic;
  const of = topic === undefined ? "" : ` -t ${shellWord(topic)}`;
  const command = `moldau group reset ${shellWord(group)}${of}`;
  const [before, target] = resetOption(to);
  const name = literal(group);
  const current = isShare
    ? `((await kafka.admin.shareGroupOffsetsOf([${name}]))[0]?.value ?? [])\n  .map((one) => ({ ...one, offset: one.startOffset ?? 0 }))`
    : `(await kafka.admin.groupOffsets(${name}))`;
  const alter = isShare
    ? `const starts = offsets.map(({ topic, partition, offset }) => ({ topic, partition, startOffset: offset }));
console.log(await kafka.admin.alterShareGroupOffsets(${name}, starts));`
    : `console.log(await kafka.admin.alterGroupOffsets(${name}, offsets));`;
  return {
    cli: `${before}${command} ${target}${addressFlag()} --dry-run\n${command} ${target}${addressFlag()}`,
    typescript: program(`${targetsProgram(current, topic, to)}\n${alter}`),
  };
}

/** The option with the new position, and a command that has to run before. */
function resetOption(to: OffsetsReset["to"]): readonly [before: string, option: string] {
  if (typeof to === "string") return ["", `--to ${to}`];
  if ("timeMs" in to) {
    return ["", `--to ${Number.isNaN(to.timeMs) ? "TIME" : new Date(to.timeMs).toISOString()}`];
  }
  if ("shift" in to) return ["", `--shift ${to.shift}`];
  const lines = to.offsets.map((one) => shellWord(`${one.topic},${one.partition},${one.offset}`));
  return [`printf '%s\\n' ${lines.join(" ")} > offsets.csv\n`, "--from-file offsets.csv"];
}

/** `current` is the expression for the offsets that the group has now. */
function targetsProgram(
  current: string,
  topic: string | undefined,
  to: OffsetsReset["to"],
): string {
  if (typeof to === "object" && "offsets" in to) {
    const lines = to.offsets.map(
      (one) =>
        `  { topic: ${literal(one.topic)}, partition: ${one.partition}, offset: ${one.offset} },\n`,
    );
    return `const offsets = [\n${lines.join("")}];`;
  }
  const only =
    topic === undefined
      ? '.filter((one) => !("isDeadLetterTopic" in one))'
      : `.filter(({ topic }) => topic === ${literal(topic)})`;
  const committed = `const committed = ${current}${only};`;
  if (typeof to === "object" && "shift" in to) {
    return `${committed}
const offsets = committed.map(({ topic, partition, offset }) => {
  return { topic, partition, offset: Math.max(0, offset + ${to.shift}) };
});`;
  }
  const where = typeof to === "string" ? literal(to) : `{ timestamp: ${to.timeMs} }`;
  return `${committed}
const found = await kafka.admin.listOffsets(
  committed.map(({ topic, partition }) => ({ topic, partition, at: ${where} })),
);
const offsets = found.flatMap(({ topic, partition, value }) => {
  return value?.offset == null ? [] : [{ topic, partition, offset: value.offset }];
});`;
}
