import { messageOf } from "../../../../common/core/errors.ts";
import type { Uuid } from "../../../../common/core/uuid.ts";
import type { Timer } from "../../../../common/platform/clock.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import { metadataCall } from "../../cluster/metadata-refresher.ts";

/** Since version 12 topics can be asked for by id alone. */
const METADATA_BY_ID_VERSION = 12;
const metadataByIdCall = { ...metadataCall, minVersion: METADATA_BY_ID_VERSION };
/** Until metadata is requested again for topics that the broker did not know. */
const RETRY_MS = 1_000;

/** Partitions of one topic in the new protocol, which names topics by id. */
export interface TopicIdPartitions {
  readonly topicId: Uuid;
  readonly partitions: readonly number[];
}

/** Finds the names of topics by their ids. */
export class TopicNames {
  readonly #cluster: Cluster;
  readonly #names = new Map<Uuid, string>();
  #timer: Timer | undefined;
  /** Counts calls of {@link resolve}, so that late responses to earlier ones are dropped. */
  #turn = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /**
   * Calls `found` with the names once all are known. If the broker does not know some of the topics, calls it with the
   * known ones, and again whenever more become known. A new call of this method replaces the one before.
   */
  resolve(ids: readonly Uuid[], found: (names: ReadonlyMap<Uuid, string>) => void): void {
    this.stop();
    const turn = this.#turn;
    const wanted = new Set(ids);
    for (const id of this.#names.keys()) if (!wanted.has(id)) this.#names.delete(id);
    for (const id of ids) {
      const name = this.#cluster.topicById(id)?.name;
      if (typeof name === "string") this.#names.set(id, name);
    }
    const missing = ids.filter((id) => !this.#names.has(id));
    if (missing.length === 0) found(this.#names);
    else void this.#look(turn, missing, found, true);
  }

  /** Ends the last call of {@link resolve}. */
  stop(): void {
    this.#turn++;
    this.#timer?.cancel();
  }

  async #look(
    turn: number,
    missing: readonly Uuid[],
    found: (names: ReadonlyMap<Uuid, string>) => void,
    isFirst: boolean,
  ): Promise<void> {
    await this.#ask(missing);
    if (turn !== this.#turn) return;
    const left = missing.filter((id) => !this.#names.has(id));
    if (isFirst || left.length < missing.length) found(this.#names);
    if (turn !== this.#turn || left.length === 0) return;
    this.#timer = this.#cluster.platform.clock.setTimer(
      RETRY_MS,
      () => void this.#look(turn, left, found, false),
    );
  }

  async #ask(ids: readonly Uuid[]): Promise<void> {
    try {
      const { topics } = await this.#cluster.ask(
        metadataByIdCall,
        {
          topics: ids.map((topicId) => ({ topicId, name: null })),
          allowAutoTopicCreation: false,
        },
        this.#cluster.deadline(),
      );
      for (const { topicId, name, errorCode } of topics) {
        if (name !== null && errorCode === ErrorCode.NONE) this.#names.set(topicId, name);
      }
    } catch (thrown) {
      const reason = messageOf(thrown);
      this.#cluster.logger.debug("the names of topics could not be requested", { reason });
    }
  }
}
