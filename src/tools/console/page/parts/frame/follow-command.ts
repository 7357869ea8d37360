import { shellWord } from "../../../../../common/core/shell-word.ts";
import { readBeginning } from "../../../shared/message-cursor.ts";
import { exactText } from "../../../shared/message-line.ts";
import type { TrailAnswer } from "../../../shared/trail-api.ts";
import { flagsOf, addressFlag, registryFlag } from "../code/snippets.ts";

/** The parameters of a timeline, which its address and its route share. */
export type TrailQuery = Readonly<Record<"from" | "to" | "by", string>>;

/** The command that finds the records of a timeline, which began with a typed text or with a record. */
export function followCommand(
  { key, traceId = "" }: TrailAnswer,
  { from, to, by }: TrailQuery,
  start: { readonly find: string } | { readonly record: string },
): string {
  const range = flagsOf({
    "--from": from === "" && "find" in start ? "" : positionWord(from) || "earliest",
    "--until": positionWord(to),
  });
  const command = (words: readonly string[]): string =>
    ["moldau follow", ...words, ...range, registryFlag().trim(), addressFlag().trim()]
      .filter(Boolean)
      .join(" ");
  if ("find" in start && by === "" && !start.find.startsWith("-"))
    return command([shellWord(start.find)]);
  const isWord = key === undefined || (key.kind !== "binary" && key.text !== "" && !key.truncated);
  if (isWord || "find" in start)
    return command(flagsOf({ "--key-is": key ? exactText(key) : "", "--trace": traceId }));
  const note = by === "" ? "" : "# unlike the page, this also follows the trace id\n";
  return note + command(flagsOf({ "--record": start.record }));
}

function positionWord(text: string): string {
  const position = readBeginning(text);
  if (position?.kind === "time") return `s@${position.timeMs}`;
  return position?.kind === "offset" ? String(position.offset) : "";
}
