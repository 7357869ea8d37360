import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import {
  AclOperation,
  AclPermissionType,
  PatternType,
  ResourceType,
} from "../../protocol/constants.ts";
import type { Acl } from "./acl.ts";
import { auditLogInto } from "./rights.fixture.ts";
import { StandardAuthorizer, type Action, type Requester } from "./standard-authorizer.ts";

const { ALLOW, DENY } = AclPermissionType;
const { LITERAL, PREFIXED } = PatternType;
const { TOPIC, GROUP } = ResourceType;
const { ALL, READ, WRITE, DESCRIBE, ALTER_CONFIGS, DESCRIBE_CONFIGS } = AclOperation;

const silent = auditLogInto();

function authorizer(options: { superUsers?: string[]; allowEveryone?: boolean } = {}) {
  const made = new StandardAuthorizer({
    superUsers: new Set(options.superUsers),
    allowEveryoneIfNoAclFound: options.allowEveryone ?? false,
    auditLog: silent,
  });
  made.completeInitialLoad();
  return made;
}

function by(name: string, clientAddress = "10.0.0.1"): Requester {
  return { principal: { type: "User", name }, clientAddress, apiKey: 0 };
}

function on(operation: AclOperation, resourceName: string): Action {
  return { operation, resourceType: TOPIC, resourceName };
}

function acl(given: Partial<Acl>): Acl {
  return {
    resourceType: TOPIC,
    resourceName: "orders",
    patternType: LITERAL,
    principal: "User:ada",
    host: "*",
    operation: READ,
    permissionType: ALLOW,
    ...given,
  };
}

const names = ["a", "ab", "abc", "b", "*"];
const anyAcl: fc.Arbitrary<Acl> = fc.record({
  resourceType: fc.constantFrom(TOPIC, GROUP),
  resourceName: fc.constantFrom(...names),
  patternType: fc.constantFrom(LITERAL, PREFIXED),
  principal: fc.constantFrom("User:ada", "User:bob", "User:*"),
  host: fc.constantFrom("*", "10.0.0.1", "10.0.0.0/24", "10.0.1.0/24"),
  operation: fc.constantFrom<number>(ALL, READ, WRITE, DESCRIBE, ALTER_CONFIGS),
  permissionType: fc.constantFrom(ALLOW, DENY),
});

/** The rules of Kafka's documentation, read off the whole list of ACLs. */
function isAllowedByModel(acls: Iterable<Acl>, user: string, action: Action): boolean {
  const { resourceName: name, operation } = action;
  const matching = [...acls].filter(
    (one) =>
      one.resourceType === action.resourceType &&
      (one.patternType === PREFIXED
        ? name.startsWith(one.resourceName)
        : one.resourceName === name || one.resourceName === "*") &&
      (one.principal === `User:${user}` || one.principal === "User:*") &&
      one.host !== "10.0.1.0/24",
  );
  const isAbout = (one: Acl): boolean => one.operation === ALL || one.operation === operation;
  if (matching.some((one) => one.permissionType === DENY && isAbout(one))) return false;
  const isImplied = (one: Acl): boolean =>
    (operation === DESCRIBE && (one.operation === READ || one.operation === WRITE)) ||
    (operation === DESCRIBE_CONFIGS && one.operation === ALTER_CONFIGS);
  return matching.some((one) => one.permissionType === ALLOW && (isAbout(one) || isImplied(one)));
}

test("CVE-2024-27309: removing an ACL changes no other, and a DENY always counts", async () => {
  const change = fc.record({ id: fc.integer({ min: 0, max: 9 }), acl: fc.option(anyAcl) });
  const questions = ["ada", "bob"].flatMap((user) =>
    ["a", "ab", "abcd", "b", "c", "*"].flatMap((name) =>
      [READ, WRITE, DESCRIBE, DESCRIBE_CONFIGS].map((operation) => ({ user, name, operation })),
    ),
  );
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 40 }), (changes) => {
      const tested = authorizer();
      const model = new Map<string, Acl>();
      for (const { id, acl: added } of changes) {
        if (added === null) {
          tested.removeAcl(String(id));
          model.delete(String(id));
        } else {
          tested.setAcl(String(id), added);
          model.set(String(id), added);
        }
      }
      assert.equal(tested.aclCount, model.size);
      for (const { user, name, operation } of questions) {
        const expected = isAllowedByModel(model.values(), user, on(operation, name));
        const text = `${user} ${name} ${operation}`;
        assert.equal(tested.authorize(by(user), on(operation, name)), expected, text);
      }
    }),
  );
});

