/** Deploys the versions of a story on a broker with virtual time, as their user would. */
import type { Kafka } from "../../../../src/libraries/client/index.ts";
import { messageOf, MoldauError } from "../../../../src/common/core/errors.ts";
import { eventually } from "../../../../src/common/platform/simulated/eventually.fixture.ts";
import type { StreamsOptions } from "../../../../src/libraries/streams/index.ts";
import { KitScene, numbers } from "../../../client/kit-scene.fixture.ts";
import { CLEANING } from "../../runtime/scene.fixture.ts";
import { addedResultTopic, IDLE_MS, resultTopic } from "../program.ts";
import { CommittedResults } from "../results.ts";
import { START_MS, withOutputs, type InputEvent, type Scenario } from "../scenario.ts";
import type { Verdict } from "../trial.ts";
import { Instance, TIMEOUT_MS } from "./instance.ts";
import { judge, judgeFailure } from "./judge.ts";
import { SourceLog } from "./source-log.ts";
import type { Choice, Observations, Story } from "./story.ts";

const IMPORT_AGE_MS = 3 * 3_600_000;
const NEVER_IDLE_MS = 3_600_000;
const POLL_MS = 1_500;
/** Results that pass must stay unchanged for so many polls, because a surplus one may still come. */
const QUIET_POLLS_MIN = 2;
const QUIET_POLLS_MAX = 12;

type Phases = Record<"first" | "lag" | "last", readonly InputEvent[]>;
type StartFacts = Omit<Observations, "warnings" | "counts" | "results">;

export async function playStory(story: Story): Promise<Verdict> {
  const { scenario, plot, oldOutputs } = story;
  const first = [...scenario.events];
  const takeLast = (count: number): InputEvent[] => first.splice(Math.max(0, first.length - count));
  const last = takeLast(scenario.deployment.liveEvents);
  const lag = takeLast(oldOutputs.length > 0 ? Math.min(plot.lagEvents, first.length >> 1) : 0);
  await using kit = await KitScene.open({
    seed: scenario.seed,
    startMs: (first.at(-1)?.writtenMs ?? START_MS) + (plot.isLive ? 1 : IMPORT_AGE_MS),
    settings: {
      "log.initial.task.delay.ms": 2 ** 31,
      "transaction.state.log.num.partitions": 1,
      "offsets.topic.num.partitions": 1,
      "group.min.session.timeout.ms": TIMEOUT_MS,
      ...(plot.runsCleaner && CLEANING),
    },
  });
  return await new Play(kit, await kit.connect(), story).run({ first, lag, last });
}

class Play {
  readonly #kit: KitScene;
  readonly #kafka: Kafka;
  readonly #story: Story;
  readonly #log: SourceLog;
  readonly #old: Instance[] = [];
  readonly #new: Instance[] = [];
  #options: StreamsOptions;
  #launches = 0;

  constructor(kit: KitScene, kafka: Kafka, story: Story) {
    this.#kit = kit;
    this.#kafka = kafka;
    this.#story = story;
    this.#log = new SourceLog(kit, kafka, story);
    this.#options = { idleMs: story.plot.isLive ? IDLE_MS : NEVER_IDLE_MS };
  }

