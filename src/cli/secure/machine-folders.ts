import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { formatStorage } from "../../controller/format.ts";
import { parseScramArgument } from "../../controller/scram-argument.ts";
import { NEW_USER_ITERATIONS } from "../../core/scram-iterations.ts";
import type { Platform } from "../../platform/platform.ts";
import { randomUuid } from "../../platform/random.ts";
import { issueCertificate, type Credential } from "../../security/certificates.ts";
import { usageProblem } from "../terminal/problem.ts";
import { MECHANISM, passwordOf } from "./client-files.ts";
import { SecureFolder } from "./secure-folder.ts";
import { machineSettings, NODE_NAME, type Machines } from "./settings-text.ts";

const LOCAL_NAMES = ["localhost", "127.0.0.1", "::1"];
const DATA = "data";

export interface Issued {
  readonly authority: Credential;
  readonly nowMs: number;
  readonly days: number;
}

/** The machines for which the folder has folders. */
export function machinesIn(folder: SecureFolder): readonly string[] {
  if (!existsSync(folder.path)) return [];
  return readdirSync(folder.path, { withFileTypes: true })
    .filter(
      (entry) => entry.isDirectory() && new SecureFolder(join(folder.path, entry.name)).exists,
    )
    .map(({ name }) => name);
}

/** Reads `one,two,three`. */
export function parseHosts(text: string): readonly string[] {
  const hosts = text.split(",").map((host) => host.trim());
  const wrong = hosts.find((host) => !/^[A-Za-z0-9][\w.-]*$/.test(host));
  if (wrong !== undefined) {
    throw usageProblem(`"${wrong}" is not the name of a machine`, "write --nodes one,two,three");
  }
  const twice = hosts.find((host, index) => hosts.indexOf(host) !== index);
  if (twice === undefined) return hosts;
  throw usageProblem(`${twice} is listed twice`, "each machine has one node");
}

/**
 * Makes a folder for each machine, with everything that its node needs. The data is formatted, so that all nodes have the
 * same cluster id, and the cluster knows its users before anybody can log in.
 */
export async function makeMachines(
  platform: Platform,
  folder: SecureFolder,
  machines: Machines,
  users: readonly string[],
  issued: Issued,
): Promise<void> {
  const clusterId = randomUuid(platform.random);
  const scramRecords = users.map((user) => {
    const credential = `name=${user},iterations=${NEW_USER_ITERATIONS},password=${passwordOf(folder, user)}`;
    return parseScramArgument(`${MECHANISM}=[${credential}]`, platform.random);
  });
  for (const [index, host] of machines.hosts.entries()) {
    const own = new SecureFolder(join(folder.path, host));
    own.create();
    own.write("server.properties", machineSettings(machines, index));
    const data = join(own.path, DATA);
    formatStorage({
      platform,
      logDirs: [data],
      metadataLogDir: data,
      nodeId: index + 1,
      clusterId,
      isController: true,
      quorum: { kind: "static" },
      ignoreFormatted: false,
      scramRecords,
    });
  }
  await renewMachines(folder, machines.hosts, issued);
}

/** New certificates, which a running node uses when they replace its files. */
export async function renewMachines(
  folder: SecureFolder,
  hosts: readonly string[],
  { authority, nowMs, days }: Issued,
): Promise<void> {
  for (const host of hosts) {
    const own = new SecureFolder(join(folder.path, host));
    const names = [...new Set([host, ...LOCAL_NAMES])];
    own.writeCertificate(authority.certificate);
    own.writeNode(await issueCertificate(authority, { commonName: NODE_NAME, names, nowMs, days }));
  }
}
