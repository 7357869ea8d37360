import { NOTES_TOPIC } from "../../admin/names/internal-topics.ts";
import { readRanges } from "../../../libraries/client/consumer/read-ranges.ts";
import { KafkaError } from "../../../libraries/client/errors/errors.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import { BadRequest, list, text } from "../../changes/input/checks.ts";
import type { MessageReader } from "../messages/message-reader.ts";
import type { ClusterSample } from "../sampling/cluster-sample.ts";
import {
  DESCRIPTION_MAX,
  LABEL_MAX,
  LABELS_MAX,
  readLabels,
  type NoteRevision,
  type TopicNote,
  type TopicNoteChange,
} from "../shared/topic-note.ts";

const CALL_MAX_MS = 10_000;
/** As many replicas as Kafka's own internal topics have, if there are enough brokers. */
const REPLICAS = 3;
const NOTE: TopicNote = { description: "", labels: [] };

/** What lists show of a note. */
export type ListedNote = Pick<TopicNote, "labels"> & NoteRevision;
export type ListedNotes = ReadonlyMap<string, ListedNote>;

/**
 * The descriptions and labels of topics. They are in a compacted topic, so that all consoles of a cluster show the same,
 * and brokers check the rights of each user. Only the labels are kept in memory.
 */
export class TopicNotes {
  readonly #kafka: Kafka;
  readonly #reader: MessageReader;
  readonly #onChange: (notes: ListedNotes) => void;
  readonly #notes = new Map<string, ListedNote>();
  #topicId: string | undefined;
  /** The next offset to read. */
  #position = 0;
  /** The end of the topic when it was last read. */
  #readTo = 0;
  #reading: Promise<void> | undefined;
  /** The read that the last sample with new notes has started. */
  #following: Promise<void> | undefined;

  constructor(kafka: Kafka, reader: MessageReader, onChange: (notes: ListedNotes) => void) {
    this.#kafka = kafka;
    this.#reader = reader;
    this.#onChange = onChange;
  }

  /** Reads new notes, if the sample shows that there are some. */
  follow({ topics }: ClusterSample): void {
    const topic = topics.find(({ name }) => name === NOTES_TOPIC);
    // The first sample with the topic may be later than its first note.
    if (this.#topicId !== undefined && topic?.topicId !== this.#topicId) this.#forget();
    this.#topicId = topic?.topicId;
    const end = topic?.partitions[0]?.endOffset ?? 0;
    if (end <= this.#readTo) return;
    this.#readTo = end;
    this.#following = this.#refresh().catch((thrown: unknown) => {
      // Users without the right to read the topic see no notes. After another error the next sample tries again.
      if (!isForbidden(thrown)) this.#readTo = 0;
    });
  }

  /** The note as of the last sample, or a newer one. */
  async get(topic: string): Promise<TopicNoteChange> {
    await this.#following;
    const known = this.#notes.get(topic);
    if (known === undefined) return { ...NOTE, noteOffset: -1 };
    const record = await this.#reader.record(NOTES_TOPIC, 0, known.noteOffset);
    // Compaction may have deleted the record because of a newer one, which the next sample shows.
    return { ...noteIn(record?.value ?? null), noteOffset: known.noteOffset };
  }

