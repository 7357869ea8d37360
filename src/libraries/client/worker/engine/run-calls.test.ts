/** What the engine promises to every source: when a record is done, when it counts an attempt, and when it closes the source. */
import assert from "node:assert/strict";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { FIRST, testConsumer, type ConsumerScene } from "../../consumer/consumer-scene.fixture.ts";
import { brokerError } from "../../errors/errors.ts";
import { RetryLater } from "../../failures/handler-errors.ts";
import type { PartitionFailures } from "../../failures/partition-failures.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { FailedRecord, RecordRetries, Recovery } from "../../retries/record-retries.ts";
import type { Given } from "./call.ts";
import { runCalls, type Plan, type Running } from "./run-calls.ts";
import type { Delivery, Source } from "./source.ts";

/** A delivery whose state the test sets. It reports its outcomes as events. */
class SetDelivery implements Delivery {
  records: ConsumerRecord[];
  readonly partition = FIRST;
  readonly failures = { isClean: true, successes: 0, isOfJob: false } as PartitionFailures;
  hasWaited = false;
  readonly lost = new AbortController();
  readonly signal = this.lost.signal;
  readonly ending = new AbortController();
  readonly waits = this.ending.signal;
  orderName: string | undefined;
  runsAlone = false;
  hasFailed = false;
  wanted = true;
  handedOut: Promise<void> | undefined;
  readonly errors = new Map<number, Error>();
  events: string[] = [];

  constructor(...offsets: number[]) {
    this.records = offsets.map((offset) => ({ offset, isRerun: false }) as ConsumerRecord);
  }

  get offset(): number {
    return this.records[0]!.offset;
  }

  readonly errorOf = ({ offset }: ConsumerRecord): Error | undefined => this.errors.get(offset);
  readonly isLost = (): boolean => false;
  readonly isWanted = (): boolean => this.wanted;
  readonly failed = (): void => void (this.hasWaited = true);
  readonly setAtWork = (): void => undefined;
  readonly end = (): undefined => undefined;
  readonly stuck = (): void => void this.events.push(`stuck ${this.offset}`);

  handOut(count: number): ConsumerRecord[] | Promise<ConsumerRecord[]> {
    const records = this.records.slice(0, count);
    return this.handedOut?.then(() => records) ?? records;
  }

  done(count: number, outcome: string): void {
    this.events.push(`${outcome} ${offsetsOf(this.records.splice(0, count))}`);
  }
}

function offsetsOf(given: Given): string {
  return [given]
    .flat()
    .map(({ offset }) => offset)
    .join("");
}

/** An engine whose calls and recoveries end when the test says so. They go by the offsets of their records. */
class Run {
  readonly running: Running;
  readonly signals = new Map<string, AbortSignal>();
  keepAlives = 0;
  readonly #scene: ConsumerScene;
  readonly #events: string[] = [];
  readonly #calls = new Map<string, PromiseWithResolvers<unknown>>();
  readonly #recoveries = new Map<number, PromiseWithResolvers<Recovery>>();

  constructor(scene: ConsumerScene, deliveries: SetDelivery[], changes: Partial<Plan> = {}) {
    this.#scene = scene;
    const events = this.#events;
    for (const delivery of deliveries) delivery.events = events;
    const ended = Promise.withResolvers<undefined>();
    const source: Source = {
      take: () => deliveries.shift() ?? ended.promise,
      keepAlive: () => this.keepAlives++,
      end: () => ended.resolve(undefined),
      close: async (isComplete) => void events.push(isComplete ? "close" : "abandon"),
    };
    const retries: Pick<RecordRetries, "recover" | "reject"> = {
      recover: (failed, _, errors) => this.#recovery(failed, `error ${errors} of`),
      reject: (failed) => this.#recovery(failed, "reject"),
    };
    const plan: Plan = {
      cluster: scene.cluster,
      group: "g",
      timeoutMs: 60_000,
      maxPollIntervalMs: 300_000,
      concurrency: 10,
      isBatched: true,
      pausesAll: false,
      retries: retries as RecordRetries,
      onError: (thrown) => void events.push(`ends with ${(thrown as { code: string }).code}`),
      ...changes,
    };
    this.running = runCalls(source, plan, (given, { signal }) => {
      const name = offsetsOf(given);
      events.push(`call ${name}`);
      this.signals.set(name, signal);
      this.#calls.set(name, Promise.withResolvers());
      return this.#calls.get(name)!.promise;
    });
    this.running.done.catch(({ code }) => events.push(`rejects with ${code}`));
  }

