import type { Cluster } from "../../client/cluster/cluster.ts";
import { activeTracing } from "../../client/diagnostics/open-telemetry.ts";
import { kafkaError } from "../../client/errors/errors.ts";
import { isObject, offset, whole } from "../../client/options/kinds.ts";
import { checkArgument } from "../../client/options/options.ts";
import { RECORD_BYTES_MAX } from "../../client/options/topic-limits.ts";
import { bytesOf } from "../../client/producer/batches/failed-records.ts";
import { checkTopic, noRecord } from "../../client/producer/records/check-call.ts";
import { encodeFailed, invalidOption } from "../../client/producer/records/producer-error.ts";
import {
  chosenPartition,
  type TopicLike,
  type UntypedRecord,
} from "../../client/producer/records/producer-record.ts";
import {
  encodeHeaders,
  encodeKey,
  encodeValue,
  type EncodedField,
} from "../../client/producer/records/record-encoder.ts";
import { checkRecordFields } from "../../client/producer/records/record-fields.ts";
import { recordBound } from "../../client/producer/records/record-size.ts";
import { encodedHeadersOf, namesAfterSpread } from "../../client/topics/headers.ts";
import { checkTopicName } from "../../client/topics/topic.ts";
import { newUuid } from "../../../common/platform/uuid-v4.ts";
import { BATCH_HEADER_BYTES } from "../../../common/records/record-batch.ts";
import type { NewHeader } from "../../../common/records/build.ts";
import { encodeHeaderList } from "../../../common/records/encoded-headers.ts";
import { ID_HEADER, TOPIC_HEADER } from "./event-id.ts";
import { nameOf } from "../../client/producer/engine/shared-engine.ts";

/** Kafka's default for `max.message.bytes`. */
const DEFAULT_MESSAGE_BYTES_MAX = 1_048_588;
const partitionNumber = whole();
const timestampMs = offset();

/** An event as it is stored. `headers` lacks the two that the relay adds. */
export interface EncodedEvent {
  readonly id: string;
  readonly topic: string;
  readonly partition: number | undefined;
  readonly timestamp: number | undefined;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: Uint8Array | null;
}

/** Encodes records as a producer does. It refuses what the brokers would refuse, as far as the topic's declaration shows that. */
export class EventEncoder {
  readonly #cluster: Cluster;
  readonly #outboxName: string;

  constructor(cluster: Cluster, outboxName: string) {
    this.#cluster = cluster;
    this.#outboxName = outboxName;
  }

  /** Calls `write` in the same tick, within a span whose context the event carries. Resolves with the event's id. */
  async store(
    topic: TopicLike,
    record: UntypedRecord,
    write: (event: Promise<EncodedEvent>) => Promise<unknown>,
  ): Promise<string> {
    this.#checkCall(topic, record);
    const headers = headersWithoutId(topic, record);
    const details = { topic: nameOf(topic), clientId: this.#cluster.clientId };
    const span = activeTracing(this.#cluster)?.startSend(details, headers);
    const event = this.#encode(topic, record, span?.headers ?? headers);
    try {
      await write(event);
    } catch (thrown) {
      span?.failed(thrown);
      throw thrown;
    }
    span?.stored();
    return (await event).id;
  }

  #checkCall(topic: TopicLike, record: UntypedRecord): void {
    checkTopic(topic);
    checkTopicName(nameOf(topic));
    if (nameOf(topic) === this.#outboxName) {
      const remedy = `Give the outbox a name that no topic or group has, such as ${this.#outboxName}.outbox.`;
      throw invalidOption(`the topic ${this.#outboxName} has the name of the outbox`, remedy);
    }
    if (!isObject(record)) throw noRecord(record);
    checkRecordFields(record);
    checkArgument(partitionNumber, chosenPartition(record) ?? 0, "partition");
    if (record.timestamp !== undefined) checkArgument(timestampMs, record.timestamp, "timestamp");
  }

  async #encode(
    topic: TopicLike,
    record: UntypedRecord,
    headers: readonly NewHeader[],
  ): Promise<EncodedEvent> {
    const { platform } = this.#cluster;
    const { timestamp } = record;
    const partition = chosenPartition(record);
    const name = nameOf(topic);
    const id = newUuid(platform.random);
    const headerBytes = headers.length === 0 ? null : encodeHeaderList(headers);
    const copiedKey = copyOf(encodeKey(topic, record.key, platform));
    // Nothing waits for the key if the value is invalid.
    copiedKey.catch(() => undefined);
    const encodedValue = encodeValue(topic, record.value, platform);
    const [key, value] = await Promise.all([copiedKey, copyOf(encodedValue)]);
    const config = typeof topic === "string" ? {} : topic.config;
    if (key === null && config["cleanup.policy"]?.includes("compact") === true)
      throw encodeFailed(name, "key", new TypeError("a record of a compacted topic needs a key"));
    const bytes =
      BATCH_HEADER_BYTES +
      recordBound(key, value, [
        ...headers,
        { key: ID_HEADER, value: Buffer.from(id) },
        { key: TOPIC_HEADER, value: Buffer.from(name) },
      ]);
    const bytesMax = Math.min(
      Number(config["max.message.bytes"] ?? DEFAULT_MESSAGE_BYTES_MAX),
      RECORD_BYTES_MAX,
    );
    if (bytes > bytesMax) throw tooLarge(name, { bytes, bytesMax });
    return { id, topic: name, partition, timestamp, key, value, headers: headerBytes };
  }
}

/** The program or its codec may reuse a buffer before the statement runs. */
async function copyOf(field: EncodedField): Promise<Uint8Array | null> {
  const ready = field instanceof Promise ? await field : field;
  return ready instanceof Uint8Array ? Buffer.from(ready) : bytesOf(ready);
}

/** If two events had one id, `isNew` would skip the second. So an id from a consumed record is replaced, and any other is refused. */
function headersWithoutId(topic: TopicLike, record: UntypedRecord): readonly NewHeader[] {
  const headers = encodeHeaders(topic, record).filter(({ key }) => key !== TOPIC_HEADER);
  if (!headers.some(({ key }) => key === ID_HEADER)) return headers;
  const isInherited =
    encodedHeadersOf(record.headers) !== undefined &&
    !namesAfterSpread(record.headers).has(ID_HEADER);
  if (isInherited) return headers.filter(({ key }) => key !== ID_HEADER);
  throw invalidOption(
    `the outbox sets the header "${ID_HEADER}" itself`,
    `Leave it out, or give your header another name. A topic can declare it as ${ID_HEADER}: "string?".`,
  );
}

function tooLarge(topic: string, { bytes, bytesMax }: { bytes: number; bytesMax: number }): Error {
  return kafkaError(`topic ${topic}: an event of ${bytes} bytes exceeds the limit of ${bytesMax}`, {
    code: "MESSAGE_TOO_LARGE",
    context: { topic },
    remedy:
      "Send a smaller value. Or raise the topic's max.message.bytes, both in the cluster and in the config of its declaration.",
  });
}
