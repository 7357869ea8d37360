import { MoldauError, messageOf } from "../../../common/core/errors.ts";
import { sufficientLimit } from "../../../libraries/client/producer/records/producer-error.ts";
import { ExitCode } from "./exit-code.ts";
import { paintFor, type Terminal } from "./terminal.ts";
import { escapeMessage } from "./control-characters.ts";
import { remedyForUser } from "../../admin/names/acl-text.ts";
import { loggedInUser } from "./logged-in-user.ts";
import { hideLogins } from "../../../common/core/settings/hide-logins.ts";
import { inChosenCluster } from "./chosen-cluster.ts";

/**
 * Why a command failed: a sentence with the cause, a remedy, and a code to search for.
 */
export class Problem extends Error {
  override readonly name = "Problem";
  readonly code: string;
  readonly remedy: string | undefined;
  readonly exitCode: ExitCode;
  /** More problems of the same kind, such as other wrong settings of a file. */
  readonly others: readonly { readonly message: string; readonly remedy: string | undefined }[];

  constructor(
    code: string,
    message: string,
    options: {
      readonly remedy?: string | undefined;
      readonly exitCode?: ExitCode;
      readonly cause?: unknown;
      readonly others?: Problem["others"];
    } = {},
  ) {
    super(hideLogins(message), options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.remedy = options.remedy && hideLogins(options.remedy);
    this.exitCode = options.exitCode ?? ExitCode.failed;
    this.others = options.others ?? [];
  }
}

/** A mistake in the command line or in a file of the user. */
export function usageProblem(message: string, remedy?: string): Problem {
  return new Problem("MLD2001", message, { remedy, exitCode: ExitCode.usage });
}

interface Known {
  readonly code: string;
  readonly exitCode?: ExitCode;
  readonly remedy?: string;
}

const REFUSED: Known = { code: "MLD3020", exitCode: ExitCode.notAuthorised };

/** Codes of errors from other modules, with a remedy where the error has none, or one for programmers. */
const known: Readonly<Record<string, Known>> = {
  INVALID_CONFIG: { code: "MLD1001" },
  LOG_DIRECTORY_UNREADABLE: { code: "MLD1005" },
  LOG_DIRECTORY_UNUSABLE: { code: "MLD1005" },
  LOG_DIRECTORY_TIERED: { code: "MLD1005" },
  BUCKET_MISSING: { code: "MLD1005" },
  LOCK_ADDON_UNAVAILABLE: { code: "MLD1005" },
  LEADER_EPOCHS_LOST: { code: "MLD1005" },
  LOG_DIRECTORY_FOREIGN: { code: "MLD1006" },
  LOG_DIRECTORY_OFFLINE: { code: "MLD1008" },
  LOG_DIRECTORY_UNFORMATTED: { code: "MLD1012" },
  LOG_FOLDER_UNKNOWN: { code: "MLD1013" },
  LOG_FOLDER_TWICE: { code: "MLD1013" },
  LOG_DIRECTORY_OUTDATED: { code: "MLD1013" },
  METADATA_LOG_MISPLACED: { code: "MLD1013" },
  QUORUM_NOT_SUPPORTED: { code: "MLD1014" },
  QUORUM_FORMED_ANEW: { code: "MLD1014" },
  QUORUM_RECOVERY_REFUSED: { code: "MLD1014" },
  QUORUM_STATE_DAMAGED: { code: "MLD1015" },
  SNAPSHOT_DAMAGED: { code: "MLD1015" },
  SNAPSHOT_MISSING: { code: "MLD1015" },
  STORAGE_FILE_DAMAGED: { code: "MLD1015" },
  METADATA_REPLAY: { code: "MLD1015" },
  CORRUPT_RECORDS: { code: "MLD1015" },
  METADATA_LOG_FAILED: { code: "MLD1016" },
  METADATA_LOG_FULL: { code: "MLD1016" },
  FORMAT_QUORUM: { code: "MLD1017", exitCode: ExitCode.usage },
  FORMAT_FEATURE: { code: "MLD1017", exitCode: ExitCode.usage },
  FORMAT_RELEASE: { code: "MLD1017", exitCode: ExitCode.usage },
  FORMAT_SCRAM: { code: "MLD1017", exitCode: ExitCode.usage },
  BUCKET_CLAIMED: { code: "MLD1019" },
  BUCKET_MISMATCH: { code: "MLD1035" },
  BUCKET_USED_BY_COPY: { code: "MLD1036" },
  RESTORE_REFUSED: { code: "MLD1020" },
  BACKUP_DAMAGED: { code: "MLD1021" },
  BACKUP_TOO_NEW: { code: "MLD1021" },
  BACKUP_UNAVAILABLE: { code: "MLD1029" },
  BACKUP_NOT_FOUND: { code: "MLD1030", exitCode: ExitCode.notFound },
  BACKUP_REFUSED: { code: "MLD1031" },
  BACKUP_INTERRUPTED: { code: "MLD1031", remedy: "check moldau cluster health, and try again" },
  TOPIC_RESTORE_REFUSED: { code: "MLD1032" },
  TOPIC_RESTORE_STALLED: { code: "MLD1033" },
  BACKUP_NOT_WHOLE: { code: "MLD1040" },
  BACKUP_COPY_REFUSED: { code: "MLD1041" },
  BACKUP_OVERTAKEN: { code: "MLD1042" },
  RETENTION_TOO_SHORT: { code: "MLD3022" },
  APPLY_FAILED: { code: "MLD1043" },
  DAMAGE_UNKNOWN: { code: "MLD1045" },
  LOSS_REFUSED: { code: "MLD1046" },
  PROTECTION_LOST: { code: "MLD1026" },
  NODE_FOLDERS_FOREIGN: { code: "MLD1027" },
  ALREADY_FORMATTED: { code: "MLD1011" },
  DISK_FULL: { code: "MLD1007", remedy: "free some space, or choose another --data" },
  DISK_DENIED: { code: "MLD1005", remedy: "choose another --data, or change the permissions" },
  DISK_FAILED: { code: "MLD1008", remedy: "check the disk, and the log of the system" },
  BOOTSTRAP_FAILED: {
    code: "MLD3001",
    remedy:
      "start a broker with: moldau dev, or name another with -b host:port; moldau doctor finds out more",
  },
  CONNECTION_CLOSED: { code: "MLD3002", remedy: "find out why: moldau doctor" },
  NOT_KAFKA: {
    code: "MLD3003",
    remedy: "give -b the port of a broker's listener for clients",
  },
  UNSUPPORTED_API: { code: "MLD3004" },
  UNSUPPORTED_VERSION: { code: "MLD3004" },
  TIMED_OUT: {
    code: "MLD3005",
    exitCode: ExitCode.timedOut,
    remedy: "try again, or wait longer with --timeout",
  },
  REQUEST_TIMED_OUT: { code: "MLD3005", exitCode: ExitCode.timedOut },
  CANCELLED: { code: "MLD3006" },
  TLS_OPTIONS: {
    code: "MLD3007",
    remedy: "check --ca, --cert and --cert-key, and the passwords of stores",
  },
  TLS_REQUIRED: {
    code: "MLD3008",
    remedy:
      "add --tls, and --ca if you have your own CA; or give a client file of moldau secure to --command-config",
  },
  TLS_NOT_SPOKEN: {
    code: "MLD3008",
    remedy:
      "this port is not secured; if it should be, run moldau secure with the node's data folder as --data, and restart the node; otherwise remove --tls, or give -b the port of a listener with TLS",
  },
  TLS_INTERRUPTED: { code: "MLD3008" },
  TLS_UNKNOWN_CA: {
    code: "MLD3008",
    remedy: "give the certificate of the CA that signed it: --ca ca.pem",
  },
  TLS_WRONG_HOST: {
    code: "MLD3008",
    remedy: "connect with a host name from the certificate",
  },
  TLS_CERTIFICATE_EXPIRED: { code: "MLD3008" },
  TLS_CERTIFICATE_REFUSED: {
    code: "MLD3008",
    exitCode: ExitCode.notAuthorised,
    remedy: "give a certificate that the broker trusts: --cert me.pem --cert-key me.key",
  },
  TLS_FAILED: { code: "MLD3008" },
  UNKNOWN_TOPIC_OR_PARTITION: { code: "MLD3010", exitCode: ExitCode.notFound },
  UNKNOWN_TOPIC_ID: { code: "MLD3010", exitCode: ExitCode.notFound },
  GROUP_ID_NOT_FOUND: { code: "MLD3011", exitCode: ExitCode.notFound },
  RESOURCE_NOT_FOUND: { code: "MLD3012", exitCode: ExitCode.notFound },
  TRANSACTIONAL_ID_NOT_FOUND: { code: "MLD3012", exitCode: ExitCode.notFound },
  BROKER_ID_NOT_REGISTERED: { code: "MLD3012", exitCode: ExitCode.notFound },
  SCHEMA_NOT_FOUND: { code: "MLD3012", exitCode: ExitCode.notFound },
  NON_EMPTY_GROUP: { code: "MLD3013", remedy: "stop its members first" },
  GROUP_SUBSCRIBED_TO_TOPIC: {
    code: "MLD3013",
    remedy: "stop the members that read the topic first",
  },
  TOPIC_ALREADY_EXISTS: {
    code: "MLD3016",
    remedy: "leave it as it is with --if-not-exists, or change it: moldau topic alter",
  },
  SECURITY_DISABLED: {
    code: "MLD3017",
    remedy: "set authorizer.class.name on all nodes, and super.users with it",
  },
  TOPIC_AUTHORIZATION_FAILED: REFUSED,
  GROUP_AUTHORIZATION_FAILED: REFUSED,
  CLUSTER_AUTHORIZATION_FAILED: REFUSED,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: REFUSED,
  DELEGATION_TOKEN_AUTHORIZATION_FAILED: REFUSED,
  SASL_AUTHENTICATION_FAILED: {
    ...REFUSED,
    remedy:
      "check user, password (or token) and --sasl-mechanism; SCRAM-SHA-256 and -512 have separate credentials",
  },
  SASL_REQUIRED: { ...REFUSED, remedy: "log in with --user, and the password in $MOLDAU_PASSWORD" },
  UNSUPPORTED_SASL_MECHANISM: { ...REFUSED, remedy: "choose one of these with --sasl-mechanism" },
  ILLEGAL_SASL_STATE: {
    code: "MLD3020",
    remedy: "remove --user, or give -b the port of a listener with SASL",
  },
  SASL_IAM_FAILED: REFUSED,
  SASL_TOKEN_REFUSED: REFUSED,
  SASL_TOKEN_UNAVAILABLE: {
    ...REFUSED,
    remedy: "check sasl.oauthbearer.token.endpoint.url, the client's id and secret, and the scope",
  },
  SASL_OPTIONS: {
    code: "MLD2002",
    exitCode: ExitCode.usage,
    remedy: "check the properties sasl.oauthbearer.…: moldau help connection",
  },
  TOO_FEW_BROKERS: { code: "MLD2001", exitCode: ExitCode.usage },
  CLUSTER_ID_UNREADABLE: { code: "MLD2001", exitCode: ExitCode.usage },
  TEXT_UNREADABLE: { code: "MLD2001", exitCode: ExitCode.usage },
  INVALID_SCHEMA_FILES: { code: "MLD2001", exitCode: ExitCode.usage },
  INVALID_DECLARATION: { code: "MLD2001", exitCode: ExitCode.usage },
  BAD_REQUEST: { code: "MLD2001", exitCode: ExitCode.usage },
  NO_OFFSETS_TO_RESET: { code: "MLD3011", remedy: "name the topics: -t orders" },
  PLAN_OUTDATED: { code: "MLD3021", remedy: "run the command again, and check the new plan" },
  CHANGE_REFUSED: { code: "MLD3018" },
  CHANGE_SKIPPED: { code: "MLD3019" },
  NODE_CHANGE_REFUSED: { code: "MLD3030" },
  MOVE_INCOMPLETE: { code: "MLD3031" },
  INVALID_ARGUMENT: { code: "MLD2002", exitCode: ExitCode.usage },
  INVALID_ADDRESS: { code: "MLD2002", exitCode: ExitCode.usage },
};

/** Controllers send one of these texts for each topic of a request that exceeds their limit. */
const TOO_LARGE_CHANGE =
  /Excessively large number of partitions|one for each topic, partition and setting/;

function tooLargeChange(cause: MoldauError): Problem {
  const message = "one command can change at most 10,000 topics, partitions and settings together";
  return new Problem(cause.code, message, {
    remedy:
      "name fewer topics in each command; give a larger topic its partitions in steps, with moldau topic alter TOPIC -p COUNT",
    cause,
  });
}

/** The remedy for an error with this code, in terms of the command line. */
export function remedyFor(code: string): string | undefined {
  return known[code]?.remedy;
}

const STORAGE_REMEDY =
  "run moldau cluster health, which names a full disk or a damaged partition, and the remedy";

/** The remedy if a broker's storage error has caused a timeout. */
function storageRemedy(cause: unknown): string | undefined {
  if (!(cause instanceof MoldauError)) return undefined;
  if (cause.code === "KAFKA_STORAGE_ERROR") return cause.remedy ?? STORAGE_REMEDY;
  return storageRemedy(cause.cause);
}

/** INVALID_CONFIG from a broker is not a mistake in this node's configuration, which has the same code. */
function knownOf(error: MoldauError): Known {
  const { cause } = error;
  const isWrapped = error.code === "BOOTSTRAP_FAILED" && cause instanceof MoldauError;
  if (isWrapped && /^(?:SASL|TLS)_/.test(cause.code)) return knownOf(cause);
  const remedy = error.code === "TIMED_OUT" ? storageRemedy(cause) : undefined;
  if (remedy !== undefined) return { ...known.TIMED_OUT!, remedy };
  const status = error.code === "REGISTRY_REFUSED" && "status" in error ? error.status : undefined;
  if (status === 401 || status === 403)
    return { code: error.code, exitCode: ExitCode.notAuthorised };
  const isFromBroker = "errorCode" in error && error.errorCode !== undefined;
  const limit = sufficientLimit(error);
  if (limit !== undefined) {
    const flag = isFromBroker ? "" : `add -X max.request.size=${limit.bytes}, and if necessary `;
    return { code: error.code, remedy: `${flag}raise the topic's limit: ${limit.command}` };
  }
  const found = isFromBroker && error.code === "INVALID_CONFIG" ? undefined : known[error.code];
  return found ?? { code: error.code };
}

/** Turns anything thrown into a problem. An unexpected error is a defect of Moldau and keeps its stack. */
export function problemOf(thrown: unknown): Problem {
  if (thrown instanceof Problem) return thrown;
  if (thrown instanceof MoldauError) {
    const isOfTopics = thrown.message.startsWith("topic ");
    if (thrown.code === "POLICY_VIOLATION" && isOfTopics && TOO_LARGE_CHANGE.test(thrown.message))
      return tooLargeChange(thrown);
    const { code, exitCode, remedy } = knownOf(thrown);
    return new Problem(code, withoutCode(thrown.message, code), {
      remedy: remedy ?? thrown.remedy,
      exitCode: exitCode ?? ExitCode.failed,
      cause: thrown,
    });
  }
  const stack = thrown instanceof Error ? thrown.stack : undefined;
  return new Problem("MLD9000", stack ?? messageOf(thrown), {
    remedy: "this is a bug in Moldau; please report it with the lines above",
    cause: thrown,
  });
}

/** Removes the code from the end of a message: it is printed in front of it. */
function withoutCode(message: string, code: string): string {
  return message.endsWith(` (${code})`) ? message.slice(0, -` (${code})`.length) : message;
}

/** The response of a broker; `undefined` if it does not serve the API, or not for this client. */
export async function optionalResponse<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await response;
  } catch (thrown) {
    const { code } = problemOf(thrown);
    if (code === "MLD3004" || code === "MLD3020") return undefined;
    throw thrown;
  }
}

