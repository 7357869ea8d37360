import type { RestorePlan } from "../../../src/server/backup/restore/restore-plan.ts";
import { REMOTE_LOG_METADATA_TOPIC } from "../../../src/server/broker/metadata/internal-topics.ts";
import { only } from "../../../src/libraries/client/calls/outcome.ts";
import type { Position } from "../../../src/libraries/client/consumer/consumer-options.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import type { TopicPartition } from "../../../src/common/core/topic-partition.ts";
import type { ClientPlace, ClientTopic } from "../history/client-history.ts";
import { readRecordId } from "../history/sent-records.ts";
import type { Scene } from "../workloads/scene.ts";

const CHECKER = "restored-prefix";

/**
 * Each restored partition is a prefix of the original one, has all that was acknowledged before the time of the point, and
 * takes new records. No group stands beyond its end, and no transaction is open.
 */
export class RestoredRecords {
  readonly #scene: Scene;
  /** By the cluster that was destroyed last. */
  readonly #acknowledged: (ClientPlace & { readonly atMs: number })[] = [];
  /** Where each partition ended after the first restore. No later record of the original cluster may come back. */
  readonly #firstEnds = new Map<string, number>();
  #restoredKey: string | undefined;
  #restores = 0;

  /** The time of a point is by the clock of a broker, so it says nothing if clocks jump. */
  constructor(scene: Scene, { areClocksRight }: { readonly areClocksRight: boolean }) {
    this.#scene = scene;
    scene.history.add(() => ({
      name: CHECKER,
      on: (event) => {
        if (!areClocksRight || event.kind !== "record acknowledged") return;
        const { partition, offset } = event;
        this.#acknowledged.push({ partition, offset, atMs: scene.world.clock.nowMs() });
      },
    }));
  }

  async check(kafka: Kafka, plan: RestorePlan): Promise<void> {
    const ends = await this.#readEnds(kafka);
    this.#checkAcknowledged(plan, ends);
    this.#restores++;
    for (const { group, type } of await kafka.admin.listGroups()) {
      const offsets = await (type === "Share"
        ? shareOffsets(kafka, group)
        : kafka.admin.groupOffsets(group));
      for (const { topic, partition, offset } of offsets) {
        const end = ends.get(`${topic}-${partition}`) ?? 0;
        this.#scene.world.trace.reached("restored offsets of groups");
        if (offset > end)
          this.#fail(`${group} stands at ${offset} in ${topic}-${partition}, which ends at ${end}`);
      }
    }
    for (const topic of this.#scene.history.clients.topics) await this.#read(kafka, topic, ends);
  }

  #checkAcknowledged({ point, image }: RestorePlan, ends: ReadonlyMap<string, number>): void {
    const staleMs = new Map(
      point.stale.map((one) => [
        `${image.topicById(one.topicId)?.name}-${one.partition}`,
        one.timeMs,
      ]),
    );
    const acknowledged = this.#acknowledged.splice(0);
    // A restored cluster without a point of its own goes back to its origin.
    for (const { partition, offset, atMs } of point.key === this.#restoredKey ? [] : acknowledged) {
      const timeMs = staleMs.get(partition.name) ?? point.timeMs;
      if (atMs >= timeMs || offset < (ends.get(partition.name) ?? 0)) continue;
      this.#fail(
        `${partition.name} lacks offset ${offset}, which was acknowledged ${timeMs - atMs} ms before the point`,
      );
    }
    for (const [name, end] of this.#firstEnds)
      if ((ends.get(name) ?? 0) < end) this.#fail(`${name} has lost records of the first restore`);
    if (this.#restores === 0) for (const [name, end] of ends) this.#firstEnds.set(name, end);
    this.#restoredKey = point.key;
  }

  /** By the names of the partitions. */
  async #readEnds({ admin }: Kafka): Promise<Map<string, number>> {
    const ends = new Map<string, number>();
    for (const { name } of await admin.listTopics()) {
      // The brokers write to it meanwhile.
      if (name === REMOTE_LOG_METADATA_TOPIC) continue;
      const stable = await admin.topicOffsets(name, { readCommitted: true });
      const all = await admin.topicOffsets(name);
      for (const [index, { partition, latest }] of all.entries()) {
        ends.set(`${name}-${partition}`, latest ?? -1);
        if (stable[index]?.latest !== latest)
          this.#fail(`${name}-${partition} has an open transaction`);
      }
    }
    return ends;
  }

  async #read(kafka: Kafka, topic: ClientTopic, ends: ReadonlyMap<string, number>): Promise<void> {
    const partitions = topic.partitions.filter(({ name }) => ends.has(name));
    await kafka.producer().sendAll(
      topic.name,
      partitions.map(({ index }) => ({ partition: index, value: `restore ${this.#restores}` })),
    );
    const atMs = this.#scene.world.clock.nowMs();
    for (const partition of partitions)
      this.#acknowledged.push({ partition, offset: ends.get(partition.name)!, atMs });
    const times = partitions.map((): number[] => []);
    for await (const { partition, offset, value, timestamp } of kafka.consume(topic.name, {
      from: "earliest",
      until: "end",
    })) {
      const { name, recordAt } = topic.partition(partition);
      const isRight =
        offset >= (this.#firstEnds.get(name) ?? 0)
          ? String(value) === `restore ${offset === ends.get(name) ? this.#restores : 1}`
          : readRecordId({ value }) === (recordAt.get(offset)?.id ?? -1);
      if (!isRight) this.#fail(`${name} has another record at offset ${offset}`);
      times[partition]!.push(timestamp);
    }
    for (const { name, index } of partitions) {
      const [count, end] = [times[index]!.length, ends.get(name) ?? 0];
      if (count !== end + 1) this.#fail(`${name} gives ${count} of ${end + 1} records`);
      this.#scene.world.trace.reached("restored records", end);
      await this.#search(kafka, { topic: topic.name, partition: index }, times[index]!);
    }
  }

  /** `times` has the timestamp of each offset. */
  async #search({ admin }: Kafka, place: TopicPartition, times: readonly number[]): Promise<void> {
    const name = `${place.topic}-${place.partition}`;
    const timestamp = this.#scene.random(`search in ${name}`).pick(times);
    const { offset } = only(await admin.listOffsets([{ ...place, at: { timestamp } }]));
    const first = times.findIndex((one) => one >= timestamp);
    if (offset !== first)
      this.#fail(`a search by time in ${name} finds offset ${offset} instead of ${first}`);
  }

  #fail(message: string): void {
    this.#scene.history.violate(CHECKER, message);
  }
}

async function shareOffsets({ admin }: Kafka, group: string): Promise<Position[]> {
  const offsets = only(await admin.shareGroupOffsetsOf([group]));
  return offsets.map(({ topic, partition, startOffset }) => ({
    topic,
    partition,
    offset: startOffset ?? 0,
  }));
}
