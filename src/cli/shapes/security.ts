import { choice, integer, list, map, number, object, shape, text, type ItemOf } from "./shape.ts";

export const aclShape = shape("Acl", "one ACL", {
  principal: text("such as User:ada; User:* for all users"),
  permission: text("allow or deny"),
  operation: text("such as read"),
  resourceType: text("topic, group, cluster, txn, token or user"),
  resourceName: text("name or prefix; * for any"),
  patternType: choice(["literal", "prefixed", "unknown"], "prefixed if the name is a prefix"),
  host: text("address of the client; * for any"),
});

export type AclRow = ItemOf<typeof aclShape>;

export const userShape = shape("User", "one user with SCRAM credentials", {
  user: text("name of the user"),
  credentials: list(
    object({ mechanism: text("SCRAM-SHA-256 or SCRAM-SHA-512"), iterations: integer("") }, ""),
    "one per mechanism",
  ),
});

export type UserRow = ItemOf<typeof userShape>;

export const quotaShape = shape("Quota", "the quotas of a user, client or address", {
  entity: map(text(""), "names by user, client-id or ip; an empty name is the default for all"),
  quotas: map(number(""), "values by Kafka's names: bytes per second, percent, …"),
});

export type QuotaRow = ItemOf<typeof quotaShape>;

export const tokenShape = shape("Token", "one delegation token, without its password", {
  id: text("the user name for SCRAM"),
  owner: text("such as User:ada"),
  renewers: list(text(""), "who may renew it besides the owner"),
  expires: text("when it expires, unless it is renewed"),
  latestEnd: text("when it expires, even if it is renewed"),
});

export type TokenRow = ItemOf<typeof tokenShape>;
