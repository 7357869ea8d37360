import { MoldauError } from "../../common/core/errors.ts";
import { shareClasses } from "../../common/core/package-copies.ts";

/** Every `code` of an {@link OutboxError}. */
export type OutboxErrorCode =
  /** The first argument is a pool, or its transaction has not begun, has ended, or is on the relay's connection. */
  | "NO_TRANSACTION"
  /** The database does not have the outbox's tables. */
  | "TABLES_MISSING"
  /** A newer version of Moldau has created or migrated the tables. */
  | "TABLES_TOO_NEW"
  /** The name belongs to another database or topic, the tables belong to another name, `idsOf` contradicts a stored rename, or a client runs a group and its successor. */
  | "NAME_CONFLICT"
  /** The option `query` did not return a list of rows. */
  | "INVALID_QUERY_RESULT";

/** A mistake in the use or the set-up of an outbox. A retry does not help, and `remedy` says what does. */
export class OutboxError extends MoldauError {
  override readonly name: string = "OutboxError";
  declare readonly code: OutboxErrorCode;

  constructor(
    code: OutboxErrorCode,
    message: string,
    details: { remedy: string; cause?: unknown },
  ) {
    super(message, { code, ...details });
  }
}

shareClasses({ OutboxError });
