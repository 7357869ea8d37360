import type { Options } from "../../specs/command-spec.ts";
import type { topicOffsets } from "../../specs/topic.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { printItems } from "../../output/listing.ts";
import { logBounds, resolvePositions } from "../../../client/admin/log-positions.ts";
import { parsePosition } from "../../parsing/log-position.ts";
import type { OffsetRow } from "../../shapes/topic.ts";
import type { Column } from "../../output/table.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { partitionsOf } from "../../resources/topics.ts";

/** `moldau topic offsets`. */
export function run(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof topicOffsets>,
): Promise<ExitCode> {
  const text = options.at;
  const at =
    text === undefined ? undefined : parsePosition(text, terminal.platform.clock.nowMs(), "at");
  const readCommitted = options.committed;
  return withCluster(terminal, options, async (cluster) => {
    const partitions = await partitionsOf(cluster, args);
    const bounds = await logBounds(cluster, partitions, { readCommitted });
    const found =
      at === undefined
        ? undefined
        : await resolvePositions(
            cluster,
            partitions.map((partition) => ({ ...partition, at })),
            { readCommitted },
          );
    const items = bounds.map(({ topic, partition, first, end }, index) => ({
      topic,
      partition,
      firstOffset: first,
      endOffset: end,
      offset: found?.[index]?.offset ?? null,
    }));
    await printItems<OffsetRow>(terminal, options, {
      items,
      id: ({ topic, partition, endOffset, offset }) =>
        `${topic}:${partition}:${offset ?? endOffset}`,
      empty: "There are no partitions.",
      columns: [...columns, ...(at === undefined ? [] : [offsetColumn])],
    });
    return ExitCode.ok;
  });
}

const columns: readonly Column<OffsetRow>[] = [
  { title: "topic", of: ({ topic }) => topic },
  { title: "partition", of: ({ partition }) => partition, right: true },
  { title: "first", field: "firstOffset", of: ({ firstOffset }) => firstOffset, right: true },
  { title: "end", field: "endOffset", of: ({ endOffset }) => endOffset, right: true },
];

const offsetColumn: Column<OffsetRow> = {
  title: "offset",
  of: ({ offset }) => offset,
  right: true,
};
