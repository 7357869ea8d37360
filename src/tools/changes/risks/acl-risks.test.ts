import assert from "node:assert/strict";
import { test } from "node:test";
import { SimRandom } from "../../../common/platform/simulated/random.ts";
import {
  AclOperation,
  AclPermissionType,
  PatternType,
  ResourceType,
} from "../../../common/protocol/constants.ts";
import { StandardAuthorizer } from "../../../common/security/authorizer/standard-authorizer.ts";
import type { AclBinding } from "../../../libraries/client/calls/acls.ts";
import { aclOperations } from "../../../libraries/client/calls/names/acl-operations.ts";
import { aclKey, aclName, resourceText } from "../../admin/names/acl-text.ts";
import { aclSteps, REQUEST_ACLS_MAX } from "./acl-order.ts";
import { aclRisks } from "./acl-risks.ts";
import { aclsAfter, aclsWithout, type AclEdit, type AclState } from "./acl-state.ts";
import { losesForCertain } from "./cluster-access.ts";

const CLUSTER = "kafka-cluster";
const PROBES = ["me", "other", "unnamed"].flatMap((user) =>
  ["10.0.0.1", "11.0.0.1"].flatMap((host) =>
    [CLUSTER, "a", "ab", "abc", "b"].flatMap((name) =>
      [AclOperation.ALTER, AclOperation.DESCRIBE].map((operation) => ({
        user,
        host,
        name,
        operation,
      })),
    ),
  ),
);

const typeOf = (name: string): ResourceType =>
  name === CLUSTER ? ResourceType.CLUSTER : ResourceType.TOPIC;

/** The real authorizer's answer to each probe. */
function judge(acls: readonly AclBinding[], isOpen: boolean): boolean[] {
  const authorizer = new StandardAuthorizer({
    superUsers: new Set(),
    allowEveryoneIfNoAclFound: isOpen,
    auditLog: { isEnabled: () => false, info: assert.fail, debug: assert.fail, trace: assert.fail },
  });
  for (const acl of acls) {
    assert.ok(acl.operation !== "unknown");
    authorizer.setAcl(aclKey(acl), {
      ...acl,
      resourceType: typeOf(acl.resourceName),
      patternType: acl.patternType === "literal" ? PatternType.LITERAL : PatternType.PREFIXED,
      operation: aclOperations.codeOf(acl.operation),
      permissionType: acl.permission === "deny" ? AclPermissionType.DENY : AclPermissionType.ALLOW,
    });
  }
  authorizer.completeInitialLoad();
  return PROBES.map(({ user, host, name, operation }) =>
    authorizer.authorize(
      { principal: { type: "User", name: user }, clientAddress: host, apiKey: 0 },
      { operation, resourceType: typeOf(name), resourceName: name },
    ),
  );
}

function generateAcl(random: SimRandom): AclBinding {
  const resourceName = random.pick([CLUSTER, CLUSTER, "a", "ab", "*"]);
  return {
    resourceType: resourceName === CLUSTER ? "cluster" : "topic",
    resourceName,
    patternType: resourceName.startsWith("a") && random.chance(0.5) ? "prefixed" : "literal",
    principal: random.pick(["User:me", "User:other", "User:*"]),
    host: random.pick(["*", "*", "*", "10.0.0.1", "10.0.0.0/8"]),
    operation: random.pick(["all", "alter", "describe", "read"] as const),
    permission: random.pick(["allow", "allow", "deny"] as const),
  };
}

function* generateChanges(): Generator<{
  state: AclState;
  edit: AclEdit;
  isOpen: boolean;
  label: string;
}> {
  for (let seed = 1; seed <= 400; seed++) {
    const random = new SimRandom(seed);
    const some = (): AclBinding[] =>
      Array.from({ length: random.below(6) }, () => generateAcl(random));
    const acls = [...new Map(some().map((acl) => [aclKey(acl), acl])).values()];
    const edit = {
      created: aclsWithout(some(), acls),
      deleted: acls.filter(() => random.chance(0.6)),
    };
    const isOpen = random.chance(0.6);
    const mayBeOpen = isOpen || random.chance(0.5);
    const state = { acls, mayBeOpen, mayHaveSuperUsers: false, principal: "User:me" };
    yield { state, edit, isOpen, label: `seed ${seed}` };
  }
}

test("after each request, every access is as before the change or as after it", () => {
  for (const { state, edit, isOpen, label } of generateChanges()) {
    const goal = aclsAfter(state.acls, edit);
    const [before, after] = [judge(state.acls, isOpen), judge(goal, isOpen)];
    let { acls } = state;
    for (const { action, requests } of aclSteps(state, edit, 1)) {
      for (const request of requests) {
        acls = action === "create" ? [...acls, ...request] : aclsWithout(acls, request);
        const wrong = judge(acls, isOpen).findIndex(
          (now, at) => now !== before[at] && now !== after[at],
        );
        assert.deepEqual(PROBES[wrong], undefined, label);
      }
    }
    assert.deepEqual(acls.map(aclName).sort(), goal.map(aclName).sort(), label);
  }
});

test("each lost access has a warning with its user and resource, and a certain lockout is real", () => {
  for (const { state, edit, isOpen, label } of generateChanges()) {
    const [before, after] = [judge(state.acls, isOpen), judge(aclsAfter(state.acls, edit), isOpen)];
    const text = aclRisks(state, edit).join("\n");
    const named = [...text.matchAll(/(?:first ACL|lose access): ([^.]*)/g)].flatMap(
      ([, list = ""]) => list.split(", "),
    );
    const granted = judge([...state.acls, ...edit.created], isOpen);
    for (const [at, { user, name, operation }] of PROBES.entries()) {
      const isOwn = user === "me" && name === CLUSTER && operation === AclOperation.ALTER;
      if (isOwn && losesForCertain(state, edit, "alter")) assert.equal(after[at], false, label);
      if (!before[at] && after[at] && !granted[at]) assert.match(text, /can gain access/, label);
      if (!before[at] || after[at]) continue;
      if (isOwn) assert.match(text, /You are logged in as User:me/, label);
      const prefixes = [0, 1, 2].map((length) => `topic:${name.slice(0, length)}*`);
      const expected = (name === CLUSTER ? ["cluster"] : [`topic:${name}`, ...prefixes]).flatMap(
        (resource) => [resource, `User:${user} to ${resource}`, `User:* to ${resource}`],
      );
      assert.ok(
        expected.some((one) => named.includes(one)),
        `${label}: ${user} ${name}\n${text}`,
      );
    }
  }
});

test("an open resource whose ACLs do not fit into one request has a warning", () => {
  const acl = generateAcl(new SimRandom(1));
  const created = Array.from({ length: REQUEST_ACLS_MAX + 1 }, (_, at) => ({
    ...acl,
    principal: `User:${at}`,
  }));
  const state = { acls: [], mayBeOpen: true, mayHaveSuperUsers: true, principal: undefined };
  const edit = { created, deleted: [] };
  assert.deepEqual(
    aclSteps(state, edit)[0]?.requests.map(({ length }) => length),
    [REQUEST_ACLS_MAX, 1],
  );
  assert.ok(
    aclRisks(state, edit)
      .join()
      .includes(`${resourceText(acl)} do not fit`),
  );
});
