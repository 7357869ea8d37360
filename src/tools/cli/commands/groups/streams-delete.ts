import { planProgramDeletion } from "../../../changes/stream-programs/program-deletion.ts";
import { refuseOtherTypes } from "../../resources/groups.ts";
import { programsAmong, streamsNames } from "../../resources/stream-programs.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { carryOutDeletion, groupDelete } from "./group-delete.ts";
import { changeCommand } from "../change-command.ts";
import { replannable } from "../../../changes/confirmation.ts";

export const streamsDelete = changeCommand({
  ...groupDelete,
  name: "streams delete",
  about: "Delete groups of stopped stream programs, with offsets and internal topics",
  examples: [["moldau streams delete word-count --dry-run", "show what is deleted"]],
  async run({ terminal, args, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    const names = await streamsNames(cluster, args, options);
    const programs = await programsAmong(cluster, names);
    const others = names.filter((name) => !programs.has(name));
    const plan = await replannable(() =>
      planProgramDeletion(cluster, others, [...programs.values()]),
    );
    refuseOtherTypes(
      plan.groups.flatMap(({ description }) => description ?? []),
      "Streams",
    );
    return carryOutDeletion(terminal, options, cluster, plan);
  },
});
