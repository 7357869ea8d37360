import assert from "node:assert/strict";
import { test } from "node:test";
import { Machine } from "../../controller/machine.fixture.ts";
import { recordsOfImage } from "../../metadata/image-writer.ts";
import { encodeClusterRecord } from "../../metadata/record-codec.ts";
import { BucketScene } from "../points/bucket-scene.fixture.ts";
import { encodeObject } from "./framing.ts";
import { readMetadata } from "./points.ts";
import { metadataSchema } from "./schemas.ts";

test("the metadata of a point lack a forgotten topic with its partitions and settings, and nothing else", () =>
  BucketScene.run(async (scene, { store }) => {
    const controller = Machine.withBrokers(1);
    const snapshot = () =>
      Array.from(recordsOfImage(controller.image), (record) => encodeClusterRecord(record));
    const configs = [{ name: "retention.ms", value: "5" }];
    controller.createTopics({ name: "kept", configs });
    const expected = snapshot();
    controller.createTopics({ name: "secret", configs });
    const { point } = scene.addPoint(1, {
      forgottenTopicIds: [controller.image.topic("secret")!.id],
    });
    scene.set(point.metadataKey, encodeObject(metadataSchema, { records: snapshot() }));
    assert.deepEqual(
      (await readMetadata(store, point)).map((record) => encodeClusterRecord(record)),
      expected,
    );
  }));
