import {
  DEAD_LETTER_FORMS,
  needsSmallerForm,
  omissionWarning,
  type DeadLetterForm,
} from "../../../common/records/dead-letter-forms.ts";
import { commandFor } from "../../../common/core/shell-word.ts";
import { backoffMs } from "../../../common/wire/backoff.ts";
import { describeConfigs } from "../calls/configs.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { clientError, isKafkaError, kafkaError, type KafkaError } from "../errors/errors.ts";
import { WRITE_LARGE_RECORDS } from "../options/topic-limits.ts";
import type { CloseOptions } from "../producer/engine/engine.ts";
import { Producer } from "../producer/producer.ts";
import type { RawRecord } from "../producer/records/producer-record.ts";
import { missingTopicRemedy, type TopicShape } from "../errors/create-command.ts";
import type { HeaderValue } from "../topics/headers.ts";
import { RecordDecodeError } from "../reading/topic-decoder.ts";
import { errorNameOf, messageWithCausesOf, textPropertyOf } from "../diagnostics/cause.ts";
import {
  LETTER_HEADERS,
  splitLetterHeaders,
  type LetterOrigin,
  type StoredLetter,
} from "../failures/letter-headers.ts";
import { grantRemedy, named } from "../errors/permissions.ts";

/** The longest text of an error in a header, so that it does not make the dead letter too large. */
const FACT_LENGTH_MAX = 2_000;
/** The same for the smallest form of a dead letter. The name of a topic still fits. */
const SHORT_FACT_LENGTH_MAX = 250;
/** Pauses between attempts to write a dead letter. */
const WRITE_BACKOFF = { firstMs: 1_000, maxMs: 30_000 };
/** How long a write may still take once its record is no longer wanted. After that the record may get a second letter. */
const WRITE_GRACE_MS = 3_000;
const WRITE_DENIALS: ReadonlySet<string> = new Set([
  "CLUSTER_AUTHORIZATION_FAILED",
  "TOPIC_AUTHORIZATION_FAILED",
]);

type Header = readonly [name: string, value: HeaderValue];

/** What a letter says about its record and its error. */
export type LetterFacts = {
  readonly [Name in keyof typeof LETTER_HEADERS]?: string | number | undefined;
};

/** The record that a letter stands for. */
export interface LetterSource extends StoredLetter {
  readonly topic: string;
  readonly offset: number;
  /** Differs from the record's own position if the record is a request in the dead letter topic. */
  readonly origin: LetterOrigin;
}

/** How {@link DeadLetterTopic.sendPatiently} writes. */
export interface PatientWrite {
  readonly signal: AbortSignal;
  /** Asked after each pause. */
  readonly isWanted?: () => boolean;
  readonly onWriting?: (isWriting: boolean) => void;
  readonly onRefused: (thrown: unknown) => void;
}

/** Whether the record is a request to run a letter again. */
export function isRerun({ topic, origin }: LetterSource): boolean {
  return origin.topic !== topic;
}

/** The facts of a record that a group has given up. */
export function failureFacts(group: string, attempts: number, thrown: unknown): LetterFacts {
  if (thrown instanceof RecordDecodeError) {
    const error = messageWithCausesOf(thrown.cause);
    return { group, attempts, part: thrown.part, error, errorName: errorNameOf(thrown) };
  }
  const facts = {
    group,
    attempts,
    error: messageWithCausesOf(thrown),
    errorName: errorNameOf(thrown),
  };
  return { ...facts, errorStack: textPropertyOf(thrown, "stack") };
}

/**
 * Sends records that cannot be decoded or processed to another topic, with the same key, value and headers. More headers describe
 * the origin and the error. Producers are created when they are first needed.
 */
export class DeadLetterTopic {
  readonly #cluster: Cluster;
  readonly #topic: string;
  readonly #producers = new Map<DeadLetterForm["compression"], Producer>();
  #isChecked = false;
  #isClosed = false;

  /** The topic that the option `onDecodeError` names, if it names one. */
  static forDecodeErrors(
    cluster: Cluster,
    onDecodeError: string | { readonly deadLetter: string },
  ): DeadLetterTopic | undefined {
    return typeof onDecodeError === "object"
      ? new DeadLetterTopic(cluster, onDecodeError.deadLetter)
      : undefined;
  }

