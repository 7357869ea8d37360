import { encodeHeaderList } from "../../../common/records/encoded-headers.ts";
import { copyRecord } from "../reading/record-copy.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import {
  rerunHeaders,
  setAttempt,
  setOrigin,
  type ConsumerRecord,
} from "../reading/consumer-record.ts";
import { RecordDecodeError, type RecordDecoder } from "../reading/topic-decoder.ts";
import { canRunAgain, readLetterEntry, splitLetterHeaders } from "../failures/letter-headers.ts";

/** A request for a topic that this member does not read. It says nothing about the record, so it must not become a letter's cause. */
export class UnreadRequest extends RecordDecodeError {
  constructor(record: ConsumerRecord) {
    const message = `this member does not read the topic ${record.origin.topic}`;
    super(record, "value", new MoldauError(message, { code: "MALFORMED" }));
  }
}

/** The source topics of a group. */
interface SourceTopics {
  includes(topic: string, isInternal: boolean): boolean;
  decoderOf(topic: string): RecordDecoder | undefined;
}

/**
 * Whether an entry of the dead letter topic asks this group to run a record again. If so, the record gets its origin.
 * **No group runs the request of another group.**
 */
export function acceptRequest(record: ConsumerRecord, group: string | undefined): boolean {
  const entry = readLetterEntry(record.headers);
  if (entry?.kind !== "rerun" || entry.group !== group) return false;
  if (!canRunAgain(entry) || entry.origin === undefined) return false;
  // A record with such an origin could not be told from a record of a source topic.
  if (entry.origin.topic === record.topic) return false;
  setOrigin(record, entry.origin);
  return true;
}

/** Decodes accepted requests with the codecs of the topic that their records came from. */
export function rerunDecoder(sources: SourceTopics): RecordDecoder {
  return {
    decode(record) {
      const { topic } = record.origin;
      const decoder = sources.decoderOf(topic);
      if (decoder !== undefined) return decoder.decode(record);
      record.decoded(record.keyBytes, record.valueBytes, undefined);
      if (sources.includes(topic, false)) return undefined;
      throw new UnreadRequest(record);
    },
  };
}

/** The record of a request in the dead letter topic, with its first position and without the headers of its letter. */
export function asFirstDelivered(request: ConsumerRecord): ConsumerRecord {
  const headerBytes = encodeHeaderList(splitLetterHeaders(request.headers).own);
  const record = copyRecord(request, { position: request.origin, headerBytes });
  record.decoded(request.key, request.value, request.header);
  setAttempt(record, request.attempt);
  rerunHeaders.add(record.headers);
  return record;
}
