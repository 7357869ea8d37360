import { ownerOfRerunGroup } from "../../../libraries/client/failures/rerun-group.ts";
import { AuthorizationError } from "../../../libraries/client/errors/errors.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import type { ClusterSample } from "./cluster-sample.ts";

/** A count reads a whole topic. So the pause before the next one is this many times as long as it took. */
const PAUSE_FACTOR = 10;

/** Counts the dead letters of groups in the background: one group at a time, and only if its letters may have changed. */
export class LetterSampler {
  readonly #kafka: Kafka;
  readonly #closed: AbortSignal;
  /** The group that was counted last comes last, so that a busy one cannot hold up the others. */
  readonly #counts = new Map<string, { readonly version?: string; readonly dead: number }>();
  /** Brokers log each denial. */
  readonly #denied = new Set<string>();
  #nextMs = 0;

  constructor(kafka: Kafka, closed: AbortSignal) {
    this.#kafka = kafka;
    this.#closed = closed;
  }

  /** Starts a count if one is due, and returns the known numbers by group. */
  follow(sample: ClusterSample): ReadonlyMap<string, number> {
    const versions = versionsIn(sample);
    const counts = this.#counts;
    for (const group of counts.keys()) if (!versions.has(group)) counts.delete(group);
    const due = [...versions.keys().filter((group) => !counts.has(group)), ...counts.keys()].find(
      (group) => counts.get(group)?.version !== versions.get(group) && !this.#denied.has(group),
    );
    if (due !== undefined) void this.#count(due, versions.get(due)!);
    return new Map(counts.entries().map(([group, { dead }]) => [group, dead]));
  }

  async #count(group: string, version: string): Promise<void> {
    const { clock } = this.#kafka.cluster.platform;
    const beganMs = clock.monotonicMs();
    if (beganMs < this.#nextMs) return;
    this.#nextMs = Infinity;
    const count = await this.#kafka.admin.deadLetters({ group, signal: this.#closed }).then(
      ({ causes, unlisted }) => ({
        version,
        dead: causes.reduce((sum, one) => sum + one.dead, unlisted),
      }),
      (thrown: unknown) => {
        if (thrown instanceof AuthorizationError) this.#denied.add(group);
        return { dead: this.#counts.get(group)?.dead ?? 0 };
      },
    );
    this.#counts.delete(group);
    this.#counts.set(group, count);
    this.#nextMs = beganMs + (clock.monotonicMs() - beganMs) * (1 + PAUSE_FACTOR);
  }
}

/** For each group whose dead letter topic has records, a string that changes with each letter and each finished request. */
function versionsIn({ groups, topics }: ClusterSample): ReadonlyMap<string, string> {
  const logs = new Map(topics.map(({ name, partitions }) => [name, partitions]));
  const versions = new Map<string, string>();
  for (const { name, committed, deadLetterTopics = [] } of groups) {
    const owner = ownerOfRerunGroup(name);
    const offsets = (owner === undefined ? deadLetterTopics : [...committed.keys()]).flatMap(
      (topic) =>
        (logs.get(topic) ?? [])
          .filter(({ startOffset, endOffset }) => endOffset > startOffset)
          .map((log) => [log.startOffset, log.endOffset, committed.get(topic)?.get(log.partition)]),
    );
    if (offsets.length > 0) versions.set(owner ?? name, offsets.join());
  }
  return versions;
}
