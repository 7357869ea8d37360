import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClusterRecord } from "./cluster-record.ts";
import { MetadataDelta } from "./delta.ts";
import { METADATA_VERSION, METADATA_VERSION_LATEST } from "./features.ts";
import { featureLevelRecord, recordsOfImage } from "./image-writer.ts";
import { MetadataImage } from "./image.ts";

function snapshotOf(names: readonly string[]): ClusterRecord[] {
  const delta = new MetadataDelta(MetadataImage.empty);
  delta.applyRecord(featureLevelRecord(METADATA_VERSION, METADATA_VERSION_LATEST));
  for (const name of names) {
    const topicId = name.padEnd(22, "A");
    const config = { resourceType: 2, resourceName: name, name: "retention.ms", value: "1" };
    delta.applyRecord({ kind: "TopicRecord", version: 0, value: { name, topicId } });
    delta.applyRecord({ kind: "ConfigRecord", version: 0, value: config });
  }
  return [...recordsOfImage(delta.apply(MetadataImage.empty.provenance))];
}

test("a snapshot does not depend on the order in which topics were created", () => {
  for (const length of [3, 100]) {
    // "Aa" and "BB" have the same hash.
    const names = ["Aa", "BB", ...Array.from({ length }, (_, index) => `topic-${index}`)];
    assert.deepEqual(snapshotOf(names.toReversed()), snapshotOf(names));
  }
});
