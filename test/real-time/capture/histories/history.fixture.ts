/** Makes the rounds of a history from a seed, runs them, and fails with the judge's problems. */
import { cpSync, mkdtempDisposableSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { SimRandom } from "../../../../src/common/platform/simulated/random.ts";
import { root } from "../../../interop/cache.ts";
import { AIMED } from "./aimed.fixture.ts";
import { checkIdleSlot, EVENTS, RESTORES } from "./events.fixture.ts";
import { LONG_OUTAGES, OUTAGES } from "./outages.fixture.ts";
import { Site, type Servers } from "./site.fixture.ts";

const ALL_EVENTS = { ...EVENTS, ...RESTORES, ...AIMED };
const ALL_OUTAGES = { ...OUTAGES, ...LONG_OUTAGES };
const LOG_LINES_SHOWN = 25;

export type EventName = keyof typeof ALL_EVENTS;
export type OutageName = keyof typeof ALL_OUTAGES;

export interface History extends Servers {
  /** The name and the file of the test, for the command that repeats it. */
  readonly name: string;
  readonly file: string;
  readonly seed: number;
  /** Each of these has a round, in an order that the seed gives. Default: all events. */
  readonly events?: readonly EventName[];
  /** Only so many of the events happen. */
  readonly roundsMax?: number;
  /** The history also waits for timeouts: it has this outage in one round, and an idle slot at its end. */
  readonly longOutage?: keyof typeof LONG_OUTAGES;
}

/** An event happens during the first outage. The second one hits the work that follows. */
interface Round {
  readonly event: EventName | undefined;
  readonly outages: readonly OutageName[];
  /** Otherwise the next round hits a copy or a repair. */
  readonly catchesUp: boolean;
}

function shuffled<T>(items: readonly T[], random: SimRandom): T[] {
  const left = [...items];
  return items.flatMap(() => left.splice(random.below(left.length), 1));
}

const namesOf = <Name extends string>(all: Record<Name, unknown>): Name[] =>
  Object.keys(all) as Name[];

function plan(
  { events = namesOf(ALL_EVENTS), roundsMax, longOutage }: History,
  random: SimRandom,
): Round[] {
  const deck: OutageName[] = [];
  const draw = (): OutageName => {
    if (deck.length === 0) deck.push(...shuffled(namesOf(OUTAGES), random));
    return deck.pop()!;
  };
  const second = (): OutageName[] =>
    random.chance(0.3) ? [] : [random.chance(0.5) ? draw() : "the capture is killed"];
  const chosen = shuffled(events, random).slice(0, roundsMax);
  const longRound = random.below(chosen.length);
  return [
    { event: undefined, outages: ["the capture is killed", draw()], catchesUp: true },
    ...chosen.map((event, at) => ({
      event,
      outages: [(at === longRound && longOutage) || draw(), ...second()],
      catchesUp: random.chance(0.7),
    })),
  ];
}

const isIn = <All extends object>(all: All, name: PropertyKey): name is keyof All => name in all;

/** Returns the part of an event that happens during the outage. */
async function prepare(
  site: Site,
  event: EventName,
  random: SimRandom,
): Promise<(() => Promise<void>) | undefined> {
  site.log(`== the round of ${event}`);
  if (isIn(AIMED, event)) {
    await site.catchUp();
    await AIMED[event](site, random);
    return undefined;
  }
  const happen = isIn(RESTORES, event)
    ? await RESTORES[event](site, random)
    : () => EVENTS[event](site, random);
  return async () => {
    site.log(`== ${event}`);
    await happen();
    await site.afterCommits(random.between(10, 60));
  };
}

async function runRound(site: Site, round: Round, random: SimRandom): Promise<void> {
  const happen = round.event && (await prepare(site, round.event, random));
  for (const [at, outage] of round.outages.entries()) {
    await site.atMoment(random);
    site.log(`== ${outage}`);
    const meanwhile = async (): Promise<void> => {
      await site.afterCommits(random.between(10, 60));
      if (at === 0) await happen?.();
    };
    await ALL_OUTAGES[outage](site, meanwhile, random);
  }
  if (round.catchesUp) await site.catchUp();
}

async function run(history: History, folder: string): Promise<void> {
  const random = new SimRandom(history.seed, history.name);
  const rounds = plan(history, random.fork("plan"));
  await using site = new Site(folder, history, random.fork("writers"));
  site.log(`the rounds: ${JSON.stringify(rounds)}`);
  await site.open();
  for (const round of rounds) await runRound(site, round, random.fork("round"));
  if (history.longOutage !== undefined) await checkIdleSlot(site);
  const problems = await site.finish();
  if (problems.length > 0) throw new Error(problems.join("\n"));
}

export async function checkHistory(history: History): Promise<void> {
  const { name, file, seed } = history;
  using folder = mkdtempDisposableSync(join(tmpdir(), "moldau-history-"));
  try {
    await run(history, folder.path);
  } catch (cause) {
    const kept = join(root, ".cache", "capture", `${name.replaceAll(/\W+/g, "-")}-${seed}`);
    rmSync(kept, { recursive: true, force: true });
    cpSync(folder.path, kept, { recursive: true });
    const lines = [
      `the history with the seed ${seed} fails; its logs are in ${relative(root, kept)}`,
      `repeat it: npm test -- --seed ${seed} ${relative(root, file)} -t "${name}"`,
      ...readFileSync(join(kept, "history.log"), "utf8").split("\n").slice(-LOG_LINES_SHOWN),
    ];
    throw new Error(lines.join("\n"), { cause });
  }
}
