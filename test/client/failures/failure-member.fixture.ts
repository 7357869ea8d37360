import assert from "node:assert/strict";
import { Consumer } from "../../../src/client/consumer/consumer.ts";
import { createMembership } from "../../../src/client/group/create-membership.ts";
import type { MembershipListener } from "../../../src/client/group/membership.ts";
import type { Kafka } from "../../../src/client/kafka.ts";
import type { RecordOf } from "../../../src/client/reading/topic-selection.ts";
import { json, topic } from "../../../src/index.ts";
import { silentLogger, type LogFields } from "../../../src/logging/logger.ts";
import type { SimRandom } from "../../../src/platform/simulated/random.ts";
import type { KitScene } from "../kit-scene.fixture.ts";
import {
  ATTEMPTS,
  GIVE_UP_MAX,
  placeOf,
  type Entry,
  type FailureLedger,
  type OrderKind,
} from "./failure-ledger.fixture.ts";

export const orders = topic("orders", { key: "string", value: json<OrderKind>(), partitions: 3 });
export const dead = topic("dead", { partitions: 2, config: { "retention.ms": -1 } });
export const results = topic("results", { value: "string", partitions: 1 });

/** Far below the longest back-off, and above the time that a letter or a transaction may still take. */
const HANDOVER_MS_MAX = 6_000;
const DELAY_MAX_MS = 20_000;

type Order = RecordOf<typeof orders>;

/** How the members of a group consume. */
export interface Way {
  readonly protocol: "classic" | "consumer";
  readonly commits: "automatic" | "record" | "transaction";
  readonly concurrency: 1 | 3 | "partition" | "key";
  readonly isBatched: boolean;
}

/** What the members of a run share. */
export interface FailureWorld {
  readonly scene: KitScene;
  readonly random: SimRandom;
  /** The orders by their places. */
  readonly sent: ReadonlyMap<string, Entry>;
  readonly violations: unknown[];
  isOutage: boolean;
  isRepaired: boolean;
}

class InvalidOrder extends Error {}

/** A member with its own client. It reports what it does to the ledger of its group. */
export class FailureMember {
  readonly name: string;
  readonly consumer: Consumer<typeof orders>;
  readonly #world: FailureWorld;
  readonly #ledger: FailureLedger;
  readonly #way: Way;
  readonly #kafka: Kafka;
  readonly #group: string;
  readonly #loop: Promise<void>;
  /** The partitions that this member owns. */
  readonly #owned = new Set<string>();
  #calls = 0;
  #isCrashed = false;

  static async start(
    world: FailureWorld,
    given: { name: string; group: string; way: Way; ledger: FailureLedger },
  ): Promise<FailureMember> {
    let member: FailureMember | undefined;
    const warn = (message: string, fields: LogFields = {}): void =>
      member?.onWarning(message, fields);
    const kafka = await world.scene.connect({
      clientId: given.name,
      logger: { ...silentLogger, warn },
    });
    return (member = new FailureMember(world, kafka, given));
  }

  private constructor(
    world: FailureWorld,
    kafka: Kafka,
    { name, group, way, ledger }: Parameters<typeof FailureMember.start>[1],
  ) {
    this.name = name;
    this.#world = world;
    this.#ledger = ledger;
    this.#way = way;
    this.#kafka = kafka;
    this.#group = group;
    const attempts = (error: unknown): number => (error instanceof InvalidOrder ? 1 : ATTEMPTS);
    const options = {
      group,
      groupProtocol: way.protocol,
      commit: way.commits === "automatic" ? "processed" : "manual",
      retry: { attempts, delayMs: 400, delayMaxMs: DELAY_MAX_MS, giveUpMax: GIVE_UP_MAX },
      deadLetter: dead,
      sessionTimeoutMs: 10_000,
      maxPollIntervalMs: 8_000,
      fetchWaitMs: 2_000,
    } as const;
    this.consumer = new Consumer(kafka.cluster, orders, options, {
      createMembership: async (cluster, membershipOptions, listener) => {
        const membership = await createMembership(
          cluster,
          membershipOptions,
          this.#watched(listener),
        );
        const commit = membership.commit.bind(membership);
        membership.commit = (offsets, deadline) => {
          for (const offset of offsets) this.#check(() => ledger.onCommit(offset));
          return commit(offsets, deadline);
        };
        return membership;
      },
    });
    const { concurrency } = way;
    const loop =
      way.isBatched && (concurrency === 1 || concurrency === "partition")
        ? this.consumer.forEachBatch((batch) => this.#work(batch), { concurrency, max: 4 })
        : this.consumer.forEach((record) => this.#work([record]), { concurrency, maxAtWork: 5 });
    this.#loop = loop.catch((thrown: unknown) => this.#check(() => assert.ifError(thrown)));
  }

  onWarning(message: string, { topic: name, partition, offset, error }: LogFields): void {
    this.#check(() => assert.doesNotMatch(message, /transaction has failed|written twice/));
    if (!message.includes("went to the dead letter topic")) return;
    const place = { partition: `${String(name)}-${Number(partition)}`, offset: Number(offset) };
    const entry = this.#world.sent.get(placeOf(place)) ?? requestAt(place, "valid");
    const isCounted = !(error instanceof InvalidOrder) && !message.includes("cannot be decoded");
    // Letters that were counted before a success of another record are acknowledged after it.
    const slack = this.#way.concurrency === 3 || this.#way.concurrency === "key" ? GIVE_UP_MAX : 0;
    this.#check(() => this.#ledger.onLetter(entry, isCounted, slack));
  }

  /** A back-off delays no shutdown. */
  async close(): Promise<void> {
    await this.#timed("closing", async () => {
      await this.consumer.close();
      await this.#loop;
    });
    await this.#kafka.close();
  }

