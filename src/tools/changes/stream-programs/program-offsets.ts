import { describeTopics } from "../../../libraries/client/calls/describe-topics.ts";
import type { PartitionOffset } from "../../../libraries/client/calls/log-positions.ts";
import type { OffsetTarget, WantedOffset } from "../groups/offset-moves.ts";
import { valueOf } from "../../../libraries/client/calls/outcome.ts";
import type { FoundProgram } from "../../../libraries/client/admin/stream-programs/find-programs.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { nameOfPartition } from "../../../common/core/topic-partition.ts";

interface Wishes {
  readonly committed: readonly PartitionOffset[];
  /** The partitions that the user has named. */
  readonly named: readonly WantedOffset[];
  /** For all other partitions of streams. Without it they keep their offsets. */
  readonly target: OffsetTarget | undefined;
}

/**
 * Where a program of `moldau/streams` continues after a reset. A table that is not named starts at the beginning:
 * its state is deleted, so it would otherwise lack all older rows.
 */
export async function programTargets(
  cluster: Cluster,
  { sources, tableSources }: FoundProgram,
  { committed, named, target = { kind: "current" } }: Wishes,
): Promise<WantedOffset[]> {
  const given = new Map(named.map((one) => [nameOfPartition(one), one.target]));
  const begun = new Set(committed.map(nameOfPartition));
  const described = sources.length === 0 ? [] : await describeTopics(cluster, sources);
  return described
    .filter(({ error }) => error?.code !== "UNKNOWN_TOPIC_OR_PARTITION")
    .flatMap((found) =>
      valueOf(found).partitions.map(({ partition }) => ({ topic: found.name, partition })),
    )
    .map((place): WantedOffset => {
      const wanted =
        given.get(nameOfPartition(place)) ??
        (tableSources.includes(place.topic) ? EARLIEST : target);
      // A program reads a partition without an offset from the beginning.
      const isRelative = wanted.kind === "current" || wanted.kind === "shift";
      return {
        ...place,
        target: isRelative && !begun.has(nameOfPartition(place)) ? EARLIEST : wanted,
      };
    });
}

const EARLIEST: OffsetTarget = { kind: "earliest" };
