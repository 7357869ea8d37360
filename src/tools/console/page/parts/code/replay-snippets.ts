import type { ReplayRequest } from "../../../shared/replay-api.ts";
import type { Wanted } from "../../state/wanted.ts";
import { replayCommand } from "./list-snippets.ts";
import { literal, program, type ShownCode } from "./snippets.ts";

/** Only a plain range has a program. */
export function replaySnippets(
  topic: string,
  partitions: number,
  wanted: Wanted,
  request: ReplayRequest,
): ShownCode {
  const { target, from, to, offsets, cause, keepPartitions, newTimestamps, perSecond } = request;
  const cli = replayCommand(topic, wanted, request);
  const chosen = wanted.conditions.filter(({ name }) => name === "partition");
  const others = offsets ?? cause ?? keepPartitions ?? newTimestamps;
  if (chosen.length < wanted.conditions.length || others !== undefined) return { cli };
  const options = {
    from: from === "earliest" || "offset" in from ? from : { time: from.timeMs },
    until: "end",
    partitions: chosen.length === 0 ? undefined : chosen.map(({ value }) => Number(value)),
  };
  const outside = [
    from !== "earliest" && "timeMs" in from && `timestamp < ${from.timeMs}`,
    to !== "end" && ("offset" in to ? `offset >= ${to.offset}` : `timestamp >= ${to.timeMs}`),
  ];
  const skips = outside.map((test) => (test ? `  if (record.${test}) continue;\n` : "")).join("");
  const pause =
    perSecond === undefined
      ? "producer.ready()"
      : `new Promise((resolve) => setTimeout(resolve, ${Number((1000 / perSecond).toPrecision(3))}))`;
  return {
    cli,
    typescript: program(`const topics = await kafka.admin.listTopics();
if (!topics.some(({ name }) => name === ${literal(target)})) {
  await kafka.admin.createTopic(${literal({ name: target, partitions })});
}
const producer = kafka.producer();
for await (const record of kafka.consume(${literal(topic)}, ${literal(options)})) {
${skips}  const { key, value, headers, timestamp, partition } = record;
  producer.post(${literal(target)}, { key, value, headers, timestamp, partition });
  await ${pause};
}
await producer.close();`),
  };
}