test("a resource with ACLs of others is closed, one without is open to everyone if the setting says so", () => {
  const tested = authorizer({ allowEveryone: true });
  tested.setAcl("1", acl({}));
  assert.equal(tested.authorize(by("bob"), on(READ, "orders")), false);
  assert.equal(tested.authorize(by("bob"), on(READ, "invoices")), true);
  tested.removeAcl("1");
  assert.equal(tested.authorize(by("bob"), on(READ, "orders")), true);
});

test("super users may do everything, even before the ACLs are loaded", () => {
  const options = { superUsers: new Set(["User:root"]), allowEveryoneIfNoAclFound: true };
  const tested = new StandardAuthorizer({ ...options, auditLog: silent });
  tested.setAcl("1", acl({ principal: "User:*", permissionType: DENY, operation: ALL }));
  assert.equal(tested.authorize(by("root"), on(WRITE, "orders")), true);
  assert.throws(() => tested.authorize(by("ada"), on(READ, "orders")), /not loaded/);
});

test("hosts are addresses in any spelling, or ranges", () => {
  const isAllowed = (host: string, address: string): boolean => {
    const tested = authorizer();
    tested.setAcl("1", acl({ host }));
    return tested.authorize(by("ada", address), on(READ, "orders"));
  };
  assert.equal(isAllowed("::1", "0:0:0:0:0:0:0:1"), true);
  assert.equal(isAllowed("192.168.0.0/16", "192.168.200.1"), true);
  assert.equal(isAllowed("192.168.0.0/17", "192.168.200.1"), false);
  assert.equal(isAllowed("2001:db8::/33", "2001:db8:7fff::1"), true);
  assert.equal(isAllowed("2001:db8::/33", "2001:db8:8000::1"), false);
  assert.equal(isAllowed("0.0.0.0/0", "::1"), false);
  assert.equal(isAllowed("10.0.0.1/99", "10.0.0.1"), false);
  assert.equal(isAllowed("localhost", "127.0.0.1"), false);
});

test("a right to some topic takes an ALLOW that no DENY covers", () => {
  const mayWrite = (...acls: Partial<Acl>[]): boolean => {
    const tested = authorizer();
    for (const [id, one] of acls.entries()) {
      tested.setAcl(String(id), acl({ operation: WRITE, ...one }));
    }
    return tested.authorizeByResourceType(by("ada"), WRITE, TOPIC);
  };
  const denied = { permissionType: DENY };
  assert.equal(mayWrite(), false);
  assert.equal(mayWrite({}), true);
  assert.equal(mayWrite({ operation: READ }), false);
  assert.equal(mayWrite({}, denied), false);
  assert.equal(mayWrite({}, { ...denied, resourceName: "ord", patternType: PREFIXED }), false);
  assert.equal(mayWrite({}, { ...denied, resourceName: "x", patternType: PREFIXED }), true);
  assert.equal(mayWrite({ patternType: PREFIXED }, denied), true);
  assert.equal(mayWrite({ resourceName: "*" }, denied), true);
  assert.equal(mayWrite({}, { ...denied, resourceName: "*" }), false);
  assert.equal(mayWrite({ host: "10.9.9.9" }), false);
  assert.equal(mayWrite({ host: "10.0.0.1" }), true);
  assert.equal(mayWrite({ host: "10.0.0.0/24" }), true);
  assert.equal(mayWrite({ host: "10.0.1.0/24" }), false);
  assert.equal(mayWrite({ operation: ALL }), true);
  assert.equal(mayWrite({ principal: "User:*" }), true);
  assert.equal(mayWrite({ principal: "User:bob" }), false);
  assert.equal(mayWrite({ resourceType: GROUP }), false);
  assert.equal(mayWrite({}, { ...denied, operation: READ }), true);
  assert.equal(mayWrite({}, { ...denied, operation: ALL }), false);
  assert.equal(mayWrite({}, { ...denied, resourceName: "ord" }), true);
  assert.equal(mayWrite({}, { ...denied, patternType: PREFIXED }), false);
  assert.equal(mayWrite({}, { ...denied, resourceName: "o", patternType: PREFIXED }), false);
  assert.equal(mayWrite({}, { ...denied, resourceName: "orders-", patternType: PREFIXED }), true);
  assert.equal(mayWrite({}, { resourceName: "other" }, denied), true);
  const wildcard = { resourceName: "*" };
  const deniedPrefix = (resourceName: string) => ({
    ...denied,
    resourceName,
    patternType: PREFIXED,
  });
  assert.equal(mayWrite(wildcard, deniedPrefix("hard"), deniedPrefix("*")), true);
});

