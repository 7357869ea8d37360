/** Reads `acls`. */
import {
  aclPrincipal,
  aclResource,
  checkedHost,
  checkedPrincipal,
  checkedResource,
  EXACT,
  operationsFor,
} from "../changes/input/acl.ts";
import { at, tooMany, problemAt, quoted, type Tolerance } from "./apply-problem.ts";
import type { Acl, DeclaredPrincipal } from "./declaration.ts";
import { entriesOf, fieldsOf, itemsOf, scalarText, type Tree } from "./yaml-tree.ts";
import { aclKey, aclName, operationText, resourceTypeText } from "../admin/names/acl-text.ts";
import { canMatch, RESOURCE_OPERATIONS } from "../admin/names/resource-operations.ts";

const ACLS_MAX = 100_000;

export function readPrincipals(tree: Tree, tolerate: Tolerance): DeclaredPrincipal[] {
  const principals = new Map<string, DeclaredPrincipal>();
  let count = 0;
  for (const [key, { where, value }] of entriesOf(tree, "acls")) {
    const name = at(where, () => checkedPrincipal(aclPrincipal(key)));
    if (principals.size === ACLS_MAX) tolerate(() => tooMany(where, ACLS_MAX, "principals"));
    const first = principals.get(name);
    if (first !== undefined) {
      throw problemAt(where, `the principal ${name} is repeated; the first is at ${first.where}`);
    }
    // With pruning, a list that was left out by mistake would remove all ACLs of the principal.
    if (value.kind !== "list") {
      const remedy = "begin each rule with a dash, or write [] for a principal without ACLs";
      throw problemAt(where, `${name} must have a list of rules`, remedy);
    }
    const acls = new Map<string, Acl>();
    let warning: string | undefined;
    const warn = (text: string): void => void (warning ??= text);
    for (const rule of value.items) {
      for (const acl of aclsOfRule(name, rule, warn)) {
        acls.set(aclKey(acl), acl);
        if (++count > ACLS_MAX) throw tooMany(rule.where, ACLS_MAX, "ACLs");
      }
    }
    principals.set(name, { name, where, acls: [...acls.values()], ...(warning && { warning }) });
  }
  return [...principals.values()];
}

function* aclsOfRule(principal: string, rule: Tree, warn: (text: string) => void): Generator<Acl> {
  const fields = fieldsOf(rule, "a rule", ["allow", "deny", "resources", "host"]);
  const operations = fields.allow ?? fields.deny;
  if (operations === undefined || (fields.allow !== undefined && fields.deny !== undefined)) {
    throw problemAt(rule.where, "a rule must have either allow or deny");
  }
  const permission = fields.allow === undefined ? "deny" : "allow";
  const words = new Set(
    itemsOf(operations).flatMap((item) =>
      scalarText(item, permission)
        .split(",")
        .map((word) => word.trim()),
    ),
  );
  const list = [...words].join(",");
  const resources = fields.resources === undefined ? [] : itemsOf(fields.resources);
  if (words.size === 0 || resources.length === 0) {
    const remedy = `write it as { ${permission}: read, resources: [topic:orders] }`;
    throw problemAt(rule.where, "a rule must have operations and resources", remedy);
  }
  const hostTree = fields.host;
  const hostText = hostTree === undefined ? "*" : scalarText(hostTree, "host");
  const host = at((hostTree ?? rule).where, () => checkedHost(hostText));
  const byType = new Map<Acl["resourceType"], ReadonlySet<Acl["operation"]>>();
  const samples = new Map<string, Sample>();
  for (const item of resources) {
    const text = scalarText(item, "a resource", "write topic:orders, without a space");
    const resource = at(item.where, () => checkedResource(aclResource(text)));
    const type = resource.resourceType;
    const ofType =
      byType.get(type) ?? new Set(at(operations.where, () => operationsFor(list, type)));
    byType.set(type, ofType);
    const isExact = text.startsWith(EXACT);
    const { resourceName, patternType } = resource;
    for (const operation of ofType) {
      const acl: Acl = {
        resourceType: type,
        resourceName,
        patternType,
        principal,
        host,
        operation,
        permission,
      };
      samples.set(`${type} ${operation} ${isExact}`, { acl, isValid: isExact || canMatch(acl) });
      yield acl;
    }
  }
  const useless = uselessAcl([...samples.values()]);
  if (useless !== undefined) warn(`${operations.where}: ${withoutEffect(useless)}`);
}

/** One ACL of a rule for each pair of an operation and a type of resource. */
interface Sample {
  readonly acl: Acl;
  readonly isValid: boolean;
}

/**
 * A rule such as `read, write` on a topic and a group is usual, although groups have no `write`. But each operation and
 * each resource of a deny rule must have an effect, and an allow rule must have any.
 */
function uselessAcl(samples: readonly Sample[]): Acl | undefined {
  const valid = samples.filter(({ isValid }) => isValid).map(({ acl }) => acl);
  return samples.find(({ acl }) =>
    acl.permission === "allow"
      ? valid.length === 0
      : !valid.some(({ operation }) => operation === acl.operation) ||
        !valid.some(({ resourceType }) => resourceType === acl.resourceType),
  )?.acl;
}

function withoutEffect(acl: Acl): string {
  const { resourceType, operation } = acl;
  const operations = RESOURCE_OPERATIONS.get(resourceType)?.map(operationText).join(", ");
  return (
    `a ${resourceTypeText(resourceType)} has no operation ${operationText(operation)}, so no request matches ${quoted(aclName(acl))}. ` +
    `Use one of all, ${operations}. If this ACL is intended, write ${EXACT} before the resource.`
  );
}
