import type { Codec, CodecLike, InputOf, OutputOf } from "../../client/topics/codec.ts";
import type { Headers, HeadersInput } from "../../client/topics/headers.ts";
import type { Topic } from "../../client/topics/topic.ts";
import type { ListState, MapKey, MapState } from "./collections.ts";
import type { SessionWindows, Windows } from "./windows.ts";

/** The metadata that a callback gets besides the value. */
export interface Meta<K> {
  readonly key: K;
  /** The event time in milliseconds since 1970. */
  readonly time: number;
  /**
   * An id that stays the same when the record is reprocessed after a crash, so it can serve as an idempotency
   * key.
   */
  readonly id: string;
  /** The headers of the source record. Final windows and timers have none. */
  readonly headers: Headers;
  /** Where the record was last read, which after `keyBy` is the repartition topic. Final windows and timers have none. */
  readonly topic: string | undefined;
  readonly partition: number | undefined;
  readonly offset: number | undefined;
}

/**
 * The second argument of a table's callbacks. A callback gets it only if it declares the parameter,
 * so each method also has an overload for functions with rest or default parameters.
 */
export interface RowMeta<K> {
  readonly key: K;
}

/** The third argument of a fold's callbacks. A callback gets it if it declares the parameter. */
export interface FoldMeta<K> {
  /** The key of the aggregate. */
  readonly key: K;
  /** The event time of the record that changes the aggregate. */
  readonly time: number;
}

/** The key of a window in a query. */
export interface Windowed<K> {
  readonly key: K;
  readonly start: number;
  readonly end: number;
}

/** The aggregate of a window. */
export interface WindowResult<V> {
  readonly start: number;
  readonly end: number;
  readonly value: V;
}

/** A topic whose records have these types. */
export type SourceTopic<K, V> = Topic<never, K, never, V>;

/** A topic that accepts these types. */
export type SinkTopic<K, V> = Topic<NonNullable<K>, unknown, V, unknown>;

/** Milliseconds since 1970, a `Date`, or an ISO 8601 string with an offset, such as `2025-03-30T12:00:00Z`. */
export type TimeInput = number | bigint | Date | string;

/** A value that can serve as a string key. A value that is no string becomes its JSON. */
export type TextKey = string | number | bigint | boolean | readonly (TextKey | null | undefined)[];

/** The values that name a key of the type `K`. */
export type KeyInput<K> = K | (string extends K ? TextKey : bigint extends K ? number : never);

/** Any type but a promise. Only `mapAsync` waits for promises. */
export type Sync<T> = T extends PromiseLike<unknown> ? never : T;

/** How values are aggregated. `add` may change the aggregate in place, and must return it. */
export interface Fold<V, A> {
  /** The codec of the stored aggregate. Plain data needs none. */
  readonly value?: Codec<A>;
  readonly start: () => A;
  readonly add: (all: NoInfer<A>, value: V) => NoInfer<A>;
}

/** A {@link Fold} whose `add` may also take the key and the time. */
export interface KeyedFold<V, A, K> extends Omit<Fold<V, A>, "add"> {
  readonly add: (all: NoInfer<A>, value: V, meta: FoldMeta<K>) => NoInfer<A>;
}

/**
 * Two records match if the time of the right one is from `beforeMs` before to `afterMs` after the time of the
 * left one.
 */
export interface JoinWindow {
  readonly beforeMs: number;
  readonly afterMs: number;
  /** How long a record waits for partners that arrive out of order. */
  readonly graceMs: number;
}

/** The options of `to`. */
export interface SinkOptions<K, V> {
  /** Headers to set. The record keeps its other headers. */
  readonly headers?: (value: V, meta: Meta<K>) => HeadersInput;
  /** The timestamp to write. Default: the event time of the record. */
  readonly time?: (value: V, meta: Meta<K>) => TimeInput;
}

