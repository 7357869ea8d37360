/** Mistakes in a running cluster, each with the steps that undo it. */
import { checkApplication } from "./application-checks.ts";
import type { Wish } from "./comparisons.ts";
import type { ShopRecord } from "./model.ts";
import { SCHEMAS } from "./registry.ts";
import {
  goUnnoticed,
  noteRequestedTime,
  noteTime,
  roughly,
  THINNING_PERIODS,
  work,
} from "./routine.ts";
import type { Scene } from "./scene.ts";
import { adviceIn, differencesIn } from "./shell.ts";
import { CONSUMER_GROUP, PRICES, PROGRAM, SHARE_GROUP, TOPICS, TOTALS } from "./shop.ts";
import { since } from "./timeline.ts";
import { restoreCopy, undo } from "./topic-restore.ts";
import { Violation } from "./violation.ts";
import { KEYS } from "./writer.ts";
import { refreshCache } from "./database-checks.ts";

const HOST = "script";
const DELETABLE = TOPICS.filter((topic) => topic !== PRICES);
/** Segments roll, and retention and compaction run, within this time. */
const CLEANUP_MS = 2500;
const COMPACTION_PERIODS = 8;

interface Undo {
  readonly command: string;
  readonly wish: Wish;
}

export async function deleteTopic(scene: Scene, { isCreatedAgain = false } = {}): Promise<void> {
  const { random, shell, application } = scene;
  const topic = random.pick(TOPICS);
  const { command, wish } = random.chance(0.7)
    ? await destroy(scene, `topic delete ${topic}`)
    : await deleteByScript(scene, topic);
  await noteLoss(scene, topic, wish);
  if (isCreatedAgain) {
    await shell.apply();
    await application.start();
    application.isDisturbed = true;
    await work(scene);
  } else if (random.chance(0.3)) {
    await using kafka = await scene.site.connect(HOST);
    await kafka.admin.deleteAcls([{ resourceName: topic, permission: "deny" }]);
    scene.site.note("removed deny rules");
  }
  await goUnnoticed(scene);
  await undo(scene, { topic, command }, wish);
}

export async function emptyTopic(scene: Scene): Promise<void> {
  const topic = scene.random.pick(DELETABLE);
  const { command, wish } = await destroy(scene, `record delete ${topic} --before latest`);
  await noteLoss(scene, topic, wish);
  await goUnnoticed(scene);
  await undo(scene, { topic, command }, wish);
}

export async function setWrongRetention(scene: Scene): Promise<void> {
  const { site, random } = scene;
  const topic = random.pick(DELETABLE);
  const noted = await noteTime(scene);
  const printed = await destroy(scene, `topic alter ${topic} -c retention.ms=1`);
  const { command, wish } = random.chance(0.5)
    ? printed
    : { command: `topic restore ${topic} --at ${noted.at}`, wish: noted };
  await site.sleep(CLEANUP_MS);
  await noteLoss(scene, topic, wish);
  await goUnnoticed(scene);
  await undo(scene, { topic, command }, wish);
}

/** A faulty release overwrites all prices, and compaction removes the good ones. */
export async function overwritePrices(scene: Scene): Promise<void> {
  const { site, writer } = scene;
  await refreshCache(scene);
  const wish = await noteTime(scene);
  const kafka = await site.connect(HOST);
  for (const key of KEYS) await writer.send(kafka, PRICES, { key });
  await site.sleep(CLEANUP_MS);
  await writer.send(kafka, PRICES);
  await kafka.close();
  await goBack(scene, PRICES, wish);
}

/** All records from some time on turn out to be wrong. */
export async function writeBadRecords(scene: Scene): Promise<void> {
  const wish = await noteTime(scene);
  await work(scene);
  await goBack(scene, scene.random.pick(TOPICS), wish);
}

