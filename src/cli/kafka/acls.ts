import {
  createAcls,
  deleteAcls,
  describeAcls,
  type AclBinding,
  type AclFilter,
  type NewAcl,
} from "../../client/admin/acls.ts";
import { valueOf } from "../../client/admin/outcome.ts";
import { pushAll } from "../../core/lists.ts";
import {
  aclOperation,
  type AclOperationWord,
  type AclResourceWord,
} from "../../apply/acl-words.ts";
import { confirm } from "../terminal/prompt.ts";
import type { Options } from "../specs/command-spec.ts";
import type { kafkaAcls } from "../specs/kafka-tools.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { usageProblem } from "../terminal/problem.ts";
import { write, type Terminal } from "../terminal/terminal.ts";
import { oneAction, withKafkaCluster } from "./options.ts";
import { noteDryRun } from "../terminal/dry-run.ts";
import { assessAcls } from "../../changes/risks/acl-risks.ts";
import { orUnknown } from "../../changes/risks/optional-reads.ts";
import { printWarnings } from "../terminal/warnings.ts";

type Pattern = "literal" | "prefixed" | "any" | "match";

interface Resource {
  readonly resourceType: AclResourceWord;
  readonly resourceName: string;
}

/** `moldau kafka-acls`: prints the same text as Kafka's tool. */
export function run(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof kafkaAcls>,
): Promise<ExitCode> {
  const action = oneAction(options, ["add", "remove", "list"]);
  return withKafkaCluster(terminal, options, async (cluster) => {
    const resources = resourcesOf(options);
    if (action === "add") {
      const acls = newAcls(options, resources);
      await printWarnings(terminal, await assessAcls(cluster, { created: acls.map(bindingOf) }));
      if (options["dry-run"]) return showPlanned(terminal, "Would add ACLs", acls.map(bindingOf));
      for (const outcome of await createAcls(cluster, acls)) valueOf(outcome);
      await write(terminal.stdout, aclsText("Adding ACLs", acls.map(bindingOf)));
    } else if (action === "remove") {
      const filters = removalFilters(options, resources);
      const finding = Promise.all(filters.map((filter) => describeAcls(cluster, filter)));
      const deleted = (await orUnknown(finding))?.flat() ?? [];
      await printWarnings(terminal, await assessAcls(cluster, { deleted }));
      if (options["dry-run"])
        return showPlanned(terminal, "Would remove ACLs", (await finding).flat());
      const question = "Are you sure you want to delete these ACLs?";
      if (!options.force && !(await confirm(terminal, question))) return ExitCode.failed;
      for (const outcome of await deleteAcls(cluster, filters)) valueOf(outcome);
    }
    const shown = await listed(cluster, options, resources);
    await write(terminal.stdout, aclsText("Current ACLs", shown));
    return ExitCode.ok;
  });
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
  const found: AclBinding[] = [];
  for (const filter of filters) {
    const acls = await describeAcls(cluster, filter);
    pushAll(
      found,
      acls.filter(({ principal }) => principals.length === 0 || principals.includes(principal)),
    );
  }
  return found;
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
const CLUSTER: Resource = { resourceType: "cluster", resourceName: "kafka-cluster" };

function resourcesOf(options: Options<typeof kafkaAcls>): Resource[] {
  const found = RESOURCE_FLAGS.flatMap(([flag, resourceType]) =>
    options[flag].map((name) => ({ resourceType, resourceName: name.trim() })),
  );
  return options.cluster ? [...found, CLUSTER] : found;
}

/** The operations that `--producer` and `--consumer` stand for, by type of resource. */
function operationsOf(
  options: Options<typeof kafkaAcls>,
  { resourceType }: Resource,
): readonly AclOperationWord[] {
  const operations = new Set<AclOperationWord>();
  const add = (...words: AclOperationWord[]): void => {
    for (const word of words) operations.add(word);
  };
  if (options.producer) {
    if (resourceType === "topic") add("write", "describe", "create");
    if (resourceType === "transactionalId") add("write", "describe");
    if (resourceType === "cluster") add("idempotentWrite");
  }
  if (options.consumer) {
    if (resourceType === "topic") add("read", "describe");
    if (resourceType === "group") add("read");
  }
  if (options.producer || options.consumer) return [...operations];
  const given = options.operation.map((text) => aclOperation(text));
  return given.length === 0 ? ["all"] : given;
}

function withCluster(
  options: Options<typeof kafkaAcls>,
  resources: readonly Resource[],
): readonly Resource[] {
  return options.producer && options.idempotent ? [...resources, CLUSTER] : resources;
}

function newAcls(options: Options<typeof kafkaAcls>, resources: readonly Resource[]): NewAcl[] {
  const pattern = patternOf(options);
  if (pattern !== "literal" && pattern !== "prefixed") {
    throw usageProblem("--add needs a --resource-pattern-type of LITERAL or PREFIXED");
  }
  if (resources.length === 0)
    throw usageProblem("name a resource: --topic, --cluster, --group, --transactional-id, …");
  const rules = (["allow", "deny"] as const).flatMap((permission) =>
    options[`${permission}-principal`].flatMap((principal) => {
      const hosts = options[`${permission}-host`];
      return (hosts.length === 0 ? ["*"] : hosts).map((host) => ({ principal, host, permission }));
    }),
  );
  if (rules.length === 0)
    throw usageProblem("name a principal: --allow-principal or --deny-principal");
  return withCluster(options, resources).flatMap((resource) =>
    operationsOf(options, resource).flatMap((operation) =>
      rules.map((rule) => {
        const patternType = resource.resourceType === "cluster" ? ("literal" as const) : pattern;
        return { ...resource, ...rule, operation, patternType };
      }),
    ),
  );
}

function removalFilters(
  options: Options<typeof kafkaAcls>,
  resources: readonly Resource[],
): AclFilter[] {
  if (resources.length === 0)
    throw usageProblem("name a resource: --topic, --cluster, --group, --transactional-id, …");
  const patternType = patternOf(options);
  const hasRules = options["allow-principal"].length + options["deny-principal"].length > 0;
  if (!hasRules) return resources.map((resource) => ({ ...resource, patternType }));
  const literal = patternType === "prefixed" ? "prefixed" : "literal";
  const asked = { ...options, "resource-pattern-type": literal };
  return newAcls(asked, resources).map((acl) => ({ ...acl, patternType }));
}

function bindingOf(acl: NewAcl): AclBinding {
  return {
    resourceType: acl.resourceType,
    resourceName: acl.resourceName ?? CLUSTER.resourceName,
    patternType: acl.patternType ?? "literal",
    principal: acl.principal,
    host: acl.host ?? "*",
    operation: acl.operation,
    permission: acl.permission ?? "allow",
  };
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
