import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { z } from "zod";
import { noteReader, noteText } from "../../src/libraries/postgres/capture/capture-note.ts";
import {
  captureSettingsOf,
  TABLES_MAX,
} from "../../src/libraries/postgres/capture/capture-options.ts";
import { isHealthy, reportIn } from "../../src/libraries/postgres/capture/capture-report.ts";
import { fingerprinted } from "../../src/libraries/postgres/capture/fingerprints.ts";
import { table } from "../../src/libraries/postgres/index.ts";

const SAMPLE = readFileSync(
  new URL("../fixtures/capture/note-1.txt", import.meta.url),
  "utf8",
).trim();
const DATABASE = "7594012345678901234/shop";
const orders = table("orders", { id: z.string() });
const read = noteReader(
  captureSettingsOf({ name: "shop", database: "url", tables: [orders] }),
  DATABASE,
);

test("the sample of a note is read, and written again as it is", () => {
  const note = read(SAMPLE, 0)!;
  assert.partialDeepStrictEqual(note, {
    publication: "16412",
    lsn: 0x1_00a2_b3c8n,
    last: { lsn: 0x1_00a2_b398n, time: 852_470_000_123_456, changes: 2 },
    tables: { Qm3xT0aZ1c: { done: true }, b7Kp2LwE9s: { first: true, after: ["17", "a"] } },
  });
  assert.equal(noteText(note, reportIn(SAMPLE)!), SAMPLE);
});

test("a fingerprint stays the same, because another one would repair every table", () => {
  const column = { name: "id", number: 1, type: { id: "20", arrays: 0, labels: null } };
  const parts = [
    { file: "16390", attachment: null, logsKey: true },
    { file: "16391", attachment: "731", logsKey: true },
  ];
  const facts = { id: "16384", membership: "16413/740", key: ["id"], parts, columns: [column] };
  const ranges = [0, 1].map((partition) => ({
    topic: "orders",
    partition,
    earliest: 0,
    latest: 9,
  }));
  const { fingerprint } = fingerprinted(orders, facts as never, "5Fp1Zk0cRzK3n0GQ1kq8Vw", ranges);
  assert.equal(fingerprint, "xgKsOZZyuG");
});

test("the offsets of a consumer and the note of a newer version are refused", () => {
  assert.equal(read("", 0), undefined);
  for (const [text, offset] of [
    ["", 5],
    [SAMPLE.replace(" 1 ", " 2 "), 0],
    ["moldau-outbox 1 a 1 shop", 0],
  ] as const) {
    assert.throws(() => read(text, offset), { code: "CAPTURE_REFUSED" });
    assert.equal(reportIn(text), undefined);
  }
});

test("the largest note fits the brokers' limit, and keeps the state of each table", () => {
  const note = read(SAMPLE, 0)!;
  const report = reportIn(SAMPLE)!;
  for (const [count, error] of [
    [1, "e"],
    [TABLES_MAX, "e"],
    [TABLES_MAX, "\u0001😀".repeat(2_000)],
  ] as const) {
    const ids = Array.from({ length: count }, (_, at) => String(at).padStart(10, "0"));
    const tables = Object.fromEntries(
      ids.map((id) => [id, { first: true, after: ["ä".repeat(2_500)] }] as const),
    );
    const copy = { ...report.copy!, topic: "t".repeat(249) };
    const text = noteText({ ...note, tables }, { ...report, copy, error });
    assert.ok(Buffer.byteLength(text) <= 4_096);
    assert.deepEqual(
      Object.values(read(text, 0)!.tables),
      ids.map(() => ({ first: true })),
    );
    assert.ok(error.startsWith(reportIn(text)!.error!.slice(0, 10)));
  }
});

test("a capture is healthy only without an error, and for a minute after its last progress", () => {
  const report = { timeMs: 0, progressMs: 0, state: "streaming" } as const;
  assert.deepEqual(
    [
      isHealthy(report, 59_999),
      isHealthy(report, 60_000),
      isHealthy({ ...report, error: "e" }, 0),
      isHealthy({ ...report, state: "stopped" }, 0),
    ],
    [true, false, false, false],
  );
});
