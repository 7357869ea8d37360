import { ACL_OPERATIONS } from "../../apply/acl-words.ts";
import { SCRAM_MECHANISMS } from "../parsing/choices.ts";
import { command, type ArgumentSpec } from "./command-spec.ts";
import { duration, flag, text, texts, whole } from "./option.ts";
import { changeOptions, connectionOptions, outputOptions } from "./common.ts";

const changeShape = async () => (await import("../shapes/change.ts")).changeShape;
const shapes = () => import("../shapes/security.ts");

const aclFilters = {
  principal: text({ takes: "name", about: "only for this principal, such as ada or User:ada" }),
  host: text({ takes: "address", about: "only for connections from this address" }),
  operation: text({ takes: "name", about: "only for this operation", completes: ACL_OPERATIONS }),
  deny: flag({ about: "only ACLs that deny" }),
  allow: flag({ about: "only ACLs that allow" }),
  match: flag({ about: "take resources as names, and find every pattern that matches them" }),
};

const resources =
  "topic:orders, topic:orders-* (a prefix), topic:* (all topics), group:billing, txn:shop-*, cluster, token:…, user:…";

const mechanism = texts({
  takes: "name",
  about: "SCRAM-SHA-256 or SCRAM-SHA-512",
  completes: SCRAM_MECHANISMS,
});

const entity: ArgumentSpec = {
  name: "<entity=name...>",
  about: "user=ada, client=app, both, or ip=10.0.0.1; without a name (user=) the default for all",
};

export const aclList = command({
  name: "acl list",
  about: "List ACLs",
  args: [{ name: "[resource...]", about: resources }],
  options: { ...aclFilters, ...outputOptions, ...connectionOptions },
  examples: [
    ["moldau acl list", "all ACLs"],
    ["moldau acl list topic:orders --match", "all ACLs that apply to a topic"],
    ["moldau acl list --principal ada", "the ACLs of one user"],
  ],
  shape: async () => (await shapes()).aclShape,
});

export const aclCreate = command({
  name: "acl create",
  about: "Create ACLs that allow or deny operations",
  args: [
    { name: "<principal>", about: "ada or User:ada; * for all users" },
    {
      name: "<operation,…>",
      about: `${ACL_OPERATIONS.join(", ")}; or producer or consumer, for all that these need`,
      completes: [...ACL_OPERATIONS, "producer", "consumer"],
    },
    { name: "<resource...>", about: resources },
  ],
  options: {
    deny: flag({ about: "deny instead of allow; takes precedence over any ACL that allows" }),
    host: text({
      takes: "address",
      about: "only for connections from this address (default: any)",
    }),
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau acl create ada read,describe topic:orders", "let ada read a topic"],
    [
      "moldau acl create billing consumer topic:orders group:billing",
      "everything a consumer needs",
    ],
    ["moldau acl create shop producer 'topic:orders-*' --dry-run", "show what a producer needs"],
  ],
  changes: true,
  shape: changeShape,
});

export const aclDelete = command({
  name: "acl delete",
  about: "Delete ACLs",
  args: [{ name: "[resource...]", about: resources }],
  options: { ...aclFilters, ...changeOptions, ...outputOptions, ...connectionOptions },
  examples: [
    ["moldau acl delete topic:orders --principal ada --dry-run", "list the ACLs to be deleted"],
  ],
  changes: true,
  shape: changeShape,
});

export const userList = command({
  name: "user list",
  about: "List the users with SCRAM credentials",
  args: [{ name: "[name...]", about: "names of users", completes: "users" }],
  options: { ...outputOptions, ...connectionOptions },
  examples: [["moldau user list", "names, mechanisms, iterations"]],
  shape: async () => (await shapes()).userShape,
});

