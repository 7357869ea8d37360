/**
 * Reads the words for ACLs, for the command line, the console and `moldau apply`. Kafka stores any text as a principal,
 * host or name, and a deny rule that matches no request protects nothing. So a new ACL must pass `checkedAcl`.
 */
import { unlessThrown } from "../../../common/core/errors.ts";
import { ipAddressText, parseIpAddress } from "../../../common/core/ip-address.ts";
import { nearest } from "../../../common/core/nearest-name.ts";
import type { AclBinding, NewAcl } from "../../../libraries/client/calls/acls.ts";
import { RESOURCE_OPERATIONS } from "../../admin/names/resource-operations.ts";
import { named, prefixed, quotedName } from "../../../libraries/client/errors/permissions.ts";
import { ACL_ROLES } from "../../admin/names/acl-roles.ts";
import {
  hasTopicCharacters,
  isUnusualUser,
  isUserPattern,
  UNUSUAL_TEXT,
} from "../../admin/names/acl-spelling.ts";
import {
  aclKey,
  operationText,
  principalText,
  resourceTypeText,
} from "../../admin/names/acl-text.ts";
import { BadRequest, boolean, fields, oneOf, optional, text } from "./checks.ts";
import { checkedName } from "./name.ts";

export type AclOperationWord = NewAcl["operation"];
export type AclResourceWord = NewAcl["resourceType"];

const OPERATIONS = ["all", ...new Set([...RESOURCE_OPERATIONS.values()].flat())] as const;
export const ACL_OPERATIONS = OPERATIONS.map(operationText);

/** The name of the only resource with the type `cluster`. */
export const CLUSTER_NAME = "kafka-cluster";

/** Before a principal or a resource, this prefix says that an unusual name is intended. So do quotes around the name. */
export const EXACT = "exact:";

const RESOURCES = new Map<string, AclResourceWord>([
  ["topic", "topic"],
  ["group", "group"],
  ["cluster", "cluster"],
  ["txn", "transactionalId"],
  ["transactional-id", "transactionalId"],
  ["token", "delegationToken"],
  ["delegation-token", "delegationToken"],
  ["user", "user"],
]);

const ROLES = new Map<string, Partial<Record<AclResourceWord, readonly AclOperationWord[]>>>(
  Object.entries(ACL_ROLES),
);

export interface AclResource {
  readonly resourceType: AclResourceWord;
  readonly resourceName: string;
  readonly patternType: "literal" | "prefixed";
  readonly isExactName?: boolean;
}

interface AclPrincipal {
  readonly principal: string;
  readonly isExactPrincipal?: boolean;
}

export type Acl = AclBinding & NewAcl;
/** An ACL that is not checked yet. */
export type WantedAcl = Acl & AclResource & AclPrincipal;

/** Parses an operation, such as `read`, `describe-configs` or Kafka's `DescribeConfigs`. */
export function aclOperation(text: string): AclOperationWord {
  const plain = text.toLowerCase().replace(/[-_]/g, "");
  const found = OPERATIONS.find((name) => name.toLowerCase() === plain);
  if (found !== undefined) return found;
  const near = nearest(text, ACL_OPERATIONS);
  throw new BadRequest(
    `there is no operation "${text}"`,
    near === undefined ? `use one of ${ACL_OPERATIONS.join(", ")}` : `did you mean: ${near}`,
  );
}

/** The operations of a list such as `read,describe` or `consumer`, for one type of resource. */
export function operationsFor(list: string, type: AclResourceWord): readonly AclOperationWord[] {
  return list.split(",").flatMap((word) => {
    const role = ROLES.get(word.toLowerCase());
    if (role === undefined) return [aclOperation(word)];
    const operations = role[type];
    if (operations !== undefined) return operations;
    const types = Object.keys(role).map((name) => resourceTypeText(name as AclResourceWord));
    throw new BadRequest(
      `a ${word} needs no operation on a ${resourceTypeText(type)}`,
      `it needs ${types.join(" and ")}`,
    );
  });
}

/** The text of a JSON string. */
function unquoted(text: string): string | undefined {
  return /^".*"$/s.test(text) ? unlessThrown(() => String(JSON.parse(text))) : undefined;
}

