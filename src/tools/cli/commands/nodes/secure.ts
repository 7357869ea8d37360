import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { isIPv6 } from "node:net";
import { EVERY_INTERFACE } from "../../../../server/config/listeners.ts";
import { shellWord } from "../../../../common/core/shell-word.ts";
import { addressText } from "../../../../common/wire/address.ts";
import { command, type Options } from "../../command-line/command.ts";
import { dryRunOption, PORT_MAX } from "../../command-line/common-options.ts";
import { selector, flag, text, texts, whole } from "../../command-line/option.ts";
import { refuseWithout } from "../../command-line/flag-rules.ts";
import { planAddressChange, planRenewal, type AddressChange } from "../../secure/address-change.ts";
import { renewAuthority, renewNode } from "../../secure/authority.ts";
import {
  ADMIN,
  bootstrapOf,
  clientFileNames,
  completeClientFiles,
  newPassword,
  writeClientFiles,
} from "../../secure/client-files.ts";
import { saveEdits } from "../../secure/edited-file.ts";
import { machinesIn } from "../../secure/machine-folders.ts";
import { originalOf, updatePaths } from "../../secure/moved-folder.ts";
import { plannedChanges } from "../../secure/planned-changes.ts";
import { protectedDataLines } from "../../secure/protected-data.ts";
import { SecureFolder } from "../../secure/secure-folder.ts";
import { DEFAULT_PORT, settingsText } from "../../secure/settings-text.ts";
import { commandOf } from "../../start/banner.ts";
import { DATA_FOLDER } from "../../start/node-configuration.ts";
import { reportDryRun } from "../../terminal/dry-run.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { Problem, usageProblem } from "../../terminal/problem.ts";
import { paintFor, write, type Terminal } from "../../terminal/terminal.ts";

const RIGHTS = [
  ["producer topic:orders", "to write"],
  ["consumer topic:orders group:GROUP", "to read in a group"],
  ["read topic:_schemas", "to use the schema registry"],
] as const;

export const secure = command({
  name: "secure",
  about: "Create a CA, certificates, users and client files; run it again to renew or change them",
  args: [{ name: "[user...]", about: "more users besides admin" }],
  options: {
    data: text({
      short: "d",
      takes: "folder",
      about: "data folder of the nodes (default: ./moldau-data)",
      completes: "files",
    }),
    host: texts({
      takes: "name",
      about: "name of this machine for clients on others (default: only this machine)",
    }),
    nodes: selector({
      takes: "host,…",
      about: "machines of a cluster: makes a folder for each new one, to be copied there",
    }),
    controller: flag({ about: "make the added machines controllers as well as brokers" }),
    "cluster-id": text({
      takes: "id",
      about: "cluster id for the added machines, after a restore",
    }),
    "change-address": flag({
      about: "in a later run, write --host and --port into the settings and client files",
    }),
    rename: texts({ takes: "old=new", about: "give a machine of --nodes a new name" }),
    port: whole({
      short: "p",
      takes: "port",
      min: 1,
      max: PORT_MAX,
      about: "port for clients (default: 9092)",
    }),
    ...dryRunOption,
  },
  examples: [
    ["moldau secure --nodes one,two,three", "a cluster of three machines"],
    ["moldau secure", "then moldau start runs with TLS and logins"],
    ["moldau secure shop billing --host kafka.example.com", "two users, on other machines"],
    [
      "moldau secure --change-address --host new.example.com --port 9192",
      "later: a new address for the node",
    ],
  ],
  rules: [refuseWithout("--change-address", "--host --port --rename")],
  async run({ terminal, args: users, options }): Promise<ExitCode> {
    const wrong = users.find((user) => !/^[\w.-]{1,100}$/.test(user));
    if (wrong !== undefined) {
      throw usageProblem(`"${wrong}" is not a user name`, "use letters, digits, dots and dashes");
    }
    const folder = SecureFolder.of(options.data ?? DATA_FOLDER);
    if (folder.isUnreadable) {
      const remedy =
        "run this command as the owner of that folder, or change its owner with chown -R";
      throw new Problem("MLD1005", `${folder.path} cannot be read`, { remedy });
    }
    if (options.nodes !== undefined || machinesIn(folder).length > 0) {
      if (options.host.length > 0) {
        throw usageProblem(
          "--host is for one machine, --nodes for several",
          "add a machine with --nodes NAME, or give one a new name with --rename OLD=NEW",
        );
      }
      const { secureMachines } = await import("./secure-machines.ts");
      return secureMachines(terminal, folder, users, options);
    }
    if (options.rename.length > 0 || options.controller || options["cluster-id"] !== undefined) {
      throw usageProblem(
        "--rename, --controller and --cluster-id are for a folder that --nodes has made",
        "give a single machine a new name with --change-address --host NAME",
      );
    }
    return secureMachine(terminal, folder, users, options);
  },
});

