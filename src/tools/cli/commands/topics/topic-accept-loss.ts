import { planLossAcceptance } from "../../../changes/topics/loss-acceptance.ts";
import { topicPartitionName } from "../../../../common/core/topic-partition.ts";
import { flag, whole } from "../../command-line/option.ts";
import { refuseWith } from "../../command-line/flag-rules.ts";
import { partitionsOf } from "../../resources/topics.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { changeCommand } from "../change-command.ts";
import { carryOut } from "../change-plan.ts";
import { PARTITIONS_MAX } from "../../../changes/input/partitions.ts";

export const topicAcceptLoss = changeCommand({
  name: "topic accept-loss",
  about: "Give up damaged records that cannot be repaired, and print their offsets",
  args: [{ name: "[topic]", about: "name of the topic", completes: "topics" }],
  options: {
    partition: whole({
      selects: true,
      takes: "number",
      min: 0,
      max: PARTITIONS_MAX,
      about: "only this partition of the topic",
    }),
    all: flag({ about: "the damaged partitions of all topics, including the internal ones" }),
    "without-bucket": flag({
      about: "continue although the bucket is unavailable and may have the records",
    }),
  },
  examples: [
    ["moldau topic accept-loss orders --partition 0 --dry-run", "show the lost offsets"],
    ["moldau topic accept-loss orders", "all its damaged partitions; asks for confirmation"],
    ["moldau topic accept-loss --all", "after starting a file copy of a running node"],
  ],
  rules: [refuseWith("--all", "[topic] --partition")],
  async run({ terminal, args: [topic], options, connect }): Promise<ExitCode> {
    const { partition, all } = options;
    if (!all && topic === undefined)
      throw usageProblem(
        "name a topic, or pass --all",
        "moldau cluster health names the damaged partitions",
      );
    const cluster = await connect();
    const partitions =
      topic === undefined
        ? "all"
        : await partitionsOf(cluster, [partition === undefined ? topic : `${topic}:${partition}`]);
    const plan = await planLossAcceptance(cluster, partitions, {
      withoutBucket: options["without-bucket"],
      stopsAtError: partition !== undefined,
    });
    const asked = partition === undefined ? topic : topicPartitionName(topic!, partition);
    return carryOut(terminal, options, {
      ...plan,
      empty: `No replica${asked === undefined ? "" : ` of ${asked}`} is known to be damaged. To verify the files, run: moldau cluster scrub`,
    });
  },
});
