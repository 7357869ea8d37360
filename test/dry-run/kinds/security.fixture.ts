/** The changes of ACLs, users, quotas and schemas. */
import { jobs, ORDER } from "../../console/pairs/features.fixture.ts";
import type { Kinds, FrontEnd } from "./kind.fixture.ts";

const DENIAL = {
  resourceType: "topic",
  resourceName: "orders",
  patternType: "literal",
  principal: "User:bob",
  host: "*",
  operation: "read",
  permission: "deny",
};
const DENIAL_FLAGS = "--deny-principal User:bob --operation read --topic orders";
const ACL_DELETIONS = [
  "acl delete topic:orders --principal bob --deny -y",
  `kafka-acls --remove ${DENIAL_FLAGS} --force`,
  ["POST /api/acls", { create: [], delete: [DENIAL] }],
] as const;
const SCRAM = "SCRAM-SHA-512";

export function userDeletions(user: string): FrontEnd[] {
  return [
    `user delete ${user} -y`,
    `kafka-configs --alter --user ${user} --delete-config ${SCRAM}`,
    ["POST /api/users", { user, set: [], delete: [SCRAM] }],
  ];
}

export const SECURITY: Kinds = {
  cluster: { logins: true, schemas: true },
  kinds: [
    {
      name: "create a deny rule",
      frontEnds: [
        "acl create bob read topic:orders --deny",
        `kafka-acls --add ${DENIAL_FLAGS}`,
        ["POST /api/acls", { create: [DENIAL], delete: [] }],
      ],
      warns: /User:bob/,
    },
    { name: "delete a deny rule", frontEnds: ACL_DELETIONS, warns: /^(?![^]*--apply).*User:bob/ },
    {
      name: "delete a deny rule that a start would create again",
      prepare: (project) =>
        project.apply("acls: { bob: [{ deny: read, resources: ['topic:orders'] }] }", "-y"),
      frontEnds: ACL_DELETIONS,
      warns: /starts with --apply creates a deny rule again/,
    },
    {
      name: "replace a password",
      prepare: ({ features }) =>
        features.kafka.admin.alterUserScramCredentials([
          { user: "joe", mechanism: SCRAM, password: "old" },
        ]),
      frontEnds: [
        "user set joe --new-password-file -",
        ["POST /api/users", { user: "joe", set: [SCRAM], delete: [], password: "new" }],
        `kafka-configs --alter --user joe --add-config ${SCRAM}=[password=new]`,
      ],
      warns: /^.*an earlier password of joe.*$/,
    },
    { name: "delete a user", frontEnds: userDeletions("joe"), warns: /^.*log in as joe.*$/ },
    {
      name: "set a quota that stops consumers",
      frontEnds: [
        "quota set user=joe consumer_byte_rate=9",
        "kafka-configs --alter --user joe --add-config consumer_byte_rate=9",
        ["POST /api/quotas", { entity: { user: "joe" }, quotas: { consumer_byte_rate: 9 } }],
      ],
      warns: /consumers cannot read past a batch of more than 90 B/,
    },
    {
      name: "remove a quota",
      frontEnds: [
        "quota unset user=joe",
        "kafka-configs --alter --user joe --delete-config consumer_byte_rate",
        ["POST /api/quotas", { entity: { user: "joe" }, quotas: { consumer_byte_rate: null } }],
      ],
      warns: /^$/,
    },
    {
      name: "delete a subject",
      prepare: ({ features }) => features.register("orders-value", ORDER),
      frontEnds: [
        "schema delete orders-value -y",
        ["POST /api/schemas/orders-value/delete", { isPermanent: false }],
      ],
      warns: /^Producers no longer find 1 version of orders-value.*adds it again.$/,
      isRepeatable: true,
    },
    {
      name: "delete a subject permanently",
      prepare: ({ features }) => features.write(jobs(3)),
      frontEnds: [
        ["POST /api/schemas/orders-value/delete", { isPermanent: true }],
        "schema delete orders-value --permanent -y",
      ],
      warns:
        /^Consumers can no longer decode.*up to 3 records of orders.\nA backup can undo this only by restoring the whole registry.*$/,
    },
  ],
  withoutRow: {
    "They affect no existing schema or record.": [
      "schema register",
      "schema compatibility",
      "schema restore",
      "POST /api/schemas/:subject/restore",
      "POST /api/schemas/:subject/versions",
      "PUT /api/schemas/:subject/compatibility",
      "PUT /api/schema-compatibility",
    ],
    "Only one front end has tokens.": ["token create", "token renew", "token delete"],
  },
};
