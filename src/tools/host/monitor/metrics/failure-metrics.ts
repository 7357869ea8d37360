import type { Steps } from "../../../../server/broker/turns/turns.ts";
import { ownerOfRerunGroup } from "../../../../libraries/client/failures/rerun-group.ts";
import {
  failureOfCommit,
  marksDeadLetterTopic,
} from "../../../../libraries/client/failures/commit-note.ts";
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { GroupLetters } from "../dead-letters/letter-counter.ts";
import { gauge } from "../../../console/metrics/metric-family.ts";
import type { Exposition } from "./exposition.ts";
import type { WatchedNode } from "./watched-node.ts";

export const failureFamilies = {
  age: gauge(
    "moldau_consumergroup_failing_age_seconds",
    "Time since the first failure of the oldest record that the group still fails on.",
    ["consumergroup"],
  ),
  letters: gauge(
    "moldau_consumergroup_dead_letters",
    "Open dead letters of the group. The state is dead, or queued for a rerun.",
    ["consumergroup", "state"],
  ),
  unknown: gauge(
    "moldau_consumergroup_dead_letters_unknown",
    "1 while the dead letters of the group cannot be counted.",
    ["consumergroup", "cause"],
  ),
} as const;

export interface Commit extends TopicPartition {
  readonly group: string;
  readonly offset: number;
  readonly metadata: string | null | undefined;
}

/** The failing records and the dead letters of groups, for one scrape. */
export class GroupFailures {
  readonly #out: Exposition;
  readonly #node: WatchedNode;
  readonly #partitionsByGroup = new Map<string, GroupLetters[]>();

  constructor(out: Exposition, node: WatchedNode) {
    this.#out = out;
    this.#node = node;
  }

  /** A group without a note may use a client that reports no failures, so its age is unknown. */
  *addGroup(group: string, commits: readonly Commit[]): Steps<void> {
    if (commits.length === 0) return this.#addRerunGroup(group);
    const nowMs = this.#node.broker.clock.nowMs();
    const topics = new Set<string>();
    let ageMs: number | undefined;
    for (const commit of commits) {
      if (!commit.metadata) continue;
      if (marksDeadLetterTopic(commit.metadata)) topics.add(commit.topic);
      const failure = failureOfCommit(commit);
      if (failure !== undefined) ageMs = Math.max(ageMs ?? 0, nowMs - failure.sinceMs);
      yield;
    }
    if (ageMs !== undefined || topics.size > 0)
      this.#out.add(failureFamilies.age, (ageMs ?? 0) / 1000, [group]);
    if (topics.size === 0) return;
    const byTopic = Map.groupBy(commits, ({ topic }) => topic);
    const partitions = [...topics].flatMap((topic) =>
      this.#partitionsOf(group, topic, byTopic.get(topic) ?? []),
    );
    if (partitions.length > 0) this.#partitionsByGroup.set(group, partitions);
  }

  readLetters(): Promise<void> {
    return this.#node.letters.refresh([...this.#partitionsByGroup.values()].flat());
  }

  *addLetters(): Steps<void> {
    for (const [group, partitions] of this.#partitionsByGroup) {
      const counts = this.#node.letters.countsOf(partitions);
      if ("whyUnknown" in counts) {
        this.#out.add(failureFamilies.unknown, 1, [group, counts.whyUnknown]);
      } else {
        this.#out.add(failureFamilies.letters, counts.dead, [group, "dead"]);
        this.#out.add(failureFamilies.letters, counts.queued, [group, "queued"]);
      }
      yield;
    }
  }

  /** Only the rerun group of a share group knows the dead letter topic, so its coordinator reports the letters. */
  #addRerunGroup(rerunGroup: string): void {
    const group = ownerOfRerunGroup(rerunGroup);
    if (group === undefined || this.#partitionsByGroup.has(group)) return;
    const shared = this.#node.broker.groups.sharedPartitions(rerunGroup);
    if (typeof shared === "number") return;
    const partitions = shared
      .flatMap(({ topicName }) => this.#partitionsOf(group, topicName, []))
      .map((one) => ({ ...one, queuedFrom: { rerunGroup } }));
    if (partitions.length > 0) this.#partitionsByGroup.set(group, partitions);
  }

  /** All partitions of the topic, also those in which the group has no commit yet. */
  #partitionsOf(group: string, topic: string, commits: readonly Commit[]): GroupLetters[] {
    const found = this.#node.broker.image.topic(topic);
    if (found === undefined) return [];
    const offsets = new Map(commits.map(({ partition, offset }) => [partition, offset]));
    return Array.from(found.partitions.keys(), (partition) => ({
      group,
      topic,
      topicId: found.id,
      partition,
      queuedFrom: offsets.get(partition) ?? 0,
    }));
  }
}
