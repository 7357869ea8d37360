import { topicPartitionName } from "../../../core/topic-partition.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { partitionsOf } from "../../resources/topics.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { topicAcceptLoss } from "../../specs/topic.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { carryOut } from "../change-plan.ts";
import { planLossAcceptance } from "../../../changes/topics/loss-acceptance.ts";

/** `moldau topic accept-loss`. */
export function run(
  terminal: Terminal,
  [topic]: readonly string[],
  options: Options<typeof topicAcceptLoss>,
): Promise<ExitCode> {
  const { partition, all } = options;
  if (all && (topic !== undefined || partition !== undefined))
    throw usageProblem("--all cannot be combined with a topic or --partition");
  if (!all && topic === undefined)
    throw usageProblem(
      "name a topic, or pass --all",
      "moldau cluster health names the damaged partitions",
    );
  return withCluster(terminal, options, async (cluster) => {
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
  });
}
