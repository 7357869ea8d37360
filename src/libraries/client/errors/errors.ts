import { messageOf, MoldauError } from "../../../common/core/errors.ts";
import {
  ErrorCode,
  errorCodeOf,
  errorName,
  isRetriable,
} from "../../../common/protocol/error-code.ts";
import type { WireError } from "../../../common/wire/wire-error.ts";
import {
  errorFacts,
  type ClientErrorCode,
  type CodeOfCause,
  type ErrorCause,
  type KafkaErrorCode,
  type ProtocolErrorName,
} from "./error-facts.ts";
import { missingPermission, type RefusedRequest } from "./missing-permission.ts";
import { grantRemedy, type Permission } from "./permissions.ts";

export type { ClientErrorCode, ErrorCause, KafkaErrorCode, ProtocolErrorName };

/** What an error is about, as far as it is known. */
export interface KafkaErrorContext {
  /** Kafka's name of the API, such as `Fetch`. */
  readonly api?: string | undefined;
  readonly apiKey?: number | undefined;
  readonly apiVersion?: number | undefined;
  readonly correlationId?: number | undefined;
  readonly topic?: string | undefined;
  readonly partition?: number | undefined;
  readonly offset?: number | undefined;
  readonly group?: string | undefined;
  readonly transactionalId?: string | undefined;
  /** The address of the broker, as `host:port`. */
  readonly broker?: string | undefined;
  readonly nodeId?: number | undefined;
}

export interface KafkaErrorOptions {
  readonly code: KafkaErrorCode;
  /** The protocol's error code, if a broker sent one. */
  readonly errorCode?: number | undefined;
  readonly context?: KafkaErrorContext | undefined;
  readonly cause?: unknown;
  /** `retriable`, `fatal` and `needsRejoin` default to those of the code. */
  readonly retriable?: boolean | undefined;
  readonly fatal?: boolean | undefined;
  readonly needsRejoin?: boolean | undefined;
  /** Default: that of the code. */
  readonly remedy?: string | undefined;
}

/** The context of a broker's error, with what is known about the permissions of its request. */
export type RequestContext = KafkaErrorContext & Pick<RefusedRequest, "needs">;

/** The messages of brokers that only repeat the code of a refusal. */
const BARE_REFUSAL = /^(?:[\w ]*authorization failed\.?)?$/i;

/** Kafka's documentation of its error codes. */
const PROTOCOL_ERRORS_URL = "https://kafka.apache.org/protocol.html#protocol_error_codes";

/**
 * An error of Kafka's protocol, of a connection or of this client. `code` is the protocol's name, such as
 * `NOT_LEADER_OR_FOLLOWER`, or a {@link ClientErrorCode}. There is a subclass for each cause. {@link isKafkaError}
 * narrows an error to {@link AnyKafkaError}, over whose `code` a `switch` can be exhaustive.
 */
export class KafkaError extends MoldauError {
  override readonly name: string = "KafkaError";
  declare readonly code: KafkaErrorCode;
  /** The protocol's error code, or `undefined` if no broker sent one. */
  readonly errorCode: number | undefined;
  readonly context: KafkaErrorContext;
  /** Whether the client, producer or group member cannot continue and has to be replaced. */
  readonly fatal: boolean;
  /** Whether the member has to join its group again. */
  readonly needsRejoin: boolean;

  constructor(message: string, options: KafkaErrorOptions) {
    const { code, errorCode, context, cause, retriable, fatal, needsRejoin } = options;
    const facts = errorFacts[code];
    const remedy = options.remedy ?? facts.remedy;
    super(message, {
      code,
      retriable: retriable ?? isRetriableCode(code),
      cause,
      ...(remedy === undefined ? {} : { remedy }),
    });
    this.errorCode = errorCode;
    this.context = context ?? {};
    this.fatal = fatal ?? facts.fatal ?? false;
    this.needsRejoin = needsRejoin ?? facts.rejoin ?? false;
  }

  /** The URL of the code's documentation; `undefined` for codes of this client. */
  get helpUrl(): string | undefined {
    return protocolCode(this.code) === undefined ? undefined : PROTOCOL_ERRORS_URL;
  }
}

/** A broker cannot be reached, a connection was closed, or the peer is not a broker. */
export class ConnectionError extends KafkaError {
  override readonly name: string = "ConnectionError";
  declare readonly code: CodeOfCause<"connection">;
}

/** An operation took longer than its timeout. */
export class TimeoutError extends KafkaError {
  override readonly name: string = "TimeoutError";
  declare readonly code: CodeOfCause<"timeout">;
}

/** The caller's signal was aborted; `cause` is its reason. */
export class CancelledError extends KafkaError {
  override readonly name: string = "CancelledError";
  declare readonly code: CodeOfCause<"cancelled">;
}

