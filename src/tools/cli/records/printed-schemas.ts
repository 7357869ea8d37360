import { isUtf8 } from "node:buffer";
import { isRegistryOutage } from "../../../common/schemas/registry-client.ts";
import type { SchemaProblem } from "../../../common/schemas/schema-problem.ts";
import type { SchemaSerde } from "../../../common/schemas/schema-serde.ts";
import { subjectName } from "../../../common/schemas/subject-names.ts";
import { SchemaLabels } from "../../console/schemas/schema-labels.ts";
import type { SchemaLabel } from "../../console/shared/schema-api.ts";
import {
  longKeyNote,
  schemaHeaderIn,
  type Part,
  type RecordDecoder,
} from "../../selection/record-decoder.ts";
import { escapeMessage } from "../terminal/control-characters.ts";
import type { Terminal } from "../terminal/terminal.ts";
import type { PrintableRecord } from "./printable.ts";
import { throwUndecodable } from "./record-choice.ts";
import type { Decoded, Decoder } from "./types.ts";

const PARTS = ["key", "value"] as const;

/** `longKeyOf` is the topic of a key that may be a `long`. Its warning waits until it is printed, because `--decode` may replace it. */
type Outcome = (Decoded & { readonly longKeyOf?: string }) | { readonly thrown: unknown };

/**
 * Gives printers what a `RecordDecoder` reads, with the labels of the schemas and the warnings. Printers cannot wait for the
 * registry, so `prepare` reads records beforehand, and the decoders find the outcome by the bytes. Bytes without one are plain text.
 */
export class PrintedSchemas {
  readonly #terminal: Terminal;
  readonly #records: RecordDecoder;
  readonly #labels: SchemaLabels;
  readonly #outcomes = new WeakMap<Buffer, Outcome>();
  readonly #warnedTopics = new Set<string>();
  /** The outcome for all binary bytes that name no schema. A new error for each would cost more than printing them. */
  #unnamed: Outcome | Promise<Outcome> | undefined;
  #hasWarned = false;

  constructor(terminal: Terminal, { client }: SchemaSerde, records: RecordDecoder) {
    this.#terminal = terminal;
    this.#records = records;
    this.#labels = new SchemaLabels(client, terminal.platform.clock);
  }

  /** For output that has the bytes and the reason if decoding fails. It warns once if the registry is the reason. */
  readonly decoder = this.#decoderWith(({ message }) => {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#warn(`records are shown as bytes, because ${escapeMessage(message)}`);
  });

  /** For output that has only the text. */
  readonly strictDecoder = this.#decoderWith(throwUndecodable);

  /** All lookups of these records begin together, so that they share one timeout if the registry is unavailable. */
  readonly prepare = async (records: readonly PrintableRecord[]): Promise<void> => {
    const waiting: Promise<unknown>[] = [];
    for (const record of records) {
      for (const part of PARTS) {
        const bytes = record[part];
        const outcome = bytes && this.#outcomeOf(record, part, bytes);
        if (!outcome) continue;
        if (!(outcome instanceof Promise)) this.#outcomes.set(bytes, outcome);
        else waiting.push(outcome.then((found) => this.#outcomes.set(bytes, found)));
      }
    }
    await Promise.all(waiting);
  };

  #outcomeOf(
    record: PrintableRecord,
    part: Part,
    bytes: Buffer,
  ): Outcome | Promise<Outcome> | undefined {
    if (this.#records.namesSchema(record, part)) return this.#read(record, part, bytes);
    // Other records of the topic, and keys, may be plain text.
    if (isUtf8(bytes)) return undefined;
    if (schemaHeaderIn(record, part)) return this.#read(record, part, bytes);
    return (this.#unnamed ??= this.#read(record, part, bytes));
  }

  #read(record: PrintableRecord, part: Part, bytes: Buffer): Outcome | Promise<Outcome> {
    try {
      const outcome = whenKnown(this.#records.read(record, part), (json) => {
        const { topic } = record;
        const header = schemaHeaderIn(record, part);
        const format = this.#records.schemaOf(record, part)?.schemaType ?? "";
        const text = typeof json === "string" ? json : JSON.stringify(json);
        return whenKnown(this.#labels.of({ topic, part, bytes, header, format }), (schema) =>
          part === "key" && bytes.length === 8 && !header && !isOfKeys(schema, topic)
            ? { text, json, schema, longKeyOf: topic }
            : { text, json, schema },
        );
      });
      return outcome instanceof Promise
        ? outcome.catch((thrown: unknown) => ({ thrown }))
        : outcome;
    } catch (thrown) {
      return { thrown };
    }
  }

  #decoderWith(withoutRegistry: (problem: SchemaProblem) => void): Decoder {
    const decode = (bytes: Buffer): Decoded => {
      const outcome = this.#outcomes.get(bytes);
      if (outcome === undefined) {
        const text = bytes.toString("utf8");
        return { text, json: text };
      }
      if ("thrown" in outcome) {
        if (isRegistryOutage(outcome.thrown)) withoutRegistry(outcome.thrown);
        throw outcome.thrown;
      }
      const topic = outcome.longKeyOf;
      if (topic !== undefined && !this.#warnedTopics.has(topic)) {
        this.#warnedTopics.add(topic);
        this.#warn(longKeyNote(topic));
      }
      return outcome;
    };
    return Object.assign(decode, { isText: (bytes: Buffer) => !this.#outcomes.has(bytes) });
  }

  #warn(text: string): void {
    this.#terminal.stderr.write(`warning: ${text}\n`);
  }
}

/** Whether a schema is registered for the keys of the topic. One without a known subject may be. */
function isOfKeys({ subject }: SchemaLabel, topic: string): boolean {
  return subject === undefined || subject === subjectName("topic", { topic, part: "key" });
}

/** Calls `use` at once unless the value is a promise. */
function whenKnown<T, U>(value: T | Promise<T>, use: (known: T) => U | Promise<U>): U | Promise<U> {
  return value instanceof Promise ? value.then(use) : use(value);
}
