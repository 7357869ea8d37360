import { parseConnectionOverrides } from "../../../common/core/connection-overrides.ts";
import { parseIpAddress } from "../../../common/core/ip-address.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { ConfigChange, ConfigResource } from "../../../libraries/client/calls/configs.ts";
import { sentenceAbout } from "./name-list.ts";
import { liveBrokers, readSettings } from "./optional-reads.ts";

const PER_ADDRESS = "max.connections.per.ip";
const OVERRIDES = "max.connections.per.ip.overrides";

/** Names the addresses whose limit of connections falls because an override is set or removed. */
export async function overrideRisks(
  cluster: Cluster,
  resource: ConfigResource,
  changes: readonly ConfigChange[],
): Promise<string[]> {
  const change = changes.find(({ name }) => name === OVERRIDES);
  if (resource.type !== "broker" || change === undefined) return [];
  const after = parseConnectionOverrides(String(change.value ?? ""));
  const newLimit = changes.find(({ name }) => name === PER_ADDRESS)?.value;
  const resources = resource.name === "" ? liveBrokers(cluster) : [resource];
  const brokers = await readSettings(cluster, resources, [PER_ADDRESS, OVERRIDES]);
  const lowered = brokers.flatMap((present) => {
    const before = parseConnectionOverrides(present.get(OVERRIDES)?.value ?? "");
    const oldLimit = Number(present.get(PER_ADDRESS)?.value ?? Infinity);
    return [...before.keys(), ...after.keys()].flatMap((address) => {
      const limit = after.get(address) ?? Number(newLimit ?? oldLimit);
      return limit < (before.get(address) ?? oldLimit) ? `${address} (to ${limit})` : [];
    });
  });
  return [
    ...sentenceAbout(
      lowered,
      (list) =>
        `The limit of connections can fall for ${list}. Further connections from there are refused, also one that would undo this change.`,
    ),
    ...sentenceAbout(
      [...after.keys()].filter((address) => parseIpAddress(address) === undefined),
      (list) =>
        `Moldau's brokers ignore ${list} in ${OVERRIDES}, because they resolve no host names there.`,
    ),
  ];
}