  #recovery({ record: { offset } }: FailedRecord, kind: string): Promise<Recovery> {
    this.#events.push(`${kind} ${offset}`);
    this.#recoveries.set(offset, Promise.withResolvers());
    return this.#recoveries.get(offset)!.promise;
  }

  /** Lets some time pass, and checks the events since the last check. */
  async expect(...events: string[]): Promise<void> {
    await this.#scene.pass();
    assert.deepEqual(this.#events.splice(0), events);
  }

  finish(name: string, result?: unknown): this {
    this.#calls.get(name)!.resolve(result);
    return this;
  }

  fail(name: string, error = new Error("failed")): this {
    this.#calls.get(name)!.reject(error);
    return this;
  }

  recover(offset: number, recovery: Recovery): this {
    this.#recoveries.get(offset)!.resolve(recovery);
    return this;
  }
}

testConsumer("a stop closes the source after the last call", async (scene) => {
  const run = new Run(scene, [new SetDelivery(0), new SetDelivery(1)]);
  void run.running.stop(1_000);
  await run.expect("call 0", "call 1");
  await run.finish("0").expect("success 0");
  await run.finish("1").expect("success 1", "close");
});

testConsumer("a fenced call ends the run with its error, and uses up no attempt", async (scene) => {
  const run = new Run(scene, [new SetDelivery(0), new SetDelivery(1), new SetDelivery(2)]);
  await run.expect("call 0", "call 1", "call 2");
  run.fail("0", brokerError(ErrorCode.PRODUCER_FENCED, {}, "fenced"));
  await run.expect("ends with PRODUCER_FENCED");
  await run.fail("1", brokerError(ErrorCode.FENCED_INSTANCE_ID, {}, "fenced")).expect();
  await run.fail("2").expect("abandon", "rejects with PRODUCER_FENCED");
});

testConsumer("after a stop has given up, no call begins and no record is done", async (scene) => {
  const late = new SetDelivery(2);
  const decoded = Promise.withResolvers<void>();
  late.handedOut = decoded.promise;
  const run = new Run(scene, [new SetDelivery(0), new SetDelivery(1), late]);
  await run.expect("call 0", "call 1");
  await run.fail("1").expect("error 1 of 1");
  await run.running.stop(0);
  await run.expect();
  decoded.resolve();
  await run.finish("0").recover(1, "dead").expect("close");
});

testConsumer("the call of a lost delivery is aborted, and has no outcome", async (scene) => {
  const [returning, throwing] = [new SetDelivery(0), new SetDelivery(1)];
  const run = new Run(scene, [returning, throwing]);
  await run.expect("call 0", "call 1");
  for (const { lost } of [returning, throwing]) lost.abort();
  assert.equal(run.signals.get("0")!.aborted, true);
  await run.finish("0").fail("1").expect();
});

testConsumer("a call waits for the call of a lost delivery in its order", async (scene) => {
  const [lost, again] = [new SetDelivery(0), new SetDelivery(1)];
  const decoded = Promise.withResolvers<void>();
  lost.orderName = again.orderName = "key";
  again.handedOut = decoded.promise;
  const run = new Run(scene, [lost, again]);
  await run.expect("call 0");
  lost.lost.abort();
  decoded.resolve();
  await run.expect();
  await run.finish("0").expect("call 1");
});

