import type { CallOptions, ObjectStore } from "../../platform/object-store.ts";
import { listClaims, readClaim } from "../format/claims.ts";
import { unlessLost } from "../format/framing.ts";
import type { Claim } from "../format/schemas.ts";

/**
 * The id that a cluster has today. A restore changes the id, so that no old disk can join. Settings
 * such as those of the Helm chart keep the old one, and a node with an empty disk gets it from them.
 */
export async function currentClusterId(
  store: ObjectStore,
  configuredId: string,
  call: CallOptions = {},
): Promise<string> {
  const names = (await listClaims(store, call)).sort((a, b) => b.generation - a.generation);
  let newest: Claim | undefined;
  for (const name of names) {
    const claim = await unlessLost(readClaim(store, name, call));
    newest ??= claim;
    if (newest === undefined) break;
    if (claim?.clusterId === configuredId || claim?.configuredClusterId === configuredId)
      return newest.clusterId;
  }
  return configuredId;
}
