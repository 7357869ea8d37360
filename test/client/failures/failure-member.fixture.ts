import assert from "node:assert/strict";
import { createMembership } from "../../../src/libraries/client/group/create-membership.ts";
import type { MembershipListener } from "../../../src/libraries/client/group/membership.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import type { TransactionalWorkerCall } from "../../../src/libraries/client/worker/worker-function.ts";
import { Worker } from "../../../src/libraries/client/worker/worker.ts";
import { silentLogger, type LogFields } from "../../../src/common/logging/logger.ts";
import { CarelessHandler } from "./failure-handler.fixture.ts";
import type { FailureLedger } from "./failure-ledger.fixture.ts";
import {
  dead,
  partitionOf,
  results,
  type Source,
  type SourceRecord,
} from "./failure-records.fixture.ts";
import { MemberWatch } from "./failure-watch.fixture.ts";
import {
  ATTEMPTS,
  GIVE_UP_MAX,
  isTransactional,
  MAX_AT_WORK,
  MAX_POLL_INTERVAL_MS,
  SESSION_MS,
  TIMEOUT_MS,
  WORKER_CALLS_MAX,
  type FailureWorld,
  type Way,
} from "./failure-world.fixture.ts";

/** Far below the longest back-off, and above the time that a letter or a transaction may still take. */
const HANDOVER_MS_MAX = 6_000;
/** How long a revocation, or the stop of a worker, waits for a call. */
const STOP_WAIT_MS = 20_000;
const RETRY = { attempts: ATTEMPTS, delayMs: 400, delayMaxMs: 20_000, giveUpMax: GIVE_UP_MAX };
const BATCH_MAX = 4;

/** What the members of a group have in common. */
export interface GroupSetup {
  readonly name: string;
  readonly protocol: "classic" | "consumer";
  readonly topics: readonly Source[];
  readonly ledger: FailureLedger;
}

interface MemberSetup {
  readonly name: string;
  readonly group: GroupSetup;
  readonly way: Way;
}

/** A worker with its own client. It reports what it does to its watch. */
export class FailureMember {
  readonly name: string;
  readonly way: Way;
  readonly watch: MemberWatch;
  readonly worker: Worker;
  readonly #world: FailureWorld;
  readonly #group: GroupSetup;
  readonly #kafka: Kafka;
  readonly #handler: CarelessHandler;
  readonly #stopping = new AbortController();
  readonly #loop: Promise<void>;

  static async start(world: FailureWorld, setup: MemberSetup): Promise<FailureMember> {
    const { name, group, way } = setup;
    const watch = new MemberWatch(world, group.ledger, way, `${name} of ${group.name}`);
    const warn = (message: string, fields: LogFields = {}): void =>
      watch.onWarning(message, fields);
    const logger = { ...silentLogger, warn, error: warn };
    const kafka = await world.scene.connect({ clientId: name, logger });
    return new FailureMember(world, kafka, watch, setup);
  }

