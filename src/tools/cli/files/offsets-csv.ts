import { topicPartitionName, type TopicPartition } from "../../../common/core/topic-partition.ts";
import { splitLines } from "../../../common/core/text-encoding.ts";
import type { PartitionOffset } from "../../../libraries/client/calls/log-positions.ts";
import { usageProblem } from "../terminal/problem.ts";

/** Formats offsets as `topic,partition,offset` lines, as kafka-consumer-groups does. */
export function offsetsCsv(positions: readonly PartitionOffset[]): string {
  return positions
    .map(({ topic, partition, offset }) => `${topic},${partition},${offset}\n`)
    .join("");
}

/** The indexes of the columns. */
interface Columns {
  readonly group: number;
  readonly topic: number;
  readonly partition: number;
  readonly offset: number;
}

const PLAIN: Columns = { group: -1, topic: 0, partition: 1, offset: 2 };
const WITH_GROUP: Columns = { group: 0, topic: 1, partition: 2, offset: 3 };

/**
 * Parses {@link offsetsCsv}, also after a spreadsheet has added a header, quotes, blanks, semicolons or tabs. Lines can
 * begin with a group; lines of other groups are ignored.
 */
export function parseOffsetsCsv(text: string, file: string, group: string): PartitionOffset[] {
  const found = new Map<string, PartitionOffset & { readonly line: number }>();
  let header: Columns | undefined;
  let others = 0;
  for (const [index, content] of splitLines(text).entries()) {
    const line = index + 1;
    const cells = cellsOf(content);
    if (cells.length === 0 || /^(?:#|sep=)/.test(content)) continue;
    if (header === undefined && found.size + others === 0) {
      header = headerOf(cells);
      if (header !== undefined) continue;
    }
    const columns = header ?? (cells.length === 4 ? WITH_GROUP : PLAIN);
    const position = positionIn(cells, columns);
    if (position === undefined || (header === undefined && cells.length > 4)) {
      throw usageProblem(
        `line ${line} of ${file} is not topic,partition,offset: ${content}`,
        "write lines such as orders,0,120",
      );
    }
    if (columns.group >= 0 && cells[columns.group] !== group) {
      others++;
      continue;
    }
    const name = topicPartitionName(position.topic, position.partition);
    const same = found.get(name);
    if (same !== undefined && same.offset !== position.offset) {
      throw usageProblem(
        `lines ${same.line} and ${line} of ${file} have different offsets for ${name}: ` +
          `${same.offset} and ${position.offset}`,
        "remove one of them",
      );
    }
    found.set(name, { ...position, line });
  }
  if (found.size === 0 && others === 0) throw noOffsets(file);
  return Array.from(found.values(), ({ topic, partition, offset }) => ({
    topic,
    partition,
    offset,
  }));
}

/** The problem of a file without offsets. */
export function noOffsets(file: string, group?: string, topics: readonly string[] = []): Error {
  const of = group === undefined ? "" : ` of ${group}`;
  const within = topics.length === 0 ? "" : ` in ${topics.join(" or ")}`;
  return usageProblem(`${file} has no offsets${of}${within}`, "write lines such as orders,0,120");
}

/**
 * The cells of a line, without empty ones at the end. The first separator in the line counts: none of them can be part
 * of a topic's name.
 */
function cellsOf(line: string): string[] {
  const separator = /[,;\t]/.exec(line)?.[0] ?? ",";
  const cells = line.split(separator).map((cell) => cell.trim().replace(/^(["'])(.*)\1$/, "$2"));
  return cells.slice(0, cells.findLastIndex((cell) => cell !== "") + 1);
}

function headerOf(cells: readonly string[]): Columns | undefined {
  const names = cells.map((cell) => cell.toLowerCase());
  const at = (...wanted: readonly string[]): number =>
    names.findIndex((name) => wanted.includes(name));
  const columns = {
    group: at("group"),
    topic: at("topic"),
    partition: at("partition"),
    offset: at("offset", "new-offset", "committed", "current-offset"),
  };
  const isHeader = columns.topic >= 0 && columns.partition >= 0 && columns.offset >= 0;
  return isHeader ? columns : undefined;
}

function positionIn(cells: readonly string[], columns: Columns): PartitionOffset | undefined {
  const topic = cells[columns.topic] ?? "";
  const partition = numberIn(cells[columns.partition]);
  const offset = numberIn(cells[columns.offset]);
  if (topic === "" || partition === undefined || offset === undefined) return undefined;
  return { topic, partition, offset } satisfies TopicPartition & { offset: number };
}

/** Spreadsheets write whole numbers as `120.0`. */
function numberIn(cell = ""): number | undefined {
  const number = Number(cell);
  return /^\d+(?:\.0)?$/.test(cell) && Number.isSafeInteger(number) ? number : undefined;
}