/** Remedies of other modules are sentences; on the command line they follow a colon. */
export function afterColon(remedy: string): string {
  const isSentence = /^(?!Moldau\b)[A-Z][a-z]/.test(remedy) && !remedy.slice(0, -1).includes(". ");
  if (!isSentence) return remedy;
  return (remedy[0]?.toLowerCase() ?? "") + remedy.slice(1).replace(/\.$/, "");
}

/** Pino's level of an error that ends the process. */
const FATAL_LEVEL = 60;

/** Prints why a node ends to stderr, as JSON that also has the level, time and message of a log line. */
export function logProblem({ stderr, platform }: Terminal, problem: Problem): void {
  const { code } = problem;
  const time = platform.clock.nowMs();
  for (const { message: error, remedy } of [problem, ...problem.others]) {
    const line = { error, code, remedy, level: FATAL_LEVEL, time, msg: error };
    stderr.write(`${JSON.stringify(line)}\n`);
  }
}

/** Prints a problem to stderr: as two lines, or as one JSON object. */
export function printProblem(terminal: Terminal, problem: Problem, asJson: boolean): void {
  const paint = paintFor(terminal, terminal.stderr);
  const { code } = problem;
  for (const { message, remedy: general } of [problem, ...problem.others]) {
    const remedy =
      general && inChosenCluster(terminal.stderr, remedyForUser(general, loggedInUser(terminal)));
    if (asJson) {
      terminal.stderr.write(`${escapeMessage(JSON.stringify({ error: message, code, remedy }))}\n`);
      continue;
    }
    const fix = remedy === undefined ? "" : `\n  ${paint.dim("fix:")} ${afterColon(remedy)}`;
    terminal.stderr.write(escapeMessage(`${paint.red(code)} ${message}${fix}\n`));
  }
}