/** The object was closed before or during the call. */
export class ClosedError extends KafkaError {
  override readonly name: string = "ClosedError";
  declare readonly code: CodeOfCause<"closed">;
}

/** TLS or authentication failed. */
export class AuthenticationError extends KafkaError {
  override readonly name: string = "AuthenticationError";
  declare readonly code: CodeOfCause<"authentication">;
}

/** The principal is not authorized. */
export class AuthorizationError extends KafkaError {
  override readonly name: string = "AuthorizationError";
  declare readonly code: CodeOfCause<"authorization">;
}

/** The broker does not support the request. */
export class UnsupportedError extends KafkaError {
  override readonly name: string = "UnsupportedError";
  declare readonly code: CodeOfCause<"unsupported">;
}

/** A topic or partition does not exist, or the broker does not lead it. */
export class PartitionError extends KafkaError {
  override readonly name: string = "PartitionError";
  declare readonly code: CodeOfCause<"partition">;
}

/** An offset is not in the log. */
export class OffsetError extends KafkaError {
  override readonly name: string = "OffsetError";
  declare readonly code: CodeOfCause<"offset">;
}

/** A record cannot be written or read. */
export class RecordError extends KafkaError {
  override readonly name: string = "RecordError";
  declare readonly code: CodeOfCause<"record">;
}

/** The coordinator of a group or transaction has moved, or is not ready. */
export class CoordinatorError extends KafkaError {
  override readonly name: string = "CoordinatorError";
  declare readonly code: CodeOfCause<"coordinator">;
}

/** A group refuses a member, its offsets or a request. */
export class GroupError extends KafkaError {
  override readonly name: string = "GroupError";
  declare readonly code: CodeOfCause<"group">;
}

/** An error of a transaction, or of a producer's epoch or sequence. */
export class TransactionError extends KafkaError {
  override readonly name: string = "TransactionError";
  declare readonly code: CodeOfCause<"transaction">;
}

/** Client and broker disagree about a session. The client starts a new one by itself. */
export class SessionError extends KafkaError {
  override readonly name: string = "SessionError";
  declare readonly code: CodeOfCause<"session">;
}

/** A quota is exceeded. */
export class QuotaError extends KafkaError {
  override readonly name: string = "QuotaError";
  declare readonly code: CodeOfCause<"quota">;
}

/** The request or an argument is invalid. */
export class RequestError extends KafkaError {
  override readonly name: string = "RequestError";
  declare readonly code: CodeOfCause<"request">;
}

/** The broker failed, or the cluster is inconsistent. */
export class BrokerError extends KafkaError {
  override readonly name: string = "BrokerError";
  declare readonly code: CodeOfCause<"broker">;
}

const classes = {
  connection: ConnectionError,
  timeout: TimeoutError,
  cancelled: CancelledError,
  closed: ClosedError,
  authentication: AuthenticationError,
  authorization: AuthorizationError,
  unsupported: UnsupportedError,
  partition: PartitionError,
  offset: OffsetError,
  record: RecordError,
  coordinator: CoordinatorError,
  group: GroupError,
  transaction: TransactionError,
  session: SessionError,
  quota: QuotaError,
  request: RequestError,
  broker: BrokerError,
} as const satisfies Readonly<Record<ErrorCause, typeof KafkaError>>;

/** Every error of the client, as a union over `code`. It includes subclasses with fields of their own. */
export type AnyKafkaError = {
  [C in ErrorCause]: KafkaError & { readonly code: CodeOfCause<C> };
}[ErrorCause];

/** Whether the value is an error of this client; then its `code` can be compared. */
export function isKafkaError(thrown: unknown): thrown is AnyKafkaError {
  return thrown instanceof KafkaError;
}

/** Creates an error of the class that belongs to the code. */
export function kafkaError(message: string, options: KafkaErrorOptions): KafkaError {
  return new classes[errorFacts[options.code].cause](message, options);
}

/** Whether the text is a code of this client's errors. */
export function isKafkaErrorCode(text: string): text is KafkaErrorCode {
  return Object.hasOwn(errorFacts, text);
}

/** Anything that was thrown as an error of the client. An unknown code becomes CONNECTION_CLOSED, a bug CLOSED. */
export function asKafkaError(thrown: unknown): KafkaError {
  if (thrown instanceof KafkaError) return thrown;
  if (!(thrown instanceof MoldauError)) {
    return clientError("CLOSED", messageOf(thrown), { cause: thrown });
  }
  const { message, code, retriable, remedy } = thrown;
  return kafkaError(message, {
    code: isKafkaErrorCode(code) ? code : "CONNECTION_CLOSED",
    retriable,
    cause: thrown,
    remedy,
  });
}

