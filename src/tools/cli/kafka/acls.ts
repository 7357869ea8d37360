import {
  aclOperation,
  CLUSTER_NAME,
  type AclOperationWord,
  type AclResourceWord,
} from "../../changes/input/acl.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { planAclChange } from "../../changes/security/acl-change.ts";
import {
  deleteAcls,
  describeAcls,
  type AclBinding,
  type AclFilter,
  type NewAcl,
} from "../../../libraries/client/calls/acls.ts";
import { valueOf } from "../../../libraries/client/calls/outcome.ts";
import type { Options } from "../command-line/command.ts";
import { dryRunOption } from "../command-line/common-options.ts";
import { flag, text, texts } from "../command-line/option.ts";
import { warnWith, warnWithout } from "../command-line/flag-rules.ts";
import { noteDryRun } from "../terminal/dry-run.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { usageProblem } from "../terminal/problem.ts";
import { confirm } from "../terminal/prompt.ts";
import { write, type Terminal } from "../terminal/terminal.ts";
import { printWarnings } from "../terminal/warnings.ts";
import { kafkaCommand, kafkaOptions, oneAction, refuseFlags } from "./options.ts";
import { runPlan, showPlan, throwFirstError } from "./plans.ts";

type Pattern = "literal" | "prefixed" | "any" | "match";

interface Resource {
  readonly resourceType: AclResourceWord;
  readonly resourceName: string;
}

const UNKNOWN_REMOVAL =
  "The ACLs cannot be listed, so it is unknown which clients lose permissions.";

/** Prints the same text as Kafka's tool. */
export const kafkaAcls = kafkaCommand({
  name: "kafka-acls",
  options: {
    ...kafkaOptions,
    add: flag({ about: "add ACLs" }),
    remove: flag({ about: "remove ACLs" }),
    list: flag({ about: "list ACLs" }),
    "allow-principal": texts({ takes: "User:name", about: "principal to allow" }),
    "deny-principal": texts({ takes: "User:name", about: "principal to deny" }),
    "allow-host": texts({ takes: "address", about: "address to connect from (default: any)" }),
    "deny-host": texts({ takes: "address", about: "address to connect from (default: any)" }),
    operation: texts({ takes: "name", about: "operation (default: All)" }),
    topic: texts({ takes: "name", about: "a topic; * for all", completes: "topics" }),
    group: texts({ takes: "name", about: "a group", completes: "groups" }),
    cluster: flag({ about: "the cluster" }),
    "transactional-id": texts({ takes: "id", about: "a transactional id" }),
    "delegation-token": texts({ takes: "id", about: "a delegation token" }),
    "user-principal": texts({ takes: "name", about: "a user" }),
    producer: flag({ about: "all ACLs that a producer needs" }),
    consumer: flag({ about: "all ACLs that a consumer needs" }),
    idempotent: flag({ about: "with --producer: also for an idempotent producer" }),
    principal: texts({ takes: "User:name", about: "list only ACLs of this principal" }),
    "resource-pattern-type": text({
      takes: "type",
      about: "LITERAL (default), PREFIXED, MATCH or ANY",
      completes: ["LITERAL", "PREFIXED", "MATCH", "ANY"],
    }),
    force: flag({ about: "do not ask for confirmation" }),
    ...dryRunOption,
  },
  rules: [
    warnWith("--allow-principal --deny-principal", "--list", "use --principal"),
    warnWith("--allow-host --deny-host --operation --producer --consumer --idempotent", "--list"),
    warnWithout("--allow-host", "--allow-principal"),
    warnWithout("--deny-host", "--deny-principal"),
    warnWithout("--operation --producer --consumer", "--allow-principal --deny-principal"),
    warnWithout("--idempotent", "--producer"),
    warnWithout(
      "--resource-pattern-type",
      "--topic --group --cluster --transactional-id --delegation-token --user-principal",
    ),
  ],
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const action = oneAction(options, ["add", "remove", "list"]);
    // --principal filters only the printed list, so alone it would remove the ACLs of all principals.
    if (!hasPrincipals(options)) refuseFlags(options, "remove", ["principal"]);
    if (action !== "list") refuseIgnoredOperations(options);
    const cluster = await connect();
    const resources = resourcesOf(options);
    if (action === "add") {
      const created = newAcls(options);
      const plan = await planAclChange(cluster, { created });
      throwFirstError(await runPlan(terminal, cluster, plan, options));
      if (options["dry-run"]) return showPlanned(terminal, "Would add ACLs", created);
      await write(terminal.stdout, aclsText("Adding ACLs", created));
    } else if (action === "remove") {
      const filters = removalFilters(options);
      const finding = Promise.all(filters.map((filter) => describeAcls(cluster, filter)));
      const deleted = (await orUnknown(finding))?.flat();
      if (deleted === undefined) await printWarnings(terminal, [UNKNOWN_REMOVAL]);
      else await showPlan(terminal, await planAclChange(cluster, { deleted }));
      if (options["dry-run"])
        return showPlanned(terminal, "Would remove ACLs", (await finding).flat());
      const question = "Are you sure you want to delete these ACLs?";
      if (!options.force && !(await confirm(terminal, question))) return ExitCode.failed;
      // As with Kafka's tool, the controller matches the filters, so they also remove ACLs that the broker has not listed.
      for (const outcome of await deleteAcls(cluster, filters)) throwFirstError(valueOf(outcome));
    }
    const shown = await listed(cluster, options, resources);
    await write(terminal.stdout, aclsText("Current ACLs", shown));
    return ExitCode.ok;
  },
});

