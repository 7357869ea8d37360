import type { Consumer } from "../../../src/libraries/client/consumer/consumer.ts";
import type { ConsumeOptions } from "../../../src/libraries/client/consumer/consumer-options.ts";
import type { ConsumerRecord } from "../../../src/libraries/client/reading/consumer-record.ts";
import type { ClientGroup } from "../checkers/groups/group-progress.ts";
import { ClientReader } from "../checkers/client/polls.ts";
import type { ClientPartition, ClientTopic } from "../history/client-history.ts";
import type { Scene } from "./scene.ts";
import type { Assignor, ClientGroupPlan } from "../knobs/client-plan.ts";
import { readRecordId } from "../history/sent-records.ts";
import { ClientActor, type ClientSession } from "./client-actor.ts";

const LONG_WORK_MS_MAX = 3000;
const LONG_WORK_PROBABILITY = 0.01;
const BREAK_PROBABILITY = 0.02;
const COMMIT_PROBABILITY = 0.2;
const SEEK_PROBABILITY = 0.1;
const PAUSE_MS_MAX = 2000;
const COMMIT_MS_MAX = 90_000;
const SLOW_FETCH_WAIT_MS = 20;

/** Errors of a manual commit: the member was removed, or no response came in time. */
const commitErrors = [
  "CLOSED",
  "TIMED_OUT",
  "REBALANCE_IN_PROGRESS",
  "ILLEGAL_GENERATION",
  "STALE_MEMBER_EPOCH",
  "FENCED_MEMBER_EPOCH",
  "UNKNOWN_MEMBER_ID",
  "FENCED_INSTANCE_ID",
  "CONNECTION_CLOSED",
] as const;

/** The ways to consume records. */
const loopKinds = ["records", "batches", "for each", "poll"] as const;
type LoopKind = (typeof loopKinds)[number];

interface Reading {
  readonly session: ClientSession;
  readonly consumer: Consumer<string[] | RegExp>;
  readonly reader: ClientReader;
  readonly options: ConsumeOptions;
  /** The current way to consume. */
  kind: LoopKind;
}

/** The subscription and group of a consumer. */
export interface ConsumerPlan {
  readonly topics: readonly ClientTopic[];
  readonly group: string | undefined;
  /** The same for all members of a group. */
  readonly assignors: readonly [Assignor] | undefined;
  readonly protocol: ClientGroupPlan["protocol"];
}

/** Uses the consumer of the client in all its ways, with and without a group. */
export class ClientConsumer extends ClientActor {
  readonly group: ClientGroup | undefined;
  readonly topics: readonly ClientTopic[];
  readonly #plan: ConsumerPlan;
  #reading: Reading | undefined;

  /** Without a group it reads all partitions from the beginning, and seeks. */
  constructor(scene: Scene, name: string, plan: ConsumerPlan) {
    super(scene, name);
    this.topics = plan.topics;
    this.#plan = plan;
    const { groupProgress } = scene.checkers;
    this.group = plan.group === undefined ? undefined : groupProgress.group(plan.group);
  }