  crash(): void {
    this.#isCrashed = true;
    this.#kafka.cluster.close();
    void this.consumer.close({ drainMs: 0 }).catch(() => undefined);
  }

  /** A back-off delays no revocation, and does not cost the member its partitions. */
  #watched(listener: MembershipListener): MembershipListener {
    return {
      onFailed: (error) => listener.onFailed(error),
      onAssigned: (partitions) => {
        for (const one of partitions) this.#owned.add(`${one.topic}-${one.partition}`);
        return listener.onAssigned(partitions);
      },
      onRevoked: async (partitions, reason, signal) => {
        const isLeaving = reason === "closing" && !this.consumer.isClosed;
        this.#check(() => assert.ok(reason !== "lost" && !isLeaving, `it is ${reason}`));
        await this.#timed("a revocation", () => listener.onRevoked(partitions, reason, signal));
        for (const one of partitions) this.#owned.delete(`${one.topic}-${one.partition}`);
      },
    };
  }

  async #timed(what: string, work: () => Promise<void>): Promise<void> {
    const { clock } = this.#world.scene.broker;
    const beganMs = clock.nowMs();
    await work();
    const tookMs = clock.nowMs() - beganMs;
    this.#check(() => assert.ok(tookMs <= HANDOVER_MS_MAX, `${what} took ${tookMs} ms`));
  }

  async #work(records: readonly Order[]): Promise<void> {
    const entries = records.map((record) => this.#entryOf(record));
    this.#calls++;
    this.#check(() => this.#checkStart(entries));
    try {
      if (this.#way.commits === "transaction") await this.#transact(entries);
      else await this.#process(entries);
    } catch (thrown) {
      for (const entry of entries) this.#check(() => this.#ledger.onFailure(entry));
      throw thrown;
    } finally {
      this.#calls--;
    }
    for (const entry of entries) this.#check(() => this.#ledger.onSuccess(entry));
    if (this.#way.commits === "record") await this.consumer.commit(records);
  }

  async #transact(entries: readonly Entry[]): Promise<void> {
    const { random } = this.#world;
    await this.#kafka.transaction(`${this.name}-${entries[0]!.partition}`, async (transaction) => {
      for (const entry of entries)
        await transaction.send(results, { value: `${this.#group} ${placeOf(entry)}` });
      await transaction.commitOffsets(this.consumer);
      await this.#process(entries);
    });
    // A crash may come between the commit and this line.
    for (const entry of entries) this.#ledger.onSuccess(entry);
    if (random.chance(0.1)) throw new Error("the program fails after its commit");
  }

  async #process(entries: readonly Entry[]): Promise<void> {
    const { scene, random } = this.#world;
    if (random.chance(0.5)) await scene.pause(random.below(200));
    const { isOutage, isRepaired } = this.#world;
    if (isOutage || this.#isCrashed) throw new Error("the gateway gave no answer within 30 s");
    for (const { kind, offset } of isRepaired ? [] : entries) {
      if (kind === "invalid") throw new InvalidOrder(`order ${offset} is invalid`);
      if (kind === "poison") throw new TypeError(`order ${offset} has no total`);
    }
  }

  /** No record starts before its predecessor in the partition or key is done, and no more run than `concurrency` allows. */
  #checkStart(entries: readonly Entry[]): void {
    const { concurrency } = this.#way;
    const [first] = entries;
    assert.ok(
      first !== undefined && entries.every(({ partition }) => partition === first.partition),
    );
    assert.ok(this.#owned.has(first.partition), `${placeOf(first)} belongs to another member`);
    assert.ok(typeof concurrency !== "number" || this.#calls <= concurrency, "too many calls");
    if (concurrency === 3) return;
    for (const earlier of this.#world.sent.values()) {
      if (earlier.partition !== first.partition || earlier.offset >= first.offset) continue;
      if (concurrency === "key" && earlier.key !== first.key) continue;
      assert.ok(
        this.#ledger.isDone(placeOf(earlier)),
        `${placeOf(first)} overtakes ${placeOf(earlier)}`,
      );
    }
  }

  #entryOf({ topic: name, partition, offset, key, value, headers, origin }: Order): Entry {
    const place = { partition: `${name}-${partition}`, offset };
    if (name === origin.topic) return { ...place, key: key ?? "", kind: value, isRequest: false };
    this.#check(() => assert.equal(headers.text("moldau.deadletter.group"), this.#group));
    return requestAt(place, value);
  }

  /** The consumer would take an error for one of the program. A member that has crashed does nothing any more. */
  #check(check: () => void): void {
    try {
      if (!this.#isCrashed) check();
    } catch (thrown) {
      this.#world.violations.push(thrown);
    }
  }
}

export function requestAt(place: Pick<Entry, "partition" | "offset">, kind: OrderKind): Entry {
  return { ...place, key: "", kind, isRequest: true };
}
