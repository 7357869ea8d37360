import { describeAcls, type AclBinding, type AclFilter } from "../../../client/admin/acls.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import {
  aclOperation,
  aclResource,
  CLUSTER_NAME,
  operationsFor,
  principalOf,
} from "../../../apply/acl-words.ts";
import { aclRow, filterFor } from "../../resources/acls.ts";
import { carryOut } from "../change-plan.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { aclCreate, aclDelete, aclList } from "../../specs/security.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { printItems } from "../../output/listing.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { AclRow } from "../../shapes/security.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { aclName, resourceText } from "../../../client/admin/names/acl-text.ts";
import { listAcls } from "../../../client/admin/requests/list-acls.ts";
import { planAclChange } from "../../../changes/security/acl-change.ts";

/** `moldau acl list`. */
export function runList(
  terminal: Terminal,
  resources: readonly string[],
  options: Options<typeof aclList>,
): Promise<ExitCode> {
  const filters = filtersOf(resources, options);
  return withCluster(terminal, options, async (cluster) => {
    const items = (await find(cluster, filters)).map(aclRow);
    await printItems<AclRow>(terminal, options, {
      items,
      id: ({ principal }) => principal,
      empty: "There are no such ACLs.",
      columns: [
        { title: "principal", of: ({ principal }) => principal },
        {
          title: "permission",
          of: ({ permission }) => permission,
          color: ({ permission }) => (permission === "deny" ? "red" : "green"),
        },
        { title: "operation", of: ({ operation }) => operation },
        { title: "resource", of: () => null, text: rowResource, peopleOnly: true },
        { title: "resourceType", of: ({ resourceType }) => resourceType, programsOnly: true },
        { title: "resourceName", of: ({ resourceName }) => resourceName, programsOnly: true },
        { title: "patternType", of: ({ patternType }) => patternType, programsOnly: true },
        { title: "host", of: ({ host }) => host },
      ],
    });
    return ExitCode.ok;
  });
}

function rowResource({ resourceType, resourceName, patternType }: AclRow): string {
  if (resourceType === "cluster") return "cluster";
  return `${resourceType}:${resourceName}${patternType === "prefixed" ? "*" : ""}`;
}

function filtersOf(
  resources: readonly string[],
  options: Options<typeof aclDelete | typeof aclList>,
): AclFilter[] {
  const principal = options.principal;
  const operation = options.operation;
  if (options.deny && options.allow) throw usageProblem("only one of --allow and --deny");
  const permission = options.deny ? "deny" : options.allow ? "allow" : undefined;
  const narrow = {
    principal: principal === undefined ? undefined : principalOf(principal),
    host: options.host,
    operation: operation === undefined ? undefined : aclOperation(operation),
    permission,
  } as const;
  const match = options.match;
  if (resources.length === 0) return [filterFor(undefined, narrow, match)];
  return resources.map((text) => filterFor(aclResource(text), narrow, match));
}

/** The ACLs that match any of the filters, sorted by principal and resource. */
async function find(cluster: Cluster, filters: readonly AclFilter[]): Promise<AclBinding[]> {
  const found = new Map<string, AclBinding>();
  for (const filter of filters) {
    for (const acl of await describeAcls(cluster, filter)) found.set(aclName(acl), acl);
  }
  return [...found.values()].sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1));
}

function sortKey(acl: AclBinding): string {
  return `${acl.principal} ${resourceText(acl)} ${acl.operation} ${acl.host}`;
}

/** `moldau acl create`. */
export function runCreate(
  terminal: Terminal,
  [who = "", operations = "", ...resources]: readonly string[],
  options: Options<typeof aclCreate>,
): Promise<ExitCode> {
  const principal = principalOf(who);
  const host = options.host ?? "*";
  const permission = options.deny ? "deny" : "allow";
  const wanted = resources.flatMap((text) => {
    const { resourceName = CLUSTER_NAME, ...resource } = aclResource(text);
    const rule = { ...resource, resourceName, principal, host, permission } as const;
    return operationsFor(operations, rule.resourceType).map((operation) => ({
      ...rule,
      operation,
    }));
  });
  return withCluster(terminal, options, async (cluster) => {
    const present = await listAcls(cluster);
    return carryOut(terminal, options, await planAclChange(cluster, { created: wanted, present }));
  });
}

/** `moldau acl delete`. */
export function runDelete(
  terminal: Terminal,
  resources: readonly string[],
  options: Options<typeof aclDelete>,
): Promise<ExitCode> {
  const filters = filtersOf(resources, options);
  const isAll =
    resources.length === 0 && Object.values(filters[0] ?? {}).every((one) => one === undefined);
  if (isAll)
    throw usageProblem(
      "select ACLs with resources, --principal, --operation, --host, --allow or --deny",
    );
  return withCluster(terminal, options, async (cluster) => {
    const deleted = await find(cluster, filters);
    return carryOut(terminal, options, await planAclChange(cluster, { deleted }));
  });
}