function withoutExact(written: string): string {
  return written.startsWith(EXACT) ? written.slice(EXACT.length) : written;
}

/** Parses `topic:orders`, `topic:orders-*` (a prefix), `topic:*` (all topics), `group:"a*"` (exactly this name) or `cluster`. */
export function aclResource(written: string): AclResource {
  const text = withoutExact(written);
  const [word = "", pattern = ""] = text.split(/:(.*)/s);
  const resourceType = RESOURCES.get(word.toLowerCase());
  if (resourceType === undefined) {
    const near = nearest(word, [...RESOURCES.keys()]);
    throw new BadRequest(
      `"${text}" is not a resource`,
      near === undefined
        ? "write topic:orders, group:billing, txn:shop-1 or cluster"
        : `did you mean: ${near}:…`,
    );
  }
  const resource = aclPattern(resourceType, pattern);
  if (resource.resourceName === "")
    throw new BadRequest(
      `"${text}" has no name`,
      `write ${word}:name, ${word}:prefix-* or ${word}:*`,
    );
  return { ...resource, ...(text !== written && { isExactName: true }) };
}

/** Parses what follows the type of a resource. It refuses nothing, so that a form can call it at each key. */
export function aclPattern<Type extends AclBinding["resourceType"]>(
  resourceType: Type,
  pattern: string,
) {
  const isPrefix = pattern.length > 1 && pattern.endsWith("*");
  const given = isPrefix ? pattern.slice(0, -1) : pattern;
  // No ACL can have only the name *, because that stands for all.
  const name = pattern === '"*"' ? given : (unquoted(given) ?? given);
  const isCluster = resourceType === "cluster" && !UNUSUAL_TEXT.test(pattern);
  return {
    resourceType,
    resourceName: isCluster ? CLUSTER_NAME : name,
    patternType: isPrefix && !isCluster ? "prefixed" : "literal",
    ...(name !== given && { isExactName: true }),
  } as const;
}

/** Parses `billing`, `User:billing`, `User:"a b"` or `exact:Group:admins`. */
export function aclPrincipal(written: string): AclPrincipal {
  const text = withoutExact(written);
  const hasType = text.includes(":") && !text.startsWith('"');
  const [type = "", given = ""] = hasType ? text.split(/:(.*)/s) : ["User", text];
  const name = unquoted(given) ?? given;
  return {
    principal: `${type}:${name}`,
    ...((text !== written || name !== given) && { isExactPrincipal: true }),
  };
}

export function principalOf(text: string): string {
  return aclPrincipal(text).principal;
}

/** The word that `aclPrincipal` reads as exactly this principal. */
export function principalWord(principal: string): string {
  const isUser = principal.startsWith("User:") && principal !== "User:USER";
  return (isUser ? "" : EXACT) + principalText(principal);
}

/** The ACLs for words such as `read topic:a topic:b write txn:c`. Operations apply to the resources that follow them. */
export function aclsOfWords(
  rule: { readonly principal: string } & Pick<Acl, "host" | "permission">,
  [first = "", ...words]: readonly string[],
): WantedAcl[] {
  const isOperations = (word: string): boolean =>
    word.split(",").every((one) => ROLES.has(one) || unlessThrown(() => aclOperation(one)));
  let list = first;
  return words.flatMap((word, at) => {
    // Operations at the end, or after other operations, are refused as resources.
    if (isOperations(word) && at > 0 && words[at - 1] !== list && at + 1 < words.length) {
      list = word;
      return [];
    }
    const acl = { ...rule, ...aclPrincipal(rule.principal), ...aclResource(word) };
    return operationsFor(list, acl.resourceType).map((operation) => ({ ...acl, operation }));
  });
}

const aclFields = {
  resourceType: text,
  resourceName: text,
  patternType: text,
  principal: text,
  host: text,
  operation: text,
  permission: text,
};

const wantedAcl = fields({
  ...aclFields,
  resourceType: oneOf(...new Set(RESOURCES.values())),
  patternType: oneOf("literal", "prefixed"),
  operation: (value, what) => aclOperation(text(value, what)),
  permission: oneOf("allow", "deny"),
  isExactName: optional(boolean),
  isExactPrincipal: optional(boolean),
});

