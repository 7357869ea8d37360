import type { ShareRecord } from "../../../src/libraries/client/share/share-record.ts";
import { readRecordId } from "../history/sent-records.ts";
import { RECORD_LOCK_MS } from "../knobs/share-settings.ts";
import { ClientActor, type ClientSession } from "./client-actor.ts";
import type { Scene } from "./scene.ts";

export const SHARE_GROUP = "workers";
/** Each partition has some records that no member can process. */
const POISON_EVERY = 20;

/** The lock has expired, the partition or its state has a new leader, or no response came in time. */
export const acknowledgementErrors = [
  "INVALID_RECORD_STATE",
  "SHARE_SESSION_NOT_FOUND",
  "INVALID_SHARE_SESSION_EPOCH",
  "NOT_LEADER_OR_FOLLOWER",
  "FENCED_LEADER_EPOCH",
  "TIMED_OUT",
  "FENCED_STATE_EPOCH",
  "COORDINATOR_NOT_AVAILABLE",
  "COORDINATOR_LOAD_IN_PROGRESS",
  "NOT_COORDINATOR",
  "CONNECTION_FAILED",
  "CONNECTION_CLOSED",
  "CLOSED",
] as const;

/** A member of a share group, which accepts, releases, rejects and forgets records. */
export class ClientSharer extends ClientActor {
  readonly #topics: readonly string[];

  constructor(scene: Scene, name: string, topics: readonly string[]) {
    super(scene, name);
    this.#topics = topics;
  }

  protected opened(session: ClientSession): void {
    void this.#workOnAll(session);
  }

  /** Does nothing, because the share consumer works all the time. The scene only ends its sessions. */
  protected act(): void {}

  async #workOnAll(session: ClientSession): Promise<void> {
    const { random, scene, name } = this;
    const consumer = session.kafka.share(this.#topics, {
      group: SHARE_GROUP,
      acknowledge: "explicit",
      deadLetter: false,
      // The checker takes the age of a delivery from its lock.
      renewLocks: false,
      maxRecords: random.pick([1, 10, 100]),
      acquireMode: random.pick(["batch_optimized", "record_limit"]),
      fetchWaitMs: random.pick([100, 500]),
    });
    try {
      for await (const record of consumer) await this.#workOn(session, record);
    } catch (thrown) {
      scene.checkers.clientErrors.thrown(`a share consumer of ${name}`, thrown, []);
      if (!consumer.isClosed) this.renew(session);
    }
  }

  async #workOn(session: ClientSession, record: ShareRecord): Promise<void> {
    const { random, scene } = this;
    const { checkers, history, world } = scene;
    const { topic, partition: index, offset, value, deliveryCount } = record;
    const found = history.clients.topicNamed(topic);
    if (found === undefined) throw new Error(`a record of ${topic}, which was never created`);
    const partition = found.partition(index);
    const delivery = { partition, offset, deliveryCount };
    world.trace.note("client shares", this.name, partition.name, offset, deliveryCount);
    checkers.sharedRecords.delivered(delivery, RECORD_LOCK_MS - record.lockRemainingMs);
    history.emit({ kind: "record seen", partition, offset, id: readRecordId({ value }) });
    const isLast = scene.isOver;
    if (!isLast && random.chance(0.2)) await this.sleepIn(session, random.fraction() * 50);
    const what = isLast ? 0 : random.fraction();
    if (what > 0.95) {
      // Its lock expires.
      checkers.sharedRecords.confirmed(delivery, "released");
      return;
    }
    const isPoison = !isLast && offset % POISON_EVERY === 0;
    const state = what < 0.8 && !isPoison ? "final" : "released";
    const isRejected = what > 0.75;
    const settle = { released: "release", final: isRejected ? "reject" : "accept" } as const;
    // A release also resolves if it is refused, when another member may have finished the record.
    if (state === "released") checkers.sharedRecords.confirmed(delivery, state);
    record[settle[state]]().then(
      () => {
        world.trace.reached(`${state} records of a share group`);
        if (state === "final") checkers.sharedRecords.confirmed(delivery, state);
      },
      (thrown: unknown) => {
        const where = `an acknowledgement of ${this.name}`;
        // A later leader does not know which records were delivered before.
        const isMoved = scene.cluster.hasChangedLeader(topic, index);
        const expected = [...acknowledgementErrors, ...(isMoved ? ["INVALID_REQUEST"] : [])];
        checkers.clientErrors.thrown(where, thrown, expected);
      },
    );
  }
}
