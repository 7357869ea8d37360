/**
 * The cluster remembers each ACL that a start or `moldau apply` has applied, so that a start creates an allow rule only
 * once. Otherwise the restart of any node would give back a permission that an operator has revoked.
 */
import { hash } from "node:crypto";
import type { AclBinding } from "../../../libraries/client/calls/acls.ts";
import { alterConfigs, describeConfigs } from "../../../libraries/client/calls/configs.ts";
import { valuesOf } from "../../../libraries/client/calls/outcome.ts";
import type { Cluster, CallOptions } from "../../../libraries/client/cluster/cluster.ts";
import {
  ALL_APPLIED_ACLS,
  APPLIED_ACLS_PREFIX,
} from "../../../common/core/applied-acls-setting.ts";

const BROKER_DEFAULTS = { type: "broker", name: "" } as const;
/** Moldau never refuses to describe the broker defaults with these errors, but a managed service can. */
const REFUSALS_OF_SERVICES: ReadonlySet<string> = new Set(["INVALID_REQUEST", "POLICY_VIOLATION"]);
const DIGEST_LENGTH = 16;
/** The value of a setting has at most 32,767 characters. */
const DIGESTS_PER_SETTING_MAX = 1000;

/** The stored name of an ACL. src/tools/apply/README.md describes this format, which must not change. */
export function aclDigest(acl: AclBinding): string {
  const { principal, host, resourceType, patternType, resourceName, operation, permission } = acl;
  const fields = [principal, host, resourceType, patternType, resourceName, operation, permission];
  return digestOf(JSON.stringify(fields));
}

/** The digests in the dynamic broker defaults, which are given as names and values. */
export function appliedAcls(
  defaults: Iterable<readonly [string, string | null]>,
): ReadonlySet<string> {
  return new Set(
    [...defaults].flatMap(([name, value]) =>
      name.startsWith(APPLIED_ACLS_PREFIX) && value ? value.split(" ") : [],
    ),
  );
}

/** Reads the digests as a client; `undefined` if the cluster keeps no such records, as Apache Kafka does not. */
export async function readAppliedAcls(
  cluster: Cluster,
  call: CallOptions = {},
): Promise<ReadonlySet<string> | undefined> {
  // During a move to Moldau, a Kafka broker can respond. It lists existing records without their values.
  for (const options of [{ names: [ALL_APPLIED_ACLS] }, {}]) {
    const outcomes = await describeConfigs(cluster, [BROKER_DEFAULTS], { ...call, ...options });
    if (REFUSALS_OF_SERVICES.has(outcomes[0]?.error?.code ?? "")) return undefined;
    const [entries = []] = valuesOf(outcomes);
    if (entries.some(({ name }) => name.startsWith(APPLIED_ACLS_PREFIX)))
      return appliedAcls(entries.map(({ name, value }) => [name, value] as const));
  }
  return undefined;
}

/** Stores digests. Each setting is named after its value, so that runs never overwrite each other's lists. */
export async function rememberAcls(cluster: Cluster, digests: readonly string[]): Promise<void> {
  for (let from = 0; from < digests.length; from += DIGESTS_PER_SETTING_MAX) {
    const value = digests.slice(from, from + DIGESTS_PER_SETTING_MAX).join(" ");
    const changes = [{ name: `${APPLIED_ACLS_PREFIX}${digestOf(value)}`, value }];
    valuesOf(await alterConfigs(cluster, [{ resource: BROKER_DEFAULTS, changes }]));
  }
}

function digestOf(text: string): string {
  return hash("sha256", text).slice(0, DIGEST_LENGTH);
}
