import { MoldauError } from "../../../common/core/errors.ts";
import { flag, mapOf, oneOf, settings, unchecked, whole } from "../options/kinds.ts";
import { checkArgument, unionOf } from "../options/options.ts";
import { codecFor, type Codec, type CodecLike, type InputOf, type OutputOf } from "./codec.ts";

/** The headers of a typed topic by name; those with a `?` are optional. All are UTF-8 strings. */
export type HeaderShape = Readonly<Record<string, "string" | "string?">>;

/** The typed headers of a record. */
export type HeadersOf<H extends HeaderShape> = {
  readonly [N in keyof H as H[N] extends "string" ? N : never]: string;
} & {
  readonly [N in keyof H as H[N] extends "string?" ? N : never]?: string | undefined;
};

/** The options of {@link topic}. */
export interface TopicOptions<
  K extends CodecLike,
  V extends CodecLike,
  H extends HeaderShape,
  C extends Readonly<Record<string, string | number | boolean>>,
  T extends boolean = boolean,
> {
  /** The codec of the keys. Default `bytes`. Keys may always be null. */
  readonly key?: K;
  /** The codec of the values. Default `bytes`. */
  readonly value?: V;
  /**
   * Whether values may be null, which deletes a key. Null is also allowed if `config` has `cleanup.policy=compact`.
   * Default false.
   */
  readonly tombstones?: T;
  /** Headers that programs rely on. Producers may add others. */
  readonly headers?: H;
  /** The number of partitions, for `admin.ensure`. Default: the broker's `num.partitions`. */
  readonly partitions?: number;
  /** The number of replicas, for `admin.ensure`. Default: the broker's `default.replication.factor`. */
  readonly replicationFactor?: number;
  /** The settings for `admin.ensure`, by Kafka's names, such as `cleanup.policy`. */
  readonly config?: C;
}

type AnyTopicOptions = TopicOptions<
  CodecLike,
  CodecLike,
  HeaderShape,
  Readonly<Record<string, string | number | boolean>>
>;
const topicOptions = unionOf<AnyTopicOptions>({
  key: unchecked("a codec"),
  value: unchecked("a codec"),
  tombstones: flag(),
  headers: mapOf(oneOf("string", "string?")),
  partitions: whole({ min: 1 }),
  replicationFactor: whole({ min: 1 }),
  config: settings(),
});

/** Whether the topic is compacted, so that values may be null. */
export type IsCompacted<C> = C extends { readonly "cleanup.policy": infer P }
  ? P extends `${string}compact${string}`
    ? true
    : false
  : false;

/**
 * A topic as a program uses it: its name, the types of its records, and its settings. It has no connection. `VIn` and
 * `VOut` are the types of values for producers and consumers; in compacted topics they may be null (a tombstone).
 */
export interface Topic<
  KIn = never,
  KOut = unknown,
  VIn = never,
  VOut = unknown,
  H = unknown,
  N extends string = string,
> {
  readonly kind: "topic";
  /** The exact name, which tells the records of several topics apart. */
  readonly name: N;
  readonly key: Codec<KIn, KOut>;
  readonly value: Codec<Exclude<VIn, null>, Exclude<VOut, null>>;
  /** Whether values may be null although `config` does not say that the topic is compacted. */
  readonly tombstones?: boolean | undefined;
  readonly headers: HeaderShape;
  readonly partitions: number | undefined;
  readonly replicationFactor: number | undefined;
  readonly config: Readonly<Record<string, string>>;
  /** A field that exists only in the type, so that other types can be inferred from it. */
  readonly types?:
    | { readonly valueIn: (value: VIn) => void; readonly valueOut: VOut; readonly headers: H }
    | undefined;
}

/** Any typed topic. */
export type AnyTopic = Topic<never, unknown, never, unknown, unknown>;

type TombstoneOf<C, T> = true extends T | IsCompacted<C> ? null : never;

/**
 * Declares a topic: `topic("orders", { key: "string", value: json(Order) })`.
 *
 * @throws MoldauError `INVALID_TOPIC_EXCEPTION` for a name that Kafka does not allow
 */
export function topic<
  K extends CodecLike = "bytes",
  V extends CodecLike = "bytes",
  const H extends HeaderShape = Readonly<Record<never, never>>,
  const C extends Readonly<Record<string, string | number | boolean>> = Readonly<
    Record<never, never>
  >,
  const N extends string = string,
  const T extends boolean = false,
>(
  name: N,
  options: TopicOptions<K, V, H, C, T> = {},
): Topic<
  InputOf<K>,
  OutputOf<K>,
  InputOf<V> | TombstoneOf<C, T>,
  OutputOf<V> | TombstoneOf<C, T>,
  HeadersOf<H>,
  N
> {
  checkTopicName(name);
  checkArgument(topicOptions, options, "");
  const config: Record<string, string> = {};
  for (const [setting, value] of Object.entries(options.config ?? {})) {
    config[setting] = `${value}`;
  }
  return {
    kind: "topic",
    name,
    key: codecFor(options.key ?? "bytes", name, "key") as Codec<InputOf<K>, OutputOf<K>>,
    value: codecFor(options.value ?? "bytes", name, "value") as Codec<
      Exclude<InputOf<V> | TombstoneOf<C, T>, null>,
      Exclude<OutputOf<V> | TombstoneOf<C, T>, null>
    >,
    ...(options.tombstones === true ? { tombstones: true } : {}),
    headers: options.headers ?? {},
    partitions: options.partitions,
    replicationFactor: options.replicationFactor,
    config,
  };
}

/** Whether a value was created by {@link topic}. */
export function isTypedTopic(value: unknown): value is AnyTopic {
  return typeof value === "object" && value !== null && "kind" in value && value.kind === "topic";
}

/** The longest name of a topic. */
const TOPIC_NAME_MAX = 249;

/** Throws for names that brokers refuse. */
export function checkTopicName(name: string): void {
  const allowed = /^[a-zA-Z0-9._-]+$/.test(name) && name !== "." && name !== "..";
  if (allowed && name.length <= TOPIC_NAME_MAX) return;
  throw new MoldauError(`"${name}" is not a topic name`, {
    code: "INVALID_TOPIC_EXCEPTION",
    remedy: `Letters, digits, ".", "_" and "-", at most ${TOPIC_NAME_MAX} of them.`,
  });
}