/** The operator asks for a time shortly after an earlier restore, when the name has belonged to two topics. */
export async function restoreTwice(scene: Scene): Promise<void> {
  const { site, shell, model, application, writer, random } = scene;
  const topic = random.pick(TOPICS);
  await application.stop();
  // Each compaction keeps a point, which would hide that the points after the first restore are dropped.
  await site.passPeriods(COMPACTION_PERIODS);
  const fromMs = site.nowMs;
  let replaced: ShopRecord | undefined;
  if (random.chance(0.5)) {
    const { command } = await destroy(scene, `topic delete ${topic}`);
    await shell.ok(`${command} --yes`);
  } else {
    const good = await noteRequestedTime(scene);
    await using kafka = await site.connect(HOST);
    const bad = { key: "bad", value: `bad@${fromMs}`, timestamp: Math.floor(site.nowMs) };
    const { partition, offset } = await kafka.producer().send(topic, bad);
    replaced = { ...bad, partition, offset };
    await shell.ok(`topic restore ${topic} --at ${good.at} --groups --replace --yes`);
  }
  const [firstRestore, epochs] = [{ fromMs, toMs: site.nowMs }, site.leaderEpochs];
  await writer.sendByGateway(topic, {});
  await site.passPeriodsWithPoint(random.between(0, 3));
  const time = await site.spanFrom(site.nowMs);
  await site.passPeriods(THINNING_PERIODS);
  // Only a leader knows when it has committed records. Unless one has changed, no plan excuses the replaced record.
  if (replaced !== undefined && site.addresses.length > 1 && site.leaderEpochs !== epochs)
    model.records(topic).add(replaced, firstRestore).ends = firstRestore;
  const at = new Date(time.toMs).toISOString();
  await undo(scene, { topic, command: `topic restore ${topic} --at ${at}` }, roughly(scene, time));
}

export async function resetGroup(scene: Scene): Promise<void> {
  const { site, shell, application, random } = scene;
  await application.stop();
  const group = random.pick([CONSUMER_GROUP, SHARE_GROUP]);
  const { command, wish } = await destroy(
    scene,
    `group reset ${group} --to ${random.pick(["earliest", "latest"])}`,
  );
  await goUnnoticed(scene);
  const named = differencesIn(await shell.ok(`${command} --dry-run`));
  await shell.ok(`${command} --yes`);
  if (random.chance(0.5)) await site.bringFault(random);
  await checkApplication(scene, new Map([[group, { ...wish, named }]]));
}

export async function deleteSchemas(scene: Scene): Promise<void> {
  const { command, wish } = await destroy(scene, `topic delete ${SCHEMAS}`);
  await goUnnoticed(scene);
  await scene.registry.list();
  await undo(scene, { topic: SCHEMAS, command }, wish);
}

/** The results of the stream program go back in time. The reset that the plan advises must bring the later ones back. */
export async function replaceResults(scene: Scene): Promise<void> {
  const { shell } = scene;
  const { at } = await noteTime(scene);
  await scene.application.stop();
  await checkApplication(scene, new Map());
  const { stderr } = await shell.ok(`topic restore ${TOTALS} --at ${at} --replace --yes`);
  const advice = adviceIn(stderr, `streams reset ${PROGRAM}`);
  if (advice === undefined) throw new Violation("honest-plan", `the plan does not name ${PROGRAM}`);
  await shell.ok(`${advice} --yes`);
  await checkApplication(scene, new Map());
}

export async function deleteChangelog(scene: Scene): Promise<void> {
  await scene.application.stop();
  const topic = `${PROGRAM}-total-changelog`;
  const { command, wish } = await destroy(scene, `topic delete ${topic}`);
  await goUnnoticed(scene);
  await undo(scene, { topic, command }, wish);
}

async function goBack(
  scene: Scene,
  topic: string,
  wish: Wish & { readonly at: string },
): Promise<void> {
  await goUnnoticed(scene);
  if (scene.random.chance(0.5)) await restoreCopy(scene, topic, wish);
  else await undo(scene, { topic, command: `topic restore ${topic} --at ${wish.at}` }, wish);
}

/** A destructive command must print another that brings back exactly the state before it. */
export async function destroy(
  { site, shell, application }: Scene,
  line: string,
): Promise<Undo & { readonly text: string }> {
  application.isDisturbed = true;
  const fromMs = site.nowMs;
  const { text } = await shell.ok(`${line} --yes -o table`);
  const command = adviceIn(text, "(?:topic|group) restore");
  if (command === undefined)
    throw new Violation("working-advice", `moldau ${line} does not say how to undo it`);
  return { command, text, wish: { time: await site.spanFrom(fromMs), errorMsMax: 0 } };
}

/** Other tools make no point first, and give no advice. */
async function deleteByScript(scene: Scene, topic: string): Promise<Undo> {
  const { site, application } = scene;
  application.isDisturbed = true;
  await using kafka = await site.connect(HOST);
  const fromMs = site.nowMs;
  site.note("deletions by other tools", topic);
  await kafka.admin.deleteTopics([topic]);
  return { command: `topic restore ${topic}`, wish: roughly(scene, await site.spanFrom(fromMs)) };
}

/** From the mistake on, the topic may lack any record. */
async function noteLoss(
  { application, model }: Scene,
  topic: string,
  { time }: Wish,
): Promise<void> {
  await application.stop();
  model.records(topic).end(() => since(time.toMs + 1));
}
