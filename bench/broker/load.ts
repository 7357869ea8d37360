import type { ContestantName } from "./contestant.ts";
import type { LoadGenerator } from "./load-generator.ts";
import type { Nodes } from "./nodes.ts";

/** A bound for the ratio between the medians of two contestants. Goals are printed, but never saved. */
export interface Goal {
  readonly of: ContestantName;
  readonly beside: ContestantName;
  readonly is: "at least" | "at most";
  readonly ratio: number;
}

export function besideKafka(is: Goal["is"], ratio: number): Goal {
  return { of: "moldau", beside: "kafka", is, ratio };
}

/** For a figure of which less is better. */
export const NO_WORSE: Goal = { of: "moldau", beside: "baseline", is: "at most", ratio: 1 };

/** One row of a table. */
export interface Metric {
  readonly name: string;
  readonly unit: string;
  readonly goal?: Goal | undefined;
  /** The row is printed, but not saved. */
  readonly isDetail?: boolean;
}

export interface LoadContext {
  readonly generator: LoadGenerator;
  /** Scales counts of records and seconds: 1, or less for a quick look. */
  readonly factor: number;
  /** The bytes that the sustained load writes. */
  readonly sustainedBytes: number;
  /** Its rate in MB/s, if the command gives one. */
  readonly sustainedRate: number | undefined;
  /** The median of an earlier load: that of Apache Kafka, unless Moldau runs alone. */
  readonly referenceOf: (metric: Metric) => number;
}

/** A load that is ready to run on one product. */
export interface PreparedLoad {
  /** Resolves with a value for each metric. */
  round(): Promise<readonly number[]>;
  finish?(): Promise<void>;
}

export interface Load {
  /** The arguments of the command that choose this load. */
  readonly names: readonly string[];
  readonly metrics: readonly Metric[];
  /** The load runs without a warm-up. */
  readonly isCold?: boolean;
  /** Only the warm-up of the suite precedes it, because its round is long. That round shows whether Apache Kafka was warm. */
  readonly isLong?: boolean;
  /** A round takes so long for these contestants that a run has only one. */
  readonly singleRoundFor?: readonly ContestantName[];
  /** The load finds the rate for the next one, so it is left out if the command gives that rate. */
  readonly findsRate?: boolean;
  /** The load runs only if the command names it. */
  readonly isOptional?: boolean;
  prepare(nodes: Nodes, context: LoadContext): PreparedLoad | Promise<PreparedLoad>;
}
