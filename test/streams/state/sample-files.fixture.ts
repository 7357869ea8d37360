/** Packs, unpacks and opens the files of a broker and a stream program. */
import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { brotliCompressSync, brotliDecompressSync } from "node:zlib";
import { runningNodeOf } from "../../../src/testing/test-broker.ts";
import { testBroker, type TestBroker, type TestBrokerOptions } from "../../../src/testing/index.ts";

export const START_MS = 1_800_000_000_000;
/** Files that the broker or the instance makes again. */
const MADE_AGAIN = /^instance\.|^\.space-reserve$/;

/** A file in hex. If it ends with zeros, as a preallocated index of 10 MB does, its size may stand for them. */
type PackedFile = string | readonly [start: string, sizeBytes: number];

export function openBroker(
  folder: string,
  startMs: number,
  options: TestBrokerOptions = {},
): Promise<TestBroker> {
  return testBroker({
    clock: "virtual",
    seed: 1,
    clusterId: "c2FtcGxlLW9mLXN0cmVhbQ",
    startMs,
    settings: {
      "offsets.topic.num.partitions": 1,
      "transaction.state.log.num.partitions": 1,
      "log.retention.ms": -1,
    },
    disk: "directory",
    path: join(folder, "broker"),
    ...options,
  });
}

/** Scrubs the files of a broker, which must not have reported any damage since its start. Some samples were packed without indexes. */
export async function assertNoAlarm(broker: TestBroker, { hasIndexes = true } = {}): Promise<void> {
  const { logManager } = runningNodeOf(broker)!.broker;
  await logManager.scrubber.scrubNow();
  const lines = broker.log.filter(
    (line) => hasIndexes || !/index was damaged or missing/.test(line),
  );
  assert.doesNotMatch(lines.join("\n"), /damaged/);
  assert.equal(logManager.damageEvents.found, 0);
}

/** Writes those files of a sample into a folder whose paths match. */
export function unpack(sample: string, folder: string, paths: RegExp): void {
  const files: Record<string, PackedFile> = JSON.parse(
    brotliDecompressSync(readFileSync(join(sample, "files.json.br"))).toString(),
  );
  for (const [path, content] of Object.entries(files).filter(([name]) => paths.test(name))) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    const [start, sizeBytes] = typeof content === "string" ? [content] : content;
    writeFileSync(join(folder, path), start, "hex");
    if (sizeBytes !== undefined) truncateSync(join(folder, path), sizeBytes);
  }
}

function packFile(bytes: Buffer): PackedFile {
  let end = bytes.length;
  while (end > 0 && bytes[end - 1] === 0) end--;
  const start = bytes.toString("hex", 0, end);
  return end === bytes.length ? start : [start, bytes.length];
}

/** Stores the files of a folder as a new sample. */
export function pack(folder: string, sample: string): void {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !MADE_AGAIN.test(entry.name))
    .map(({ parentPath, name }) => join(parentPath, name))
    .map((path) => [relative(folder, path), packFile(readFileSync(path))]);
  mkdirSync(sample);
  writeFileSync(
    join(sample, "files.json.br"),
    brotliCompressSync(JSON.stringify(Object.fromEntries(files))),
  );
}
