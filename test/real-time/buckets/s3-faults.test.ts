import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { test } from "node:test";
import { inspect } from "node:util";
import {
  ATTEMPT_TIMEOUT_MS,
  ATTEMPTS_MAX,
} from "../../../src/common/platform/node/buckets/s3-client.ts";
import { UPLOAD_BUFFER_BYTES_MAX } from "../../../src/common/platform/node/buckets/s3-uploads.ts";
import { GET_BYTES_MAX, type ObjectStore } from "../../../src/common/platform/object-store.ts";
import { patternBytes } from "../../../src/common/platform/simulated/object-store-conformance.fixture.ts";
import { type Answer, answer, mockAws, mockWithTls, refusal } from "./mock-aws.fixture.ts";
import { DUMMY_KEYS } from "./s3-servers.fixture.ts";

const STARTED = answer(
  200,
  "<InitiateMultipartUploadResult><UploadId>u&amp;1</UploadId></InitiateMultipartUploadResult>",
);
const PAGE = "<!doctype html><html><body>Sign in</body></html>";
const COMPLETED = answer(
  200,
  ' <CompleteMultipartUploadResult xmlns="x"></CompleteMultipartUploadResult>',
);

test("a request is repeated after each kind of passing fault", async (t) => {
  const aws = await mockAws(t);
  const store = aws.open();
  const faults: Answer[] = [
    refusal(503, "SlowDown"),
    refusal(500, "InternalError"),
    refusal(400, "RequestTimeout"),
    refusal(400, "ThrottlingException"),
    refusal(400, "KMS.ThrottlingException"),
    answer(429),
    answer(502, "<html>"),
    (response) => response.destroy(),
    (response) =>
      response
        .writeHead(200, { etag: "1", "content-length": 7 })
        .write("con", () => response.destroy()),
    (response) => response.writeHead(200, { etag: "1" }).write("con", () => response.destroy()),
    (response) => response.socket?.end("HTTP/1.0 200 OK\r\nETag: 1\r\n\r\ncon"),
    () => aws.time.advance(ATTEMPT_TIMEOUT_MS),
  ];
  for (const fault of faults) {
    aws.planned.push(fault);
    assert.equal(String(await store.get("a")), "content");
  }
  assert.equal(aws.received.length, 2 * faults.length);
});

test("a refusal has a kind and a remedy, and never the credentials", async (t) => {
  const credentials = { ...DUMMY_KEYS, sessionToken: "dummy-token" };
  for (const [status, code, kind, remedy] of [
    [404, "NoSuchKey", "not-found", /lifecycle rule/],
    [404, "NoSuchBucket", "no-bucket", /Create the bucket/],
    [404, "", "invalid", /endpoint/],
    [403, "AccessDenied", "denied", /s3:ListBucket/],
    [403, "AccessDenied", "denied", /kms:GenerateDataKey and kms:Decrypt/],
    [400, "KMS.DisabledException", "denied", /KMS key exists/],
    [400, "MaxVersionsExceeded", "denied", /noncurrent versions/],
    [400, "InvalidStorageClass", "invalid", /storage.class/],
    [403, "RequestTimeTooSkewed", "denied", /clock/],
    [400, "ExpiredToken", "denied", /session token/],
    [301, "PermanentRedirect", "invalid", /AWS_REGION/],
    [503, "SlowDown", "unavailable", /fewer requests/],
  ] as const) {
    const aws = await mockAws(t, refusal(status, code, Object.values(credentials).join(" ")));
    const reading = aws.open({ credentials }).get("a");
    await assert.rejects(reading, { kind, remedy, message: /^cannot read s3:\/\/b\/a: / });
    await assert.rejects(reading, (thrown) => !inspect(thrown).includes("dummy"));
    assert.equal(aws.received.length, kind === "unavailable" ? ATTEMPTS_MAX : 1);
  }
});

test("a success that S3 would not send is not believed", async (t) => {
  const range = { position: 2, length: 3 };
  const cases: [Answer, (store: ObjectStore) => Promise<unknown>][] = [
    [answer(200, "", {}), (store) => store.put("a", Buffer.of(1))],
    [answer(200, "<html>"), (store) => store.put("a", Buffer.of(1))],
    [answer(200, PAGE), (store) => store.put("a", Buffer.of(1))],
    [answer(200, PAGE), (store) => store.put("a", Buffer.alloc(9 << 20))],
    [answer(200, "<html>"), (store) => store.list("")],
    [answer(200, PAGE), (store) => store.list("")],
    [answer(200), (store) => store.list("")],
    [answer(200, "<ListBucketResult><Contents>"), (store) => store.list("")],
    [
      answer(200, "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"),
      (store) => store.list(""),
    ],
    [answer(206, "abc", { "content-range": "bytes 0-2/9" }), (store) => store.get("a", { range })],
    [answer(206, "ab", { "content-range": "bytes 2-3/9" }), (store) => store.get("a", { range })],
  ];
  for (const [given, ask] of cases) {
    await assert.rejects(ask((await mockAws(t, given)).open()), {
      kind: "unavailable",
      message: /the answer/,
    });
  }
});

