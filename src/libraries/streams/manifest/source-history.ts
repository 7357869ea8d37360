/** Keeps the facts about a program's sources that the cluster forgets: their former ids and settings. */
import { callOptions } from "../../client/calls/requests/routes.ts";
import { latestValues } from "../../client/admin/stream-programs/latest-values.ts";
import { manifestTopicOf } from "../../client/admin/stream-programs/program-names.ts";
import { writeKeys } from "../../client/admin/stream-programs/write-manifest.ts";
import { notedTopicId, SOURCE_NOTES } from "../../client/admin/stream-programs/stored-manifest.ts";
import type { TopicSource } from "../../../common/core/restored-topic.ts";
import type { KnownTopic } from "./manifest.ts";
import type { Preparation } from "./preparation.ts";
import { findSources } from "./restored-topics.ts";

export class SourceHistory {
  readonly #preparation: Preparation;
  /** The topic id in each note, by its key. */
  readonly #notes = new Map<string, string | undefined>();
  /** The topics from which a restored source descends, by its id. */
  readonly #ancestors = new Map<string | undefined, readonly TopicSource[]>();

  private constructor(preparation: Preparation) {
    this.#preparation = preparation;
  }

  /** Also notes the ids in the stored manifest, because the next manifest or a reset may forget them. */
  static async open(
    preparation: Preparation,
    stored: readonly KnownTopic[],
  ): Promise<SourceHistory> {
    const { kafka, plan, deadline } = preparation;
    const history = new SourceHistory(preparation);
    const values = await latestValues(
      kafka.cluster,
      manifestTopicOf(plan.name),
      Infinity,
      callOptions(deadline),
    );
    for (const [key, value] of values)
      if (Object.values(SOURCE_NOTES).some((prefix) => key.startsWith(prefix)))
        history.#notes.set(key, notedTopicId(value));
    await history.#note(stored, []);
    return history;
  }

  /** Notes the sources with which the program starts. */
  async add(sources: readonly KnownTopic[], compacted: readonly KnownTopic[]): Promise<void> {
    const { kafka, deadline } = this.#preparation;
    await this.#note(sources, compacted);
    const replaced = sources.filter(({ topic, topicId }) => topicId !== this.#firstIdOf(topic));
    const names = replaced.map(({ topic }) => topic);
    const found = await findSources(kafka.cluster, names, callOptions(deadline));
    for (const { topic, topicId } of replaced) this.#ancestors.set(topicId, found.get(topic) ?? []);
  }

  /**
   * If the source has replaced a topic of its name, returns a function from an offset to the id of the topic to which
   * that record was written. It gives `undefined` for the records of the first topic, whose ids must not change.
   */
  replacementOf(
    { topic, topicId }: KnownTopic,
    partition: number,
  ): ((offset: number) => string | undefined) | undefined {
    const firstId = this.#firstIdOf(topic);
    if (firstId === undefined || firstId === topicId) return undefined;
    const ancestors = this.#ancestors.get(topicId) ?? [];
    return (offset) => {
      let writtenTo = topicId;
      for (const ancestor of ancestors) {
        if (offset >= (ancestor.endOffsets[partition] ?? 0)) continue;
        if (ancestor.topicId === firstId) return undefined;
        writtenTo = ancestor.topicId;
      }
      return writtenTo;
    };
  }

  #firstIdOf(topic: string): string | undefined {
    return this.#notes.get(SOURCE_NOTES.firstId + topic);
  }

  async #note(sources: readonly KnownTopic[], compacted: readonly KnownTopic[]): Promise<void> {
    const { kafka, plan, deadline } = this.#preparation;
    const added = new Map<string, Pick<KnownTopic, "topicId">>();
    for (const { topic, topicId } of sources)
      if (this.#firstIdOf(topic) === undefined)
        added.set(SOURCE_NOTES.firstId + topic, { topicId });
    for (const { topic, topicId } of compacted) {
      const key = SOURCE_NOTES.compacted + topic;
      if (this.#notes.get(key) !== topicId) added.set(key, { topicId });
    }
    if (added.size === 0) return;
    await deadline.within(writeKeys(kafka.cluster, plan.name, Object.fromEntries(added)));
    for (const [key, { topicId }] of added) this.#notes.set(key, topicId);
  }
}