testConsumer("only a retry that may hang is aborted when its wait must end", async (scene) => {
  const [retry, first] = [new SetDelivery(0), new SetDelivery(1)];
  retry.hasFailed = true;
  const run = new Run(scene, [retry, first]);
  await run.expect("call 1", "call 0");
  for (const { ending } of [retry, first]) ending.abort();
  assert.deepEqual([run.signals.get("0")!.aborted, run.signals.get("1")!.aborted], [true, false]);
  await run.fail("0").finish("1").expect("success 1");
});

for (const [what, isOfJob, isSlow, isAborted] of [
  ["a record that has timed out", false, true, true],
  ["a record that has failed in time", false, false, false],
  ["a job that has timed out", true, true, false],
] as const) {
  testConsumer(
    `the retry of ${what} is ${isAborted ? "aborted" : "awaited"} at an end`,
    async (scene) => {
      const delivery = new SetDelivery(0);
      Object.assign(delivery.failures, { isOfJob });
      const run = new Run(scene, [delivery], { timeoutMs: 1_000 });
      await scene.pass(isSlow ? 1_100 : 100);
      await run.fail("0").expect("call 0", "error 1 of 0");
      await run.recover(0, "retry").expect("call 0");
      delivery.ending.abort();
      assert.equal(run.signals.get("0")!.aborted, isAborted);
    },
  );
}

testConsumer("a record that turns out to be undecodable gets no retry", async (scene) => {
  const delivery = new SetDelivery(0);
  const run = new Run(scene, [delivery]);
  await run.expect("call 0");
  delivery.errors.set(0, new Error("invalid"));
  await run.fail("0").expect("reject 0");
});

testConsumer("a failed batch is halved until its bad record runs alone", async (scene) => {
  const run = new Run(scene, [new SetDelivery(0, 1, 2, 3, 4, 5, 6)]);
  await run.expect("call 0123456");
  await run.fail("0123456", new RetryLater()).expect("error 1 of 0");
  await run.recover(0, "retry").expect("call 0123456");
  await run.fail("0123456").expect("call 0123");
  await run.fail("0123").expect("call 01");
  await run.fail("01").expect("call 0");
  await run.fail("0").expect("error 1 of 0");
  await run.recover(0, "retry").expect("call 0");
  await run.fail("0").expect("error 2 of 0");
  await run.recover(0, "dead").expect("letter 0", "call 1");
  await run.fail("1").expect("error 1 of 1");
  await run.recover(1, "dead").expect("letter 1", "call 23");
  await run.finish("23").expect("success 23", "call 456");
  await run.fail("456").expect("call 45");
  await run.finish("45").expect("success 45", "call 6");
  await run.fail("6").expect("error 1 of 6");
  await run.recover(6, "cancelled").expect();
});

testConsumer("a batch that is too slow is halved, whatever it throws", async (scene) => {
  const run = new Run(scene, [new SetDelivery(0, 1)], { timeoutMs: 1_000 });
  await scene.pass(1_100);
  await run.fail("01", new RetryLater()).expect("call 01", "call 0");
});

for (const [recovery, events] of [
  ["dead", ["letter 1", "call 2"]],
  ["cancelled", []],
] as const) {
  testConsumer(`an undecodable record gets no call, and is then ${recovery}`, async (scene) => {
    const delivery = new SetDelivery(0, 1, 2);
    delivery.errors.set(1, new Error("invalid"));
    const run = new Run(scene, [delivery]);
    await run.expect("call 0");
    await run.finish("0").expect("success 0", "reject 1");
    await run.recover(1, recovery).expect(...events);
  });
}

testConsumer(
  "a record that its source has taken back gets no call and no letter",
  async (scene) => {
    const [healthy, undecodable] = [new SetDelivery(0), new SetDelivery(1)];
    undecodable.errors.set(1, new Error("invalid"));
    healthy.wanted = undecodable.wanted = false;
    await new Run(scene, [healthy, undecodable]).expect();
  },
);

testConsumer(
  "a record that runs alone has no other beside it, also in its batch",
  async (scene) => {
    const suspect = new SetDelivery(1, 2);
    suspect.runsAlone = true;
    const run = new Run(scene, [new SetDelivery(0), suspect, new SetDelivery(3)]);
    await run.expect("call 0");
    await run.finish("0").expect("success 0", "call 1");
    suspect.runsAlone = false;
    await run.finish("1").expect("success 1", "call 3", "call 2");
  },
);

