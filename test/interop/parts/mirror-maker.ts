import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { connect, type Kafka } from "../../../src/libraries/client/index.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import type { SecuredTarget } from "../../client/secured-target.fixture.ts";
import { untilStarted } from "../broker.ts";
import { here, jarsOf } from "../cache.ts";
import { startConnectProgram, writeDocumentedSettings } from "../connect-programs.ts";
import { writeMoldauCommand } from "../moldau.ts";
import type { Context } from "../part.ts";
import { run, type Running } from "../processes.ts";
import { startSecuredKafka } from "../secured-kafka.ts";

const TOPIC = "orders";
const PARTITIONS = [0, 1, 2];
const COPY_MS_MAX = 300_000;
const COPIED_SETTINGS = { "retention.ms": "31536000000", "max.message.bytes": "5000000" };
/** The group `billing` has not processed this many records of each partition. */
const LAG = 200;

/** The two clusters, and a shell for the commands of the manual. `$OLD_ADMIN` is a listener of the source without logins. */
interface Move {
  readonly source: Kafka;
  readonly target: Kafka;
  readonly shell: (script: string) => Promise<string>;
}

/** A record's offset, and everything else about it as a string. */
interface Entry {
  readonly offset: number;
  readonly content: string;
}

/** Transactions leave gaps in the offsets, so that those of the copy differ. */
async function writeOrders(kafka: Kafka, round: string): Promise<void> {
  const orders = (kind: string) =>
    Array.from({ length: 1500 }, (_, index) => ({
      partition: index % PARTITIONS.length,
      key: index % 7 === 0 ? null : `customer-${index % 50}`,
      value: index % 11 === 0 ? null : `${round} ${kind} ${index}`,
      headers: { id: `${round} ${kind} ${index}` },
    }));
  await kafka.transaction("shop", async (writer) => {
    await writer.sendAll(TOPIC, orders("committed"));
  });
  const aborted = kafka.transaction("shop", async (writer) => {
    await writer.sendAll(TOPIC, orders("aborted"));
    throw new Error("cancelled by the customer");
  });
  await assert.rejects(aborted, /cancelled by the customer/);
  await kafka.producer().sendAll(TOPIC, orders("plain"));
}

/** The committed records of each partition; with a group, those after its offsets. */
async function readOrders(kafka: Kafka, group?: string): Promise<Entry[][]> {
  const partitions = PARTITIONS.map((): Entry[] => []);
  // A group without an offset gets no record, so that a missing offset is noticed.
  const start =
    group === undefined ? { from: "earliest" as const } : { group, from: "latest" as const };
  for await (const record of kafka.consume(TOPIC, { ...start, until: "end" })) {
    const { offset, timestamp, key, value, headers } = record;
    const content = JSON.stringify([timestamp, key, value, headers]);
    partitions[record.partition]!.push({ offset, content });
  }
  return partitions;
}

const contentsOf = (partitions: readonly Entry[][]): string[][] =>
  partitions.map((entries) => entries.map(({ content }) => content));

/** Commits the offset of the record that lies `lag` before the end of each partition. */
async function commitAtSource({ source, shell }: Move, group: string, lag: number): Promise<void> {
  const positions = (await readOrders(source)).map(
    (entries, partition) => `${TOPIC}:${partition}=${entries.at(-1 - lag)!.offset + 1}`,
  );
  await shell(`moldau group seek ${group} ${positions.join(" ")} --yes -b "$OLD_ADMIN"`);
}

async function prepareSource(move: Move): Promise<void> {
  const { source, shell } = move;
  const config = { ...COPIED_SETTINGS, "message.timestamp.type": "LogAppendTime" };
  await source.admin.createTopic({ name: TOPIC, partitions: PARTITIONS.length, config });
  await source.admin.alterUserScramCredentials([
    { user: "mirror", mechanism: "SCRAM-SHA-512", iterations: 4096, password: "secret" },
  ]);
  await shell(`
    moldau acl create mirror read,describe-configs topic:${TOPIC} -b "$OLD_ADMIN"
    moldau acl create mirror describe group:billing group:shipping -b "$OLD_ADMIN"`);
  const large = { partition: 0, value: "x".repeat(2_000_000) };
  await source.producer({ requestBytesMax: 5_000_000 }).send(TOPIC, large);
  await writeOrders(source, "before");
  for (const group of ["billing", "shipping"]) await commitAtSource(move, group, LAG);
}

/** Steps 1 to 5 of the manual, after the applications have worked during the copy. */
async function switchOver(move: Move, mirror: Running): Promise<void> {
  const { source, target, shell } = move;
  const exists = async () => (await target.admin.listTopics()).some(({ name }) => name === TOPIC);
  await untilStarted(mirror, exists, COPY_MS_MAX);
  const waiting = { everyMs: 1000, withinMs: COPY_MS_MAX };
  const isCopied = async () => (await shell(markedBlock("mirror-compare"))) === "";
  await eventually(nodeClock, "the older records are copied", isCopied, waiting);

  process.kill(mirror.pid, "SIGSTOP");
  try {
    await writeOrders(source, "during");
    assert.equal(await isCopied(), false, "the comparison must notice an incomplete copy");
  } finally {
    process.kill(mirror.pid, "SIGCONT");
  }
  await commitAtSource(move, "billing", LAG);
  await commitAtSource(move, "shipping", 0);
  await eventually(nodeClock, "all records are copied", isCopied, waiting);

  const copies = await readOrders(target);
  const hasFollowed = async (): Promise<boolean> => {
    const offsets = await target.admin.groupOffsets("billing");
    return copies.every((entries, index) =>
      offsets.some(({ partition, offset }) => partition === index && offset > entries.length / 4),
    );
  };
  await eventually(nodeClock, "the offsets of billing are translated", hasFollowed, waiting);
  await mirror.stop("SIGTERM", 30_000);
  await shell(markedBlock("mirror-reset"));
}

