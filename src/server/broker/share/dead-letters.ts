/**
 * The dead letter queue of share groups (KIP-1191): records that a group rejects, or that were delivered too often, are
 * written to a topic of their own.
 */

import type { BrokerConfig } from "../../config/broker-config.ts";
import { groupValue } from "../../config/group-config.ts";
import type { Uuid } from "../../../common/core/uuid.ts";
import { SHARE_VERSION } from "../../metadata/features.ts";
import { ConfigResourceType } from "../../metadata/image.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import { ErrorCode, errorName, isRetriable } from "../../../common/protocol/error-code.ts";
import { produceRequest, produceResponse } from "../../../common/protocol/messages/produce.ts";
import { buildBatch, recordBytesMax, type NewRecord } from "../../../common/records/build.ts";
import {
  DEAD_LETTER_FORMS,
  needsSmallerForm,
  omissionWarning,
  withOriginAsKey,
  type DeadLetterOrigin,
  type DeadLetterForm,
} from "../../../common/records/dead-letter-forms.ts";
import { CompressionError } from "../../../common/records/errors.ts";
import { batchesIn } from "../../../common/records/record-batch.ts";
import type { BackgroundWork, HeldWork } from "../../../common/logging/background-work.ts";
import type { LogFields, Logger } from "../../../common/logging/logger.ts";
import type { ReadResult } from "../../storage/reading/log-reader.ts";
import type { TieredReader } from "../../tiering/reading/tiered-reader.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { TopicCreator } from "../controller/topic-creator.ts";
import type { MetadataView } from "../metadata/metadata-view.ts";
import type { Partition } from "../partition/partition.ts";
import type { BrokerPeers } from "../peers/broker-peers.ts";

/** A record that the group gives up. */
export interface DeadLetter {
  readonly offset: number;
  readonly deliveryCount: number;
  readonly reason: string;
}

export const DeadLetterReason = {
  REJECTED: "Offset rejected by client.",
  DELIVERED_TOO_OFTEN: "Offset delivery count exceeded the threshold.",
} as const;

export interface DeadLettersOptions {
  readonly clock: Clock;
  readonly config: BrokerConfig;
  readonly logger: Logger;
  readonly metadata: MetadataView;
  readonly peers: BrokerPeers;
  readonly topicCreator: TopicCreator;
  /** `undefined` without a bucket. */
  readonly tieredReader?: TieredReader | undefined;
}

const produceCall = apiCall(produceRequest, produceResponse);
/** The feature level of `share.version` with dead letter queues. */
const DEAD_LETTER_LEVEL = 2;
const ATTEMPTS_MAX = 5;
/** The pause after the first failure. It doubles with each further one. */
const RETRY_MS = 1000;
const RETRY_MS_MAX = 8000;
const PRODUCE_MS = 5000;
/** After this wait for the bucket, the letters that are ready are written. */
const BUCKET_WAIT_MS = 5000;
const NOT_DOWNLOADED = problem("the bucket does not deliver the record", true);
const TOO_LARGE = problem("max.message.bytes of their topic is too small for any of them", false);
const INVALID = problem("their topic refuses them with INVALID_RECORD", true);
/** Half of the default of `max.message.bytes`. */
const BATCH_BYTES = 512 * 1024;
const REQUEST_OVERHEAD_BYTES = 1024;
const ENABLED = "errors.deadletterqueue.group.enable";
const HEADER_PREFIX = "__dlq.errors.";
const CONTROLLER_DEFAULT = -1;

/** Writes the dead letters of all share partitions that this broker leads. */
export class DeadLetters implements BackgroundWork {
  readonly lastSuccessMs = undefined;
  readonly #options: DeadLettersOptions;
  /** The calls of {@link write} whose last attempt has failed, by their letters. */
  readonly #holds = new Map<readonly DeadLetter[], HeldWork>();

  constructor(options: DeadLettersOptions) {
    this.#options = options;
  }

