import { isUtf8 } from "node:buffer";

/** The text of `bytes[start, end)`, or `undefined` if they are not UTF-8. A byte-order mark is kept. */
export function utf8Text(bytes: Buffer, start = 0, end = bytes.length): string | undefined {
  const text = bytes.toString(undefined, start, end);
  // A replacement character is rare in text, so only text with one is checked for malformed bytes.
  return !text.includes("\uFFFD") || isUtf8(bytes.subarray(start, end)) ? text : undefined;
}
