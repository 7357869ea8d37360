import type { AnyCodec } from "../operators/row-codec.ts";
import { byteString, bytesOf, type ByteString } from "../state/byte-string.ts";
import { keyText } from "./key-text.ts";
import { afterward } from "../../client/topics/json-validation.ts";

/** A codec returns a promise only if it has to wait, for example for a schema registry. */
export type Awaitable<T> = T | Promise<T>;

/**
 * Describes how a key is encoded. Two writers encode equal keys differently if their keys have the same shape
 * but different styles.
 */
export interface KeyStyle {
  /** The structure of a key, without its values. */
  readonly shape: string;
  /** The choices of the writer, such as a schema id or spaces. */
  readonly style: string;
}

const ONLY_STYLE: KeyStyle = { shape: "", style: "" };

/** Keys that are equal if their bytes are. Subclasses handle keys with several encodings. */
export class ByteKeys {
  readonly hasSeveralEncodings: boolean = false;
  /** A version of the key form. It changes if the codec would give stored keys different identities. */
  readonly fingerprint: string = "1";
  protected readonly codec: AnyCodec;

  constructor(codec: AnyCodec) {
    this.codec = codec;
  }

  decode(bytes: ByteString): unknown {
    return this.codec.decode(bytesOf(bytes));
  }

  /** Encodes a key in order to look it up. No method of a key form registers a schema. */
  encode(key: unknown): Awaitable<ByteString> {
    return afterward(this.codec.encode(key), byteString);
  }

  /** The bytes by which the producers of the codec's topic choose the partition of a key. */
  encodeAsProducer(key: unknown): Awaitable<ByteString> {
    return this.encode(key);
  }

  /** Encodes equal keys with equal bytes, which `decode` can read. */
  encodeCanonical(key: unknown): Awaitable<ByteString> {
    return afterward(this.encode(key), (bytes) => this.identity(bytes));
  }

  /** The canonical encoding of a key. Two keys are equal if and only if their identities are. */
  identity(bytes: ByteString): Awaitable<ByteString> {
    return bytes;
  }

  /** Converts any encoding of a key to the encoding of `encodeAsProducer`. */
  asProducer(bytes: ByteString): Awaitable<ByteString> {
    return this.identity(bytes);
  }

  styleOf(_bytes: ByteString, _identity: ByteString): KeyStyle {
    return ONLY_STYLE;
  }
}

const NOT_ASCII = /[\x80-\xff]/;

/** String keys. An ASCII string equals its `ByteString`, so most keys need no conversion. */
export class TextKeys extends ByteKeys {
  override encode(key: unknown): Awaitable<ByteString> {
    return super.encode(key instanceof Uint8Array ? key : keyText(key));
  }

  override decode(bytes: ByteString): unknown {
    return NOT_ASCII.test(bytes) ? super.decode(bytes) : bytes;
  }
}

/** The codec takes only a bigint, but an id in JSON is a number. */
export class Int64Keys extends ByteKeys {
  override encode(key: unknown): Awaitable<ByteString> {
    return super.encode(Number.isSafeInteger(key) ? BigInt(Number(key)) : key);
  }
}

/** A UUID is the same in upper and lower case. */
export class UuidKeys extends ByteKeys {
  override readonly hasSeveralEncodings = true;

  override identity(bytes: ByteString): ByteString {
    return bytes.replace(/[A-F]/g, (letter) => letter.toLowerCase());
  }

  override styleOf(bytes: ByteString, identity: ByteString): KeyStyle {
    return {
      shape: /[a-f]/.test(identity) ? "letters" : "digits",
      style: bytes === identity ? "lower case" : "upper case",
    };
  }
}
