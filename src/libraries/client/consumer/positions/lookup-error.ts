import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { brokerError, type KafkaError, type KafkaErrorContext } from "../../errors/errors.ts";

/** Codes that no retry helps with. */
const finalCodes: ReadonlySet<number> = new Set<number>([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.INVALID_TOPIC_EXCEPTION,
  ErrorCode.UNSUPPORTED_VERSION,
  ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT,
]);

/**
 * The error of one partition whose offset was requested. As in Apache Kafka's consumer, almost all codes are retriable,
 * even unknown errors of the broker, so that the partition is read once the broker recovers.
 */
export function lookupError(errorCode: number, context: KafkaErrorContext): KafkaError {
  const error = brokerError(errorCode, context);
  if (error.retriable || finalCodes.has(errorCode)) return error;
  return brokerError(errorCode, context, undefined, { retriable: true });
}
