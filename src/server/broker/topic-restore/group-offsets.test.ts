import assert from "node:assert/strict";
import { test } from "node:test";
import { cappedAt } from "../../backup/topic-restore/saved-offsets.ts";
import { withDoneNote } from "../../../common/records/done-note.ts";
import { topicRecords } from "../../backup/points/saved-topics.fixture.ts";
import { imageOf } from "../../backup/restore/saved-image.fixture.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { ORDERS } from "../../tiering/catalogue/segments.fixture.ts";
import { commitSavedOffsets } from "./group-offsets.ts";
import { OFFSETS, RestoreScene } from "./restore-scene.fixture.ts";

const topic = imageOf(topicRecords()).topic("orders")!;
const offsets = [{ groupId: "mail", topic: "orders", partition: 2, offset: 7, metadata: "note" }];

for (const [leader, coordinator] of [
  [1, "local"],
  [2, 2],
  [-1, "local"],
] as const) {
  test(`offsets whose partition has the leader ${leader} go to the coordinator "${coordinator}"`, () =>
    RestoreScene.run(async (scene, context) => {
      scene.setMetadata(topicRecords(OFFSETS, [{ leader: 3 }, { leader }]));
      await commitSavedOffsets(context, topic, "mail", offsets);
      const partitions = [
        {
          partitionIndex: 2,
          committedOffset: 7,
          committedLeaderEpoch: -1,
          committedMetadata: "note",
        },
      ];
      assert.deepEqual(scene.ensuredTopics, [OFFSETS.topic]);
      assert.deepEqual(scene.commits, [
        {
          coordinator,
          groupId: "mail",
          generationIdOrMemberEpoch: -1,
          memberId: "",
          groupInstanceId: null,
          retentionTimeMs: -1,
          topics: [{ name: "orders", topicId: ORDERS.topicId, partitions }],
        },
      ]);
    }));
}

test("the note of waiting keys gets the end and the id of the restored topic", () =>
  RestoreScene.run(async (scene, context) => {
    const note = { topicId: "former", from: 7, to: 20, epoch: 3, keys: [] };
    const saved = cappedAt({ ...offsets[0]!, metadata: withDoneNote("", note) }, 10);
    await commitSavedOffsets(context, topic, "mail", [saved]);
    const committedMetadata = withDoneNote("", { ...note, topicId: topic.id, to: 10, epoch: -1 });
    assert.partialDeepStrictEqual(scene.commits, [
      { topics: [{ partitions: [{ committedOffset: 7, committedMetadata }] }] },
    ]);
  }));

test("a refused commit stalls the restore, and names its cause", () =>
  RestoreScene.run(async (scene, context) => {
    for (const [errorCode, message, remedy] of [
      [ErrorCode.UNKNOWN_MEMBER_ID, /"mail" has members/, /Stop the members/],
      [ErrorCode.NOT_COORDINATOR, /"mail" cannot be set: NOT_COORDINATOR/, /without --groups/],
    ] as const) {
      scene.answerCommit = () => errorCode;
      await assert.rejects(commitSavedOffsets(context, topic, "mail", offsets), {
        code: "TOPIC_RESTORE_STALLED",
        message,
        remedy,
      });
    }
  }));
