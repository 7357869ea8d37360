import type { Cluster } from "../cluster/cluster.ts";
import type { ConsumerRecord } from "../reading/consumer-record.ts";

interface Member {
  readonly cluster: Cluster;
  readonly options: { readonly group: string | undefined; readonly maxPollIntervalMs: number };
}

/** Reports an asynchronous codec that does not return. It only takes samples, so that a healthy record needs no timer. */
export class CodecWatch {
  readonly #core: Member;
  readonly #stuckMs: number;
  /** The oldest comes first. */
  readonly #pending = new Map<ConsumerRecord, { readonly seenMs: number; isStuck: boolean }>();

  constructor(core: Member, timeoutMs: number) {
    this.#core = core;
    this.#stuckMs = Math.min(timeoutMs, core.options.maxPollIntervalMs);
  }

  /** The age of the oldest decoding that was reported as stuck, or -1. */
  get stuckAgeMs(): number {
    const [oldest] = this.#pending.values();
    const { clock } = this.#core.cluster.platform;
    return oldest?.isStuck === true ? clock.monotonicMs() - oldest.seenMs : -1;
  }

  check(decodings: ReadonlyMap<ConsumerRecord, Promise<unknown>>): void {
    const nowMs = this.#core.cluster.platform.clock.monotonicMs();
    for (const [record, decoding] of decodings) {
      const known = this.#pending.get(record);
      if (known === undefined) {
        this.#pending.set(record, { seenMs: nowMs, isStuck: false });
        const forget = (): boolean => this.#pending.delete(record);
        decoding.then(forget, forget);
      } else if (!known.isStuck && nowMs - known.seenMs >= this.#stuckMs) {
        known.isStuck = true;
        this.#warn(record);
      }
    }
  }

  #warn({ topic, partition, offset }: ConsumerRecord): void {
    const { cluster, options } = this.#core;
    cluster.logger.warn("a codec has not returned, so later records wait", {
      group: options.group,
      topic,
      partition,
      offset,
      remedy: "Restart the program. Give everything that the codec waits for a timeout.",
    });
  }
}