/** Checks an ACL that the cluster has listed. A word that the cluster does not know matches none. */
export function listedAcl(value: unknown, what: string): AclBinding {
  return fields(aclFields)(value, what) as AclBinding;
}

export function newAcl(value: unknown, what: string): AclBinding {
  return checkedAcl(wantedAcl(value, what));
}

/** The input that creates a listed ACL again. There is none for an ACL that can never match. */
export function exactAcl(acl: AclBinding): AclBinding | undefined {
  const exact = { ...acl, isExactName: true, isExactPrincipal: true };
  return unlessThrown(() => aclKey(newAcl(exact, "An ACL"))) === aclKey(acl) ? exact : undefined;
}

/** Refuses an ACL that can never match, and one that looks like a mistake unless it is marked as exact. */
export function checkedAcl(acl: WantedAcl): Acl {
  const { operation, permission } = acl;
  const [principal, host] = [checkedPrincipal(acl), checkedHost(acl.host)];
  return { ...checkedResource(acl), principal, host, operation, permission };
}

export function checkedPrincipal({ principal, isExactPrincipal }: AclPrincipal): string {
  const [type = "", name = ""] = principal.split(/:(.*)/s);
  const shown = quotedName(principal);
  if (name === "" || !/^\w{1,100}$/.test(type) || (type !== "User" && /^users?$/i.test(type)))
    throw new BadRequest(`${shown} is not a principal`, "write User:name, or only the name");
  if (isExactPrincipal === true) return principal;
  checkedName(name, "the principal");
  const refuse = (mistake: string, remedy: string): never => {
    const exact = `if this principal is intended, write ${type}:${quotedName(name)}`;
    throw new BadRequest(`the principal ${shown} ${mistake}`, `${remedy}; ${exact}`);
  };
  if (type !== "User")
    refuse(`has the type ${type}, but logins have the type User`, "write User:name");
  if (name === "USER") refuse("is a placeholder", "put the name of the user in its place");
  if (isUserPattern(name))
    refuse("matches no user, because Kafka has no patterns for principals", "name each user");
  if (isUnusualUser(name))
    refuse(
      "looks like several names, or has a quote, a bracket or a variable",
      "give each user its own rules, and write the name of a certificate as CN=a,O=b",
    );
  return principal;
}

export function checkedResource(given: AclResource): Omit<AclResource, "isExactName"> {
  const { resourceType, resourceName: name, patternType } = given;
  const resource = { resourceType, resourceName: name, patternType };
  const isPrefix = patternType === "prefixed";
  if (name === "*" && !isPrefix) return resource;
  const type = resourceTypeText(resourceType);
  const shown = quotedName(`${type}:${name}${isPrefix ? "*" : ""}`);
  const exact = (isPrefix ? prefixed : named)(type, name).join();
  const otherwise =
    resourceType === "topic" ? "" : `; if this one name is intended, write ${exact}`;
  if (name === "") throw new BadRequest(`${shown} has no name`);
  if (given.isExactName !== true && checkedName(name, "the resource").includes("*"))
    throw new BadRequest(
      `${shown} has a * that is ${isPrefix || !name.endsWith("*") ? "not at the end" : "part of the name"}`,
      `a pattern can only be a prefix${otherwise}`,
    );
  if (resourceType === "topic" && !hasTopicCharacters(name))
    throw new BadRequest(`no topic can match ${shown}`, "write topic:name or topic:prefix*");
  if (given.isExactName !== true && UNUSUAL_TEXT.test(name))
    throw new BadRequest(
      `${shown} looks like several resources, or has a quote, a bracket or a variable`,
      `name each resource by itself${otherwise}`,
    );
  return resource;
}

/** Parses `*`, an IP address or a CIDR range. An address is returned as Java writes it, because Kafka compares texts. */
export function checkedHost(text: string): string {
  const [, network = text, bits] = /^([^/]{1,45})\/(\d{1,3})$/.exec(text) ?? [];
  const address = parseIpAddress(network);
  if (text === "*" || Number(bits) <= (address?.length ?? -1) * 8) return text;
  if (address !== undefined && bits === undefined) return ipAddressText(address);
  throw new BadRequest(
    `the host ${quotedName(text)} is not an IP address, so it matches no client`,
    "write an address such as 10.0.0.7, or a range such as 10.0.0.0/8",
  );
}
