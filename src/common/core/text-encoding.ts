/** Decodes the files of users and standard input: UTF-8, or UTF-16 with a byte order mark. */
import { TextDecoder } from "node:util";
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
import { MoldauError } from "./errors.ts";

const SAVE_AS_UTF8 = "Save the file as UTF-8.";

/** An input is not valid text. The message names it. */
export class TextError extends MoldauError {
  override readonly name = "TextError";

  constructor(message: string, remedy = SAVE_AS_UTF8) {
    super(message, { code: "TEXT_UNREADABLE", remedy });
  }
}

/**
 * The decoder for a text that begins with `head`. Without `fatal`, invalid bytes become U+FFFD. That is only for formats
 * whose comments may have any bytes.
 */
export function decoderFor(head: Uint8Array, { fatal = true } = {}): TextDecoder {
  return new TextDecoder(getBOMEncoding(head) ?? "utf-8", { fatal });
}

export interface TextOptions {
  /** The name of the input, for messages. */
  readonly name: string;
  readonly remedy?: string;
  /** Zero bytes are separators in this input. Otherwise they mean binary data, or UTF-16 without its mark. */
  readonly allowsZeros?: boolean;
  /** As in {@link decoderFor}. */
  readonly fatal?: boolean;
}

/** Decodes a text without its byte order mark. Throws a {@link TextError}. */
export function decodeText(bytes: Uint8Array, options: TextOptions): string {
  return checkedText(decoderFor(bytes, options), bytes, {
    ...options,
    stream: false,
    firstLine: 1,
  });
}

/** Converts the chunks of a text to UTF-8 without a byte order mark. Throws a {@link TextError}. */
export async function* utf8Chunks(
  source: AsyncIterable<unknown>,
  options: TextOptions,
): AsyncGenerator<Buffer> {
  let decoder: TextDecoder | undefined;
  let firstLine = 1;
  for await (const piece of source) {
    const chunk = asBuffer(piece);
    decoder ??= decoderFor(chunk, options);
    const text = checkedText(decoder, chunk, { ...options, stream: true, firstLine });
    firstLine += newLinesBefore(text, text.length);
    yield Buffer.from(text);
  }
  // The text must not end within a character.
  if (decoder !== undefined)
    checkedText(decoder, undefined, { ...options, stream: false, firstLine });
}

interface PieceOptions extends TextOptions {
  /** More bytes may follow. */
  readonly stream: boolean;
  readonly firstLine: number;
}

function checkedText(
  decoder: TextDecoder,
  bytes: Uint8Array | undefined,
  { name, remedy, allowsZeros = false, stream, firstLine }: PieceOptions,
): string {
  const refusal = (fault: string, text: string, end: number): TextError =>
    new TextError(`line ${firstLine + newLinesBefore(text, end)} of ${name} ${fault}`, remedy);
  let text: string;
  try {
    text = decoder.decode(bytes, { stream });
  } catch {
    const marked = new TextDecoder(decoder.encoding).decode(bytes, { stream });
    // The first bytes may be the end of a valid character.
    const at = marked.search(/(?<=[^\ufffd])\ufffd/);
    throw refusal(`is not valid ${decoder.encoding.toUpperCase()}`, marked, at);
  }
  if (allowsZeros || !text.includes("\0")) return text;
  throw refusal("has zero bytes, so it is not UTF-8 text", text, text.indexOf("\0"));
}

function newLinesBefore(text: string, end: number): number {
  let count = 0;
  for (let at = text.indexOf("\n"); at >= 0 && at < end; at = text.indexOf("\n", at + 1)) count++;
  return count;
}

/** Splits a text into lines, which end with a new line, a carriage return, or both. */
export function splitLines(text: string): string[] {
  return text.split(/\r\n|\n|\r/);
}

/** A chunk of a stream. */
export function asBuffer(piece: unknown): Buffer {
  if (Buffer.isBuffer(piece)) return piece;
  return piece instanceof Uint8Array
    ? Buffer.from(piece.buffer, piece.byteOffset, piece.byteLength)
    : Buffer.from(String(piece));
}