test("refusals are logged as Kafka logs them, grants only at debug", () => {
  const lines: string[] = [];
  const write = (level: string) => (message: string) => void lines.push(`${level} ${message}`);
  const tested = new StandardAuthorizer({
    superUsers: new Set(),
    allowEveryoneIfNoAclFound: false,
    auditLog: {
      isEnabled: (level) => level !== "trace",
      info: write("info"),
      debug: write("debug"),
      trace: write("trace"),
    },
  });
  tested.completeInitialLoad();
  tested.setAcl("1", acl({}));
  tested.authorize(by("ada"), on(READ, "orders"));
  tested.authorize(by("bob"), on(READ, "orders"));
  tested.authorize(by("bob"), { ...on(WRITE, "orders"), logIfDenied: false });
  assert.deepEqual(lines, [
    "debug Principal = User:ada is Allowed operation = READ from host = 10.0.0.1 on resource = Topic:LITERAL:orders " +
      "for request = Produce with resourceRefCount = 1 based on rule MatchingAcl(acl=StandardAcl[resourceType=TOPIC, " +
      "resourceName=orders, patternType=LITERAL, principal=User:ada, host=*, operation=READ, permissionType=ALLOW])",
    "info Principal = User:bob is Denied operation = READ from host = 10.0.0.1 on resource = Topic:LITERAL:orders " +
      "for request = Produce with resourceRefCount = 1 based on rule DefaultDeny",
  ]);
});

test("a right to some topic follows from being a super user, or from the setting for resources without ACLs", () => {
  for (const tested of [
    authorizer({ superUsers: ["User:ada"] }),
    authorizer({ allowEveryone: true }),
  ]) {
    assert.equal(tested.authorizeByResourceType(by("ada"), WRITE, TOPIC), true);
  }
});

test("a right to some topic ends with its ACL, and leaves the other ACLs of the user", () => {
  const tested = authorizer();
  const mayWrite = () => tested.authorizeByResourceType(by("ada"), WRITE, TOPIC);
  for (const id of ["1", "2"]) tested.setAcl(id, acl({ operation: WRITE, resourceName: id }));
  tested.removeAcl("1");
  assert.equal(mayWrite(), true);
  tested.removeAcl("2");
  assert.equal(mayWrite(), false);
});

const operations = Object.keys(AclOperation).filter(
  (name) => !["UNKNOWN", "ANY", "ALL"].includes(name),
) as (keyof typeof AclOperation)[];
const alsoAllowed: Partial<Record<keyof typeof AclOperation, string>> = {
  READ: "DESCRIBE",
  WRITE: "DESCRIBE",
  DELETE: "DESCRIBE",
  ALTER: "DESCRIBE",
  ALTER_CONFIGS: "DESCRIBE_CONFIGS",
};

