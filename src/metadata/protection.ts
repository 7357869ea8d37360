import type { BrokerImage, MetadataImage } from "./image.ts";

/** Kafka's ids of the security protocols other than PLAINTEXT. */
const SSL = 1;
const SASL_PLAINTEXT = 2;
const SASL_SSL = 3;

export interface ListenerProtection {
  readonly name: string;
  readonly tls: boolean;
  /** Clients must log in with SASL or present a certificate. */
  readonly authentication: boolean;
}

/** The security measures with which a node serves its data. */
export interface Protection {
  readonly authorizer: boolean;
  /** The advertised listeners for clients and brokers. */
  readonly brokerListeners: readonly ListenerProtection[];
  readonly controllerListeners: readonly ListenerProtection[];
}

/**
 * The protection that the metadata proves. ACLs exist only with an authorizer, and the registration
 * of a broker names its security protocols. The newest of the given registrations counts.
 */
export function protectionInMetadata(
  image: MetadataImage,
  brokers: readonly BrokerImage[] = [...image.brokers.values()],
): Protection {
  const [newest] = brokers
    .filter(({ endpoints }) => endpoints.length > 0)
    .sort((a, b) => b.epoch - a.epoch);
  const brokerListeners = (newest?.endpoints ?? []).map(({ name, securityProtocol }) => ({
    name,
    tls: securityProtocol === SSL || securityProtocol === SASL_SSL,
    authentication: securityProtocol === SASL_PLAINTEXT || securityProtocol === SASL_SSL,
  }));
  // A restore registers brokers without listeners, so only the users show that there were logins.
  if (newest === undefined && brokers.length > 0 && image.scram.size > 0) {
    brokerListeners.push({ name: "", tls: false, authentication: true });
  }
  return { authorizer: image.acls.size > 0, brokerListeners, controllerListeners: [] };
}

export function isProtected({
  authorizer,
  brokerListeners,
  controllerListeners,
}: Protection): boolean {
  return (
    authorizer ||
    [...brokerListeners, ...controllerListeners].some(
      ({ tls, authentication }) => tls || authentication,
    )
  );
}

/** Names each measure of `before` that `now` lacks, such as "TLS on listener CLIENTS". */
export function lostProtection(before: Protection, now: Protection): string[] {
  const measures = [
    ["tls", "TLS"],
    ["authentication", "authentication"],
  ] as const;
  const lost = measures.flatMap(([measure, label]) => {
    const names = [
      ...exposedListeners(measure, before.brokerListeners, now.brokerListeners),
      ...exposedListeners(measure, before.controllerListeners, now.controllerListeners),
    ];
    return names.length === 0 ? [] : `${label} on listener ${names.join(" and ")}`;
  });
  return before.authorizer && !now.authorizer ? [...lost, "the authorizer"] : lost;
}

/** A listener may lack a measure if it lacked it before, as long as another listener keeps it. */
function exposedListeners(
  measure: "tls" | "authentication",
  before: readonly ListenerProtection[],
  now: readonly ListenerProtection[],
): string[] {
  const lacking = (listeners: readonly ListenerProtection[]): string[] =>
    listeners.filter((listener) => !listener[measure]).map(({ name }) => name);
  const [lackedBefore, lackingNow] = [lacking(before), lacking(now)];
  if (lackedBefore.length === before.length) return [];
  if (lackingNow.length === now.length) return lackingNow;
  return lackingNow.filter((name) => !lackedBefore.includes(name));
}
