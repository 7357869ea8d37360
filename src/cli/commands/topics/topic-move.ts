import type { MoveRequest } from "../../../changes/placement/partition-moves.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { parseNumbers } from "../../parsing/name-patterns.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { topicAlter, topicMove } from "../../specs/topic.ts";
import { allTopicNames, missingTopic, topicNames } from "../../resources/topics.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { runJob } from "../cluster/move-replicas.ts";

/** `moldau topic move`: moves the replicas of topics to the brokers of `--to`. */
export function runMove(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof topicMove>,
): Promise<ExitCode> {
  const text = options.to;
  if (text === undefined)
    throw usageProblem("name the brokers: --to 1,2,3", "see: moldau broker list");
  const to = parseNumbers(text, text);
  return move(terminal, args, options, (topics) => ({ kind: "move", topics, to }));
}

/** `moldau topic alter --replicas`: gives each partition of topics so many replicas. */
export function runResize(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof topicAlter>,
  replicas: number,
): Promise<ExitCode> {
  return move(terminal, args, options, (topics) => ({ kind: "resize", topics, replicas }));
}

function move(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof topicAlter | typeof topicMove>,
  requestOf: (topics: readonly string[]) => MoveRequest,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const names = await topicNames(cluster, args, options);
    const known = new Set(await allTopicNames(cluster));
    const missing = names.find((name) => !known.has(name));
    if (missing !== undefined) throw await missingTopic(cluster, missing);
    return runJob(terminal, options, cluster, requestOf(names), "All replicas are already there.");
  });
}
