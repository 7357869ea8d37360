import { messageOf } from "../../../common/core/errors.ts";
import { KafkaJSNonRetriableError } from "../errors/errors.ts";

/** Refuses the other calls of a transaction with a failed call. kafkajs would commit them, and so a debit without its credit. */
export class AbortOnlyError extends KafkaJSNonRetriableError {
  constructor(cause: unknown) {
    const message = `The transaction can only be aborted, because one of its calls failed: ${messageOf(cause)}. Call abort(), and repeat the whole transaction`;
    super(message, { cause });
  }
}