/** The state and the timer of one key in `process`. It is valid until the callback returns. */
export interface Cell<K, S, R> extends Meta<K> {
  /** The time of the wall clock. */
  readonly wallTime: number;
  /** A copy of the state. Call `set` to keep a change. */
  get(): S | undefined;
  set(state: S): void;
  /** The key's map with this name. It is empty at first. */
  map<E extends MapKey = MapKey, V = unknown>(name: string): MapState<E, V>;
  /** The key's list with this name. It is empty at first. */
  list<V = unknown>(name: string): ListState<V>;
  /** Deletes the state, and all maps and lists of the key. The timer stays. */
  delete(): void;
  /** Emits a copy of plain data. An instance of a class must not be changed afterwards. */
  emit(value: R): void;
  /** Sets the key's only timer, by default in stream time. It survives restarts. */
  wakeAt(time: number, clock?: "stream" | "wall"): void;
  cancelTimer(): void;
}

/** The callbacks of `process`. */
export interface ProcessSteps<K, V, S, R> {
  /** The codec of the state. Plain data needs none if the types are given, as in `process<State, Result>(…)`. */
  readonly state?: Codec<S>;
  /** Gives the type of the results, such as `alerts.value`. */
  readonly emits?: Codec<never, R>;
  readonly onRecord: (value: V, cell: Cell<K, S, R>) => void | undefined;
  /** Called before the record that makes the timer due. */
  readonly onTimer?: (cell: Cell<K, S, R>) => void | undefined;
}

/**
 * A sequence of records. It may feed several steps, which then get the same values. A `name` identifies the
 * state and the internal topics of a step, so it must stay the same when the program changes.
 */
