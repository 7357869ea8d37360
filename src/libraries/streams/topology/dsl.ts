/** Streams and tables turn into each other, so their classes share a file. */
import {
  callback,
  flag,
  isObject,
  listOf,
  text,
  unchecked,
  whole,
} from "../../client/options/kinds.ts";
import { declareOptions } from "../../client/options/options.ts";
import { codecOf } from "../../client/topics/codec.ts";
import type { AnyTopic } from "../../client/topics/topic.ts";
import { CalendarWindow } from "../operators/windows/calendar-window.ts";
import { rowCallback, type GivenRowCallback } from "../operators/callback.ts";
import type { Carried } from "../operators/detour.ts";
import {
  ForeignKeyJoin,
  Subscriber,
  Subscriptions,
  type ForeignKey,
} from "../operators/foreign-key-join.ts";
import { GlobalView } from "../operators/global-view.ts";
import { Delay, HoldUpdates } from "../operators/hold.ts";
import { HoppingWindow } from "../operators/windows/hopping-window.ts";
import { GlobalLookup, Lookup } from "../operators/lookup.ts";
import { MapAsync, type MapAsyncSettings } from "../operators/map-async.ts";
import { NewestTable } from "../operators/newest-table.ts";
import { Operator } from "../operators/operator.ts";
import { Distinct, Process, WALL_TIMER_STORE, type ProcessSettings } from "../operators/process.ts";
import { GroupChanges, KeyBy, sameKey } from "../operators/repartition.ts";
import {
  pairCodec,
  plainCodec,
  rawCodec,
  rowCodec,
  type AnyCodec,
  type RowCodec,
} from "../operators/row-codec.ts";
import { SessionWindow } from "../operators/windows/session-window.ts";
import { SlidingCount } from "../operators/windows/sliding-count.ts";
import { SlidingWindow } from "../operators/windows/sliding-window.ts";
import { Filter, FlatMap, MapValues, Merge, type Callback } from "../operators/stateless.ts";
import { JOIN_SLOT_BYTES, StreamJoin } from "../operators/stream-join.ts";
import { TableJoin, type JoinType } from "../operators/table-join.ts";
import {
  Aggregate,
  Regroup,
  StoredTable,
  TableView,
  type Folding,
  type View,
} from "../operators/table.ts";
import { TIMED_SLOT_BYTES } from "../operators/timed-operator.ts";
import { TopicChoice } from "../operators/topic-choice.ts";
import { FinalResults, windowSlotBytes } from "../operators/windows/window.ts";
import type { JoinWindow } from "./api.ts";
import { addDetour, defaultLookupName } from "./detour.ts";
import { GlobalTableHandle } from "./global-table.ts";
import type { NewStep, Step } from "./graph.ts";
import {
  checkCallback,
  checkSameKeys,
  checkSync,
  checkTopic,
  codecOption,
  counting,
  foldingOf,
  Handle,
  QueryHandle,
  type GivenFold,
} from "./handle.ts";
import { firstRowsOf, rowSourcesOf } from "./lookup-sources.ts";
import { viewOf, withView } from "./table-view.ts";
import { invalidTopology } from "./topology-error.ts";
import { positiveMs, requireGrace, spanMs, type Windows } from "./windows.ts";

const stringKeys: AnyCodec = codecOf("string");
const requiredMs = spanMs.required();

const asyncOptions = declareOptions({
  concurrency: whole({ min: 1 }).or(16),
  timeoutMs: whole({ min: 1 }).or(30_000),
});
const repartitionOptions = declareOptions({ value: codecOption, partitions: whole({ min: 1 }) });
const keyByOptions = declareOptions({ ...repartitionOptions.fields, key: codecOption });
const distinctOptions = declareOptions({ withinMs: positiveMs, by: callback<Callback>() });
const windowOptions = declareOptions({
  late: unchecked<AnyTopic>("a topic"),
  keepMs: spanMs.or(0),
});
const updatesOptions = declareOptions({ coalesce: flag().or(false) });
const graceOptions = declareOptions({
  name: text().required(),
  graceMs: requiredMs,
  keepRows: flag().or(false),
  orFirstRow: flag(),
});
const lookupOptions = declareOptions({ inOrder: flag(), orFirstRow: flag() });
const holdOptions = declareOptions({ name: text().required(), holdMs: requiredMs });
const byOptions = declareOptions({ by: callback<GivenRowCallback>().required() });
const globalOptions = declareOptions({ by: callback<Callback>() });
const detourOptions = declareOptions({ name: text(), by: callback<Callback>().required() });
const choiceOptions = declareOptions({ topics: listOf(unchecked<AnyTopic>("a topic")).or([]) });
const joinOptions = declareOptions({
  beforeMs: requiredMs,
  afterMs: requiredMs,
  graceMs: requiredMs,
});
const processOptions = declareOptions({
  state: codecOption,
  emits: codecOption,
  onRecord: callback().required(),
  onTimer: callback(),
});

