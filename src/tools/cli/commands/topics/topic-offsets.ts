import { logBounds } from "../../../../libraries/client/calls/log-positions.ts";
import { resolvePositions } from "../../../selection/log-offsets.ts";
import { flag, text } from "../../command-line/option.ts";
import { printItems } from "../../output/listing.ts";
import { field, nullable, shape, type ItemOf } from "../../output/shape.ts";
import type { Column } from "../../output/table.ts";
import { parsePosition } from "../../../changes/input/position.ts";
import { partitionsOf } from "../../resources/topics.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { queryCommand } from "../query-command.ts";

const offsetShape = shape("TopicOffsets", "first and end offset of one partition", {
  topic: field.text("name of the topic"),
  partition: field.integer("number of the partition"),
  firstOffset: field.integer("offset of the first record"),
  endOffset: field.integer("offset of the next record"),
  offset: nullable(field.integer("offset at the position of --at; null without it")),
});

type OffsetRow = ItemOf<typeof offsetShape>;

export const topicOffsets = queryCommand({
  name: "topic offsets",
  about: "Show the first and end offset of partitions, or the offset at a time",
  args: [
    {
      name: "<topic[:partition,…]...>",
      about: "topics, or some of their partitions: orders, orders:0,2",
      completes: "topics",
    },
  ],
  options: {
    at: text({
      takes: "position",
      about: "also show the offset at a time or position: 2026-01-31T12:00, 15m (ago), -10 …",
    }),
    committed: flag({ about: "end at the first open transaction (last stable offset)" }),
  },
  examples: [
    ["moldau topic offsets orders", "all partitions"],
    ["moldau topic offsets orders:0 --at 2026-01-31T12:00", "the first record after a time"],
  ],
  shape: offsetShape,
  async run({ terminal, args, options, connect }): Promise<ExitCode> {
    const nowMs = terminal.platform.clock.nowMs();
    const at = options.at === undefined ? undefined : parsePosition(options.at, nowMs, "at");
    const readCommitted = options.committed;
    const cluster = await connect();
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
  },
});

const columns: readonly Column<OffsetRow>[] = [
  { field: "topic" },
  { field: "partition", right: true },
  { field: "firstOffset", title: "first", right: true },
  { field: "endOffset", title: "end", right: true },
];

const offsetColumn: Column<OffsetRow> = { field: "offset", right: true };
