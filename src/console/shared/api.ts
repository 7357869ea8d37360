/**
 * The API between the console's page and its server: JSON over HTTP below `/api`, and live figures as server-sent
 * events. This file has only types, which both sides import. Times are milliseconds since 1970, rates are per
 * second, offsets are numbers, bytes of records are {@link Payload}. A figure that is unknown is missing, never 0.
 *
 * Mutating routes take POST, PUT, PATCH or DELETE with `content-type: application/json`; a request whose
 * `Origin` is not the console's own is refused (403). Errors have {@link Problem} as their body.
 */

import type { FlowSample } from "./flow-api.ts";
import type { HealthInfo, Warning } from "./health-api.ts";
import type { SchemaChoice, SchemaLabel } from "./schema-api.ts";
import type { NoteRevision } from "./topic-note.ts";
import type { Counted } from "./upper-bounds.ts";

/** Body of every error response. */
export interface Problem {
  /** Kafka's name, such as `TOPIC_ALREADY_EXISTS`, or one of the console's: `BAD_REQUEST`, `NOT_FOUND`. */
  readonly code: string;
  readonly message: string;
  readonly remedy?: string;
}

/**
 * `GET /api/session`. `POST` logs in with `{ "user": …, "password": … }` and sets a cookie, `DELETE` logs out. Without
 * a login, other requests get 401 where one is required.
 */
export interface SessionInfo {
  /** `off`: everyone who reaches the console may use it. */
  readonly login: "off" | "required";
  /** Missing before the login. */
  readonly user?: string;
  /** The host of the identity provider where users can log in. */
  readonly provider?: string;
  /** Users can log in with a password. */
  readonly hasPasswords?: boolean;
  /** The server refuses all changes. */
  readonly isReadOnly: boolean;
}

/** `POST /api/session/provider`: where the user logs in. The page sends the query with which it comes back as `PUT`. */
export interface ProviderAddress {
  readonly url: string;
}

/** `GET /api/clusters`: the clusters of this console. Each has its page at `/clusters/NAME/`. */
export interface ClusterNames {
  /** The cluster of this address. */
  readonly current: string;
  /** Empty in a console for one cluster without a name. */
  readonly names: readonly string[];
}

/** `GET /api/cluster`: what does not change from second to second. */
export interface ClusterInfo {
  readonly clusterId: string;
  /** The active controller; -1 if it is unknown. */
  readonly controllerId: number;
  readonly brokers: readonly BrokerInfo[];
  /** Version of the console's server. */
  readonly moldauVersion: string;
  /** `other` is any other Kafka. Some figures exist only for Moldau. */
  readonly product: "moldau" | "other";
  /** This user may not describe the cluster, and sees only some of its topics and figures. */
  readonly isLimited?: true;
  /** Finalized feature level of `metadata.version`. */
  readonly metadataVersion?: string;
  /** The console shows the connectors of a Connect cluster. */
  readonly hasConnectors?: true;
  /** `bootstrap.servers` for the snippets. */
  readonly bootstrap: string;
  /** Address of the schema registry, for the snippets. */
  readonly registry?: string;
  /** How clients log in, for the snippets. */
  readonly login?: ClientLogin;
  /** How `moldau console` connects, for the snippets. With logins it has only `tls`. */
  readonly connection?: ClientConnection | undefined;
  /** When the broker started. Known only for Moldau. */
  readonly startedMs?: number;
}

export interface ClientConnection {
  readonly profile?: string | undefined;
  readonly tls?: { readonly hasCa: boolean; readonly hasCertificate: boolean } | undefined;
  readonly sasl?: Pick<ClientLogin, "user" | "mechanism"> | undefined;
}

export interface ClientLogin {
  readonly user: string;
  /** `sasl.mechanism`. */
  readonly mechanism: string;
  readonly isEncrypted: boolean;
}

