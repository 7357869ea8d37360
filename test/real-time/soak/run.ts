/** `npm run fuzz -- soak-cluster [--minutes N]`, which `test/ageing/README.md` describes. Like the benchmarks, it needs Linux. */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { openDescriptors, residentMegabytes } from "../../../bench/processes.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";
import { createJob, deleteJob, prepareForJobs, RESIDENT, runJob } from "../../ageing/job.ts";
import { startCluster, type SoakCluster } from "./cluster.ts";
import { Ledger } from "./ledger.ts";
import { Windows } from "./windows.ts";

const MINUTE_MS = 60_000;
/** In a shorter run no record has left the disks. */
const MINUTES_MIN = 2;
const SAMPLE_MS = 5000;
const JOBS_AT_ONCE = 3;
const JOB_MS_MAX = 3 * MINUTE_MS;
/** Brokers learn of new users and ACLs shortly after the controller has answered. */
const PROPAGATION_MS = 2000;

const { values } = parseArgs({ options: { minutes: { type: "string", default: "120" } } });
const minutes = Number(values.minutes);
if (!Number.isFinite(minutes) || minutes < MINUTES_MIN) {
  console.error(`--minutes must be a number of at least ${MINUTES_MIN}`);
  process.exit(2);
}
let jobCount = 0;

async function runJobs(cluster: SoakCluster, { admin }: Kafka, windows: Windows): Promise<void> {
  while (!windows.isOver) {
    const name = `job-${++jobCount}-x`;
    const limit = nodeClock.setTimer(JOB_MS_MAX, () => assert.fail(`${name} hangs`));
    await createJob(admin, name);
    await sleep(nodeClock, PROPAGATION_MS);
    const startMs = performance.now();
    const kafka = await cluster.connect(name);
    windows.add("latency of a login, ms", performance.now() - startMs);
    await runJob(kafka, name);
    await kafka.close();
    await deleteJob(admin, name);
    limit.cancel();
  }
}

async function sample(cluster: SoakCluster, windows: Windows): Promise<void> {
  const pids = new Map(
    cluster.brokers.map((broker, index) => [`node ${index + 1}`, broker.process.pid]),
  );
  pids.set("the clients", process.pid);
  for (let minute = 1; !windows.isOver; await sleep(nodeClock, SAMPLE_MS)) {
    const uploads = await cluster.sumOf("moldau_tiering_copied_segments_total");
    const figures = Array.from(pids, ([name, pid]) => {
      const [megabytes, descriptors] = [residentMegabytes(pid), openDescriptors(pid)];
      windows.add(`resident memory of ${name}, MB`, megabytes);
      windows.add(`descriptors of ${name}`, descriptors);
      return `${name} ${megabytes.toFixed(0)} MB, ${descriptors} descriptors`;
    });
    if (windows.elapsedMs >= minute * MINUTE_MS)
      console.log(
        `minute ${minute++}: ${jobCount} jobs; ${uploads} uploads; ${figures.join("; ")}`,
      );
  }
}

async function soak(folder: string): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const cluster = await startCluster(folder, stack);
  const operator = await cluster.connect();
  await prepareForJobs(operator.admin);
  await operator.close();
  await sleep(nodeClock, PROPAGATION_MS);
  const resident = await cluster.connect(RESIDENT);
  const ledger = new Ledger(resident);
  const windows = new Windows(minutes * MINUTE_MS);
  const jobs = Array.from({ length: JOBS_AT_ONCE }, () => runJobs(cluster, resident, windows));
  try {
    await Promise.all([ledger.run(windows), sample(cluster, windows), ...jobs]);
  } finally {
    console.log(windows.table());
  }
  await ledger.checkFromStart();
  await resident.close();
  const downloaded = await cluster.sumOf("moldau_tiering_downloaded_bytes_total");
  assert.ok(downloaded > 0, "some records must have come from the bucket");
  console.log(
    `ok: ${jobCount} jobs, and ${ledger.records} records read twice; ${(downloaded / 1e6).toFixed(0)} MB came from the bucket`,
  );
}

const scratch = mkdtempSync(join(tmpdir(), "moldau-soak-"));
console.log(`The data and logs are in ${scratch}, and stay there after a failure.`);
await soak(scratch);
rmSync(scratch, { recursive: true, force: true });
