import { readdirSync, readFileSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import type { ScramAlteration } from "../../../libraries/client/calls/scram-users.ts";
import { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { nodeListeners, quorumVotersOf } from "../../../server/config/listeners.ts";
import { tieringConfigOf } from "../../../server/config/tiering/tiering-config.ts";
import { NEW_USER_ITERATIONS } from "../../../common/core/scram-iterations.ts";
import { scramKey } from "../../../server/metadata/image.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import { scramMechanisms } from "../../../common/security/sasl/scram-mechanisms.ts";
import type { RunningNode } from "../../../server/node/node.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { alterCredentials } from "../../changes/security/scram-credentials.ts";
import { MECHANISM, passwordOf } from "./client-files.ts";
import type { SecureFolder } from "./secure-folder.ts";

const TIMEOUT_MS = 60_000;
/** How long a node waits for the one that stores the users, which may be down. */
const WAIT_MS_MAX = 10_000;
const CHECK_MS = 10;

/** Returns the step of a start after which the node knows the users of `moldau secure`. */
export function prepareUsers(
  platform: Platform,
  folder: SecureFolder,
): (node: RunningNode) => Promise<void> {
  const { clock } = platform;
  // The node that stores the users deletes their list, so the others read it before they start.
  const { newUsers } = folder;
  return async (node) => {
    const { config } = node.state;
    const { interBroker } = nodeListeners(config);
    const listener = node.listeners.find(({ name }) => name === interBroker);
    const [first] = quorumVotersOf(config);
    if (listener?.protocol !== "SSL" || first === undefined) return;
    // If the data folder is new, the clients keep their passwords.
    const wanted = node.broker.image.scram.size === 0 ? usersIn(folder) : newUsers;
    const credentials = wanted.flatMap((user) => {
      const password = passwordOf(folder, user);
      if (password === undefined) return [];
      return [{ user, mechanism: MECHANISM, iterations: NEW_USER_ITERATIONS, password } as const];
    });
    if (first.id === node.nodeId && credentials.length > 0) {
      await storeCredentials(platform, folder, listener.port, credentials);
      // A read-only copy leaves the list for the cluster that owns the folder.
      if (tieringConfigOf(config)?.isReadOnly !== true)
        rmSync(join(folder.path, "new-users"), { force: true });
    }
    const keys = credentials.map(({ user }) => scramKey(scramMechanisms[MECHANISM].type, user));
    const endMs = clock.monotonicMs() + WAIT_MS_MAX;
    while (
      keys.some((key) => !node.broker.metadata.image.scram.has(key)) &&
      clock.monotonicMs() < endMs
    ) {
      await sleep(clock, CHECK_MS);
    }
  };
}

/** Connects with the node's own certificate, because no user can log in yet. */
async function storeCredentials(
  platform: Platform,
  folder: SecureFolder,
  port: number,
  credentials: readonly ScramAlteration[],
): Promise<void> {
  const identity = readFileSync(folder.node, "utf8");
  const cluster = await Cluster.connect(
    {
      platform,
      bootstrap: [`127.0.0.1:${port}`],
      clientId: "moldau-secure",
      logger: "silent",
      tls: { ca: readFileSync(folder.authority, "utf8"), cert: identity, key: identity },
    },
    { timeoutMs: TIMEOUT_MS },
  );
  try {
    for (const { error } of await alterCredentials(cluster, credentials)) {
      if (error !== undefined) throw error;
    }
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
