import type { Counted } from "./upper-bounds.ts";
import type { GroupRow } from "./group-api.ts";
import type { TopicRow } from "./topic-api.ts";

/** The flow page: producers → topics → groups. */
export interface FlowSample {
  readonly atMs: number;
  /** Counts of all. The lists below have only the busiest, and the groups in trouble with their topics. */
  readonly totals: {
    readonly producers: number;
    readonly topics: number;
    readonly groups: number;
  };
  /** Groups in trouble beyond the limit of the lists. */
  readonly omittedInTrouble?: number;
  readonly producers: readonly FlowClient[];
  readonly topics: readonly FlowTopic[];
  readonly groups: readonly FlowGroup[];
  /** From a producer to a topic, or from a topic to a group. `records` and `bytes` are per second, and missing if they are unknown. */
  readonly edges: readonly {
    readonly from: string;
    readonly to: string;
    readonly records?: number;
    readonly upperBounds?: NonNullable<Counted["upperBounds"]>;
    readonly bytes?: number;
    readonly lag?: number;
  }[];
}
export interface FlowClient {
  /** `producer:<client id>@<host>`. */
  readonly id: string;
  readonly clientId: string;
  readonly host: string;
  /** Name and version of the client library (KIP-511). */
  readonly software?: string;
  /** The group of the same service: the only one with a member of this client id and host. */
  readonly group?: string;
}
export interface FlowTopic extends Counted, Pick<TopicRow, "name" | "inRecords"> {
  /** `topic:<name>`. */
  readonly id: string;
  /** Rate of the busiest partition divided by the mean rate; 1 if all are equal, or records are too few to tell. */
  readonly skew: number;
}
export interface FlowGroup extends Counted, Pick<GroupRow, "name" | "state" | "members" | "lag"> {
  /** `group:<name>`. */
  readonly id: string;
  /** A record fails, or the lag has grown and the group has not recovered. */
  readonly isInTrouble?: true;
}
