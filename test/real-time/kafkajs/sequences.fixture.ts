import assert from "node:assert/strict";
import * as net from "node:net";
import type {
  Admin,
  Consumer,
  ConsumerRunConfig,
  InstrumentationEvent,
  ISocketFactory,
  KafkaMessage,
  Producer,
} from "kafkajs";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { testBroker, type TestBroker } from "../../../src/testing/index.ts";
import {
  committedOffsets,
  createTopic,
  kafkaOf,
  QUICK_CONSUMER,
  type LibraryName,
} from "./libraries.fixture.ts";
import {
  generateSequence,
  MEMBERS,
  PARTITIONS,
  RETRIES,
  type MemberName,
  type Prediction,
  type Sequence,
  type Step,
  type Trap,
} from "./sequence-model.fixture.ts";

const STEP_COUNT = 40;
const GROUP_EVENTS = [
  "CONNECT",
  "DISCONNECT",
  "STOP",
  "CRASH",
  "GROUP_JOIN",
  "REBALANCING",
] as const;
/** These depend on how records fall into fetches, which is certain only for the records of one send. */
const BATCH_EVENTS = ["START_BATCH_PROCESS", "END_BATCH_PROCESS", "COMMIT_OFFSETS"] as const;
/** Fields that differ between two runs. Only their types are compared. */
const VARYING = new Set([
  "memberId",
  "leaderId",
  "duration",
  "groupId",
  "groupGenerationId",
  "timestamp",
  "firstTimestamp",
  "maxTimestamp",
  "retryTime",
  "producerId",
  "producerEpoch",
  "firstSequence",
]);

/** All that one library has shown during a step. */
interface Trace {
  result: unknown;
  readonly deliveries: string[][];
  readonly messages: unknown[][];
  readonly events: Record<MemberName, unknown[]>;
  /** The last offset of each partition in a `COMMIT_OFFSETS`. */
  readonly commits: Map<number, number>;
  paused?: unknown;
}

function newTrace(): Trace {
  const [deliveries, messages] = [PARTITIONS.map(() => []), PARTITIONS.map(() => [])];
  return { result: undefined, deliveries, messages, events: { a: [], b: [] }, commits: new Map() };
}

/**
 * If kafkajs reconnects before the broker has closed its former socket, it takes the end of that socket for the end of
 * the new one and crashes. These sockets end without waiting for the broker.
 */
const socketFactory: ISocketFactory = ({ host, port, onConnect }) => {
  const socket = net.connect({ host, port, noDelay: true }, onConnect);
  return Object.assign(socket, { end: () => socket.destroy() });
};

function comparedBatchEvents(step: Step): readonly string[] {
  if (step.kind !== "send" || /stop|TypeError|restart/.test(step.trap?.kind ?? "")) return [];
  // A deliberate difference: the drop-in does not commit beyond a seek that is waiting.
  return BATCH_EVENTS.filter((name) => step.trap?.kind !== "seek" || name !== "COMMIT_OFFSETS");
}

/** Runs one sequence on one library, with a topic and a group of its own. */
class Run implements AsyncDisposable {
  readonly name: string;
  readonly #sequence: Sequence;
  readonly #producer: Producer;
  readonly #admin: Admin;
  readonly #consumers: Record<MemberName, Consumer>;
  readonly #counts = { joins: { a: 0, b: 0 }, crashes: { a: 0, b: 0 } };
  #trace = newTrace();
  #trap: { readonly partition: number; readonly trap: Trap; times: number } | undefined;
  #batchEvents: readonly string[] = [];
  #stopping: Promise<void> | undefined;

