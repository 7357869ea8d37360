import { planProgramReset } from "../../../changes/stream-programs/program-reset.ts";
import type { FoundProgram } from "../../../../libraries/client/admin/stream-programs/find-programs.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import type { Options } from "../../command-line/command.ts";
import { texts } from "../../command-line/option.ts";
import { programsAmong } from "../../resources/stream-programs.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import {
  carryOutReset,
  groupReset,
  resetGroup,
  resetOptions,
  factsOf,
  resetOf,
  wantedBy,
} from "./group-reset.ts";
import { changeCommand } from "../change-command.ts";
import { replannable } from "../../../changes/confirmation.ts";
import type { Reset } from "../../../changes/declared/groups.ts";
import { commonTarget } from "../../../changes/groups/wanted-offsets.ts";

export const streamsReset = changeCommand({
  ...groupReset,
  name: "streams reset",
  options: {
    step: texts({
      takes: "name",
      about:
        "rebuild this step of a moldau/streams program, the steps after it, and those that feed only them",
    }),
    ...resetOptions,
  },
  about: "Move the committed offsets of a stream program, and delete its internal topics",
  details:
    "The program must be stopped. It starts without state: the topics that were created for it are deleted. " +
    "moldau group reset keeps them. A program of moldau/streams reads its tables from the beginning, unless --topic " +
    "names them. With --step, a step upstream is rebuilt too if it feeds only rebuilt steps and is not a table or " +
    "a total. The other steps keep their state. Rebuilt steps are computed from the source topics, so they lose the " +
    "results of expired input. The plan names each state that the remaining input " +
    "cannot rebuild. If its reset is interrupted, it does not start until you have repeated the command.",
  examples: [
    ["moldau streams reset word-count --to earliest --dry-run", "show what is reset and deleted"],
    ["moldau streams reset word-count --to current", "only delete the internal topics"],
    ["moldau streams reset shop --step revenue --to earliest", "compute one total again"],
  ],
  async run({ terminal, args: [group = ""], options, connect }): Promise<ExitCode> {
    const reset = resetOf(group, options);
    const cluster = await connect();
    const program = (await programsAmong(cluster, [group])).get(group);
    if (program === undefined && options.step.length > 0)
      throw usageProblem(
        `${group} is not a program of moldau/streams, so --step does not apply`,
        "moldau streams list shows the programs",
      );
    return program === undefined
      ? resetGroup(terminal, options, cluster, reset, "Streams")
      : moveProgram(terminal, options, cluster, program, reset);
  },
});

/** Resets a program of `moldau/streams`. */
async function moveProgram(
  terminal: Terminal,
  options: Options<typeof streamsReset>,
  cluster: Cluster,
  program: FoundProgram,
  reset: Reset,
): Promise<ExitCode> {
  const { name, sources } = program;
  const facts = factsOf(cluster);
  const target = options["from-file"] === undefined ? commonTarget(reset, facts.nowMs) : undefined;
  const isForAll = target !== undefined && reset.topics === undefined;
  const named = isForAll ? [] : await wantedBy(terminal, options, reset, facts);
  const other = named.find(({ topic }) => !sources.includes(topic));
  if (other !== undefined)
    throw usageProblem(
      `${name} does not read ${other.topic}`,
      `its sources are ${sources.join(", ")}`,
    );
  const plan = await replannable(() =>
    planProgramReset(cluster, program, { named, target, steps: options.step }),
  );
  return carryOutReset(terminal, options, cluster, plan, { group: name, lines: plan.stateLines });
}
