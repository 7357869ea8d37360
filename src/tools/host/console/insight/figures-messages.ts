import type {
  AuthorizerFigures,
  BrokerStanding,
  FigureReader,
  Reader,
} from "../../../console/sampling/broker-insight.ts";
import type { ProcessUsage } from "../../../../common/platform/process-meter.ts";

/** What the process of the console asks a node, by name. All messages are JSON. */
export interface FigureQuestions {
  /** The console has a new process, which knows none of the rows that were sent. */
  readonly reset: null;
  /** Begin to count the traffic of clients. */
  readonly observe: null;
  readonly standing: null;
  /** What has changed since the last answer. */
  readonly figures: { readonly reader: FigureReader };
  /** Which of these topics do not exist. */
  readonly missingTopics: readonly string[];
  readonly group: { readonly group: string; readonly members: readonly ClientPair[] };
  readonly fetches: {
    readonly clients: readonly ClientPair[];
    readonly topics: readonly string[];
    /** Indexes of a client and a topic, and a partition. */
    readonly asked: readonly (readonly [client: number, topic: number, partition: number])[];
  };
}

export interface FigureAnswers {
  readonly reset: null;
  readonly observe: null;
  readonly standing: BrokerStanding;
  readonly figures: ChangedFigures;
  readonly missingTopics: readonly string[];
  readonly group: {
    readonly waitedFor: readonly string[];
    readonly software: readonly (string | null)[];
    readonly clients: readonly ClientPair[];
    readonly topics: readonly string[];
    readonly commits: readonly (readonly [
      client: number,
      topic: number,
      partition: number,
      lastMs: number,
    ])[];
    /** Clients that joined last. */
    readonly joined: readonly ClientPair[];
  };
  readonly fetches: {
    readonly sinceMs: number;
    readonly found: readonly FoundPlace[];
  };
}

export type FigureTopic = keyof FigureQuestions;

export type ClientPair = readonly [clientId: string, host: string];

export interface ChangedFigures {
  /** Tells processes of a node apart: after a restart all rows are new. */
  readonly startedMs: number;
  readonly connections: number;
  readonly process: ProcessUsage;
  readonly authorizer?: AuthorizerFigures;
  readonly brokerCount: number;
  /** Grows whenever topics or their partitions change. */
  readonly topicsVersion: number;
  readonly hasLostCommits: boolean;
  readonly rows: readonly Row[];
  /** Further rows have changed: ask again. */
  readonly hasMore: boolean;
}

/** The place of a question in its list, and the consumers that the broker knows there. */
export type FoundPlace = readonly [index: number, readers: readonly Reader[]];

/** Tables of rows that only their changes are sent of, with their texts and figures. */
export const Table = {
  /** Topic; records, bytes, time of the last. */
  produced: 0,
  /** Topic; records and bytes to consumers. */
  fetched: 1,
  /** Group; time of its last commit. */
  commits: 2,
  /** API key; requests, bytes, then the latencies: count, sum, buckets. */
  requests: 3,
  /** Quota, user, client id; limit, rate, throttled milliseconds. Only for scrapes, like the next one. */
  quotas: 4,
  /** Name, kind, client id, client instance id, labels and their values; value. */
  clientMetrics: 5,
  /** Topic; records and bytes to followers. */
  replicated: 6,
  /** Topic, client id, host, software; records, bytes, time of the last. */
  producers: 7,
} as const;
export type Table = (typeof Table)[keyof typeof Table];

export type Texts = readonly (string | null)[];
/** JSON has no NaN: it arrives as null. */
export type Figures = readonly (number | null)[];

/** A new row has texts, a changed one usually none, and one without figures is gone. */
export type Row = readonly [table: Table, id: number, figures?: Figures, texts?: Texts];