export interface BrokerInfo {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly rack?: string;
  readonly isController: boolean;
  /** Registered, but not in service: the controller gets no heartbeats from it. */
  readonly isFenced?: true;
  readonly partitions: number;
  readonly leaders: number;
  readonly logDirs: readonly {
    readonly path: string;
    readonly usedBytes: number;
    readonly totalBytes?: number;
    readonly freeBytes?: number;
    readonly error?: string;
  }[];
}

/** `GET /api/nodes`: brokers and controllers, and the partitions that move between them. */
export interface NodesInfo {
  readonly health: HealthInfo;
  readonly atMs: number;
  readonly nodes: readonly NodeRow[];
  /** As in {@link ClusterInfo}: directories and quorum are missing, and only this user's topics are counted. */
  readonly isLimited?: true;
  /** The quorum of controllers, if the cluster describes it. */
  readonly quorum?: QuorumInfo;
  /** Partitions that another broker than their preferred leader leads. */
  readonly awayFromPreferred: number;
  readonly moves: readonly MoveRow[];
  /** Limit of the replication between brokers, in bytes per second. */
  readonly throttle?: number;
}

export interface NodeRow {
  readonly id: number;
  readonly roles: readonly ("broker" | "controller")[];
  readonly address?: string;
  readonly rack?: string;
  /** The active controller. */
  readonly isActive: boolean;
  /** `fenced`: registered, but not in service. */
  readonly state: "in service" | "fenced" | "unknown";
  /** Set if the node was asked and did not answer. */
  readonly isSilent?: true;
  readonly leaders: number;
  readonly preferredLeaders: number;
  readonly replicas: number;
  /** Replicas that are behind their leaders, and by how much. */
  readonly outOfSync: number;
  readonly behindBytes?: number;
  /** Records behind in the metadata log. */
  readonly metadataLag?: number;
  /** Missing if the broker does not answer, or not for this user. */
  readonly logDirs?: readonly LogDirRow[];
}

export interface LogDirRow {
  readonly path: string;
  readonly replicas: number;
  readonly usedBytes: number;
  readonly totalBytes?: number;
  readonly freeBytes?: number;
  readonly error?: string;
}

export interface QuorumInfo {
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly highWatermark: number;
  readonly voters: readonly QuorumMember[];
  readonly observers: readonly QuorumMember[];
}
export interface QuorumMember {
  readonly id: number;
  /** Records behind the leader. */
  readonly lag: number;
  readonly lastCaughtUpMs?: number;
}

/** A partition whose new replicas are not in sync yet. */
export interface MoveRow {
  readonly topic: string;
  readonly partition: number;
  readonly adding: readonly number[];
  readonly removing: readonly number[];
  readonly copiedBytes?: number;
  readonly totalBytes?: number;
}

/**
 * `POST /api/moves` starts moves and answers with {@link MovePlan}; with `dryRun` nothing changes. `DELETE /api/moves`
 * cancels all moves. `PUT /api/throttle` takes `{ "bytesPerSecond": number | null }`. `POST /api/elections` makes the
 * preferred leaders lead. `DELETE /api/nodes/:id` removes the registration of a broker that has stopped.
 */
export interface NewMoves {
  /**
   * `add` gives brokers their share of the replicas, `remove` takes all replicas from them, `move` puts topics on
   * them.
   */
  readonly kind: "add" | "remove" | "move";
  readonly brokers: readonly number[];
  /** For `move`. */
  readonly topics?: readonly string[];
  /** Limit of the copying. */
  readonly bytesPerSecond?: number;
  readonly dryRun: boolean;
}
export interface MovePlan {
  readonly applied: boolean;
  readonly rows: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly before: readonly number[];
    readonly after: readonly number[];
    readonly error?: string;
    /** The code of the error. */
    readonly code?: string;
  }[];
}

/**
 * `GET /api/requests`: requests to the broker that serves the console, counted since it started. Latencies are
 * measured since the console was first opened. For any other Kafka the answer is 404.
 */
