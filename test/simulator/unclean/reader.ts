import type { Consumer } from "../../../src/libraries/client/consumer/consumer.ts";
import { KafkaError } from "../../../src/libraries/client/errors/errors.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import type { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import type { Scene } from "../workloads/scene.ts";
import { describeRecord, findDifference } from "./write-ledger.ts";

/** A `failing` reader gets an error for a truncation, and seeks to the offset that it names. */
export const readerKinds = ["automatic", "failing", "group"] as const;
type ReaderKind = (typeof readerKinds)[number];

const PAUSE_PROBABILITY = 0.03;
const PAUSE_MS_MAX = 10_000;

/** A consumer that keeps a copy of a partition. If it goes back, it drops the end of its copy. */
export class Reader {
  readonly #scene: Scene;
  readonly #kind: ReaderKind;
  readonly #name: string;
  readonly #place: { readonly topic: string; readonly partition: number };
  readonly #random: SimRandom;
  readonly #consumer: Consumer<string>;
  readonly #copy: { readonly id: number; readonly offset: number }[] = [];
  readonly #delivered = new Set<string>();

  constructor(scene: Scene, kafka: Kafka, topic: string, kind: ReaderKind) {
    this.#scene = scene;
    this.#kind = kind;
    this.#name = `the ${kind} reader`;
    this.#place = { topic, partition: 0 };
    this.#random = scene.random(this.#name);
    const groupProtocol = this.#random.pick(["classic", "auto"] as const);
    this.#consumer = kafka.consume(topic, {
      metadataMaxAgeMs: 2000,
      ...(kind === "group" && { group: "readers", groupProtocol }),
      ...(kind === "failing" && { onOutOfRange: "fail" as const }),
    });
    this.#read().catch((thrown: unknown) =>
      scene.checkers.clientErrors.thrown(this.#name, thrown, []),
    );
  }

  findDifference(log: readonly string[]): string | undefined {
    // A group may continue at an earlier commit, after records that it has read and an election has brought back.
    const found =
      this.#kind === "group"
        ? log.filter((record) => this.#delivered.has(record))
        : this.#copy.map(describeRecord);
    const difference = findDifference(found, log);
    return difference === undefined ? undefined : `${this.#name} ${difference}`;
  }

  async #read(): Promise<void> {
    for (;;) {
      try {
        for await (const { offset, headers } of this.#consumer) {
          this.#take(Number(String(headers.get("id"))), offset);
          if (!this.#scene.isOver && this.#random.chance(PAUSE_PROBABILITY)) await this.#pause();
        }
        return;
      } catch (thrown) {
        const isTruncation = thrown instanceof KafkaError && thrown.code === "LOG_TRUNCATED";
        if (!isTruncation || this.#kind !== "failing") throw thrown;
        this.#dropFrom(thrown.context.offset!);
        this.#consumer.seek(this.#place, thrown.context.offset!);
      }
    }
  }

  #take(id: number, offset: number): void {
    this.#scene.world.trace.note("client reads", this.#name, offset, id);
    if (this.#dropFrom(offset) && this.#kind === "failing") {
      const message = `${this.#name} goes back to offset ${offset} without an error`;
      this.#scene.history.violate("noticed-truncation", message);
    }
    this.#copy.push({ id, offset });
    this.#delivered.add(describeRecord({ id, offset }));
  }

  /** A slow reader has records in its buffer during an election, and a paused one misses the election. */
  async #pause(): Promise<void> {
    if (this.#random.chance(0.5)) this.#consumer.pause([this.#place]);
    await this.#scene.sleep(this.#random.below(PAUSE_MS_MAX));
    this.#consumer.resume();
  }

  #dropFrom(offset: number): boolean {
    const index = this.#copy.findIndex((record) => record.offset >= offset);
    if (index < 0) return false;
    this.#copy.length = index;
    this.#scene.world.trace.milestone("reader goes back", this.#name, offset);
    this.#scene.world.trace.reached("readers that went back");
    return true;
  }
}
