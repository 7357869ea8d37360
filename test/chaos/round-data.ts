import assert from "node:assert/strict";
import { describeAclsAt } from "../../src/libraries/client/calls/acls.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { nodeClock } from "../../src/common/platform/node/clock.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";

export const TABLE = "chaos-table";
/** DeleteRecords moves the start of this topic. */
export const TRIMMED = "chaos-trimmed";
const RECORDS_PER_ROUND = 5;
const DELETED_PER_ROUND = 2;
const SEARCHES_MAX = 15;
const VALUE_BYTES = 300;

export const WITH_ACLS = {
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS",
};

/** The settings of nodes with ACLs, and with many small files of every kind. */
export const SMALL_FILES = {
  ...WITH_ACLS,
  "auto.leader.rebalance.enable": "false",
  // A limit of the size would refuse the large batches that follow an outage.
  "log.roll.ms": "12000",
  "log.index.interval.bytes": "512",
  "log.cleaner.backoff.ms": "1000",
  "log.initial.task.delay.ms": "0",
  "log.retention.check.interval.ms": "1000",
  "log.segment.delete.delay.ms": "1000",
  "metadata.log.segment.ms": "20000",
  "metadata.log.max.record.bytes.between.snapshots": "20000",
  "metadata.max.retention.bytes": "200000",
};

/**
 * Data that is written once and never again, so that no later write can hide its loss. Each round adds an ACL, the offset
 * of a new group, keys of a compacted topic, and records of a topic whose start moves.
 */
export class RoundData {
  readonly principals: string[] = [];
  readonly #groups: string[] = [];
  readonly #table = new Map<string, string>();
  /** By offset. */
  readonly #trimmed: { value: string; timestamp: number }[] = [];

  get #start(): number {
    return this.#groups.length * DELETED_PER_ROUND;
  }

  async create({ admin }: Kafka, replicationFactor: number): Promise<void> {
    const configs = { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01" };
    await admin.createTopic({ name: TABLE, partitions: 1, replicationFactor, configs });
    await admin.createTopic({ name: TRIMMED, partitions: 1, replicationFactor });
  }

  async add(kafka: Kafka): Promise<void> {
    const { admin } = kafka;
    const round = this.#groups.length;
    const producer = kafka.producer();
    for (let i = 0; i < RECORDS_PER_ROUND; i++) {
      const key = i === 0 ? `once-${round}` : `again-${i}`;
      const value = `${round}:${i}`.padEnd(VALUE_BYTES, ".");
      const timestamp = Math.max(Date.now(), (this.#trimmed.at(-1)?.timestamp ?? 0) + 1);
      await Promise.all([
        producer.send(TABLE, { key, value }),
        producer.send(TRIMMED, { value, timestamp }),
      ]);
      this.#table.set(key, value);
      this.#trimmed.push({ value, timestamp });
    }
    const [group, principal] = [`round-${round}`, `User:round-${round}-denied`];
    this.#groups.push(group);
    this.principals.push(principal);
    const rule = { resourceType: "topic", operation: "read", permission: "deny" } as const;
    const outcomes = await Promise.all([
      admin.createAcls([{ ...rule, resourceName: TABLE, principal }]),
      admin.alterGroupOffsets(group, [{ topic: TABLE, partition: 0, offset: round }]),
      admin.deleteRecords([{ topic: TRIMMED, partition: 0, before: this.#start }]),
    ]);
    for (const { error } of outcomes.flat()) if (error) throw error;
  }

  /** A wrong answer fails an assertion. The errors of the client pass through. */
  async verify(kafka: Kafka, brokers: readonly number[]): Promise<void> {
    const table = await readAll(kafka, TABLE);
    assert.deepEqual(new Map(table.map(({ key, value }) => [key, value])), this.#table);
    await this.#verifyTrimmed(kafka);
    const offsets = (await kafka.admin.groupOffsetsOf(this.#groups)).map(({ value, error }) => {
      if (error) throw error;
      return value[0]?.offset;
    });
    assert.deepEqual(offsets, [...this.#groups.keys()]);
    for (const id of brokers) {
      const hasAll = async (): Promise<boolean> => {
        const known = (await describeAclsAt(kafka.cluster, id)).map(({ principal }) => principal);
        const missing = this.principals.filter((principal) => !known.includes(principal));
        // Only the newest rule may still be on its way to a broker.
        if (missing.some((principal) => principal !== this.principals.at(-1))) {
          throw new Error(`node ${id} lacks the ACLs of ${missing.join(", ")}`);
        }
        return missing.length === 0;
      };
      await eventually(nodeClock, `node ${id} has the newest ACL`, hasAll, { withinMs: 30_000 });
    }
  }

  async #verifyTrimmed(kafka: Kafka): Promise<void> {
    const kept = this.#trimmed.map((record, offset) => ({ ...record, offset })).slice(this.#start);
    assert.deepEqual(
      (await readAll(kafka, TRIMMED)).map(({ offset, value }) => [offset, value]),
      kept.map(({ offset, value }) => [offset, value]),
    );
    const step = Math.ceil(kept.length / SEARCHES_MAX);
    for (const { offset, timestamp } of kept.filter((_, i) => i % step === 0)) {
      const query = { topic: TRIMMED, partition: 0, at: { timestamp } };
      const [found] = await kafka.admin.listOffsets([query]);
      if (found?.error) throw found.error;
      assert.equal(found?.value.offset, offset, `the search for the timestamp of offset ${offset}`);
    }
  }
}

export async function readAll(
  kafka: Kafka,
  topic: string,
): Promise<{ offset: number; key: string; value: string }[]> {
  const records = [];
  const consumer = kafka.consume(topic, { from: "earliest", until: "end" });
  for await (const { offset, key, value } of consumer) {
    records.push({ offset, key: String(key), value: String(value) });
  }
  return records;
}