function hasPrincipals(options: Options<typeof kafkaAcls>): boolean {
  return options["allow-principal"].length + options["deny-principal"].length > 0;
}

/** `--producer` and `--consumer` choose the operations, so `--operation` may only repeat one of them. */
function refuseIgnoredOperations(options: Options<typeof kafkaAcls>): void {
  if (!options.producer && !options.consumer) return;
  const included = changedResources(options).flatMap((resource) => operationsOf(options, resource));
  const ignored = options.operation.find((text) => !included.includes(aclOperation(text.trim())));
  if (ignored === undefined) return;
  throw usageProblem(
    `--${options.producer ? "producer" : "consumer"} does not include --operation ${ignored}`,
    "run a separate command for that operation",
  );
}

async function showPlanned(
  terminal: Terminal,
  title: string,
  acls: readonly AclBinding[],
): Promise<ExitCode> {
  await write(terminal.stdout, aclsText(title, acls));
  await noteDryRun(terminal);
  return ExitCode.ok;
}

async function listed(
  cluster: Parameters<typeof describeAcls>[0],
  options: Options<typeof kafkaAcls>,
  resources: readonly Resource[],
): Promise<AclBinding[]> {
  const pattern = patternOf(options);
  const filters: AclFilter[] =
    resources.length === 0
      ? [{}]
      : resources.map((resource) => ({ ...resource, patternType: pattern }));
  const principals = options.principal;
  const found = await Promise.all(filters.map((filter) => describeAcls(cluster, filter)));
  return found
    .flat()
    .filter((acl) => principals.length === 0 || principals.includes(acl.principal));
}

function patternOf(options: Options<typeof kafkaAcls>): Pattern {
  const text = (options["resource-pattern-type"] ?? "LITERAL").toLowerCase();
  if (text === "literal" || text === "prefixed" || text === "any" || text === "match") return text;
  throw usageProblem(
    `there is no --resource-pattern-type "${text}"`,
    "use ANY, MATCH, LITERAL or PREFIXED",
  );
}

const RESOURCE_FLAGS = [
  ["topic", "topic"],
  ["group", "group"],
  ["transactional-id", "transactionalId"],
  ["delegation-token", "delegationToken"],
  ["user-principal", "user"],
] as const;
const CLUSTER: Resource = { resourceType: "cluster", resourceName: CLUSTER_NAME };

function resourcesOf(options: Options<typeof kafkaAcls>): Resource[] {
  const found = RESOURCE_FLAGS.flatMap(([flag, resourceType]) =>
    options[flag].map((name) => ({
      resourceType,
      resourceName: resourceType === "transactionalId" ? name : name.trim(),
    })),
  );
  return options.cluster ? [...found, CLUSTER] : found;
}