type LookupBy = { readonly name?: string; readonly by: Callback };

interface By {
  readonly by: GivenRowCallback;
}

/** The part of a step that keeps one row for each key. */
export function tableStore(codec: RowCodec): Pick<NewStep, "stores" | "format"> {
  return { stores: [{ slotBytes: 0 }], format: { value: codec.name } };
}

export class StreamHandle extends Handle {
  filter(keep: Callback): StreamHandle {
    checkCallback(keep, "filter");
    return this.#stream(
      this.add({ kind: "filter", create: (place) => new Filter(place, keep) }),
      this.codec,
    );
  }

  map(change: Callback): StreamHandle {
    checkCallback(change, "map");
    return this.#stream(this.add({ kind: "map", create: (place) => new MapValues(place, change) }));
  }

  flatMap(change: Callback<Iterable<unknown>>): StreamHandle {
    checkCallback(change, "flatMap");
    return this.#stream(
      this.add({ kind: "flatMap", create: (place) => new FlatMap(place, change) }),
    );
  }

  mapAsync(change: MapAsyncSettings["change"], options?: object): StreamHandle {
    checkCallback(change, "mapAsync");
    const settings = asyncOptions.read(options);
    return this.#stream(
      this.add({
        kind: "mapAsync",
        settings,
        create: (place) => new MapAsync(place, { ...settings, change }),
      }),
    );
  }

  forEach(act: MapAsyncSettings["change"], options?: object): void {
    checkCallback(act, "forEach");
    this.mapAsync(async (value, meta) => {
      await act(value, meta);
    }, options);
  }

  merge(other: unknown): StreamHandle {
    checkStream(other);
    const step = this.add({ kind: "merge", create: (place) => new Merge(place) }, other.step);
    return this.#stream(step, other.codec === this.codec ? this.codec : plainCodec);
  }

  storedAs(codec: AnyCodec): StreamHandle {
    return this.#stream(this.step, rowCodec(codec));
  }

  keyBy(name: string, selectKey: Callback, options?: object): StreamHandle {
    const { key = stringKeys, value, partitions } = keyByOptions.read(options);
    const codec = rowCodec(value, this.codec);
    const step = this.graph.repartition({
      sender: {
        kind: "keyBy",
        name,
        inputs: [this.step],
        key: this.step.key,
        partitions,
        keepsKey: selectKey === sameKey,
      },
      create: (place, route) => new KeyBy(place, route, selectKey),
      key: codecOf(key),
      value: codec,
    });
    checkCallback(selectKey, "keyBy");
    return this.#stream(step, codec);
  }

  repartition(name: string, options?: object): StreamHandle {
    const settings = { ...repartitionOptions.read(options), key: this.step.key };
    return this.keyBy(name, sameKey, settings);
  }

  distinct(name: string, options?: object): StreamHandle {
    const { withinMs, by } = checkSync(distinctOptions.read(options));
    if (by === undefined) return this.#distinct(name, withinMs);
    const step = addDetour(this, {
      name,
      by,
      key: stringKeys,
      result: this.codec,
      steps: (first, codec) => this.#stream(first, codec).#distinct(name, withinMs),
    });
    return this.#stream(step, this.codec);
  }

  #distinct(name: string, withinMs: number | undefined): StreamHandle {
    const { codec } = this;
    const step = this.add({
      kind: "distinct",
      name,
      stores: [{ slotBytes: "any" }],
      format: { value: plainCodec.name, input: codec.name },
      create: (place) => new Distinct(place, codec, withinMs),
    });
    return this.#stream(step, codec);
  }

  process(name: string, steps: ProcessSettings["steps"]): StreamHandle {
    processOptions.check(steps);
    checkSync(steps);
    return this.#stream(this.#process(name, steps));
  }

  toTable(name: string): TableHandle {
    const { graph, codec } = this;
    const step = this.add({
      kind: "table",
      name,
      ...tableStore(codec),
      inputCodecs: [codec],
      create: (place) =>
        place.order.goesByTime ? new NewestTable(place, codec) : new StoredTable(place, codec),
    });
    return new TableHandle(graph, step, codec);
  }

  count(name: string): TableHandle {
    return this.#aggregate(name, counting);
  }

  aggregate(name: string, fold: GivenFold): TableHandle {
    return this.#aggregate(name, foldingOf(fold));
  }

  window(windows: Windows, options?: object) {
    if (!["tumbling", "hopping", "sliding", "session", "calendar"].includes(windows?.kind)) {
      throw invalidTopology(
        "window() lacks its windows",
        "Give it tumbling(…), hopping(…), sliding(…), session(…) or calendar(…).",
      );
    }
    const { late, keepMs } = windowOptions.read(options);
    const table = (name: string, fold: Folding) => {
      const step = this.#window(name, windows, fold, keepMs);
      if (late !== undefined) this.#stream(step).to(late);
      return new WindowedTableHandle(this.graph, step, fold.codec, {
        step,
        codec: fold.codec,
        windows,
      });
    };
    return {
      count: (name: string) => table(name, counting),
      aggregate: (name: string, fold: GivenFold) =>
        table(name, foldingOf(fold, windows.kind === "session" ? "merge" : undefined)),
    };
  }

  lookup(table: unknown, options?: object): StreamHandle {
    if (table instanceof GlobalTableHandle) return this.#lookUpGlobal(table, options);
    checkTable(table);
    if (isObject(options) && "by" in options) return this.#lookUpBy(table, options as LookupBy);
    const has = (name: string): boolean => name in Object(options);
    const hasGrace = !has("inOrder") && ["name", "graceMs", "keepRows"].some(has);
    const grace = hasGrace
      ? graceOptions.read(options as { name: string; graceMs: number })
      : undefined;
    const plain = hasGrace ? undefined : lookupOptions.read(options);
    const { orFirstRow } = (grace ?? plain)!;
    const readsFirstRows = orFirstRow ?? table.rows.declareFirstRows !== undefined;
    const settings = {
      keepsRows: grace?.keepRows === true,
      countsEarly: rowSourcesOf({ stream: this.step, table: table.step }).length > 0,
      firstRows: readsFirstRows ? firstRowsOf(table.rows) : undefined,
    };
    const stream = grace === undefined ? this : this.#delayed(table, grace);
    const step = stream.add(
      {
        kind: "lookup",
        variant: { isVersioned: table.rows.historyMs !== undefined },
        inputCodecs: [this.codec, table.codec],
        inOrder: plain?.inOrder,
        orFirstRow,
        firstRows: settings.firstRows?.store,
        create: (place) => new Lookup(place, settings),
      },
      table.step,
    );
    return this.#stream(step, pairCodec(this.codec, table.codec));
  }

  join(name: string, other: unknown, window: JoinWindow): StreamHandle {
    return this.#join("inner", name, other, window);
  }

  leftJoin(name: string, other: unknown, window: JoinWindow): StreamHandle {
    return this.#join("left", name, other, window);
  }

  outerJoin(name: string, other: unknown, window: JoinWindow): StreamHandle {
    return this.#join("outer", name, other, window);
  }

  to(topic: AnyTopic | Callback, options?: object): void {
    if (typeof topic === "function") return this.#toChosen(topic, options);
    let step: Step | undefined = this.step;
    while (step?.kind === "map" || step?.kind === "filter") step = step.inputs[0];
    this.addSink(topic, options, step?.settings?.["coalesce"] === true);
  }

  #stream(step: Step, codec = plainCodec): StreamHandle {
    return new StreamHandle(this.graph, step, codec);
  }

  #toChosen(choose: Callback, { topics: given, ...options }: { topics?: AnyTopic[] } = {}): void {
    checkCallback(choose, "to");
    const { topics } = choiceOptions.read({ topics: given });
    if (topics.length === 0) {
      throw invalidTopology(
        "to() lacks the topics that its callback chooses from, which must be checked before the start",
        "List them: to((order) => (order.isLarge ? large : small), { topics: [large, small] }).",
      );
    }
    for (const topic of topics) checkTopic(topic);
    const names = topics.map(({ name }) => name);
    const choice = this.add({
      kind: "filter",
      create: (place) => new TopicChoice(place, names, choose),
    });
    for (const topic of topics) this.#stream(choice).to(topic, options);
  }

  #lookUpGlobal(table: GlobalTableHandle, options: object | undefined): StreamHandle {
    if (isObject(options) && "orFirstRow" in options) {
      throw invalidTopology(
        "orFirstRow does not apply to a global table, which gives each record the current row",
        "Leave the option out, or read the topic with app.table(topic).",
      );
    }
    const { by = sameKey } = checkSync(globalOptions.read(options));
    const { step: remote, codec: value, view } = table.rows;
    const { id: store, key } = remote;
    if (by === sameKey) checkSameKeys("lookup", [this.step.key, key]);
    const codec = pairCodec(this.codec, table.codec);
    const settings = { store, key, value, by };
    const found = this.#stream(
      this.add({ kind: "lookup", remote, create: (place) => new GlobalLookup(place, settings) }),
      codec,
    );
    if (view === undefined) return found;
    return this.#stream(
      found.add({ kind: "map", create: (place) => new GlobalView(place, { key, by, view }) }),
      codec,
    );
  }

  #lookUpBy(table: TableHandle, { name: given, by: select, ...others }: LookupBy): StreamHandle {
    const { name = defaultLookupName(this, table), by } = checkSync(
      detourOptions.read({ name: given, by: select }),
    );
    const options = "graceMs" in others ? { name, ...others } : { inOrder: undefined, ...others };
    const result = pairCodec(this.codec, table.codec);
    const step = addDetour(this, {
      name,
      by,
      key: table.step.key,
      result,
      steps: (first, codec) =>
        this.#stream(first, codec)
          .lookup(table, options)
          .map((pair) => {
            const [[key, value], row] = pair as [Carried, unknown];
            return [key, [value, row]];
          }),
    });
    return this.#stream(step, result);
  }

  #aggregate(name: string, fold: Folding): TableHandle {
    const step = this.add({
      kind: "aggregate",
      name,
      ...tableStore(fold.codec),
      variant: { isCount: fold === counting },
      inputCodecs: [this.codec],
      create: (place) => new Aggregate(place, fold),
    });
    return new TableHandle(this.graph, step, fold.codec);
  }

  #process(name: string, steps: ProcessSettings["steps"]): Step {
    const state = rowCodec(steps.state);
    return this.add({
      kind: "process",
      name,
      variant: { hasOnTimer: steps.onTimer !== undefined },
      stores: [{ slotBytes: "any" }, WALL_TIMER_STORE],
      format: { value: state.name, input: this.codec.name },
      create: (place) =>
        new Process(place, { steps, state, input: this.codec, hasWallTimers: true }),
    });
  }

  #window(name: string, windows: Windows, fold: Folding, keepMs: number): Step {
    const { kind, graceMs, ...sizes } = windows;
    return this.add({
      kind: "window",
      name,
      stores: [{ slotBytes: windowSlotBytes(windows) }],
      format: { window: kind, ...sizes, value: fold.codec.name },
      settings: { graceMs, keepMs },
      variant: { isCount: fold === counting },
      inputCodecs: [this.codec],
      create(place) {
        if (windows.kind === "calendar")
          return new CalendarWindow(place, { windows, fold, keepMs });
        if (windows.kind === "session") return new SessionWindow(place, { windows, fold, keepMs });
        if (windows.kind === "sliding" && fold === counting)
          return new SlidingCount(place, { windows, fold, keepMs });
        if (windows.kind === "sliding") return new SlidingWindow(place, { windows, fold, keepMs });
        return new HoppingWindow(place, { windows, fold, keepMs });
      },
    });
  }

  #delayed(table: TableHandle, { name, graceMs }: { name: string; graceMs: number }): StreamHandle {
    if (graceMs >= (table.rows.historyMs ?? 0)) {
      throw invalidTopology(
        `the lookup "${name}" needs a versioned table whose history is longer than its grace period`,
        `Declare the table with a historyMs above ${graceMs}.`,
      );
    }
    return this.#stream(this.add(holdStep(Delay, name, this.codec, graceMs)));
  }

  #join(type: JoinType, name: string, other: unknown, given: JoinWindow): StreamHandle {
    checkStream(other);
    const { graceMs, ...reach } = joinOptions.read(requireGrace(given));
    const [left, right] = [this.codec, other.codec];
    const step = this.add(
      {
        kind: "streamJoin",
        name,
        sides: { left: this.step, right: other.step },
        variant: { isOuter: type !== "inner" },
        stores: [{ slotBytes: JOIN_SLOT_BYTES }],
        format: { type, ...reach, left: left.name, right: right.name },
        settings: { graceMs },
        create: (place) => new StreamJoin(place, { type, left, right, graceMs, ...reach }),
      },
      other.step,
    );
    return this.#stream(step, pairCodec(left, right));
  }
}

