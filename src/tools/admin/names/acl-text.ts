/** Formats ACLs in the words of the command line. */
import type { AclBinding } from "../../../libraries/client/calls/acls.ts";
import {
  GRANT,
  named,
  prefixed,
  quotedName,
} from "../../../libraries/client/errors/permissions.ts";
import { shellWord } from "../../../common/core/shell-word.ts";
import { isMisspeltUser } from "./acl-spelling.ts";

const resourceTexts: Readonly<Partial<Record<AclBinding["resourceType"], string>>> = {
  transactionalId: "txn",
  delegationToken: "token",
};

/** The principal that stands for all users. */
export const ALL_USERS = "User:*";

/** A text that is equal for equal ACLs only. */
export function aclKey(acl: AclBinding): string {
  const { resourceType, resourceName, patternType, principal, host, operation, permission } = acl;
  return JSON.stringify([
    principal,
    permission,
    host,
    resourceType,
    resourceName,
    patternType,
    operation,
  ]);
}

/** Formats an operation as the command line writes it. */
export function operationText(operation: AclBinding["operation"]): string {
  return operation.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

/** Formats a resource, such as `topic:orders-*`. A star or a space in a name is in quotes, so no two resources look alike. */
export function resourceText({
  resourceType,
  resourceName,
  patternType,
}: Pick<AclBinding, "resourceType" | "resourceName" | "patternType">): string {
  if (resourceType === "cluster") return "cluster";
  const type = resourceTypeText(resourceType);
  if (patternType === "prefixed") return prefixed(type, resourceName).join();
  return resourceName === "*" ? `${type}:*` : named(type, resourceName).join();
}

/** Formats a principal, with quotes around a name that looks like a mistake. */
export function principalText(principal: string): string {
  const name = principal.slice(principal.indexOf(":") + 1);
  return principal.slice(0, principal.length - name.length) + userText(name);
}

export function userText(name: string): string {
  return isMisspeltUser(name) ? quotedName(name) : name;
}

/** Puts the user's name into the command of a remedy. Other remedies stay as they are. */
export function remedyForUser(remedy: string, user: string | undefined): string {
  // An ACL for the user * would apply to all users.
  if (user === undefined || user === "*") return remedy;
  const word = /^\w[^:]*$/.test(userText(user)) ? user : principalText(`User:${user}`);
  return remedy.replace(GRANT, () => GRANT.replace(/USER$/, () => shellWord(word)));
}

/** The type of a resource as the command line writes it. */
export function resourceTypeText(type: AclBinding["resourceType"]): string {
  return resourceTexts[type] ?? type;
}

/** Formats an ACL, such as `allow User:ada read topic:orders`. */
export function aclName(acl: AclBinding): string {
  const host = acl.host === "*" ? "" : ` from ${acl.host}`;
  // A joined string takes less memory than a concatenated one, and a plan can have 100,000 names.
  return [
    acl.permission,
    principalText(acl.principal),
    operationText(acl.operation),
    resourceText(acl) + host,
  ].join(" ");
}
