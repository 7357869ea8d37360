import { existsSync, renameSync } from "node:fs";
import { TIER } from "../../../../server/config/tiering/tier-setting.ts";
import { renewAuthority } from "../../secure/authority.ts";
import {
  ADMIN,
  bootstrapOf,
  clientFileNames,
  newPassword,
  writeClientFiles,
} from "../../secure/client-files.ts";
import { saveEdits } from "../../secure/edited-file.ts";
import {
  planMachineChanges,
  PORTS_PER_NODE,
  type MachineChanges,
  type WantedMachines,
} from "../../secure/machine-changes.ts";
import {
  addMachine,
  machinesIn,
  makeMachines,
  parseHosts,
  renewMachines,
} from "../../secure/machine-folders.ts";
import { updatePaths } from "../../secure/moved-folder.ts";
import { parseAddresses, VOTERS } from "../../secure/node-settings.ts";
import { plannedChanges } from "../../secure/planned-changes.ts";
import { SecureFolder } from "../../secure/secure-folder.ts";
import { DEFAULT_PORT } from "../../secure/settings-text.ts";
import { PORT_MAX } from "../../command-line/common-options.ts";
import { commandOf } from "../../start/banner.ts";
import { reportDryRun } from "../../terminal/dry-run.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { paintFor, write, type Terminal } from "../../terminal/terminal.ts";

/** The options of `moldau secure` that apply to several machines. */
interface MachineOptions {
  readonly nodes: string | undefined;
  readonly port: number | undefined;
  readonly rename: readonly string[];
  readonly controller: boolean;
  readonly "cluster-id": string | undefined;
  readonly "change-address": boolean;
  readonly "dry-run": boolean;
}

interface Run {
  readonly terminal: Terminal;
  readonly folder: SecureFolder;
  readonly wanted: WantedMachines;
  readonly isDryRun: boolean;
}

/** `moldau secure --nodes`: everything for a cluster of several machines, in a folder for each. */
export async function secureMachines(
  terminal: Terminal,
  folder: SecureFolder,
  users: readonly string[],
  options: MachineOptions,
): Promise<ExitCode> {
  if (folder.exists) {
    const shown = SecureFolder.shown(folder.path);
    throw usageProblem(`${shown} is for the nodes of one machine`, "choose another --data");
  }
  const known = machinesIn(folder);
  const wanted = readWanted(folder, known, options);
  const run = { terminal, folder, wanted, isDryRun: options["dry-run"] };
  if (known.length === 0) return create(run, [...new Set([ADMIN, ...users])]);
  const [user] = users;
  if (user !== undefined) {
    throw usageProblem(
      "the cluster has its users already",
      `create more in it: ${commandOf(terminal)} user set ${user} ${asAdmin(folder)}`,
    );
  }
  const changes = planMachineChanges(terminal.platform.disk, folder, wanted);
  for (const warning of changes.warnings) await write(terminal.stderr, `warning: ${warning}\n`);
  const isChange = changes.added.length + changes.changed.length + wanted.renamed.size > 0;
  return isChange ? change(run, changes) : renew(run);
}

function readWanted(
  folder: SecureFolder,
  known: readonly string[],
  options: MachineOptions,
): WantedMachines {
  const { nodes, port, rename, controller, "cluster-id": clusterId } = options;
  if (rename.length > 0 && nodes !== undefined)
    throw usageProblem("give either --rename or --nodes");
  const renamed = parseRenames(folder, known, rename);
  const listed = renamed.size > 0 ? [...renamed.keys()] : known;
  const hosts = (nodes === undefined ? listed : parseHosts(nodes)).map(
    (host) => known.find((name) => name.toLowerCase() === host.toLowerCase()) ?? host,
  );
  if ((controller || clusterId !== undefined) && hosts.every((host) => known.includes(host))) {
    throw usageProblem(
      "--controller and --cluster-id are for a machine that has no folder yet",
      "name it with --nodes; if its node has never started, delete its folder first",
    );
  }
  if (clusterId !== undefined && !/^[\w-]{22}$/.test(clusterId))
    throw usageProblem(`--cluster-id takes 22 characters, not "${clusterId}"`);
  if (port !== undefined && port + PORTS_PER_NODE - 1 > PORT_MAX)
    throw usageProblem(`--port ${port} is too high, because a node also needs the next two ports`);
  const changesAddresses = options["change-address"] || renamed.size > 0;
  return { hosts, port, changesAddresses, renamed, addsControllers: controller, clusterId };
}

