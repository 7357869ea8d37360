import assert from "node:assert/strict";
import { test } from "node:test";
import { ORDERS_ID, stateWith } from "../../controller/cluster-state.fixture.ts";
import { directoryOf } from "../../controller/machine.fixture.ts";
import { apiError } from "../../controller/rules/decision.ts";
import {
  DIRECTORY_LOST,
  DIRECTORY_UNASSIGNED,
  fullDirectoryId,
  type Uuid,
} from "../../../common/core/uuid.ts";
import type { PartitionImage } from "../../metadata/image.ts";
import { NO_LEADER } from "../../metadata/partition-image.ts";
import type { AssignReplicasToDirsRequest } from "../../../common/protocol/messages/assign-replicas-to-dirs.ts";
import { MetadataView } from "../metadata/metadata-view.ts";
import { appendRecords, leading, NODE, ReplicaHost } from "../partition/replica-host.fixture.ts";
import { evenRandom } from "../replication/scripted-leader.fixture.ts";
import type { ControllerChannel } from "./controller-channel.ts";
import { DirectoryAssignments } from "./directory-assignments.ts";

/** The replica of broker 1, and a controller that takes every report. */
function reporting(answered = Promise.resolve()) {
  const host = new ReplicaHost();
  const partition = host.replica(leading, { topicId: ORDERS_ID });
  const { directory } = partition.log;
  const source = {
    image: stateWith().image,
    features: () => assert.fail("no features are needed"),
  };
  const reported: Uuid[] = [];
  const send: ControllerChannel["send"] = (api, request) => {
    reported.push(...(request as AssignReplicasToDirsRequest).directories.map(({ id }) => id));
    return answered.then(() => api.refuse(request, apiError("NONE", null)));
  };
  const assignments = new DirectoryAssignments({
    nodeId: NODE,
    clock: host.clock,
    random: evenRandom,
    logger: host.logger,
    metadata: new MetadataView(source),
    controller: { send, forward: send },
  });
  /** The ids that the broker reports when the metadata have its replica in this directory. */
  const after = async (assigned: Uuid, state: Partial<PartitionImage> = {}): Promise<Uuid[]> => {
    const directories = [assigned, directoryOf(2), directoryOf(3)];
    const brokers = { [NODE]: { logDirs: [directory.id!] } };
    source.image = stateWith({ brokers, orders: [{ directories, ...state }] }).image;
    assignments.update(partition);
    await host.clock.advance(0);
    return reported.splice(0);
  };
  const id = directory.id!;
  return {
    partition,
    directory,
    id,
    fullId: fullDirectoryId(id),
    after,
    reported,
    clock: host.clock,
  };
}

for (const isFull of [false, true]) {
  test(`a replica whose ${isFull ? "full " : ""}directory fails before it is reported is reported there`, async () => {
    const { directory, id, after } = reporting();
    directory.isFull = isFull;
    directory.fail(new Error("the device has failed"));
    assert.deepEqual(await after(DIRECTORY_UNASSIGNED), [id]);
    assert.deepEqual(await after(id), []);
  });
}

test("a report is repeated if a late request undoes it before its response arrives", async () => {
  const response = Promise.withResolvers<void>();
  const { id, after, reported, clock } = reporting(response.promise);
  assert.deepEqual(await after(DIRECTORY_LOST), [id]);
  await after(id);
  await after(DIRECTORY_LOST);
  response.resolve();
  await clock.advance(0);
  assert.deepEqual(reported, [id]);
});

test("a deleted replica is not reported", async () => {
  const { partition, after } = reporting();
  partition.log.abandon();
  assert.deepEqual(await after(DIRECTORY_UNASSIGNED), []);
});

test("a replica without a leader that was full before a restart is reported twice, and no more", async () => {
  const { id, fullId, after } = reporting();
  const state = { leader: NO_LEADER, isr: [NODE] };
  assert.deepEqual(await after(fullId, state), [id]);
  assert.deepEqual(await after(id, state), [id]);
  assert.deepEqual(await after(id, state), []);
});

test("a full leader stays if it knows before the metadata that it is the last in-sync replica", async () => {
  const { partition, directory, id, fullId, after } = reporting();
  directory.isFull = true;
  assert.deepEqual(await after(id), [fullId]);
  partition.endInSyncChange({ ...leading, partitionEpoch: 11, isr: [NODE] });
  assert.deepEqual(await after(id), []);
});

test("a damaged replica is reported as lost until it is out, and twice when it may lead again", async () => {
  const { partition, id, after } = reporting();
  appendRecords(partition.log, [5]);
  partition.limitService("unelectable");
  assert.deepEqual(await after(id), [DIRECTORY_LOST]);
  // Apache Kafka's controller lets a leader add it again.
  assert.deepEqual(await after(DIRECTORY_LOST, { leader: 2 }), [DIRECTORY_LOST]);
  assert.deepEqual(await after(DIRECTORY_LOST, { leader: 2, isr: [2] }), []);
  const last = { leader: NO_LEADER, isr: [NODE] };
  assert.deepEqual(await after(DIRECTORY_LOST, last), []);
  partition.limitService("withdrawn");
  assert.deepEqual(await after(DIRECTORY_LOST, last), [id]);
  assert.deepEqual(await after(id, last), [id]);
});

const LOST = directoryOf(7);
const waiting = { leader: NO_LEADER, isr: [] };
const onNewDisk: [what: string, state: Partial<PartitionImage>, isReported: boolean][] = [
  ["was the last leader", { ...waiting, lastKnownElr: [NODE] }, false],
  ["is eligible", { ...waiting, eligibleLeaderReplicas: [NODE] }, false],
  ["was the last one in sync", { ...waiting, isr: [NODE] }, false],
  ["is not trusted", { ...waiting, lastKnownElr: [2] }, true],
  [
    "is the only one",
    { ...waiting, replicas: [NODE], directories: [LOST], lastKnownElr: [NODE] },
    true,
  ],
  ["has a leader", { leader: 2, isr: [2], lastKnownElr: [NODE] }, true],
];
for (const [what, state, isReported] of onNewDisk) {
  test(`an empty replica on a new disk that ${what} is ${isReported ? "" : "not "}reported`, async () => {
    const { id, after } = reporting();
    assert.deepEqual(await after(LOST, state), isReported ? [id] : []);
  });
}

test("a replica that has brought its records to a new disk is reported", async () => {
  const { partition, id, after } = reporting();
  appendRecords(partition.log, [5]);
  assert.deepEqual(await after(LOST, { ...waiting, lastKnownElr: [NODE] }), [id]);
});