async function secureMachine(
  terminal: Terminal,
  folder: SecureFolder,
  users: readonly string[],
  options: Options<typeof secure>,
): Promise<ExitCode> {
  const { data, port = DEFAULT_PORT } = options;
  const hosts = options.host.map(parseHost);
  // A wildcard is a name for the certificate, but not an address.
  const reachable = hosts.filter((host) => !host.includes("*") && !EVERY_INTERFACE.has(host));
  const isNew = !folder.exists;
  const added = [...new Set([ADMIN, ...users])].filter(
    (user) => !existsSync(folder.clientOf(user)),
  );
  const plan = options["change-address"] ? planAddressChange : planRenewal;
  const change = plan(folder, { hosts: reachable, port: options.port });
  for (const warning of isNew ? [] : listWarnings(folder, change))
    await write(terminal.stderr, `warning: ${warning}\n`);
  if (options["dry-run"]) {
    const edits = change.edits.map(
      ({ path }) => `change the address in ${SecureFolder.shown(path)}`,
    );
    return reportDryRun(terminal, [...plannedChanges(folder, isNew, added), ...edits]);
  }
  folder.create();
  saveEdits(change.edits);
  updatePaths(folder);
  const nowMs = terminal.platform.clock.nowMs();
  const authority = await renewAuthority(folder, nowMs);
  await renewNode(folder, [...hosts, ...folder.namesOfNode(), hostname()], { authority, nowMs });
  if (isNew) folder.write("server.properties", settingsText(folder, { hosts: reachable, port }));
  const bootstrap =
    bootstrapOf(folder) ??
    change.address ??
    addressText({ host: reachable[0] ?? "localhost", port });
  for (const user of added) {
    writeClientFiles(folder, { user, password: newPassword(terminal.platform.random), bootstrap });
  }
  for (const user of new Set([ADMIN, ...users])) completeClientFiles(folder, user);
  folder.newUsers = [...new Set([...folder.newUsers, ...added])];
  await write(terminal.stdout, summary(terminal, folder, { isNew, added, hosts, change, data }));
  return ExitCode.ok;
}

function parseHost(text: string): string {
  const host = text.replace(/^\[(.*)\]$/, "$1");
  if (isIPv6(host) || /^[\w*][\w.-]*$/.test(host)) return host;
  throw usageProblem(
    `"${text}" is not the name of a machine`,
    "write --host kafka.example.com --port 9092, and repeat --host for more names",
  );
}

function listWarnings(folder: SecureFolder, { edits, warnings }: AddressChange): string[] {
  const shown = SecureFolder.shown(folder.path);
  const all = [...warnings];
  const original = originalOf(folder);
  if (edits.length === 0 && original !== undefined)
    all.push(
      `${shown} is a copy of ${SecureFolder.shown(original.path)}; if both nodes are to run, give this one its own address with --change-address and --host or --port`,
    );
  if (folder.readAuthority() === undefined)
    all.push(`${shown} lacks its CA and gets a new one, so all clients need the new authority.pem`);
  return all;
}

interface Summary {
  readonly isNew: boolean;
  /** New users. */
  readonly added: readonly string[];
  readonly hosts: readonly string[];
  readonly change: AddressChange;
  /** The folder of `--data`. */
  readonly data: string | undefined;
}

function summary(
  terminal: Terminal,
  folder: SecureFolder,
  { isNew, added, hosts, change, data }: Summary,
): string {
  const { bold, dim, cyan } = paintFor(terminal, terminal.stdout);
  const shown = SecureFolder.shown(folder.path);
  const command = commandOf(terminal);
  const start = data === undefined ? "start" : `start --data ${SecureFolder.shellPath(data)}`;
  // A client file that keeps its former address may lead to another cluster.
  const where = change.warnings.length > 0 ? ` -b ${shellWord(change.address ?? "HOST:PORT")}` : "";
  const asAdmin = `--command-config ${SecureFolder.shellPath(folder.clientOf(ADMIN))}${where}`;
  const others = added.filter((user) => user !== ADMIN);
  const kept =
    change.edits.length === 0 ? ` Listeners stay as they are in ${shown}/server.properties.` : "";
  const lines = [
    isNew
      ? `${bold(shown)} has a CA, a certificate and settings for TLS and logins.`
      : `Certificates in ${bold(shown)} are renewed. A running node uses them within ten seconds.`,
    ...(hosts.length > 0 && !isNew ? [`It is valid for ${hosts.join(", ")} too.${kept}`] : []),
    ...(change.edits.length === 0
      ? []
      : [
          `After its next start the node has the address ${change.address}. These files have changed:`,
          ...change.edits.map(({ path }) => `  ${SecureFolder.shown(path)}`),
        ]),
    ...added.flatMap(clientFileNames).map(([file, about]) => `  ${file}  ${dim(about)}`),
    ...(hosts.length === 0 && isNew
      ? [dim("The node listens on this machine only; --host NAME is for clients on others.")]
      : []),
    "",
    ...protectedDataLines(terminal, data ?? DATA_FOLDER, isNew),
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
