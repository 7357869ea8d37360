/** Finds the addresses of the cluster that a node is a copy of, without connecting to that cluster. */
import type { BrokerConfig } from "../../config/broker-config.ts";
import { metadataLogDirOf } from "../../config/config-checks.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { Disk } from "../../../common/platform/disk.ts";
import type { ObjectStore } from "../../../common/platform/object-store.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { readMetaProperties } from "../../storage/directories/meta-properties.ts";
import { readUnlessLost } from "../../storage/directories/sealed-json.ts";
import { placeOf, signsOfOtherPlace } from "../claim/place.ts";
import { newestClaims, readHeartbeats } from "../format/claims.ts";
import { listPointKeys, readPoint } from "../format/points.ts";
import { readImage } from "../topic-restore/saved-point.ts";
import { exists, READ_ONLY_FILE } from "./directory-marks.ts";

interface Address {
  readonly host: string;
  readonly port: number;
}

function advertisedIn(image: MetadataImage): Address[] {
  return [...image.brokers.values()].flatMap(({ endpoints }) => endpoints);
}

/** The content of the file that marks a read-only copy. */
export function formatOriginalAddresses(image: MetadataImage): string {
  return advertisedIn(image)
    .map(({ host, port }) => `${host} ${port}\n`)
    .join("");
}

/** Returns `undefined` unless the directory was restored with `--read-only`. Earlier versions recorded no addresses. */
export function readOriginalAddresses(disk: Disk, directory: string): Address[] | undefined {
  const path = `${directory}/${READ_ONLY_FILE}`;
  if (!exists(disk, path)) return undefined;
  const lines = (readUnlessLost(disk, path)?.toString() ?? "").matchAll(/^(\S+) (\d+)$/gm);
  return Array.from(lines, ([, host = "", port]) => ({ host, port: Number(port) }));
}

/**
 * The addresses in the newest recovery point, or `undefined` without a point. The list is empty for a node of the
 * bucket's owner, which may be read-only for a while without being a copy.
 */
export async function fetchOriginalAddresses(
  platform: Platform,
  config: BrokerConfig,
  store: ObjectStore,
): Promise<Address[] | undefined> {
  const [key] = await listPointKeys(store);
  if (key === undefined) return undefined;
  const point = await readPoint(store, key);
  const own = readMetaProperties(platform.disk, metadataLogDirOf(config));
  const [claim] = await newestClaims(store);
  if (claim !== undefined && own?.clusterId === point.clusterId) {
    const heartbeats = await readHeartbeats(store, claim.ownerId);
    const { place = [] } = heartbeats.find(({ brokerId }) => brokerId === config.nodeId) ?? {};
    if (place.length > 0 && signsOfOtherPlace(place, placeOf(platform, config)).length === 0)
      return [];
  }
  return advertisedIn(await readImage({ store, clock: platform.clock }, point));
}
