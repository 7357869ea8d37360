import type { ReplayRequest } from "../../../shared/message-api.ts";
import { addressFlag, literal, program, shellWord, type Snippets } from "./snippets.ts";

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
