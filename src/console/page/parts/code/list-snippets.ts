/** The command and the program that find the records of a list, a count or a timeline. */
import { commandFor, shellWord } from "../../../../core/shell-word.ts";
import { readBeginning, type Beginning } from "../../../shared/message-cursor.ts";
import type { PartitionRow } from "../../../shared/topic-api.ts";
import { cluster } from "../../state/live.ts";
import { isNarrowed, type Wanted } from "../../state/message-pages.ts";
import {
  addressFlag,
  literal,
  program,
  registryFlag,
  registryOption,
  type ShownCode,
} from "./snippets.ts";

/** Records that the list shows at first. */
const NEWEST = 50;

export function messagesSnippets(
  topic: string,
  wanted: Wanted,
  partitions: readonly PartitionRow[] | undefined,
): ShownCode {
  if (wanted.isCount) return { cli: countCommand(topic, wanted) };
  const { isTail, uncommitted, filter } = wanted;
  const asked = isTail ? wanted : forConsume(wanted, partitions);
  const flags = [
    ...(isTail ? ["--from latest"] : rangeFlags(startOf(asked), readBeginning(wanted.to))),
    ...conditionFlags(asked),
    ...(uncommitted === "" ? [] : ["--uncommitted"]),
    ...(isTail ? [] : ["--until-end"]),
    ...clusterFlags(),
  ];
  const note = "# without the JavaScript filter, which only the TypeScript program has\n";
  return {
    cli: (filter === "" ? "" : note) + commandFor(isTail ? "tail" : "consume", topic, flags),
    typescript: selectingProgram(topic, wanted),
  };
}

function countCommand(topic: string, wanted: Wanted): string {
  const fields = flagsOf({ "--by": wanted.by, "--sum": wanted.sum });
  const flags = [...wholeRangeFlags(wanted), ...conditionFlags(wanted), ...fields];
  return commandFor("count", topic, [...flags, ...clusterFlags()]);
}

/** Copies the records that a list finds without its JavaScript filter. */
export function replayCommand(topic: string, target: string, wanted: Wanted): string {
  const range = wanted.isTail ? [] : wholeRangeFlags(wanted);
  const flags = [
    "--create --keep-partitions",
    ...range,
    ...conditionFlags(wanted),
    ...clusterFlags(),
  ];
  const names = [topic, target].map(shellWord);
  const hasHyphen = topic.startsWith("-") || target.startsWith("-");
  return ["moldau replay", ...(hasHyphen ? [...flags, "--", ...names] : [...names, ...flags])].join(
    " ",
  );
}

function wholeRangeFlags({ from, to }: Wanted): string[] {
  const start = from === "newest" ? undefined : readBeginning(from);
  return rangeFlags(start ?? { kind: "oldest" }, readBeginning(to));
}

/** `consume` refuses to begin at an offset that one of the partitions lacks, so such an offset becomes a comparison. */
function forConsume(wanted: Wanted, partitions: readonly PartitionRow[] | undefined): Wanted {
  const from = startOf(wanted);
  if (from.kind !== "offset") return wanted;
  const isInAll = partitions
    ?.filter(({ partition }) => ["", String(partition)].includes(wanted.partition))
    .every(
      ({ startOffset = Infinity, endOffset = 0 }) =>
        startOffset <= from.offset && from.offset < endOffset,
    );
  if (isInAll === true) return wanted;
  const where = [`offset >= ${from.offset}`, wanted.where.trim()].filter(Boolean).join(" and ");
  return { ...wanted, from: "oldest", where };
}

/** Where the code begins. A search goes back to the first record, although its list begins with the newest. */
function startOf(wanted: Wanted): Beginning {
  const from = readBeginning(wanted.from) ?? { kind: "newest" };
  const isSearch = from.kind === "newest" && (isNarrowed(wanted) || wanted.to !== "");
  // Retention may have deleted offset 0.
  return isSearch || wanted.from === "offset:0" ? { kind: "oldest" } : from;
}

function rangeFlags(from: Beginning, to: Beginning | undefined): string[] {
  return [`--from ${positionWord(from)}`, ...(to ? [`--until ${positionWord(to)}`] : [])];
}

function positionWord(position: Beginning): string {
  if (position.kind === "time") return `s@${position.timeMs}`;
  if (position.kind === "offset") return String(position.offset);
  return position.kind === "oldest" ? "earliest" : `-${NEWEST}`;
}