/** A failure of `src/common/wire` as the client's error with the same code. */
export function kafkaErrorOf(failure: WireError, remedy = failure.remedy): KafkaError {
  const { code, message, context, errorCode, detail, retriable, cause } = failure;
  if (code === "REFUSED") return brokerError(errorCode, context, detail, { remedy, cause });
  return clientError(code, message, { context, retriable, remedy, cause });
}

/** Creates an error that no broker sent. */
export function clientError(
  code: ClientErrorCode,
  message: string,
  details: Omit<KafkaErrorOptions, "code" | "errorCode"> = {},
): KafkaError {
  return kafkaError(message, { code, ...details });
}

/** Creates an error for a broker's error code. `detail` is the broker's message, if it sent one. */
export function brokerError(
  errorCode: number,
  { needs, ...context }: RequestContext,
  detail: string | null = null,
  details: Omit<KafkaErrorOptions, "code" | "errorCode" | "context"> = {},
): KafkaError {
  const code = protocolName(errorCode);
  const words = detail ?? "";
  const missing = missingPermission(errorCode, { ...context, needs });
  if (missing !== undefined) {
    const message = `${missing.sentence}${BARE_REFUSAL.test(words) ? "" : `: ${words}`} (${code})`;
    const remedy = details.remedy ?? missing.remedy;
    return kafkaError(message, { code, errorCode, context, ...details, remedy });
  }
  const subject = describeContext(context);
  const sentence = words === "" ? (errorFacts[code].sentence ?? "the broker refused") : words;
  const message = `${subject}${sentence} (${errorName(errorCode)})`;
  return kafkaError(message, { code, errorCode, context, ...details });
}

/** Throws {@link brokerError} unless the error code is NONE. */
export function throwOnError(
  errorCode: number,
  context: RequestContext,
  detail: string | null = null,
): void {
  if (errorCode !== ErrorCode.NONE) throw brokerError(errorCode, context, detail);
}

/**
 * Turns the refusal of a lookup into that of the request for which it was made, so that one ACL is enough. Returns
 * other errors unchanged.
 */
export function refusalOf<Thrown>(request: RequestContext, thrown: Thrown): Thrown | KafkaError {
  if (!(thrown instanceof AuthorizationError) || thrown.errorCode === undefined) return thrown;
  const context = { ...thrown.context, ...request };
  if (missingPermission(thrown.errorCode, context) === undefined) return thrown;
  return brokerError(thrown.errorCode, context);
}

/**
 * Gives a refusal the command that grants all permissions of its component, and returns other errors unchanged. If a line of
 * the former remedy begins with "Otherwise", that alternative stays.
 */
export function withGrant<Thrown>(
  thrown: Thrown,
  permissions: readonly Permission[],
): Thrown | KafkaError {
  if (!(thrown instanceof AuthorizationError)) return thrown;
  const remedy =
    grantRemedy(permissions) + (/\nOtherwise .*/s.exec(thrown.remedy ?? "")?.[0] ?? "");
  const { message, code, errorCode, context, retriable, fatal, cause } = thrown;
  return kafkaError(message, { code, errorCode, context, retriable, fatal, cause, remedy });
}

/** Whether the same call may succeed later. */
export function isRetriableError(thrown: unknown): boolean {
  return thrown instanceof MoldauError && thrown.retriable;
}

/** The same error with more context. */
export function withContext(error: KafkaError, context: KafkaErrorContext): KafkaError {
  const { message, code, errorCode, retriable, fatal, needsRejoin, remedy, cause } = error;
  return kafkaError(message, {
    code,
    errorCode,
    retriable,
    fatal,
    needsRejoin,
    remedy,
    cause,
    context: { ...error.context, ...context },
  });
}

/** The name of an error code. Unknown codes are UNKNOWN_SERVER_ERROR, as in Kafka. */
export function protocolName(errorCode: number): ProtocolErrorName {
  const name = errorName(errorCodeOf(errorCode));
  return isProtocolName(name) ? name : "UNKNOWN_SERVER_ERROR";
}

function isProtocolName(name: string): name is ProtocolErrorName {
  return name in ErrorCode && name !== "NONE";
}

function protocolCode(code: KafkaErrorCode): number | undefined {
  return isProtocolName(code) ? ErrorCode[code] : undefined;
}

function isRetriableCode(code: KafkaErrorCode): boolean {
  if (errorFacts[code].retriable === true) return true;
  const number = protocolCode(code);
  return number !== undefined && isRetriable(number);
}

function describeContext(context: KafkaErrorContext): string {
  const { topic, partition, group, transactionalId, broker, api } = context;
  if (topic !== undefined) {
    return partition === undefined ? `topic ${topic}: ` : `partition ${topic}-${partition}: `;
  }
  if (group !== undefined) return `group ${group}: `;
  if (transactionalId !== undefined) return `transactional id ${transactionalId}: `;
  if (broker !== undefined) return `${broker}: `;
  return api === undefined ? "" : `${api}: `;
}
