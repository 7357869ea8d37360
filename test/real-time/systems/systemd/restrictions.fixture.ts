/** Checks that the unit's restrictions are in force, and that they allow all that a node uses. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { markedBlock } from "../../../../scripts/docs/marked-blocks.ts";
import { openFilesMax } from "../../../../src/common/platform/node/open-files.ts";
import { type Container, until } from "./container.fixture.ts";
import {
  editUnit,
  nodeLog,
  property,
  reset,
  restart,
  serveNames,
  untilLogged,
} from "./service.fixture.ts";
import { assertRenews, HOST, installKeystore } from "./tls.fixture.ts";

const OPEN_FILES = 100_000;
const FLAGS = "--console 8080 --schema-registry on --monitor 127.0.0.1:9404 --tier /srv/bucket";
/** The unit's restrictions cause these errors. */
const REFUSAL = /= -1 (ENOSYS|EPERM|EACCES|EROFS|EAFNOSUPPORT|EMFILE) /;
/** These lines of strace are from systemd, also while it prepares a process of a unit. */
const OF_SYSTEMD = /^\d+<(systemd|\(|\d+>)/;
const THREADS = ["network", "scan", "schema", "watchdog"];
const KCAT = "kcat -q -b 127.0.0.1:9092";

/** In a container, systemd silently leaves out the restrictions that it cannot set up. */
export async function assertRestricted(container: Container): Promise<void> {
  const pid = await property(container, "MainPID");
  assert.equal(await container.shell(`ps -o user= ${pid}`), "moldau");
  const status = await container.shell(`cat /proc/${pid}/status`);
  for (const line of [/^Seccomp:\s2/m, /^NoNewPrivs:\s1/m, /^CapBnd:\s0+$/m, /^Umask:\s0077/m])
    assert.match(status, line);
  const mounts = await container.shell(`cat /proc/${pid}/mounts`);
  for (const line of [
    / \/proc .*hidepid=invisible/,
    / \/dev tmpfs ro/,
    / \/sys\/fs\/cgroup \S+ ro/,
    / \/home tmpfs ro/,
  ])
    assert.match(mounts, line);
  const own = ["/var/lib/moldau", "/var/cache/moldau", "/run/moldau"];
  const folders = [...own, "/etc/moldau", "/usr", "/var/lib", "/tmp", "/var/tmp"].join(" ");
  const writable = await container.shell(
    `nsenter -m -t ${pid} find ${folders} -maxdepth 0 -writable`,
  );
  assert.deepEqual(writable.split("\n"), own);
}

export async function useCodeCache(container: Container): Promise<void> {
  const files = "find /var/cache/moldau/moldau-code-$(id -u moldau) -type f";
  const saved = await container.shell(`${files} -printf '%p %i %T@\n'`);
  assert.notEqual(saved, "");
  await restart(container);
  // A node saves its code again if it could not use the cache.
  assert.equal(await container.shell(`${files} -printf '%p %i %T@\n'`), saved);
}

export async function useReadOnlyBucket(container: Container): Promise<void> {
  await reset(container, markedBlock("systemd-settings"), "rsm.config.tier=/srv/archive");
  await container.shell("install -d -o moldau -g moldau /srv/archive");
  await restart(container);
  // A cluster without topics writes nothing to its bucket.
  await container.shell("moldau produce archived hello --create");
  await untilLogged(container, /EROFS.*ReadWritePaths|ReadWritePaths.*EROFS/);
  await editUnit(container, "[Service]\nReadWritePaths=/srv/archive");
  await restart(container);
  await container.shell("moldau backup now; moldau backup verify /srv/archive");
}

async function metric(container: Container, name: string): Promise<number> {
  const page = await container.shell("curl -fsS http://127.0.0.1:9404/metrics");
  return Number(new RegExp(`^${name}(?:{.*})? (.*)`, "m").exec(page)?.[1]);
}

async function assertPositive(container: Container, name: string): Promise<void> {
  await until(`${name} is positive`, async () => (await metric(container, name)) > 0);
}

const observed = (container: Container): Promise<string> =>
  container.shell("sort -u /run/moldau/observed");

async function useConsoleAndRegistry(container: Container): Promise<void> {
  const page = (): Promise<string> => container.shell("curl -fsS http://127.0.0.1:8080/");
  assert.match(await page(), /<script/);
  assert.match(await container.shell(markedBlock("first-schema")), /{"id":1,"total":"12.50"}/);
  const pid = await property(container, "MainPID");
  const child = await container.shell(`pgrep --parent ${pid}`);
  assert.equal(await container.shell(`cat /proc/${child}/oom_score_adj`), "1000");
  await container.shell(`kill -9 ${child}`);
  await until("the console is back", page);
  assert.equal(await property(container, "MainPID"), pid);
}

async function useCodecsAndSendfile(container: Container): Promise<void> {
  await container.shell("openssl rand -hex 1000000 | fold -w 500 | sed 's/.*/&&/' > records");
  for (const codec of ["none", "gzip", "snappy", "lz4", "zstd"]) {
    await container.shell(`
      moldau topic create ${codec} -p 1
      moldau produce ${codec} --compression ${codec} < records
      ${KCAT} -C -e -t ${codec} | cmp - records`);
  }
  await until("large compressed batches have started a thread", async () => {
    await container.shell(`cat records{,,,,,,,} | ${KCAT} -P -t gzip -z gzip -X linger.ms=500`);
    return (await observed(container)).includes("scan-thread");
  });
  await assertPositive(container, "moldau_fetch_sendfile_bytes_total");
  assert.match(await observed(container), /^WebAssembly: .*combine/m);
  assert.match(await observed(container), /^WebAssembly: .*decompress/m);
}

async function useTls(container: Container): Promise<void> {
  const client = `kcat -q -b ${HOST}:9094 -X security.protocol=ssl -X ssl.ca.location=/root/certificate.pem`;
  await assertRenews(container, `${HOST}:9094`, () => installKeystore(container));
  await container.shell(`${client} -C -e -t none | cmp - records`);
  await container.shell(`systemd-run --unit reader ${client} -C -t none -o end`);
  await assertPositive(container, "moldau_network_thread_connections");
  await container.shell("systemctl stop reader");
}

async function useBucket(container: Container): Promise<void> {
  await container.shell(`
    moldau topic create tiered -p 1 -c segment.bytes=1048576 -c local.retention.bytes=1
    ${KCAT} -P -t tiered < records`);
  const first = container.at(`/var/lib/moldau/data/tiered-0/${"0".repeat(20)}.log`);
  await until("the first segment is only in the bucket", () => !fs.existsSync(first));
  await container.shell(`
    ${KCAT} -C -e -t tiered | cmp - records
    moldau backup now
    moldau backup verify /srv/bucket --read-data 100%`);
}

async function useManyFiles(container: Container): Promise<void> {
  assert.equal(await property(container, "LimitNOFILE"), String(OPEN_FILES));
  // A container cannot exceed the limit of the process that starts it.
  assert.equal(await metric(container, "process_max_fds"), Math.min(OPEN_FILES, openFilesMax()));
  await container.shell(
    "systemd-run --unit connections -p LimitNOFILE=4096 bash -ec 'for i in {1..2000}; do exec {fd}<>/dev/tcp/127.0.0.1/9092; done; exec sleep infinity'",
  );
  await until(
    "the node has 2,000 open files",
    async () => (await metric(container, "process_open_fds")) > 2000,
  );
  await container.shell("systemctl stop connections");
}

async function configure(container: Container): Promise<void> {
  await reset(
    container,
    `listeners=PLAINTEXT://127.0.0.1:9092,SSL://${HOST}:9094`,
    "log.dirs=/var/lib/moldau/data",
    "ssl.keystore.location=/etc/moldau/broker.pem",
    "num.network.threads=3",
    "log.initial.task.delay.ms=0",
    "log.retention.check.interval.ms=500",
    "remote.log.manager.task.interval.ms=500",
  );
  await installKeystore(container);
  await container.shell("install -d -o moldau -g moldau /srv/bucket");
  container.write("/etc/moldau/environment", "NODE_OPTIONS=--require=/usr/local/lib/observer.cjs");
  const unit = await container.shell("cat deploy/systemd/moldau.service");
  await editUnit(container, unit.replace("--ready-file", `${FLAGS} $&`), "--full");
  await editUnit(container, "[Service]\nReadWritePaths=/srv/bucket");
}

/** strace records the failed system calls from start to stop, because Node and the C library hide many of them. */
export async function useEverything(container: Container): Promise<void> {
  await using _dns = await serveNames(container, { [HOST]: "127.0.1.1" });
  await configure(container);
  await container.shell(
    "systemd-run --unit trace strace -I 1 -qq -f -Y --failed-only -o /root/trace -p 1",
  );
  await until("strace is attached", () =>
    container.shell("grep -E 'TracerPid:.[1-9]' /proc/1/status"),
  );
  await restart(container);
  await assertRestricted(container);
  for (const use of [useConsoleAndRegistry, useCodecsAndSendfile, useTls, useBucket, useManyFiles])
    await use(container);
  const started = await observed(container);
  for (const name of THREADS) assert.match(started, new RegExp(`^${name}-thread`, "m"));
  assert.doesNotMatch(started, /^failed/m);
  assert.doesNotMatch(await nodeLog(container), /MoldauWarning/);
  await container.shell("systemctl stop moldau; systemctl stop trace");
  assert.equal(await property(container, "Result"), "success");
  const calls = fs.readFileSync(container.at("/root/trace"), "utf8").split("\n");
  const refused = calls.filter((call) => REFUSAL.test(call) && !OF_SYSTEMD.test(call));
  // RestrictNamespaces cannot filter the arguments of clone3, so it makes the C library use clone.
  const isClone3 = (call: string): boolean => call.includes("> clone3(");
  assert.ok(refused.some(isClone3), "the trace must show the node's calls");
  assert.deepEqual(
    refused.filter((call) => !isClone3(call)),
    [],
  );
}