class WindowedTableHandle extends QueryHandle {
  readonly join = refuseWindowJoin;
  readonly leftJoin = refuseWindowJoin;
  readonly outerJoin = refuseWindowJoin;
  readonly filter = refuseWindowStep;
  readonly map = refuseWindowStep;
  readonly forEach = refuseWindowStep;
  readonly to = refuseWindowStep;

  updates(options?: object): StreamHandle {
    const settings = updatesOptions.read(options);
    return new StreamHandle(
      this.graph,
      this.add({ kind: "updates", settings, create: (place) => new Operator(place) }),
      plainCodec,
    );
  }

  final(): StreamHandle {
    return new StreamHandle(
      this.graph,
      this.add({ kind: "final", create: (place) => new FinalResults(place) }),
      plainCodec,
    );
  }
}

export class TableHandle extends QueryHandle {
  filter(keep: GivenRowCallback): TableHandle {
    return this.#view("filter", this.codec, viewOf("filter", keep));
  }

  map(change: GivenRowCallback): TableHandle {
    return this.#view("map", plainCodec, viewOf("map", change));
  }

  storedAs(codec: AnyCodec): TableHandle {
    return new TableHandle(this.graph, this.step, rowCodec(codec), this.rows);
  }

  join(name: string, other: unknown, options?: By): TableHandle {
    return this.#join("inner", name, other, options);
  }

