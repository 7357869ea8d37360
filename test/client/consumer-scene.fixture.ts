import assert from "node:assert/strict";
import type { ConsumeOptions } from "../../src/libraries/client/consumer/consumer-options.ts";
import type { Consumer } from "../../src/libraries/client/consumer/consumer.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import type { Clock } from "../../src/common/platform/clock.ts";
import { yieldToEventLoop } from "../../src/common/platform/waiting.ts";
import { startTarget, uniqueName, type Target } from "./target.fixture.ts";

/** Timestamp of record 0; each later record is one second newer. */
export const FIRST_TIMESTAMP = 1_700_000_000_000;

/** A cluster with topics whose records contain their numbers. */
export class ConsumerScene {
  readonly target: Target;
  readonly clock: Clock;
  readonly kafka: Kafka;

  private constructor(target: Target, kafka: Kafka) {
    this.target = target;
    this.clock = target.clock;
    this.kafka = kafka;
  }

  static async open(settings: readonly string[] = []): Promise<ConsumerScene> {
    const target = await startTarget(settings);
    return new ConsumerScene(target, await target.connect({ clientId: "consumer" }));
  }

  async close(): Promise<void> {
    await this.kafka.close();
    await this.target.close();
  }

  /** Lets everything else run that is ready now. No virtual time passes meanwhile. */
  turn(): Promise<void> {
    return yieldToEventLoop(this.clock);
  }

  /** Checks a duration of virtual time. At a real broker a duration tells only how busy the machine is. */
  assertQuickerThan(limitMs: number, tookMs: number): void {
    assert.ok(tookMs < (this.target.broker === undefined ? Infinity : limitMs), `${tookMs} ms`);
  }

  async makeTopic(partitions = 1, configs: Record<string, string> = {}): Promise<string> {
    const name = uniqueName("consumer");
    await this.kafka.admin.createTopic({ name, partitions, replicationFactor: 1, configs });
    return name;
  }

  /** Writes `v<from>`, `v<from + 1>` … to the partitions of a topic in turn. */
  async produce(topic: string, count: number, { partitions = 1, from = 0 } = {}): Promise<void> {
    const producer = this.kafka.producer({ checkRetention: false });
    const records = Array.from({ length: count }, (_, i) => ({
      key: `k${(from + i) % 7}`,
      value: `v${from + i}`,
      partition: (from + i) % partitions,
      timestamp: FIRST_TIMESTAMP + (from + i) * 1_000,
    }));
    await producer.sendAll(topic, records);
    await producer.close();
  }

  /** Reads a topic to the ends of its partitions. */
  async readAll(topic: string, options: ConsumeOptions = {}): Promise<string[]> {
    const consumer = this.kafka.consume(topic, { until: "end", ...options });
    const texts: string[] = [];
    for await (const record of consumer) texts.push(textOf(record));
    await consumer.close();
    return texts;
  }

  /** The committed offsets of a group, by partition. */
  async committed(group: string): Promise<number[]> {
    const offsets = await this.kafka.admin.groupOffsets(group);
    return [...offsets].sort((a, b) => a.partition - b.partition).map(({ offset }) => offset);
  }
}

export function textOf({ value }: { readonly value: Buffer | null }): string {
  return value?.toString() ?? "null";
}

/** Reads the next `count` records, which then count as processed. */
export async function take(consumer: Consumer<string>, count: number): Promise<string[]> {
  const texts: string[] = [];
  if (count === 0) return texts;
  for await (const record of consumer) {
    texts.push(textOf(record));
    if (texts.length < count) continue;
    consumer.seek(record, record.offset + 1);
    break;
  }
  return texts;
}

/** `v<from>` up to, but not including, `v<to>`. */
export function values(from: number, to: number): string[] {
  return Array.from({ length: to - from }, (_, i) => `v${from + i}`);
}
