// Checks of the arguments of the admin's methods. `what` names the argument in the error's message.

import { KafkaJSNonRetriableError } from "../errors/errors.ts";
import type { Admin } from "./types.ts";

/** The first argument of a method. */
export type OptionsOf<Method extends Exclude<keyof Admin, "events">> = Parameters<Admin[Method]>[0];

/** How long a broker may work on a change if the program gives no `timeout`. */
const BROKER_TIMEOUT_MS = 5000;

/** The error for an argument that breaks a rule. */
export function invalid(what: string, rule: string, value: unknown): KafkaJSNonRetriableError {
  return new KafkaJSNonRetriableError(`${what} must be ${rule}, but is ${describe(value)}`);
}

function describe(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (Array.isArray(value)) return value.length === 0 ? "empty" : "an array";
  return typeof value === "object" && value !== null ? "an object" : String(value);
}

export function checkArray(value: unknown, what: string): void {
  if (!Array.isArray(value)) throw invalid(what, "an array", value);
}

/** Requires an array of objects. */
export function checkEntries(value: unknown, what: string): void {
  if (!Array.isArray(value)) throw invalid(what, "an array", value);
  for (const entry of value) {
    if (typeof entry === "object" && entry !== null) continue;
    throw invalid(`Each entry of ${what}`, "an object", entry);
  }
}

/** Requires an array of at least one object. */
export function checkSomeEntries(value: readonly unknown[], what: string): void {
  checkEntries(value, what);
  if (value.length === 0) throw invalid(what, "an array with at least one entry", value);
}

export function checkString(value: unknown, what: string): void {
  if (typeof value !== "string") throw invalid(what, "a string", value);
}

/** Requires a string that is not empty. */
export function checkName(value: unknown, what: string): void {
  if (typeof value !== "string" || value === "") throw invalid(what, "a non-empty string", value);
}

/** Requires an array of objects that each name another topic. */
export function checkTopicEntries(entries: readonly { topic: string }[], what: string): void {
  checkEntries(entries, what);
  const seen = new Set<string>();
  for (const { topic } of entries) {
    checkString(topic, "The name of each topic");
    if (seen.has(topic)) throw new KafkaJSNonRetriableError(`The topic ${topic} is listed twice`);
    seen.add(topic);
  }
}

/** Requires an array of settings whose names and values are strings. */
export function checkConfigEntries(
  entries: readonly { name: string; value: string }[],
  owner: string,
): void {
  checkEntries(entries, `configEntries of ${owner}`);
  for (const { name, value } of entries) {
    checkString(name, `The name of each setting of ${owner}`);
    checkString(value, `The value of ${name} of ${owner}`);
  }
}

/** Requires a partition number or a broker id. */
export function checkIndex(value: unknown, what: string): void {
  if (typeof value === "number" && Number.isInteger(value) && value >= 0) return;
  throw invalid(what, "a whole number that is not negative", value);
}

/**
 * Reads an integer that is given as a number, a bigint or decimal digits, as kafkajs accepts them. Anything else is
 * refused: `Number` would turn `null` and an empty string into offset 0.
 */
export function integerOf(value: unknown, what: string): number {
  const digits = String(value);
  const integer = /^\s*-?\d+\s*$/.test(digits) ? Number(digits) : NaN;
  if (!Number.isSafeInteger(integer)) throw invalid(what, "a whole number below 2^53", value);
  return integer;
}

/** The `timeout` of a request, in milliseconds. */
export function timeoutOf(timeout: number | undefined, defaultMs = BROKER_TIMEOUT_MS): number {
  return integerOf(Math.trunc(timeout ?? defaultMs), "timeout");
}