export interface RequestFigures {
  /** Without it the figures are those of all brokers. */
  readonly broker?: number;
  readonly atMs: number;
  readonly rows: readonly {
    readonly api: string;
    readonly count: number;
    readonly bytes: number;
    /** From request to response, waiting included. Percentiles are upper bounds of histogram buckets. */
    readonly latency?: {
      readonly count: number;
      readonly meanMs: number;
      readonly p50Ms: number;
      readonly p99Ms: number;
    };
  }[];
}

/**
 * `GET /api/live` and `GET /api/flow`: server-sent events. `event:` is a key of this interface, `data:` the JSON of its
 * value. The first event of each kind comes at once, then about two a second if something changed.
 *
 * Browsers allow six connections to a server, so a page has only one stream: `/api/live?flow=1` also has the events of
 * `/api/flow`, and `/api/live?tail=TOPIC` those of {@link TailEvents}, with their query parameters.
 */
export interface LiveEvents {
  /** Figures of the last five minutes, sent once. */
  readonly history: readonly OverviewPoint[];
  readonly overview: OverviewSample;
  /** The cluster does not answer. The next `overview` event ends this state. */
  readonly trouble: {
    readonly message: string;
    /** The diagnosis, if some brokers still answer. */
    readonly health?: HealthInfo;
  };
  /** Sent by `/api/flow`, and by `/api/live?flow=1`. */
  readonly flow: FlowSample;
  /** Rows that changed since the last event. The first event has all rows. */
  readonly topics: TopicRows;
  readonly groups: GroupRows;
}

/** A point in the charts of the overview. */
export interface OverviewPoint {
  readonly atMs: number;
  readonly inRecords: number;
  readonly outBytes?: number;
  readonly totalLag: number;
}

export interface OverviewSample extends Counted {
  readonly atMs: number;
  readonly topics: number;
  readonly partitions: number;
  readonly groups: number;
  readonly clients?: number;
  readonly inRecords: number;
  readonly inBytes?: number;
  /** Known only for Moldau. */
  readonly outBytes?: number;
  readonly diskBytes?: number;
  /** Without the groups whose lag is unknown; `unknownLags` counts those. */
  readonly totalLag: number;
  readonly unknownLags: number;
  readonly underReplicated: number;
  readonly offline: number;
  /** Brokers that are registered, but not in service. */
  readonly fenced: number;
  /** Missing until the nodes were asked. */
  readonly health?: HealthInfo;
  /** The warnings of `health`, followed by the warnings about groups. */
  readonly warnings: readonly Warning[];
  /** The broker's process, if it has started the console. */
  readonly process?: {
    readonly residentBytes: number;
    readonly heapUsedBytes: number;
    readonly cpuPercent: number;
    readonly eventLoopP99Ms: number;
    readonly requests: number;
    readonly connections: number;
  };
}

export interface TopicRow extends NoteRevision, Counted {
  readonly name: string;
  readonly topicId: string;
  readonly isInternal: boolean;
  /** The stream program that owns this internal topic. */
  readonly program?: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly records?: number;
  readonly sizeBytes?: number;
  readonly inRecords: number;
  readonly inBytes?: number;
  /** -1 for no limit. */
  readonly retentionMs?: number;
  readonly retentionBytes?: number;
  readonly cleanupPolicy?: string;
  /** Figures that are missing because this user may not see them. */
  readonly notAllowed: readonly ("size" | "settings")[];
  readonly groups: number;
  readonly lag?: number;
  readonly underReplicated: number;
  readonly labels: readonly string[];
}
export interface TopicRows {
  readonly atMs: number;
  readonly changed: readonly TopicRow[];
  readonly removed: readonly string[];
}

