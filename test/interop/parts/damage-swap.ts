/** A program that knows nothing of the inventory uses a data directory between two runs of Moldau. */
import assert from "node:assert/strict";
import { cpSync, existsSync, readdirSync, rmSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { connect } from "../../../src/libraries/client/connect.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import {
  asideFolderName,
  SegmentSuffix,
  STRAY_FOLDER_SUFFIX,
} from "../../../src/server/storage/file-names.ts";
import { damageReports, scrub } from "../../chaos/operating.ts";
import { readAll } from "../../chaos/round-data.ts";
import { reservePorts } from "../../real-time/ports.fixture.ts";
import type { Broker, BrokerOptions } from "../broker.ts";
import { startKafkaForTest } from "../kafka.ts";
import { moldauBin, startMoldau, type MoldauOptions } from "../moldau.ts";
import type { PartContext } from "../part.ts";
import { run } from "../processes.ts";

/** {@link fill} writes five such segments. */
export const SMALL_SEGMENTS = { "internal.segment.bytes": "4096" };
const RECORDS_PER_SEGMENT = 7;
const RECORDS = 5 * RECORDS_PER_SEGMENT;
const VALUE_BYTES = 500;
const MARKER = "moldau-damage";

const settings = {
  "broker.session.timeout.ms": "3000",
  "broker.heartbeat.interval.ms": "500",
  "log.initial.task.delay.ms": "0",
  "log.retention.check.interval.ms": "200",
  "log.cleaner.backoff.ms": "200",
};

type Start = (options: MoldauOptions) => Promise<Broker>;
type End = "stop" | "kill";

/** Writes records with three keys, each in a batch of its own. Returns their values. */
export async function fill(kafka: Kafka, topic: string, count = RECORDS): Promise<string[]> {
  const producer = kafka.producer();
  const values = Array.from({ length: count }, (_, i) => `${i}`.padEnd(VALUE_BYTES, "."));
  for (const [i, value] of values.entries()) await producer.send(topic, { key: `${i % 3}`, value });
  return values;
}

export function segmentsIn(folder: string): string[] {
  const names = readdirSync(folder).filter((file) => file.endsWith(SegmentSuffix.log));
  return names.sort().map((file) => join(folder, file));
}

class Directory {
  readonly #options: Omit<BrokerOptions, "logPath">;
  readonly other: Start;
  #starts = 0;

  constructor(options: Omit<BrokerOptions, "logPath">, other: Start) {
    this.#options = options;
    this.other = other;
  }

