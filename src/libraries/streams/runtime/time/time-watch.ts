import { fetchOffsets } from "../../../client/group/group-offsets.ts";
import { nameOfPartition } from "../../../../common/core/topic-partition.ts";
import { leaderEpochOf } from "../../../client/reading/leaders.ts";
import type { RuntimeContext } from "../context.ts";
import type { Layout } from "../layout.ts";
import { decodeMetadata } from "../offsets/offset-metadata.ts";
import { highWatermarks, leaderEpochSum } from "../reading/log-bounds.ts";
import { byPartition } from "../reading/partition-map.ts";
import type { ActiveTask } from "../tasks/active-task.ts";
import { ProgramTimes } from "./program-times.ts";

/** While nothing is committed, only one in this many rounds fetches the offsets. */
const QUIET_ROUNDS = 5;

/** Reads the times of senders from the group's offsets, and gives them to the receivers of this instance. */
export class TimeWatch {
  readonly #context: RuntimeContext;
  readonly #layout: Layout;
  readonly #times: ProgramTimes;
  #lastOffsets = "";
  #unchangedRounds = 0;

  constructor(context: RuntimeContext, layout: Layout) {
    this.#context = context;
    this.#layout = layout;
    this.#times = new ProgramTimes(layout);
  }

  async round(tasks: readonly ActiveTask[]): Promise<void> {
    const receivers = tasks.filter((task) => task.inputs.some(({ time }) => !time.isSource));
    const inputs = receivers.flatMap((task) => task.inputs);
    if (inputs.length === 0) return;
    const { cluster, plan, stopped: signal, wake } = this.#context;
    const areInformed = inputs.every(({ time }) => time.isInformed);
    const rounds = ++this.#unchangedRounds;
    if (areInformed && rounds > QUIET_ROUNDS && rounds % QUIET_ROUNDS !== 0) return;
    const query = { group: plan.name, partitions: this.#layout.partitions };
    const offsets = await fetchOffsets(cluster, query, cluster.deadline({ signal }));
    // An unclean election changes the ends without a commit.
    const text = offsets.map((commit) => [commit.metadata, leaderEpochOf(cluster, commit)]).join();
    if (areInformed && text === this.#lastOffsets) return;
    this.#unchangedRounds = 0;
    const commitOf = byPartition(
      offsets.map((commit) => ({ ...commit, metadata: decodeMetadata(commit.metadata) })),
    );
    const read = this.#times.topicsFor(inputs);
    const outdated = read.filter(
      (times) => leaderEpochSum(cluster, times.plan.topic) < times.leaderEpochSum(commitOf),
    );
    if (outdated.length > 0) {
      await cluster.metadataOf(
        outdated.map((times) => times.plan.topic),
        { signal },
      );
      return;
    }
    const wanted = new Map(
      [...inputs, ...read.flatMap(({ upstream }) => upstream)].map((input) => [
        nameOfPartition(input),
        input,
      ]),
    );
    const endOf = await highWatermarks(cluster, [...wanted.values()], signal);
    this.#times.inform(inputs, commitOf, endOf);
    this.#lastOffsets = text;
    wake();
  }
}
