import type { LoadGenerator } from "./load-generator.ts";
import type { Nodes } from "./nodes.ts";

/** The goal of a figure: a ratio of Moldau to Apache Kafka, or a value of Moldau. */
export interface Goal {
  readonly ratioAtLeast?: number;
  readonly ratioAtMost?: number;
  readonly atMost?: number;
}

/** One row of a table. */
export interface Metric {
  readonly name: string;
  readonly unit: string;
  readonly goal?: Goal;
  /** The row is printed, but left out of `docs/reference/performance.md`. */
  readonly isDetail?: boolean;
}

export interface LoadContext {
  readonly generator: LoadGenerator;
  /** Scales counts of records and seconds: 1, or less for a quick look. */
  readonly factor: number;
  /** The median of an earlier load: that of Apache Kafka, unless Moldau runs alone. */
  readonly referenceOf: (metric: Metric) => number;
}

/** A load that is ready to run on one product. */
export interface PreparedLoad {
  /** Resolves with a value for each metric. The first one tells whether the product is warm. */
  round(): Promise<readonly number[]>;
  finish?(): Promise<void>;
}

export interface Load {
  /** The arguments of the command that choose this load. */
  readonly names: readonly string[];
  readonly metrics: readonly Metric[];
  /** The number of rounds before those that count. Default: as many as it takes until the product is warm. */
  readonly warmUpRounds?: number;
  /** The load runs only if the command names it. */
  readonly isOptional?: boolean;
  /** The load leaves the nodes busy, so it is the last one, and each product is stopped before the other takes it. */
  readonly isLast?: boolean;
  prepare(nodes: Nodes, context: LoadContext): PreparedLoad | Promise<PreparedLoad>;
}

/** Whether the goal is reached; `undefined` without a goal or a value. */
export function reached(goal: Goal, kafka: number, moldau: number): boolean | undefined {
  if (Number.isNaN(moldau)) return undefined;
  const ratio = moldau / kafka;
  const checks: boolean[] = [];
  if (goal.atMost !== undefined) checks.push(moldau <= goal.atMost);
  if (!Number.isNaN(kafka)) {
    if (goal.ratioAtLeast !== undefined) checks.push(ratio >= goal.ratioAtLeast);
    if (goal.ratioAtMost !== undefined) checks.push(ratio <= goal.ratioAtMost);
  }
  return checks.length === 0 ? undefined : checks.every(Boolean);
}

export function goalText(goal: Goal, unit: string): string {
  const parts: string[] = [];
  if (goal.atMost !== undefined) parts.push(`≤ ${goal.atMost} ${unit}`);
  if (goal.ratioAtLeast !== undefined) parts.push(`≥ ${goal.ratioAtLeast}×`);
  if (goal.ratioAtMost !== undefined) parts.push(`≤ ${goal.ratioAtMost}×`);
  return parts.join(", ");
}
