/**
 * Where a broker runs. While the original is stopped, its clone has the same disk as a restart has, so only
 * the place tells them apart.
 */
import type { BrokerConfig } from "../../config/broker-config.ts";
import { metadataLogDirOf } from "../../config/config-checks.ts";
import { controllerAddresses, nodeListeners } from "../../config/listeners.ts";
import type { Platform } from "../../platform/platform.ts";
import { META_PROPERTIES_FILE } from "../../storage/directories/meta-properties.ts";

const SIGNS = ["host name", "data path", "copy of the files", "advertised host", "controller host"];
/** One sign also changes in normal operation, as the host name does with each new container. */
const CHANGED_SIGNS_MIN = 2;

/** The host names that Docker and a Deployment of Kubernetes make up for each new container. */
const GENERATED_HOST = /^(?:[\da-f]{12}|.+-[4-9bcdf]{6,10}-[a-z\d]{5})$/;

/** One value for each sign, in their order. An unknown value is empty. */
export type Place = readonly string[];

export function placeOf({ locateFile }: Pick<Platform, "locateFile">, config: BrokerConfig): Place {
  const {
    host = "",
    path = "",
    file = "",
  } = locateFile?.(`${metadataLogDirOf(config)}/${META_PROPERTIES_FILE}`) ?? {};
  return [
    host,
    path,
    file,
    hostsOf(nodeListeners(config).advertised),
    hostsOf(controllerAddresses(config)),
  ];
}

function hostsOf(addresses: readonly { readonly host: string }[]): string {
  return [...new Set(addresses.map(({ host }) => host))].sort().join();
}

/** The signs that show another place. The list is empty if too few have changed. */
export function signsOfOtherPlace(before: Place, now: Place): string[] {
  const [from, to] = [withoutGeneratedHost(before), withoutGeneratedHost(now)];
  const changed = SIGNS.filter((_, at) => Boolean(from[at] && to[at]) && from[at] !== to[at]);
  return changed.length >= CHANGED_SIGNS_MIN ? changed : [];
}

/** A container that advertises its generated name would otherwise look like a clone whenever it is re-created. */
function withoutGeneratedHost([host = "", ...others]: Place): Place {
  return [
    host,
    ...others.map((sign) => (GENERATED_HOST.test(host) ? sign.replaceAll(host, "*") : sign)),
  ];
}
