import { addressFlag, program, type Snippets } from "./snippets.ts";

export const aclsSnippets = (): Snippets => ({
  cli: `moldau acl list${addressFlag()}`,
  typescript: program("for (const acl of await kafka.admin.describeAcls()) console.log(acl);"),
});

export const usersSnippets = (): Snippets => ({
  cli: `moldau user list${addressFlag()}`,
  typescript:
    program(`for (const { name, value } of await kafka.admin.describeUserScramCredentials()) {
  console.log(name, value);
}`),
});

export const quotasSnippets = (): Snippets => ({
  cli: `moldau quota list${addressFlag()}`,
  typescript: program(`for (const { entity, quotas } of await kafka.admin.describeClientQuotas()) {
  console.log(entity, quotas);
}`),
});
