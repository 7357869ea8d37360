import { BUCKET } from "../../simulator/knobs/tiering-plan.ts";
import { goUnnoticed, noteTime, work, noteRequestedTime } from "./routine.ts";
import type { Scene } from "./scene.ts";
import { adviceIn } from "./shell.ts";
import { ORDERS, TOPICS } from "./shop.ts";
import { undo, restoreCopy } from "./topic-restore.ts";
import { report } from "./violation.ts";
import { destroy } from "./mistakes.ts";
import { since } from "./timeline.ts";

/** The brokers verify the bucket at least once in this many periods. */
const NOTICE_PERIODS = 30;
/** Closed segments are tiered within this time. */
const TIERING_MS = 2000;
const SHARED_OBJECTS = [".pack", ".part", ".metadata", ".contents"];

/** A lifecycle rule removes some or all objects just after a copy was made, so that no record need be lost. */
export async function loseObjects(scene: Scene): Promise<void> {
  const { site, shell, application, writer, random } = scene;
  const vault = `s3://vault/${site.nowMs}`;
  await application.stop();
  await site.sleep(TIERING_MS);
  const wish = await noteRequestedTime(scene);
  await shell.ok(`backup copy ${BUCKET} ${vault}`);
  removeObjects(scene, ["", "", "", "moldau/", ".log", ".point", ...SHARED_OBJECTS]);
  const kafka = await site.connect("script");
  for (const topic of TOPICS) await writer.send(kafka, topic);
  await kafka.close();
  await site.passPeriods(NOTICE_PERIODS);

  const topic = random.pick(TOPICS);
  if ((await shell.run("cluster health --no-strict -o table")).code === 0) {
    site.note("losses that the brokers repaired");
    report("honest-health", await findDamage(scene, BUCKET, wish.at));
  }
  // The nightly job may refuse, but must not damage the copy.
  await shell.run(`backup copy ${BUCKET} ${vault} --prune --yes`);
  report("safe-copy", await findDamage(scene, vault, wish.at));
  await shell.run(`backup copy ${vault} ${BUCKET} --repair`);
  if (random.chance(0.3)) await site.bringFault(random);
  await becomeHealthy(scene);
  report("honest-health", await findDamage(scene, BUCKET, wish.at));
  await restoreCopy(scene, topic, wish);
}

/** The operator restores before anybody has noticed a loss. The result must be right, or be refused until the repair. */
export async function restoreFromDamage(scene: Scene): Promise<void> {
  const { site, shell, random } = scene;
  const wish = await noteTime(scene);
  await work(scene);
  await goUnnoticed(scene);
  const repair = await damageAfterCopy(scene, [...SHARED_OBJECTS, ".log", ".point"]);
  const topic = random.pick(TOPICS);
  const { code, stderr } = await shell.run(
    `topic restore ${topic} --at ${wish.at} --as copy --dry-run`,
  );
  if (code !== 0) {
    site.note("refusals for damage");
    if (!stderr.includes("--repair")) report("working-advice", `no repair is advised: ${stderr}`);
    await shell.run(repair);
  }
  await restoreCopy(scene, topic, wish, () => shell.run(repair));
  await becomeHealthy(scene);
}

/** A deletion follows an unnoticed loss. Unless it warns, its undo must work without any repair. */
export async function deleteAfterDamage(scene: Scene): Promise<void> {
  const { site, shell, model, random } = scene;
  const objects = random.pick([...SHARED_OBJECTS, ".log"]);
  const repair = await damageAfterCopy(scene, [objects]);
  const topic = random.pick(objects === ".log" ? [ORDERS] : TOPICS);
  const { command, wish, text } = await destroy(scene, `topic delete ${topic} --allow-no-undo`);
  model.records(topic).end(() => since(wish.time.toMs + 1));
  if (text.includes("cannot be undone in full")) site.note("warnings of partial undos");
  else await shell.ok(`${command} --dry-run`);
  await shell.run(repair);
  await undo(scene, { topic, command }, wish);
  await becomeHealthy(scene);
}

/** Resolves with the command for the repair. */
async function damageAfterCopy(scene: Scene, parts: readonly string[]): Promise<string> {
  const { site, shell, application } = scene;
  const vault = `s3://vault/${site.nowMs}`;
  await application.stop();
  await site.sleep(TIERING_MS);
  await shell.ok("backup now");
  await shell.ok(`backup copy ${BUCKET} ${vault}`);
  removeObjects(scene, parts);
  return `backup copy ${vault} ${BUCKET} --repair`;
}

function removeObjects({ site, random }: Scene, parts: readonly string[]): void {
  const { objectStore } = site.world;
  const share = random.pick([0.05, 0.3, 1, 1]);
  const part = random.pick(parts);
  const keys = objectStore.keys(BUCKET).filter((key) => key.includes(part) && random.chance(share));
  for (const key of keys) objectStore.objects.delete(`${BUCKET}/${key}`);
  site.world.trace.milestone("objects are lost", keys.length, `(${share} of "${part}")`);
}

/** A good backup has all its objects, and still offers the time at which the operator asked for a point. */
async function findDamage(
  { shell }: Scene,
  bucket: string,
  at: string,
): Promise<string | undefined> {
  for (const line of [
    `backup verify ${bucket} --read-data 100%`,
    `restore ${bucket} --at ${at} --read-only --dry-run`,
  ]) {
    const { code, stderr } = await shell.run(line);
    if (code !== 0) return `${bucket} must be restorable, but moldau ${line} fails: ${stderr}`;
  }
  return undefined;
}

/** Points that were made after the copy may be beyond repair. The operator forgets them if the health check says so. */
async function becomeHealthy({ site, shell }: Scene): Promise<void> {
  const step = NOTICE_PERIODS / 5;
  for (let periods = 0; ; periods += step) {
    const { code, text } = await shell.run("cluster health --no-strict -o table");
    if (code === 0) return;
    if (periods === 2 * NOTICE_PERIODS) report("working-advice", `health keeps failing: ${text}`);
    const advice = adviceIn(text, "backup forget");
    if (periods === NOTICE_PERIODS && advice !== undefined) await shell.ok(`${advice} --yes`);
    await site.passPeriods(step);
  }
}
