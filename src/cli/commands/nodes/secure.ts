import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { issueCertificate } from "../../../security/certificates.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { secure } from "../../specs/node.ts";
import { NODE_DAYS, renewAuthority } from "../../secure/authority.ts";
import {
  ADMIN,
  bootstrapOf,
  clientFileNames,
  completeClientFiles,
  newPassword,
  writeClientFiles,
} from "../../secure/client-files.ts";
import { machinesIn, parseHosts } from "../../secure/machine-folders.ts";
import { SecureFolder } from "../../secure/secure-folder.ts";
import { NODE_NAME, settingsText } from "../../secure/settings-text.ts";
import { DATA_FOLDER } from "../../start/node-configuration.ts";
import { commandOf } from "../../start/banner.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { paintFor, write, type Terminal } from "../../terminal/terminal.ts";
import { plannedChanges } from "../../secure/planned-changes.ts";
import { reportDryRun } from "../../terminal/dry-run.ts";
import { updatePaths } from "../../secure/moved-folder.ts";

const PORT = 9092;
const RIGHTS = [
  ["producer topic:orders", "to write"],
  ["consumer topic:orders group:GROUP", "to read in a group"],
  ["read topic:_schemas", "to use the schema registry"],
] as const;
const LOCAL_NAMES = ["localhost", "127.0.0.1", "::1"];

/** `moldau secure`: everything that TLS and logins need, for the nodes of one data folder. */
export async function run(
  terminal: Terminal,
  users: readonly string[],
  options: Options<typeof secure>,
): Promise<ExitCode> {
  const wrong = users.find((user) => !/^[\w.-]{1,100}$/.test(user));
  if (wrong !== undefined) {
    throw usageProblem(`"${wrong}" is not a user name`, "use letters, digits, dots and dashes");
  }
  const hosts = options.host;
  const port = options.port ?? PORT;
  const folder = SecureFolder.of(options.data ?? DATA_FOLDER);
  const isNew = !folder.exists;
  const nodes = options.nodes;
  const known = machinesIn(folder);
  if (nodes !== undefined || known.length > 0) {
    if (hosts.length > 0) throw usageProblem("--host is for one machine, --nodes for several");
    const wanted = nodes === undefined ? known : parseHosts(nodes);
    const { secureMachines } = await import("./secure-machines.ts");
    return secureMachines(terminal, folder, { hosts: wanted, port }, users, options["dry-run"]);
  }
  const added = [...new Set([ADMIN, ...users])].filter(
    (user) => !existsSync(folder.clientOf(user)),
  );
  if (options["dry-run"]) return reportDryRun(terminal, plannedChanges(folder, isNew, added));
  folder.create();
  updatePaths(folder);
  const nowMs = terminal.platform.clock.nowMs();
  const authority = await renewAuthority(folder, nowMs);
  const names = [...new Set([...hosts, ...folder.namesOfNode(), ...LOCAL_NAMES, hostname()])];
  folder.writeNode(
    await issueCertificate(authority, { commonName: NODE_NAME, names, nowMs, days: NODE_DAYS }),
  );
  // Later runs keep the settings, which the user may have changed.
  if (isNew) folder.write("server.properties", settingsText(folder, { hosts, port }));
  const bootstrap = bootstrapOf(folder) ?? `${hosts[0] ?? "localhost"}:${port}`;
  for (const user of added) {
    writeClientFiles(folder, { user, password: newPassword(terminal.platform.random), bootstrap });
  }
  for (const user of new Set([ADMIN, ...users])) completeClientFiles(folder, user);
  folder.newUsers = [...new Set([...folder.newUsers, ...added])];
  const data = options.data;
  const start = data === undefined ? "start" : `start --data ${data}`;
  await write(terminal.stdout, summary(terminal, folder, { isNew, added, hosts, start }));
  return ExitCode.ok;
}

interface Summary {
  readonly isNew: boolean;
  /** New users. */
  readonly added: readonly string[];
  readonly hosts: readonly string[];
  /** The command that starts the nodes. */
  readonly start: string;
}

function summary(
  terminal: Terminal,
  folder: SecureFolder,
  { isNew, added, hosts, start }: Summary,
): string {
  const { bold, dim, cyan } = paintFor(terminal, terminal.stdout);
  const shown = SecureFolder.shown(folder.path);
  const command = commandOf(terminal);
  const asAdmin = `--command-config ${shown}/${ADMIN}.properties`;
  const others = added.filter((user) => user !== ADMIN);
  const lines = [
    isNew
      ? `${bold(shown)} has a CA, a certificate and settings for TLS and logins.`
      : `Certificates in ${bold(shown)} are renewed. A running node uses them within ten seconds.`,
    ...(hosts.length > 0 && !isNew
      ? [
          `It is valid for ${hosts.join(", ")} too. Listeners stay as they are in ${shown}/server.properties.`,
        ]
      : []),
    ...added.flatMap(clientFileNames).map(([file, about]) => `  ${file}  ${dim(about)}`),
    ...(hosts.length === 0 && isNew
      ? [dim("The node listens on this machine only; --host NAME is for clients on others.")]
      : []),
    ...(isNew || others.length === 0
      ? []
      : [
          "",
          `A running node accepts ${others.join(", ")} only after a restart.`,
          "To avoid the restart, enter the password from the user's client files here:",
          ...others.map((user) => `  ${cyan(`${command} user set ${user} ${asAdmin}`)}`),
        ]),
    "",
    "Next:",
    `  ${cyan(`${command} ${start}`)}`,
    `  ${cyan(`${command} topic list ${asAdmin}`)}`,
    ...others.flatMap((user) => [
      "",
      `${user} needs permissions, for example:`,
      ...RIGHTS.map(
        ([rights, why]) =>
          `  ${cyan(`${command} acl create ${user} ${rights.replace("GROUP", user)} ${asAdmin}`)}  ${dim(`# ${why}`)}`,
      ),
    ]),
  ];
  return `${lines.join("\n")}\n`;
}
