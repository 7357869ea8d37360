import { Readable } from "node:stream";
import type { LogPosition } from "../../src/common/core/topic-partition.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import type { ConsumerRecord } from "../../src/libraries/client/reading/consumer-record.ts";
import type { TestBrokerOptions } from "../../src/testing/index.ts";
import {
  rangeNotes,
  resolveRanges,
  type RangeRequest,
  type ResolveOptions,
  type SelectedRanges,
} from "../../src/tools/selection/partition-ranges.ts";
import { scanRanges } from "../../src/tools/selection/selection-scan.ts";
import { KitScene, numbers } from "../client/kit-scene.fixture.ts";

export const EARLIEST: LogPosition = { kind: "earliest" };
export const LATEST: LogPosition = { kind: "latest" };
export const ALL: RangeRequest = { topics: ["orders"], from: EARLIEST, until: LATEST };
export const offset = (at: number): LogPosition => ({ kind: "offset", offset: at });
export const last = (count: number): LogPosition => ({ kind: "last", count });

export interface Entry {
  readonly offset: number;
  readonly timestamp: number;
  readonly isAborted: boolean;
}

/** What a partition must hold after its script. */
export interface Log {
  readonly entries: readonly Entry[];
  readonly first: number;
  readonly stableEnd: number;
  readonly end: number;
}

export interface Answer {
  /** By partition. */
  readonly offsets: number[][];
  readonly notes: string[];
  readonly selected: SelectedRanges;
}

/**
 * The topic `orders`, with a script for each partition. `3` is a record with a timestamp of three seconds, and `3*10` ten of them.
 * After `c`, `a` or `o` they are in a committed, aborted or open transaction. `|` deletes the records before it.
 */
export class Logs implements AsyncDisposable {
  readonly scene: KitScene;
  readonly kafka: Kafka;
  readonly logs: Log[] = [];
  readonly warnings: string[];
  readonly #zeroMs: number;

  private constructor(scene: KitScene, kafka: Kafka, warnings: string[]) {
    this.scene = scene;
    this.kafka = kafka;
    this.warnings = warnings;
    this.#zeroMs = scene.broker.clock.nowMs() - 3_600_000;
  }

  static async write(scripts: readonly string[], options?: TestBrokerOptions): Promise<Logs> {
    const scene = await KitScene.open(options);
    const warnings: string[] = [];
    const warn = (message: string): void => void warnings.push(message);
    const logger = { warn, error: warn, info: () => undefined, debug: () => undefined };
    const logs = new Logs(scene, await scene.connect({ logger }), warnings);
    const partitions = scripts.length;
    await logs.kafka.admin.createTopic({ name: "orders", partitions, replicationFactor: 1 });
    for (const [partition, script] of scripts.entries())
      logs.logs.push(await logs.#write(partition, script));
    return logs;
  }

  async #write(partition: number, script: string): Promise<Log> {
    const entries: Entry[] = [];
    let [first, stableEnd, end] = [0, Infinity, 0];
    for (const step of script.split(" ").filter(Boolean)) {
      if (step === "|") {
        first = end;
        await this.kafka.admin.deleteRecords([{ topic: "orders", partition, before: first }]);
        continue;
      }
      const [, kind, seconds, count = 1] = /^([cao]?)([\d.]+)(?:\*(\d+))?$/.exec(step)!;
      const timestamp = this.#timeMs(Number(seconds));
      const records = numbers(Number(count)).map(() => ({ partition, timestamp, value: "" }));
      if (kind === "o") stableEnd = Math.min(stableEnd, end);
      for (const _ of records) entries.push({ offset: end++, timestamp, isAborted: kind === "a" });
      if (kind === "") {
        await this.kafka.producer().sendAll("orders", records);
        continue;
      }
      const options = { transactionTimeoutMs: 900_000 };
      const transaction = await this.kafka
        .transactionalProducer(`${partition}-${end}`, options)
        .begin();
      await transaction.sendAll("orders", records);
      if (kind === "o") continue;
      await (kind === "c" ? transaction.commit() : transaction.abort());
      // The marker follows the answer.
      await this.scene.pause(100);
      end++;
    }
    return { entries, first, stableEnd: Math.min(stableEnd, end), end };
  }

  #timeMs(seconds: number): number {
    return this.#zeroMs + Math.round(seconds * 1_000);
  }

  time(seconds: number): LogPosition {
    return { kind: "time", timeMs: this.#timeMs(seconds) };
  }

  resolve(
    request: Partial<RangeRequest>,
    options: ResolveOptions = { endsAtTransaction: true },
  ): Promise<SelectedRanges> {
    return resolveRanges(this.kafka.cluster, { ...ALL, ...request }, options);
  }

  async read(request: Partial<RangeRequest>, options?: ResolveOptions): Promise<Answer> {
    const selected = await this.resolve(request, options);
    const offsets = this.logs.map((): number[] => []);
    const scan = { ...selected, withUncommitted: request.withUncommitted };
    for await (const records of scanRanges(this.kafka.cluster, "orders", scan))
      for (const record of records) offsets[record.partition]!.push(record.offset);
    return { offsets, selected, notes: rangeNotes({ ...ALL, ...request }, selected) };
  }

  /** A record of the first partition. */
  async recordAt(at: number): Promise<ConsumerRecord> {
    const ranges = [{ topic: "orders", partition: 0, next: at, until: at + 1 }];
    const batches = await Readable.from(
      scanRanges(this.kafka.cluster, "orders", { ranges }),
    ).toArray();
    return batches.flat()[0]!;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.scene[Symbol.asyncDispose]();
  }
}