export const userSet = command({
  name: "user set",
  about: "Create a user with SCRAM credentials, or change a password",
  args: [{ name: "<name>", about: "name of the user", completes: "users" }],
  options: {
    mechanism: { ...mechanism, about: `${mechanism.about} (default: SCRAM-SHA-512)` },
    iterations: whole({
      takes: "count",
      min: 4096,
      max: 16_384,
      about: "hash iterations; more make passwords harder to guess (default: 8192; 4096 to 16384)",
    }),
    "new-password-file": text({
      takes: "file",
      about: "file with the password; - for stdin (default: a prompt)",
      completes: "files",
    }),
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    ["moldau user set ada", "prompts for the password"],
    ["pwgen 24 1 | moldau user set ada --new-password-file -", "from another program"],
  ],
  changes: true,
  shape: changeShape,
});

export const userDelete = command({
  name: "user delete",
  about: "Delete users, or their credentials for one mechanism",
  args: [{ name: "<name...>", about: "names of users", completes: "users" }],
  options: {
    mechanism: { ...mechanism, about: `only ${mechanism.about}` },
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [["moldau user delete ada", "asks for confirmation"]],
  changes: true,
  shape: changeShape,
});

export const quotaList = command({
  name: "quota list",
  about: "List the quotas of users, clients and addresses",
  args: [{ ...entity, name: "[entity=name...]" }],
  options: { ...outputOptions, ...connectionOptions },
  examples: [
    ["moldau quota list", "all quotas"],
    ["moldau quota list user=ada", "the quotas of one user"],
  ],
  shape: async () => (await shapes()).quotaShape,
});

export const quotaSet = command({
  name: "quota set",
  about: "Set quotas of a user, a client or an address",
  args: [
    entity,
    {
      name: "<quota=value...>",
      about:
        "producer_byte_rate, consumer_byte_rate (bytes per second, such as 10MiB), request_percentage, " +
        "controller_mutation_rate; for an ip connection_creation_rate",
    },
  ],
  options: { ...changeOptions, ...outputOptions, ...connectionOptions },
  examples: [
    ["moldau quota set user=ada producer_byte_rate=10MiB", "10 MiB per second for one user"],
    ["moldau quota set user= client=app request_percentage=50", "for a client, with any user"],
  ],
  changes: true,
  shape: changeShape,
});

export const quotaUnset = command({
  name: "quota unset",
  about: "Remove quotas",
  args: [entity, { name: "[quota...]", about: "names of quotas (default: all)" }],
  options: { ...changeOptions, ...outputOptions, ...connectionOptions },
  examples: [["moldau quota unset user=ada", "all quotas of one user"]],
  changes: true,
  shape: changeShape,
});

export const tokenList = command({
  name: "token list",
  about: "List the delegation tokens",
  args: [{ name: "[owner...]", about: "names of users" }],
  options: { ...outputOptions, ...connectionOptions },
  examples: [["moldau token list ada", "the tokens of one user"]],
  shape: async () => (await shapes()).tokenShape,
});

export const tokenCreate = command({
  name: "token create",
  about: "Create a delegation token, and print its id and password",
  args: [],
  options: {
    owner: text({ takes: "name", about: "for another user (default: the current user)" }),
    renewer: texts({ takes: "name", about: "a user who may renew it" }),
    lifetime: duration({ takes: "duration", about: "such as 8h (default: the broker's longest)" }),
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [["moldau token create --lifetime 8h", "a login for a job of one day"]],
  changes: true,
  shape: changeShape,
});

export const tokenRenew = command({
  name: "token renew",
  about: "Renew delegation tokens, so that they expire later",
  args: [{ name: "<id...>", about: "ids of tokens" }],
  options: {
    for: duration({ takes: "duration", about: "from now (default: the broker's period)" }),
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [["moldau token renew HHbvO3rRQ4qVEGOsOSsAzw --for 1d", "one more day"]],
  changes: true,
  shape: changeShape,
});

export const tokenDelete = command({
  name: "token delete",
  about: "Delete delegation tokens, which ends their logins",
  args: [{ name: "<id...>", about: "ids of tokens" }],
  options: { ...changeOptions, ...outputOptions, ...connectionOptions },
  examples: [["moldau token delete HHbvO3rRQ4qVEGOsOSsAzw", "asks for confirmation"]],
  changes: true,
  shape: changeShape,
});
