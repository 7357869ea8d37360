/** Incidents in which the history around the requested time is misleading or incomplete. */
import { restoreCluster } from "./lost-cluster.ts";
import { goUnnoticed, noteTime, work } from "./routine.ts";
import type { Scene } from "./scene.ts";
import { EVENTS, TOPICS } from "./shop.ts";
import { since } from "./timeline.ts";
import { restoreCopy } from "./topic-restore.ts";
import { planWithoutTimes } from "./unnoticed-loss.ts";
import { report } from "./violation.ts";

/** Before and after the requested time, both users may read everything. */
export async function changeAccess(scene: Scene): Promise<void> {
  const { site, shell, application, random } = scene;
  const open = async (): Promise<void> => {
    await using kafka = await site.connect("script");
    await kafka.admin.deleteAcls([{ permission: "deny" }]);
    await shell.ok("acl create bob read topic:shop* --yes");
  };
  const close = async (): Promise<void> => {
    await using kafka = await site.connect("script");
    await kafka.admin.deleteAcls([{ resourceName: "shop" }]);
    await shell.apply();
  };
  await application.stop();
  await open();
  await shell.ok("backup now");
  await close();
  await site.passPeriods(random.pick([0, 0, 3]));
  await work(scene);
  const wish = await noteTime(scene);
  await open();
  await goUnnoticed(scene);
  await planWithoutTimes(scene, wish.at);
  if (random.chance(0.6)) return restoreCluster(scene, wish);
  await restoreCopy(scene, random.pick(TOPICS), wish);
  await close();
}

/** For a while before or after the requested time, the clock of a node is wrong by several periods. */
export async function shiftClock(scene: Scene): Promise<void> {
  const { site, model, application, writer, random } = scene;
  const shiftMs = random.pick([-1, 1]) * random.between(2 * site.periodMs, 12 * site.periodMs);
  const shift = async (): Promise<void> => {
    await application.stop();
    const host = site.world.host(random.pick(site.addresses).host);
    // Brokers refuse timestamps that are far ahead of their clock, so the records come first.
    for (const topic of TOPICS) await writer.sendByGateway(topic, {});
    site.note("wrong clocks", `${shiftMs} ms`);
    if (shiftMs > 0) model.records(EVENTS).end(() => since(site.nowMs));
    host.shiftWallClock(shiftMs);
    await site.passPeriods(random.between(2, 12));
    host.shiftWallClock(-shiftMs);
    await site.passPeriodsWithPoint(2);
  };
  const isBefore = random.chance(0.4);
  if (isBefore) await shift();
  await work(scene);
  const wish = await noteTime(scene);
  if (!isBefore) await shift();
  await goUnnoticed(scene);
  // If the clock has shown the time twice, either moment is right, provided that the plan says so.
  const errorMsMax = Math.abs(shiftMs) + 2 * site.periodMs;
  if (isBefore ? shiftMs > 0 : shiftMs < 0)
    await restoreCopy(scene, random.pick(TOPICS), { ...wish, errorMsMax });
  else if (random.chance(0.5)) await restoreCluster(scene, wish);
  else await restoreCopy(scene, random.pick(TOPICS), wish);
}

/** The history of a topic is erased. That of its copy must go too, and that of other topics must stay. */
export async function eraseTopic(scene: Scene): Promise<void> {
  const { site, shell, application, random } = scene;
  const erased = random.pick(TOPICS);
  const copy = `copy${site.nowMs}`;
  await shell.ok(`topic restore ${erased} --as ${copy} --yes`);
  await work(scene);
  const wish = await noteTime(scene);
  await work(scene);
  await application.stop();
  await shell.ok(`topic delete ${copy} --yes`);
  await shell.ok(`backup forget --topic ${erased} --yes`);
  await goUnnoticed(scene);
  for (const source of [`${erased} --at ${wish.at}`, copy]) {
    const { code, text } = await shell.run(`topic restore ${source} --as erased --dry-run`);
    if (code === 0 || !text.includes("has erased"))
      report("stays-erased", `the restore of ${source} is not refused for its erasure: ${text}`);
  }
  await restoreCopy(scene, random.pick(TOPICS.filter((topic) => topic !== erased)), wish);
}