  leftJoin(name: string, other: unknown, options?: By): TableHandle {
    return this.#join("left", name, other, options);
  }

  outerJoin(name: string, other: unknown, options?: By): TableHandle {
    if (options !== undefined)
      throw invalidTopology("an outer join cannot have a foreign key", "Use join or leftJoin.");
    return this.#join("outer", name, other, undefined);
  }

  regroup(name: string, selectKey: GivenRowCallback, given: GivenFold): TableHandle {
    checkCallback(selectKey, "regroup");
    const fold = foldingOf(given, "remove");
    const key: AnyCodec = codecOf(given.key ?? stringKeys);
    const changes = this.graph.repartition({
      sender: { kind: "send", name, suffix: "-changes", inputs: [this.step], key: this.step.key },
      create: (place, route) => new GroupChanges(place, route, rowCallback(selectKey)),
      key,
      value: pairCodec(this.codec, this.codec),
    });
    const step = this.graph.add({
      kind: "regroup",
      name,
      inputs: [changes],
      key,
      ...tableStore(fold.codec),
      inputCodecs: [pairCodec(this.codec, this.codec)],
      create: (place) => new Regroup(place, fold),
    });
    return new TableHandle(this.graph, step, fold.codec);
  }

  updates(options?: { name: string; holdMs: number }): StreamHandle {
    const { graph, codec } = this;
    if (options === undefined) {
      return new StreamHandle(
        graph,
        this.add({ kind: "updates", create: (place) => new Operator(place) }),
        codec,
      );
    }
    const { name, holdMs } = holdOptions.read(options);
    return new StreamHandle(graph, this.add(holdStep(HoldUpdates, name, codec, holdMs)), codec);
  }

