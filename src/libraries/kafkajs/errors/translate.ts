import { errorFacts } from "../../client/errors/error-facts.ts";
import { KafkaError, protocolName } from "../../client/errors/errors.ts";
import { ErrorCode, errorName, isRetriable } from "../../../common/protocol/error-code.ts";
import { addressOf } from "../../../common/wire/address.ts";
import { WireError } from "../../../common/wire/wire-error.ts";
import {
  KafkaJSConnectionClosedError,
  KafkaJSConnectionError,
  KafkaJSError,
  KafkaJSNonRetriableError,
  KafkaJSOffsetOutOfRange,
  KafkaJSProtocolError,
  KafkaJSRequestTimeoutError,
  KafkaJSSASLAuthenticationError,
  KafkaJSServerDoesNotSupportApiKey,
} from "./errors.ts";
import { sentences } from "./sentences.ts";

/** The codes that Kafka has renamed since kafkajs took its names. */
const formerNames: ReadonlyMap<number, string> = new Map([
  [ErrorCode.UNKNOWN_SERVER_ERROR, "UNKNOWN"],
  [ErrorCode.NOT_LEADER_OR_FOLLOWER, "NOT_LEADER_FOR_PARTITION"],
  [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "GROUP_LOAD_IN_PROGRESS"],
  [ErrorCode.COORDINATOR_NOT_AVAILABLE, "GROUP_COORDINATOR_NOT_AVAILABLE"],
  [ErrorCode.NOT_COORDINATOR, "NOT_COORDINATOR_FOR_GROUP"],
]);

/** Codes that brokers send only in versions of the protocol that kafkajs does not speak, with what kafkajs gets. */
const formerCodes: ReadonlyMap<number, number> = new Map([
  [ErrorCode.PRODUCER_FENCED, ErrorCode.INVALID_PRODUCER_EPOCH],
  [ErrorCode.UNKNOWN_TOPIC_ID, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
]);

/** The error for a broker's error code, with the first sentence, `type`, `code` and `retriable` that kafkajs gives it. */
export function protocolError(errorCode: number, message?: string | null): KafkaJSProtocolError {
  const code = formerCodes.get(errorCode) ?? errorCode;
  const type = formerNames.get(code) ?? errorName(code);
  const sentence =
    sentences[code] ??
    `${errorFacts[protocolName(code)].sentence ?? "the broker refused"} (${type})`;
  const text = message ? `${sentence}: ${message}` : sentence;
  return new KafkaJSProtocolError({ message: text, type, code, retriable: isRetriable(code) });
}

/**
 * Translates an error of Moldau's client to the class that kafkajs throws for the same cause. Other errors, such as
 * those of the program's own functions, are returned as they are.
 */
export function translateError(thrown: unknown): Error {
  if (!(thrown instanceof KafkaError)) {
    return thrown instanceof Error ? thrown : new KafkaJSError(String(thrown));
  }
  const translated =
    thrown.errorCode === undefined ? fromClient(thrown) : fromBroker(thrown, thrown.errorCode);
  // The trace of the original shows where it happened; that of the translation would only show this file.
  const frames = thrown.stack?.indexOf("\n    at ") ?? -1;
  const trace = frames < 0 ? "" : thrown.stack!.slice(frames);
  translated.stack = `${translated.name}: ${translated.message}${trace}`;
  return translated;
}

function fromBroker({ message, context }: KafkaError, errorCode: number): Error {
  const error = protocolError(errorCode, message);
  const { topic, partition, api } = context;
  const isLogin = api === "SaslAuthenticate";
  if (isLogin) return new KafkaJSSASLAuthenticationError(message);
  if (errorCode !== ErrorCode.OFFSET_OUT_OF_RANGE) return error;
  if (topic === undefined || partition === undefined) return error;
  return new KafkaJSOffsetOutOfRange(error, { topic, partition });
}

function fromClient(error: KafkaError): Error {
  const { code, message, context, retriable } = error;
  const { broker, correlationId, apiKey = -1, api = "" } = context;
  if (code in ErrorCode) return protocolError(ErrorCode[code as keyof typeof ErrorCode], message);
  if (code === "UNSUPPORTED_API") {
    return new KafkaJSServerDoesNotSupportApiKey(
      `The Kafka server does not support the requested API version: ${message}`,
      { apiKey, apiName: api },
    );
  }
  if (code === "TIMED_OUT") {
    const isOfRequest = broker !== undefined && correlationId !== undefined;
    const request =
      api === ""
        ? "Request"
        : `Request ${api}(key: ${apiKey}, version: ${context.apiVersion ?? "unknown"})`;
    return new KafkaJSRequestTimeoutError(
      `${request} timed out: ${message}`,
      isOfRequest ? { broker, correlationId } : {},
    );
  }
  if (code.startsWith("SASL_") && code !== "SASL_REQUIRED") {
    return new KafkaJSSASLAuthenticationError(message);
  }
  const address = code === "CONNECTION_CLOSED" ? addressOf(broker ?? "") : undefined;
  if (address !== undefined)
    return new KafkaJSConnectionClosedError(`${socketSentenceOf(error)}: ${message}`, address);
  const { cause } = errorFacts[code];
  if (cause === "connection" || cause === "authentication") {
    return new KafkaJSConnectionError(
      `${socketSentenceOf(error)}: ${message}`,
      socketFailureOf(error),
    );
  }
  if (cause === "closed") return new KafkaJSError(message);
  return retriable ? new KafkaJSError(message) : new KafkaJSNonRetriableError(message);
}

/** How kafkajs reports the failure of a socket, which is the innermost cause. */
function socketSentenceOf(error: KafkaError): string {
  const { code, broker = "" } = socketFailureOf(error);
  if (code === "ETIMEDOUT") return "Connection timeout";
  let inner: Error = error;
  while (inner.cause instanceof Error) inner = inner.cause;
  if (inner instanceof KafkaError || inner instanceof WireError) {
    return inner.code === "CONNECTION_CLOSED" ? "Closed connection" : "Connection error";
  }
  // Node gives no message if a name has several addresses.
  const lacksCode = code === "ECONNREFUSED" && !inner.message.includes(code);
  return `Connection error: ${lacksCode ? `connect ${code} ${broker}` : inner.message}`;
}

/** The broker and the system's error code, from the innermost causes that have them. */
function socketFailureOf(error: KafkaError): { broker?: string; code?: string } {
  const found: { broker?: string; code?: string } = {};
  for (let inner: unknown = error; inner instanceof Error; inner = inner.cause) {
    const { broker } = inner instanceof KafkaError ? inner.context : {};
    if (broker !== undefined) found.broker = broker;
    if (!(inner instanceof KafkaError) && "code" in inner) found.code = String(inner.code);
  }
  return found;
}
