import { deleteGroups } from "../../client/admin/groups.ts";
import type { Cluster } from "../../client/cluster/cluster.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { write, type Terminal } from "../terminal/terminal.ts";
import { describeGroups } from "../../client/admin/describe-groups.ts";
import { valueOf } from "../../client/admin/outcome.ts";
import { Problem } from "../terminal/problem.ts";
import { reportDryRun } from "../terminal/dry-run.ts";

/** Deletes groups, and prints what Kafka's tools for groups of this type print. */
export async function deleteAll(
  terminal: Terminal,
  cluster: Cluster,
  groups: readonly string[],
  type: "consumer" | "streams",
): Promise<{ readonly exitCode: ExitCode; readonly deleted: readonly string[] }> {
  const outcomes = await deleteGroups(cluster, groups);
  const failed = outcomes.filter(({ error }) => error !== undefined);
  const deleted = outcomes.filter(({ error }) => error === undefined).map(({ name }) => name);
  const names = deleted.map((name) => `'${name}'`).join(", ");
  if (failed.length === 0) {
    const text = `Deletion of requested ${type} groups (${names}) was successful.\n`;
    await write(terminal.stdout, text);
    return { exitCode: ExitCode.ok, deleted };
  }
  const lines = failed.map(
    ({ name, error }) => `* Group '${name}' could not be deleted due to: ${error?.message}`,
  );
  const text = `\nError: Deletion of some ${type} groups failed:\n${lines.join("\n")}\n`;
  await write(terminal.stderr, text);
  if (deleted.length > 0) {
    const end = type === "streams" ? "." : "";
    const done = `\nThese ${type} groups were deleted successfully: ${names}${end}\n`;
    await write(terminal.stdout, done);
    return { exitCode: ExitCode.partial, deleted };
  }
  const isMissing = failed.every(({ error }) => error?.code === "GROUP_ID_NOT_FOUND");
  return { exitCode: isMissing ? ExitCode.notFound : ExitCode.failed, deleted };
}

/** The dry run of a deletion. It fails if a group does not exist or has members. */
export async function planDeletion(
  terminal: Terminal,
  cluster: Cluster,
  groups: readonly string[],
  internalTopics: readonly string[] = [],
): Promise<ExitCode> {
  for (const outcome of await describeGroups(cluster, groups)) {
    if (valueOf(outcome).members.length === 0) continue;
    throw new Problem("MLD3013", `the group ${outcome.name} has members`, {
      remedy: "stop all members of the group first",
    });
  }
  return reportDryRun(terminal, [
    ...groups.map((group) => `delete group ${group}`),
    ...internalTopics.map((topic) => `delete internal topic ${topic}`),
  ]);
}