testConsumer("a rate limit holds up the rest of a batch in another lane", async (scene) => {
  const run = new Run(scene, [new SetDelivery(0), new SetDelivery(1, 2)]);
  await run.expect("call 0", "call 12");
  await run.fail("12").expect("call 1");
  run.fail("0", new RetryLater("busy", { afterMs: 1_000, pauseAll: true }));
  await run.expect("error 1 of 0");
  await run.finish("1").expect("success 1");
  await scene.pass(1_000);
  await run.expect("call 2");
});

testConsumer("a record is done only when all promises of a returned list are", async (scene) => {
  const run = new Run(scene, [new SetDelivery(0)]);
  const part = Promise.withResolvers<void>();
  await run.expect("call 0");
  await run.finish("0", [part.promise]).expect();
  part.reject(new Error("failed"));
  await run.expect("error 1 of 0");
});

testConsumer("a source learns of each record that waits for a retry or a letter", async (scene) => {
  const [failing, undecodable] = [new SetDelivery(0), new SetDelivery(1)];
  undecodable.errors.set(1, new Error("invalid"));
  const run = new Run(scene, [failing, undecodable]);
  await run.expect("call 0", "reject 1");
  await run.fail("0").expect("error 1 of 0");
  assert.deepEqual([failing.hasWaited, undecodable.hasWaited], [true, true]);
});

testConsumer("a record that has failed before runs singly in a new batch", async (scene) => {
  const delivery = new SetDelivery(0, 1, 2);
  const attemptsOf = (offset: number): number => (offset === 2 ? 1 : 0);
  Object.assign(delivery.failures, { isClean: false, attemptsOf });
  const run = new Run(scene, [delivery]);
  await run.expect("call 01");
  await run.finish("01").expect("success 01", "call 2");
});

testConsumer(
  "a retry whose wait for a slot is ended gets no call, and frees its share",
  async (scene) => {
    const [ending, other] = [new SetDelivery(0), new SetDelivery(1)];
    const run = new Run(scene, [ending, other, new SetDelivery(2)], { concurrency: 1 });
    await run.expect("call 0");
    await run.fail("0").expect("error 1 of 0", "call 1");
    await run.fail("1").expect("error 1 of 1", "call 2");
    await run.recover(0, "retry").recover(1, "retry").expect();
    ending.ending.abort();
    await run.finish("2").expect("success 2", "call 1");
    assert.equal(run.running.isAtWork, true);
  },
);

testConsumer(
  "a stop closes the source at once, although a rate limit holds up all calls",
  async (scene) => {
    const run = new Run(scene, [new SetDelivery(0)], { concurrency: 1 });
    await run.expect("call 0");
    run.fail("0", new RetryLater("busy", { afterMs: 60_000, pauseAll: true }));
    await run.expect("error 1 of 0");
    await run.running.stop(1_000);
    await run.recover(0, "cancelled").expect("close");
  },
);

testConsumer(
  "a record whose codec was unavailable gets another call, and no letter",
  async (scene) => {
    const delivery = new SetDelivery(0);
    delivery.errors.set(0, new RetryLater("the registry is unavailable"));
    await new Run(scene, [delivery]).expect("call 0");
  },
);

/** A delivery whose first record has failed in a former instance. */
function retried(first: number, ...later: number[]): SetDelivery {
  const delivery = new SetDelivery(first, ...later);
  const attemptsOf = (offset: number): number => (offset === first ? 1 : 0);
  Object.assign(delivery.failures, { isClean: false, attemptsOf });
  delivery.hasFailed = true;
  return delivery;
}