  to(topic: AnyTopic, options?: object): void {
    if (typeof topic === "function") {
      throw invalidTopology(
        "a table cannot choose a topic for each row, because a changed row would stay in its former topic",
        "Use table.filter(keep).to(topic) for each topic.",
      );
    }
    this.addSink(topic, options, true);
  }

  #view(kind: "filter" | "map", codec: RowCodec, own: View): TableHandle {
    const step = this.add({ kind, create: (place) => new TableView(place, own) });
    return new TableHandle(this.graph, step, codec, withView(this.rows, own));
  }

  #join(type: JoinType, name: string, given: unknown, options: By | undefined): TableHandle {
    const other = given instanceof GlobalTableHandle ? given.partitioned() : given;
    checkTable(other);
    const codec = pairCodec(this.codec, other.codec);
    const sides = { left: this.step, right: other.step };
    const join = { name, sides, ...tableStore(codec), format: { type, value: codec.name } };
    if (options === undefined) {
      const step = this.add(
        {
          ...join,
          kind: "tableJoin",
          inputCodecs: [this.codec, other.codec],
          create: (place) => new TableJoin(place, codec, type),
        },
        other.step,
      );
      return new TableHandle(this.graph, step, codec);
    }
    const foreignKey = {
      by: rowCallback(checkSync(byOptions.read(options)).by),
      requests: { topic: this.graph.repartitionTopic(`${name}-requests`), key: other.step.key },
    };
    const step = this.add(
      {
        ...join,
        kind: "foreignKeyJoin",
        inputCodecs: [this.codec, pairCodec(rawCodec, other.codec)],
        create: (place) => new ForeignKeyJoin(place, codec, type, foreignKey),
      },
      this.#responses(name, other, foreignKey),
    );
    return new TableHandle(this.graph, step, codec);
  }

  #responses(name: string, right: TableHandle, foreignKey: ForeignKey): Step {
    const { graph, step } = this;
    const requests = graph.repartition({
      sender: { kind: "send", name, suffix: "-requests", inputs: [step], key: step.key },
      create: (place, route) => new Subscriber(place, route, foreignKey),
      key: right.step.key,
      value: rawCodec,
    });
    return graph.repartition({
      sender: {
        kind: "subscriptions",
        name,
        suffix: "-subscriptions",
        inputs: [right.step, requests],
        inputCodecs: [right.codec, rawCodec],
        key: right.step.key,
        stores: [{ slotBytes: "any" }],
      },
      create: (place, route) => new Subscriptions(place, route),
      key: step.key,
      value: pairCodec(rawCodec, right.codec),
    });
  }
}

