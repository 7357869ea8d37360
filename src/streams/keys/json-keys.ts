import { isObject, orderedText, parseWithNumbers } from "../../schemas/json-text.ts";
import { textOf, utf8Of } from "../operators/plain-data.ts";
import type { ByteString } from "../state/byte-string.ts";
import { ByteKeys, type KeyStyle } from "./byte-keys.ts";
import { Memo } from "./memo.ts";

const LONG_NUMBER = /[\d.]{16}/;
/** A string, with the colon that follows if it is a name, or the digits before a decimal point. */
const TOKEN = /"(?:[^"\\]|\\.)*"(\s*:)?|-?\d+/g;
/** Each JSON library escapes some of these kinds of characters. The last kind has four bytes. */
const ESCAPABLE = [/\//, /[<>&]/, /[=']/, /[\x80-\xff]/, /[\xf0-\xff]/];
const ESCAPED = /\\[u/]/;
/** The name of the schema in a key from Kafka Connect. */
const CONNECT_NAME = /("[^"]*")\},"payload":/;

/** JSON keys are equal whatever their spaces, escapes and order of fields. */
export class JsonKeys extends ByteKeys {
  override readonly hasSeveralEncodings = true;
  readonly #identities = new Memo();

  override asProducer(bytes: ByteString): ByteString {
    return rewrite(bytes, JSON.stringify);
  }

  override identity(bytes: ByteString): ByteString {
    return this.#identities.get(bytes) ?? this.#identities.set(bytes, rewrite(bytes, identityText));
  }

  override styleOf(bytes: ByteString, identity: ByteString): KeyStyle {
    const shape = withoutValues(identity);
    const style = bytes === identity ? shape : withoutValues(bytes);
    const schemaName = CONNECT_NAME.exec(bytes)?.[1];
    const isEscaped = ESCAPED.test(bytes) && !ESCAPED.test(identity);
    return {
      shape: shape + ESCAPABLE.reduce((kinds, kind) => 2 * kinds + Number(kind.test(identity)), 0),
      style: `${style}${schemaName ?? ""}${isEscaped ? " escaped" : ""}`,
    };
  }
}

/** JSON text in which all strings are empty and all digits are 0. Names stay. */
export function withoutValues(text: string): string {
  return text.replace(TOKEN, (token: string, colon?: string) => {
    if (colon !== undefined) return token;
    return token.startsWith('"') ? '""' : "0";
  });
}

/** Kafka Connect's JSON converter wraps a key together with its schema, which names the table. */
function identityText(key: unknown): string {
  const isWrapped =
    isObject(key) &&
    Object.keys(key).length === 2 &&
    "payload" in key &&
    isObject(key["schema"]) &&
    "type" in key["schema"] &&
    "optional" in key["schema"];
  return orderedText(isWrapped ? { payload: key["payload"] } : key);
}

/** Bytes that are not JSON in UTF-8 stay as they are, so that different keys never become one. */
function rewrite(bytes: ByteString, write: (key: unknown) => string): ByteString {
  const text = textOf(bytes);
  if (utf8Of(text) !== bytes) return bytes;
  try {
    return utf8Of(
      write(LONG_NUMBER.test(text) ? parseWithNumbers(text, shortestExact) : JSON.parse(text)),
    );
  } catch {
    return bytes;
  }
}

function shortestExact(digits: string): string {
  return LONG_NUMBER.test(digits) ? digits : String(Number(digits));
}
