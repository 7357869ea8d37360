import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { deadLetterOption, withTopicName, type RetryPolicy } from "../failures/retry-policy.ts";
import type { MembershipOptions } from "../group/membership.ts";
import type { Kind, Named, TypeOf } from "../options/kind.ts";
import {
  anyOf,
  bytes,
  count,
  date,
  duration,
  flag,
  listOf,
  MIB,
  offset,
  oneOf,
  abortSignal,
  text,
  whole,
  wireBytes,
  wireDuration,
} from "../options/kinds.ts";
import { declareData, invalidArgument, oneField, declareOptions } from "../options/options.ts";
import type { AnyTopic } from "../topics/topic.ts";

/** A position in a partition. */
export interface Position extends TopicPartition {
  /** Offset of the next record to read. */
  readonly offset: number;
}

/** Where to begin in a partition without a committed offset. */
export type StartPlace =
  /** The oldest record. */
  | "earliest"
  /** Records that are written after the start. */
  | "latest"
  /** The loop ends with the error `NO_OFFSET`. */
  | "none"
  /**
   * The first record with this timestamp (milliseconds since 1970, or a Date) or a later one; the end if there is none.
   */
  | { readonly time: number | Date }
  /** Like `time`, this long ago (KIP-1106). */
  | { readonly durationMs: number }
  /** The same offset in every partition. */
  | { readonly offset: number }
  /** These offsets. Other partitions begin at the earliest record. */
  | { readonly offsets: readonly Position[] }
  /** This many offsets before the end of each partition. Markers and gaps count as well. */
  | { readonly last: number };

/** Where to continue if an offset is not in the log. */
export type OutOfRangePolicy = "earliest" | "latest" | "fail" | { readonly durationMs: number };

/** When offsets are committed. */
export type CommitMode =
  /** Records that the program has processed: once a second, when partitions are revoked, and on close. */
  | "processed"
  /** Only by `commit()` or in a transaction. */
  | "manual"
  /**
   * Like `processed`, at a different interval. 0 commits as soon as a record is processed and the last commit is
   * answered.
   */
  | { readonly everyMs: number };

/** What to do with records that their codecs cannot decode. */
export type DecodeErrorPolicy =
  /** A `RecordDecodeError` ends the loop. The next loop begins with the same record. */
  | "throw"
  /** Skips the record and logs a warning. */
  | "skip"
  /**
   * Sends the record to another topic, with headers that describe its origin and the error (`moldau.deadletter.topic`,
   * `.partition`, `.offset`, `.timestamp`, `.part`, `.error`). It counts as processed when it is written there.
   */
  | { readonly deadLetter: string | AnyTopic };

const position: Kind<Position> = declareData({
  topic: text().required(),
  partition: whole().required(),
  offset: offset().required(),
});
const startPlace: Kind<StartPlace> = anyOf(
  oneOf("earliest", "latest", "none"),
  oneField({
    time: anyOf(duration(), date()),
    durationMs: duration(),
    offset: offset(),
    offsets: listOf(position),
    last: count(0),
  }),
);
const outOfRangePolicy: Kind<OutOfRangePolicy> = anyOf(
  oneOf("earliest", "latest", "fail"),
  oneField({ durationMs: duration() }),
);
const commitMode: Kind<CommitMode> = anyOf(
  oneOf("processed", "manual"),
  oneField({ everyMs: duration() }),
);
const decodeErrorPolicy: Kind<DecodeErrorPolicy> = anyOf(
  oneOf("throw", "skip"),
  oneField({ deadLetter: deadLetterOption }),
);
const assignors: Kind<MembershipOptions["assignors"]> = listOf(
  oneOf("range", "roundrobin", "sticky", "cooperative-sticky"),
);