export interface GroupRow extends Counted {
  readonly name: string;
  readonly type: "classic" | "consumer" | "share" | "streams" | "unknown";
  readonly state: string;
  readonly members?: number;
  readonly topics: readonly string[];
  /** Records after the committed offsets; for a share group those that are not acknowledged. */
  readonly lag?: number;
  /** This user may list the group, but not describe it. */
  readonly isNotAllowed?: true;
  /** Change of the lag per second over the last ten seconds. */
  readonly lagTrend: number;
  /** The lag has grown for a minute. */
  readonly isFallingBehind?: true;
  readonly isStuck: boolean;
  /** In an assigned partition, the same record has been the next one for 30 seconds. */
  readonly isStalled?: true;
  /** Whether the group is stuck and its members restart repeatedly. It may have no members most of the time. */
  readonly isRestarting: boolean;
  /**
   * When the oldest record was written that the group has not read, to a few percent of its age. Missing without lag, and
   * until it is known. A record of the last minute may be younger than this says.
   */
  readonly oldestMs?: number;
  /** That record is older than the limit for the group. */
  readonly isLate: boolean;
}
export interface GroupRows {
  readonly atMs: number;
  readonly changed: readonly GroupRow[];
  readonly removed: readonly string[];
}

/** `GET /api/topics/:name`. `POST /api/topics` takes {@link NewTopic}; `DELETE /api/topics/:name`. */
export interface TopicDetail extends TopicRow {
  readonly partitionRows: readonly PartitionRow[];
  readonly groupRows: readonly Pick<GroupRow, "name" | "state" | "lag" | "upperBounds">[];
}
export interface PartitionRow extends Counted {
  readonly partition: number;
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly startOffset?: number;
  readonly endOffset?: number;
  readonly records?: number;
  readonly sizeBytes?: number;
  readonly inRecords: number;
  /** Time of the newest record. */
  readonly lastRecordMs?: number;
  /** Only in a tiered topic. */
  readonly tiering?: TieringRow;
}
/** Where the records of a partition are. A record can be both local and in the bucket. */
export interface TieringRow {
  readonly localStartOffset?: number;
  readonly lastTieredOffset?: number;
  readonly localRecords?: number;
  readonly tieredRecords?: number;
  /** Not uploaded yet, including those of the active segment. */
  readonly pendingRecords?: number;
}
export interface NewTopic {
  readonly name: string;
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly config?: Readonly<Record<string, string>>;
}
/** `POST /api/topics/:name/partitions`. */
export interface MorePartitions {
  readonly count: number;
}

/** `GET /api/topics/:name/older?ms=N`: how many records are older than that, which a retention of `ms` deletes. */
export interface OlderRecords {
  readonly older: number;
  readonly total: number;
}

/** `POST /api/topics/:name/delete-records`. */
export interface RecordsToDelete {
  /** All partitions if missing. */
  readonly partition?: number;
  /** The first offset to keep. Default: the end of the partition. */
  readonly before?: number;
}
export interface RecordsDeleted {
  readonly deleted: number;
}

/** `POST /api/bulk`: one action for up to 100 topics or groups, with a result for each. */
export interface BulkAction {
  readonly action: "delete-topics" | "empty-topics" | "delete-groups";
  readonly names: readonly string[];
}
export interface BulkResults {
  readonly results: readonly {
    readonly name: string;
    /** Deleted records, of `empty-topics`. */
    readonly deleted?: number;
    /** Missing after a success. */
    readonly problem?: Problem;
  }[];
}

/** `GET /api/topics/:name/config` (and `/api/brokers/:id/config`, `/api/groups/:name/config`). */
export interface ConfigRow {
  readonly name: string;
  readonly value: string | null;
  readonly source: "topic" | "group" | "broker" | "cluster" | "file" | "default";
  readonly isDefault: boolean;
  readonly isSensitive: boolean;
  readonly isReadOnly: boolean;
  /** The value that applies without this resource's own setting; null if the broker does not report it. */
  readonly defaultValue: string | null;
  readonly type: string;
  readonly doc: string;
}
/** `PATCH /api/topics/:name/config`: `null` resets a setting to its default. */
export interface ConfigPatch {
  readonly changes: Readonly<Record<string, string | null>>;
  /** The broker validates the changes without applying them. */
  readonly dryRun?: boolean;
}