export interface Stream<K, V> {
  filter<S extends V>(keep: (value: V, meta: Meta<K>) => value is S): Stream<K, S>;
  filter(keep: (value: V, meta: Meta<K>) => boolean): Stream<K, V>;
  map<R>(change: (value: V, meta: Meta<K>) => Sync<R>): Stream<K, R>;
  flatMap<R>(change: (value: V, meta: Meta<K>) => Iterable<R>): Stream<K, R>;
  /**
   * Calls for one key run sequentially, and calls for different keys run concurrently, by default 16 in each
   * task. Results keep the order of the input. A call fails after `timeoutMs` (default 30 s), and may be
   * repeated after a crash.
   */
  mapAsync<R>(
    change: (value: V, meta: Meta<K> & { readonly signal: AbortSignal }) => PromiseLike<R>,
    options?: { concurrency?: number; timeoutMs?: number },
  ): Stream<K, R>;
  /** Calls a function for each record, under the rules of `mapAsync`. The function need not return a promise. */
  forEach(
    act: (value: V, meta: Meta<K> & { readonly signal: AbortSignal }) => unknown,
    options?: { concurrency?: number; timeoutMs?: number },
  ): void;
  merge<L extends K | null, W>(other: Stream<L, W>): Stream<K | L, V | W>;
  /** Sets the codec with which the next steps store values. Only instances of classes need one. */
  storedAs(codec: Codec<NonNullable<V>>): Stream<K, V>;
  /** Changes the key to one of the codec `key`, such as `"int32"` or `customers.key`. */
  keyBy<C extends CodecLike, N extends InputOf<C> | null>(
    name: string,
    keyOf: (value: V, meta: Meta<K>) => N,
    options: { key: C; value?: Codec<NonNullable<V>>; partitions?: number },
  ): Stream<(unknown extends OutputOf<C> ? N : OutputOf<C>) | Extract<N, null>, V>;
  /** Changes the key to a string, and sends each record through a repartition topic to the task of that key. */
  keyBy<N extends TextKey | null>(
    name: string,
    keyOf: (value: V, meta: Meta<K>) => N,
    options?: { value?: Codec<NonNullable<V>>; partitions?: number },
  ): Stream<string | Extract<N, null>, V>;
  /**
   * Keeps the key, and sends equal keys to one task, regardless of the partitions that they were written to.
   */
  repartition(
    name: string,
    options?: { value?: Codec<NonNullable<V>>; partitions?: number },
  ): Stream<K, V>;
  /** Keeps only the first record for each result of `by`. Records keep their keys, and pass two repartitions. */
  distinct(
    name: string,
    options: {
      by: (value: NonNullable<V>, meta: Meta<K>) => TextKey | null | undefined;
      withinMs?: number;
    },
  ): Stream<K, NonNullable<V>>;
  /** Keeps only the first record of each key. The key is forgotten `withinMs` after that record, by default never. */
  distinct(name: string, options?: { withinMs?: number }): Stream<NonNullable<K>, V>;
  /** The last value of each key. Null deletes the key. */
  toTable(name: string): Table<NonNullable<K>, NonNullable<V>>;
  count(name: string): Table<NonNullable<K>, number>;
  /** If `add` returns null, the key is deleted. */
  aggregate<A>(
    name: string,
    fold: KeyedFold<NonNullable<V>, A, NonNullable<K>>,
  ): Table<NonNullable<K>, NonNullable<A>>;
  aggregate<A>(name: string, fold: Fold<NonNullable<V>, A>): Table<NonNullable<K>, NonNullable<A>>;
  /** `late` gets the records whose windows have all closed, instead of the dead letter topic. Queries can read a closed window for `keepMs` (default 0). */
  window<W extends Windows>(
    windows: W,
    options?: { late?: SinkTopic<K, NonNullable<V>>; keepMs?: number },
  ): WindowedStream<NonNullable<K>, NonNullable<V>, W>;
  /**
   * Pairs each record with the row of its key. A record can wait `graceMs` for the rows of a versioned table.
   * With `keepRows`, it finds its row even if the table's time gets more than `historyMs` ahead meanwhile.
   * With `inOrder`, results that come later, such as closed windows, find the row of their own time in any
   * table. Its default is that of the program.
   * In the table of a topic, a record that is older than all rows of its key gets the first of them, unless
   * `orFirstRow` is false. Without the option, a program with state keeps the value that it had.
   */
  lookup<R>(
    table: Table<NonNullable<K>, R>,
    options?:
      | { name: string; graceMs: number; keepRows?: boolean; orFirstRow?: boolean }
      | { inOrder: boolean; orFirstRow?: boolean }
      | { orFirstRow: boolean; by?: never },
  ): Stream<K, [NonNullable<V>, R | undefined]>;
  /**
   * Pairs each record with the row whose key `by` returns. Records keep their keys, and pass two repartitions.
   * `name` names those, and is `SOURCE-in-TABLE` by default.
   */
  lookup<F, R>(
    table: Table<F, R>,
    options: {
      by: (value: NonNullable<V>, meta: Meta<K>) => KeyInput<NoInfer<F>> | null | undefined;
      name?: string;
      orFirstRow?: boolean;
    } & ({ graceMs: number; keepRows?: boolean } | { inOrder?: boolean }),
  ): Stream<K, [NonNullable<V>, R | undefined]>;
  /** Pairs each record with the row of its key, without a repartition. */
  lookup<R>(table: GlobalTable<NonNullable<K>, R>): Stream<K, [NonNullable<V>, R | undefined]>;
  /** Pairs each record with the row of any key, without a repartition. */
  lookup<G, R>(
    table: GlobalTable<G, R>,
    options: {
      by: (value: NonNullable<V>, meta: Meta<K>) => KeyInput<NoInfer<G>> | null | undefined;
    },
  ): Stream<K, [NonNullable<V>, R | undefined]>;
  /** Pairs the records of two streams that have the same key and are close in time. */
  join<L extends K | null, R>(
    name: string,
    other: Stream<L, R>,
    window: JoinWindow,
  ): Stream<NonNullable<K>, [NonNullable<V>, NonNullable<R>]>;
  /** Also emits each record of this stream that has no partner when its window closes. */
  leftJoin<L extends K | null, R>(
    name: string,
    other: Stream<L, R>,
    window: JoinWindow,
  ): Stream<K, [NonNullable<V>, NonNullable<R> | undefined]>;
  /** Also emits each record of either stream that has no partner when its window closes. */
  outerJoin<L extends K | null, R>(
    name: string,
    other: Stream<L, R>,
    window: JoinWindow,
  ): Stream<K | L, [NonNullable<V> | undefined, NonNullable<R> | undefined]>;
  /**
   * Runs callbacks with a state and a timer for each key. A record waits while earlier records may still
   * arrive.
   */
  process<S, R>(
    name: string,
    steps: ProcessSteps<NonNullable<K>, V, S, R>,
  ): Stream<NonNullable<K>, R>;
  /** Writes each record to one of `topics`. `choose` returns that topic or its name. */
  to(
    choose: (value: V, meta: Meta<K>) => SinkTopic<K, V> | string,
    options: SinkOptions<K, V> & { topics: readonly SinkTopic<K, V>[] },
  ): void;
  /** Writes each record with another key, without a repartition. */
  to<N>(
    topic: Topic<N, unknown, V, unknown>,
    options: SinkOptions<K, V> & {
      key: (value: V, meta: Meta<K>) => NoInfer<N | (string extends N ? TextKey : never)> | null;
    },
  ): void;
  to(topic: SinkTopic<K, V>, options?: SinkOptions<K, V>): void;
}

