import { isUtf8 } from "node:buffer";

/** Up to this length, as in most keys, a loop decodes faster than a call of native code. */
const SHORT_TEXT_BYTES = 24;
/** For each short length, the arguments of `String.fromCharCode`. */
const SHORT_CODES = Array.from({ length: SHORT_TEXT_BYTES + 1 }, (_, length) =>
  Array.from({ length }, () => 0),
);

/** The text of `bytes[start, end)`, or `undefined` if they are not UTF-8. A byte-order mark is kept. */
export function utf8Text(bytes: Buffer, start = 0, end = bytes.length): string | undefined {
  const ascii = shortAscii(bytes, start, end);
  if (ascii !== undefined) return ascii;
  const text = bytes.toString(undefined, start, end);
  // A replacement character is rare in text, so only text with one is checked for malformed bytes.
  return !text.includes("\uFFFD") || isUtf8(bytes.subarray(start, end)) ? text : undefined;
}

function shortAscii(bytes: Buffer, start: number, end: number): string | undefined {
  if (end - start > SHORT_TEXT_BYTES) return undefined;
  const codes = SHORT_CODES[end - start]!;
  for (let at = 0; at < codes.length; at++) {
    const code = bytes[start + at]!;
    if (code > 0x7f) return undefined;
    codes[at] = code;
  }
  return String.fromCharCode.apply(null, codes);
}