  constructor(cluster: Cluster, topic: string) {
    this.#cluster = cluster;
    this.#topic = topic;
  }

  /** Throws `INVALID_ARGUMENT` if the topic is missing. */
  async checkExists(options: CallOptions, declared?: TopicShape): Promise<void> {
    const topic = this.#topic;
    await this.#cluster.topic(topic, options).catch((cause: unknown) => {
      if (!isKafkaError(cause) || cause.code !== "UNKNOWN_TOPIC_OR_PARTITION") throw cause;
      throw clientError("INVALID_ARGUMENT", `the dead letter topic ${topic} does not exist`, {
        cause,
        context: { topic },
        remedy:
          declared === undefined
            ? `Create it first: kafka.admin.ensure(topic("${topic}", { config: { "retention.ms": -1 } })).`
            : missingTopicRemedy(declared),
      });
    });
  }

  /** Throws `INVALID_ARGUMENT` if the topic would delete letters, unless the program has declared that very limit. */
  async checkKeepsLetters(options: CallOptions, declared?: TopicShape): Promise<void> {
    const topic = this.#topic;
    const [outcome] = await describeConfigs(
      this.#cluster,
      [{ type: "topic", name: topic }],
      options,
    );
    const settings = new Map(outcome?.value?.map(({ name, value }) => [name, value]));
    if (settings.size === 0) {
      this.#cluster.logger.warn("it is not known whether the dead letter topic keeps its letters", {
        topic,
        reason: outcome?.error?.message,
        remedy: this.#grant,
      });
    }
    const policy = settings.get("cleanup.policy") ?? "";
    const fixes = policy.includes("compact") ? [["cleanup.policy", "delete"]] : [];
    for (const name of policy === "" ? [] : ["retention.ms", "retention.bytes"]) {
      const limit = Number(settings.get(name) ?? -1);
      if (limit >= 0 && limit !== Number(declared?.config?.[name])) fixes.push([name, "-1"]);
    }
    if (fixes.length === 0) return;
    const found = fixes.map(([name]) => `${name}=${settings.get(name!)}`).join(" and ");
    const flags = fixes.map((fix) => `-c ${fix.join("=")}`);
    throw clientError(
      "INVALID_ARGUMENT",
      `the dead letter topic ${topic} has ${found}, so letters would be lost`,
      {
        context: { topic },
        remedy: `Run \`${commandFor("topic alter", topic, flags)}\`.`,
      },
    );
  }

  async send({ record, part, cause }: RecordDecodeError): Promise<void> {
    if (!this.#isChecked) await this.checkKeepsLetters({});
    this.#isChecked = true;
    await this.#send(record, { part, error: messageWithCausesOf(cause) }, undefined);
  }

  /** Retries until the letter is acknowledged, and then resolves with true. Resolves with false once it is no longer wanted. */
  async sendPatiently(
    record: LetterSource,
    facts: LetterFacts,
    write: PatientWrite,
  ): Promise<boolean> {
    const cluster = this.#cluster;
    const { signal } = write;
    const deadline = cluster.deadline({ timeoutMs: Infinity, signal });
    for (let failures = 1; !signal.aborted; failures++) {
      write.onWriting?.(true);
      try {
        const sending = this.#sendInOrder(record, facts);
        await deadline.within(sending).catch((thrown: unknown) => {
          if (!signal.aborted) throw thrown;
          return cluster.deadline({ timeoutMs: WRITE_GRACE_MS }).within(sending);
        });
        return true;
      } catch (thrown) {
        write.onRefused(thrown);
      } finally {
        write.onWriting?.(false);
      }
      await deadline.wait(backoffMs(cluster.platform.random, failures, WRITE_BACKOFF));
      if (write.isWanted?.() === false) break;
    }
    return false;
  }

  /** Writes the request to run a record again. Rejects if the record does not fit whole. */
  sendRequest(record: LetterSource, facts: LetterFacts): Promise<void> {
    return this.#sendInOrder(record, { ...facts, action: "rerun" });
  }

  /** Writes the marker that closes the earlier entries about a record. */
  sendMarker({ topic, partition, offset, origin }: LetterSource, group: string): Promise<void> {
    const empty = { topic, partition, offset, origin, keyBytes: null, valueBytes: null };
    return this.#sendInOrder({ ...empty, headers: [] }, { group, action: "discard" });
  }

  /** The record's partition chooses that of the entry, so that all entries about one record are in order. */
  async #sendInOrder(record: LetterSource, facts: LetterFacts): Promise<void> {
    const { partitions } = await this.#cluster.topic(this.#topic);
    await this.#send(record, facts, record.partition % partitions.length);
  }

  async #send(
    record: LetterSource,
    facts: LetterFacts,
    partition: number | undefined,
  ): Promise<void> {
    // The stack is the first thing to leave out.
    const withStack = facts.errorStack === undefined ? [] : DEAD_LETTER_FORMS.slice(0, 1);
    let refusal: unknown;
    for (const [index, { compression, omits }] of [...withStack, ...DEAD_LETTER_FORMS].entries()) {
      if (omits !== undefined && facts.action !== undefined) break;
      const kept = index < withStack.length ? facts : { ...facts, errorStack: undefined };
      const letter = { ...buildLetter(record, kept, omits), partition };
      refusal = await this.#write(compression, letter);
      if (refusal !== undefined) continue;
      if (omits === undefined) return;
      const { topic, offset } = record;
      const fields = { topic, partition: record.partition, offset, deadLetter: this.#topic };
      return this.#cluster.logger.warn(omissionWarning(omits), fields);
    }
    throw refusal;
  }

  async close(options?: CloseOptions): Promise<void> {
    this.#isClosed = true;
    await Promise.all(Array.from(this.#producers.values(), (producer) => producer.close(options)));
  }

  /** Returns the error if the letter is too large, and throws other errors. */
  async #write(
    compression: DeadLetterForm["compression"],
    letter: RawRecord,
  ): Promise<KafkaError | undefined> {
    if (this.#isClosed) throw clientError("CLOSED", "the consumer is closed");
    const producer =
      this.#producers.get(compression) ??
      new Producer(this.#cluster, { ...WRITE_LARGE_RECORDS, compression });
    this.#producers.set(compression, producer);
    try {
      await producer.send(this.#topic, letter);
      return undefined;
    } catch (thrown) {
      if (isKafkaError(thrown) && needsSmallerForm(thrown.code)) return thrown;
      // A producer that was refused its id stays unusable, even after the user is allowed to write.
      if (this.#producers.get(compression) === producer) this.#producers.delete(compression);
      void producer.close().catch(() => undefined);
      throw this.#explain(thrown);
    }
  }

  /** A user who may write no topic at all gets no producer id, and that refusal names only the cluster. */
  #explain(thrown: unknown): unknown {
    if (!isKafkaError(thrown) || !WRITE_DENIALS.has(thrown.code)) return thrown;
    const topic = this.#topic;
    return kafkaError(`the permission Write on the dead letter topic ${topic} is missing`, {
      code: thrown.code,
      cause: thrown,
      context: { topic },
      remedy: this.#grant,
    });
  }

  get #grant(): string {
    return grantRemedy([["write,describe-configs", named("topic", this.#topic)]]);
  }
}

function buildLetter(
  record: LetterSource,
  facts: LetterFacts,
  omits: DeadLetterForm["omits"],
): RawRecord {
  const { topic, partition, offset, timestamp } = record.origin;
  const all = { topic, partition, offset, timestamp, ...facts };
  if (omits === "content")
    return {
      key: null,
      value: null,
      headers: factHeaders({ ...all, truncated: "true" }, SHORT_FACT_LENGTH_MAX),
    };
  // Otherwise the letter would grow with each rerun.
  const own = isRerun(record) ? splitLetterHeaders(record.headers).own : record.headers;
  const headers = [
    ...Array.from(own, ({ key, value }): Header => [key, value]),
    ...factHeaders(omits === "origin" ? { topic } : all, FACT_LENGTH_MAX),
  ];
  return { key: record.keyBytes, value: record.valueBytes, headers };
}

function factHeaders(facts: LetterFacts, lengthMax: number): Header[] {
  const byName: Readonly<Record<string, string | number | undefined>> = facts;
  return Object.entries(LETTER_HEADERS).flatMap(([name, header]): Header[] => {
    const fact = byName[name];
    return fact === undefined ? [] : [[header, `${fact}`.slice(0, lengthMax).toWellFormed()]];
  });
}