test("an object beyond the limit of one read is refused before it is read", async (t) => {
  const aws = await mockAws(t, (response) =>
    response.writeHead(200, { "content-length": GET_BYTES_MAX + 1 }).write("x"),
  );
  await assert.rejects(aws.open().get("a"), { kind: "invalid", message: /of one read/ });
});

test("the store learns the region of its bucket", async (t) => {
  const aws = await mockAws(t);
  aws.planned.push(answer(301, "", { "x-amz-bucket-region": "eu-north-1" }));
  const store = aws.open({}, { AWS_REGION: "eu-west-1" });
  await store.get("a");
  await store.get("a");
  assert.deepEqual(
    aws.received.map(({ headers }) => headers.authorization?.split("/")[2]),
    ["eu-west-1", "eu-north-1", "eu-north-1"],
  );
});

test("another store may name a region in its error, also one that cannot be in a host name", async (t) => {
  const aws = await mockAws(t);
  const fields = "<Code>AuthorizationHeaderMalformed</Code><Region>my_site</Region>";
  aws.planned.push(answer(400, `<Error>${fields}</Error>`));
  await aws.open().get("a");
  assert.equal(aws.received.at(-1)?.headers.authorization?.split("/")[2], "my_site");
});

test("a web page does not confirm a part of an upload", async (t) => {
  const aws = await mockAws(t, answer(200, PAGE));
  aws.planned.push(STARTED);
  await assert.rejects(aws.open({ partBytes: 100 }).put("a", patternBytes(150)), /not confirm/);
});

test("only the failed part of an upload is sent again, with its hash", async (t) => {
  const aws = await mockAws(t);
  aws.planned.push(
    STARTED,
    refusal(400, "BadDigest"),
    answer(200),
    answer(200),
    refusal(200, "InternalError"),
    COMPLETED,
  );
  await aws.open({ partBytes: 100 }).put("a", patternBytes(150));
  assert.equal(aws.received.length, 6);
  for (const { headers, body } of aws.received)
    assert.equal(headers["x-amz-content-sha256"], hash("sha256", body));
});

test("an upload that cannot be completed fails, and its parts are removed", async (t) => {
  for (const ending of [
    refusal(200, "InternalError"),
    answer(200, "  "),
    answer(200, PAGE),
    answer(200, "<Error><Code>InternalError</Code></Error>\n"),
    refusal(403, "AccessDenied"),
  ]) {
    const aws = await mockAws(t, ending);
    aws.planned.push(STARTED, answer(200), answer(200));
    await assert.rejects(aws.open({ partBytes: 100 }).put("a", patternBytes(150)), /cannot write/);
    assert.equal(aws.received.at(-1)?.line, "DELETE /b/a?uploadId=u%261");
  }
});

test("after a read has failed, no later part is read and the upload is not completed", async (t) => {
  for (let failing = 0; failing < 5; failing++) {
    const aws = await mockAws(t);
    aws.planned.push(STARTED);
    const positions: number[] = [];
    const read = async (_: Uint8Array, position: number): Promise<void> => {
      positions.push(position);
      if (position === failing) throw new Error("damaged");
    };
    await assert.rejects(aws.open({ partBytes: 1 }).put("a", { sizeBytes: 5, read }), /damaged/);
    assert.deepEqual(positions, [...Array(failing + 1).keys()]);
    assert.deepEqual(
      aws.received.map(({ line }) => line).filter((line) => !line.startsWith("PUT")),
      ["POST /b/a?uploads=", "DELETE /b/a?uploadId=u%261"],
    );
  }
});

test("uploads read no more than their buffers hold, and one that waits can be aborted", async (t) => {
  const aws = await mockAws(t);
  const store = aws.open();
  const sizeBytes = UPLOAD_BUFFER_BYTES_MAX / 6;
  const disk = Promise.withResolvers<void>();
  const read = t.mock.fn(() => disk.promise);
  const stop = new AbortController();
  const upload = (signal?: AbortSignal): Promise<void> =>
    assert.rejects(store.put("a", { sizeBytes, read }, { signal }), { kind: "aborted" });
  const uploads = Array.from({ length: 20 }, () => upload());
  const last = upload(stop.signal);
  await store.put("manifest", Buffer.of(1));
  stop.abort();
  await last;
  store.close();
  disk.resolve();
  await Promise.all(uploads);
  assert.equal(read.mock.callCount(), 6);
});