function holdStep(
  Holder: typeof Delay | typeof HoldUpdates,
  name: string,
  codec: RowCodec,
  holdMs: number,
): Omit<NewStep, "inputs" | "key"> {
  return {
    kind: "hold",
    name,
    stores: [{ slotBytes: TIMED_SLOT_BYTES }],
    format: { holds: Holder === Delay ? "records" : "updates", value: codec.name },
    settings: { holdMs },
    create: (place) => new Holder(place, codec, holdMs),
  };
}

function refuseWindowJoin(): never {
  throw invalidTopology(
    "tables with windows cannot be joined directly",
    'Join their results by key and window. Give each side final().keyBy("NAME", ({ start }, { key }) => [key, start]), and call left.join("NAME", right, { beforeMs: sizeMs, afterMs: sizeMs, graceMs: 0 }).',
  );
}

function refuseWindowStep(): never {
  throw invalidTopology(
    "a table with windows must say when it emits its results",
    "Call final() first for each closed window, or updates() for each change.",
  );
}

function checkStream(other: unknown): asserts other is StreamHandle {
  if (other instanceof StreamHandle) return;
  throw invalidTopology(
    "the other side is not a stream",
    "Give app.stream(topic). To join a stream with a table, use lookup.",
  );
}

function checkTable(other: unknown): asserts other is TableHandle {
  if (other instanceof TableHandle) return;
  if (other instanceof WindowedTableHandle) {
    throw invalidTopology(
      "the other side has a row for each window of a key, so it is unclear which row to use",
      'Give windows.updates().toTable("NAME") for the window that has changed last, or windows.final().toTable("NAME") for the last closed one.',
    );
  }
  throw invalidTopology(
    "the other side is not a table",
    "Give app.table(topic), or an aggregate without windows.",
  );
}
