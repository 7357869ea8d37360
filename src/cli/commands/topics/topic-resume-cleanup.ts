import { listTopics } from "../../../client/admin/describe-topics.ts";
import type { Outcome } from "../../../client/admin/outcome.ts";
import {
  describeRestored,
  resumeCleanup,
  type RestoredTopic,
} from "../../../client/admin/restored-topics.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { topicResumeCleanup } from "../../specs/topic.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { carryOut } from "../change-plan.ts";
import { difference, type Change } from "../../../changes/plan.ts";

/** `moldau topic resume-cleanup`. */
export function run(
  terminal: Terminal,
  topics: readonly string[],
  options: Options<typeof topicResumeCleanup>,
): Promise<ExitCode> {
  if (options.all === topics.length > 0)
    throw usageProblem("give either the names of topics or --all");
  return withCluster(terminal, options, async (cluster) => {
    const names = options.all
      ? (await listTopics(cluster)).map(({ name }) => name)
      : [...new Set(topics)];
    const changes = (await describeRestored(cluster, names)).map(changeOf);
    return carryOut(terminal, options, {
      changes: changes.filter(({ settled }) => !options.all || settled?.result !== "unchanged"),
      empty: "No topic has its cleanup suspended.",
      question: "Resume retention and compaction? They can remove restored records at once.",
      apply: (open) => resumeCleanup(cluster, open),
    });
  });
}

function changeOf({
  name,
  value,
  error,
}: Outcome<RestoredTopic>): Change & Pick<RestoredTopic, "suspended"> {
  const suspended = value?.suspended ?? [];
  const differences = suspended
    .filter((setting) => setting.value !== setting.wanted)
    .map((setting) => difference(setting.name, setting.value, setting.wanted ?? "(default)"));
  const change = { kind: "topic", name, action: "alter", differences, suspended } as const;
  if (error !== undefined) return { ...change, settled: { result: "failed", error } };
  return suspended.length > 0 ? change : { ...change, settled: { result: "unchanged" } };
}