  constructor(library: LibraryName, bootstrap: string, sequence: Sequence) {
    this.name = `${library}-${sequence.seed}`;
    this.#sequence = sequence;
    this.#producer = kafkaOf(library, bootstrap).producer();
    this.#admin = kafkaOf(library, bootstrap).admin();
    const config = {
      ...QUICK_CONSUMER,
      groupId: this.name,
      retry: { retries: RETRIES, initialRetryTime: 5 },
    };
    const consumerOf = (clientId: MemberName): Consumer =>
      kafkaOf(library, bootstrap, {
        clientId,
        ...(library === "kafkajs" && { socketFactory }),
      }).consumer(config);
    this.#consumers = { a: consumerOf("a"), b: consumerOf("b") };
    for (const member of MEMBERS) this.#listen(member);
  }

  async connect(): Promise<void> {
    await Promise.all([this.#producer.connect(), this.#admin.connect()]);
    for (const consumer of Object.values(this.#consumers)) {
      await consumer.connect();
      await consumer.subscribe({ topic: this.name, fromBeginning: true });
    }
  }

  /** Takes a step, and waits until all that the model predicts has happened. */
  async take(step: Step, { deliveries, committed, ...counts }: Prediction): Promise<Trace> {
    const trace = this.#trace;
    this.#batchEvents = comparedBatchEvents(step);
    trace.result = this.#plain(await this.#call(step));
    const isComplete = async (): Promise<true> => {
      await this.#stopping;
      assert.deepEqual(
        { deliveries: trace.deliveries, ...this.#counts },
        { deliveries, ...counts },
      );
      assert.deepEqual(await committedOffsets(this.#admin, this.name), committed);
      for (const partition of PARTITIONS) {
        const lastProcessed = Number(deliveries[partition]!.at(-1)?.slice(2));
        const isCommittedHere = lastProcessed + 1 === committed[partition];
        if (isCommittedHere) assert.equal(trace.commits.get(partition), committed[partition]);
      }
      return true;
    };
    await eventually(nodeClock, `${this.name} completes ${JSON.stringify(step)}`, isComplete, {
      everyMs: 10,
      withinMs: 30_000,
    });
    trace.paused = this.#plain(MEMBERS.map((member) => this.#consumers[member].paused()));
    trace.commits.clear();
    this.#trace = newTrace();
    return trace;
  }

  #call(step: Step): unknown {
    const topic = this.name;
    if (step.kind === "send") {
      const { partition, count, trap } = step;
      this.#trap = trap && {
        partition,
        trap,
        times: trap.kind === "throw until restart" ? RETRIES + 1 : 1,
      };
      const messages = Array.from({ length: count }, (_, index) => ({
        partition,
        key: index % 2 === 0 ? `key ${index}` : null,
        value: index === 3 ? null : `value ${index}`,
        headers: index === 1 ? { one: "1", two: ["2", "3"] } : {},
      }));
      return this.#producer.send({ topic, messages });
    }
    const consumer = this.#consumers[step.member];
    switch (step.kind) {
      case "run":
        return consumer.run(this.#handlersOf(step.member));
      case "stop":
        return consumer.stop();
      case "seek":
        return consumer.seek({ topic, partition: step.partition, offset: String(step.to) });
      default:
        return consumer[step.kind]([
          { topic, ...(step.partitions && { partitions: step.partitions }) },
        ]);
    }
  }

  #handlersOf(member: MemberName): ConsumerRunConfig {
    const { handler, concurrency: partitionsConsumedConcurrently } = this.#sequence;
    if (handler === "eachMessage") {
      return {
        partitionsConsumedConcurrently,
        eachMessage: async (payload) =>
          void this.#handle(member, payload.partition, payload.message, () => payload.pause()),
      };
    }
    return {
      partitionsConsumedConcurrently,
      eachBatchAutoResolve: false,
      eachBatch: async (payload) => {
        for (const message of payload.batch.messages) {
          if (!payload.isRunning() || payload.isStale()) return;
          const sprung = this.#handle(member, payload.batch.partition, message, () =>
            payload.pause(),
          );
          payload.resolveOffset(message.offset);
          if (sprung?.kind === "pause") return;
        }
      },
    };
  }

  /** Returns the trap, if this record has sprung it. */
  #handle(
    member: MemberName,
    partition: number,
    message: KafkaMessage,
    pause: () => unknown,
  ): Trap | undefined {
    this.#trace.deliveries[partition]!.push(`${member}:${message.offset}`);
    this.#trace.messages[partition]!.push(this.#plain(message));
    const set = this.#trap;
    if (set?.partition !== partition || String(set.trap.offset) !== message.offset)
      return undefined;
    if (--set.times === 0) this.#trap = undefined;
    const { trap } = set;
    const consumer = this.#consumers[member];
    if (trap.kind === "pause") pause();
    else if (trap.kind === "stop") this.#stopping = consumer.stop();
    else if (trap.kind === "seek")
      consumer.seek({ topic: this.name, partition, offset: String(trap.to) });
    else throw trap.kind === "throw TypeError" ? new TypeError("a bug") : new Error("an outage");
    return trap;
  }

  #listen(member: MemberName): void {
    const consumer = this.#consumers[member];
    const note = ({ type, payload }: InstrumentationEvent<unknown>): void => {
      this.#trace.events[member].push({ type, payload: this.#plain(payload) });
    };
    for (const name of GROUP_EVENTS) consumer.on(consumer.events[name], note);
    for (const name of BATCH_EVENTS) {
      consumer.on(consumer.events[name], (event) => {
        if (this.#batchEvents.includes(name)) note(event);
      });
    }
    consumer.on(consumer.events.GROUP_JOIN, () => {
      this.#counts.joins[member]++;
    });
    consumer.on(consumer.events.CRASH, () => {
      this.#counts.crashes[member]++;
    });
    consumer.on(consumer.events.COMMIT_OFFSETS, ({ payload }) => {
      for (const { partition, offset } of payload.topics.flatMap(({ partitions }) => partitions)) {
        this.#trace.commits.set(Number(partition), Number(offset));
      }
    });
  }

  /** A value without what differs between two runs. Errors keep their fields, message and cause. */
  #plain(value: unknown): unknown {
    const replace = (key: string, inner: unknown): unknown => {
      if (VARYING.has(key)) return typeof inner;
      if (!(inner instanceof Error)) return inner;
      return {
        ...Object.fromEntries(Object.entries(inner)),
        name: inner.name,
        message: inner.message,
        cause: inner.cause,
      };
    };
    return JSON.parse(JSON.stringify(value ?? null, replace).replaceAll(this.name, "NAME"));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const clients = [this.#producer, this.#admin, ...Object.values(this.#consumers)];
    await Promise.all(clients.map((client) => client.disconnect()));
  }
}

/** Runs the sequence of a seed on both libraries, and compares results, records and events after each step. */
async function compareSequence(broker: TestBroker, seed: number): Promise<void> {
  const sequence = generateSequence(seed, STEP_COUNT);
  await using theirs = new Run("kafkajs", broker.bootstrap, sequence);
  await using ours = new Run("moldau", broker.bootstrap, sequence);
  for (const run of [theirs, ours]) {
    await createTopic(broker.bootstrap, run.name, PARTITIONS.length);
    await run.connect();
  }
  for (const [index, { step, prediction }] of sequence.steps.entries()) {
    const [expected, actual] = await Promise.all([
      theirs.take(step, prediction),
      ours.take(step, prediction),
    ]);
    const place = { seed, handler: sequence.handler, index, step };
    assert.deepEqual({ place, ...actual }, { place, ...expected });
  }
}

/** Compares several sequences at the same time, because they mostly wait. */
export async function compareSequences(firstSeed: number, count: number): Promise<void> {
  await using broker = await testBroker({ network: "tcp" });
  const runs = Array.from({ length: count }, (_, index) =>
    compareSequence(broker, firstSeed + index),
  );
  const results = await Promise.allSettled(runs);
  const failures = results.flatMap((result) =>
    result.status === "rejected" ? [result.reason as unknown] : [],
  );
  if (failures.length > 0) throw failures[0];
}
