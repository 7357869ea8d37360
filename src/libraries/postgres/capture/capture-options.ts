import { kind, type Named, type TypeOf } from "../../client/options/kind.ts";
import { flag, isObject, listOf, wrongType } from "../../client/options/kinds.ts";
import { declareOptions } from "../../client/options/options.ts";
import { invalidOption } from "../../client/producer/records/producer-error.ts";
import { isTypedTopic } from "../../client/topics/topic.ts";
import { textThat } from "../outbox-options.ts";
import type { AnyTable } from "./table.ts";

/** The note has room for the states of this many tables. */
export const TABLES_MAX = 100;

const DATABASE_WORDS = "a URL or a client configuration of pg";

export const captureOptions = declareOptions({
  /** Names the slot and the publication `moldau_NAME`, and the group, the empty topic and the transactional id `NAME.capture`. */
  name: textThat("a name of up to 56 lower-case letters, digits and underscores", (value) =>
    /^[a-z0-9_]{1,56}$/.test(value),
  ).required(),
  /** A URL or a client configuration of `pg`, for the primary server and not for a pooler. It must not be `undefined`. */
  database: kind<string | object | undefined>(DATABASE_WORDS, (value, path) => {
    if (isObject(value) && !("query" in value)) return undefined;
    if (typeof value === "string" && value !== "") return undefined;
    return {
      message: `${path} is not ${DATABASE_WORDS}`,
      remedy: "Pass the URL of the database. A capture opens connections of its own.",
    };
  }).required(),
  /** Up to 100 results of `table()`. */
  tables: listOf(
    kind<AnyTable>("what `table()` gives", (value, path) =>
      isTypedTopic(value) && "table" in value
        ? undefined
        : wrongType(path, value, "what `table()` gives"),
    ),
  ).required(),
  /** Accepts a server without `max_slot_wal_keep_size`. Set it only if the provider removes stalled slots itself. Default false. */
  unlimitedWal: flag().or(false),
});

/** The options of {@link capture}. */
export interface CaptureOptions extends TypeOf<typeof captureOptions>, Named {}

export type CaptureSettings = ReturnType<typeof captureOptions.read> & {
  /** The name of the slot and of the publication, which needs no quotes in SQL. */
  readonly slot: string;
  /** The name of the group, the empty topic and the transactional id. */
  readonly group: string;
};

export function captureSettingsOf(options: CaptureOptions): CaptureSettings {
  const settings = captureOptions.read(options);
  const { name, tables } = settings;
  if (tables.length === 0 || tables.length > TABLES_MAX)
    throw invalidOption(
      `a capture has 1 to ${TABLES_MAX} tables, and not ${tables.length}`,
      "Change the list. For more tables, start another capture with another name.",
    );
  const group = `${name}.capture`;
  const topics = [group, ...tables.map((table) => table.name)];
  const repeated = topics.find((topic, at) => topics.indexOf(topic) < at);
  if (repeated !== undefined)
    throw invalidOption(`the topic ${repeated} is used twice`, "Give each table its own topic.");
  return { ...settings, slot: `moldau_${name}`, group };
}