function parseRenames(
  folder: SecureFolder,
  known: readonly string[],
  texts: readonly string[],
): Map<string, string> {
  const renamed = new Map<string, string>();
  for (const pair of texts.flatMap((text) => text.split(","))) {
    const [, former = "", host = ""] = /^\s*(.+)=([A-Za-z0-9][\w.-]*)\s*$/.exec(pair) ?? [];
    if (host === "") throw usageProblem(`--rename takes OLD=NEW, not "${pair}"`);
    if (!known.includes(former))
      throw usageProblem(`${former} is not one of the machines: ${known.join(", ")}`);
    if (renamed.has(former)) throw usageProblem(`${former} is listed twice`);
    if (existsSync(folder.ofMachine(host).path) || [...renamed.values()].includes(host))
      throw usageProblem(`the name ${host} is in use`, "each machine has one node");
    renamed.set(former, host);
  }
  return renamed;
}

async function create(run: Run, users: readonly string[]): Promise<ExitCode> {
  const { terminal, folder, wanted } = run;
  const { hosts, port = DEFAULT_PORT, clusterId } = wanted;
  const shown = SecureFolder.shown(folder.path);
  const former = parseAddresses(bootstrapOf(folder) ?? "")?.map(({ host }) => host) ?? [];
  // A new cluster would overwrite the only copy of the passwords.
  if (former.length > 0 && hosts.some((host) => !former.includes(host))) {
    throw usageProblem(
      `${shown} has the client files of a cluster, but not the folders of its machines`,
      `copy each machine's server.properties back to ${shown}/MACHINE, or choose another --data for a new cluster`,
    );
  }
  if (run.isDryRun) return reportDryRun(terminal, plannedChanges(folder, true, users));
  folder.create();
  updatePaths(folder);
  const { platform } = terminal;
  const nowMs = platform.clock.nowMs();
  const authority = await renewAuthority(folder, nowMs);
  const bootstrap = hosts.map((host) => `${host}:${port}`).join();
  for (const user of users)
    writeClientFiles(folder, { user, password: newPassword(platform.random), bootstrap });
  await makeMachines(platform, folder, { hosts, port, clusterId }, users, { authority, nowMs });
  await write(
    terminal.stderr,
    `Keep a copy of ${shown} in a safe place, because the backup includes neither the CA nor the client files.\n`,
  );
  const { bold, dim } = paintFor(terminal, terminal.stdout);
  return print(terminal, [
    `${bold(shown)} has a CA, clients, and a folder for each machine.`,
    "They are for a new cluster with empty data folders, and protect no existing node.",
    ...users.flatMap(clientFileNames).map(([file, about]) => `  ${file}  ${dim(about)}`),
    "",
    `For a backup, add the line ${TIER}=s3://BUCKET/PREFIX to the server.properties in each folder.`,
    "Machines that you add later inherit it from there.",
    ...startLines(run, hosts),
    commandLine(terminal, `cluster ${asAdmin(folder)}`),
  ]);
}

async function renew(run: Run): Promise<ExitCode> {
  const { terminal, folder, wanted } = run;
  if (run.isDryRun) return reportDryRun(terminal, plannedChanges(folder, false, []));
  folder.create();
  updatePaths(folder);
  const nowMs = terminal.platform.clock.nowMs();
  const authority = await renewAuthority(folder, nowMs);
  await renewMachines(folder, wanted.hosts, { authority, nowMs });
  const { bold } = paintFor(terminal, terminal.stdout);
  return print(terminal, [
    `Certificates in ${bold(SecureFolder.shown(folder.path))} are renewed. Copy node.pem and authority.pem from:`,
    ...folderLines(run, wanted.hosts),
    "Running nodes use them within ten seconds.",
  ]);
}

