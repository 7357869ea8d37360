import { checkApplication } from "./application-checks.ts";
import type { Expectation, Wish } from "./comparisons.ts";
import { allowCleanup, runDisturbed } from "./routine.ts";
import type { Scene } from "./scene.ts";
import { adviceIn, differencesIn, type Outcome } from "./shell.ts";
import { TOPICS } from "./shop.ts";
import { instant } from "./timeline.ts";
import { checkRecords, checkRestored } from "./topic-checks.ts";
import { Violation } from "./violation.ts";
import { followAdvice, noteWritten } from "./database-checks.ts";

interface Result {
  readonly expected: Expectation;
  /** The messages of the plan and of all attempts. */
  readonly output: string;
}

/** Restores a topic under its own name, after which the application must work again. */
export async function undo(
  scene: Scene,
  { topic, command }: Record<"topic" | "command", string>,
  wish: Wish,
): Promise<void> {
  const written = await noteWritten(scene, topic);
  const before = instant(scene.site.nowMs);
  const { expected, output } = await restore(scene, command, wish);
  await checkRestored(scene, TOPICS.includes(topic) ? [{ topic, target: topic, expected }] : []);
  if (scene.model.records(topic).certain(before).length > 0)
    await checkReplaced(scene, topic, { output, expected: { ...expected, time: before } });
  await checkApplication(scene, new Map([[topic, expected]]));
  await followAdvice(scene, { topic, written, output });
  await allowCleanup(scene, output);
}

/** Restores a topic beside the original, which must not change. */
export async function restoreCopy(
  scene: Scene,
  topic: string,
  wish: Wish & { readonly at: string },
  afterRestore?: () => Promise<unknown>,
): Promise<void> {
  const target = scene.random.pick([`${topic}-old`, "shop.copy", "copy"]) + scene.site.nowMs;
  const command = `topic restore ${topic} --at ${wish.at} --as ${target}`;
  const { expected } = await restore(scene, command, wish);
  await afterRestore?.();
  await checkRestored(scene, [{ topic, target, expected }]);
  await scene.shell.ok(`topic delete ${target} --yes`);
  await checkApplication(scene, new Map());
}

/** Reads the plan, and runs the command, often during a fault. If it fails then, it is run once more. */
async function restore(scene: Scene, command: string, wish: Wish): Promise<Result> {
  const { site, shell } = scene;
  const { line, plan } = await readPlan(scene, command);
  const first = await runDisturbed(scene, `${line} --yes`);
  const outcomes = [plan, first];
  if (first.code !== 0) {
    site.note("repeated topic restores");
    const second = await shell.run(`${line} --yes`);
    // The brokers may have finished the restore meanwhile.
    if (second.code !== 0 && !/exists/.test(second.stderr))
      throw new Violation("working-advice", `moldau ${line} fails again: ${second.stderr}`);
    outcomes.push(second);
  }
  await site.untilWhole();
  site.note(wish.errorMsMax === 0 ? "exact topic restores" : "other topic restores");
  return {
    expected: { ...wish, named: differencesIn(plan) },
    output: outcomes.map(({ stderr }) => stderr).join(""),
  };
}

/** Adds the options that a refusal or a warning advises. */
async function readPlan(scene: Scene, line: string): Promise<{ line: string; plan: Outcome }> {
  const plan = await scene.shell.run(`${line} --dry-run`);
  // The plan also offers the points before earlier incidents, which the operator has already undone.
  const offers = plan.stderr.split("\n").filter((offer) => {
    const time = / at (\S+Z)\. To restore that point/.exec(offer)?.[1];
    return time === undefined || Date.parse(time) >= scene.site.lastBreakMs;
  });
  const point = /--(?:at|point)/.test(line)
    ? []
    : (/--point \d+\.\d+/.exec(offers.join("\n")) ?? []);
  const option = ["--replace", "--groups", ...point].find(
    (advised) => plan.stderr.includes(advised) && !line.includes(advised),
  );
  if (option !== undefined && !line.includes("--as")) return readPlan(scene, `${line} ${option}`);
  if (plan.code === 0) return { line, plan };
  throw new Violation("working-advice", `moldau ${line} is refused: ${plan.stderr}`);
}

/** The plan must name the topic that a restore replaces, and the printed point must have its records. */
async function checkReplaced(
  scene: Scene,
  topic: string,
  { expected, output }: Result,
): Promise<void> {
  const { site, shell } = scene;
  if (!expected.named.some(({ kind }) => kind === "replaced-records"))
    throw new Violation("honest-plan", `the plan did not say that it replaces ${topic}`);
  const advice = adviceIn(output, `topic restore ${topic} --point`);
  if (advice === undefined)
    throw new Violation("working-advice", `no message says where the replaced ${topic} is`);
  const target = `${topic}-replaced`;
  await shell.ok(`${advice.replace("--groups --replace", `--as ${target}`)} --yes`);
  const time = { ...expected.time, toMs: site.nowMs };
  await checkRecords(scene, { topic, target, expected: { time, errorMsMax: 0, named: [] } });
  await shell.ok(`topic delete ${target} --yes`);
  site.note("restores of replaced topics");
}
