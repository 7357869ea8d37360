import {
  ACL_OPERATIONS,
  aclOperation,
  aclResource,
  aclsOfWords,
  checkedAcl,
  checkedHost,
  principalOf,
} from "../../../changes/input/acl.ts";
import { unlessThrown } from "../../../../common/core/errors.ts";
import { planAclChange } from "../../../changes/security/acl-change.ts";
import {
  describeAcls,
  type AclBinding,
  type AclFilter,
} from "../../../../libraries/client/calls/acls.ts";
import { aclName, principalText, resourceText } from "../../../admin/names/acl-text.ts";
import { listAcls } from "../../../admin/list-acls.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import type { Options } from "../../command-line/command.ts";
import { selector, flag } from "../../command-line/option.ts";
import { refuseWith, warnWithout } from "../../command-line/flag-rules.ts";
import { printItems } from "../../output/listing.ts";
import { aclRow, aclShape, type AclRow } from "../../resources/acls.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { changeCommand } from "../change-command.ts";
import { carryOut } from "../change-plan.ts";
import { queryCommand } from "../query-command.ts";
import { replannable } from "../../../changes/confirmation.ts";

const aclFilters = {
  principal: selector({ takes: "name", about: "only for this principal, such as ada or User:ada" }),
  host: selector({ takes: "address", about: "only for connections from this address" }),
  operation: selector({
    takes: "name",
    about: "only for this operation",
    completes: ACL_OPERATIONS,
  }),
  deny: flag({ about: "only ACLs that deny" }),
  allow: flag({ about: "only ACLs that allow", rules: [refuseWith("--allow", "--deny")] }),
  match: flag({
    about: "take resources as names, and find every pattern that matches them",
    rules: [warnWithout("--match", "[resource...]")],
  }),
};

const resources =
  'topic:orders, topic:orders-* (a prefix), topic:* (all topics), group:billing, group:"a b" (exactly this name), txn:shop-*, cluster, token:…, user:…';

export const aclList = queryCommand({
  name: "acl list",
  about: "List ACLs",
  args: [{ name: "[resource...]", about: resources }],
  options: aclFilters,
  examples: [
    ["moldau acl list", "all ACLs"],
    ["moldau acl list topic:orders --match", "all ACLs that apply to a topic"],
    ["moldau acl list --principal ada", "the ACLs of one user"],
  ],
  shape: aclShape,
  async run({ terminal, args: resources, options, connect }): Promise<ExitCode> {
    const filters = filtersOf(resources, options);
    const cluster = await connect();
    const acls = new Map((await find(cluster, filters)).map((acl) => [aclRow(acl), acl]));
    await printItems<AclRow>(terminal, options, {
      items: [...acls.keys()],
      id: ({ principal }) => principal,
      empty: "There are no such ACLs.",
      columns: [
        { field: "principal", text: ({ principal }) => principalText(principal) },
        {
          field: "permission",
          color: ({ permission }) => (permission === "deny" ? "red" : "green"),
        },
        { field: "operation" },
        {
          title: "resource",
          of: () => null,
          text: (row) => resourceText(acls.get(row)!),
          peopleOnly: true,
        },
        { field: "resourceType", programsOnly: true },
        { field: "resourceName", programsOnly: true },
        { field: "patternType", programsOnly: true },
        { field: "host" },
      ],
    });
    return ExitCode.ok;
  },
});

function filtersOf(
  resources: readonly string[],
  options: Options<typeof aclDelete | typeof aclList>,
): AclFilter[] {
  const { principal, host, operation, match } = options;
  // `acl create` stores an IPv6 address as Java writes it, and `kafka-acls` as it was typed.
  const hosts = new Set([host, host && (unlessThrown(() => checkedHost(host)) ?? host)]);
  return [...hosts].flatMap((host) => {
    const narrow = {
      principal: principal === undefined ? undefined : principalOf(principal),
      host,
      operation: operation === undefined ? undefined : aclOperation(operation),
      permission: options.deny ? "deny" : options.allow ? "allow" : undefined,
    } as const;
    if (resources.length === 0) return [narrow];
    return resources.map((text) => {
      const { resourceType, resourceName, patternType } = aclResource(text);
      return { ...narrow, resourceType, resourceName, patternType: match ? "match" : patternType };
    });
  });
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

export const aclCreate = changeCommand({
  name: "acl create",
  about: "Create ACLs that allow or deny operations",
  args: [
    { name: "<principal>", about: "ada or User:ada; * for all users" },
    {
      name: "<operation,…>",
      about: `${ACL_OPERATIONS.join(", ")}; or producer or consumer, for all that these need`,
      completes: [...ACL_OPERATIONS, "producer", "consumer"],
    },
    {
      name: "<resource...>",
      about: `${resources}; further operations apply to the resources after them`,
    },
  ],
  options: {
    deny: flag({ about: "deny instead of allow; takes precedence over any ACL that allows" }),
    host: selector({
      takes: "address",
      about: "only for connections from this address (default: any)",
    }),
  },
  examples: [
    ["moldau acl create ada read,describe topic:orders", "let ada read a topic"],
    [
      "moldau acl create billing consumer topic:orders group:billing",
      "everything a consumer needs",
    ],
    [
      "moldau acl create ada read topic:orders write topic:invoices",
      "other operations for each topic",
    ],
    ["moldau acl create shop producer 'topic:orders-*' --dry-run", "show what a producer needs"],
  ],
  async run({ terminal, args: [principal = "", ...words], options, connect }): Promise<ExitCode> {
    const { host = "*", deny } = options;
    const rule = { principal, host, permission: deny ? "deny" : "allow" } as const;
    const wanted = aclsOfWords(rule, words).map(checkedAcl);
    const cluster = await connect();
    const present = await listAcls(cluster);
    return carryOut(terminal, options, await planAclChange(cluster, { created: wanted, present }));
  },
});

export const aclDelete = changeCommand({
  name: "acl delete",
  about: "Delete ACLs",
  args: [{ name: "[resource...]", about: resources }],
  options: aclFilters,
  examples: [
    ["moldau acl delete topic:orders --principal ada --dry-run", "list the ACLs to be deleted"],
  ],
  async run({ terminal, args: resources, options, connect }): Promise<ExitCode> {
    const filters = filtersOf(resources, options);
    const isAll =
      resources.length === 0 && Object.values(filters[0] ?? {}).every((one) => one === undefined);
    if (isAll)
      throw usageProblem(
        "select ACLs with resources, --principal, --operation, --host, --allow or --deny",
      );
    const cluster = await connect();
    const plan = async () => planAclChange(cluster, { deleted: await find(cluster, filters) });
    return carryOut(terminal, options, await replannable(plan));
  },
});
