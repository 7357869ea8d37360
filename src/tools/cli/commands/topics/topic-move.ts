import type { MoveRequest } from "../../../changes/placement/partition-moves.ts";
import type { Options } from "../../command-line/command.ts";
import { waitOptions } from "../../command-line/common-options.ts";
import { selector } from "../../command-line/option.ts";
import type { ClusterCall } from "../../connection/with-cluster.ts";
import { parseNumbers } from "../../../changes/input/partitions.ts";
import { allTopicNames, missingTopic, topicNames } from "../../resources/topics.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { changeCommand } from "../change-command.ts";
import { runJob } from "../cluster/move-replicas.ts";
import { internal, regex, topicsArgument } from "./topic-options.ts";

export const topicMove = changeCommand({
  name: "topic move",
  about: "Move the replicas of topics to other brokers",
  args: [topicsArgument],
  options: {
    regex,
    internal,
    to: selector({ takes: "id,…", about: "the brokers to use", completes: "brokers" }),
    ...waitOptions,
  },
  examples: [["moldau topic move orders --to 2,3,4", "with its progress"]],
  run(call): Promise<ExitCode> {
    const brokers = call.options.to;
    if (brokers === undefined)
      throw usageProblem("name the brokers: --to 1,2,3", "see: moldau broker list");
    const to = parseNumbers(brokers, brokers);
    return moveTopics(call, (topics) => ({ kind: "move", topics, to }));
  },
});

/** Moves the replicas of the named topics, also for `moldau topic alter --replicas`. */
export async function moveTopics(
  { terminal, args, options, connect }: ClusterCall<Omit<Options<typeof topicMove>, "to">>,
  requestOf: (topics: readonly string[]) => MoveRequest,
): Promise<ExitCode> {
  const cluster = await connect();
  const names = await topicNames(cluster, args, options);
  const known = new Set(await allTopicNames(cluster));
  const missing = names.find((name) => !known.has(name));
  if (missing !== undefined) throw await missingTopic(cluster, missing);
  return runJob(terminal, options, cluster, requestOf(names), "All replicas are already there.");
}
