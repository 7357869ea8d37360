import { valueOf } from "../../client/calls/outcome.ts";
import { callOptions } from "../../client/calls/requests/routes.ts";
import { AuthorizationError } from "../../client/errors/errors.ts";
import { RECORD_BYTES_MAX } from "../../client/options/topic-limits.ts";
import type { Preparation } from "./preparation.ts";
import { refusal } from "./refusal.ts";

const DAY_MS = 86_400_000;
const LONG_MAX = "9223372036854775807";
const DEFAULT_MESSAGE_BYTES_MAX = 1_048_588;
/**
 * An upper bound on what a batch adds to the key and value of a single record, including the header for the
 * due time.
 */
const BATCH_OVERHEAD_BYTES = 256;

export type TopicConfig = Readonly<Record<string, string | number>>;
type TopicRole = "changelog" | "repartition" | "manifest" | "status";

/** The settings that a program needs. Other values would lose or alter its records. */
export const SETTINGS = {
  // Rows are deleted only by tombstones, because retention would delete open windows while old records are
  // processed.
  changelog: { "cleanup.policy": "compact", "message.timestamp.type": "CreateTime" },
  repartition: {
    "cleanup.policy": "delete",
    "message.timestamp.type": "CreateTime",
    "retention.ms": -1,
    "retention.bytes": -1,
  },
  manifest: { "cleanup.policy": "compact" },
  // This policy distinguishes an empty status topic from the topic of another application.
  status: { "cleanup.policy": "compact,delete" },
} as const;

/** Timestamps are event times, which may be far from the clock of the broker. */
const ANY_TIMESTAMP = {
  "message.timestamp.before.max.ms": LONG_MAX,
  "message.timestamp.after.max.ms": LONG_MAX,
};

/** Optional settings that make a topic independent of the brokers' defaults. */
const PREFERRED: Readonly<Record<TopicRole, TopicConfig>> = {
  changelog: { ...ANY_TIMESTAMP, "delete.retention.ms": DAY_MS },
  repartition: ANY_TIMESTAMP,
  manifest: {},
  status: { "retention.ms": 7 * DAY_MS },
};

/** Small segments let compaction and deletion begin early. Most managed services restrict them. */
const SEGMENTS: Readonly<Record<TopicRole, TopicConfig>> = {
  changelog: { "segment.bytes": 50 * 1024 * 1024 },
  repartition: { "segment.bytes": 50 * 1024 * 1024 },
  manifest: { "segment.bytes": 1024 * 1024 },
  status: { "segment.ms": 600_000 },
};

/**
 * The settings with which a program tries to create a topic, best first.
 *
 * @param messageLimits the values of `max.message.bytes` to try, where 0 is the brokers' default
 */
export function settingChoices(
  role: TopicRole,
  messageLimits: readonly number[] = [0],
): TopicConfig[] {
  const tunings = [{ ...PREFERRED[role], ...SEGMENTS[role] }, PREFERRED[role], {}];
  return messageLimits.flatMap((bytes) =>
    tunings.map((tuning) => ({
      ...SETTINGS[role],
      ...tuning,
      ...(bytes > 0 && { "max.message.bytes": bytes }),
    })),
  );
}

export interface TopicUse {
  readonly topic: string;
  readonly role?: Exclude<TopicRole, "status">;
}

export interface TopicLimits {
  readonly recordBytesMax: number;
  readonly deleteRetentionMs: number;
  readonly isCompacted: boolean;
  /** Whether the cleanup policy deletes old records. */
  readonly hasRetention: boolean;
  /** Whether the settings are known to limit the age or the size of the topic. */
  readonly expiresRecords?: boolean;
  /** The age at which a record is deleted, if the timestamp that the program gives it decides that. */
  readonly retentionMs?: number | undefined;
  /** How far a timestamp may be before and after the clock of the broker. */
  readonly timestampMsMax: { readonly before: number; readonly after: number };
}

/**
 * Reads the limits of topics, and refuses unsafe settings. Without the permission DescribeConfigs it assumes
 * Kafka's defaults.
 */
export async function checkSettings(
  { kafka, deadline }: Preparation,
  uses: readonly TopicUse[],
): Promise<Map<string, TopicLimits>> {
  const names = [
    ...Object.keys(SETTINGS.repartition),
    "max.message.bytes",
    "delete.retention.ms",
    "segment.bytes",
    "message.timestamp.before.max.ms",
    "message.timestamp.after.max.ms",
  ];
  const resources = uses.map(({ topic }) => ({ type: "topic", name: topic }) as const);
  const outcomes = await kafka.admin.describeConfigsOf(resources, {
    ...callOptions(deadline),
    names,
    includeSynonyms: false,
  });
  return new Map(
    uses.map((use, at) => {
      const entries =
        outcomes[at]!.error instanceof AuthorizationError ? [] : valueOf(outcomes[at]!);
      const values = new Map(entries.map(({ name, value }) => [name, value]));
      refuseUnsafe(use, values);
      const batchBytesMax = Number(values.get("max.message.bytes") ?? DEFAULT_MESSAGE_BYTES_MAX);
      const segmentBytes = Number(values.get("segment.bytes") ?? Infinity);
      const timestampLimit = (side: string): number =>
        values.get("message.timestamp.type") === "LogAppendTime"
          ? Infinity
          : Number(values.get(`message.timestamp.${side}.max.ms`) ?? Infinity);
      const recordBytesMax =
        Math.min(batchBytesMax, segmentBytes, RECORD_BYTES_MAX) - BATCH_OVERHEAD_BYTES;
      const deletes = values.get("cleanup.policy")?.includes("delete") === true;
      const limitOf = (name: string): number => (deletes ? Number(values.get(name) ?? -1) : -1);
      const keepsTimes = values.get("message.timestamp.type") !== "LogAppendTime";
      return [
        use.topic,
        {
          recordBytesMax,
          deleteRetentionMs: Number(values.get("delete.retention.ms") ?? DAY_MS),
          hasRetention: values.get("cleanup.policy")?.includes("delete") !== false,
          expiresRecords: limitOf("retention.ms") >= 0 || limitOf("retention.bytes") >= 0,
          retentionMs:
            keepsTimes && limitOf("retention.ms") >= 0 ? limitOf("retention.ms") : undefined,
          isCompacted: values.get("cleanup.policy")?.includes("compact") === true,
          timestampMsMax: { before: timestampLimit("before"), after: timestampLimit("after") },
        },
      ];
    }),
  );
}

/** Returns `undefined` if the user lacks the permission DescribeConfigs. */
export async function cleanupPolicyOf(
  { kafka, deadline }: Preparation,
  topic: string,
): Promise<string | undefined> {
  const [outcome] = await kafka.admin.describeConfigsOf([{ type: "topic", name: topic }], {
    ...callOptions(deadline),
    names: ["cleanup.policy"],
    includeSynonyms: false,
  });
  if (outcome!.error instanceof AuthorizationError) return undefined;
  return valueOf(outcome!)[0]?.value ?? undefined;
}

function refuseUnsafe({ topic, role }: TopicUse, values: ReadonlyMap<string, string | null>): void {
  if (role === undefined) return;
  for (const [name, wanted] of Object.entries(SETTINGS[role])) {
    const found = values.get(name) ?? String(wanted);
    if (found === String(wanted)) continue;
    const message = `the topic "${topic}" has ${name}=${found}, with which it can lose or alter the program's records`;
    throw refusal("INTERNAL_TOPIC_UNUSABLE", message, `Set ${name}=${wanted} for the topic.`);
  }
}