  /**
   * Saves a note. Without description and labels it is deleted.
   *
   * @throws BadRequest beyond the limits, or if another user has changed the note
   */
  async set(topic: string, change: TopicNoteChange, dryRun: boolean): Promise<void> {
    const note = checkedNote(change);
    if (!dryRun) await this.#create();
    await this.#refresh().catch((thrown: unknown) => {
      // The dry run of the first note finds no topic.
      const isMissing =
        thrown instanceof KafkaError && thrown.code === "UNKNOWN_TOPIC_OR_PARTITION";
      if (!dryRun || !isMissing) throw thrown;
    });
    if ((this.#notes.get(topic)?.noteOffset ?? -1) !== change.noteOffset) {
      const remedy = "Close the dialog and open it again to see the new text.";
      throw new BadRequest("Another user has changed the description.", remedy, "NOTE_CHANGED");
    }
    if (dryRun) return;
    const isEmpty = note.description === "" && note.labels.length === 0;
    const value = isEmpty ? null : JSON.stringify(note);
    await this.#kafka.producer().send(NOTES_TOPIC, { key: topic, value });
    await this.#refresh();
  }

  async #create(): Promise<void> {
    const { admin } = this.#kafka;
    const bounds = { timeoutMs: CALL_MAX_MS };
    if (this.#topicId !== undefined) return;
    const { brokers } = await admin.describeCluster(bounds);
    try {
      await admin.createTopic(
        {
          name: NOTES_TOPIC,
          partitions: 1,
          replicationFactor: Math.min(REPLICAS, brokers.length),
          configs: { "cleanup.policy": "compact" },
        },
        bounds,
      );
    } catch (thrown) {
      const isThere = thrown instanceof KafkaError && thrown.code === "TOPIC_ALREADY_EXISTS";
      if (isThere) return;
      // Users without the right to create topics may write to this one.
      const described = admin.describeTopic(NOTES_TOPIC, bounds);
      if (!isForbidden(thrown) || !(await described.then(Boolean, () => false))) throw thrown;
    }
  }

  /** The topic was deleted. */
  #forget(): void {
    this.#position = 0;
    this.#readTo = 0;
    if (this.#notes.size === 0) return;
    this.#notes.clear();
    this.#onChange(new Map());
  }

  async #refresh(): Promise<void> {
    // A read that has begun may have missed the last note.
    await this.#reading?.catch(() => undefined);
    this.#reading ??= this.#read().finally(() => {
      this.#reading = undefined;
    });
    await this.#reading;
  }

  async #read(): Promise<void> {
    const { cluster } = this.#kafka;
    const deadline = cluster.deadline({ timeoutMs: CALL_MAX_MS });
    const from = { offset: this.#position };
    const consume = { partitions: [0], from, onOutOfRange: "earliest" } as const;
    const batches = readRanges(cluster, NOTES_TOPIC, { deadline }, consume);
    let hasNews = false;
    try {
      for await (const batch of batches) {
        for (const { key, value, offset } of batch) {
          this.#position = offset + 1;
          if (key === null) continue;
          hasNews = true;
          const topic = key.toString("utf8");
          if (value === null) this.#notes.delete(topic);
          else this.#notes.set(topic, { labels: noteIn(value).labels, noteOffset: offset });
        }
      }
    } catch (thrown) {
      if (!(thrown instanceof KafkaError) || thrown.code !== "TIMED_OUT") throw thrown;
      throw new MoldauError(`The topic ${NOTES_TOPIC} cannot be read to its end.`, {
        code: "NOTES_UNAVAILABLE",
        retriable: true,
      });
    }
    if (hasNews) this.#onChange(new Map(this.#notes));
  }
}

function isForbidden(thrown: unknown): boolean {
  return thrown instanceof KafkaError && thrown.code.endsWith("AUTHORIZATION_FAILED");
}

function checkedNote({ description, labels }: TopicNote): TopicNote {
  const written = text(description, "The description").trim();
  const found = readLabels(
    list(labels, "The labels")
      .map((label) => text(label, "A label"))
      .join(),
  );
  if (written.length > DESCRIPTION_MAX) {
    throw new BadRequest(`A description has at most ${DESCRIPTION_MAX} characters.`);
  }
  if (found.length > LABELS_MAX || found.some((label) => label.length > LABEL_MAX)) {
    throw new BadRequest(`At most ${LABELS_MAX} labels of ${LABEL_MAX} characters are allowed.`);
  }
  return { description: written, labels: found };
}

/** The note in a record. Other programs may have written anything there. */
function noteIn(value: Buffer | null): TopicNote {
  if (value === null) return NOTE;
  try {
    return checkedNote(JSON.parse(value.toString("utf8")) as TopicNote);
  } catch {
    return NOTE;
  }
}
