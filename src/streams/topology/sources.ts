import { callback, flag } from "../../client/options/kinds.ts";
import { declareOptions } from "../../client/options/options.ts";
import type { AnyTopic } from "../../client/topics/topic.ts";
import { rowCodec, rowCodecOfSource } from "../operators/row-codec.ts";
import { Source, WithTombstones, type SourceSettings } from "../operators/source.ts";
import { StoredTable } from "../operators/table.ts";
import { HISTORY_STORE, VersionedTable } from "../operators/versioned-table.ts";
import { StreamHandle, TableHandle, tableStore } from "./dsl.ts";
import type { Graph, Step } from "./graph.ts";
import { checkTopic, codecOption, GlobalTableHandle } from "./handle.ts";
import { invalidTopology } from "./topology-error.ts";
import { positiveMs } from "./windows.ts";

const time = callback<(value: unknown) => number>();
const streamOptions = declareOptions({ time, tombstones: flag().or(false) });
const tableOptions = declareOptions({
  time,
  historyMs: positiveMs,
  value: codecOption,
  repartition: flag().or(false),
});
const globalOptions = declareOptions({ value: codecOption });

/** Declares the sources of a program. The streams and the table of one topic share a step, so that it is read once. */
export class SourceSteps {
  protected readonly graph: Graph;
  readonly #byTopic = new Map<string, SourceSettings & { readonly step: Step }>();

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

  table(topic: AnyTopic, options?: object): TableHandle {
    const { time, historyMs, value, repartition } = tableOptions.read(options);
    const source = repartition
      ? this.stream(topic, { time, tombstones: true }).repartition(`${topic.name}-keys`, { value })
          .step
      : this.#shared({ topic, time });
    const codec = rowCodec(value, rowCodecOfSource(topic.value));
    if (historyMs === undefined)
      return new StreamHandle(this.graph, source, codec).toTable(topic.name);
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
    return new TableHandle(this.graph, step, codec, { step, codec, historyMs });
  }

  globalTable(topic: AnyTopic, options?: object): GlobalTableHandle {
    checkTopic(topic);
    const codec = rowCodec(globalOptions.read(options).value, rowCodecOfSource(topic.value));
    const step = this.graph.add({
      kind: "globalTable",
      name: `global-${topic.name}`,
      inputs: [this.#add({ topic, time: undefined })],
      key: topic.key,
      ...tableStore(codec),
      create: (place) => new StoredTable(place, codec),
    });
    return new GlobalTableHandle(this.graph, step, codec);
  }

  #shared(settings: SourceSettings): Step {
    const { topic, time } = settings;
    checkTopic(topic);
    const known = this.#byTopic.get(topic.name) ?? { ...settings, step: this.#add(settings) };
    this.#byTopic.set(topic.name, known);
    if (known.topic.key === topic.key && known.topic.value === topic.value && known.time === time)
      return known.step;
    throw invalidTopology(
      `the topic "${topic.name}" is read twice, with different codecs or times`,
      "Keep its stream in a variable, or give the same declaration and the same function for time.",
    );
  }

  #add(settings: SourceSettings): Step {
    const { topic } = settings;
    return this.graph.add({
      kind: "source",
      inputs: [],
      key: topic.key,
      topic: topic.name,
      declared: topic,
      create: (place) => new Source(place, settings),
    });
  }
}
