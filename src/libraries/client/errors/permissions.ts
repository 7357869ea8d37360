/** The permissions that a component needs, and the one command that grants them. */
import { shellWord } from "../../../common/core/shell-word.ts";

/** Operations on some resources, in the words of `moldau acl create`. Each resource comes from {@link named} or {@link prefixed}. */
export type Permission = readonly [operations: string, resources: readonly string[]];

/** The start of each remedy that grants permissions. Only a tool that has logged in can replace the word USER. */
export const GRANT =
  "Unless an ACL denies it, an administrator can allow it with: moldau acl create USER";

/** A name as a JSON string, in which invisible characters are escaped too. */
export function quotedName(name: string): string {
  return JSON.stringify(name).replaceAll(/(?! )[\p{C}\p{Z}]/gu, (found) =>
    found
      .split("")
      .map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`)
      .join(""),
  );
}

/** The resources with exactly these names. A name is quoted if it could be taken for a pattern or a mistake. */
export function named(type: string, ...names: readonly string[]): string[] {
  return names.map(
    (name) => `${type}:${/^[\p{L}\p{N}_.:@/=+#-]+$/u.test(name) ? name : quotedName(name)}`,
  );
}

/** The resources whose names begin with a text. */
export function prefixed(type: string, prefix: string): string[] {
  return [`${named(type, prefix).join()}*`];
}

/** The arguments of `moldau acl create` that follow the user. */
export function grantWords(permissions: readonly Permission[]): string {
  return permissions
    .flatMap(([operations, resources]) =>
      resources.length === 0 ? [] : [operations, ...new Set(resources)],
    )
    .map(shellWord)
    .join(" ");
}

export function grantRemedy(permissions: readonly Permission[]): string {
  return `${GRANT} ${grantWords(permissions)}`;
}
