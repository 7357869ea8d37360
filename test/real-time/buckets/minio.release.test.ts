import assert from "node:assert/strict";
import { test } from "node:test";
import { S3Store } from "../../../src/common/platform/node/buckets/s3-store.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { patternBytes } from "../../../src/common/platform/simulated/object-store-conformance.fixture.ts";
import { loopbackTls } from "./mock-aws.fixture.ts";
import { BUCKET, startMinio } from "./s3-servers.fixture.ts";
import { testS3Server } from "./s3-suite.fixture.ts";

const LOCK = {
  ObjectLockEnabled: "Enabled",
  Rule: { DefaultRetention: { Mode: "COMPLIANCE", Days: 1 } },
} as const;

test("the S3 store works with MinIO over TLS, with versioning and Object Lock", async (t) => {
  await using server = await startMinio(loopbackTls(t));
  await server.request((s3, sending) =>
    s3.putObjectLockConfiguration({ Bucket: BUCKET, ObjectLockConfiguration: LOCK }, sending),
  );
  await testS3Server(t, server);
  const open = (kmsKey?: string): S3Store => {
    const store = new S3Store({ ...server.location("locked/"), kmsKey }, server.env, nodeClock);
    t.after(() => store.close());
    return store;
  };

  await t.test("a deleted object returns when its delete marker is removed", async () => {
    const store = open();
    await store.put("a", Buffer.from("content"));
    await store.delete("a");
    assert.equal(store.isVersioned, true);
    await assert.rejects(store.get("a"), { kind: "not-found" });
    const { DeleteMarkers } = await server.request((s3, sending) =>
      s3.listObjectVersions({ Bucket: BUCKET, Prefix: "locked/a" }, sending),
    );
    const marker = { Bucket: BUCKET, Key: "locked/a", VersionId: DeleteMarkers?.[0]?.VersionId };
    await server.request((s3, sending) => s3.deleteObject(marker, sending));
    assert.equal(String(await store.get("a")), "content");
  });

  await t.test("small and large objects are encrypted with the KMS key", async () => {
    for (const bytes of [patternBytes(100), patternBytes(9 << 20)]) {
      await open("test-key").put("secret", bytes);
      assert.ok(bytes.equals(await open().get("secret")));
      assert.equal((await open().list("secret")).objects[0]?.sizeBytes, bytes.length);
      await assert.rejects(open("unknown").put("secret", bytes), { remedy: /KMS key/ });
    }
  });
});
