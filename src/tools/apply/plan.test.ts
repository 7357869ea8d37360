import assert from "node:assert/strict";
import { test } from "node:test";
import type { AclBinding } from "../../libraries/client/calls/acls.ts";
import type { ConfigEntry } from "../../libraries/client/calls/config-values.ts";
import { batchesOf } from "./batches.ts";
import type { DeclaredTopic } from "./declaration.ts";
import type { ObservedTopic } from "./observe.ts";
import { planAclCreations, planAclRemovals, type Identity } from "./plan-acls.ts";
import { planTopic } from "./plan-topic.ts";
import { aclEditOf, needsConfirmation } from "./change.ts";
import {
  formatThrottleList,
  LEADER_REPLICAS,
} from "../changes/placement/throttles/throttle-list.ts";

/** A present setting: the topic's own value, or `null`, and the broker's value if the broker lists it. */
type Present = readonly [own: string | null, inherited?: string];

function plan(
  present: Readonly<Record<string, Present>>,
  config: Readonly<Record<string, string | null>>,
) {
  const entries = Object.entries(present).map(([name, [own, inherited]]): [string, ConfigEntry] => [
    name,
    {
      name,
      value: own ?? inherited ?? null,
      source: own === null ? "static" : "topic",
      type: name === "cleanup.policy" ? "list" : /\.(?:ms|bytes)$/.test(name) ? "long" : "boolean",
      synonyms:
        inherited === undefined
          ? []
          : [{ name: `log.${name}`, value: inherited, source: "static" }],
      isDefault: false,
      isReadOnly: false,
      isSensitive: false,
      documentation: null,
    },
  ]);
  return planTopic(
    { ...TOPIC, config: new Map(Object.entries(config)) },
    { ...FOUND, config: new Map(entries) },
  );
}

const TOPIC: DeclaredTopic = {
  name: "a",
  where: "k:1",
  partitions: undefined,
  replicas: undefined,
  config: new Map(),
};
const FOUND: ObservedTopic = { isInternal: false, replicas: [1], config: new Map() };

function assertRisks(
  name: string,
  cases: readonly (readonly [Present, after: string | null, isRisk: boolean])[],
): void {
  for (const [present, after, isRisk] of cases) {
    const { risks, isUnchanged } = plan({ [name]: present }, { [name]: after });
    assert.deepEqual(
      [isUnchanged, risks.length],
      [false, Number(isRisk)],
      `${name}: ${JSON.stringify(present)} to ${after}`,
    );
  }
}

test("every lower limit is a risk, also from an inherited value and to an unknown one", () => {
  for (const name of [
    "retention.ms",
    "retention.bytes",
    "local.retention.ms",
    "local.retention.bytes",
    "delete.retention.ms",
    "min.compaction.lag.ms",
    "max.compaction.lag.ms",
  ]) {
    assertRisks(name, [
      [["100"], "99", true],
      [["100"], "0", true],
      [["100"], "1000", false],
      [["100"], "-1", false],
      [["-1"], "999999999999", true],
      [[null, "100"], "99", true],
      [[null, "100"], "100", false],
      [["100", "99"], null, true],
      [["100", "101"], null, false],
      [["100"], null, true],
    ]);
  }
});

test("fewer in-sync replicas and rarer flushes are risks", () => {
  assertRisks("min.insync.replicas", [
    [["2"], "1", true],
    [[null, "2"], "1", true],
    [["2", "1"], null, true],
    [["1"], "2", false],
  ]);
  for (const name of ["flush.ms", "flush.messages"]) {
    assertRisks(name, [
      [["1"], "100", true],
      [["1"], null, true],
      [["100"], "1", false],
    ]);
  }
});

test("a local limit of -2 is the topic's whole limit", () => {
  const risks = (before: string, after: string): number =>
    plan(
      { "retention.ms": ["100"], "local.retention.ms": [before] },
      { "local.retention.ms": after },
    ).risks.length;
  assert.deepEqual(
    [risks("-2", "99"), risks("99", "-2"), risks("-2", "100"), risks("-1", "-2")],
    [1, 0, 0, 1],
  );
});

