/** Finds the changes of a topic's settings after which brokers can delete, lose or refuse records that they keep today. */
import type { ConfigEntry } from "../../../libraries/client/calls/config-values.ts";
import type { ConfigChange } from "../../../libraries/client/calls/configs.ts";
import { isSameValue } from "../../../libraries/client/calls/ensure.ts";
import { bytesText } from "../../../common/core/quantity-text.ts";

/** The value of a setting; `undefined` if the broker does not tell. */
export type ValueOf = (name: string) => string | undefined;

const DELETES = "records can be deleted at once";
const UNFLUSHED = "a power failure can lose more acknowledged records";

/** The limits of a topic whose lowering loses no records, but locks producers out. */
export const WRITE_LIMITS: ReadonlyMap<string, string> = new Map([
  ["max.message.bytes", "producers that send larger batches are refused"],
  ["message.timestamp.before.max.ms", "producers that send older timestamps are refused"],
  ["message.timestamp.after.max.ms", "producers whose clocks are further ahead are refused"],
]);

/** The limits whose lowering is a risk, with the consequence. For `flush.*`, raising them is. */
const LIMITS: ReadonlyMap<string, string> = new Map([
  ...WRITE_LIMITS,
  ["retention.ms", DELETES],
  ["retention.bytes", DELETES],
  ["local.retention.ms", "records can be deleted from the brokers' disks at once"],
  ["local.retention.bytes", "records can be deleted from the brokers' disks at once"],
  ["delete.retention.ms", "slow consumers can miss the deletion of a key"],
  ["min.compaction.lag.ms", "older values of a key can be deleted sooner"],
  ["max.compaction.lag.ms", "older values of a key can be deleted sooner"],
  ["min.insync.replicas", "the failure of fewer brokers can lose acknowledged records"],
  ["flush.ms", UNFLUSHED],
  ["flush.messages", UNFLUSHED],
]);

/** The switches with their dangerous value and its consequence. */
const SWITCHES: ReadonlyMap<string, readonly [value: string, consequence: string]> = new Map([
  ["remote.storage.enable", ["false", "the records in the bucket are deleted"]],
  [
    "remote.log.delete.on.disable",
    ["true", "turning tiering off deletes the records in the bucket"],
  ],
  ["remote.log.copy.disable", ["true", "new records are no longer copied to the bucket"]],
  ["unclean.leader.election.enable", ["true", "an election can lose committed records"]],
]);

/** A local limit with this value is the same as the topic's whole limit. */
const AS_WHOLE_LIMIT = -2;

/**
 * The value that a setting has once the topic's own value is removed. It is `undefined` if the broker does not list it, as
 * for a default that comes from `log.retention.hours`.
 */
export function inheritedValue(entry: ConfigEntry | undefined): string | undefined {
  const synonym = entry?.synonyms.find(({ source }) => source !== "topic");
  if (synonym === undefined || /\.(?:minutes|hours)$/.test(synonym.name)) return undefined;
  return synonym.value ?? undefined;
}

export const RISKY_SETTINGS: readonly string[] = [
  "cleanup.policy",
  ...LIMITS.keys(),
  ...SWITCHES.keys(),
];

export interface SettingRisk {
  /** The name that the setting has for topics. */
  readonly setting: string;
  readonly topics: readonly string[];
  /** The new default of the brokers, if that is what changes and its value is known. */
  readonly inherited?: string | undefined;
  readonly message: string;
}

/** The value after a change, which can add to a list or subtract from it. `null` removes the value. */
export function newValue(
  { value, operation = "set" }: ConfigChange,
  before: string | null | undefined,
): string | null {
  if (value === null) return null;
  if (operation === "set") return String(value);
  const split = (text: string): string[] => text.split(",").filter((item) => item !== "");
  const [items, given] = [split(before ?? ""), split(String(value))];
  return operation === "append"
    ? [...items, ...given.filter((item) => !items.includes(item))].join(",")
    : items.filter((item) => !given.includes(item)).join(",");
}

/** The settings of a topic before and after a change, also inherited ones. */
export function valuesOfTopic(
  present: ReadonlyMap<string, ConfigEntry>,
  changed: ReadonlyMap<string, string | null>,
): Record<"before" | "after", ValueOf> {
  const before: ValueOf = (name) => present.get(name)?.value ?? undefined;
  const after: ValueOf = (name) => {
    const [entry, value] = [present.get(name), changed.get(name)];
    return value === null && entry?.source === "topic"
      ? inheritedValue(entry)
      : (value ?? before(name));
  };
  return { before, after };
}

