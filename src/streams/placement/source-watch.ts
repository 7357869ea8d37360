import type { RuntimeContext } from "../runtime/context.ts";
import { highWatermarks } from "../runtime/reading/log-bounds.ts";
import { retry } from "../runtime/retries.ts";
import { deviates, samplePartitioner, type SampledTopic } from "./partitioner-sample.ts";
import { PlanOutdated } from "./plan-outdated.ts";

/** A source may never show its partitioner, for example because it has no keys. */
const SAMPLES_MAX = 100;

interface UnconfirmedSource extends SampledTopic {
  /** The sum of the end offsets before the last sample. */
  sampledEnds: number;
  samples: number;
}

/** Stops the commits of an instance whose plan relies on the wrong partitioner. */
export class SourceWatch {
  readonly #context: RuntimeContext;
  readonly #unconfirmed = new Set<UnconfirmedSource>();

  constructor(context: RuntimeContext, partitionsOf: (topic: string) => number) {
    this.#context = context;
    for (const { topic, isConfirmed } of context.plan.watched ?? []) {
      if (!isConfirmed)
        this.#unconfirmed.add({
          topic,
          partitions: partitionsOf(topic),
          sampledEnds: 0,
          samples: 0,
        });
    }
  }

  /**
   * No misplaced key is ever committed, so all rows are where a repartition looks for them. While the
   * partitioner of a source is unknown, this also reads the partitions of other tasks, because a result of this
   * commit may lack a row that was written there.
   *
   * @throws PlanOutdated
   */
  async beforeCommit(
    inputs: readonly { readonly topic: string; readonly hasMisplacedKeys: boolean }[],
  ): Promise<void> {
    const context = this.#context;
    for (const { topic } of context.plan.watched ?? []) {
      if (inputs.some((input) => input.hasMisplacedKeys && input.topic === topic))
        throw new PlanOutdated(topic);
    }
    for (const source of this.#unconfirmed)
      await retry(context, "sampling the keys of a source", context.stopped, () =>
        this.#sample(source),
      );
  }

  async #sample(source: UnconfirmedSource): Promise<void> {
    const { cluster, stopped: signal } = this.#context;
    const { topic, partitions: length } = source;
    const partitions = Array.from({ length }, (_, partition) => ({ topic, partition }));
    const endOf = await highWatermarks(cluster, partitions, signal);
    const ends = partitions.reduce((sum, partition) => sum + endOf(partition), 0);
    if (ends === source.sampledEnds) return;
    const found = await samplePartitioner(cluster, source, "newest", cluster.deadline({ signal }));
    if (deviates(found)) throw new PlanOutdated(topic);
    source.sampledEnds = ends;
    if (found === "murmur2" || ++source.samples === SAMPLES_MAX) this.#unconfirmed.delete(source);
  }
}
