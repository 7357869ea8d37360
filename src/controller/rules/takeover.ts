import type { BrokerImage, MetadataImage } from "../../metadata/image.ts";

/** The metadata with which a controller became active, and what it has heard from brokers since. */
export class Takeover {
  readonly image: MetadataImage;
  /** By broker id, the epochs of the processes in {@link image} that have sent no heartbeat. */
  readonly #silent = new Map<number, number>();
  /** By broker id, the epoch of the last process that sent a heartbeat while it was unfenced. */
  readonly #served = new Map<number, number>();
  /** By broker id, the metadata offset in its last heartbeat. */
  readonly #applied = new Map<number, number>();
  /** By broker id, the offset of the last record with which its controlled shutdown began. */
  readonly #shutdowns = new Map<number, number>();
  readonly #seemsGone: (broker: BrokerImage) => boolean;

  /** `seemsGone` tells whether the process of a broker has ended since, by all signs. */
  constructor(image: MetadataImage, seemsGone: (broker: BrokerImage) => boolean = () => false) {
    this.image = image;
    this.#seemsGone = seemsGone;
    for (const { id, epoch } of image.brokers.values()) this.#silent.set(id, epoch);
  }

  /** The registered process of a broker has sent a heartbeat. Returns whether that is its first sign of life. */
  heard(broker: BrokerImage, metadataOffset = -1): boolean {
    this.#applied.set(broker.id, metadataOffset);
    if (!broker.fenced) this.#served.set(broker.id, broker.epoch);
    return !this.hasHeardFrom(broker) && this.#silent.delete(broker.id);
  }

  /** Whether this process has registered with this controller, or has sent it a heartbeat. */
  hasHeardFrom({ id, epoch }: BrokerImage): boolean {
    return this.#silent.get(id) !== epoch;
  }

  /** Whether this process was heard from, and has shown no signs of its end since. */
  seemsAlive(broker: BrokerImage): boolean {
    return this.hasHeardFrom(broker) && !this.#seemsGone(broker);
  }

  /** The records up to this offset have moved the leaderships of a broker that stops. */
  beganShutdown(brokerId: number, lastOffset: number): void {
    this.#shutdowns.set(brokerId, lastOffset);
  }

  /** Whether a broker has applied the records that moved the leaderships of one that stops. */
  knowsOfShutdown(brokerId: number, stoppingId: number): boolean {
    const offset = this.#shutdowns.get(stoppingId) ?? this.image.provenance.offset;
    return (this.#applied.get(brokerId) ?? -1) >= offset;
  }

  /** Whether the process that a broker had at the takeover has never been heard from. */
  hasVanished(brokerId: number): boolean {
    return this.#silent.has(brokerId);
  }

  /** Whether a process has registered with this controller and does not serve yet: it recovers its logs. */
  isStarting({ id, epoch, fenced }: BrokerImage): boolean {
    return fenced && this.image.brokers.get(id)?.epoch !== epoch && this.#served.get(id) !== epoch;
  }
}
