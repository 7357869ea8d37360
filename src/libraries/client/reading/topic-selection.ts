import type { ClientPlatform } from "../cluster/cluster-options.ts";
import { clientError, type KafkaError } from "../errors/errors.ts";
import type { Subscription } from "../group/membership.ts";
import { missingTopicRemedy } from "../errors/create-command.ts";
import { checkTopicName, type AnyTopic, type Topic } from "../topics/topic.ts";
import type { ConsumerRecord } from "./consumer-record.ts";
import { TopicDecoder } from "./topic-decoder.ts";

/** A declared topic, or the name of a topic, whose keys and values are bytes. */
export type TopicLike = AnyTopic | string;

/** The topics to read: one, several, or all whose name matches a pattern. */
export type TopicsToRead = TopicLike | readonly TopicLike[] | RegExp;

/** The type of a topic's records; for several topics a union over `topic`. */
export type RecordOf<T> = T extends readonly (infer Each)[]
  ? RecordOf<Each>
  : T extends Topic<infer _KIn, infer KOut, infer _VIn, infer VOut, infer H, infer N>
    ? ConsumerRecord<KOut | null, VOut, H, N>
    : T extends string
      ? ConsumerRecord<Buffer | null, Buffer | null, Readonly<Record<never, never>>, T>
      : ConsumerRecord;

/** The topics that a consumer was created with. */
export class TopicSelection {
  /** `undefined` for a pattern. */
  readonly names: readonly string[] | undefined;
  /** The topics that were given as declarations. */
  readonly declared: AnyTopic[] = [];
  readonly #pattern: RegExp | undefined;
  readonly #decoders = new Map<string, TopicDecoder>();

  /** Throws a `KafkaError` `INVALID_ARGUMENT` without a topic, or if one is repeated. */
  constructor(topics: TopicsToRead, platform?: ClientPlatform) {
    if (topics instanceof RegExp) {
      // The flags g and y would make the result depend on earlier calls.
      this.#pattern = new RegExp(topics.source, topics.flags.replace(/[gy]/g, ""));
      this.names = undefined;
      return;
    }
    const list = isList(topics) ? topics : [topics];
    const names: string[] = [];
    for (const topic of list) {
      const name = typeof topic === "string" ? topic : topic.name;
      if (typeof topic === "string") checkTopicName(name);
      else this.#decoders.set(name, new TopicDecoder(topic, platform));
      if (typeof topic !== "string") this.declared.push(topic);
      if (names.includes(name)) throw invalid(`topic ${name} is listed twice`);
      names.push(name);
    }
    if (names.length === 0) throw invalid("no topic is given");
    this.names = names;
  }

  /** The remedy for a selected topic that does not exist. */
  remedyForMissing(name: string): string {
    return missingTopicRemedy(this.declared.find((one) => one.name === name) ?? { name });
  }

  decoderOf(topic: string): TopicDecoder | undefined {
    return this.#decoders.get(topic);
  }

  /** Whether the topic is selected. Patterns do not match internal topics. */
  includes(topic: string, isInternal: boolean): boolean {
    if (this.names !== undefined) return this.names.includes(topic);
    return !isInternal && this.#pattern?.test(topic) === true;
  }

  /** The subscription of a group, with its dead letter topic. Its patterns are in RE2 syntax and match whole names. */
  subscription(deadLetter?: string): Subscription {
    const { names } = this;
    if (names !== undefined)
      return { kind: "topics", topics: deadLetter === undefined ? names : [...names, deadLetter] };
    if (deadLetter !== undefined) {
      const { source = "", flags } = this.#pattern ?? {};
      const either = new RegExp(`${source}|^${deadLetter.replaceAll(".", "\\.")}$`, flags);
      return new TopicSelection(either).subscription();
    }
    const { source = "", ignoreCase = false } = this.#pattern ?? {};
    return {
      kind: "pattern",
      pattern: `${ignoreCase ? "(?i)" : ""}.*(?:${source}).*`,
      fallback: this.#pattern,
    };
  }
}

function isList(topics: TopicLike | readonly TopicLike[]): topics is readonly TopicLike[] {
  return Array.isArray(topics);
}

function invalid(message: string): KafkaError {
  return clientError("INVALID_ARGUMENT", message);
}

/** Gives the items of a loop their declared type. The codecs of the selected topics have decoded them. */
export function asDecoded<Item>(loop: AsyncIterableIterator<unknown>): AsyncIterableIterator<Item> {
  return loop as AsyncIterableIterator<Item>;
}
