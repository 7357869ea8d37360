import { messageOf, MoldauError } from "../../../../common/core/errors.ts";
import { commandFor } from "../../../../common/core/shell-word.ts";
import { clientError, kafkaError, KafkaError } from "../../errors/errors.ts";

/** The error when the producer's buffer (`bufferBytes`) is full. */
export function bufferFull(topic: string, bufferBytes: number): KafkaError {
  const message = `topic ${topic}: ${bufferBytes} bytes of records fill the buffer`;
  return clientError("BUFFER_FULL", message, {
    context: { topic },
    remedy: "Wait for ready() before posting, or give the producer more bufferBytes.",
  });
}

/** The error for a record that is larger than a request may be. */
export function recordTooLarge(topic: string, bytes: number, maxBytes: number): KafkaError {
  const message = `topic ${topic}: a record of ${bytes} bytes exceeds the request limit of ${maxBytes}`;
  return withRefusedBytes(
    kafkaError(`${message} (MESSAGE_TOO_LARGE)`, {
      code: "MESSAGE_TOO_LARGE",
      context: { topic },
      remedy: "Raise the producer's requestBytesMax, and max.message.bytes of the topic with it.",
    }),
    bytes,
  );
}

const refusedSizes = new WeakMap<Error, number>();

/** Notes the size of the batch that an error refuses as too large. */
export function withRefusedBytes<E extends Error>(error: E, bytes: number): E {
  refusedSizes.set(error, bytes);
  return error;
}

/** The size of the batch that an error or its cause refuses as too large, and 0 for other errors. */
export function refusedBytes(error: unknown): number {
  return error instanceof Error ? (refusedSizes.get(error) ?? refusedBytes(error.cause)) : 0;
}

/** Compression can make a batch slightly larger. */
const SIZE_MARGIN = 1.1;

/** A limit that admits the refused batch, and the command that gives it to the topic. */
export function sufficientLimit(error: unknown): { bytes: number; command: string } | undefined {
  const topic = error instanceof KafkaError ? error.context.topic : undefined;
  if (topic === undefined || refusedBytes(error) === 0) return undefined;
  const bytes = 2 ** Math.ceil(Math.log2(refusedBytes(error) * SIZE_MARGIN));
  return { bytes, command: commandFor("topic alter", topic, ["-c", `max.message.bytes=${bytes}`]) };
}

/** The error for a key, value or header that cannot be encoded. `cause` is the codec's error. */
export function encodeFailed(
  topic: string,
  part: "key" | "value" | "headers",
  cause: unknown,
): KafkaError {
  const message = `topic ${topic}: the ${part} cannot be encoded: ${messageOf(cause)}`;
  const remedy = cause instanceof MoldauError ? cause.remedy : undefined;
  return clientError("ENCODE_FAILED", message, { context: { topic }, cause, remedy });
}

/** The error for a record that was not acknowledged in time. `cause` is the last error. */
export function deliveryTimedOut(
  topic: string,
  partition: number,
  details: {
    readonly timeoutMs: number;
    /** Whether the record may still be in the log. */
    readonly mayBeWritten: boolean;
    readonly cause: unknown;
  },
): KafkaError {
  const { timeoutMs, mayBeWritten, cause } = details;
  const because = cause === undefined ? "" : `: ${messageOf(cause)}`;
  const fate = mayBeWritten ? " (it may have been written nevertheless)" : "";
  const message = `partition ${topic}-${partition}: not acknowledged within ${timeoutMs / 1000} s`;
  return clientError("TIMED_OUT", `${message}${fate}${because}`, {
    context: { topic, partition },
    cause,
    remedy:
      cause instanceof KafkaError && cause.code === "KAFKA_STORAGE_ERROR"
        ? cause.remedy
        : undefined,
  });
}

/** The error for a record that a broker refused, but that an earlier attempt may have written. */
export function maybeWritten(error: Error): Error {
  const remedy = "Read the end of the partition before you send the record again.";
  return reworded(
    error,
    (message) => `${message}; the record may have been written nevertheless`,
    remedy,
  );
}

/** The error of several records: the first one, with their number. */
export function someFailed(error: Error, failed: number, count: number): Error {
  if (count === 1) return error;
  return reworded(
    error,
    (message) => `${failed} of ${count} records were not written; the first: ${message}`,
  );
}

/** The error of several posted records. */
export function postsFailed(error: Error, count: number): Error {
  if (count === 1) return error;
  return reworded(
    error,
    (message) => `${count} posted records were not delivered; the first: ${message}`,
  );
}

/** The same error with another message. An error of a codec stays as it is. */
function reworded(error: Error, reword: (message: string) => string, remedy?: string): Error {
  if (!(error instanceof KafkaError)) return error;
  const { code, errorCode, retriable, fatal, context } = error;
  return kafkaError(reword(error.message), {
    code,
    errorCode,
    retriable,
    fatal,
    context,
    remedy: error.remedy ?? remedy,
    cause: error,
  });
}

/** The error for a record that waited too long for space in the buffer or for its topic. */
export function notAccepted(topic: string, timeoutMs: number, cause: unknown): KafkaError {
  const because = cause === undefined ? "" : `: ${messageOf(cause)}`;
  const message = `topic ${topic}: the record did not fit into the buffer within ${timeoutMs / 1000} s${because}`;
  return clientError("TIMED_OUT", message, { context: { topic }, cause });
}

/** The error for a record whose codec took too long. `outage` is the last error of its schema registry, if there is one. */
export function notEncoded(
  topic: string,
  timeoutMs: number,
  outage: MoldauError | undefined,
): KafkaError {
  const because = outage === undefined ? "" : `: ${outage.message}`;
  const message = `topic ${topic}: the record was not encoded within ${timeoutMs / 1000} s${because}`;
  const details = { context: { topic }, cause: outage, remedy: outage?.remedy };
  return clientError("TIMED_OUT", message, details);
}

/** The error for records that were not sent before the producer was closed. */
export function closedBefore(topic: string): KafkaError {
  const message = `topic ${topic}: the producer was closed before the record was acknowledged`;
  return clientError("CLOSED", message, { context: { topic } });
}

/** The error for a record that is sent after the producer was closed. */
export function closedProducer(topic: string): KafkaError {
  return clientError("CLOSED", `topic ${topic}: the producer was closed`, { context: { topic } });
}

/** The error for invalid options. */
export function invalidOption(message: string, remedy: string): KafkaError {
  return clientError("INVALID_ARGUMENT", message, { remedy });
}

/** Any thrown value as an `Error`. */
export function errorOf(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}
