import type { Headers, HeadersInput, HeaderValue } from "../../topics/headers.ts";
import type { AnyTopic, Topic } from "../../topics/topic.ts";

/** A record for a topic by name. Key and value are bytes, or strings that are encoded in UTF-8. */
export interface RawRecord {
  /** The key. Records with the same key go to the same partition. Default null. */
  readonly key?: Uint8Array | string | null | undefined;
  readonly value: Uint8Array | string | null;
  readonly headers?: HeadersInput | Headers | undefined;
  /** The partition. It is ignored beside `offset`, as in a consumed record. Default: chosen by the partitioner. */
  readonly partition?: number | undefined;
  /** The timestamp, in milliseconds since 1970. Default: now. */
  readonly timestamp?: number | undefined;
}

/** Headers that the topic does not declare. */
type OtherHeaders = Readonly<Record<string, HeaderValue | readonly HeaderValue[] | undefined>>;

type HeadersPart<H> =
  Readonly<Record<never, never>> extends H
    ? { readonly headers?: (H & OtherHeaders) | HeadersInput | Headers | undefined }
    : { readonly headers: H & OtherHeaders };

/** A record for a typed topic, with the types of its codecs. */
export type TopicRecord<T> =
  T extends Topic<infer K, infer _KeyOut, infer V, infer _ValueOut, infer H>
    ? {
        /** The key. Records with the same key go to the same partition. Default null. */
        readonly key?: K | null | undefined;
        readonly value: V;
        /** The partition. It is ignored beside `offset`, as in a consumed record. Default: chosen by the partitioner. */
        readonly partition?: number | undefined;
        /** The timestamp, in milliseconds since 1970. Default: now. */
        readonly timestamp?: number | undefined;
      } & HeadersPart<H>
    : never;

/** A typed topic, or the name of a topic. */
export type TopicLike = string | AnyTopic;

/** The type of a topic's records. */
export type RecordFor<T extends TopicLike> = T extends string ? RawRecord : TopicRecord<T>;

/** A record before the types of its topic are known. */
export interface UntypedRecord {
  readonly key?: unknown;
  readonly value: unknown;
  readonly headers?: HeadersInput | Headers | undefined;
  readonly partition?: number | undefined;
  readonly timestamp?: number | undefined;
  /** The origin of a consumed record. */
  readonly topic?: unknown;
  readonly offset?: unknown;
}

/**
 * The partition that the program has chosen. In an object with `offset`, it is the position of a consumed record, and
 * following it would put one key into several partitions.
 */
export function chosenPartition(record: {
  readonly partition?: number | undefined;
  readonly offset?: unknown;
}): number | undefined {
  return record.offset === undefined ? record.partition : undefined;
}

/** The position of a written record. */
export interface RecordMetadata {
  readonly topic: string;
  readonly partition: number;
  /** The offset; -1 if the broker did not send it: with acks 0, or when a retry found the record written already. */
  readonly offset: number;
  /**
   * The timestamp in milliseconds since 1970: the record's own, or the broker's with
   * `message.timestamp.type=LogAppendTime`.
   */
  readonly timestamp: number;
}
