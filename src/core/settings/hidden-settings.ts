/**
 * Finds the dynamic settings in a cluster's metadata that hide other values in a node's own settings (KIP-226). The node's log
 * and the health check share these rules, which need only what DescribeConfigs says.
 */
import { shellWord } from "../shell-word.ts";

const MIN_INSYNC_REPLICAS = "min.insync.replicas";
const SHOWN_LENGTH_MAX = 200;
const UNITS_MS: Readonly<Record<string, number>> = { minutes: 60_000, hours: 3_600_000 };
const LISTENER_PREFIX = /^listener\.name\.[^.]+\./;
/** DescribeConfigs lists these as synonyms of other settings, but they apply beside them. */
const INDEPENDENT: ReadonlySet<string> = new Set([
  "log.flush.scheduler.interval.ms",
  "max.connections",
  "max.connection.creation.rate",
]);

/** A value from the source `broker`, `brokerDefault`, `static` or `default`. It is `null` if it is secret. */
export interface SourcedValue {
  readonly name: string;
  readonly value: string | null;
  readonly source: string;
}

/** A broker's setting with its sources, in the order of their precedence. */
export interface SourcedSetting {
  readonly name: string;
  readonly type: string;
  readonly synonyms: readonly SourcedValue[];
}

export interface HiddenSetting {
  readonly name: string;
  /** The value in the node's own settings, perhaps under another name. */
  readonly own: SourcedValue;
  /** The stored values that differ from it. The first one applies. */
  readonly stored: readonly [SourcedValue, ...SourcedValue[]];
  /** What the stored value puts at risk, as a clause, if it is less safe than the hidden one. */
  readonly risk: string | undefined;
}

type Risk = readonly [isLessSafe: (stored: string, own: string) => boolean, consequence: string];

const limitOf = (meaning: string): number => (Number(meaning) < 0 ? Infinity : Number(meaning));
const isLower = (stored: string, own: string): boolean => limitOf(stored) < limitOf(own);
const isHigher = (stored: string, own: string): boolean => isLower(own, stored);
const addsItem = (stored: string, own: string): boolean =>
  stored.split(",").some((item) => item !== "" && !own.split(",").includes(item));

const DELETES_EARLIER: Risk = [isLower, "records are deleted earlier"];
const FLUSHES_LATER: Risk = [isHigher, "a power loss can lose more records"];
const RISKS: ReadonlyMap<string, Risk> = new Map([
  [MIN_INSYNC_REPLICAS, [isLower, "records are acknowledged with fewer copies"]],
  [
    "unclean.leader.election.enable",
    [(stored) => stored === "true", "an election can lose acknowledged records"],
  ],
  ["log.retention.ms", DELETES_EARLIER],
  ["log.retention.bytes", DELETES_EARLIER],
  ["log.cleanup.policy", [addsItem, "records are deleted that would be kept"]],
  ["log.flush.interval.messages", FLUSHES_LATER],
  ["log.flush.interval.ms", FLUSHES_LATER],
  [
    "transaction.partition.verification.enable",
    [(stored) => stored === "false", "transactions can hang"],
  ],
  ["ssl.client.auth", [(_stored, own) => own === "required", "clients need no certificate"]],
]);

/** A secret counts as hidden, because its values cannot be compared. */
export function hiddenSettingsIn(settings: readonly SourcedSetting[]): HiddenSetting[] {
  return settings.flatMap(({ name, type, synonyms }) => {
    const sources = synonyms.filter((one) => one.name === name || !INDEPENDENT.has(one.name));
    const own = sources.find(({ source }) => source === "static");
    if (own === undefined) return [];
    const wanted = meaningOf(own, type);
    const stored = sources
      .slice(0, sources.indexOf(own))
      .filter((one) => wanted === undefined || meaningOf(one, type) !== wanted);
    const [first, ...rest] = stored;
    if (first === undefined || first !== sources[0] || first.name !== name) return [];
    const actual = meaningOf(first, type);
    const [isLessSafe, consequence] = RISKS.get(name.replace(LISTENER_PREFIX, "")) ?? [];
    const isRisky = actual !== undefined && wanted !== undefined && isLessSafe?.(actual, wanted);
    return [{ name, own, stored: [first, ...rest], risk: isRisky ? consequence : undefined }];
  });
}

/** Equal for values with the same effect. It is `undefined` for a secret, and for a reference to a config provider. */
function meaningOf({ name, value }: SourcedValue, type: string): string | undefined {
  if (value === null || isReference(value)) return undefined;
  const text = value.trim();
  switch (type) {
    case "short":
    case "int":
    case "long":
    case "double": {
      const number = Number(text) * (UNITS_MS[name.slice(name.lastIndexOf(".") + 1)] ?? 1);
      return String(name.startsWith("log.retention.") ? Math.max(-1, number) : number);
    }
    case "list":
      return [...new Set(text.split(/\s*,\s*/))].sort().join();
    default:
      return type === "boolean" || name.endsWith("ssl.client.auth") ? text.toLowerCase() : text;
  }
}

function isReference(value: string): boolean {
  return /\$\{[^${}]*\}/.test(value);
}

/** Says which value hides which, as a sentence without its full stop. `nodes` is a text such as `node 1`. */
export function hiddenText({ own, stored: [stored], risk }: HiddenSetting, nodes: string): string {
  const isSecret = [own, stored].some(({ value }) => value === null || isReference(value));
  const shown = ({ name, value }: SourcedValue): string => {
    if (isSecret || value === null) return name;
    const cut = value.length > SHOWN_LENGTH_MAX ? `${value.slice(0, SHOWN_LENGTH_MAX)}…` : value;
    return `${name}=${cut.trim().replaceAll(/\p{Cc}/gu, "?")}`;
  };
  const scope = stored.source === "broker" ? nodes : "all brokers";
  const consequence = risk === undefined ? "" : `, so ${risk}`;
  return `The cluster has stored ${shown(stored)} for ${scope}, which hides ${shown(own)} in the settings of ${nodes}${consequence}`;
}

/** Ends with the command that lets the hidden value take effect. */
export function hiddenRemedy({ own, stored }: HiddenSetting, nodeId: number): string {
  const commands = stored.map(({ name, source }) => {
    if (source === "broker") return `moldau config unset broker ${nodeId} ${shellWord(name)}`;
    // With eligible leader replicas, the value for all brokers cannot be removed.
    return name === MIN_INSYNC_REPLICAS
      ? `moldau config set broker default ${shellWord(`${name}=${own.value?.trim()}`)}`
      : `moldau config unset broker default ${shellWord(name)}`;
  });
  return `If the stored value is intended, change or remove ${own.name} in the node's settings. Otherwise run: ${commands.join(" && ")}`;
}
