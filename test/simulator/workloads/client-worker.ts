import type { ClientPlatform } from "../../../src/libraries/client/cluster/cluster-options.ts";
import { topicPartitionName } from "../../../src/common/core/topic-partition.ts";
import type { SimProcess } from "../../../src/common/platform/simulated/platform.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";
import { ClientActor, type ClientSession } from "./client-actor.ts";
import type { Scene } from "./scene.ts";

type Work = (
  record: { readonly topic: string; readonly partition: number; readonly offset: number },
  call: { readonly signal: AbortSignal },
) => Promise<void>;

const GROUP = "shipping";
/** Below the brokers' session, so that a member that is cut off aborts its calls in time. */
const SESSION_MS = 4_000;
const CALL_MS_MAX = 2_000;
const WORKERS_MAX = 3;
const START_PROBABILITY = 0.15;
const CRASH_PROBABILITY = 0.04;
const MOVE_PROBABILITY = 0.3;

/**
 * A process with workers of one group, which start at different times. It is killed often, and starts again on the same machine or on
 * its other one. The first machines of all such programs are clones of one snapshot.
 */
export class ClientWorker extends ClientActor {
  readonly #topics: readonly string[];
  #host = this.name;
  #workers = 0;
  #work: Work | undefined;

  constructor(scene: Scene, name: string, topics: readonly string[]) {
    super(scene, name);
    this.#topics = topics;
  }

  override get hosts(): readonly string[] {
    return [this.name, `${this.name}-spare`];
  }

  protected override get host(): string {
    return this.#host;
  }

  protected override platformOf({ platform }: SimProcess): ClientPlatform {
    const { locks } = platform;
    if (locks === undefined || this.#host !== this.name) return platform;
    return { ...platform, locks: { ...locks, scope: () => "snapshot_" } };
  }

  protected opened(session: ClientSession): void {
    this.#workers = 0;
    this.#work = this.#workOf(session);
    this.#start(session);
  }

  protected act(session: ClientSession): void {
    if (this.random.chance(CRASH_PROBABILITY)) this.crash();
    else if (this.#workers < WORKERS_MAX && this.random.chance(START_PROBABILITY))
      this.#start(session);
  }

  protected override ended(): void {
    const isMoved = this.random.chance(MOVE_PROBABILITY);
    if (isMoved) this.#host = this.hosts.find((host) => host !== this.#host)!;
    this.scene.world.trace.reached(
      `workers that restart on ${isMoved ? "another" : "their"} machine`,
    );
  }

  #start({ kafka }: ClientSession): void {
    this.#workers++;
    const options = { group: GROUP, deadLetter: false, sessionTimeoutMs: SESSION_MS } as const;
    kafka.worker(this.#topics, options, this.#work!).done.catch((thrown: unknown) => {
      this.scene.checkers.clientErrors.thrown(`a worker of ${this.name}`, thrown, []);
    });
  }

  /** The workers of a client must have one function. So each call counts as an instance, and no two may overlap. */
  #workOf({ process, number }: ClientSession): Work {
    const { random, scene } = this;
    let calls = 0;
    return async (record, { signal }) => {
      if (scene.isOver) return;
      const instance = `${this.name}/${number}/${calls++}`;
      const partition = topicPartitionName(record.topic, record.partition);
      let hasReturned = false;
      const isRunning = (): boolean => !hasReturned && !signal.aborted && process.life.isAlive;
      scene.world.trace.note("worker calls", instance, partition, record.offset);
      scene.world.trace.reached("calls of workers");
      if (isRunning()) scene.checkers.oneInstance.began({ instance, partition, isRunning });
      await sleep(process.platform.clock, random.fraction() * CALL_MS_MAX, signal);
      hasReturned = true;
      signal.throwIfAborted();
    };
  }
}