  async run(phases: Phases): Promise<Verdict> {
    try {
      return await this.#awaitResults(await this.#deploy(phases));
    } catch (error) {
      return { ...judgeFailure(this.#story, messageOf(error)), warnings: this.#warnings() };
    } finally {
      await Promise.all([...this.#old, ...this.#new].map((instance) => instance.kill()));
    }
  }

  async #deploy({ first, lag, last }: Phases): Promise<StartFacts> {
    const { scenario, oldOutputs, plot } = this.#story;
    const log = this.#log;
    const oldVersion = withOutputs(scenario, oldOutputs);
    const isRead = ({ topic }: InputEvent): boolean =>
      oldVersion.topics.some(({ name }) => name === topic);
    for (const sink of [resultTopic, addedResultTopic]) await this.#kafka.admin.ensure(sink);
    await log.create(first);
    if (oldOutputs.length > 0) await this.#runOldVersion(oldVersion, first.filter(isRead).length);
    const deleted = await log.loseHistory();
    await log.write(lag.slice(0, lag.length >> 1));
    const { handover } = plot;
    if (handover !== "rolling")
      await Promise.all(this.#old.map((instance) => instance[handover]()));
    await log.write(lag.slice(lag.length >> 1));
    const consumed = await log.consumed();
    const backlog = [...log.events];
    const maybeConsumed = handover === "close" ? consumed : backlog.filter(isRead);
    const decision = await this.#choose();
    while (this.#new.length < scenario.deployment.instances) this.#launchNew();
    const replaced = this.#killAndReplace();
    await this.#untilStarted();
    if (this.#new[0]!.isKilled) await replaced;
    const startedMs = this.#kit.broker.clock.nowMs();
    // Versions with the same stores run side by side, until the deployment stops the old one.
    await Promise.allSettled(this.#old.map((instance) => instance.close()));
    await log.write(last);
    await replaced;
    if (!plot.isLive) await this.#restartWithIdleMs();
    return {
      events: log.events,
      backlog,
      deleted,
      consumed,
      maybeConsumed,
      startedMs,
      ...decision,
      // A new program reads all that remains, with either choice.
      choice: decision.choice && (oldOutputs.length === 0 ? "history" : decision.choice),
    };
  }

  async #runOldVersion(version: Scenario, eventCount: number): Promise<void> {
    for (const _ of numbers(version.deployment.instances)) this.#old.push(this.#launch(version));
    await Promise.all(this.#old.map(({ started }) => started));
    this.#throwFailure();
    const hasCaughtUp = async (): Promise<boolean> =>
      (await this.#log.consumed()).length === eventCount;
    await eventually(this.#kit.clock, "the old version has no lag", hasCaughtUp, { everyMs: 200 });
    await this.#kit.pause(this.#story.plot.quietMs);
  }

  /** Sets the options of the new version. An instance that starts without a choice continues to run. */
  async #choose(): Promise<Pick<Observations, "choice" | "refusal">> {
    const { plot, chosen, renamed, dropped } = this.#story;
    const { choice, choosesAtOnce } = plot;
    this.#options = {
      ...this.#options,
      ...(renamed && { renamed: { [renamed.name]: `${renamed.name}-renamed` } }),
      ...(dropped && { dropped: [dropped.name] }),
      ...(chosen && choosesAtOnce && { startFrom: { [chosen.name]: choice } }),
    };
    if (chosen === undefined || choosesAtOnce)
      return { choice: chosen && choice, refusal: undefined };
    const attempt = this.#launchNew();
    await attempt.started;
    // A first start that is unsure of a loss offers only one choice, because both mean the same there.
    const isFirst = this.#story.oldOutputs.length === 0;
    const startFrom = printedChoice(attempt.error, isFirst ? "history" : choice);
    if (startFrom === undefined) return { choice: undefined, refusal: undefined };
    this.#new.pop();
    this.#options = { ...this.#options, startFrom: { ...startFrom, [chosen.name]: choice } };
    return { choice, refusal: messageOf(attempt.error) };
  }

  async #killAndReplace(): Promise<void> {
    const { killAfterMs } = this.#story.plot;
    if (killAfterMs === undefined) return;
    await this.#kit.pause(killAfterMs);
    await this.#new[0]!.kill();
    await this.#launchNew().started;
  }

  async #restartWithIdleMs(): Promise<void> {
    await this.#kit.pause(POLL_MS / 2);
    await Promise.all(this.#new.map((instance) => instance.close()));
    this.#options = { ...this.#options, idleMs: IDLE_MS };
    this.#launchNew();
    await this.#untilStarted();
  }

  async #awaitResults(facts: StartFacts): Promise<Verdict> {
    const committed = new CommittedResults(this.#kafka, this.#story.scenario.outputs);
    for (let quietPolls = 0; ;) {
      await this.#kit.pause(POLL_MS);
      this.#throwFailure();
      const hasGrown = [await committed.read(), await committed.read(addedResultTopic)];
      quietPolls = hasGrown.includes(true) ? 0 : quietPolls + 1;
      if (quietPolls < QUIET_POLLS_MIN) continue;
      const counts = { early: this.#count("early"), dropped: this.#count("dropped") };
      const verdict = judge(this.#story, {
        ...facts,
        counts,
        warnings: this.#warnings(),
        results: committed.rows(),
      });
      if (verdict.problems.length === 0 || quietPolls === QUIET_POLLS_MAX) return verdict;
    }
  }

  #launchNew(): Instance {
    const { scenario, dropped } = this.#story;
    const instance = this.#launch(
      withOutputs(
        scenario,
        scenario.outputs.filter((step) => step !== dropped),
      ),
    );
    this.#new.push(instance);
    return instance;
  }

  #launch(version: Scenario): Instance {
    return new Instance(this.#kit, `instance-${this.#launches++}`, version, this.#options);
  }

  async #untilStarted(): Promise<void> {
    await Promise.all(this.#new.map(({ started }) => started));
    this.#throwFailure();
  }

  #throwFailure(): void {
    const old = this.#old.filter(
      ({ error }) => !(error instanceof MoldauError && error.code === "TOPOLOGY_SUPERSEDED"),
    );
    const failed = [...old, ...this.#new].find(({ error }) => error !== undefined);
    if (failed !== undefined) throw failed.error;
  }

  #warnings(): string[] {
    return [...new Set([...this.#old, ...this.#new].flatMap(({ warnings }) => warnings))];
  }

  #count(name: keyof Observations["counts"]): number {
    return this.#new.reduce((sum, { running }) => sum + (running?.status().figures[name] ?? 0), 0);
  }
}

/** Reads a choice from the line of code that a refusal prints for it. */
function printedChoice(error: unknown, choice: Choice): Record<string, Choice> | undefined {
  if (!(error instanceof MoldauError)) return undefined;
  const line = error.remedy
    ?.match(/startFrom: \{.*?\}/g)
    ?.find((code) => code.includes(`"${choice}"`));
  if (line === undefined) return undefined;
  return Object.fromEntries(
    Array.from(line.matchAll(/([\w-]+)"?: "/g), ([, step]) => [step!, choice]),
  );
}