/** The dangerous ones of the `changed` settings. */
export function topicRisks(
  topic: string,
  present: ReadonlyMap<string, ConfigEntry>,
  changed: ReadonlyMap<string, string | null>,
): SettingRisk[] {
  const { before, after } = valuesOfTopic(present, changed);
  return [...changed.keys()].flatMap((setting) => {
    const risk = valueRisk(setting, before, after);
    return risk === undefined
      ? []
      : { setting, topics: [topic], message: `${setting} of the topic ${topic} ${risk}.` };
  });
}

export function morePartitionsRisk(topic: string): string {
  return `With more partitions in the topic ${topic}, keys move, so a key's new records can be read before its old ones. Partitions cannot be removed.`;
}

/** The end of a sentence that begins with the setting; `undefined` if its change is harmless. */
export function valueRisk(name: string, before: ValueOf, after: ValueOf): string | undefined {
  const [from, to] = [before(name), after(name)];
  if (from !== undefined && to !== undefined && isSameValue({ type: "list", value: from }, to))
    return undefined;
  if (!LIMITS.has(name)) return choiceRisk(name, before, after);
  // The broker refuses a limit that is no number.
  return to !== undefined && Number.isNaN(Number(to)) ? undefined : limitRisk(name, before, after);
}

function limitRisk(name: string, before: ValueOf, after: ValueOf): string | undefined {
  const [from, to] = [limitOf(name, before), limitOf(name, after)];
  const isFlush = name.startsWith("flush.");
  if (isFlush ? to <= from || from === Infinity : to >= from || to === Infinity) return undefined;
  const verb = Number.isNaN(from) ? "goes" : `is ${isFlush ? "raised" : "lowered"}`;
  const isRoundedAway = limitText(name, from) === limitText(name, to);
  const format = (limit: number): string =>
    isRoundedAway ? String(limit) : limitText(name, limit);
  const change = Number.isNaN(to)
    ? `goes from ${limitText(name, from)} to the broker's default, which may be ${isFlush ? "higher" : "lower"}`
    : `${verb} from ${format(from)} to ${format(to)}`;
  return `${change}, so ${LIMITS.get(name)}`;
}

/** Infinity for no limit, and NaN for an unknown one. */
function limitOf(name: string, valueOf: ValueOf): number {
  const limit = Number(valueOf(name) ?? NaN);
  if (name.startsWith("local.") && limit === AS_WHOLE_LIMIT) {
    return limitOf(name.slice("local.".length), valueOf);
  }
  return limit < 0 || limit >= 2 ** 63 ? Infinity : limit;
}

const TIME_UNITS = [
  ["day", 86_400_000],
  ["hour", 3_600_000],
  ["minute", 60_000],
  ["second", 1000],
] as const;

/** Names the unit, so that a value in seconds instead of milliseconds is noticed. */
function limitText(name: string, limit: number): string {
  if (!Number.isFinite(limit)) return Number.isNaN(limit) ? "an unknown value" : "unlimited";
  if (name.endsWith(".bytes")) return bytesText(limit);
  if (!name.endsWith(".ms")) return String(limit);
  const [unit, unitMs] = TIME_UNITS.find(([, ms]) => limit >= ms) ?? ["millisecond", 1];
  const count = Number((limit / unitMs).toFixed(2));
  return `${count} ${unit}${count === 1 ? "" : "s"}`;
}

function choiceRisk(name: string, before: ValueOf, after: ValueOf): string | undefined {
  const value = after(name);
  if (name === "cleanup.policy") {
    const policy = value === undefined ? "the broker's default" : `"${value}"`;
    const needsKeys =
      value?.includes("compact") === true && before(name)?.includes("compact") !== true;
    const refusal = needsKeys ? ", and new records without a key are refused" : "";
    return `changes from "${before(name) ?? ""}" to ${policy}, so other records can be deleted${refusal}`;
  }
  const [dangerous, consequence] = SWITCHES.get(name) ?? [];
  if (dangerous === undefined || before(name)?.toLowerCase() === dangerous) return undefined;
  // Of these switches, only the one for elections has a default on the broker.
  const next = value?.trim().toLowerCase() ?? (name.startsWith("remote.") ? "false" : undefined);
  if (next === undefined)
    return `gets the broker's default; if that is ${dangerous}, ${consequence}`;
  return next === dangerous ? `becomes ${dangerous}, so ${consequence}` : undefined;
}
