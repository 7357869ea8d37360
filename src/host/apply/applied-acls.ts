/**
 * The cluster remembers each ACL that a start has applied, so that a start creates an ACL only once. Otherwise the
 * restart of any node would give back a permission that an operator has revoked.
 */
import { hash } from "node:crypto";
import type { AclBinding } from "../../client/admin/acls.ts";
import type { Admin } from "../../client/admin/admin.ts";
import { APPLIED_ACLS_PREFIX } from "../../config/without-effect.ts";
import { ConfigResourceType, type MetadataImage } from "../../metadata/image.ts";

const DIGEST_LENGTH = 16;
/** The value of a setting has at most 32,767 characters. */
const DIGESTS_PER_SETTING_MAX = 1000;

/** The stored name of an ACL. docs/operate/apply.md describes this format, which must not change. */
export function aclDigest(acl: AclBinding): string {
  const { principal, host, resourceType, patternType, resourceName, operation, permission } = acl;
  const fields = [principal, host, resourceType, patternType, resourceName, operation, permission];
  return digestOf(JSON.stringify(fields));
}

/** The digests of all ACLs that earlier starts have created or found. */
export function appliedAcls(image: MetadataImage): ReadonlySet<string> {
  return new Set(
    [...image.configsOf(ConfigResourceType.BROKER, "")].flatMap(([name, value]) =>
      name.startsWith(APPLIED_ACLS_PREFIX) ? value.split(" ") : [],
    ),
  );
}

/** Stores digests. Each setting is named after its value, so that nodes never overwrite each other's lists. */
export async function rememberAcls(admin: Admin, digests: readonly string[]): Promise<void> {
  for (let from = 0; from < digests.length; from += DIGESTS_PER_SETTING_MAX) {
    const value = digests.slice(from, from + DIGESTS_PER_SETTING_MAX).join(" ");
    const name = `${APPLIED_ACLS_PREFIX}${digestOf(value)}`;
    await admin.alterConfigs({ type: "broker", name: "" }, { [name]: value });
  }
}

function digestOf(text: string): string {
  return hash("sha256", text).slice(0, DIGEST_LENGTH);
}
