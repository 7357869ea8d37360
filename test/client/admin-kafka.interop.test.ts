/** Admin calls about features that Apache Kafka has and Moldau lacks. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { startAdmin } from "./admin-scene.fixture.ts";

const scene = await startAdmin();
after(() => scene.close());

test("loggers of a broker have levels", async () => {
  const { admin, cluster } = scene;
  const resource = { type: "brokerLogger", name: String(cluster.controllerId) } as const;
  const entries = await admin.describeConfigs(resource);
  assert.ok(entries.some(({ name, source }) => name === "kafka.log" || source === "brokerLogger"));
});

test("offset specs of remote storage have no offset without it", async (t) => {
  const { admin } = scene;
  const name = await scene.topic(t);
  const at = ["earliestLocal", "latestTiered", "earliestPendingUpload"] as const;
  const outcomes = await admin.listOffsets(
    at.map((place) => ({ topic: name, partition: 0, at: place })),
  );
  assert.deepEqual(
    outcomes.map(({ value }) => value?.offset),
    [0, null, null],
  );
});
