import { NODE_DAYS, renewAuthority } from "../../secure/authority.ts";
import {
  ADMIN,
  clientFileNames,
  newPassword,
  writeClientFiles,
} from "../../secure/client-files.ts";
import { machinesIn, makeMachines, renewMachines } from "../../secure/machine-folders.ts";
import { SecureFolder } from "../../secure/secure-folder.ts";
import type { Machines } from "../../secure/settings-text.ts";
import { commandOf } from "../../start/banner.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { paintFor, write, type Terminal } from "../../terminal/terminal.ts";
import { plannedChanges } from "../../secure/planned-changes.ts";
import { reportDryRun } from "../../terminal/dry-run.ts";
import { updatePaths } from "../../secure/moved-folder.ts";

/** `moldau secure --nodes`: everything for a cluster of several machines, in a folder for each. */
export async function secureMachines(
  terminal: Terminal,
  folder: SecureFolder,
  machines: Machines,
  users: readonly string[],
  isDryRun: boolean,
): Promise<ExitCode> {
  const { hosts, port } = machines;
  const { bold, cyan, dim } = paintFor(terminal, terminal.stdout);
  const shown = SecureFolder.shown(folder.path);
  const command = commandOf(terminal);
  const admin = `--command-config ${shown}/${ADMIN}.properties`;
  const known = machinesIn(folder);
  if (folder.exists) {
    throw usageProblem(`${shown} is for the nodes of one machine`, "choose another --data");
  }
  const other = hosts.find((host) => known.length > 0 && !known.includes(host));
  if (other !== undefined) {
    throw usageProblem(
      `${other} is not one of the machines in ${shown}: ${known.join(", ")}`,
      "leave out --nodes to renew their certificates, or choose another --data",
    );
  }
  const [user] = users;
  if (known.length > 0 && user !== undefined) {
    throw usageProblem(
      "the cluster has its users already",
      `create more in it: ${command} user set ${user} ${admin}`,
    );
  }
  const all = known.length > 0 ? [] : [...new Set([ADMIN, ...users])];
  if (isDryRun) return reportDryRun(terminal, plannedChanges(folder, known.length === 0, all));
  folder.create();
  updatePaths(folder);
  const nowMs = terminal.platform.clock.nowMs();
  const authority = await renewAuthority(folder, nowMs);
  const issued = { authority, nowMs, days: NODE_DAYS };
  const copy = hosts.map((host) => `  ${shown}/${host}  ${dim(`to ${host}`)}`);
  if (known.length > 0) {
    await renewMachines(folder, hosts, issued);
    const lines = [
      `Certificates in ${bold(shown)} are renewed. Copy node.pem and authority.pem from:`,
      ...copy,
      "Running nodes use them within ten seconds.",
    ];
    await write(terminal.stdout, `${lines.join("\n")}\n`);
    return ExitCode.ok;
  }
  const bootstrap = hosts.map((host) => `${host}:${port}`).join();
  for (const one of all) {
    writeClientFiles(folder, {
      user: one,
      password: newPassword(terminal.platform.random),
      bootstrap,
    });
  }
  await makeMachines(terminal.platform, folder, machines, all, issued);
  const lines = [
    `${bold(shown)} has a CA, clients, and a folder for each machine.`,
    ...all.flatMap(clientFileNames).map(([file, about]) => `  ${file}  ${dim(about)}`),
    "",
    "Next, copy these folders:",
    ...copy,
    "and start the node in each of them:",
    `  ${cyan(`${command} start server.properties`)}`,
    `  ${cyan(`${command} cluster ${admin}`)}`,
  ];
  await write(terminal.stdout, `${lines.join("\n")}\n`);
  return ExitCode.ok;
}
