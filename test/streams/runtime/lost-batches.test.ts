import assert from "node:assert/strict";
import { test } from "node:test";
import { shortKey } from "../../../src/client/admin/stream-programs/rebuild-offsets.ts";
import {
  fingerprintOf,
  type LastBatch,
} from "../../../src/streams/runtime/offsets/last-batches.ts";
import { findLostBatches } from "../../../src/streams/runtime/offsets/lost-batches.ts";
import { Parts, sharedKit } from "./parts.fixture.ts";

const kit = await sharedKit();

test("a batch is lost if its offset is missing, or has a marker, an aborted batch or another batch", async () => {
  await using parts = await Parts.open(kit, "batches");
  const { kafka } = parts;
  const context = parts.context();
  const place = { topic: parts.source.name, partition: 0 };
  const topicKey = shortKey((await kafka.cluster.topic(place.topic)).topicId);
  const producer = kafka.transactionalProducer("batches");
  const write = async (outcome?: "commit" | "abort"): Promise<LastBatch> => {
    const transaction = await producer.begin();
    const { offset } = await transaction.send(place.topic, { value: "a" });
    const state = (await kafka.admin.describeProducers([place]))[0]!.value![0]!;
    if (outcome !== undefined) await transaction[outcome]();
    const fingerprint = fingerprintOf({ ...state, baseSequence: state.lastSequence });
    return { ...place, topicKey, end: offset + 1, leaderEpoch: 0, fingerprint };
  };
  const purged = await write("commit");
  const kept = await write("commit");
  const aborted = await write("abort");
  const open = await write();
  await parts.deleteBefore(purged.end);
  const beyond = { ...kept, end: open.end + 1 };
  for (const [name, batch, expected] of [
    ["purged", purged, []],
    ["kept", kept, []],
    ["of a deleted topic", { ...beyond, topicKey: "other" }, []],
    ["replaced by a batch", { ...purged, end: kept.end }, ["lost"]],
    ["replaced by a marker", { ...kept, end: kept.end + 1 }, ["lost"]],
    ["aborted", aborted, ["lost"]],
    ["beyond the end", beyond, ["lost"]],
    ["without a marker", open, ["undecided"]],
    ["of a leader that is not known yet", { ...beyond, leaderEpoch: 1 }, ["undecided"]],
  ] as const) {
    const findings = await findLostBatches(context, [batch], context.stopped);
    const found = (["lost", "undecided"] as const).filter((kind) => findings[kind].length > 0);
    assert.deepEqual(found, expected, name);
  }
});