function conditionFlags({ partition, key, search, where }: Wanted): string[] {
  return flagsOf({ "-p": partition, "--key-is": key, "--text": search, "--where": where });
}

/** The flags that have a value. After a space, a value with a leading hyphen would look like a flag. */
function flagsOf(values: Readonly<Record<string, string>>): string[] {
  return Object.entries(values)
    .filter(([, value]) => value !== "")
    .map(([flag, value]) => `${flag}${value.startsWith("-") ? "=" : " "}${shellWord(value)}`);
}

function clusterFlags(): string[] {
  return [registryFlag().trim(), addressFlag().trim()].filter(Boolean);
}

function positionOption(position: Beginning): string {
  if (position.kind === "time") return `{ time: ${position.timeMs} }`;
  if (position.kind === "offset") return `{ offset: ${position.offset} }`;
  return position.kind === "oldest" ? '"earliest"' : `{ last: ${NEWEST} }`;
}

function partitionsOption({ partition }: Wanted): string[] {
  return partition === "" ? [] : [`partitions: [${Number(partition)}]`];
}

function selectingProgram(topic: string, wanted: Wanted): string {
  const { key, search: text, where, filter } = wanted;
  const to = readBeginning(wanted.to);
  const range = [
    `from: ${positionOption(startOf(wanted))}`,
    ...(to === undefined ? [] : [`until: ${positionOption(to)}`]),
  ];
  const options = [
    ...(wanted.isTail ? ['from: "latest"', 'until: "never"'] : range),
    ...(wanted.uncommitted === "" ? [] : ['isolation: "read_uncommitted"']),
    ...partitionsOption(wanted),
    ...Object.entries({ key, text, where })
      .filter(([, value]) => value !== "")
      .map(([name, value]) => `${name}: ${literal(value)}`),
    ...(cluster.value?.registry === undefined ? [] : [`registry: ${registryOption()}`]),
  ];
  const taken = `partition, offset, ${filter === "" ? "key, value" : "timestamp, key, value, headers"}`;
  return program(
    `${filter === "" ? "" : filterFunction(filter)}const records = selectRecords(kafka, ${literal(topic)}, {
${options.map((option) => `  ${option},\n`).join("")}});
for await (const { ${taken} } of records) {
${filter === "" ? "" : `  if (!isWanted(${taken})) continue;\n`}  console.log(partition, offset, key, value);
}`,
    "connect, selectRecords",
  );
}

/** As in the worker that runs filters, which may import nothing: strings, comments, regular expressions and long integers. */
const PIECES =
  /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`(?:\\.|[^`\\])*`|\/\/.*|\/\*[^]*?\*\/|(?<=(?:^|[(,=:[!&|?{};+]|=>|return)\s*)\/(?:\\.|\[(?:\\.|[^\]\\])*\]|[^/\\\n])+\/|(?<![\w$.])\d{16,}(?![\w$.])/g;

function withExactIntegers(code: string): string {
  return code.replace(PIECES, (piece) =>
    /^\d+$/.test(piece) && !Number.isSafeInteger(Number(piece)) ? `${piece}n` : piece,
  );
}

/** The filter as a function with the same parameters as on the page. */
function filterFunction(filter: string): string {
  const text = withExactIntegers(filter.trim());
  const body = /\breturn\b/.test(text) ? text : `return Boolean(${text.replace(/;$/, "")}\n    );`;
  return `/** Integers that a number would round, such as 64-bit ids, become bigints. */
function exact(_name: string, value: unknown, context?: { source?: string }): unknown {
  if (typeof value !== "number" || Number.isSafeInteger(value)) return value;
  const source = context?.source ?? "";
  return /^-?\\d+$/.test(source) ? BigInt(source) : value;
}

/** JSON, or text. */
function contentOf(content: Uint8Array | string | null | undefined): any {
  if (content === null || content === undefined) return null;
  const text = typeof content === "string" ? content : Buffer.from(content).toString();
  try {
    return /^\\s*[[{]/.test(text) ? JSON.parse(text, exact) : text;
  } catch {
    return text;
  }
}

function isWanted(
  partition: number,
  offset: number,
  timestamp: number,
  keyText: string | null | undefined,
  valueText: string | null | undefined,
  headerList: Iterable<{ readonly key: string; readonly value: Uint8Array | null }>,
): unknown {
  const key = contentOf(keyText);
  const value = contentOf(valueText);
  const headers = Object.fromEntries([...headerList].map((one) => [one.key, contentOf(one.value)]));
  try {
    ${body}
  } catch {
    return false;
  }
}

`;
}
