import { doneNoteOf, type DoneNote } from "../../../../common/records/done-note.ts";
import { BatchBuilder, buildBatch } from "../../../../common/records/build.ts";
import { RetryLater } from "../../failures/handler-errors.ts";
import { FIRST, type ConsumerScene } from "../../consumer/consumer-scene.fixture.ts";
import type { TopicsToRead } from "../../reading/topic-selection.ts";
import type { WorkerOptions } from "../worker-options.ts";
import { Worker } from "../worker.ts";

export type Changes = Partial<WorkerOptions> & { readonly source?: TopicsToRead };

/** Starts a worker without a dead letter topic. By default it makes one call at a time in the order of partitions. */
export function startWorker(
  scene: ConsumerScene,
  { source = "t", ...options }: Changes,
  work: (given: never) => unknown,
): Worker {
  const all = {
    group: "g",
    from: "earliest",
    deadLetter: false,
    removePredecessors: false,
  } as const;
  const concurrency = options.order === "key" ? 100 : 1;
  return new Worker(
    scene.cluster,
    source,
    { ...all, concurrency, ...options },
    work,
    scene.memberships,
  );
}

/** A worker whose calls end when the test says so. */
export class HeldWork {
  readonly worker: Worker;
  /** Resolves with the message of the error that ends the worker. */
  readonly ended: Promise<string | void>;
  /** The values of the records for which work has started. */
  started = "";
  readonly #scene: ConsumerScene;
  readonly #calls: PromiseWithResolvers<void>[] = [];

  private constructor(scene: ConsumerScene, options: Changes, more: Changes) {
    this.#scene = scene;
    const work = ({ value }: { value: unknown }): Promise<void> => {
      this.started += String(value);
      this.#calls.push(Promise.withResolvers());
      return this.#calls.at(-1)!.promise;
    };
    this.worker = startWorker(scene, { ...options, ...more }, work);
    this.ended = this.worker.done.catch(({ message }: Error) => message);
  }

  static async start(
    scene: ConsumerScene,
    options: Changes,
    more: Changes = {},
  ): Promise<HeldWork> {
    const work = new HeldWork(scene, options, more);
    await scene.pass();
    return work;
  }

  /** Starts a worker in a group that has this commit for the first partition. */
  static async startAt(
    scene: ConsumerScene,
    commit: { readonly offset: number; readonly metadata: string | undefined },
    options: Changes,
  ): Promise<HeldWork> {
    const former = await HeldWork.start(scene, {});
    await former.worker.stop({ drainMs: 0 });
    scene.member.stored = [{ ...FIRST, leaderEpoch: -1, ...commit }];
    return await HeldWork.start(scene, options);
  }

  /** Ends calls by their numbers, which count from 0 in the order of their start. */
  async finish(...calls: number[]): Promise<void> {
    for (const call of calls) {
      this.#calls[call]!.resolve();
      await this.#scene.pass();
    }
  }

  async fail(...calls: number[]): Promise<void> {
    for (const call of calls) {
      this.#calls[call]!.reject(new Error(`call ${call}`));
      await this.#scene.pass();
    }
  }

  /** Fails a call with a request to start no call for this time. */
  async postpone(call: number, afterMs: number, pauseAll = true): Promise<void> {
    this.#calls[call]!.reject(new RetryLater("busy", { afterMs, pauseAll }));
    await this.#scene.pass();
  }

  /** The stored note of the first partition. */
  get note(): DoneNote | undefined {
    return doneNoteOf(this.#scene.member.stored.find(({ partition }) => partition === 0)!);
  }

  async commit(): Promise<number> {
    await this.#scene.pass(1_100);
    return this.#scene.committed;
  }
}

/** Gives the six records these keys; `-` stands for no key. */
export function setKeys({ model }: ConsumerScene, keys: string): void {
  const records = keys.split("").map((key, offset) => ({
    timestamp: 0,
    key: key === "-" ? null : Buffer.from(key),
    value: Buffer.from(String(offset)),
  }));
  const { batches } = model.log("t");
  batches[0] = { ...batches[0]!, bytes: buildBatch(records) };
}

/** Appends a record for each key. Its value is its offset. */
export function appendKeys({ model }: ConsumerScene, partition: number, keys: string): void {
  const log = model.log("t", partition);
  const baseOffset = log.endOffset;
  const values = keys.split("").map((_, index) => String(baseOffset + index));
  const builder = new BatchBuilder({ baseOffset, partitionLeaderEpoch: log.leaderEpoch });
  for (const [index, value] of values.entries())
    builder.appendAt(index, 0, Buffer.from(keys[index]!), Buffer.from(value));
  log.append(values);
  log.batches.push({ ...log.batches.pop()!, bytes: builder.finish() });
  model.changed();
}