async function compareRecords({ source, target }: Move): Promise<void> {
  const [originals, copies] = [await readOrders(source), await readOrders(target)];
  assert.deepEqual(
    originals.map(({ length }) => length),
    [2001, 2000, 2000],
  );
  assert.deepEqual(contentsOf(copies), contentsOf(originals));
  for (const [partition, entries] of copies.entries()) {
    assert.equal(entries.at(-1)!.offset, entries.length - 1, "the copy must have no gaps");
    assert.notEqual(entries.at(-1)!.offset, originals[partition]!.at(-1)!.offset);
  }
}

async function compareSettings({ source, target }: Move): Promise<void> {
  const settings = await target.admin.describeConfigs({ type: "topic", name: TOPIC });
  const expected = { ...COPIED_SETTINGS, "message.timestamp.type": "CreateTime" };
  assert.partialDeepStrictEqual(
    Object.fromEntries(settings.map(({ name, value }) => [name, value])),
    expected,
  );
  const topics = (await source.admin.listTopics()).map(({ name }) => name);
  assert.deepEqual(topics, [TOPIC], "MirrorMaker must create no topic in the source");
}

/** Step 6 of the manual. */
async function resumeGroups({ target }: Move): Promise<void> {
  const added = PARTITIONS.map((partition) => ({ partition, value: "after the switch" }));
  await target.producer().sendAll(TOPIC, added);
  const all = await readOrders(target);
  assert.deepEqual(
    await readOrders(target, "shipping"),
    all.map((entries) => entries.slice(-1)),
  );
  const repeated = (await readOrders(target, "billing")).map((entries, partition) => {
    assert.ok(entries.length >= LAG + 1, "the group must skip no record");
    assert.deepEqual(entries, all[partition]!.slice(-entries.length));
    return entries.length - LAG - 1;
  });
  console.log(
    `# with a lag of ${LAG} in each partition, the group repeated ${repeated.join(", ")} records`,
  );
}

/** MirrorMaker has stopped, so the comparison of step 3 must not pass after the source has got more records. */
async function noticeHiddenRecords({ source, shell }: Move): Promise<void> {
  const compare = () => shell(markedBlock("mirror-compare"));
  assert.equal(await compare(), "");
  await using producer = source.transactionalProducer("shop", { transactionTimeoutMs: 10_000 });
  const open = await producer.begin();
  const aborted = Array.from({ length: 120 }, () => ({ partition: 0, value: "aborted" }));
  await open.sendAll(TOPIC, [{ partition: 0, value: "open" }]);
  await source.producer().sendAll(TOPIC, [{ partition: 0, value: "not copied" }]);
  await open.sendAll(TOPIC, aborted);
  // The comparison waits until the broker has aborted the transaction.
  assert.match(await compare(), /^0 .* not copied\n$/);
}

function createShell(
  cwd: string,
  addresses: Readonly<Record<"source" | "target", string>>,
): Move["shell"] {
  const PATH = [writeMoldauCommand(cwd), process.env.PATH].join(delimiter);
  const env = { PATH, XDG_CONFIG_HOME: cwd, OLD_ADMIN: addresses.source };
  return async (shown) => {
    const script = shown.replaceAll("localhost:9092", addresses.target);
    const { code, stdout, stderr } = await run("bash", ["-eo", "pipefail", "-c", script], {
      cwd,
      env,
    });
    assert.equal(code, 0, stderr);
    return stdout;
  };
}

/** Follows `docs/start/moving-from-managed-kafka.md`, with an Apache Kafka that requires TLS and SCRAM as the source. */
export async function testMirrorMaker(context: Context): Promise<void> {
  const { report, scratch, product } = context;
  const classPath = await jarsOf("mirror", join(here, "java", "mirror", "pom.xml"));
  await using cleanup = new AsyncDisposableStack();
  const old = await startSecuredKafka(scratch);
  cleanup.defer(() => old.broker.kill());
  const dataDir = join(scratch, "target");
  const broker = await context.start(product, { dataDir, logPath: `${dataDir}.log` });
  cleanup.defer(() => broker.kill());
  const { ca, bootstrap } = JSON.parse(readFileSync(old.targetFile, "utf8")) as SecuredTarget;
  writeFileSync(join(scratch, "ca.pem"), ca);
  const move: Move = {
    source: cleanup.use(await connect(bootstrap.plaintext)),
    target: cleanup.use(await connect(broker.bootstrap)),
    shell: createShell(scratch, { source: bootstrap.plaintext, target: broker.bootstrap }),
  };
  await prepareSource(move);
  const settings = writeDocumentedSettings(scratch, "mm2", {
    "kafka.example.com:9096": bootstrap.saslTls,
    "localhost:9092": broker.bootstrap,
  });
  const mirror = startConnectProgram("mirror.MirrorMaker", [settings], { classPath, cwd: scratch });
  cleanup.defer(async () => {
    await mirror.stop("SIGKILL");
  });
  const test = (name: string, body: (move: Move) => Promise<void>) =>
    report.test("connect", `MirrorMaker: ${name}`, () => body(move));
  if (!(await test("the steps of the manual complete the move", () => switchOver(move, mirror))))
    return;
  await test("each committed record keeps its partition, order and content", compareRecords);
  await test("settings of the topic are copied, and the source gets no new topic", compareSettings);
  await test("a group with lag skips no record, and one without repeats none", resumeGroups);
  await test("open and aborted transactions hide no missing record", noticeHiddenRecords);
}
