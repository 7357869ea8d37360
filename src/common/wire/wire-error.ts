import { MoldauError } from "../core/errors.ts";
import type { TlsErrorCode } from "../platform/network.ts";
import { ErrorCode, errorName, isRetriable } from "../protocol/error-code.ts";
import type { SaslErrorCode } from "../security/sasl/sasl-error.ts";

/** Why there is no connection, or no response. */
export type WireErrorCode =
  /** The connection could not be opened; nothing was sent. */
  | "CONNECTION_FAILED"
  /** The connection was closed before the response; the broker may have executed the request. */
  | "CONNECTION_CLOSED"
  /** No response in time. */
  | "TIMED_OUT"
  /** The caller's signal was aborted; `cause` is its reason. */
  | "CANCELLED"
  /** This side closed the connection. */
  | "CLOSED"
  /** The broker serves no version of the API that this side speaks. */
  | "UNSUPPORTED_API"
  /** The peer does not speak Kafka's protocol. */
  | "NOT_KAFKA"
  /** The listener speaks TLS, this side plaintext. */
  | "TLS_REQUIRED"
  /** The listener requires authentication, and this side has no credentials. */
  | "SASL_REQUIRED"
  /** The broker answered ApiVersions, SaslHandshake or SaslAuthenticate with an error code. */
  | "REFUSED"
  | TlsErrorCode
  | SaslErrorCode;

const retriableCodes: ReadonlySet<WireErrorCode> = new Set<WireErrorCode>([
  "CONNECTION_FAILED",
  "CONNECTION_CLOSED",
  "TIMED_OUT",
]);

/** The request and the broker that an error is about, as far as they are known. */
export interface WireContext {
  /** Kafka's name of the API, such as `Fetch`. */
  readonly api?: string | undefined;
  readonly apiKey?: number | undefined;
  readonly apiVersion?: number | undefined;
  readonly correlationId?: number | undefined;
  /** The address of the broker, as `host:port`. */
  readonly broker?: string | undefined;
  readonly nodeId?: number | undefined;
}

interface WireErrorOptions {
  readonly context?: WireContext | undefined;
  readonly cause?: unknown;
  /** Default: that of the code. */
  readonly retriable?: boolean | undefined;
  readonly remedy?: string | undefined;
  /** With `REFUSED`. */
  readonly errorCode?: number | undefined;
  readonly detail?: string | undefined;
}

/** A connection could not be opened, or a request got no response. An error code in a response is no error here. */
export class WireError extends MoldauError {
  override readonly name = "WireError";
  declare readonly code: WireErrorCode;
  readonly context: WireContext;
  /** With `REFUSED` the protocol's error code, else NONE. */
  readonly errorCode: number;
  /** What the broker refused, where the error code does not say it. */
  readonly detail: string | undefined;

  constructor(code: WireErrorCode, message: string, options: WireErrorOptions = {}) {
    const { cause, retriable = retriableCodes.has(code), remedy } = options;
    super(message, { code, cause, retriable, ...(remedy === undefined ? {} : { remedy }) });
    this.context = options.context ?? {};
    this.errorCode = options.errorCode ?? ErrorCode.NONE;
    this.detail = options.detail;
  }

  /** The same error for one of the requests that it fails. */
  about(context: WireContext): WireError {
    return new WireError(this.code, this.message, {
      context: { ...this.context, ...context },
      cause: this.cause,
      retriable: this.retriable,
      remedy: this.remedy,
      errorCode: this.errorCode,
      detail: this.detail,
    });
  }
}

/** The error for a broker that answered the start of a connection with an error code. */
export function refused(
  errorCode: number,
  context: WireContext,
  explanation: { readonly detail?: string; readonly remedy?: string } = {},
): WireError {
  const { detail = "the broker refused" } = explanation;
  const message = `${context.broker ?? ""}: ${detail} (${errorName(errorCode)})`;
  const retriable = isRetriable(errorCode);
  return new WireError("REFUSED", message, { context, errorCode, retriable, ...explanation });
}

export function notKafka(where: string, what: string, cause?: unknown): WireError {
  const message = `${where} does not speak Kafka's protocol: ${what}`;
  return new WireError("NOT_KAFKA", message, { cause });
}