for (const name of operations) {
  const included = operations.filter((one) => one === name || one === alsoAllowed[name]);
  test(`allowing ${name} allows ${included.join(" and ")}; denying it denies nothing else`, () => {
    const tested = authorizer();
    const mayDo = (one: keyof typeof AclOperation) =>
      tested.authorize(by("ada"), on(AclOperation[one], "orders"));
    tested.setAcl("1", acl({ operation: AclOperation[name] }));
    assert.deepEqual(operations.filter(mayDo), included);
    tested.setAcl("1", acl({ operation: ALL }));
    tested.setAcl("2", acl({ operation: AclOperation[name], permissionType: DENY }));
    assert.deepEqual(
      operations.filter((one) => !mayDo(one)),
      [name],
    );
  });
}

for (const [name, given, address, isAllowed] of [
  ["another address", { host: "10.0.0.2" }, "10.0.0.1", false],
  ["an IPv6 address in its long form", { host: "0:0:0:0:0:0:0:1" }, "::1", true],
  ["a text with a colon that is no address", { host: "a:b:x" }, "a:b:x", true],
  ["another such text", { host: "a:b:x" }, "a:b:y", false],
  ["a range, and a client without an address", { host: "0.0.0.0/0" }, "pipe", false],
  ["a slash alone", { host: "/" }, "10.0.0.1", false],
  ["a host with a line break", { host: "*\nUser:ada", principal: "x" }, "10.0.0.1", false],
  ["the same name of another type", { principal: "Group:ada" }, "10.0.0.1", false],
  ["everybody of another type", { principal: "Group:*" }, "10.0.0.1", false],
] as const) {
  test(`an ACL for ${name} counts: ${isAllowed}`, () => {
    const tested = authorizer();
    tested.setAcl("1", acl(given));
    assert.equal(tested.authorize(by("ada", address), on(READ, "orders")), isAllowed);
    assert.equal(tested.authorizeByResourceType(by("ada", address), READ, TOPIC), isAllowed);
  });
}

test("a line break in the name of a user does not give it the ACL of another one", () => {
  const tested = authorizer();
  tested.setAcl("1", acl({ host: "*\nUser:eve" }));
  assert.equal(tested.authorize(by("eve\nUser:ada"), on(READ, "orders")), false);
});

test("a DENY for a range of hosts counts before an ALLOW for everybody", () => {
  const tested = authorizer();
  tested.setAcl("1", acl({ host: "10.0.0.0/8", permissionType: DENY }));
  tested.setAcl("2", acl({ principal: "User:*" }));
  const from = (address: string) => tested.authorize(by("ada", address), on(READ, "orders"));
  assert.deepEqual(["10.0.0.1", "11.0.0.1"].map(from), [false, true]);
});

test("removing an ACL leaves the prefixes of the same length", () => {
  const tested = authorizer();
  for (const id of ["ord", "inv"])
    tested.setAcl(id, acl({ resourceName: id, patternType: PREFIXED }));
  tested.setAcl("literal", acl({ resourceName: "abc" }));
  const mayRead = (name: string) => tested.authorize(by("ada"), on(READ, name));
  for (const id of ["literal", "inv", "unknown"]) tested.removeAcl(id);
  assert.deepEqual(["orders", "ord", "or", "invoices"].map(mayRead), [true, true, false, false]);
});

test("answers are counted, and the audit log names the rule of each", () => {
  const lines: string[] = [];
  const tested = new StandardAuthorizer({
    superUsers: new Set(["User:root"]),
    allowEveryoneIfNoAclFound: true,
    auditLog: auditLogInto(lines),
  });
  tested.completeInitialLoad();
  tested.setAcl("1", acl({}));
  tested.authorize(by("root"), on(READ, "orders"));
  tested.authorize(by("bob"), { ...on(READ, "invoices"), logIfAllowed: false });
  tested.authorize(by("bob"), { ...on(READ, "orders"), logIfAllowed: false });
  assert.deepEqual(
    lines.map((line) => line.replace(/ .* /, " ")),
    ["debug SuperUser", "trace DefaultAllow", "info DefaultDeny"],
  );
  assert.deepEqual([tested.allowedCount, tested.deniedCount], [2, 1]);
});
