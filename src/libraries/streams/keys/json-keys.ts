import { parseJsonKey, withoutConnectSchema } from "../../../common/schemas/json-key.ts";
import { orderedText } from "../../../common/schemas/json-text.ts";
import { decodeUtf8, encodeUtf8 } from "../operators/plain-data.ts";
import type { ByteString } from "../state/byte-string.ts";
import { ByteKeys, type KeyStyle } from "./byte-keys.ts";
import { Memo } from "./memo.ts";

/** Matches a JSON string, with its colon if it is a field name, or the digits before a decimal point. */
const TOKEN = /"(?:[^"\\]|\\.)*"(\s*:)?|-?\d+/g;
/**
 * Classes of characters that some JSON libraries escape and others do not. The last class is four-byte UTF-8.
 */
const ESCAPABLE = [/\//, /[<>&]/, /[=']/, /[\x80-\xff]/, /[\xf0-\xff]/];
const ESCAPED = /\\[u/]/;
/** The name of the schema in a key from Kafka Connect. */
const CONNECT_NAME = /("[^"]*")\},"payload":/;

/** JSON keys are equal regardless of whitespace, escapes and the order of fields. */
export class JsonKeys extends ByteKeys {
  override readonly hasSeveralEncodings = true;
  readonly #identities = new Memo();

  override asProducer(bytes: ByteString): ByteString {
    return rewrite(bytes, JSON.stringify);
  }

  override identity(bytes: ByteString): ByteString {
    return (
      this.#identities.get(bytes) ?? this.#identities.set(bytes, rewrite(bytes, canonicalJson))
    );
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

/** Replaces all string values in JSON with "" and all numbers with 0. Field names are kept. */
export function withoutValues(text: string): string {
  return text.replace(TOKEN, (token: string, colon?: string) => {
    if (colon !== undefined) return token;
    return token.startsWith('"') ? '""' : "0";
  });
}

function canonicalJson(key: unknown): string {
  return orderedText(withoutConnectSchema(key));
}

/**
 * Parses and rewrites a JSON key. Bytes that are not JSON in UTF-8 are kept, so that different keys never
 * become equal.
 */
function rewrite(bytes: ByteString, write: (key: unknown) => string): ByteString {
  const text = decodeUtf8(bytes);
  if (encodeUtf8(text) !== bytes) return bytes;
  try {
    return encodeUtf8(write(parseJsonKey(text)));
  } catch {
    return bytes;
  }
}