export const consumeOptions = declareOptions({
  /** Joins this group, which divides the partitions among its members. */
  group: text(),
  /** Reads these partitions of each topic, without a group. Default: all, including new ones. */
  partitions: listOf(whole()),
  /** Where to begin in a partition without a committed offset. Default `earliest`. */
  from: startPlace.or("earliest"),
  /**
   * Where to continue if an offset is not in the log. By default the loop ends with `OFFSET_OUT_OF_RANGE` if unread records were
   * deleted, and continues in a truncated or re-created log. If `from` is `none` or has offsets, the default is `fail`.
   */
  onOutOfRange: outOfRangePolicy,
  /** When offsets are committed. Default `processed`. */
  commit: commitMode.or("processed"),
  /** Stops at the end that each partition has when reading begins. It waits 75 seconds for a transaction that is open before that end. Default: reads forever. */
  until: oneOf("end"),
  /** The isolation level. `read_committed` skips records of open and aborted transactions. Default `read_committed`. */
  isolation: oneOf("read_committed", "read_uncommitted").or("read_committed"),
  /** Closes the consumer when aborted. Its loops end normally. */
  signal: abortSignal(),
  /** What to do with records that their codecs cannot decode. Default: `throw`, but a worker sends them to its `deadLetter`. */
  onDecodeError: decodeErrorPolicy,

  /** The number of bytes that the broker waits for before it responds. Default 1. */
  fetchMinBytes: wireBytes().or(1),
  /** How long the broker waits for `fetchMinBytes`. Default 500. */
  fetchWaitMs: wireDuration().or(500),
  /** The maximum size of a response, unless its first batch is larger. Default 50 MiB. */
  fetchMaxBytes: wireBytes().or(50 * MIB),
  /** The maximum bytes of one partition in a response, unless its first batch is larger. Default 1 MiB. */
  fetchPartitionMaxBytes: wireBytes().or(MIB),
  /** The maximum bytes to buffer for all partitions, including pending responses. Default 64 MiB. */
  prefetchMaxBytes: bytes().or(64 * MIB),
  /**
   * The maximum bytes to buffer for one partition. With much more than one response, buffered records survive minor
   * garbage collections and cost more time. Default 1 MiB.
   */
  prefetchPartitionBytes: bytes().or(MIB),
  /**
   * The largest size of a decompressed batch, which protects the memory. A larger one ends reading of its partition
   * with `MESSAGE_TOO_LARGE`. Default 256 MiB.
   */
  decompressedMaxBytes: bytes().or(256 * MIB),
  /** Whether to verify the checksums of batches. Default true. */
  checkCrcs: flag().or(true),
  /** The rack of this consumer, so that it can read from a replica nearby (KIP-392). Default: the client's rack. */
  rack: text(),
  /** How often to look for new topics and partitions. Default 60,000. */
  metadataMaxAgeMs: duration().or(60_000),

  /** Makes this a static member (KIP-345), which can restart within the session timeout without a rebalance. */
  instanceId: text(),
  /** The group protocol. `auto` uses the new protocol (KIP-848) if the broker serves it. Default `auto`. */
  groupProtocol: oneOf("auto", "classic", "consumer").or("auto"),
  /**
   * The assignors for the classic protocol, in order of preference. Default: only `cooperative-sticky`, because
   * members that offer others as well revoke all partitions in each rebalance (KIP-429). If the group does not
   * support it, all four are offered. Other clients can only join the group if they support one of the offered
   * assignors.
   */
  assignors,
  /** The assignor for the new protocol: `uniform` or `range`. Default: the broker's first assignor, or `range` for a worker
   * of one topic, so that no member gets only dead letters. */
  remoteAssignor: text(),
  /** The session timeout in the classic protocol. Default 45,000. */
  sessionTimeoutMs: wireDuration().or(45_000),
  /** The interval between heartbeats in the classic protocol. Default 3,000. */
  heartbeatIntervalMs: wireDuration().or(3_000),
  /** How long a rebalance waits for records that are being processed. Default 60,000. */
  rebalanceTimeoutMs: wireDuration().or(60_000),
  /** The longest time between requests for records. After that the member leaves the group. Default 300,000. */
  maxPollIntervalMs: duration().or(300_000),
});

/** Options of a consumer. Times are in milliseconds, sizes in bytes. */
export interface ConsumeOptions extends TypeOf<typeof consumeOptions>, Named {}

/** Interval of automatic commits. */
const COMMIT_INTERVAL_MS = 1_000;

/** {@link ConsumeOptions} with defaults and derived values. */
export interface ResolvedOptions extends GivenOptions {
  readonly onOutOfRange: OutOfRangePolicy | undefined;
  /** `undefined` for manual commits. */
  readonly commitEveryMs: number | undefined;
  readonly untilEnd: boolean;
  readonly readCommitted: boolean;
  readonly rack: string;
  readonly onDecodeError: "throw" | "skip" | { readonly deadLetter: string };
  /** Set for a worker, and for the drop-in with `failures`. */
  readonly retryPolicy: RetryPolicy | undefined;
}

type GivenOptions = ReturnType<typeof consumeOptions.read>;

/** Throws a `KafkaError` `INVALID_ARGUMENT` for options that are invalid or contradict each other. */
export function resolveOptions(
  options: ConsumeOptions,
  rack: string | undefined,
  retryPolicy?: RetryPolicy,
): ResolvedOptions {
  const given = consumeOptions.read(options);
  checkTogether(options);
  const deadLetter = retryPolicy?.deadLetter;
  const { onDecodeError = deadLetter === undefined ? "throw" : { deadLetter } } = given;
  return {
    ...given,
    retryPolicy,
    onDecodeError: withTopicName(onDecodeError),
    onOutOfRange: given.onOutOfRange ?? (isExact(given.from) ? "fail" : undefined),
    commitEveryMs: given.group === undefined ? undefined : commitInterval(given.commit),
    untilEnd: given.until === "end",
    readCommitted: given.isolation === "read_committed",
    rack: given.rack ?? rack ?? "",
  };
}

function commitInterval(mode: CommitMode): number | undefined {
  if (mode === "manual") return undefined;
  return mode === "processed" ? COMMIT_INTERVAL_MS : mode.everyMs;
}

/** Whether the program allows no offset that the consumer has chosen. */
function isExact(from: StartPlace): boolean {
  return typeof from === "string" ? from === "none" : "offset" in from || "offsets" in from;
}

/** Checks options that exclude or need each other. */
function checkTogether(options: ConsumeOptions): void {
  const { group, partitions } = options;
  if (group !== undefined && partitions !== undefined) {
    throw invalidArgument({
      message: "a group divides the partitions itself: group and partitions exclude each other",
      remedy: "Leave out group to read these partitions, or partitions to read as a member.",
    });
  }
  if (group === "") {
    const remedy = "Give it one; it may come from an environment variable that is empty.";
    throw invalidArgument({ message: "a group needs a name", remedy });
  }
  const inGroup = ["commit", "instanceId", "groupProtocol", "assignors", "remoteAssignor"] as const;
  for (const name of inGroup) {
    if (group !== undefined || options[name] === undefined) continue;
    throw invalidArgument({
      message: `${name} can only be used together with group`,
      remedy: `Give group, or leave out ${name}.`,
    });
  }
}
