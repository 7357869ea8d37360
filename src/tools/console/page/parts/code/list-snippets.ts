/** The command and the program that find the records of a list, a count or a timeline. */
import { commandFor, shellWord } from "../../../../../common/core/shell-word.ts";
import { readBeginning, type Beginning } from "../../../shared/message-cursor.ts";
import type { PartitionRow } from "../../../shared/topic-api.ts";
import { cluster } from "../../state/live.ts";
import { isCurrent, isNarrowed, isNewestFirst, valuesOf, type Wanted } from "../../state/wanted.ts";
import { conditionText, type Condition } from "../../../shared/conditions.ts";
import type { ReplayRequest } from "../../../shared/replay-api.ts";
import {
  flagsOf,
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
  if (wanted.view === "count") return { cli: countCommand(topic, wanted) };
  const isTail = wanted.view === "live";
  const asked = isTail ? wanted : forConsume(wanted, partitions);
  const flags = [
    ...(isTail ? ["--from latest"] : rangeFlags(startOf(asked), readBeginning(wanted.to))),
    ...conditionFlags(asked),
    ...valuesOf(wanted, "uncommitted").map(() => "--uncommitted"),
    ...(isTail ? [] : [isCurrent(wanted) ? "--current" : "--until-end"]),
    ...clusterFlags(),
  ];
  return {
    cli:
      refusalOf(wanted, "#", ["filter"]) ?? commandFor(isTail ? "tail" : "consume", topic, flags),
    typescript: refusalOf(wanted, "//", []) ?? selectingProgram(topic, wanted),
  };
}

function countCommand(topic: string, wanted: Wanted): string {
  const fields = flagsOf({ "--by": wanted.by, "--sum": wanted.sum });
  const rows = valuesOf(wanted, "rows").map((one) =>
    one === "all" ? "--all-records" : "--current",
  );
  const flags = [...wholeRangeFlags(wanted), ...conditionFlags(wanted), ...rows, ...fields];
  return (
    refusalOf(wanted, "#", ["uncommitted"]) ??
    commandFor("count", topic, [...flags, ...clusterFlags()])
  );
}

/** Commands and programs take one text and one key. If they would select other records than the page, comments take their place. */
function refusalOf(
  { conditions }: Pick<Wanted, "conditions">,
  comment: "#" | "//",
  lacking: readonly Condition["name"][],
): string | undefined {
  const gaps = conditions
    .filter(({ name }, at) => {
      const isFurther = conditions.findIndex((other) => other.name === name) < at;
      const isSingle = name === "search" || name === "key";
      return name === "leftOut" || lacking.includes(name) || (isSingle && isFurther);
    })
    .map((condition) => {
      // A line break would end the comment, and a shell without comments would run the rest.
      const text = conditionText(condition).replace(/[\p{Cc}\p{Zl}\p{Zp}]/gu, " ");
      return `${comment} This cannot apply the condition ${comment === "#" ? shellWord(text) : text}\n`;
    });
  if (gaps.length === 0) return undefined;
  return `${comment} No ${comment === "#" ? "command" : "program"} selects exactly these records.\n${gaps.join("")}`;
}

export function replayCommand(topic: string, wanted: Wanted, request: ReplayRequest): string {
  const { target, offsets = "", cause = "", perSecond } = request;
  const flags = [
    request.keepPartitions === false ? "--create" : "--create --keep-partitions",
    ...(request.newTimestamps === true ? ["--new-timestamps"] : []),
    ...wholeRangeFlags(wanted),
    ...conditionFlags(wanted),
    ...flagsOf({ "--offsets": offsets, "--cause": cause, "--rate": String(perSecond ?? "") }),
    ...clusterFlags(),
  ];
  const names = [topic, target].map(shellWord);
  const hasHyphen = topic.startsWith("-") || target.startsWith("-");
  const words = hasHyphen ? [...flags, "--", ...names] : [...names, ...flags];
  return refusalOf(wanted, "#", ["filter", "uncommitted"]) ?? ["moldau replay", ...words].join(" ");
}

function wholeRangeFlags({ from, to }: Wanted): string[] {
  const start = from === "newest" ? undefined : readBeginning(from);
  return rangeFlags(start ?? { kind: "oldest" }, readBeginning(to));
}