  /** The assigned partitions. */
  get assignment(): readonly ClientPartition[] {
    const assignment = this.#reading?.consumer.assignment ?? [];
    return assignment.map(({ topic, partition }) => this.#partitionOf(topic, partition));
  }

  /** Whether its position is at the end of every partition. */
  get isAtEnd(): boolean {
    const { consumer } = this.#reading ?? {};
    if (consumer === undefined) return false;
    return this.topics.every((topic) =>
      topic.partitions.every((partition) => {
        const place = { topic: topic.name, partition: partition.index };
        if (!consumer.assignment.some((one) => isSame(one, place))) return false;
        return (consumer.position(place) ?? 0) >= partition.end;
      }),
    );
  }

  protected opened(session: ClientSession): void {
    const { scene } = this;
    const options = this.#options();
    const names = this.topics.map(({ name }) => name);
    const isByPattern = this.#isMixed && this.random.chance(0.5);
    const topics = isByPattern ? new RegExp(`^(${names.join("|")})$`) : names;
    const consumer = session.kafka.consume<string[] | RegExp>(topics, options);
    const reader = new ClientReader(`${this.name}#${session.number}`, this.group === undefined);
    const reading: Reading = { session, consumer, reader, options, kind: "records" };
    this.#reading = reading;
    void this.#watchRebalances(reading);
    this.#loop(reading).catch((thrown: unknown) => {
      scene.checkers.clientErrors.thrown(this.name, thrown, []);
    });
  }

  protected act({ process }: ClientSession): void {
    const reading = this.#reading;
    if (reading === undefined) return;
    const { random } = this;
    const { consumer } = reading;
    const maySeek = this.group === undefined;
    if (maySeek && random.chance(SEEK_PROBABILITY)) this.#seek(reading);
    else if (random.chance(0.05)) {
      const some = consumer.assignment.filter(() => random.chance(0.5));
      consumer.pause(some);
      // All partitions, as those that a member had when it left its group stay paused for its return.
      const resume = (): void => consumer.resume();
      process.platform.clock.setTimer(random.fraction() * PAUSE_MS_MAX, resume);
    }
  }

  protected override ended(): void {
    this.#reading = undefined;
  }

  get #isMixed(): boolean {
    return this.group !== undefined && this.scene.plan.clients.mixesMembers;
  }

  #options(): ConsumeOptions {
    const { random, group, scene } = this;
    const fetchMinBytes = random.pick([1, 1, 1, 500]);
    const waitMs = random.pick(scene.cluster.nodes.length > 1 ? [100, 500] : [10, 200, 500]);
    const fetchMaxBytes = random.pick([1, 2000, 1_000_000]);
    const fetchPartitionMaxBytes = random.pick([1, 500, 100_000]);
    const prefetchMaxBytes = random.pick([100, 5000, 1_000_000]);
    // Then each fetch waits until its end, for one batch, or the other brokers wait for one that has no records.
    const isSlow =
      fetchMinBytes > Math.min(fetchMaxBytes, fetchPartitionMaxBytes) || prefetchMaxBytes === 100;
    const sizes: ConsumeOptions = {
      fetchMinBytes,
      fetchWaitMs: isSlow ? Math.min(waitMs, SLOW_FETCH_WAIT_MS) : waitMs,
      fetchMaxBytes,
      fetchPartitionMaxBytes,
      prefetchMaxBytes,
      prefetchPartitionBytes: random.pick([1, 1000, 100_000]),
      metadataMaxAgeMs: random.pick([500, 5000]),
    };
    if (group === undefined) return sizes;
    const { assignors, protocol } = this.#plan;
    const isStatic = random.chance(0.2);
    return {
      ...sizes,
      groupProtocol: this.#isMixed ? random.pick(["classic", "auto"]) : protocol,
      group: group.name,
      commit: random.pick(["processed", "processed", { everyMs: 0 }, { everyMs: 200 }, "manual"]),
      sessionTimeoutMs: random.pick([1500, 6000]),
      heartbeatIntervalMs: random.pick([200, 500]),
      rebalanceTimeoutMs: random.pick([2000, 8000]),
      ...(assignors === undefined ? {} : { assignors }),
      ...(isStatic ? { instanceId: `instance of ${this.name}` } : {}),
    };
  }

  async #watchRebalances({ consumer, reader }: Reading): Promise<void> {
    for await (const { kind, partitions } of consumer.rebalances()) {
      this.scene.world.trace.reached("rebalances");
      for (const { topic, partition } of partitions) {
        this.scene.world.trace.note("client rebalances", reader.name, kind, topic, partition);
        this.scene.checkers.polls.rebalanced(reader, this.#partitionOf(topic, partition));
      }
    }
  }

  /** Runs one loop after the other until the consumer is closed. */
  async #loop(reading: Reading): Promise<void> {
    const { consumer, session } = reading;
    while (!consumer.isClosed) {
      try {
        await this.#iterate(reading);
      } catch (thrown) {
        // Loops end when the consumer is closed; `poll` throws.
        const expected = consumer.isClosed && reading.kind === "poll" ? ["CLOSED"] : [];
        // The coordinator was away while the session of the killed process before this one ended.
        if (reading.options.instanceId !== undefined) expected.push("UNRELEASED_INSTANCE_ID");
        const what = `${reading.kind} of ${reading.reader.name}`;
        this.scene.checkers.clientErrors.thrown(what, thrown, expected);
        if (!consumer.isClosed) this.renew(session);
        return;
      }
      // After a long pause between two loops the member leaves its group.
      const pauseMs = this.random.chance(0.1) ? 1000 : 20;
      await this.sleepIn(session, this.random.fraction() * pauseMs);
    }
  }

  async #iterate(reading: Reading): Promise<void> {
    const { random } = this;
    const { consumer } = reading;
    const kind = random.pick(loopKinds);
    reading.kind = kind;
    this.scene.world.trace.note("client reads on", reading.reader.name, kind);
    if (kind === "records") {
      for await (const record of consumer) {
        await this.#workOn(reading, record);
        if (!random.chance(BREAK_PROBABILITY)) continue;
        this.#leave(reading, [record]);
        break;
      }
    } else if (kind === "batches") {
      const max = random.between(1, 20);
      for await (const records of consumer.batches({ max, withinMs: random.pick([0, 50]) })) {
        await this.#workOnAll(reading, records);
        if (!random.chance(BREAK_PROBABILITY)) continue;
        this.#leave(reading, records);
        break;
      }
    } else if (kind !== "poll") {
      await consumer.forEach((record) => this.#workOn(reading, record));
    } else {
      for (let polls = random.between(1, 20); polls > 0 && !consumer.isClosed; polls--) {
        const records = await consumer.poll(random.pick([10, 500]), { max: random.between(1, 20) });
        await this.#workOnAll(reading, records);
      }
    }
  }

  /** Reports that a loop was left during the work on these records. */
  #leave({ reader }: Reading, records: readonly ConsumerRecord[]): void {
    const first = new Map<ClientPartition, number>();
    for (const { topic, partition: index, offset } of records) {
      const partition = this.#partitionOf(topic, index);
      if (!first.has(partition)) first.set(partition, offset);
    }
    for (const [partition, offset] of first) {
      this.scene.checkers.polls.left(reader, partition, offset);
    }
  }

  async #workOnAll(reading: Reading, records: readonly ConsumerRecord[]): Promise<void> {
    for (const record of records) this.#take(reading, record);
    await this.#work(reading);
    for (const record of records) this.#done(record);
    await this.#commit(reading);
  }

  async #workOn(reading: Reading, record: ConsumerRecord): Promise<void> {
    this.#take(reading, record);
    await this.#work(reading);
    this.#done(record);
    await this.#commit(reading);
  }

  #take(reading: Reading, record: ConsumerRecord): void {
    const { scene, group } = this;
    const { consumer, reader } = reading;
    const { topic, offset, value } = record;
    const partition = this.#partitionOf(topic, record.partition);
    const isAssigned = consumer.assignment.some((one) => isSame(one, record));
    if (group !== undefined && !reader.partitions.has(partition)) {
      scene.checkers.groupProgress.begins(group, partition, offset);
    }
    scene.checkers.polls.delivered(reader, { partition, offset, isAssigned, isOrdered: true });
    scene.world.trace.note("client reads", reader.name, partition.name, offset);
    scene.history.emit({ kind: "record seen", partition, offset, id: readRecordId({ value }) });
  }

  async #work({ session }: Reading): Promise<void> {
    const { random, scene } = this;
    // At the end of a run it only catches up.
    if (scene.isOver) return;
    if (random.chance(LONG_WORK_PROBABILITY)) {
      await this.sleepIn(session, random.fraction() * LONG_WORK_MS_MAX);
    } else if (random.chance(0.3)) await this.sleepIn(session, random.fraction() * 10);
  }

  #done(record: ConsumerRecord): void {
    if (this.group === undefined) return;
    const partition = this.#partitionOf(record.topic, record.partition);
    this.scene.checkers.groupProgress.processed(this.group, partition, record.offset);
  }

  /** Commits manually, if the consumer does not commit by itself. */
  async #commit({ consumer, reader, session, options }: Reading): Promise<void> {
    if (options.commit !== "manual" || !this.random.chance(COMMIT_PROBABILITY)) return;
    const { clientErrors, clientPromises } = this.scene.checkers;
    const what = `a commit of ${reader.name}`;
    const ask = clientPromises.asked(what, COMMIT_MS_MAX);
    void session.process.life.ended.then(() => clientPromises.ended(ask));
    try {
      await consumer.commit();
    } catch (thrown) {
      clientErrors.thrown(what, thrown, commitErrors);
    }
    clientPromises.ended(ask);
  }

  #seek({ consumer, reader }: Reading): void {
    const { random } = this;
    const { assignment } = consumer;
    if (assignment.length === 0) return;
    const place = random.pick(assignment);
    const partition = this.#partitionOf(place.topic, place.partition);
    const offset = random.below(partition.end + 1);
    consumer.seek(place, offset);
    this.scene.world.trace.note("client seeks", reader.name, partition.name, offset);
    const { logEnd } = this.scene.cluster.endsOfFormerLeaders(place.topic, place.partition);
    this.scene.checkers.polls.seeked(reader, partition, offset, logEnd < offset);
  }

  #partitionOf(topic: string, partition: number): ClientPartition {
    const found = this.scene.history.clients.topicNamed(topic);
    if (found === undefined) throw new Error(`a record of ${topic}, which was never created`);
    return found.partition(partition);
  }
}

interface Place {
  readonly topic: string;
  readonly partition: number;
}

function isSame(one: Place, other: Place): boolean {
  return one.topic === other.topic && one.partition === other.partition;
}
