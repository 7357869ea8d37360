import type { Load } from "./clients.ts";

/** A figure from the outcome of a job. */
export interface Measure {
  readonly name: string;
  readonly unit: string;
  /** Whether more or less is better. */
  readonly better: "more" | "less";
  /** Ratios of Moldau's client to the others, inverted where less is better: above 1 is ahead. */
  readonly goal: { readonly ofJavaScript?: number; readonly ofNative?: number };
  readonly read: (outcome: Outcome) => number;
}

/** The line of JSON that a program prints. */
export type Outcome = Readonly<Record<string, number>>;

/** One load. In each round every client that supports it runs it once. */
export interface Row {
  readonly load: Load;
  readonly valueBytes: number;
  readonly measures: readonly Measure[];
  /** Whether the row has a table of its own on the page, and needs a warm broker. */
  readonly isBrokerBound?: boolean;
}

const field = (outcome: Outcome, name: string): number => outcome[name] ?? Number.NaN;
const perSecond = (outcome: Outcome): number =>
  field(outcome, "records") / field(outcome, "seconds");
const cpuPerMillion = (outcome: Outcome): number =>
  (field(outcome, "cpu") / field(outcome, "records")) * 1e6;

/** Twice the best JavaScript client, half of librdkafka. */
const high = { ofJavaScript: 2, ofNative: 0.5 };
const ahead = { ofJavaScript: 1 };

function throughput(name: string, goal: Measure["goal"]): readonly Measure[] {
  const cpu = goal.ofJavaScript === undefined ? {} : ahead;
  return [
    { name, unit: "records/s", better: "more", goal, read: perSecond },
    { name: `${name}: CPU`, unit: "CPU-s/million", better: "less", goal: cpu, read: cpuPerMillion },
  ];
}

function sizes(load: Load, name: string, goal: Measure["goal"]): readonly Row[] {
  return [
    { load, valueBytes: 100, measures: throughput(`${name}, 100 B`, goal) },
    { load, valueBytes: 1000, measures: throughput(`${name}, 1 KB`, goal) },
  ];
}

/** The table, from top to bottom. */
export const rows: readonly Row[] = [
  { load: "batches", valueBytes: 100, measures: throughput("produce in batches, 100 B", high) },
  {
    load: "batches",
    valueBytes: 1000,
    isBrokerBound: true,
    measures: throughput("produce in batches, 1 KB", { ...high, ofNative: 1 }),
  },
  ...sizes("fire", "produce, fire and flush", { ofJavaScript: 1, ofNative: 0.5 }),
  {
    load: "single",
    isBrokerBound: true,
    valueBytes: 100,
    measures: [
      {
        name: "one awaited send",
        unit: "sends/s",
        better: "more",
        goal: { ...ahead, ofNative: 1 },
        read: perSecond,
      },
      {
        name: "one awaited send: p50",
        unit: "ms",
        better: "less",
        goal: ahead,
        read: (outcome) => field(outcome, "p50Ms"),
      },
      {
        name: "one awaited send: p99",
        unit: "ms",
        better: "less",
        goal: ahead,
        read: (outcome) => field(outcome, "p99Ms"),
      },
      {
        name: "one awaited send: CPU",
        unit: "CPU-s/million",
        better: "less",
        goal: ahead,
        read: cpuPerMillion,
      },
    ],
  },
  ...(["gzip", "zstd"] as const).map((load): Row => {
    const name = `produce JSON with ${load}: CPU`;
    const goal = { ofJavaScript: 1.11 };
    const measure = {
      name,
      unit: "CPU-s/million",
      better: "less",
      goal,
      read: cpuPerMillion,
    } as const;
    return { load, valueBytes: 400, measures: [measure] };
  }),
  ...sizes("consume", "consume", high),
  ...sizes("consume-json", "consume JSON", { ofJavaScript: 2 }),
];

/** Resident memory after some time at a rate that every client keeps. */
export const memoryRow: Row = {
  load: "memory",
  valueBytes: 1000,
  measures: [
    {
      name: "resident, 5,000 records/s in and out",
      unit: "MB",
      better: "less",
      goal: ahead,
      read: (outcome) => field(outcome, "residentMb"),
    },
  ],
};
/** Records per second of {@link memoryRow}. */
export const MEMORY_RATE = 5000;
