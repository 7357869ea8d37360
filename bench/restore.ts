/** Restores a cluster with 1,000 and with 10,000 tiered segments from a folder, and then its topic. */
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseArgs } from "node:util";
import { withBackup } from "../test/backup/points/backed-up-cluster.fixture.ts";
import { scratchFolder } from "../test/cli/moldau.fixture.ts";
import { moldau, startBroker } from "../test/real-time/cli/process.fixture.ts";
import { BUCKET, RECORDS_PER_SEGMENT } from "../test/tiering/tiered-cluster.fixture.ts";
import { printConditions, printTable, valueText } from "./report.ts";

const SEGMENTS = [1000, 10_000];
const SEGMENTS_PER_ROUND = 20;
/** A topic restore syncs three files for each segment, which takes minutes on a slow disk. */
const COMMAND_TIMEOUT_MS = 3_600_000;

/** A simulated broker writes the bucket, because a real one would spend minutes on syncs. */
function writeBucket(tier: string, segments: number): Promise<void> {
  const options = {
    configs: { "retention.ms": -1, "segment.index.bytes": 1024 },
    set: ["rsm.config.backup.interval.ms=3600000"],
  };
  return withBackup(options, async (tiered) => {
    for (let written = 0; written < segments; written += SEGMENTS_PER_ROUND) {
      await tiered.writeSegments(SEGMENTS_PER_ROUND);
      await tiered.offloaded();
    }
    await tiered.stop();
    for (const [url, { bytes }] of tiered.bucket.objects) {
      const path = join(tier, url.slice(BUCKET.length));
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, bytes);
    }
  });
}

async function measure(folder: string, segments: number): Promise<string[]> {
  const tier = join(folder, "bucket");
  await writeBucket(tier, segments);
  const startMs = performance.now();
  const restored = await moldau(["restore", tier], { cwd: folder, timeoutMs: COMMAND_TIMEOUT_MS });
  assert.equal(restored.code, 0, restored.stderr);
  const restoreMs = performance.now() - startMs;
  await using broker = await startBroker(["start", "--port=0", "--console=off", "--tier", tier], {
    folder,
  });
  const last = segments * RECORDS_PER_SEGMENT - 1;
  const run = async (line: string): Promise<string> => {
    const args = [...line.split(" "), "-b", broker.ready.bootstrap];
    const { code, stdout, stderr } = await moldau(args, { timeoutMs: COMMAND_TIMEOUT_MS });
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const readLast = async (topic: string): Promise<void> =>
    assert.equal(Number(await run(`consume ${topic} --from=${last} -n 1 -o raw`)), last);
  await readLast("orders");
  const readMs = performance.now() - startMs;
  await run("backup now");
  const topicStartMs = performance.now();
  await run("topic restore orders --as copy --yes");
  const topicMs = performance.now() - topicStartMs;
  await readLast("copy");
  return [segments, restoreMs, readMs, topicMs].map((value) => valueText(value));
}

export async function measureRestore(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: { segments: { type: "string" } },
  });
  printConditions("");
  const table = [
    ["segments", "restore, ms", "with start and first tiered read, ms", "`topic restore`, ms"],
  ];
  for (const segments of values.segments?.split(",").map(Number) ?? SEGMENTS) {
    const scratch = scratchFolder();
    table.push(await measure(scratch.path, segments).finally(() => scratch.remove()));
    console.log(`# ${table.at(-1)!.join(" | ")}`);
  }
  printTable(table);
}
