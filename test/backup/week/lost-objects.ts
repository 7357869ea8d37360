import { BUCKET } from "../../../src/simulator/knobs/tiering-plan.ts";
import { noteRequestedTime } from "./routine.ts";
import type { Scene } from "./scene.ts";
import { adviceIn } from "./shell.ts";
import { TOPICS } from "./shop.ts";
import { restoreCopy } from "./topic-restore.ts";
import { report } from "./violation.ts";

/** The brokers verify the bucket at least once in this many periods. */
const NOTICE_PERIODS = 30;
/** Closed segments are tiered within this time. */
const TIERING_MS = 2000;

/** A lifecycle rule removes some or all objects just after a copy was made, so that no record need be lost. */
export async function loseObjects(scene: Scene): Promise<void> {
  const { site, shell, application, writer, random } = scene;
  const vault = `s3://vault/${site.nowMs}`;
  await application.stop();
  await site.sleep(TIERING_MS);
  const wish = await noteRequestedTime(scene);
  await shell.ok(`backup copy ${BUCKET} ${vault}`);
  removeObjects(scene);
  const kafka = await site.connect("script");
  for (const topic of TOPICS) await writer.send(kafka, topic);
  await kafka.close();
  await site.passPeriods(NOTICE_PERIODS);

  const topic = random.pick(TOPICS);
  if ((await shell.run("cluster health -o table")).code === 0) {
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

function removeObjects({ site, random }: Scene): void {
  const { objectStore } = site.world;
  const share = random.pick([0.05, 0.3, 1, 1]);
  const part = random.pick(["", "", "", "moldau/", ".log", ".pack", ".point"]);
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
    const { code, text } = await shell.run("cluster health -o table");
    if (code === 0) return;
    if (periods === 2 * NOTICE_PERIODS) report("working-advice", `health keeps failing: ${text}`);
    const advice = adviceIn(text, "backup forget");
    if (periods === NOTICE_PERIODS && advice !== undefined) await shell.ok(`${advice} --yes`);
    await site.passPeriods(step);
  }
}