/** A key, a value or the value of a header. */
export interface Payload {
  /** A `null` value is a tombstone. */
  readonly kind: "null" | "json" | "text" | "binary";
  /** Text, or Base64 if the kind is binary. Only its beginning if {@link truncated} is set. */
  readonly text: string;
  /** Size of the whole payload. */
  readonly bytes: number;
  readonly truncated?: true;
  /** The JSON form of a payload with a schema; `isCut` if this is only its beginning. */
  readonly decoded?: { readonly text: string; readonly isCut: boolean };
  /** The schema of `decoded`. */
  readonly schema?: SchemaLabel;
  /** Why a payload with a schema cannot be decoded. */
  readonly undecodable?: string;
  /** The reason is not in the payload: the registry does not answer, or not for this user. */
  readonly needsRegistry?: true;
  /** The bytes begin with a byte-order mark, which `text` does not have. */
  readonly hasByteOrderMark?: true;
}

/** A connector of Kafka Connect, or one of its tasks. */
interface ConnectorPart {
  /** `RUNNING`, `PAUSED`, `STOPPED`, `FAILED`, `UNASSIGNED`, `RESTARTING`. */
  readonly state: string;
  /** The worker that runs it. */
  readonly worker?: string;
  /** The stack trace of the error that ended it. */
  readonly trace?: string;
}
export interface ConnectorTask extends ConnectorPart {
  readonly id: number;
}
export interface ConnectorRow extends ConnectorPart {
  readonly name: string;
  readonly type: string;
  readonly tasks: readonly ConnectorTask[];
}
/** `GET /api/connectors` */
export interface ConnectorList {
  /** The host of a worker; missing without a Connect cluster. */
  readonly worker?: string;
  readonly connectors: readonly ConnectorRow[];
}
/**
 * `GET /api/connectors/:name`. `POST …/pause`, `…/resume`, `…/restart` and `…/tasks/:task/restart` take `{}`, `DELETE`
 * deletes it, and `PUT …/config` takes `{ "config": { … } }`.
 */
export interface ConnectorDetail extends ConnectorRow {
  /** With `***` for secrets. */
  readonly config: Readonly<Record<string, string | null>>;
  /** Topics that it has used. */
  readonly topics: readonly string[];
}

export interface MessageRow {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly timestampType: "CreateTime" | "LogAppendTime" | "NoTimestampType";
  readonly key: Payload;
  readonly value: Payload;
  readonly headers: readonly { readonly key: string; readonly value: Payload }[];
  /** The fields that the request asked for with `columns`, as text; null if the message has none. */
  readonly fields?: readonly (string | null)[];
  /** The console hides fields of this topic: `***` stands for them. */
  readonly isMasked?: true;
}

/**
 * `GET /api/topics/:name/messages`: one page, newest last. Query parameters:
 * - `from`: `newest` (default), `oldest`, `offset:N` or `time:MS`
 * - `partition`: all partitions if missing
 * - `limit`: 50 by default, at most 500
 * - `search`: text in key, value or headers, case-insensitive
 * - `key`: the exact key. Without `partition` only the partitions where producers put the key are read; `everywhere=1`
 *   reads all
 * - `bytes`: limit for each key and value in the response, 2,048 by default, at most 1 MiB
 * - `before` or `after`: the cursor of another page
 * - `columns`: fields such as `value.status`, separated by commas
 *
 * `GET /api/topics/:name/messages.ndjson` takes the same parameters and sends whole messages, one per line. Without a
 * search and from `newest` these are the newest 500, otherwise all up to the end or up to the cursor `until`.
 * `messages.csv` is the same for spreadsheets.
 */
