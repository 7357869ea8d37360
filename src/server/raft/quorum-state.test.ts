import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { ZERO_UUID } from "../../common/core/uuid.ts";
import { election, key, onNewDisk } from "./node.fixture.ts";
import {
  decodeQuorumState,
  encodeQuorumState,
  sameElection,
  type ElectionState,
} from "./quorum-state.ts";

const id = fc.option(fc.nat(0x7fffffff), { nil: undefined });

test("quorum-state is read as it was written, in both versions", async () => {
  const directoryId = "q2fmqyrqXhVZzTXQHipTGQ";
  await fc.assert(
    fc.property(
      fc.nat(0x7fffffff),
      id,
      id,
      fc.constantFrom(0, 1),
      (epoch, leaderId, vote, kraft) => {
        const voted =
          vote === undefined
            ? undefined
            : { id: vote, directoryId: kraft === 0 ? ZERO_UUID : directoryId };
        const state: ElectionState = { epoch, leaderId, voted };
        assert.deepEqual(decodeQuorumState(encodeQuorumState(state, kraft, [1, 2]), "f"), state);
      },
    ),
  );
});

test("the bytes are those of Apache Kafka", () => {
  const state = { epoch: 2, leaderId: 1, voted: undefined };
  assert.equal(
    encodeQuorumState(state, 0, [1]).toString(),
    '{"clusterId":"","leaderId":1,"leaderEpoch":2,"votedId":-1,"appliedOffset":0,' +
      '"currentVoters":[{"voterId":1}],"data_version":0}',
  );
  assert.equal(
    encodeQuorumState(state, 1, []).toString(),
    '{"leaderId":1,"leaderEpoch":2,"votedId":-1,"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA",' +
      '"data_version":1}',
  );
});

const good = { leaderId: 1, leaderEpoch: 2, votedId: -1, data_version: 0 };
const changed = (fields: object): string => JSON.stringify({ ...good, ...fields });
const noNumber = (name: string): string => `${name} is missing or not a 32-bit number`;

for (const [content, reason] of [
  ["", "Unexpected end of JSON input"],
  ["null", "not a JSON object"],
  ["7", "not a JSON object"],
  ["[]", noNumber("data_version")],
  [changed({ data_version: 2 }), "unknown data_version 2"],
  [changed({ leaderEpoch: -1 }), "a negative number"],
  [changed({ leaderId: -2 }), "a negative number"],
  [changed({ votedId: -2 }), "a negative number"],
  [changed({ leaderEpoch: "2" }), noNumber("leaderEpoch")],
  [changed({ leaderEpoch: undefined }), noNumber("leaderEpoch")],
  [changed({ leaderId: 1.5 }), noNumber("leaderId")],
  [changed({ votedId: 2 ** 31 }), noNumber("votedId")],
  [changed({ data_version: 1 }), "votedDirectoryId is not a uuid"],
  [changed({ data_version: 1, votedDirectoryId: "x" }), "votedDirectoryId is not a uuid"],
] as const) {
  test(`a quorum-state with the content '${content}' is refused`, () => {
    assert.throws(() => decodeQuorumState(Buffer.from(content), "quorum-state"), {
      code: "QUORUM_STATE_DAMAGED",
      message: `quorum-state is damaged: ${reason}`,
      remedy: /Do not restore an old copy/,
    });
  });
}

test("epoch 0 and the largest 32-bit id are read", () => {
  const bytes = Buffer.from(changed({ leaderEpoch: 0, leaderId: 2 ** 31 - 1 }));
  assert.deepEqual(decodeQuorumState(bytes, "f"), election({ epoch: 0, leaderId: 2 ** 31 - 1 }));
});

test("two states are the same only with the same epoch, leader and vote", () => {
  const states = [{}, { epoch: 6 }, { leaderId: 2 }, { voted: key(2) }, { voted: onNewDisk(2) }];
  for (const a of states) {
    for (const b of states) assert.equal(sameElection(election(a), election(b)), a === b);
  }
});