  private constructor(
    world: FailureWorld,
    kafka: Kafka,
    watch: MemberWatch,
    { name, group, way }: MemberSetup,
  ) {
    this.name = name;
    this.way = way;
    this.watch = watch;
    this.#world = world;
    this.#kafka = kafka;
    this.#group = group;
    this.#handler = new CarelessHandler(world, {
      ledger: group.ledger,
      way,
      watch,
    });
    this.worker = this.#createWorker();
    this.#loop = this.worker.done.then(
      () => watch.check("a member runs until it is stopped", () => assert.ok(watch.isStopping)),
      (thrown: unknown) =>
        watch.check("a member survives its function", () => assert.ifError(thrown ?? "nothing")),
    );
  }

  /** A back-off delays no shutdown. */
  async close(): Promise<void> {
    this.watch.isStopping = true;
    await this.#timed("closing", async () => {
      if (this.#world.random.chance(0.5)) this.#stopping.abort();
      else await this.worker.stop();
      await this.#loop;
    });
    this.watch.onStopped();
    await this.#kafka.close();
  }

  crash(): void {
    this.watch.isCrashed = true;
    this.#group.ledger.forgetCounts();
    this.#kafka.cluster.close();
    void this.worker.stop();
  }

  probe(): void {
    const { worker, watch } = this;
    watch.check("the status is true", () => watch.checkStatus(worker.status()));
  }

  get #options() {
    return {
      group: this.#group.name,
      groupProtocol: this.#group.protocol,
      retry: RETRY,
      deadLetter: dead,
      sessionTimeoutMs: SESSION_MS,
      maxPollIntervalMs: MAX_POLL_INTERVAL_MS,
      rebalanceTimeoutMs: STOP_WAIT_MS,
      fetchWaitMs: 2_000,
      signal: this.#stopping.signal,
    };
  }

  #createWorker(): Worker {
    const { order, isBatched } = this.way;
    const transactional = isTransactional(this.way);
    const options = {
      ...this.#options,
      order,
      concurrency: WORKER_CALLS_MAX,
      maxAtWork: MAX_AT_WORK,
      timeoutMs: TIMEOUT_MS,
      transactional,
      ...(isBatched && { batch: { max: BATCH_MAX } }),
    } as const;
    const work = (
      given: SourceRecord | SourceRecord[],
      { signal, send }: TransactionalWorkerCall,
    ): Promise<void> =>
      this.#handler.handle(Array.isArray(given) ? given : [given], signal, async ({ entries }) => {
        for (const { place } of transactional ? entries : [])
          await send(results, { value: `${this.#group.name} ${place}` });
        await this.#handler.process(entries);
      });
    return new Worker(this.#kafka.cluster, this.#group.topics, options, work, {
      createMembership: this.#createMembership,
    });
  }

  readonly #createMembership: typeof createMembership = async (cluster, options, listener) => {
    const membership = await createMembership(cluster, options, this.#watched(listener));
    const commit = membership.commit.bind(membership);
    membership.commit = (offsets, deadline) => {
      if (!this.watch.isCrashed) for (const offset of offsets) this.#group.ledger.onCommit(offset);
      return commit(offsets, deadline);
    };
    return membership;
  };

  /** A back-off delays no revocation, and does not cost the member its partitions. Only a hanging call may. */
  #watched(listener: MembershipListener): MembershipListener {
    const { watch } = this;
    return {
      ...listener,
      onFailed: (error) => listener.onFailed(error),
      onAssigned: (partitions) => {
        for (const partition of partitions.map(partitionOf)) {
          watch.onAssigned(partition);
        }
        return listener.onAssigned(partitions);
      },
      onRevoked: async (partitions, reason, signal) => {
        const isForced = reason === "lost" || (reason === "closing" && !watch.isStopping);
        const hasHung = this.#world.nowMs < watch.hangsUntilMs + HANDOVER_MS_MAX;
        watch.check("a member keeps its partitions", () =>
          assert.ok(!isForced || hasHung, `it is ${reason}`),
        );
        for (const one of partitions) watch.onRevoking(partitionOf(one));
        await this.#timed("a revocation", () => listener.onRevoked(partitions, reason, signal));
        const isClean = !isForced && signal?.aborted !== true;
        if (!isClean) this.#group.ledger.forgetCounts();
        for (const one of partitions) watch.onRevoked(partitionOf(one), isClean);
      },
    };
  }

  async #timed(what: string, work: () => Promise<void>): Promise<void> {
    const beganMs = this.#world.nowMs;
    await work();
    const tookMs = this.#world.nowMs - beganMs;
    const hangMs = Math.max(0, this.watch.hangsUntilMs - beganMs);
    const waitMs = Math.min(hangMs, STOP_WAIT_MS);
    this.watch.check("a handover is quick", () =>
      assert.ok(tookMs <= waitMs + HANDOVER_MS_MAX, `${what} took ${tookMs} ms`),
    );
  }
}
