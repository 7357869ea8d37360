/** Advice for conditions that were written in the syntax of another tool. */
import { conditionText, type Condition } from "../../shared/conditions.ts";

const GUESS =
  /^([\w.[\]-]+)\s*(:|=?~|\s(?:is|in|between|contains|includes|like|matches)\b)\s*(.*)$/is;

/** How to write what an invalid comparison seems to mean. */
export function rightFormOf(text: string): string | undefined {
  const [, field = "", word = "", rest = ""] = GUESS.exec(text) ?? [];
  const operator = word.trim().toLowerCase();
  const bare = (one: string): string => one.trim().replace(/^["'%*/]+|["'%*/]+$/g, "");
  if (rest === "") return undefined;
  if (operator === ":") return `Write ${field} = ${rest}.`;
  if (operator === "is")
    return `Write ${field} ${/^not\s/i.test(rest) ? "!=" : "="} ${rest.replace(/^not\s+/i, "")}.`;
  if (operator === "between") {
    const [low, high = "…"] = rest.split(/\s+and\s+/i);
    return `Write ${field} >= ${low} and ${field} <= ${high}.`;
  }
  if (operator !== "in") return `Write js: ${field}?.includes(${JSON.stringify(bare(rest))}).`;
  const items = rest
    .replace(/^[([]|[)\]]$/g, "")
    .split(",")
    .map(bare);
  if (field === "key" || field === "partition")
    return `Write ${items.map((item) => `${field} = ${item}`).join(", then ")}. A record needs only one of them.`;
  return `Write js: ${JSON.stringify(items)}.includes(String(${field})).`;
}

/** Says what a search without a result has taken literally. `fields` are those of the loaded records. */
export function literalNotes(
  conditions: readonly Condition[],
  fields: readonly string[],
): string[] {
  return conditions.flatMap((condition) => {
    const { name, value } = condition;
    if (name === "search") {
      const searched = `The text “${value}” was searched as it is, in keys, values and headers.`;
      return [searched, ...textHints(value, fields)].join(" ");
    }
    const isList =
      name === "where"
        ? /=\s*[^\s"']*[*,]/.test(value)
        : name === "key" && /^[^[{].*[*,]|^\*/.test(value);
    return isList
      ? `${conditionText(condition)} compares the whole text: * is no wildcard, and a comma makes no list.`
      : [];
  });
}

function textHints(text: string, fields: readonly string[]): string[] {
  const [, name = "", sign, rest = ""] =
    /^-?([\p{L}_][\p{L}\d_.-]*)\s*(:)?\s*(.*)$/su.exec(text) ?? [];
  const known = fields.find((field) => field.toLowerCase().endsWith(`.${name.toLowerCase()}`));
  const field = known ?? (sign && !rest.startsWith("/") ? `value.${name}` : undefined);
  return [
    field && `To compare a field, write ${field} = ${(sign && rest) || "…"}.`,
    text.includes("*") && "A * is no wildcard, and a part of a word is found without it.",
    text.startsWith("-") && "A leading - excludes nothing. Compare a field with != instead.",
    /\s/.test(text) &&
      "Several words are one phrase. To find each of them, press Enter after each.",
  ].filter((hint) => typeof hint === "string");
}
