import { readHealth } from "../../client/admin/stream-programs/describe-program.ts";
import { STATUS_EVERY_MS } from "../../client/admin/stream-programs/program-status.ts";
import type { StreamHealth } from "../../client/admin/stream-programs/program-types.ts";
import type { Cluster } from "../../client/cluster/cluster.ts";

const UNWATCHED_EVERY_MS = 15_000;
/** Brokers log each denial, so a program that cannot be read is tried less often. */
const UNREADABLE_EVERY_MS = 40_000;
const CALL = { timeoutMs: 3_000 };

interface Reading {
  health: StreamHealth | undefined;
  /** When the last read ended, or `Infinity` during a read. */
  atMs: number;
}

/** Knows the health of each stream program. */
export class ProgramSampler {
  readonly #cluster: Cluster;
  readonly #readings = new Map<string, Reading>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Waits only for new programs, so that a status topic without a leader does not delay every sample. */
  async sample(names: ReadonlySet<string>, isWatched: boolean): Promise<Map<string, StreamHealth>> {
    const nowMs = this.#cluster.platform.clock.monotonicMs();
    const everyMs = isWatched ? STATUS_EVERY_MS : UNWATCHED_EVERY_MS;
    for (const [name, { health, atMs }] of this.#readings) {
      const isUnreadable = health?.state === "unknown" && health.remedy === undefined;
      if (!names.has(name)) this.#readings.delete(name);
      else if (nowMs - atMs >= (isUnreadable ? UNREADABLE_EVERY_MS : everyMs))
        void this.#read(name);
    }
    const added = [...names].filter((name) => !this.#readings.has(name));
    await Promise.all(added.map((name) => this.#read(name)));
    return new Map(
      [...this.#readings].flatMap(([name, { health }]) =>
        health ? [[name, health] as const] : [],
      ),
    );
  }

  async #read(name: string): Promise<void> {
    const reading = { health: this.#readings.get(name)?.health, atMs: Infinity };
    this.#readings.set(name, reading);
    const health = await readHealth(this.#cluster, name, CALL).catch(() => undefined);
    // The same object tells the view that the row of the group has not changed.
    if (JSON.stringify(health) !== JSON.stringify(reading.health)) reading.health = health;
    reading.atMs = this.#cluster.platform.clock.monotonicMs();
  }
}
