import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import { MoldauError } from "../../../src/common/core/errors.ts";
import { EXPIRY_MS, MEMBERSHIP } from "./application.ts";
import { compareProgress, compareSchemas, type Expectation } from "./comparisons.ts";
import type { ShopRecord } from "./model.ts";
import { SCHEMAS } from "./registry.ts";
import type { Scene } from "./scene.ts";
import { adviceIn } from "./shell.ts";
import {
  CLICKS,
  partitionsOf,
  PROGRAM,
  SHARE_GROUP,
  SUBSCRIPTIONS,
  TOPICS,
  TOTALS,
  type Subscription,
} from "./shop.ts";
import { instant } from "./timeline.ts";
import { checkRecords, readTopic } from "./topic-checks.ts";
import { report, Violation } from "./violation.ts";
import { KEYS } from "./writer.ts";

const HOST = "inspector";
/** Retention continues while a topic is read. */
const READ_MS_MAX = 5000;

/** The expectations for the topics and groups that were restored, by their names. */
export type Restored = ReadonlyMap<string, Expectation>;

/**
 * Lets the stopped application catch up, and compares all of it with the model. Everything that was not restored
 * must be unchanged. Afterwards the model continues from the state that was found.
 */
export async function checkApplication(scene: Scene, restored: Restored): Promise<void> {
  const { site, model, registry } = scene;
  const fromMs = site.nowMs;
  const expectationOf = (name: string): Expectation =>
    restored.get(name) ?? {
      time: { fromMs, toMs: site.nowMs + READ_MS_MAX },
      errorMsMax: 0,
      named: [],
    };
  const clicks = model.records(CLICKS).possible(instant(fromMs));
  const found = new Map<string, ShopRecord[]>();
  for (const topic of TOPICS) {
    const expected = expectationOf(topic);
    const records = await checkRecords(scene, { topic, target: topic, expected });
    found.set(topic, records);
    model.adopt(topic, records, await site.spanFrom(fromMs));
  }
  for (const subscription of SUBSCRIPTIONS) {
    const { group, topic } = subscription;
    const records = found.get(topic)!;
    const delivered = await site.inTime(`the group ${group}`, catchUp(scene, subscription));
    const processed = model.processed(subscription);
    const expected = restored.get(group) ?? expectationOf(topic);
    const stateTopic = group === SHARE_GROUP ? "__share_group_state" : "__consumer_offsets";
    const named = expected.named.filter(
      ({ kind, subject }) => !kind.includes("group") || [group, stateTopic].includes(subject),
    );
    const finding = compareProgress(processed, { records, delivered }, { ...expected, named });
    report("same-progress", finding && `in ${topic}, the group ${group} ${finding}`);
    const values = new Set([...records.map(({ value }) => value), ...delivered]);
    processed.replace(values, await site.spanFrom(fromMs));
  }
  const mayBeAhead =
    (scene.application.wasKilled || clicks.length > found.get(CLICKS)!.length) &&
    expectationOf(CLICKS).named.some(
      ({ kind, subject }) => kind === "program-ahead" && subject === PROGRAM,
    );
  await checkTotals(scene, mayBeAhead);
  await site.until("same-schemas", async () =>
    compareSchemas(model.schemas, await registry.list(), expectationOf(SCHEMAS)),
  );
  model.schemas.replace(await registry.list(), await site.spanFrom(fromMs));
}

/** Writes a last record to each partition, and returns the values that the group gets up to these. */
export async function catchUp(
  { site, writer, model }: Scene,
  { group, topic }: Subscription,
): Promise<Set<string>> {
  await using kafka = await site.connect(HOST);
  const last: string[] = [];
  for (const partition of partitionsOf(topic))
    last.push((await writer.sendByGateway(topic, { partition })).value);
  const delivered = new Set<string>();
  const receive = ({ value }: { readonly value: unknown }): boolean => {
    delivered.add(String(value));
    model.database.insert({ group, topic }, String(value))();
    return last.every((wanted) => delivered.has(wanted));
  };
  if (group === SHARE_GROUP) {
    for await (const record of kafka.share(topic, {
      group,
      deadLetter: false,
      acknowledge: "explicit",
    })) {
      await record.accept();
      if (receive(record)) break;
    }
    return delivered;
  }
  const consumer = kafka.consume(topic, { group, commit: "manual", ...MEMBERSHIP });
  for (let isDone = false; !isDone;) isDone = (await consumer.poll(1000)).some(receive);
  await consumer.commit();
  return delivered;
}

/** The program counts each click once. It may ask for a reset only if the plan has said that it is ahead. */
async function checkTotals(scene: Scene, mayBeAhead: boolean): Promise<void> {
  const { site, shell } = scene;
  try {
    await using kafka = await site.connect(HOST);
    await site.inTime("the stream program", countClicks(scene, kafka));
  } catch (thrown) {
    if (!(thrown instanceof MoldauError)) throw thrown;
    const advice = adviceIn(thrown.remedy ?? "", "streams reset");
    if (!mayBeAhead || advice === undefined)
      throw new Violation(
        "same-totals",
        `the program stops with ${thrown.code}: ${thrown.message}. ${thrown.remedy}`,
      );
    site.note("reset programs", thrown.message);
    await site.sleep(EXPIRY_MS);
    await shell.ok(`${advice} --yes`);
    return checkTotals(scene, false);
  }
  const totals = new Map((await readTopic(site, TOTALS)).map(({ key, value }) => [key, value]));
  const clicks = Map.groupBy(await readTopic(site, CLICKS), ({ key }) => key);
  for (const [key, { length }] of clicks)
    if (totals.get(key) !== String(length))
      report("same-totals", `the program counts ${totals.get(key)} of ${length} clicks of ${key}`);
}

async function countClicks({ site, writer, application }: Scene, kafka: Kafka): Promise<void> {
  const lastKey = `last-${site.nowMs}`;
  for (const key of [...KEYS, lastKey]) await writer.send(kafka, CLICKS, { key });
  const running = await application.startProgram(kafka);
  const untilCounted = async (): Promise<void> => {
    for await (const { key } of kafka.consume(TOTALS)) if (String(key) === lastKey) return;
  };
  await Promise.race([running.ended, untilCounted()]);
  await running.close();
}
