import type { Cluster } from "../../client/cluster/cluster.ts";
import type { Deadline } from "../../client/cluster/deadline.ts";
import { isKafkaError } from "../../client/errors/errors.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import { DatabaseFault, noAnswer } from "./database-fault.ts";
import type { Database, Values } from "./database.ts";
import { MARK } from "./sessions.ts";

const CONNECTIONS_MAX = 2;
/** Pools such as pg's close their idle connections after ten seconds. If those are dead too, the second turn gets a new one. */
const SECOND_TURN_AFTER_MS = 11_000;

export interface Limit {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
}

/** Runs the statements of one turn, which must follow each other. */
export interface Turn extends Pick<Database, "run"> {
  /** Whether an earlier turn has failed or still hangs. Later turns inherit the value, until one resets it and succeeds. */
  hasTrouble: boolean;
}

/**
 * The outbox's share of the service's pool. The relay, the status and the metric take turns, so they use one connection, and a second
 * one if that hangs. The option `query` cannot cancel a statement, so a turn counts until the driver returns, also after its deadline.
 */
export class PoolShare {
  readonly #cluster: Cluster;
  readonly #database: Database;
  /** The turns that have not returned, oldest first. */
  readonly #open: { readonly beganMs: number }[] = [];
  #queue: Promise<unknown> = Promise.resolve();
  #waiting: AbortController | undefined;
  #hasTrouble = false;
  /** The last cause that a turn has found for a blocked statement. */
  #lastFault: DatabaseFault | undefined;

  constructor(cluster: Cluster, database: Database) {
    this.#cluster = cluster;
    this.#database = database;
  }

  get clock(): Clock {
    return this.#cluster.platform.clock;
  }

  /** Rejects at the deadline, which includes the wait for the turn: with the cause if another turn has found it meanwhile, else with `TIMED_OUT`. */
  async inTurn<T>(limit: Limit, work: (turn: Turn) => Promise<T>): Promise<T> {
    const deadline = this.#cluster.deadline(limit);
    const earlierFault = this.#lastFault;
    const run = async <Row>(statement: string, values?: Values): Promise<readonly Row[]> => {
      deadline.check();
      return await this.#database.run<Row>(MARK + statement, values);
    };
    const starting = this.#queue.then(async () => {
      while (this.#waitMs() > 0) await this.#waitForChange(deadline);
      deadline.check();
      return { working: this.#count(this.#watch(work, run)) };
    });
    this.#queue = starting.catch(() => undefined);
    try {
      return await deadline.within(starting.then(({ working }) => working));
    } catch (error) {
      if (error instanceof DatabaseFault) this.#lastFault = error;
      // The client's error would blame the brokers.
      if (!isKafkaError(error) || error.code !== "TIMED_OUT") throw error;
      if (this.#lastFault !== undefined && this.#lastFault !== earlierFault) throw this.#lastFault;
      throw noAnswer(limit.timeoutMs, this.#open.length >= CONNECTIONS_MAX);
    }
  }

  /** Starts a statement at once, or not at all if the share is used up. */
  tryNow<Row>(statement: string): Promise<readonly Row[]> | undefined {
    if (this.#open.length >= CONNECTIONS_MAX) return undefined;
    return this.#count(this.#database.runIn<Row>(this.#database.pool, statement));
  }

  #waitMs(): number {
    const newest = this.#open.at(-1);
    if (newest === undefined) return 0;
    if (this.#open.length >= CONNECTIONS_MAX) return Infinity;
    return newest.beganMs + SECOND_TURN_AFTER_MS - this.#cluster.platform.clock.monotonicMs();
  }

  async #waitForChange(deadline: Deadline): Promise<void> {
    const waiting = (this.#waiting = new AbortController());
    const waitMs = Math.min(this.#waitMs(), deadline.remainingMs());
    await deadline
      .within(sleep(deadline.clock, waitMs, waiting.signal))
      .finally(() => waiting.abort());
    deadline.check();
  }

  async #watch<T>(work: (turn: Turn) => Promise<T>, run: Turn["run"]): Promise<T> {
    const turn = { run, hasTrouble: this.#hasTrouble };
    this.#hasTrouble = true;
    const result = await work(turn);
    this.#hasTrouble = turn.hasTrouble;
    return result;
  }

  #count<T>(working: Promise<T>): Promise<T> {
    const turn = { beganMs: this.#cluster.platform.clock.monotonicMs() };
    this.#open.push(turn);
    return working.finally(() => {
      this.#open.splice(this.#open.indexOf(turn), 1);
      this.#waiting?.abort();
    });
  }
}
