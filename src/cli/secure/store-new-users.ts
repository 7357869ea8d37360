import { readdirSync, readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { describeUserScramCredentials } from "../../client/admin/scram-users.ts";
import { Cluster } from "../../client/cluster/cluster.ts";
import { nodeListeners, quorumVotersOf } from "../../config/listeners.ts";
import type { HostedNode } from "../../host/hosted-node.ts";
import type { Platform } from "../../platform/platform.ts";
import { alterCredentials } from "../resources/scram-credentials.ts";
import { MECHANISM, passwordOf } from "./client-files.ts";
import type { SecureFolder } from "./secure-folder.ts";

const ITERATIONS = 8192;
const TIMEOUT_MS = 60_000;

/**
 * Stores the users of `moldau secure` that the cluster does not know yet. They need the node's own certificate, because
 * no user can log in before.
 */
export async function storeNewUsers(
  platform: Platform,
  folder: SecureFolder,
  { node, config }: HostedNode,
): Promise<void> {
  // One node of a cluster is enough.
  if (quorumVotersOf(config)[0]?.id !== node.nodeId) return;
  const { interBroker } = nodeListeners(config);
  const listener = node.listeners.find(({ name }) => name === interBroker);
  if (listener === undefined || listener.protocol !== "SSL") return;
  const identity = readFileSync(folder.node, "utf8");
  const cluster = await Cluster.connect(
    {
      platform,
      bootstrap: [`127.0.0.1:${listener.port}`],
      clientId: "moldau-secure",
      tls: { ca: readFileSync(folder.authority, "utf8"), cert: identity, key: identity },
    },
    { timeoutMs: TIMEOUT_MS },
  );
  try {
    const known = await describeUserScramCredentials(cluster, null);
    // The data folder is new: the clients keep their passwords.
    const wanted = known.length === 0 ? usersIn(folder) : folder.newUsers;
    const credentials = wanted.flatMap((user) => {
      const password = passwordOf(folder, user);
      if (password === undefined) return [];
      return [{ user, mechanism: MECHANISM, iterations: ITERATIONS, password } as const];
    });
    if (credentials.length > 0) {
      for (const { error } of await alterCredentials(cluster, credentials)) {
        if (error !== undefined) throw error;
      }
    }
    rmSync(join(folder.path, "new-users"), { force: true });
  } finally {
    cluster.close();
  }
}

/** The users with a client file. */
function usersIn(folder: SecureFolder): string[] {
  return readdirSync(folder.path)
    .filter((name) => name.endsWith(".properties") && name !== basename(folder.settings))
    .map((name) => name.slice(0, -".properties".length));
}
