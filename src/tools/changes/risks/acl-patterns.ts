import type { AclBinding } from "../../../libraries/client/calls/acls.ts";

/** The resource patterns of some ACLs. Two patterns share a resource only if one of them contains the other. */
export class AclPatterns {
  readonly #keys = new Set<string>();
  readonly #prefixLengths: readonly number[];

  constructor(acls: Iterable<AclBinding>) {
    const lengths = new Set<number>();
    for (const acl of acls) {
      const prefix = prefixOf(acl);
      if (prefix !== undefined) lengths.add(prefix.length);
      this.#keys.add(keyOf(acl, prefix));
    }
    this.#prefixLengths = [...lengths].sort((a, b) => a - b);
  }

  /** A key for the widest pattern that has all resources of an ACL; `undefined` if there is none. */
  widest(acl: AclBinding): string | undefined {
    const prefix = prefixOf(acl);
    const name = prefix ?? acl.resourceName;
    for (const length of this.#prefixLengths) {
      if (length > name.length) break;
      const key = keyOf(acl, name.slice(0, length));
      if (this.#keys.has(key)) return key;
    }
    const own = keyOf(acl, prefix);
    return this.#keys.has(own) ? own : undefined;
  }

  covers(acl: AclBinding): boolean {
    return this.widest(acl) !== undefined;
  }
}

/** The name `*` is the empty prefix, and so is every pattern of the only cluster. */
function prefixOf({ resourceType, patternType, resourceName }: AclBinding): string | undefined {
  if (resourceType === "cluster") return "";
  if (patternType === "prefixed") return resourceName;
  return resourceName === "*" ? "" : undefined;
}

function keyOf({ resourceType, resourceName }: AclBinding, prefix: string | undefined): string {
  return prefix === undefined ? `${resourceType}=${resourceName}` : `${resourceType}^${prefix}`;
}
