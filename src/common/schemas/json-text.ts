import { isRawNumber, parseExactJson } from "../core/exact-json.ts";

export type JsonObject = Readonly<Record<string, unknown>>;

/** Whether a value of parsed JSON is an object; numbers that keep their text are not. */
export function isObject(value: unknown): value is JsonObject {
  return (
    typeof value === "object" && value !== null && !Array.isArray(value) && !isRawNumber(value)
  );
}

/** Sets a property. `__proto__` is a valid name of a field, and must not change the prototype. */
export function define(target: Record<string, unknown>, name: string, value: unknown): void {
  if (name !== "__proto__") target[name] = value;
  else {
    const property = { value, enumerable: true, configurable: true, writable: true };
    Object.defineProperty(target, name, property);
  }
}

/** The same text for JSON that differs only in white space and the order of names in objects. */
export function orderedJson(text: string): string {
  return orderedText(parseExactJson(text));
}

/** The JSON of a value, with the names of each object in order. */
export function orderedText(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(orderedText).join(",")}]`;
  if (typeof value === "bigint") return String(value);
  if (!isObject(value)) return JSON.stringify(value);
  const names = Object.keys(value).sort();
  return `{${names.map((name) => `${JSON.stringify(name)}:${orderedText(value[name])}`).join(",")}}`;
}

/** Replaces comments outside of strings by spaces, so that errors still name the right line and column. */
export function withoutComments(text: string): string {
  const next = /"|\/\/|\/\*/g;
  // Joined, not added up: in optimized code, V8 can take milliseconds for each `charCodeAt` of such a sum.
  const parts: string[] = [];
  let copied = 0;
  for (let match = next.exec(text); match !== null; match = next.exec(text)) {
    const start = match.index;
    if (match[0] === '"') {
      next.lastIndex = stringEnd(text, start);
      continue;
    }
    const closing = match[0] === "//" ? /(?=[\r\n])|$/g : /\*\//g;
    closing.lastIndex = start + 2;
    if (closing.exec(text) === null) break;
    parts.push(text.slice(copied, start), text.slice(start, closing.lastIndex).replace(/./g, " "));
    copied = next.lastIndex = closing.lastIndex;
  }
  return [...parts, text.slice(copied)].join("");
}

/** The position behind the string that begins at `start`. */
export function stringEnd(text: string, start: number): number {
  let at = start + 1;
  while (at < text.length && text[at] !== text[start]) at += text[at] === "\\" ? 2 : 1;
  return at + 1;
}
