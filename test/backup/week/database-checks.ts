/** The operator follows the advice of a restore about the newer records. Then the application's database must be right. */
import { catchUp } from "./application-checks.ts";
import { MEMBERSHIP } from "./application.ts";
import { formatRecord } from "./comparisons.ts";
import type { ShopRecord } from "./model.ts";
import { runDisturbed } from "./routine.ts";
import type { Scene } from "./scene.ts";
import { adviceIn } from "./shell.ts";
import { CACHE_GROUP, PRICES, STORED_TOPICS, SUBSCRIPTIONS } from "./shop.ts";
import { instant } from "./timeline.ts";
import { readTopic } from "./topic-checks.ts";
import { report } from "./violation.ts";

export interface Aftermath {
  readonly topic: string;
  /** The acknowledged records that the topic had before the restore. */
  readonly written: readonly ShopRecord[];
  /** The messages of the restore. */
  readonly output: string;
}

/** Lets the cache read the last prices before a restore, and returns the records that the topic has for certain. */
export async function noteWritten(scene: Scene, topic: string): Promise<ShopRecord[]> {
  const written = scene.model.records(topic).certain(instant(scene.site.nowMs));
  if (topic === PRICES && written.length > 0) await refreshCache(scene);
  return written;
}

/** The operator decides whether the newer records were valid. Usually those in the middle were wrong. */
export async function followAdvice(scene: Scene, aftermath: Aftermath): Promise<void> {
  const { topic, written } = aftermath;
  if (!STORED_TOPICS.includes(topic) || written.length === 0) return;
  const verdict = scene.random.pick(["valid", "wrong", "mixed", "mixed"]);
  if (verdict === "valid") {
    await keepNewer(scene, aftermath);
    return checkDatabase(scene, aftermath, []);
  }
  const restored = new Set((await readTopic(scene.site, topic)).map(({ value }) => value));
  const newer = written.filter(({ value }) => !restored.has(value));
  const third = newer.length / 3;
  const wrong = verdict === "wrong" ? newer : newer.slice(Math.floor(third), Math.ceil(2 * third));
  if (verdict === "mixed") await keepAllBut(scene, aftermath, wrong);
  await rebuildDatabase(scene, aftermath);
  await checkDatabase(scene, aftermath, wrong);
}

/** Many timestamps of the application are wrong, so the operator selects by content, as the manual says. */
async function keepAllBut(
  scene: Scene,
  { topic, output }: Aftermath,
  wrong: readonly ShopRecord[],
): Promise<void> {
  const advice = adviceIn(output, `topic keep-newer ${topic} [^"]*_TIME`);
  if (advice === undefined) return;
  const pattern = `^(?!(${wrong.map(({ value }) => value).join("|")})$)\\d+@`;
  const line = `${advice.replace(/--until .*/, () => `--grep ${pattern}`)} --yes`;
  await runDisturbed(scene, line);
  await scene.shell.ok(line);
  scene.site.note("selected newer records");
}

/** A table needs all its newer records, and the other topics only the unprocessed ones. */
export async function keepNewer(
  scene: Scene,
  { topic, output }: Omit<Aftermath, "written">,
): Promise<void> {
  const wantsAll = topic === PRICES || scene.random.chance(0.3);
  const lines = output.split("\n").filter((line) => line.endsWith("--all") === wantsAll);
  const advice = adviceIn(lines.join("\n"), `topic keep-newer ${topic}`);
  if (advice === undefined) return;
  await runDisturbed(scene, `${advice} --yes`);
  await scene.shell.ok(`${advice} --yes`);
  scene.site.note("kept newer records");
}

async function rebuildDatabase(
  { shell, model, site }: Scene,
  { topic, output }: Aftermath,
): Promise<void> {
  for (const group of new Set([CACHE_GROUP, ...SUBSCRIPTIONS.map((reader) => reader.group)])) {
    const advice = adviceIn(output, `group reset ${group} --topic=${topic}`);
    if (advice === undefined) continue;
    (group === CACHE_GROUP
      ? model.database.prices
      : model.database.table({ group, topic })
    ).clear();
    await shell.ok(`${advice} --yes`);
    site.note("rebuilt tables");
  }
}

/** Lets the stopped groups catch up first. Afterwards the model continues from the state that was found. */
export async function checkDatabase(
  scene: Scene,
  { topic, written }: Omit<Aftermath, "output">,
  wrong: readonly ShopRecord[],
): Promise<void> {
  const { site, model } = scene;
  const fromMs = site.nowMs;
  const records = await readTopic(site, topic);
  const values = new Set(records.map(({ value }) => value));
  if (values.size < records.length) report("right-database", `${topic} has a record twice`);
  const returned = wrong.find(({ value }) => values.has(value));
  report("right-database", returned && `${topic} has the wrong ${formatRecord(returned)}`);
  const wanted = [...records, ...written.filter((record) => !wrong.includes(record))];
  model.adopt(topic, records, await site.spanFrom(fromMs));
  if (topic === PRICES)
    return checkCache(scene, { wanted: wrong.length > 0 ? records : wanted, written });
  for (const subscription of SUBSCRIPTIONS.filter((reader) => reader.topic === topic)) {
    const { group } = subscription;
    const delivered = await site.inTime(`the group ${group}`, catchUp(scene, subscription));
    const table = model.database.table(subscription);
    const missing = wanted.find(({ value }) => !table.has(value));
    report("right-database", missing && `${group} lacks ${formatRecord(missing)} of ${topic}`);
    const kept = wrong.find(({ value }) => table.get(value)?.isCommitted);
    report("right-database", kept && `${group} keeps ${formatRecord(kept)} of ${topic}`);
    model
      .processed(subscription)
      .replace(new Set([...values, ...delivered]), await site.spanFrom(fromMs));
  }
}

/** Compares the keys that were written before the restore. */
async function checkCache(
  scene: Scene,
  { wanted, written }: Record<"wanted" | "written", readonly ShopRecord[]>,
): Promise<void> {
  await refreshCache(scene);
  const last = new Map(wanted.map(({ key, value }) => [key, value]));
  for (const { key } of written) {
    const cached = scene.model.database.prices.get(key);
    if (cached !== last.get(key))
      report("right-database", `the cache has ${cached} for ${key} instead of ${last.get(key)}`);
  }
}

export async function refreshCache({ site, model }: Scene): Promise<void> {
  await using kafka = await site.connect("cache");
  const read = async (): Promise<void> => {
    for await (const { key, value } of kafka.consume(PRICES, {
      group: CACHE_GROUP,
      until: "end",
      ...MEMBERSHIP,
    }))
      model.database.prices.set(String(key), String(value));
  };
  await site.inTime("the cache", read());
}