/** A stream whose records are grouped by key and window. */
export interface WindowedStream<K, V, W> {
  count(name: string): WindowedTable<K, number>;
  /** Sessions also need `merge`, for a record that connects two of them. */
  aggregate<A>(
    name: string,
    fold: KeyedFold<V, A, K> &
      (W extends SessionWindows
        ? {
            readonly merge: (
              earlier: NoInfer<A>,
              later: NoInfer<A>,
              meta: FoldMeta<K>,
            ) => NoInfer<A>;
          }
        : unknown),
  ): WindowedTable<K, A>;
  aggregate<A>(
    name: string,
    fold: Fold<V, A> &
      (W extends SessionWindows
        ? {
            readonly merge: (earlier: NoInfer<A>, later: NoInfer<A>) => NoInfer<A>;
          }
        : unknown),
  ): WindowedTable<K, A>;
}

/** A table that queries can read. */
export interface Queryable<K, V> {
  /** Only exists as a type, from which other types are inferred. */
  readonly types?: { readonly key: K; readonly value: V };
}

/** An aggregate for each key and window. */
export interface WindowedTable<K, V> extends Queryable<Windowed<K>, V> {
  /**
   * Emits each change. The value is null for a session that another session replaces. With `coalesce`, a sink
   * that has only `map` and `filter` before it gets only the last update of each window in a commit.
   */
  updates(options?: { coalesce?: boolean }): Stream<K, WindowResult<V | null>>;
  /** Emits each window once, when it closes. */
  final(): Stream<K, WindowResult<V>>;
}

