import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  describeShareGroupOffsetsRequest,
  describeShareGroupOffsetsResponse,
} from "../../../common/protocol/messages/describe-share-group-offsets.ts";
import { SimWorld } from "../../../common/platform/simulated/platform.ts";
import { FakeCluster } from "../admin/fake-cluster.fixture.ts";

test("a partition whose share coordinator is not ready is asked for again", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 1);
  const admin = await fake.admin();
  // Apache Kafka gives these errors to the partition, and none to the group.
  const errors: ErrorCode[] = [
    ErrorCode.COORDINATOR_NOT_AVAILABLE,
    ErrorCode.NOT_COORDINATOR,
    ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ];
  fake.broker(1).serve(describeShareGroupOffsetsRequest, describeShareGroupOffsetsResponse, () => {
    const partitions = [
      { partitionIndex: 0, lag: 1 },
      { partitionIndex: 1, lag: 2, errorCode: errors.shift() ?? ErrorCode.NONE },
      { partitionIndex: 2, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION },
    ];
    return { groups: [{ groupId: "workers", topics: [{ topicName: "jobs", partitions }] }] };
  });
  const [offsets] = await fake.run(admin.shareGroupOffsetsOf(["workers"]));
  assert.deepEqual(
    offsets?.value?.map(({ lag }) => lag),
    [1, 2],
  );
});
