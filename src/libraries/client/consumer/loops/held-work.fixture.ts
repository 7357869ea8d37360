import { BatchBuilder, buildBatch } from "../../../../common/records/build.ts";
import { RetryLater } from "../../failures/handler-errors.ts";
import type { ConsumeOptions } from "../consumer-options.ts";
import type { ConsumerScene } from "../consumer-scene.fixture.ts";
import type { Consumer } from "../consumer.ts";
import type { ForEachOptions } from "./for-each-options.ts";

/** A `forEach` of a member, whose calls end when the test says so. */
export class HeldWork {
  readonly consumer: Consumer;
  /** Resolves with the message of the error that ends the loop. */
  readonly ended: Promise<string | void>;
  /** The values of the records for which work has started. */
  started = "";
  readonly #scene: ConsumerScene;
  readonly #calls: PromiseWithResolvers<void>[] = [];

  private constructor(scene: ConsumerScene, options: ForEachOptions, consume: ConsumeOptions) {
    this.#scene = scene;
    this.consumer = scene.consume({ group: "g", ...consume });
    const work = ({ value }: { value: unknown }): Promise<void> => {
      this.started += String(value);
      this.#calls.push(Promise.withResolvers());
      return this.#calls.at(-1)!.promise;
    };
    this.ended = this.consumer.forEach(work, options).catch(({ message }: Error) => message);
  }

  static async start(
    scene: ConsumerScene,
    options: ForEachOptions,
    consume: ConsumeOptions = {},
  ): Promise<HeldWork> {
    const work = new HeldWork(scene, options, consume);
    await scene.pass();
    return work;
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
  async postpone(call: number, afterMs: number): Promise<void> {
    this.#calls[call]!.reject(new RetryLater("busy", { afterMs }));
    await this.#scene.pass();
  }

  async commit(): Promise<number> {
    await this.consumer.commit();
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
