/** Records, group ids and client ids can contain escape sequences, which a terminal would obey. */

/** All control characters except tabs and line endings. */
const CONTROLS = /(?![\t\n]|\r\n)\p{Cc}/gu;
/** The same, except for the styles of `paintFor`, which cannot hide or move text. */
// oxlint-disable-next-line no-control-regex -- finds escape sequences on purpose
const CONTROLS_BESIDES_COLORS = /(?![\t\n]|\r\n|\u001b\[(?:1|2|22|3[12369])m)\p{Cc}/gu;

/** This is the notation of JSON, so escaped JSON keeps its meaning. */
function escapeCharacter(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}

/** Escapes the control characters in text for people, which may have colours. */
export function escapeMessage(text: string): string {
  return text.replace(CONTROLS_BESIDES_COLORS, escapeCharacter);
}

/** Escapes the control characters in data for a terminal. Pipes and files get every byte. */
export function escapeData(stream: { readonly isTTY?: boolean }, data: Buffer): Buffer {
  if (stream.isTTY !== true) return data;
  return Buffer.from(data.toString("utf8").replace(CONTROLS, escapeCharacter));
}

/** A message may quote a record, whose control characters must not reach the terminal. */
export function formatLines(lines: readonly string[]): string {
  return lines.map((line) => `${line.replaceAll(/\p{Cc}/gu, " ")}\n`).join("");
}
