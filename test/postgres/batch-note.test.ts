import assert from "node:assert/strict";
import { test } from "node:test";
import { NotedProducer } from "../../src/libraries/postgres/notes/noted-producer.ts";
import { batchNote, batchNoteReader } from "../../src/libraries/postgres/relay/batch-note.ts";
import { KitScene } from "../client/kit-scene.fixture.ts";

const NAME = "shop.outbox";
const DATABASE = { id: "1", name: "shop", stored: null, sent: null, error: null };

test("the note is read from the outbox's topic, and a stable read waits for the end of its transaction", async () => {
  await using scene = await KitScene.open();
  const kafka = await scene.connect();
  await kafka.admin.createTopics(["orders", NAME].map((name) => ({ name, partitions: 1 })));
  await kafka.admin.alterGroupOffsets(NAME, [{ topic: "orders", partition: 0, offset: 0 }]);
  const noteOf = (database: typeof DATABASE) =>
    new NotedProducer(kafka, NAME, batchNoteReader(NAME, database), {});
  const note = noteOf(DATABASE);
  const producer = kafka.transactionalProducer(NAME);
  for (const [batch, end, before, after] of [
    ["a", "commit", undefined, "a"],
    ["b", "abort", "a", "a"],
    ["c", "commit", "a", "c"],
  ] as const) {
    const transaction = await producer.begin();
    const metadata = batchNote(batch, DATABASE);
    await transaction.commitOffsets({
      metadata: { group: NAME, memberId: "", generationId: -1, instanceId: null },
      offsets: [{ topic: NAME, partition: 0, offset: 0, leaderEpoch: -1, metadata }],
    });
    assert.equal(await note.read({ requireStable: false }), before);
    const reading = note.read({ requireStable: true });
    await scene.pause(1_000);
    await transaction[end]();
    assert.equal(await reading, after);
  }
  const { signal } = new AbortController();
  assert.equal(await note.recover(signal), "c");
  await note.commit(batchNote("d", DATABASE), signal);
  await note.close();
  const partitions = [{ topic: NAME, partition: 0 }];
  const [stored] = await kafka.admin.groupOffsets(NAME, { partitions });
  assert.deepEqual(
    [stored?.offset, stored?.leaderEpoch, stored?.metadata],
    [0, null, "moldau-outbox 1 d 1 shop"],
  );
  for (const [other, message] of [
    [{ id: "2" }, /belongs to an earlier or another database that is also named shop$/],
    [{ name: "copy" }, /belongs to another database, named shop$/],
  ] as const) {
    const foreign = noteOf({ ...DATABASE, ...other });
    await assert.rejects(foreign.read({ requireStable: false }), {
      code: "NAME_CONFLICT",
      message,
    });
  }
});