test("a request without an answer ends with its signal, its time limit or the store", async (t) => {
  const aws = await mockAws(t);
  const store = aws.open({ callTimeoutMs: 5000 });
  const stop = new AbortController();
  aws.planned.push(
    () => stop.abort(),
    () => aws.time.advance(5000),
    () => store.close(),
  );
  await assert.rejects(store.get("a", { signal: stop.signal }), { kind: "aborted" });
  await assert.rejects(store.get("a"), { kind: "unavailable", message: /more than 5000 ms/ });
  await assert.rejects(store.get("a"), { kind: "aborted" });
});

test("the certificate of the store is checked, against AWS_CA_BUNDLE if that is set", async (t) => {
  const { aws, AWS_CA_BUNDLE } = await mockWithTls(t);
  await assert.rejects(aws.open().get("a"), { remedy: /AWS_CA_BUNDLE/ });
  const store = aws.open({}, { AWS_CA_BUNDLE });
  const bytes = patternBytes(1_000_000);
  const lengths = [{}, { "content-length": bytes.length }];
  for (const length of [...lengths, ...lengths])
    aws.planned.push((response) => response.writeHead(200, { etag: "1", ...length }).end(bytes));
  for (let round = 0; round < 2; round++) {
    for (const got of await Promise.all([store.get("a"), store.get("a")]))
      assert.ok(got.equals(bytes));
  }
});

test("a large body always has an MD5, and without TLS a SHA-256 too", async (t) => {
  const { aws, AWS_CA_BUNDLE } = await mockWithTls(t);
  const bytes = patternBytes(2 << 20);
  for (const [server, expected] of [
    [aws, "UNSIGNED-PAYLOAD"],
    [await mockAws(t), hash("sha256", bytes)],
  ] as const) {
    await server.open({}, { AWS_CA_BUNDLE }).put("a", bytes);
    assert.equal(server.received[0]?.headers["x-amz-content-sha256"], expected);
    assert.equal(server.received[0]?.headers["content-md5"], hash("md5", bytes, "base64"));
  }
});

test("an upload is repeated if its ETag is the MD5 of other bytes", async (t) => {
  const aws = await mockAws(t);
  const etag = `"${hash("md5", "other")}"`;
  for (const [headers, location, attempts] of [
    [{ etag }, {}, 2],
    [{ etag: `"${hash("md5", "sent").toUpperCase()}"` }, {}, 1],
    [{ etag: `"${hash("md5", "other")}-1"` }, {}, 1],
    [{ etag, "x-amz-server-side-encryption": "aws:kms" }, {}, 1],
    [{ etag }, { kmsKey: "key" }, 1],
    [{ etag }, { checksEtag: false }, 1],
  ] as const) {
    aws.planned.push(answer(200, "", headers));
    await aws.open(location).put("a", Buffer.from("sent"));
    assert.equal(aws.received.splice(0).length, attempts, inspect([headers, location]));
  }
});

test("only the request that creates an object names the KMS key", async (t) => {
  const aws = await mockAws(t);
  const store = aws.open({ kmsKey: "alias/a", partBytes: 100 });
  aws.planned.push(STARTED, answer(200), answer(200), COMPLETED);
  for (const sizeBytes of [150, 50]) await store.put("a", patternBytes(sizeBytes));
  assert.deepEqual(
    aws.received.map(({ headers }) => headers["x-amz-server-side-encryption-aws-kms-key-id"]),
    ["alias/a", undefined, undefined, undefined, "alias/a"],
  );
});

test("requests are signed with the time of the store if the local clock is wrong", async (t) => {
  let storeTime = new Date();
  const aws = await mockAws(t, (response, request) => {
    const isOnTime =
      request.headers["x-amz-date"] === storeTime.toISOString().replace(/[-:]|\.\d+/g, "");
    response.setHeader("date", storeTime.toUTCString());
    (isOnTime ? answer(200) : refusal(403, "RequestTimeTooSkewed"))(response, request);
  });
  const store = aws.open();
  for (const minutes of [20, -20, 0]) {
    storeTime = new Date(aws.time.nowMs() + minutes * 60_000);
    await Promise.all([store.get("a"), store.get("b")]);
    await store.get("c");
    assert.equal(aws.received.splice(0).length, 5);
  }
});

test("a listing tells which objects are archived", async (t) => {
  const entries = ["GLACIER", "GLACIER_IR", "DEEP_ARCHIVE", "STANDARD"].map(
    (name) => `<Contents><Key>${name}</Key><StorageClass>${name}</StorageClass></Contents>`,
  );
  const aws = await mockAws(
    t,
    answer(200, `<ListBucketResult>${entries.join("")}</ListBucketResult>`),
  );
  const { objects } = await aws.open().list("");
  assert.deepEqual(
    objects.map(({ isArchived }) => isArchived),
    [true, undefined, true, undefined],
  );
});