/** The operations that `--producer` and `--consumer` stand for, by type of resource. */
function operationsOf(
  options: Options<typeof kafkaAcls>,
  { resourceType }: Resource,
): readonly AclOperationWord[] {
  const operations: AclOperationWord[] = [];
  if (options.producer) {
    if (resourceType === "topic") operations.push("write", "describe", "create");
    if (resourceType === "transactionalId") operations.push("write", "describe");
    if (resourceType === "cluster" && (options.idempotent || hasPrincipals(options)))
      operations.push("idempotentWrite");
  }
  if (options.consumer && resourceType === "topic") operations.push("read", "describe");
  if (options.consumer && resourceType === "group") operations.push("read");
  if (options.producer || options.consumer) return [...new Set(operations)];
  const given = options.operation.map((text) => aclOperation(text.trim()));
  return given.length === 0 ? ["all"] : given;
}

/** The resources of `--add` and `--remove`. Like Kafka's tool, it leaves out those that do not fit the role. */
function changedResources(options: Options<typeof kafkaAcls>): Resource[] {
  const named = resourcesOf(options);
  const resources = new Set(named);
  // Without a principal, a removal would delete all ACLs of the cluster.
  if (options.producer && options.idempotent && hasPrincipals(options)) resources.add(CLUSTER);
  const fitting = [...resources].filter((resource) => operationsOf(options, resource).length > 0);
  if (named.length > 0 && fitting.length > 0) return fitting;
  throw usageProblem("name a resource: --topic, --cluster, --group, --transactional-id, …");
}

type Rule = Required<Pick<AclBinding & NewAcl, "principal" | "host" | "operation" | "permission">>;

function rulesOf(options: Options<typeof kafkaAcls>, resource: Resource): Rule[] {
  const clients = (["allow", "deny"] as const).flatMap((permission) =>
    options[`${permission}-principal`].flatMap((principal) => {
      if (options.add && !principal.includes(":"))
        throw usageProblem(`the principal "${principal}" has no type`, "write User:name");
      const hosts = options[`${permission}-host`];
      return (hosts.length === 0 ? ["*"] : hosts).map((host) => ({
        principal: principal.trim(),
        host: host.trim(),
        permission,
      }));
    }),
  );
  return operationsOf(options, resource).flatMap((operation) =>
    clients.map((client) => ({ ...client, operation })),
  );
}

function newAcls(options: Options<typeof kafkaAcls>): (AclBinding & NewAcl)[] {
  const pattern = patternOf(options);
  if (pattern !== "literal" && pattern !== "prefixed") {
    throw usageProblem("--add needs a --resource-pattern-type of LITERAL or PREFIXED");
  }
  return changedResources(options).flatMap((resource) => {
    const patternType = resource === CLUSTER ? "literal" : pattern;
    const rules = rulesOf(options, resource);
    if (rules.length === 0)
      throw usageProblem("name a principal: --allow-principal or --deny-principal");
    return rules.map((rule) => ({ ...resource, ...rule, patternType }));
  });
}

/** Without a principal, a filter matches all ACLs of its resource. */
function removalFilters(options: Options<typeof kafkaAcls>): AclFilter[] {
  return changedResources(options).flatMap((resource) => {
    const patternType = resource === CLUSTER && options.idempotent ? "literal" : patternOf(options);
    const rules = rulesOf(options, resource);
    return (rules.length === 0 ? [{}] : rules).map((rule) => ({
      ...resource,
      ...rule,
      patternType,
    }));
  });
}

/** Formats `transactionalId` as `TRANSACTIONAL_ID`. */
function constant(word: string): string {
  return word.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase();
}

function aclsText(title: string, acls: readonly AclBinding[]): string {
  const byResource = Map.groupBy(
    acls,
    ({ resourceType, resourceName, patternType }) =>
      `ResourcePattern(resourceType=${constant(resourceType)}, name=${resourceName}, patternType=${constant(patternType)})`,
  );
  const blocks = [...byResource].map(([resource, of]) => {
    const lines = of.map(
      ({ principal, host, operation, permission }) =>
        `\t(principal=${principal}, host=${host}, operation=${constant(operation)}, permissionType=${constant(permission)})`,
    );
    return `${title} for resource \`${resource}\`: \n ${lines.join("\n ")} \n\n`;
  });
  return blocks.join("");
}
