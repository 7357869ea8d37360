import { callback, flag } from "../../client/options/kinds.ts";
import { declareOptions } from "../../client/options/options.ts";
import type { AnyTopic } from "../../client/topics/topic.ts";
import { FIRST_ROWS_FORMAT, FirstRows } from "../operators/first-rows.ts";
import { rowCodec, rowCodecOfSource, type RowCodec } from "../operators/row-codec.ts";
import { Source, WithTombstones } from "../operators/source.ts";
import { StoredTable } from "../operators/table.ts";
import { HISTORY_STORE, VersionedTable } from "../operators/versioned-table.ts";
import { StreamHandle, TableHandle, tableStore } from "./dsl.ts";
import { SourceTime, type TimeCallback } from "./event-time.ts";
import { GlobalTableHandle } from "./global-table.ts";
import type { Graph, Step } from "./graph.ts";
import { checkSync, checkTopic, codecOption } from "./handle.ts";
import { firstRowsIdOf } from "./lookup-sources.ts";
import { invalidTopology } from "./topology-error.ts";
import { positiveMs } from "./windows.ts";

const time = callback<TimeCallback>();
const streamOptions = declareOptions({ time, tombstones: flag().or(false) });
const tableOptions = declareOptions({
  time,
  historyMs: positiveMs,
  value: codecOption,
  repartition: flag().or(false),
});
const globalOptions = declareOptions({ value: codecOption });

type TableOptions = ReturnType<typeof tableOptions.read>;

/** Declares the sources of a program. The streams and the table of one topic share a step, so that it is read once. */
export class SourceSteps {
  protected readonly graph: Graph;
  readonly #byTopic = new Map<string, { step: Step; time: SourceTime | undefined }>();
  readonly #tables = new Map<string, { table: TableHandle; options: TableOptions }>();
  readonly #globals = new Map<string, GlobalTableHandle>();

  constructor(graph: Graph) {
    this.graph = graph;
  }

  stream(topic: AnyTopic, options?: object): StreamHandle {
    const { time, tombstones } = streamOptions.read(options);
    let step = this.#shared({ topic, time });
    if (tombstones) {
      step = this.graph.add({
        kind: "updates",
        inputs: [step],
        key: step.key,
        create: (place) => new WithTombstones(place),
      });
    }
    return new StreamHandle(this.graph, step, rowCodecOfSource(topic.value));
  }

  table(topic: AnyTopic, given?: object): TableHandle {
    const options = tableOptions.read(given);
    this.#shared({ topic, time: options.time });
    const known = this.#tables.get(topic.name) ?? {
      options,
      table: this.#addTable(topic, options),
    };
    this.#tables.set(topic.name, known);
    const { historyMs, repartition, value } = known.options;
    if (
      historyMs === options.historyMs &&
      repartition === options.repartition &&
      value?.name === options.value?.name
    )
      return known.table;
    throw declaredTwice(topic);
  }

  #addTable(topic: AnyTopic, { time, historyMs, value, repartition }: TableOptions): TableHandle {
    const source = repartition
      ? this.stream(topic, { time, tombstones: true }).repartition(`${topic.name}-keys`, { value })
          .step
      : this.#shared({ topic, time });
    const codec = rowCodec(value, rowCodecOfSource(topic.value));
    let firstRows: Step | undefined;
    const declareFirstRows = (): Step =>
      (firstRows ??= this.#addFirstRows(topic, codec, historyMs !== undefined));
    const handleOf = (step: Step): TableHandle =>
      new TableHandle(this.graph, step, codec, { step, codec, historyMs, declareFirstRows });
    if (historyMs === undefined)
      return handleOf(new StreamHandle(this.graph, source, codec).toTable(topic.name).step);
    const step = this.graph.add({
      kind: "table",
      name: topic.name,
      inputs: [source],
      key: source.key,
      variant: { isVersioned: true },
      stores: [{ slotBytes: 0 }, HISTORY_STORE],
      format: { value: codec.name, versioned: true },
      settings: { historyMs },
      inputCodecs: [codec],
      create: (place) =>
        new VersionedTable(place, { codec, historyMs, hasTimeInValues: time !== undefined }),
    });
    return handleOf(step);
  }

  #addFirstRows(topic: AnyTopic, codec: RowCodec, isVersioned: boolean): Step {
    const { time } = this.#byTopic.get(topic.name)!;
    const hasTimeInValues = time !== undefined;
    return this.graph.add({
      kind: "globalTable",
      name: firstRowsIdOf(topic.name),
      inputs: [this.#add(topic, time)],
      key: topic.key,
      stores: [{ slotBytes: 0 }],
      format: { holds: FIRST_ROWS_FORMAT, value: codec.name, isVersioned, hasTimeInValues },
      create: (place) => new FirstRows(place, { codec, isVersioned, hasTimeInValues }),
    });
  }

  globalTable(topic: AnyTopic, options?: object): GlobalTableHandle {
    checkTopic(topic);
    const { value } = globalOptions.read(options);
    const codec = rowCodec(value, rowCodecOfSource(topic.value));
    const known = this.#globals.get(topic.name);
    if (known !== undefined) {
      if (hasCodecsOf(known.step.inputs[0]!, topic) && known.codec.name === codec.name)
        return known;
      throw declaredTwice(topic);
    }
    const step = this.graph.add({
      kind: "globalTable",
      name: `global-${topic.name}`,
      inputs: [this.#add(topic)],
      key: topic.key,
      ...tableStore(codec),
      create: (place) => new StoredTable(place, codec),
    });
    const table = new GlobalTableHandle(this.graph, codec, { step, codec }, () =>
      this.table(topic, { value }),
    );
    this.#globals.set(topic.name, table);
    return table;
  }

  #shared({ topic, time: given }: { topic: AnyTopic; time: TimeCallback | undefined }): Step {
    checkTopic(topic);
    checkSync({ time: given });
    const known = this.#byTopic.get(topic.name);
    if (known === undefined) {
      const time = given && new SourceTime(given);
      const step = this.#add(topic, time);
      this.#byTopic.set(topic.name, { step, time });
      return step;
    }
    const hasSameTime = given === undefined ? known.time === undefined : known.time?.add(given);
    if (hasSameTime === true && hasCodecsOf(known.step, topic)) return known.step;
    throw invalidTopology(
      `the topic "${topic.name}" is read twice, with different codecs or times`,
      "Keep its stream in a variable, or give the same declaration and the same function for time. For another time, copy the records to a second topic with to(copy, { time }), and read that.",
    );
  }

  #add(topic: AnyTopic, time?: SourceTime): Step {
    return this.graph.add({
      kind: "source",
      inputs: [],
      key: topic.key,
      topic: topic.name,
      declared: topic,
      time,
      create: (place) => new Source(place, { topic, time: time?.callback }),
    });
  }
}

function hasCodecsOf({ declared }: Step, { key, value }: AnyTopic): boolean {
  return declared?.key === key && declared.value === value;
}

function declaredTwice({ name }: AnyTopic): Error {
  return invalidTopology(
    `the table of "${name}" is declared twice, with different options or codecs`,
    "Give both the same options, or keep the table in a variable.",
  );
}
