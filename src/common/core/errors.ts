/** Properties of a {@link MoldauError} besides its message. */
export interface MoldauErrorOptions {
  /** Stable name for programs and documents, such as `MLD1003` or `DISK_FULL`. */
  readonly code: string;
  /** Whether the same call may succeed later without any change. */
  readonly retriable?: boolean;
  readonly cause?: unknown;
  /** What the user should do, in one sentence. */
  readonly remedy?: string;
}

/**
 * An error that the operator or the machine causes: a wrong setting, a full disk, damaged bytes. For errors
 * in responses use an `ErrorCode`, for broken invariants `assert`.
 */
export class MoldauError extends Error {
  override readonly name: string = "MoldauError";
  readonly code: string;
  readonly retriable: boolean;
  readonly remedy: string | undefined;

  constructor(message: string, options: MoldauErrorOptions) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = options.code;
    this.retriable = options.retriable ?? false;
    this.remedy = options.remedy;
  }
}

/** The message of anything that was thrown. */
export function messageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}

/** The result of a step whose failure needs no more than `undefined`. */
export function unlessThrown<T>(step: () => T): T | undefined {
  try {
    return step();
  } catch {
    return undefined;
  }
}
