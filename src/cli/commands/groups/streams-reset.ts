import type { Cluster } from "../../../client/cluster/cluster.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { streamsReset } from "../../specs/streams.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { readInput } from "../../files/read-file.ts";
import { noOffsets } from "../../files/offsets-csv.ts";
import type { OffsetTarget } from "../../../changes/groups/offset-moves.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { partitionsOf } from "../../resources/topics.ts";
import type { FoundProgram } from "../../../client/admin/stream-programs/find-programs.ts";
import { programsAmong } from "../../resources/stream-programs.ts";
import { carryOutReset, resetGroup, targetOf, wantedIn } from "./group-reset.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { planProgramReset } from "../../../changes/stream-programs/program-reset.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";

/** `moldau streams reset`. */
export function run(
  terminal: Terminal,
  [group = ""]: readonly string[],
  options: Options<typeof streamsReset>,
): Promise<ExitCode> {
  const target = targetOf(options, terminal.platform.clock.nowMs());
  return withCluster(terminal, options, async (cluster) => {
    const program = (await programsAmong(cluster, [group])).get(group);
    if (program === undefined && options.step.length > 0)
      throw usageProblem(
        `${group} is not a program of moldau/streams, so --step does not apply`,
        "moldau streams list shows the programs",
      );
    return program === undefined
      ? resetGroup(terminal, options, cluster, group, target, "Streams")
      : moveProgram(terminal, options, cluster, program, target);
  });
}

/** Resets a program of `moldau/streams`. */
async function moveProgram(
  terminal: Terminal,
  options: Options<typeof streamsReset>,
  cluster: Cluster,
  program: FoundProgram,
  target: OffsetTarget | undefined,
): Promise<ExitCode> {
  const { name, sources } = program;
  const file = options["from-file"];
  const named = file === undefined ? [] : wantedIn(await readInput(terminal, file), file, name);
  if (file !== undefined && named.length === 0) throw noOffsets(file, name);
  if (target !== undefined && options.topic.length > 0) {
    for (const place of await partitionsOf(cluster, options.topic))
      named.push({ ...place, target });
  }
  const other = named.find(({ topic }) => !sources.includes(topic));
  if (other !== undefined)
    throw usageProblem(
      `${name} does not read ${other.topic}`,
      `its sources are ${sources.join(", ")}`,
    );
  const plan = await planProgramReset(cluster, program, { named, target, steps: options.step });
  return carryOutReset(terminal, options, cluster, plan, { group: name, lines: plan.stateLines });
}