/** The current value of each key. Its callbacks run again when a row is read, so they must depend on the row alone. */
export interface Table<K, V> extends Queryable<K, V> {
  filter<S extends V>(keep: (value: V, meta: RowMeta<K>) => value is S): Table<K, S>;
  filter(keep: (value: V, meta: RowMeta<K>) => boolean): Table<K, V>;
  filter(keep: (value: V) => boolean): Table<K, V>;
  map<R>(change: (value: V, meta: RowMeta<K>) => Sync<R>): Table<K, NonNullable<R>>;
  map<R>(change: (value: V) => Sync<R>): Table<K, NonNullable<R>>;
  /** Sets the codec with which the next steps store values. Only instances of classes need one. */
  storedAs(codec: Codec<V>): Table<K, V>;
  /** Pairs the rows that have the same key, and follows the changes of both tables. */
  join<R>(name: string, other: Table<K, R> | GlobalTable<K, R>): Table<K, [V, R]>;
  /** Pairs each row with the row that its foreign key names. */
  join<F, R>(
    name: string,
    other: Table<F, R> | GlobalTable<F, R>,
    options: { by: (value: V, meta: RowMeta<K>) => KeyInput<NoInfer<F>> | null | undefined },
  ): Table<K, [V, R]>;
  join<F, R>(
    name: string,
    other: Table<F, R> | GlobalTable<F, R>,
    options: { by: (value: V) => KeyInput<NoInfer<F>> | null | undefined },
  ): Table<K, [V, R]>;
  leftJoin<R>(name: string, other: Table<K, R> | GlobalTable<K, R>): Table<K, [V, R | undefined]>;
  leftJoin<F, R>(
    name: string,
    other: Table<F, R> | GlobalTable<F, R>,
    options: { by: (value: V, meta: RowMeta<K>) => KeyInput<NoInfer<F>> | null | undefined },
  ): Table<K, [V, R | undefined]>;
  leftJoin<F, R>(
    name: string,
    other: Table<F, R> | GlobalTable<F, R>,
    options: { by: (value: V) => KeyInput<NoInfer<F>> | null | undefined },
  ): Table<K, [V, R | undefined]>;
  outerJoin<R>(
    name: string,
    other: Table<K, R> | GlobalTable<K, R>,
  ): Table<K, [V | undefined, R | undefined]>;
  /** Aggregates the rows by a key of the codec `key`, such as `"int32"` or `customers.key`. */
  regroup<A, C extends CodecLike, N extends InputOf<C>>(
    name: string,
    keyOf: (value: V, meta: RowMeta<K>) => N | null,
    fold: KeyedFold<V, A, OutputOf<C>> & {
      readonly key: C;
      readonly remove: (all: NoInfer<A>, value: V, meta: FoldMeta<OutputOf<C>>) => NoInfer<A>;
    },
  ): Table<unknown extends OutputOf<C> ? N : OutputOf<C>, NonNullable<A>>;
  /** Aggregates the rows by another key. When a row changes, its old value is removed and its new value is added. */
  regroup<A>(
    name: string,
    keyOf: (value: V, meta: RowMeta<K>) => TextKey | null,
    fold: KeyedFold<V, A, string> & {
      readonly remove: (all: NoInfer<A>, value: V, meta: FoldMeta<string>) => NoInfer<A>;
    },
  ): Table<string, NonNullable<A>>;
  regroup<A>(
    name: string,
    keyOf: (value: V) => TextKey | null,
    fold: Fold<V, A> & {
      readonly remove: (all: NoInfer<A>, value: V) => NoInfer<A>;
    },
  ): Table<string, NonNullable<A>>;
  /**
   * Emits each change, with null for a deletion. With `holdMs`, a change waits that long in stream time, and
   * later changes replace it.
   */
  updates(options?: { name: string; holdMs: number }): Stream<K, V | null>;
  /** Writes the rows with other keys. `key` must give a row and its deletion the same key. */
  to<N>(
    topic: Topic<N, unknown, V | null, unknown>,
    options: SinkOptions<K, V | null> & { key: (value: V | null, meta: Meta<K>) => NoInfer<N> },
  ): void;
  /** Writes the last change of each row in a commit. The topic must accept tombstones. */
  to(topic: SinkTopic<K, V | null>, options?: SinkOptions<K, V | null>): void;
}

/** A table that is fully replicated to each instance. */
export interface GlobalTable<K, V> extends Queryable<K, V> {
  readonly isGlobal: true;
  filter<S extends V>(keep: (value: V, meta: RowMeta<K>) => value is S): GlobalTable<K, S>;
  filter(keep: (value: V, meta: RowMeta<K>) => boolean): GlobalTable<K, V>;
  map<R>(change: (value: V, meta: RowMeta<K>) => Sync<R>): GlobalTable<K, NonNullable<R>>;
}

/** The options of a source. */
export interface SourceOptions<V> {
  /** The event time. Default, and for tombstones: the timestamp of the record. */
  readonly time?: (value: NonNullable<V>) => TimeInput;
}

/** The sources of a program. */
export interface Sources {
  /** Tombstones are skipped, unless `tombstones` is set. A stream that skips them cannot feed a table or a compacted topic. */
  stream<K, V>(
    topic: SourceTopic<K, V>,
    options?: SourceOptions<V>,
  ): Stream<K | null, NonNullable<V>>;
  stream<K, V>(
    topic: SourceTopic<K, V>,
    options: SourceOptions<V> & { tombstones: true },
  ): Stream<K | null, V | null>;
  /**
   * The last record of each key. With `historyMs` the table is versioned: the largest time wins, and `lookup`
   * finds the row that was valid at the time of its record. `value` is the codec of the stored rows; plain
   * data needs none. `repartition` sends equal keys to one task, regardless of the partitions that they were
   * written to.
   */
  table<K, V>(
    topic: SourceTopic<K, V>,
    options?: SourceOptions<V> & {
      historyMs?: number;
      repartition?: boolean;
      value?: Codec<NonNullable<V>>;
    },
  ): Table<K, NonNullable<V>>;
  /** Each instance loads the whole topic before it processes records, and then follows it. */
  globalTable<K, V>(
    topic: SourceTopic<K, V>,
    options?: { value?: Codec<NonNullable<V>> },
  ): GlobalTable<K, NonNullable<V>>;
}