testConsumer("only the call of a retry counts towards the share of retries", async (scene) => {
  const [ending, recovering] = [new SetDelivery(5), retried(1, 2)];
  ending.runsAlone = true;
  ending.ending.abort();
  const deliveries = [ending, new SetDelivery(0), recovering, retried(3), retried(4)];
  const run = new Run(scene, deliveries, { concurrency: 2 });
  await run.expect("call 0", "call 1");
  await run.finish("0").expect("success 0");
  await run.finish("1").expect("success 1", "call 2", "call 3");
  await run.finish("2").expect("success 2");
  await run.finish("3").expect("success 3", "call 4");
});

testConsumer("the record after a successful retry is awaited at an end", async (scene) => {
  const delivery = retried(0, 1);
  const run = new Run(scene, [delivery]);
  await run.expect("call 0");
  await run.finish("0").expect("success 0", "call 1");
  delivery.ending.abort();
  await run.finish("1").expect("success 1");
});

testConsumer("a retry whose wait for its share is ended gets no call", async (scene) => {
  const ending = retried(1);
  const run = new Run(scene, [retried(0), ending], { concurrency: 2 });
  await run.expect("call 0");
  ending.ending.abort();
  await run.expect();
});

testConsumer("a rate limit holds up a retry that was just given a slot", async (scene) => {
  const deliveries = [0, 1, 2, 3].map((offset) => new SetDelivery(offset));
  const run = new Run(scene, deliveries, { concurrency: 3 });
  await run.expect("call 0", "call 1", "call 2");
  await run.fail("0").expect("error 1 of 0", "call 3");
  await run.recover(0, "retry").expect();
  const busy = new RetryLater("busy", { afterMs: 1_000, pauseAll: true });
  await run
    .finish("1")
    .finish("2")
    .fail("3", busy)
    .expect("success 1", "success 2", "error 1 of 3");
  deliveries.push(new SetDelivery(4), new SetDelivery(5));
  await scene.pass(1_000);
  await run.expect("call 4", "call 5", "call 0");
});

testConsumer("the timeout aborts a running call, and none that has returned", async (scene) => {
  const run = new Run(scene, [new SetDelivery(0), new SetDelivery(1)], { timeoutMs: 1_000 });
  await run.expect("call 0", "call 1");
  await run.finish("0").expect("success 0");
  await scene.pass(1_000);
  assert.deepEqual([run.signals.get("0")!.aborted, run.signals.get("1")!.aborted], [false, true]);
});

testConsumer(
  "a slow call keeps its member alive, several times in each interval",
  async (scene) => {
    const run = new Run(scene, [new SetDelivery(0)], { maxPollIntervalMs: 1_000 });
    await scene.pass(1_100);
    assert.equal(run.keepAlives, 4);
  },
);

/** A delivery whose call will be stuck. `sinceMs` gets the time that its note would have. */
function hanging(offset: number): SetDelivery & { sinceMs?: number } {
  const delivery = new SetDelivery(offset);
  const stuck: PartitionFailures["stuck"] = (_, __, sinceMs) =>
    void Object.assign(delivery, { sinceMs });
  Object.assign(delivery.failures, { stuck });
  return delivery;
}

testConsumer("a call is stuck five seconds after its timeout, since its start", async (scene) => {
  await scene.pass(1_000);
  const beganMs = scene.cluster.platform.clock.nowMs();
  const delivery = hanging(0);
  const run = new Run(scene, [delivery], { timeoutMs: 10_000 });
  await scene.pass(14_900);
  await run.expect("call 0");
  await scene.pass(198);
  await run.expect("stuck 0");
  assert.deepEqual([delivery.sinceMs, run.running.stuckAgeMs], [beganMs, 15_100]);
});

testConsumer(
  "a record that runs alone waits for no stuck call, but for later ones",
  async (scene) => {
    const suspect = new SetDelivery(1, 2);
    suspect.runsAlone = true;
    const run = new Run(scene, [hanging(0), suspect], { timeoutMs: 1_000 });
    await scene.pass(2_100);
    await run.expect("call 0", "stuck 0", "call 1");
    await run.fail("0").expect("error 1 of 0");
    await run.recover(0, "retry").expect();
    await run.finish("1").expect("success 1", "call 0");
  },
);
