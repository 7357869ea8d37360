/** Types of the console's API for the live metrics, which it sends as server-sent events. */

import type { FlowSample } from "./flow-api.ts";
import type { GroupRows } from "./group-api.ts";
import type { HealthInfo, Warning } from "./health-api.ts";
import type { TopicRows } from "./topic-api.ts";
import type { Counted } from "./upper-bounds.ts";

/**
 * `GET /api/live`: server-sent events. `event:` is a key of this interface, `data:` the JSON of its
 * value. The first event of each kind comes at once, then about two a second if something changed.
 *
 * Browsers allow six connections to a server, so a page has only one stream: `/api/live?flow=1` also has the event
 * `flow`, and `/api/live?tail=TOPIC` those of `TailEvents`, with their query parameters.
 */
export interface LiveEvents {
  /** Figures of the last hour, as far as they were recorded, sent once. */
  readonly history: readonly OverviewPoint[];
  readonly overview: OverviewSample;
  /** The cluster does not answer. The next `overview` event ends this state. */
  readonly trouble: {
    readonly message: string;
    /** The diagnosis, if some brokers still answer. */
    readonly health?: HealthInfo;
  };
  /** Sent by `/api/live?flow=1`. */
  readonly flow: FlowSample;
  /** Rows that changed since the last event. The first event has all rows. */
  readonly topics: TopicRows;
  readonly groups: GroupRows;
}

/** A point in the charts of the overview. A figure that is unknown is missing. */
export interface OverviewPoint {
  readonly atMs: number;
  /** The console has no samples between the point before and this one. */
  readonly isAfterGap?: true;
  /** Without the topics whose rate is unknown. It is missing if they may have all the traffic. */
  readonly inRecords?: number;
  /** Known only for Moldau. */
  readonly outBytes?: number;
  /** The lag of the groups that the user sees. It is missing if one group's lag is unknown, or if all groups may be hidden. */
  readonly totalLag?: number;
}

export interface OverviewSample extends OverviewPoint, Counted {
  readonly topics: number;
  readonly partitions: number;
  readonly groups: number;
  readonly clients?: number;
  readonly inBytes?: number;
  readonly diskBytes?: number;
  /** The numbers of topics that `inRecords` leaves out, and of groups whose lag is unknown. */
  readonly unknownRates: number;
  readonly unknownLags: number;
  readonly underReplicated: number;
  readonly offline: number;
  /** Brokers that are registered, but not in service. */
  readonly fenced: number;
  /** Missing until the nodes were asked. */
  readonly health?: HealthInfo;
  /** The warnings of `health`, followed by the warnings about groups. */
  readonly warnings: readonly Warning[];
  /** The cluster has several brokers, but `outBytes`, `clients` and `process` are only those of this node. */
  readonly onlyNode?: number;
  /** The broker's process, if it has started the console. */
  readonly process?: {
    readonly residentBytes: number;
    readonly heapUsedBytes: number;
    readonly cpuPercent?: number;
    readonly eventLoopP99Ms?: number;
    readonly requests?: number;
    readonly connections: number;
  };
}