export interface MessagePage {
  readonly messages: readonly MessageRow[];
  /** Cursors for `before` and `after`; missing at the ends of the log. */
  readonly older?: string;
  readonly newer?: string;
  /** Records read. A search reads more than it finds. */
  readonly scanned: number;
  /** The search reached its limit before the end of the log. `older` or `newer` continues it. */
  readonly partial?: true;
}
/**
 * `GET /api/topics/:name/tail`: server-sent events with new messages, at most 200 a second. `rate` counts those that were
 * left out. Query parameters: `partition`, `search`, `key`, `columns` and `bytes` as for a page, but `bytes` is at most 64 KiB.
 *
 * With the id of an event in `after`, or in the header `Last-Event-ID`, the stream continues after that event.
 */
export interface TailEvents {
  readonly message: readonly MessageRow[];
  readonly rate: {
    /** Records that were written, and how many of them `message` events had. */
    readonly records: number;
    readonly shown: number;
    /** Records that match the search but exceeded the limit. */
    readonly left: number;
    /** Records that were written while the stream was closed, and are deleted or too many to read. */
    readonly skipped?: number;
    /** The position in `after` is not known any more, so the stream begins at the end of the topic. */
    readonly isIncomplete?: true;
  };
  /** The stream ends after this event. That of `/api/live` continues, and tries again. */
  readonly problem: { readonly message: string };
}
/** `GET /api/topics/:name/messages/:partition/:offset`: the whole message, and the previous one with the same key. */
export interface MessageDetail {
  readonly message: MessageRow;
  /** Missing if the message has no key, or if the records read have no earlier one with that key. */
  readonly previous?: MessageRow;
  readonly scanned: number;
}
/** `GET /api/topics/:name/timeline?buckets=N`: records over time, for the slider. */
export interface Timeline {
  readonly fromMs: number;
  readonly toMs: number;
  /** Records of each bucket of equal length. */
  readonly counts: readonly number[];
}
/** A key, a value or the value of a header to write. A `null` value writes a tombstone. */
export type Content = string | null | { readonly base64: string };
/**
 * `POST /api/topics/:name/messages` answers with {@link Produced}. With `accept: text/event-stream` it sends events:
 * `progress` has {@link ProduceProgress}, `done` {@link Produced}, `problem` a {@link Problem}. Closing the connection
 * stops the producer.
 */
export interface ProduceRequest {
  /** Key and value may have the placeholders `{{i}}`, `{{uuid}}` and `{{now}}`. */
  readonly key: Content;
  readonly value: Content;
  /** `false` writes placeholders as they are. */
  readonly placeholders?: boolean;
  /**
   * The schema for a key or value that is text; `null` writes the text as it is. Default: the newest version of the subject
   * `TOPIC-key` or `TOPIC-value`, if the console has a registry and the registry has that subject.
   */
  readonly keySchema?: SchemaChoice | null;
  readonly valueSchema?: SchemaChoice | null;
  readonly headers?: readonly { readonly key: string; readonly value: Content }[];
  readonly partition?: number;
  readonly repeat?: { readonly count: number; readonly perSecond: number };
}
export interface ProduceProgress {
  readonly count: number;
  readonly total: number;
}
/** Partition and offset of the last message, and the number of messages written. */
export interface Produced {
  readonly partition: number;
  readonly offset: number;
  readonly count: number;
}
/** `POST /api/topics/:name/replay`: copies records of a range into a topic; answers with server-sent {@link ReplayProgress}. */
export interface ReplayRequest {
  readonly target: string;
  readonly partition?: number;
  readonly from: { readonly offset: number } | { readonly timeMs: number } | "earliest";
  readonly to: { readonly offset: number } | { readonly timeMs: number } | "end";
  /** Limit in records per second; no limit if missing. */
  readonly perSecond?: number;
}
export interface ReplayProgress {
  readonly copied: number;
  readonly total: number;
  readonly done: boolean;
  readonly error?: string;
}

