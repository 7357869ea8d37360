/** The changes of ACLs, users and quotas. One request can stand for several commands. */
import { shellWord } from "../../../common/core/shell-word.ts";
import { operationText, resourceText } from "../../admin/names/acl-text.ts";
import { listedAcl, newAcl, principalWord } from "../input/acl.ts";
import { listOf, oneOf, optional, text } from "../input/checks.ts";
import { entityWords, quotaEntity, quotaValues } from "../input/quota.ts";
import { answer, declare, field, literal, type CommandWords } from "./declaration.ts";

/** What a change does, or has done. */
export interface SecurityPlan {
  readonly applied: boolean;
  readonly rows: readonly {
    readonly action: "create" | "change" | "delete" | "unchanged";
    readonly text: string;
  }[];
}

/** The statement that calls an admin method with some items, if there are any. */
function callFor(method: string, items: readonly string[]): string {
  if (items.length === 0) return "";
  return `for (const { error } of await kafka.admin.${method}([
${items.map((item) => `  ${item},\n`).join("")}])) if (error !== undefined) throw error;\n`;
}

/** Creates ACLs, and then deletes others. */
export const changeAcls = declare({
  route: "POST /api/acls",
  input: { create: field(listOf(newAcl)), delete: field(listOf(listedAcl)) },
  command: {
    lines: ({ create, delete: deleted }) => [
      ...Array.from(
        Map.groupBy(create, (acl) => literal({ ...acl, operation: undefined })).values(),
        (same): CommandWords => {
          const acl = same[0]!;
          const operations = same.map(({ operation }) => operationText(operation)).join();
          const host = acl.host === "*" ? "" : ` --host ${shellWord(acl.host)}`;
          const args = [principalWord(acl.principal), operations, resourceText(acl)];
          return ["acl create", args, (acl.permission === "deny" ? " --deny" : "") + host];
        },
      ),
      ...deleted.map((acl): CommandWords => [
        "acl delete",
        [resourceText(acl)],
        ` --principal=${shellWord(principalWord(acl.principal))} --operation ${shellWord(operationText(acl.operation))}` +
          ` ${acl.permission === "deny" ? "--deny" : "--allow"} --host=${shellWord(acl.host)}`,
      ]),
    ],
  },
  program: (input) =>
    callFor("createAcls", input.create.map(literal)) +
    callFor("deleteAcls", input.delete.map(literal)),
  answer: answer<SecurityPlan>(),
});

const mechanisms = field(listOf(oneOf("SCRAM-SHA-256", "SCRAM-SHA-512")));

/** Sets the password of a user for some mechanisms, and deletes it for others. A dry run needs no password. */
export const changeUser = declare({
  route: "POST /api/users",
  input: {
    user: field(text),
    set: mechanisms,
    delete: mechanisms,
    password: field(optional(text)),
  },
  command: {
    lines: (input) =>
      (["set", "delete"] as const)
        .filter((verb) => input[verb].length > 0)
        .map((verb) => [
          `user ${verb}`,
          [input.user],
          input[verb].map((one) => ` --mechanism ${one}`).join(""),
        ]),
  },
  program: ({ user, set, delete: deleted }) =>
    [...set, ...deleted]
      .map((mechanism) => {
        const password = set.includes(mechanism) ? 'process.env.NEW_PASSWORD ?? ""' : "null";
        return callFor("alterUserScramCredentials", [
          `{ user: ${literal(user)}, mechanism: "${mechanism}", password: ${password} }`,
        ]);
      })
      .join(""),
  answer: answer<SecurityPlan>(),
});

export const changeQuotas = declare({
  route: "POST /api/quotas",
  input: { entity: field(quotaEntity), quotas: field(quotaValues) },
  command: {
    lines: ({ entity, quotas }) =>
      Array.from(
        Map.groupBy(Object.entries(quotas), ([, value]) => (value === null ? "unset" : "set")),
        ([verb, some]) => [
          `quota ${verb}`,
          [
            ...entityWords(entity),
            ...some.map(([name, value]) => (value === null ? name : `${name}=${value}`)),
          ],
          "",
        ],
      ),
  },
  program: (input) => callFor("alterClientQuotas", [literal(input)]),
  answer: answer<SecurityPlan>(),
});
