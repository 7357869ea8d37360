import { EVENT_PERIODS, EVENTS, PRICES, type Subscription } from "./shop.ts";
import { NEVER, since, Timeline, type Fact, type Span } from "./timeline.ts";
import { Database } from "./database.ts";

export interface ShopRecord {
  readonly partition: number;
  /** Unknown until the record is acknowledged. */
  offset?: number;
  readonly key: string;
  /** No two records of a week have the same value. */
  readonly value: string;
  readonly timestamp: number;
}

/** What the application has written and processed at which true time. It knows nothing of the backup. */
export class Model {
  /** Each item is a subject with the id of its schema. */
  readonly schemas = new Timeline<string>();
  readonly database = new Database();
  readonly #records = new Map<string, Timeline<ShopRecord>>();
  readonly #processed = new Map<string, Timeline<string>>();
  readonly #eventRetentionMs: number;

  constructor(periodMs: number) {
    this.#eventRetentionMs = EVENT_PERIODS * periodMs;
  }

  /** The committed records under a topic's name. */
  records(topic: string): Timeline<ShopRecord> {
    return timelineOf(this.#records, topic);
  }

  /** The values that a group has committed or accepted. */
  processed({ group, topic }: Subscription): Timeline<string> {
    return timelineOf(this.#processed, `${group} ${topic}`);
  }

  /** Adds a record, and notes from when retention or compaction may remove records. */
  write(topic: string, record: ShopRecord, begins: Span): Fact<ShopRecord> {
    const records = this.records(topic);
    if (topic === PRICES)
      records.end(({ key }) => (key === record.key ? since(begins.fromMs) : NEVER));
    const fact = records.add(record, begins);
    if (topic === EVENTS) fact.ends = since(record.timestamp + this.#eventRetentionMs);
    return fact;
  }

  /** Continues with the records of a restore, once they have been checked. */
  adopt(topic: string, records: readonly ShopRecord[], span: Span): void {
    this.records(topic).end(() => span);
    for (const record of records) this.write(topic, record, span);
  }
}

function timelineOf<T>(timelines: Map<string, Timeline<T>>, name: string): Timeline<T> {
  const timeline = timelines.get(name) ?? new Timeline<T>();
  timelines.set(name, timeline);
  return timeline;
}
