/** Reads the committed records with kcat, and decodes them without Moldau's code. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { kcat } from "../../interop/cache.ts";
import type { Driver, Key, Selection, Sum, TopicName } from "./topics.fixture.ts";

export interface Version {
  /** The topic, the partition and the offset. */
  readonly place: string;
  /** The value as a page must have it, or undefined for a tombstone. A `bigint` is a string that ends with n. */
  readonly json: string | undefined;
  readonly channel: string | undefined;
}

/** The committed versions of each key, oldest first. */
export type TopicHistory = ReadonlyMap<Key, readonly Version[]>;
export type History = Readonly<Record<TopicName | "orders", TopicHistory>>;

/** The magic byte and the id of the schema. */
const REGISTRY_PREFIX_BYTES = 5;

export async function readHistory(bootstrap: string): Promise<History> {
  const names = ["drivers", "accounts", "orders", "sales", "windows"] as const;
  const all = await Promise.all(names.map(async (name) => [name, await read(bootstrap, name)]));
  return Object.fromEntries(all) as History;
}

/** The value that a selection has of a key while this version is the newest. */
export function selected(
  selection: Selection,
  key: Key,
  version: Version | undefined,
): string | undefined {
  if (selection.key !== undefined && selection.key !== key) return undefined;
  if (selection.channel !== undefined && selection.channel !== version?.channel) return undefined;
  return version?.json;
}

export function lastRows(history: History, selection: Selection): Map<Key, string> {
  const rows = new Map<Key, string>();
  for (const [key, versions] of history[selection.topic]) {
    const json = selected(selection, key, versions.at(-1));
    if (json !== undefined) rows.set(key, json);
  }
  return rows;
}

async function read(bootstrap: string, topic: keyof History): Promise<TopicHistory> {
  const args = ["-C", "-b", bootstrap, "-t", topic, "-e", "-q", "-f", "%p %o %K %S\n%k%s"];
  args.push("-X", "isolation.level=read_committed", "-X", "fetch.wait.max.ms=20");
  const options = { encoding: "buffer", maxBuffer: 2 ** 28, timeout: 120_000 } as const;
  const { stdout } = await promisify(execFile)(kcat(), args, options);
  const history = new Map<Key, Version[]>();
  for (let at = 0; at < stdout.length;) {
    const keyAt = stdout.indexOf("\n", at) + 1;
    const numbers = stdout.toString("utf8", at, keyAt).split(" ").map(Number);
    const [partition, offset, keyBytes = 0, valueBytes = 0] = numbers;
    const keyText = stdout.toString("utf8", keyAt, keyAt + keyBytes);
    at = keyAt + keyBytes + Math.max(valueBytes, 0);
    const key = topic === "drivers" ? (JSON.parse(keyText) as Key) : keyText;
    const value = valueBytes < 0 ? undefined : decode(topic, stdout.subarray(keyAt + keyBytes, at));
    if (!history.has(key)) history.set(key, []);
    history.get(key)!.push({
      place: `${topic}-${partition}@${offset}`,
      json: value && JSON.stringify(value),
      channel: value?.city ?? value?.value?.region,
    });
  }
  return history;
}

type Value = Partial<Driver & { id: string; value: Sum }>;

function decode(topic: keyof History, bytes: Buffer): Value {
  if (topic !== "accounts") return JSON.parse(bytes.toString()) as Value;
  const [id, serial] = avroLongs(bytes.subarray(REGISTRY_PREFIX_BYTES));
  return { id: `${id}n`, serial: Number(serial) };
}

function avroLongs(bytes: Buffer): bigint[] {
  const longs = [];
  let [zigzag, shift] = [0n, 0n];
  for (const byte of bytes) {
    zigzag |= BigInt(byte & 0x7f) << shift;
    shift += 7n;
    if (byte >= 0x80) continue;
    longs.push((zigzag >> 1n) ^ -(zigzag & 1n));
    [zigzag, shift] = [0n, 0n];
  }
  return longs;
}
