import { Command, run } from "./command.ts";
import { checkDisks, checkFactors } from "./data-checks.ts";
import { disturb, FAILURES, type DisturbanceKind } from "./disturbances.ts";
import { checkAnnounced, checkHealthDuringMoves, watchPausedWrites } from "./message-checks.ts";
import { checkRacks } from "./placement-checks.ts";
import type { Scene } from "./scene.ts";
import type { Site } from "./site.ts";
import { checkNoThrottle, throttlesOf } from "./throttles.ts";
import { check } from "./violation.ts";

const THROTTLES = ["", " --throttle 4KiB", " --throttle 16KiB"];
const NOT_FOUND = 3;
const PAUSES_MS = [0, 0, 300, 3000];
const DISTURBED_RUNS_MAX = 3;
const KINDS: readonly DisturbanceKind[] = [
  "interruptions",
  "interruptions",
  "interruptions",
  "cancellations",
  "second terminals",
  "new topics",
  "deleted topics",
  "crashes",
  "network partitions",
  ...FAILURES,
];

export interface Goal {
  readonly line: string;
  /** The brokers that may get replicas. */
  readonly usable: readonly number[];
  /** The cluster has had the one failure that it survives, so no further node fails. */
  readonly isAfterFailure?: boolean;
  /** Whether an earlier run has removed the subject of the command, so that "not found" counts as a success. */
  readonly isGone?: () => boolean;
  /** Checks the claim of exit code 0, in the moment of the exit. */
  readonly checkClaim: () => void;
  /** Checks what is certain only if nothing else has happened during the last run. */
  readonly checkQuiet?: () => void | Promise<void>;
}

/** Repeats a command until it succeeds. The first runs are disturbed, and a run that is not has to succeed. */
export async function pursue(scene: Scene, goal: Goal): Promise<Command> {
  const { site, model, random } = scene;
  const before = site.partitions();
  const wasMoving = site.isMoving;
  if (random.chance(0.3) && !wasMoving) await checkNoChange(site, `${goal.line} --dry-run`);
  const line = withOptions(scene, goal.line);
  using writer = random.chance(0.6) ? await model.keepWriting() : undefined;
  if (random.chance(0.15)) await runWithoutWaiting(scene, line);
  const mayFail = site.isAllUp && goal.isAfterFailure !== true;
  let hasFailed = false;
  for (let left = random.between(0, DISTURBED_RUNS_MAX); ; left--) {
    const kind = random.pick(KINDS.filter((one) => !FAILURES.includes(one) || mayFail));
    const command = new Command(site, line);
    const [isDisturbed, isSuccess, paused] = await Promise.all([
      left > 0 && disturb(scene, command, kind),
      command.ended.then((exitCode) => {
        const isDone = exitCode === 0 || (exitCode === NOT_FOUND && goal.isGone?.() === true);
        if (isDone) goal.checkClaim();
        return isDone;
      }),
      watchPausedWrites(site, command),
    ]);
    const isFailure = isDisturbed && FAILURES.includes(kind);
    hasFailed ||= isFailure;
    if (!isDisturbed && !isSuccess) await command.succeeded();
    checkFactors(scene);
    if (isSuccess) {
      site.note("successes");
      checkDisks(scene);
      if (!isDisturbed || kind !== "second terminals")
        for (const topic of paused) checkAnnounced(site, command, topic);
      // The rate of a broker that was down, and that of another move, are checked after the job.
      if (!isFailure && !wasMoving && !site.isMoving) checkNoThrottle(site);
      if (!hasFailed) checkRacks(site, before, goal.usable);
      if (!isDisturbed && !hasFailed && writer === undefined) await goal.checkQuiet?.();
      return command;
    }
    await site.sleep(random.pick(PAUSES_MS));
  }
}

/** Interrupts a command, and leaves its moves to whatever comes next. */
export async function abandon(scene: Scene, line: string): Promise<void> {
  const command = new Command(scene.site, withOptions(scene, line));
  await disturb(scene, command, "interruptions");
  // Its last request may still be on the way.
  await scene.site.sleep(500);
  checkFactors(scene);
}

/** The command succeeds, and leaves all assignments, brokers and settings as they are. */
export async function checkNoChange(site: Site, line: string): Promise<void> {
  const describe = (): string =>
    JSON.stringify([
      site.partitions().map(({ replicas }) => replicas),
      [...site.image.brokers.keys()],
      Array.from(site.image.configs.values(), ({ values }) => [...values]),
    ]);
  const before = describe();
  const { changes } = await run(site, line);
  check("no-change", changes === 0, `moldau ${line} has requested a change`);
  check("no-change", describe() === before, `moldau ${line} has changed the cluster`);
}

/** If a throttle has outlived all moves, `cluster moves` says so, and `cluster cancel` removes it. */
export async function checkThrottleIsReported(site: Site): Promise<void> {
  if (site.isMoving || throttlesOf(site).length === 0) return;
  const { text } = await run(site, "cluster moves");
  if (/throttle/i.test(text)) await run(site, "cluster cancel --yes");
  checkNoThrottle(site);
}

function withOptions({ random, throttles }: Scene, line: string): string {
  const throttle = random.pick(THROTTLES);
  throttles.isRequired = throttle !== "";
  return `${line} --yes${throttle}`;
}

async function runWithoutWaiting({ site, random }: Scene, line: string): Promise<void> {
  site.note("runs without waiting");
  await run(site, `${line} --no-wait`);
  await checkHealthDuringMoves(site);
  if (random.chance(0.5) || !site.isAllUp) return;
  await site.untilWhole();
  await checkThrottleIsReported(site);
}
