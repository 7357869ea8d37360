import assert from "node:assert/strict";
import { test } from "node:test";
import { encodeAssignment, encodeSubscription } from "../group/classic/member-bytes.ts";
import { classicGroupOf } from "./group-descriptions.ts";

const partition = { topic: "orders", partition: 2 };
const subscription = { topics: ["orders"], userData: null, owned: [], generation: -1, rack: null };

function describedMember(memberMetadata: Buffer) {
  const group = {
    errorCode: 0,
    errorMessage: null,
    groupId: "billing",
    groupState: "Stable",
    protocolType: "consumer",
    protocolData: "range",
    authorizedOperations: 0,
    members: [
      {
        memberId: "m",
        groupInstanceId: null,
        clientId: "c",
        clientHost: "/127.0.0.1",
        memberMetadata,
        memberAssignment: encodeAssignment([partition]),
      },
    ],
  };
  const by = { where: "127.0.0.1:9092", coordinatorId: 1, withOperations: false };
  return classicGroupOf(group, by).members[0];
}

test("the description of a classic group has the topics and partitions of its members", () => {
  const member = describedMember(encodeSubscription(subscription));
  assert.deepEqual(member?.topics, ["orders"]);
  assert.deepEqual(member.assignment, [partition]);
});

test("a member has its topics whichever version it declares, as NestJS declares 1 and writes 0", () => {
  for (const written of [0, 1, 2, 3]) {
    for (const declared of [0, 1, 2, 3, 4]) {
      const bytes = encodeSubscription(subscription, written);
      bytes.writeInt16BE(declared);
      assert.deepEqual(describedMember(bytes)?.topics, ["orders"]);
    }
  }
});