test("another cleanup policy, the end of tiering and unclean elections are risks", () => {
  assertRisks("cleanup.policy", [
    [["compact"], "compact,delete", true],
    [[null, "delete"], "compact", true],
    [[null, "delete"], "delete", false],
    [["compact", "delete"], null, true],
    [["compact"], null, true],
  ]);
  assertRisks("remote.storage.enable", [
    [["true"], "FALSE", true],
    [["true"], null, true],
    [["false"], "true", false],
  ]);
  for (const name of ["remote.log.delete.on.disable", "remote.log.copy.disable"]) {
    assertRisks(name, [
      [["false"], "true", true],
      [["false"], null, false],
    ]);
  }
  assertRisks("unclean.leader.election.enable", [
    [["false", "true"], null, true],
    [["false"], null, true],
    [["true"], "false", false],
  ]);
});

test("an equal value in other words is unchanged, and so is the removal of an inherited one", () => {
  const present = { "cleanup.policy": ["compact,delete"], "retention.ms": [null, "5"] } as const;
  assert.ok(
    plan(present, { "cleanup.policy": "delete, compact", "retention.ms": null }).isUnchanged,
  );
});

test("the throttle of a move is left alone, but not that of the operator", () => {
  for (const owned of [[], ["0:1"]]) {
    const value = formatThrottleList({ foreign: ["1:1"], owned, claims: [] });
    const { isUnchanged } = plan({ [LEADER_REPLICAS]: [value] }, { [LEADER_REPLICAS]: null });
    assert.equal(isUnchanged, owned.length > 0);
  }
});

test("internal topics of the brokers and of stream programs are refused", () => {
  assert.match(
    planTopic(TOPIC, { ...FOUND, isInternal: true }).refusal?.message ?? "",
    /^k:1: a is an internal topic/,
  );
  assert.match(planTopic(TOPIC, FOUND, "shop").refusal?.message ?? "", /stream program shop/);
});

const READ = {
  resourceType: "topic",
  resourceName: "a",
  patternType: "literal",
  principal: "User:x",
  host: "*",
  operation: "read",
  permission: "allow",
} as const;

test("pruning is refused for every principal that can be the user's own", () => {
  const certain: Identity = { principals: ["User:me"], isCertain: true };
  const uncertain: Identity = { ...certain, isCertain: false };
  const cluster = { resourceType: "cluster", resourceName: "kafka-cluster" } as const;
  const cases: readonly (readonly [string, Partial<AclBinding>, Identity, isRefused: boolean])[] = [
    ["User:me", {}, certain, true],
    ["User:x", { ...cluster, operation: "alter" }, certain, false],
    ["User:x", { ...cluster, operation: "alter" }, uncertain, true],
    ["User:x", { ...cluster, operation: "all" }, uncertain, true],
    ["User:x", { ...cluster, operation: "describe" }, uncertain, false],
    ["User:*", { ...cluster, operation: "alter" }, certain, true],
    ["Group:admins", { ...cluster, operation: "alter" }, certain, true],
    ["User:*", {}, certain, false],
    ["User:x", { operation: "unknown" }, certain, true],
  ];
  for (const [name, fields, identity, isRefused] of cases) {
    const [change] = planAclRemovals(
      [{ name, where: "k:1", acls: [] }],
      [{ ...READ, ...fields, principal: name }],
      identity,
    );
    assert.equal(
      change?.refusal !== undefined,
      isRefused,
      JSON.stringify([name, fields, identity]),
    );
  }
});

test("an ACL for all users and pruning need confirmation", () => {
  const isAsked = (principal: string): boolean =>
    needsConfirmation(
      aclEditOf(
        planAclCreations([{ name: principal, where: "k:1", acls: [{ ...READ, principal }] }], []),
      ),
    );
  assert.deepEqual([isAsked("User:*"), isAsked("User:x")], [true, false]);
  assert.ok(needsConfirmation({ created: [], deleted: [READ] }));
});

test("a request has a limited number of items and records", () => {
  assert.deepEqual(
    batchesOf([3000, 2000, 1, 9000, 1], (records) => records),
    [[3000, 2000], [1], [9000], [1]],
  );
  assert.deepEqual(
    batchesOf(Array.from({ length: 401 })).map(({ length }) => length),
    [200, 200, 1],
  );
});