  holds(): HeldWork[] {
    return [...this.#holds.values()];
  }

  /** Whether the group has a dead letter queue. */
  isEnabled(groupId: string): boolean {
    const { image } = this.#options.metadata;
    return image.featureLevel(SHARE_VERSION) >= DEAD_LETTER_LEVEL && this.#topicOf(groupId) !== "";
  }

  /**
   * Resolves when the letters are written, or their topic refuses them for good. An outage of the topic loses no letters, unlike in
   * Apache Kafka: they wait until it is over, or until `handOver` returns true because a later share partition will write them.
   */
  async write(
    groupId: string,
    source: Partition,
    letters: readonly DeadLetter[],
    handOver: () => boolean,
  ): Promise<void> {
    try {
      await this.#writeAll(groupId, source, letters, handOver);
    } finally {
      this.#holds.delete(letters);
    }
  }

  async #writeAll(
    groupId: string,
    source: Partition,
    letters: readonly DeadLetter[],
    handOver: () => boolean,
  ): Promise<void> {
    const { clock, logger, tieredReader } = this.#options;
    const { leaderEpoch } = source;
    let left = letters;
    let failures = 0;
    let countMax = letters.length;
    while (left.length > 0) {
      const problem = await this.#writeSome(groupId, source, left.slice(0, countMax));
      if (typeof problem === "number") {
        left = left.slice(problem);
        failures = 0;
        this.#holds.delete(letters);
        continue;
      }
      if ((problem === TOO_LARGE || problem === INVALID) && countMax > 1) {
        countMax = Math.ceil(countMax / 2);
        continue;
      }
      const topic = this.#topicOf(groupId);
      this.#holds.set(letters, {
        subject: `share groups with dead letters for ${topic}`,
        topic,
        cause: problem === NOT_DOWNLOADED ? "bucket" : "replication",
        detail: `the letters cannot be written (${problem.message})`,
      });
      if (problem === NOT_DOWNLOADED) {
        // The letters wait for the bucket as long as it takes. A later leader goes on with them.
        if (source.leaderEpoch !== leaderEpoch || tieredReader?.isClosed === true) return;
        continue;
      }
      failures++;
      // Only the log tells the operator which jobs to look up, so it names them all.
      const offsets = left.map(({ offset }) => offset);
      const fields = { groupId, topic: source.topic, partition: source.partition, offsets };
      if (failures >= problem.attemptsMax)
        return logger.warn(`dead letters are lost: ${problem.message}`, fields);
      if (failures === ATTEMPTS_MAX)
        logger.warn(
          `dead letters wait for their topic, and can hold up their group: ${problem.message}`,
          fields,
        );
      if (failures >= ATTEMPTS_MAX && handOver()) return;
      await sleep(clock, Math.min(RETRY_MS * 2 ** (failures - 1), RETRY_MS_MAX));
    }
  }

  #topicOf(groupId: string): string {
    const { config, metadata } = this.#options;
    const overrides = metadata.image.configsOf(ConfigResourceType.GROUP, groupId);
    return groupValue(config, overrides, "errors.deadletterqueue.topic.name");
  }

  /** Writes as many letters as one batch takes, and returns their number; or why they cannot be written. */
  async #writeSome(
    groupId: string,
    source: Partition,
    letters: readonly DeadLetter[],
  ): Promise<number | Problem> {
    const { clock, metadata } = this.#options;
    const name = this.#topicOf(groupId);
    const unusable = await this.#prepare(name);
    if (unusable !== undefined) return unusable;
    const topic = metadata.image.topic(name);
    const index = source.partition % (topic?.partitions.length ?? 1);
    const leader = topic?.partitions[index]?.leader ?? -1;
    if (topic === undefined || leader < 0) return outage(`${name} has no leader`);
    const target = { name, topicId: topic.id, index, leader };
    const records: NewRecord[] = [];
    const nowMs = clock.nowMs();
    let bytes = 0;
    for (const letter of letters) {
      const record = await this.#recordOf(groupId, source, letter, nowMs);
      if (record === undefined) break;
      bytes += recordBytesMax(record.key, record.value, record.headers);
      if (records.length > 0 && bytes > BATCH_BYTES) break;
      records.push(record);
    }
    const [first] = records;
    if (first === undefined) return NOT_DOWNLOADED;
    if (records.length > 1)
      return (await this.#produce(target, buildBatch(records))) ?? records.length;
    const origin = { groupId, topic: source.topic, partition: source.partition };
    return (
      (await this.#writeAlone(target, first, { ...origin, offset: letters[0]?.offset ?? -1 })) ?? 1
    );
  }

  /** Writes a letter in the first form that its topic takes. */
  async #writeAlone(
    target: Target,
    record: NewRecord,
    origin: LogFields & DeadLetterOrigin,
  ): Promise<Problem | undefined> {
    const hasContent = record.key !== null || record.value !== null;
    for (const { compression, omits } of DEAD_LETTER_FORMS) {
      if (omits !== undefined && !hasContent) break;
      const letter = without(record, omits);
      let failure = await this.#produce(target, buildBatch([letter], { compression }));
      if (failure === INVALID && letter.key === null) {
        const keyed = withOriginAsKey(letter, origin);
        failure = await this.#produce(target, buildBatch([keyed], { compression }));
      }
      if (failure === TOO_LARGE) continue;
      if (failure === undefined && omits !== undefined)
        this.#options.logger.warn(omissionWarning(omits), origin);
      return failure;
    }
    return TOO_LARGE;
  }

  async #produce(
    { name, topicId, index, leader }: Target,
    records: Buffer,
  ): Promise<Problem | undefined> {
    const { config, peers } = this.#options;
    // The leader would close the connection without saying why.
    if (records.length + REQUEST_OVERHEAD_BYTES > config.get("socket.request.max.bytes"))
      return TOO_LARGE;
    const partitionData = [{ index, records }];
    try {
      const { responses } = await peers.request(leader, produceCall, {
        acks: -1,
        timeoutMs: PRODUCE_MS,
        topicData: [{ name, topicId, partitionData }],
      });
      const answer = responses[0]?.partitionResponses[0];
      if (answer?.errorCode === ErrorCode.NONE) return undefined;
      if (answer?.errorCode === ErrorCode.INVALID_RECORD) return INVALID;
      const errorCode = answer?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
      const error = errorName(errorCode);
      if (isRetriable(errorCode)) return outage(`${name}: ${error}`);
      return needsSmallerForm(error) ? TOO_LARGE : problem(`${name}: ${error}`, true);
    } catch (error) {
      return outage(`${name}: ${String(error)}`);
    }
  }

  /** Makes sure that the topic is there and meant for dead letters. */
  async #prepare(name: string): Promise<Problem | undefined> {
    const { config, metadata, topicCreator } = this.#options;
    const prefix = config.get("errors.deadletterqueue.topic.name.prefix");
    if (!name.startsWith(prefix)) return problem(`${name} does not begin with ${prefix}`, false);
    if (metadata.image.topic(name) === undefined) {
      if (!config.get("errors.deadletterqueue.auto.create.topics.enable")) {
        const setting = "errors.deadletterqueue.auto.create.topics.enable=true";
        return problem(`there is no topic ${name}; create it, or set ${setting}`, false);
      }
      const configs = [{ name: ENABLED, value: "true" }];
      const topic = { name, numPartitions: CONTROLLER_DEFAULT, assignments: [], configs };
      await topicCreator.createAs([{ ...topic, replicationFactor: CONTROLLER_DEFAULT }]);
      return metadata.image.topic(name) === undefined
        ? problem(`${name} could not be created`, true)
        : undefined;
    }
    const overrides = metadata.image.configsOf(ConfigResourceType.TOPIC, name);
    return overrides.get(ENABLED)?.trim().toLowerCase() === "true"
      ? undefined
      : problem(`${name} needs the setting ${ENABLED}=true`, false);
  }

  /** The batch with the offset; `undefined` if the bucket has not delivered it yet. */
  async #read(source: Partition, offset: number): Promise<ReadResult | undefined> {
    const { tieredReader } = this.#options;
    const options = {
      maxBytes: 1,
      upToOffset: source.highWatermark,
      minOneBatch: true,
      verifies: true,
    };
    if (tieredReader === undefined) return source.log.fetch(offset, options);
    return tieredReader.readWaiting(source, offset, {
      ...options,
      timeoutMs: BUCKET_WAIT_MS,
      outlastsFailures: true,
    });
  }

  /** `undefined` if the original record is not downloaded yet. */
  async #recordOf(
    groupId: string,
    source: Partition,
    { offset, deliveryCount, reason }: DeadLetter,
    nowMs: number,
  ): Promise<NewRecord | undefined> {
    const { config, metadata } = this.#options;
    const overrides = metadata.image.configsOf(ConfigResourceType.GROUP, groupId);
    const isCopied = groupValue(config, overrides, "errors.deadletterqueue.copy.record.enable");
    const read = isCopied ? await this.#read(source, offset) : undefined;
    if (isCopied && read === undefined) return undefined;
    let original: Pick<NewRecord, "key" | "value"> | undefined;
    try {
      original = read && originalIn(read, offset);
    } catch (thrown) {
      if (!(thrown instanceof CompressionError)) throw thrown;
      const fields = { groupId, topic: source.topic, partition: source.partition, offset };
      this.#options.logger.warn(
        `a dead letter only says where its record is: ${thrown.message}`,
        fields,
      );
    }
    const header = (key: string, value: string | number) => ({
      key: HEADER_PREFIX + key,
      value: Buffer.from(String(value)),
    });
    return {
      timestamp: nowMs,
      key: original?.key ?? null,
      value: original?.value ?? null,
      headers: [
        header("topic", source.topic),
        header("partition", source.partition),
        header("offset", offset),
        header("group", groupId),
        header("delivery.count", deliveryCount),
        header("message", reason),
      ],
    };
  }
}