async function change(run: Run, changes: MachineChanges): Promise<ExitCode> {
  const { terminal, folder, wanted } = run;
  const { added, changed, clients } = changes;
  const authority = folder.readAuthority();
  // The running nodes would not trust a new CA.
  if (authority === undefined) {
    throw usageProblem(
      `${SecureFolder.shown(folder.path)} lacks the cluster's CA`,
      "put authority.pem and authority-key.pem back, and run the command again",
    );
  }
  const edits = [...clients, ...changed.map(({ settings }) => settings)];
  if (run.isDryRun) {
    return reportDryRun(terminal, [
      ...added.map(({ host, nodeId }) => `create a folder for ${host}, as node ${nodeId}`),
      ...Array.from(wanted.renamed, ([former, host]) => `rename ${former} to ${host}`),
      ...edits.map(({ path }) => `change the addresses in ${SecureFolder.shown(path)}`),
    ]);
  }
  const issuer = { authority, nowMs: terminal.platform.clock.nowMs() };
  folder.create();
  saveEdits(edits);
  updatePaths(folder);
  for (const [former, host] of wanted.renamed)
    renameSync(folder.ofMachine(former).path, folder.ofMachine(host).path);
  const renewed =
    added.length > 0 ? [] : wanted.hosts.map((host) => wanted.renamed.get(host) ?? host);
  await renewMachines(folder, renewed, issuer);
  for (const machine of added) await addMachine(terminal.platform, folder, machine, issuer);
  return print(terminal, describeChanges(run, changes, renewed));
}

function describeChanges(
  run: Run,
  { added, changed, clients }: MachineChanges,
  renewed: readonly string[],
): string[] {
  const { terminal, folder, wanted } = run;
  const admin = asAdmin(folder);
  const section = (heading: string, lines: readonly string[]): string[] =>
    lines.length === 0 ? [] : [heading, ...lines];
  const wasStatic =
    wanted.addsControllers && changed.some(({ settings }) => settings.changes.has(VOTERS));
  const upgrade = commandLine(
    terminal,
    `kafka-features ${admin} upgrade --feature kraft.version=1`,
  );
  return [
    ...added.map(
      ({ host, nodeId, clusterId, isController }) =>
        `${host} is node ${nodeId} of the cluster ${clusterId}, as a broker${isController ? " and controller" : ""}.`,
    ),
    ...(clients.length > 0 ? ["The client files have the new addresses."] : []),
    ...section("First make the quorum dynamic:", wasStatic ? [upgrade] : []),
    ...section("Copy node.pem and authority.pem from:", folderLines(run, renewed)),
    ...section(
      `Copy server.properties to these machines, or make its changes there${wanted.addsControllers ? "" : ", and restart their nodes"}:`,
      changed
        .toReversed()
        .flatMap(({ host, settings }) => [
          ...folderLines(run, [wanted.renamed.get(host) ?? host]),
          ...Array.from(settings.changes, ([name, value]) =>
            value === undefined ? `    remove ${name}` : `    ${name}=${value}`,
          ),
        ]),
    ),
    ...section(
      `If the other nodes run with --tier, add the line ${TIER}=ADDRESS with that address to:`,
      added
        .filter(({ settings }) => settings.get(TIER) === undefined)
        .map(({ settings }) => `  ${SecureFolder.shown(settings.path)}`),
    ),
    ...added
      .filter(({ settings }) => settings.get(TIER) !== undefined)
      .map(
        ({ host }) => `${host} has the cluster's bucket, so it needs that bucket's credentials.`,
      ),
    ...(added.length === 0
      ? []
      : startLines(
          run,
          added.map(({ host }) => host),
        )),
    ...section(
      'Then add each node, or let it take over from another with "node replace":',
      added.map(({ nodeId }) => commandLine(terminal, `node add ${nodeId} ${admin}`)),
    ),
  ];
}

function startLines(run: Run, hosts: readonly string[]): string[] {
  return [
    "Next, copy these folders:",
    ...folderLines(run, hosts),
    "and start the node in each of them:",
    commandLine(run.terminal, "start server.properties"),
  ];
}

function folderLines({ terminal, folder }: Run, hosts: readonly string[]): string[] {
  const { dim } = paintFor(terminal, terminal.stdout);
  return hosts.map((host) => `  ${SecureFolder.shown(folder.path)}/${host}  ${dim(`to ${host}`)}`);
}

function commandLine(terminal: Terminal, words: string): string {
  return `  ${paintFor(terminal, terminal.stdout).cyan(`${commandOf(terminal)} ${words}`)}`;
}

function asAdmin(folder: SecureFolder): string {
  return `--command-config ${SecureFolder.shellPath(folder.clientOf(ADMIN))}`;
}

async function print(terminal: Terminal, lines: readonly string[]): Promise<ExitCode> {
  await write(terminal.stdout, `${lines.join("\n")}\n`);
  return ExitCode.ok;
}
