import type { TopicPartition } from "../../../../common/core/topic-partition.ts";

interface WaitingJob {
  /** For a rerun, the position of its request. */
  readonly partition: TopicPartition;
  readonly offset: number;
  moveIfFailingFor(durationMs: number): void;
}

/** An instance acquires no more jobs of a kind while this many of it wait. Each keeps a response in memory. */
const WAITING_MAX = 500;
/** Half of the offsets that a broker delivers beyond an unfinished rerun. */
const BEHIND_MAX = 1_000;
/** On average, an instance moves at most one rerun in this time, because the topic keeps each copy. */
const MOVE_EVERY_MS = 1_000;

/** The jobs that have failed. **Reruns have a limit of their own, so they never stop new jobs.** */
export class WaitingJobs<Job extends WaitingJob> {
  readonly jobs = new Set<Job>();
  readonly reruns = new Set<Job>();

  of(areReruns: boolean): Set<Job> {
    return areReruns ? this.reruns : this.jobs;
  }

  get all(): Job[] {
    return [...this.jobs, ...this.reruns];
  }

  isFull(ofReruns: boolean): boolean {
    return this.of(ofReruns).size >= WAITING_MAX;
  }

  /** Moves the reruns that hold up others to the end of the dead letter topic. `ends` has the end offset of each partition. */
  makeWay(ends: ReadonlyMap<number, number>): void {
    const isFull = this.isFull(true);
    const afterMs = this.reruns.size * MOVE_EVERY_MS;
    for (const rerun of this.reruns) {
      const behind = (ends.get(rerun.partition.partition) ?? 0) - rerun.offset;
      if (isFull || behind > BEHIND_MAX) rerun.moveIfFailingFor(afterMs);
    }
  }
}