/** `GET /api/groups/:name`. `DELETE /api/groups/:name`. */
export interface GroupDetail extends GroupRow {
  readonly protocol: string;
  readonly assignor: string;
  readonly coordinator: number;
  readonly memberRows: readonly MemberRow[];
  readonly partitionRows: readonly GroupPartition[];
  /** Only of streams groups. */
  readonly subtopologies?: readonly Subtopology[];
}
/** A connected part of the topology of a streams group, with the number of its tasks that members have. */
export interface Subtopology {
  readonly subtopologyId: string;
  readonly sources: readonly string[];
  readonly sinks: readonly string[];
  readonly changelogs: readonly string[];
  readonly active: number;
  readonly standby: number;
  /** Empty if no member has described the topology (KIP-1331). */
  readonly nodes: readonly TopologyNode[];
}
export interface TopologyNode {
  readonly name: string;
  /** That a source reads, or that a sink writes. */
  readonly topics: readonly string[];
  readonly stores: readonly string[];
  /** Names of the next nodes. */
  readonly successors: readonly string[];
}
export interface MemberRow {
  readonly memberId: string;
  readonly instanceId?: string;
  readonly clientId: string;
  readonly host: string;
  readonly software?: string;
  readonly assignment: readonly { readonly topic: string; readonly partition: number }[];
}
export interface GroupPartition extends Counted {
  readonly topic: string;
  readonly partition: number;
  /** For a share group its start offset: the first record that is not acknowledged. */
  readonly committed?: number;
  readonly startOffset?: number;
  readonly endOffset?: number;
  readonly lag?: number;
  /** For a share group: how many members read the partition. `memberId` and `clientId` are those of one. */
  readonly readers?: number;
  readonly memberId?: string;
  readonly clientId?: string;
  /** Offset of the member's last fetch. Known only for Moldau. */
  readonly fetchOffset?: number;
  readonly lastFetchMs?: number;
  readonly lastCommitMs?: number;
  /** When the next record was written, as in {@link GroupRow.oldestMs}. */
  readonly nextRecordMs?: number;
  readonly verdict: Verdict;
}
/** Why a group makes progress in a partition, or why not. */
export interface Verdict {
  readonly kind:
    | "well"
    | "catching-up"
    | "no-member"
    | "never-fetches"
    | "never-commits"
    | "never-acknowledges"
    | "same-offset"
    | "rebalancing"
    | "open-transaction"
    | "out-of-range"
    | "unknown";
  /** One sentence, shown on the page. */
  readonly text: string;
  /** For `same-offset`: the offset that the member fetches again and again, and the record there. Likewise for `never-acknowledges`. */
  readonly offset?: number;
  readonly record?: MessageRow;
  /** For `rebalancing`: the members that have not rejoined yet. Known only for Moldau. */
  readonly waitingFor?: readonly string[];
}
/** `GET /api/groups/:name/history`: lag and events since the console was first opened, at most an hour. */
export interface GroupHistory {
  readonly samples: readonly {
    readonly atMs: number;
    readonly lag: number;
    readonly committed: number;
  }[];
  readonly events: readonly {
    readonly atMs: number;
    readonly kind: "joined" | "left" | "rebalance" | "reset" | "state";
    readonly text: string;
  }[];
}
/** `POST /api/groups/:name/offsets`. With `dryRun` the answer has the plan, and no offset changes. */
export interface OffsetsReset {
  readonly topics?: readonly { readonly topic: string; readonly partitions?: readonly number[] }[];
  readonly to:
    | "earliest"
    | "latest"
    | { readonly timeMs: number }
    | { readonly shift: number }
    | {
        readonly offsets: readonly {
          readonly topic: string;
          readonly partition: number;
          readonly offset: number;
        }[];
      };
  readonly dryRun: boolean;
}
export interface OffsetsPlan {
  readonly applied: boolean;
  readonly rows: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly before?: number;
    readonly after: number;
    readonly endOffset: number;
  }[];
}