  pathOf(...names: string[]): string {
    return join(this.#options.dataDir, ...names);
  }

  async use<T>(
    start: Start,
    end: End,
    body: (kafka: Kafka, broker: Broker) => Promise<T>,
  ): Promise<T> {
    const logPath = `${this.#options.dataDir}.${++this.#starts}.log`;
    const broker = await start({ ...this.#options, logPath, args: ["--console", "0"] });
    try {
      await using kafka = await connect(broker.bootstrap);
      return await body(kafka, broker);
    } finally {
      await broker[end]();
    }
  }

  /** Moldau opens and scrubs the directory, and must report nothing. */
  useWithoutAlarm(end: End, body: (kafka: Kafka) => Promise<void>): Promise<void> {
    return this.use(startMoldau, end, async (kafka, broker) => {
      await scrub(broker.bootstrap, 1);
      assert.deepEqual(damageReports(broker.process.output()), []);
      await body(kafka);
      assert.deepEqual(damageReports(broker.process.output()), []);
    });
  }

  create(topics: readonly string[]): Promise<void> {
    return this.useWithoutAlarm("stop", async (kafka) => {
      for (const name of topics) {
        await kafka.admin.createTopic({ name, partitions: 1, configs: SMALL_SEGMENTS });
        await fill(kafka, name);
      }
    });
  }
}

/** The other program removes synced records in every legitimate way. */
async function removeInBetween(directory: Directory, end: End): Promise<void> {
  const [expired, compacted] = ["expired", "compacted"] as const;
  const [deleted, recreated] = ["deleted", "recreated"] as const;
  const read = (kafka: Kafka): Promise<unknown> =>
    Promise.all([expired, compacted, recreated].map((topic) => readAll(kafka, topic)));
  await directory.create([expired, compacted, deleted, recreated]);
  await directory.useWithoutAlarm(end, async (kafka) => {
    await fill(kafka, expired);
  });
  const served = await directory.use(directory.other, end, async (kafka) => {
    const { admin } = kafka;
    assert.equal((await readAll(kafka, expired)).length, 2 * RECORDS);
    await admin.alterConfigs({ type: "topic", name: expired }, { "retention.bytes": "1" });
    await admin.alterConfigs({ type: "topic", name: compacted }, { "cleanup.policy": "compact" });
    for (const topic of [deleted, recreated]) await admin.deleteTopic(topic);
    await eventually(nodeClock, "the records are removed", async () => {
      assert.equal(segmentsIn(directory.pathOf(`${expired}-0`)).length, 1);
      assert.ok(!existsSync(directory.pathOf(`${recreated}-0`)));
      // One record of each key is left, and the active segment.
      return (await readAll(kafka, compacted)).length <= 3 + RECORDS_PER_SEGMENT;
    });
    await admin.createTopic({ name: recreated, partitions: 1 });
    await fill(kafka, recreated, 2);
    return read(kafka);
  });
  // The second start compares the directory with the inventory that the first one has made.
  for (const nextEnd of [end, "stop"] as const) {
    await directory.useWithoutAlarm(nextEnd, async (kafka) => {
      assert.deepEqual(await read(kafka), served);
    });
  }
}

async function openAfterAcceptedLoss(directory: Directory): Promise<void> {
  const topic = "accepted";
  await directory.create([topic]);
  const segments = segmentsIn(directory.pathOf(`${topic}-0`));
  truncateSync(segments[1]!, statSync(segments[1]!).size >> 1);
  rmSync(segments.at(-1)!);
  const served = await directory.use(startMoldau, "kill", async (kafka, { bootstrap }) => {
    const args = ["topic", "accept-loss", topic, "--partition", "0", "--yes", "-b", bootstrap];
    const { code, stderr } = await run(process.execPath, [moldauBin(), ...args]);
    assert.equal(code, 0, stderr);
    return readAll(kafka, topic);
  });
  assert.equal(served.length, RECORDS - Math.ceil(1.5 * RECORDS_PER_SEGMENT));
  await directory.use(directory.other, "stop", async (kafka) => {
    const { offset } = await kafka.producer().send(topic, { key: "new", value: "new" });
    assert.equal(offset, RECORDS, "a lost offset must not be used again");
    served.push({ offset, key: "new", value: "new" });
    assert.deepEqual(await readAll(kafka, topic), served);
  });
  await directory.useWithoutAlarm("stop", async (kafka) => {
    assert.deepEqual(await readAll(kafka, topic), served);
  });
}

async function openWithMarker(directory: Directory): Promise<void> {
  await directory.create(["marked", "sound"]);
  const folder = directory.pathOf("marked-0");
  rmSync(segmentsIn(folder)[1]!);
  await directory.use(startMoldau, "stop", () =>
    eventually(nodeClock, "the marker exists", () => existsSync(join(folder, MARKER))),
  );
  // Only a node with other replicas sets segments aside by itself.
  const stray = asideFolderName("marked", 0, "5f3c".repeat(8), STRAY_FOLDER_SUFFIX);
  cpSync(folder, directory.pathOf(stray), { recursive: true });
  await directory.use(directory.other, "stop", async (kafka) => {
    assert.equal((await readAll(kafka, "sound")).length, RECORDS);
    assert.equal((await readAll(kafka, "marked")).length, RECORDS - RECORDS_PER_SEGMENT);
    await kafka.admin.deleteTopic("marked");
    await eventually(nodeClock, "the folder is gone", () => !existsSync(folder));
  });
  await directory.useWithoutAlarm("stop", async (kafka) => {
    assert.equal((await readAll(kafka, "sound")).length, RECORDS);
  });
}

const cases: readonly (readonly [what: string, body: (directory: Directory) => Promise<void>])[] = [
  ["removes records and topics, and stops: no alarm", (one) => removeInBetween(one, "stop")],
  ["removes records and topics, and is killed: no alarm", (one) => removeInBetween(one, "kill")],
  ["continues a partition after accept-loss", openAfterAcceptedLoss],
  ["opens a directory with a damage marker and a stray folder", openWithMarker],
];

/** Runs the cases with Apache Kafka, and with the build that `MOLDAU_EARLIER_BIN` names. */
export async function shareDirectory(
  { report, scratch }: PartContext,
  part: string,
): Promise<void> {
  const others = new Map<string, Start>([["Apache Kafka", startKafkaForTest]]);
  const bin = process.env.MOLDAU_EARLIER_BIN;
  if (bin !== undefined) {
    others.set("the earlier Moldau", (options) => startMoldau({ ...options, bin }));
  }
  const ports = await reservePorts(["port", "controllerPort"]);
  let count = 0;
  for (const [label, other] of others) {
    for (const [what, body] of cases) {
      const dataDir = join(scratch, `shared-${++count}`);
      const directory = new Directory({ dataDir, settings, ...ports }, other);
      await report.test(part, `${label} ${what}`, () => body(directory));
    }
  }
}