function without(record: NewRecord, omitted: DeadLetterForm["omits"]): NewRecord {
  if (omitted === undefined) return record;
  if (omitted === "content") return { ...record, key: null, value: null };
  const { headers = [] } = record;
  return { ...record, headers: headers.filter(({ key }) => key === `${HEADER_PREFIX}topic`) };
}

/** A partition of a dead letter topic. */
interface Target {
  readonly name: string;
  readonly topicId: Uuid;
  readonly index: number;
  readonly leader: number;
}

interface Problem {
  readonly message: string;
  readonly attemptsMax: number;
}

function problem(message: string, mayRetry: boolean): Problem {
  return { message, attemptsMax: mayRetry ? ATTEMPTS_MAX : 1 };
}

function outage(message: string): Problem {
  return { message, attemptsMax: Infinity };
}

/** The record, if the log still has it. */
function originalIn(
  read: ReadResult,
  offset: number,
): { readonly key: Buffer | null; readonly value: Buffer | null } | undefined {
  if (read.errorCode !== ErrorCode.NONE) return undefined;
  const bytes = Buffer.concat(read.chunks);
  read.release?.();
  for (const batch of batchesIn(bytes)) {
    if (batch.lastOffset < offset) continue;
    for (const record of batch.records()) if (record.offset === offset) return record;
  }
  return undefined;
}