/** `consume` refuses to begin at an offset that one of the partitions lacks, so such an offset becomes a comparison. */
function forConsume(wanted: Wanted, partitions: readonly PartitionRow[] | undefined): Wanted {
  const from = startOf(wanted);
  if (from.kind !== "offset") return wanted;
  const chosen = valuesOf(wanted, "partition");
  const isInAll = partitions
    ?.filter(({ partition }) => chosen.length === 0 || chosen.includes(String(partition)))
    .every(
      ({ startOffset = Infinity, endOffset = 0 }) =>
        startOffset <= from.offset && from.offset < endOffset,
    );
  if (isInAll === true) return wanted;
  const bound: Condition = { name: "where", value: `offset >= ${from.offset}` };
  return { ...wanted, from: "oldest", conditions: [bound, ...wanted.conditions] };
}

/** Where the code begins. A search goes back to the first record, although its list begins with the newest. */
function startOf(wanted: Wanted): Beginning {
  const from = readBeginning(wanted.from) ?? { kind: "newest" };
  const isSearch =
    from.kind === "newest" && (isNarrowed(wanted) || wanted.to !== "" || !isNewestFirst(wanted));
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

/** The conditions as commands and programs take them. */
function choiceOf(wanted: Pick<Wanted, "conditions">) {
  const [[key = ""], [text = ""]] = [valuesOf(wanted, "key"), valuesOf(wanted, "search")];
  return { key, text, where: valuesOf(wanted, "where").join(" and ") };
}

function conditionFlags(wanted: Pick<Wanted, "conditions">): string[] {
  const { key, text, where } = choiceOf(wanted);
  const partitions = valuesOf(wanted, "partition").join();
  return flagsOf({ "-p": partitions, "--key-is": key, "--text": text, "--where": where });
}

function clusterFlags(): string[] {
  return [registryFlag().trim(), addressFlag().trim()].filter(Boolean);
}

function positionOption(position: Beginning): string {
  if (position.kind === "time") return `{ time: ${position.timeMs} }`;
  if (position.kind === "offset") return `{ offset: ${position.offset} }`;
  return position.kind === "oldest" ? '"earliest"' : `{ last: ${NEWEST} }`;
}

function partitionsOption(wanted: Wanted): string[] {
  const partitions = valuesOf(wanted, "partition").map(Number);
  return partitions.length === 0 ? [] : [`partitions: [${partitions.join(", ")}]`];
}

function selectingProgram(topic: string, wanted: Wanted): string {
  const filters = valuesOf(wanted, "filter").map(filterBody);
  const filter = filters.map((body) => `isTrue(() => {\n      ${body}\n    })`).join(" && ");
  const to = readBeginning(wanted.to);
  const range = [
    `from: ${positionOption(startOf(wanted))}`,
    ...(to === undefined ? [] : [`until: ${positionOption(to)}`]),
  ];
  const options = [
    ...(wanted.view === "live" ? ['from: "latest"', 'until: "never"'] : range),
    ...valuesOf(wanted, "uncommitted").map(() => 'isolation: "read_uncommitted"'),
    ...(isCurrent(wanted) ? ['rows: "current"'] : []),
    ...partitionsOption(wanted),
    ...Object.entries(choiceOf(wanted))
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

function filterBody(filter: string): string {
  const text = withExactIntegers(filter.trim());
  // A `return` in a string or in a callback does not make the filter a function body.
  let outer = text.replace(PIECES, "");
  while (/\([^()]*\)/.test(outer)) outer = outer.replace(/\([^()]*\)/g, " ");
  return /\breturn\b/.test(outer) ? text : `return (${text.replace(/;$/, "")}\n      );`;
}

/** The filter as a function with the same parameters as on the page. */
function filterFunction(body: string): string {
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

/** JavaScript takes any function, array or promise as true. Of these, only the result of match() means that. */
function isTrue(filter: () => unknown): boolean {
  const result = filter();
  const isList = Array.isArray(result) && !(typeof result[0] === "string" && String(filter).includes(".match("));
  if (!isList && typeof result !== "function" && !(result instanceof Promise)) return Boolean(result);
  console.warn("The filter could not decide a record: its result is a function, an array or a promise.");
  return false;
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
    return ${body};
  } catch {
    return false;
  }
}

`;
}
