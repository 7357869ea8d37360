import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import type { ShareRecord } from "../../../src/libraries/client/share/share-record.ts";
import type { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import { acknowledgementErrors, SHARE_GROUP } from "../workloads/client-sharer.ts";
import type { Scene } from "../workloads/scene.ts";
import type { StoredRecord } from "./replica-records.ts";
import { describeRecord, type WriteLedger } from "./write-ledger.ts";

const NAME = "the share consumer";
const PAUSE_MS_MAX = 10_000;
/** A new leader has not delivered the offset yet, or the coordinator has lost the whole state. */
const lossErrors = [...acknowledgementErrors, "INVALID_REQUEST", "UNKNOWN_TOPIC_OR_PARTITION"];

/** A member of a share group, which holds and releases some records, and in the end accepts all. */
export class Sharer {
  readonly #scene: Scene;
  readonly #ledger: WriteLedger;
  readonly #random: SimRandom;
  readonly #accepted = new Set<string>();
  readonly #acceptedOffsets = new Set<number>();
  readonly #confirmed = new Set<string>();

  constructor(scene: Scene, kafka: Kafka, ledger: WriteLedger) {
    this.#scene = scene;
    this.#ledger = ledger;
    this.#random = scene.random(NAME);
    this.#read(kafka).catch((thrown: unknown) =>
      scene.checkers.clientErrors.thrown(NAME, thrown, []),
    );
  }

  /**
   * One election may give a record up, and another bring it back to an offset that the group has finished meanwhile. The stored
   * state has only the epoch of the last leader, so this looks like a leader that has written nothing.
   */
  findSkipped(log: readonly StoredRecord[]): string | undefined {
    const skipped = log.find(
      (record) =>
        !this.#accepted.has(describeRecord(record)) &&
        !(this.#ledger.wasForfeited(record.id) && this.#acceptedOffsets.has(record.offset)),
    );
    return skipped && `${NAME} does not get ${describeRecord(skipped)}`;
  }

  async #read(kafka: Kafka): Promise<void> {
    const scene = this.#scene;
    const random = this.#random;
    await kafka.admin.alterConfigs(
      { type: "group", name: SHARE_GROUP },
      { "share.auto.offset.reset": "earliest", "share.delivery.count.limit": "10" },
    );
    for (;;) {
      // An absent group misses elections, and the log grows past its start offset again.
      await scene.sleep(random.below(random.pick([100, PAUSE_MS_MAX])));
      const consumer = kafka.share(this.#ledger.topic, {
        group: SHARE_GROUP,
        acknowledge: "explicit",
        deadLetter: false,
        maxRecords: random.pick([10, 100]),
      });
      for await (const record of consumer) {
        this.#workOn(record).catch((thrown: unknown) =>
          scene.checkers.clientErrors.thrown(NAME, thrown, lossErrors),
        );
        if (!scene.isOver && record.deliveryCount === 1 && random.chance(0.01)) break;
      }
      await consumer.close();
    }
  }

  async #workOn(record: ShareRecord): Promise<void> {
    const { history, plan, world } = this.#scene;
    const { offset, headers, deliveryCount } = record;
    const id = Number(String(headers.get("id")));
    const name = describeRecord({ id, offset });
    world.trace.note("client shares", offset, id, deliveryCount);
    const mayRepeat =
      plan.unclean?.includes("lost share state") === true || this.#ledger.wasForfeited(id);
    if (this.#confirmed.has(name) && !mayRepeat)
      history.violate("shared-records", `${NAME} gets the accepted ${name} again`);
    if (deliveryCount === 1 && this.#random.chance(0.1)) {
      await this.#scene.sleep(this.#random.below(PAUSE_MS_MAX));
      if (this.#random.chance(0.5)) return record.release();
    }
    this.#accepted.add(name);
    this.#acceptedOffsets.add(offset);
    await record.accept();
    this.#confirmed.add(name);
    world.trace.reached("final records of a share group");
  }
}
