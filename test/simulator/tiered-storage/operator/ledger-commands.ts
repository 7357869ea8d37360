/** The commands with which the operator fills a ledger, and destroys its records by mistake. */
import { only } from "../../../../src/libraries/client/calls/outcome.ts";
import { TransactionalProducer } from "../../../../src/libraries/client/producer/transactional-producer.ts";
import { replicationFactorOf } from "../../knobs/cluster-plan.ts";
import { tieredTopicConfigs } from "../../knobs/tiering-plan.ts";
import type { SimRandom } from "../../../../src/common/platform/simulated/random.ts";
import type { Scene } from "../../workloads/scene.ts";
import type { Ledger } from "./ledger.ts";
import { CALL, repeat, report, type OperatorContext } from "./operator-context.ts";

/** Only a jump of the clock outlasts it; the smaller steps among the other faults do not. */
export const LEDGER_RETENTION_MS = 4 * 3_600_000;
export const RIGHT_RETENTION = {
  "retention.ms": String(LEDGER_RETENTION_MS),
  "retention.bytes": "-1",
};
const WRITE_PAUSE_MS_MAX = 600;
const WRONG_MS_MAX = 3000;

type Client = Pick<OperatorContext, "scene" | "kafka">;

export async function createLedger(
  { scene, kafka }: Client,
  ledger: Ledger,
  random: SimRandom,
): Promise<void> {
  const { name, partitions } = ledger;
  const storage = random.chance(0.6)
    ? { ...tieredTopicConfigs(random), "local.retention.bytes": random.pick(["1", "-2"]) }
    : { "remote.storage.enable": "false" };
  const configs = { ...storage, ...RIGHT_RETENTION, "segment.ms": "500" };
  const topic = { name, partitions, replicationFactor: replicationFactorOf(scene.plan), configs };
  await repeat(scene, `the creation of ${name}`, async () => {
    const error = (await kafka.admin.createTopics([topic]))[0]?.error;
    if (error !== undefined && error.code !== "TOPIC_ALREADY_EXISTS") throw error;
  });
  await writeRecords({ scene, kafka }, ledger, random);
  ledger.topicId = knownTopicIds(scene, name)[0]!;
}

/** The ids that the running brokers know for a name. */
export function knownTopicIds({ cluster }: Scene, name: string): string[] {
  return cluster.brokers.flatMap(({ node }) => node?.broker.image.topic(name)?.id ?? []);
}

export async function writeRecords(
  { scene, kafka }: Client,
  ledger: Ledger,
  random: SimRandom,
): Promise<void> {
  const { clock } = scene.world;
  for (let left = random.between(2, 4); left > 0 && !ledger.isPaused; left--) {
    await repeat(scene, `a write to ${ledger.name}`, async () => {
      if (ledger.hasTransactions && random.chance(0.5))
        return transact({ scene, kafka }, ledger, random);
      const partition = random.below(ledger.partitions);
      const record = ledger.add({ partition, timestamp: clock.nowMs() });
      const { offset } = await kafka.producer().send(ledger.name, record);
      record.acknowledged = { offset, atMs: clock.monotonicMs() };
    });
    await scene.sleep(random.fraction() * WRITE_PAUSE_MS_MAX);
  }
}

/** Writes to all partitions. A transaction that is left open outlasts the next mistake, until a later one fences it. */
async function transact(
  { scene, kafka }: Client,
  ledger: Ledger,
  random: SimRandom,
): Promise<void> {
  const { clock, trace } = scene.world;
  const end = random.pick(["commit", "commit", "abort", "leave open"] as const);
  const transaction = await new TransactionalProducer(kafka.cluster, ledger.name, {}).begin();
  const records = [];
  for (let partition = 0; partition < ledger.partitions; partition++) {
    const record = ledger.add({ partition, timestamp: clock.nowMs() });
    record.transaction = end;
    records.push(record);
    const { value, timestamp } = record;
    const { offset } = await transaction.send(ledger.name, { partition, value, timestamp });
    record.acknowledged = { offset, atMs: clock.monotonicMs() };
  }
  if (end !== "leave open") await transaction[end]();
  for (const record of records) record.isCommitted = end === "commit";
  trace.reached("transactions of ledgers");
}

export function abortOpenTransaction({ scene, kafka }: Client, { name }: Ledger): Promise<void> {
  return repeat(scene, `the abort in ${name}`, async () =>
    only(await kafka.admin.fenceProducers([name], CALL)),
  );
}

export async function deleteRecords(
  { scene, kafka }: Client,
  ledger: Ledger,
  random: SimRandom,
): Promise<void> {
  const places = [...ledger.written.values()].flatMap(({ partition, acknowledged }) =>
    acknowledged === undefined ? [] : { partition, before: acknowledged.offset + 1 },
  );
  const place = { topic: ledger.name, ...random.pick(places) };
  ledger.deletableTo = Math.max(ledger.deletableTo, place.before);
  report(scene, "mistaken deletions of records", JSON.stringify(place));
  await repeat(scene, `a deletion in ${ledger.name}`, async () =>
    only(await kafka.admin.deleteRecords([place], CALL)),
  );
}

/** The setting is wrong for a few points, or only for a moment between two of them. */
export async function setWrongRetention(
  client: Client,
  ledger: Ledger,
  random: SimRandom,
): Promise<void> {
  const { scene, kafka } = client;
  const { name } = ledger;
  const alter = (configs: Record<string, string>): Promise<void> =>
    repeat(scene, `a change of ${name}`, () =>
      kafka.admin.alterConfigs({ type: "topic", name }, configs, CALL),
    );
  const setting = random.pick(Object.keys(RIGHT_RETENTION));
  ledger.deletableTo = Infinity;
  report(scene, "wrong retentions", `${setting} of ${name}`);
  await alter({ [setting]: "1" });
  if (random.chance(0.5)) await writeRecords(client, ledger, random);
  await scene.sleep(random.fraction() * WRONG_MS_MAX);
  await alter(RIGHT_RETENTION);
}

export function deleteTopic({ scene, kafka }: Client, name: string): Promise<void> {
  return repeat(scene, `the deletion of ${name}`, async () => {
    const error = (await kafka.admin.deleteTopics([name], CALL))[0]?.error;
    if (error !== undefined && error.code !== "UNKNOWN_TOPIC_OR_PARTITION") throw error;
  });
}
