/** Quotas and limits of connections that can lock clients out. */
import { bytesText } from "../../../common/core/quantity-text.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { ConfigChange, ConfigResource } from "../../../libraries/client/calls/configs.ts";
import { isMisspeltUser } from "../../admin/names/acl-spelling.ts";
import type { QuotaAlteration } from "../../../libraries/client/calls/quotas.ts";
import { liveBrokers, readSettings } from "./optional-reads.ts";

/** About the largest batch that a broker accepts by default. */
const BATCH_BYTES = 1024 * 1024;
/** By default a client may use the bytes of this time at once. */
const QUOTA_WINDOW_SECONDS = 10;
/** The default of `request.timeout.ms` in clients. */
const REQUEST_TIMEOUT_SECONDS = 30;

/** For each quota, the time within which it must allow a batch, and the consequence if it does not. */
const BYTE_RATES = [
  ["consumer_byte_rate", QUOTA_WINDOW_SECONDS, "consumers cannot read past"],
  [
    "producer_byte_rate",
    QUOTA_WINDOW_SECONDS + REQUEST_TIMEOUT_SECONDS,
    "producers can time out after",
  ],
] as const;

const CONNECTION_LIMIT = /^(?:listener\.name\.[^.]+\.)?max\.connections(?:\.per\.ip)?$/;

export function quotaRisks(alteration: QuotaAlteration): string[] {
  return [...misspeltEntityRisks(alteration), ...lowRateRisks(alteration)];
}

/** Unlike ACLs, quotas have neither `User:` nor `*`. */
function misspeltEntityRisks({ entity, quotas }: QuotaAlteration): string[] {
  if (Object.values(quotas).every((value) => value === null)) return [];
  const { user, "client-id": clientId } = entity;
  const names = [
    ...(typeof user === "string" && (user === "*" || isMisspeltUser(user))
      ? [`user "${user}"`]
      : []),
    ...(clientId?.includes("*") === true ? [`client id "${clientId}"`] : []),
  ];
  return names.map(
    (name) =>
      `Probably no client has the ${name}. A quota is either the default, or for one exact name without "User:".`,
  );
}

/** Names the quotas that are so low that they stop clients instead of slowing them down. */
function lowRateRisks({ quotas }: QuotaAlteration): string[] {
  return BYTE_RATES.flatMap(([name, seconds, consequence]) => {
    const bytes = (quotas[name] ?? Infinity) * seconds;
    return bytes > 0 && bytes < BATCH_BYTES
      ? `With ${name}=${quotas[name]} and the default quota window, ${consequence} a batch of more than ${bytesText(bytes)}.`
      : [];
  });
}

/** Names the limits of connections that a change of the settings of brokers lowers. */
export async function connectionRisks(
  cluster: Cluster,
  resource: ConfigResource,
  changes: readonly ConfigChange[],
): Promise<string[]> {
  const limits = changes.filter(({ name, value }) => value !== null && CONNECTION_LIMIT.test(name));
  if (resource.type !== "broker" || limits.length === 0) return [];
  const brokers = await readSettings(
    cluster,
    resource.name === "" ? liveBrokers(cluster) : [resource],
    limits.map(({ name }) => name),
  );
  return limits
    .filter(({ name, value }) =>
      brokers.some((present) => Number(value) < Number(present.get(name)?.value ?? Infinity)),
    )
    .map(
      ({ name, value }) =>
        `With ${name}=${String(value)}, further connections are refused, also the one that you need to undo this change.`,
    );
}
