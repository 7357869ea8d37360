/** Reads settings, whose times and sizes may have a unit. */
import { parseBytes } from "../../../common/core/byte-units.ts";
import { parseDuration } from "../../../common/core/duration.ts";
import { BadRequest, listOf, object, text } from "./checks.ts";

export interface SettingEdit {
  readonly name: string;
  /** `null` resets the setting. */
  readonly value: string | null;
  readonly operation?: "set" | "append" | "subtract";
}

/** The last word of a setting's name is its unit, if it is a time. */
const UNIT_MS = new Map([
  ["ms", 1],
  ["seconds", 1000],
  ["minutes", 60_000],
  ["hours", 3_600_000],
]);

/** What a time or a size may look like. Other settings have no example. */
export function exampleOf(name: string): string | undefined {
  if (UNIT_MS.has(unitOf(name))) return "7 days, 12h or 1h30m";
  return unitOf(name) === "bytes" ? "10 MiB or 1.5GB" : undefined;
}

/**
 * The value that Kafka takes for what a user typed: `3 days` in `retention.ms` is `259200000`, and `10 MiB` in
 * `segment.bytes` is `10485760`. Everything else stays as it is, and the broker checks it.
 */
export function settingValue(name: string, typed: string): string {
  const given = typed.trim();
  // A number without a unit is in the unit of the setting.
  if (exampleOf(name) === undefined || /^[-+]?[\d.]*$/.test(given)) return typed;
  const refusal = (reason: string, remedy: string): BadRequest =>
    new BadRequest(`"${given}" ${reason} for ${name}`, remedy);
  if (/\d[\s,]+\d/.test(given))
    throw refusal("is ambiguous", "Write a fraction with a point, and thousands without a mark.");
  const unitMs = UNIT_MS.get(unitOf(name));
  const amount = unitMs === undefined ? parseBytes(given) : parseDuration(given);
  if (amount === undefined) return typed;
  const value = Math.round(amount) / (unitMs ?? 1);
  if (Number.isSafeInteger(value)) return String(value);
  throw refusal("is not possible", `Write a whole number of ${unitOf(name)}.`);
}

/** Checks the settings of a new resource: an object, or a list of `name=value`. */
export function settings(value: unknown, what: string): Readonly<Record<string, string>> {
  return Object.fromEntries(
    changesIn(value, what).map(({ name, value: given, operation = "set" }) => {
      if (operation !== "set") throw new BadRequest(`${what} takes name=value`);
      return [name, text(given, `The value of ${name}`)];
    }),
  );
}

/** Checks an object in which `null` resets a setting, or a list of `name=value`, `name+=value` and `name-=value`. */
export function settingChanges(value: unknown, what: string): readonly SettingEdit[] {
  const changes = changesIn(value, what);
  if (changes.length === 0) throw new BadRequest(`${what} is empty.`);
  return changes;
}

function changesIn(value: unknown, what: string): readonly SettingEdit[] {
  if (Array.isArray(value)) return listOf(assignment)(value, what);
  return Object.entries(object(value, what)).map(([name, given]) => ({
    name,
    value: given === null ? null : settingValue(name, text(given, `The value of ${name}`)),
  }));
}

function assignment(value: unknown, what: string): SettingEdit {
  const given = text(value, what);
  const [, name, sign, typed = ""] = /^([^=+\s]+?)([+-]?)=([^]*)$/.exec(given) ?? [];
  if (name === undefined)
    throw new BadRequest(`"${given}" is not an assignment`, "Write name=value.");
  const operation = sign === "+" ? "append" : sign === "-" ? "subtract" : "set";
  return { name, value: settingValue(name, typed), operation };
}

function unitOf(name: string): string {
  return name.slice(name.lastIndexOf(".") + 1);
}
