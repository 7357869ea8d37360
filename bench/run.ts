/** `npm run bench`: chooses one of the benchmarks that `bench/README.md` describes. */
import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { root } from "../test/interop/cache.ts";

/** Builds the command line as users get it, unless `MOLDAU_BIN` names another one. */
function buildMoldau(): void {
  if (process.env.MOLDAU_BIN !== undefined) return;
  execFileSync(process.execPath, [join(root, "scripts", "build", "build.ts")], { stdio: "ignore" });
  process.env.MOLDAU_BIN = join(root, "dist", "cli", "bin.js");
}

/** Makes only the bundle of the command line, which takes a second. The brokers need nothing else of the package. */
async function bundleBroker(): Promise<void> {
  if (process.env.MOLDAU_BIN !== undefined) return;
  const folder = join(root, ".cache", "bench-cli");
  const { bundleCommandLine } = await import("../scripts/build/bundle.ts");
  rmSync(folder, { recursive: true, force: true });
  await bundleCommandLine({ folder, isMinified: true });
  process.env.MOLDAU_BIN = join(folder, "bin.js");
}

// Both products make the same promise. Kafka's default, as a set value, keeps Moldau from syncing partitions with one replica.
process.env.KAFKA_LOG_FLUSH_INTERVAL_MESSAGES ??= "9223372036854775807";

if (process.argv[2] === "client") {
  const { compareClients } = await import("./client/compare.ts");
  await compareClients(process.argv.slice(3));
} else if (process.argv[2] === "retries") {
  await bundleBroker();
  const { measureRetries } = await import("./client/retries.ts");
  await measureRetries(process.argv.slice(3));
} else if (process.argv[2] === "waiting-keys") {
  await bundleBroker();
  const { measureWaitingKeys } = await import("./client/waiting-keys.ts");
  await measureWaitingKeys(process.argv.slice(3));
} else if (process.argv[2] === "idle-consumers") {
  await bundleBroker();
  const { measureIdleConsumers } = await import("./client/idle-consumers.ts");
  await measureIdleConsumers(process.argv.slice(3));
} else if (process.argv[2] === "pauses" && process.argv[3] === "transactions") {
  await bundleBroker();
  const { measureTransactions } = await import("./pauses/transactions.ts");
  await measureTransactions(process.argv.slice(4));
} else if (process.argv[2] === "pauses" && process.argv[3] === "idle") {
  await bundleBroker();
  const { measureIdleWorkers } = await import("./pauses/idle-workers.ts");
  await measureIdleWorkers(process.argv.slice(4));
} else if (process.argv[2] === "pauses") {
  await bundleBroker();
  const { measurePauses } = await import("./pauses/run.ts");
  await measurePauses(process.argv.slice(3));
} else if (process.argv[2] === "outbox") {
  await bundleBroker();
  const { compareOutbox } = await import("./outbox/compare.ts");
  await compareOutbox(process.argv.slice(3));
} else if (process.argv[2] === "outbox-worker") {
  await bundleBroker();
  const { compareOutboxWorker } = await import("./outbox/worker.ts");
  await compareOutboxWorker(process.argv.slice(3));
} else if (process.argv[2] === "commands") {
  await bundleBroker();
  const { measureCommands } = await import("./commands.ts");
  await measureCommands(process.argv.slice(3));
} else if (process.argv[2] === "capture") {
  buildMoldau();
  const { compareCapture } = await import("./capture/compare.ts");
  await compareCapture(process.argv.slice(3));
} else if (process.argv[2] === "jobs") {
  await bundleBroker();
  const { compareJobs } = await import("./jobs/compare.ts");
  await compareJobs(process.argv.slice(3));
} else if (process.argv[2] === "live") {
  if (process.argv.includes("--sources")) await bundleBroker();
  else buildMoldau();
  const { measureLive } = await import("./live/run.ts");
  await measureLive(process.argv.slice(3));
} else if (process.argv[2] === "kafkajs") {
  await bundleBroker();
  const { compareWithKafkajs } = await import("./kafkajs/compare.ts");
  await compareWithKafkajs(process.argv.slice(3));
} else if (process.argv[2] === "codecs") {
  const { measureCodecs } = await import("./codecs/compare.ts");
  await measureCodecs(process.argv.slice(3));
} else if (process.argv[2] === "registry") {
  await bundleBroker();
  const { compareWithRegistry } = await import("./codecs/registry.ts");
  await compareWithRegistry(process.argv.slice(3));
} else if (process.argv[2] === "console") {
  const { measureConsole } = await import("./console/run.ts");
  await measureConsole(process.argv.slice(3));
} else if (process.argv[2] === "stream-store") {
  const { measureStreamStore } = await import("./stream-store.ts");
  await measureStreamStore(process.argv.slice(3));
} else if (process.argv[2] === "compaction") {
  await bundleBroker();
  const { measureCompaction } = await import("./compaction/run.ts");
  await measureCompaction(process.argv.slice(3));
} else if (process.argv[2] === "slow-disk") {
  buildMoldau();
  const { measureSlowDisk } = await import("./slow-disk/run.ts");
  await measureSlowDisk(process.argv.slice(3));
} else if (process.argv[2] === "sizing") {
  buildMoldau();
  const { measureSizing } = await import("./sizing/run.ts");
  await measureSizing(process.argv.slice(3));
} else if (process.argv[2] === "streams" && process.argv[3] === "growth") {
  const { measureGrowth } = await import("./streams/growth.ts");
  await measureGrowth(process.argv.slice(4));
} else if (process.argv[2] === "streams" && process.argv[3] === "restore") {
  buildMoldau();
  const { compareRestores } = await import("./streams/restore/compare.ts");
  await compareRestores(process.argv.slice(4));
} else if (process.argv[2] === "streams" && process.argv[3] === "deployment") {
  buildMoldau();
  const { measureDeployment } = await import("./streams/deployment.ts");
  await measureDeployment(process.argv.slice(4));
} else if (process.argv[2] === "streams") {
  buildMoldau();
  const { compareStreams } = await import("./streams/compare.ts");
  await compareStreams(process.argv.slice(3));
} else if (process.argv[2] === "tiering") {
  buildMoldau();
  const { measureTiering } = await import("./tiering/run.ts");
  await measureTiering(process.argv.slice(3));
} else if (process.argv[2] === "restore") {
  buildMoldau();
  const { measureRestore } = await import("./restore.ts");
  await measureRestore(process.argv.slice(3));
} else if (process.argv[2] === "verify") {
  buildMoldau();
  const { measureVerification } = await import("./verify.ts");
  await measureVerification();
} else if (process.argv[2] === "scrub") {
  await bundleBroker();
  const { measureScrubbing } = await import("./scrub.ts");
  await measureScrubbing(process.argv.slice(3));
} else if (process.argv[2] === "coordinator") {
  await bundleBroker();
  const { measureCoordinator } = await import("./coordinator.ts");
  await measureCoordinator(process.argv.slice(3));
} else if (process.argv[2] === "starts") {
  const { measureStarts } = await import("./starts.ts");
  await measureStarts(process.argv.slice(3));
} else {
  await bundleBroker();
  await (await import("./broker/network.ts")).enterOwnNetwork();
  const { compareBrokers } = await import("./broker/compare.ts");
  const { chooseSuite } = await import("./broker/suites.ts");
  await compareBrokers(...chooseSuite(process.argv.slice(2)));
}
