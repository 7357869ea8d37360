/** The steps that all incidents share. */
import type { Wish } from "./comparisons.ts";
import type { Scene } from "./scene.ts";
import { adviceIn, OPERATOR_HOST, type Outcome } from "./shell.ts";
import { settingsOf, TOPICS } from "./shop.ts";
import { instant, type Span } from "./timeline.ts";
import { report } from "./violation.ts";

const FAULT_DELAY_MS_MAX = 300;
const SHIFT_MS_MAX = 3000;
/** After 24 periods the backup begins to drop points. */
export const THINNING_PERIODS = 30;
const UNNOTICED_PERIODS = [0, 2, THINNING_PERIODS, THINNING_PERIODS];

/** A time that the operator can pass to `--at`. */
export interface NotedTime extends Wish {
  readonly at: string;
}

/** Starts the application if it is stopped, and lets it work for a while. */
export async function work({ site, application, random }: Scene): Promise<void> {
  if (!application.isRunning) await application.start();
  await site.sleep(random.between(SHIFT_MS_MAX / 3, SHIFT_MS_MAX));
}

/** Without a requested point, the backup promises a record one interval after it was written. */
export function roughly({ site }: Scene, time: Span): Wish {
  return { time, errorMsMax: 2 * site.periodMs };
}

export async function noteRequestedTime({ site, shell, application }: Scene): Promise<NotedTime> {
  const fromMs = site.nowMs;
  await shell.ok("backup now");
  const time = await site.spanFrom(application.isRunning ? fromMs : site.nowMs);
  return { time, errorMsMax: 0, at: new Date(time.toMs).toISOString() };
}

/** The operator looks at the clock, sometimes after `backup now`. */
export async function noteTime(scene: Scene): Promise<NotedTime> {
  const { site, random } = scene;
  if (random.chance(0.4)) return noteRequestedTime(scene);
  const { toMs } = await site.spanFrom(site.nowMs);
  return { ...roughly(scene, instant(toMs)), at: new Date(toMs).toISOString() };
}

/** Thinning, compaction and retention continue until the operator notices the mistake. */
export async function goUnnoticed({ site, application, random }: Scene): Promise<void> {
  await application.stop();
  const periods = random.pick(UNNOTICED_PERIODS);
  site.world.trace.milestone("periods pass", periods);
  await site.passPeriods(periods);
}

/** Runs a command, often during a fault. Only then may it fail. */
export async function runDisturbed(scene: Scene, line: string): Promise<Outcome> {
  if (!scene.random.chance(0.5)) return scene.shell.ok(line);
  return (await Promise.all([scene.shell.run(line), disturb(scene)]))[0];
}

async function disturb({ site, random }: Scene): Promise<void> {
  await site.sleep(random.below(FAULT_DELAY_MS_MAX));
  if (random.chance(0.8)) return site.bringFault(random);
  site.note("killed commands");
  site.world.host(OPERATOR_HOST).kill();
}

/** Runs the command for that in the output of a restore. Then the topics must have their former settings. */
export async function allowCleanup({ site, shell }: Scene, output: string): Promise<void> {
  const advice = adviceIn(output, "topic resume-cleanup");
  if (advice !== undefined) await shell.ok(`${advice} --yes`);
  await using kafka = await site.connect("inspector");
  for (const name of TOPICS) {
    const wanted = settingsOf(name, site.periodMs);
    const wrong = (await kafka.admin.describeConfigs({ type: "topic", name })).find(
      (entry) => entry.value !== (wanted[entry.name] ?? entry.value),
    );
    report("working-advice", wrong && `${name} keeps ${wrong.name}=${wrong.value}`);
  }
}
