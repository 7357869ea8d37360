import { isTooLarge } from "../../../libraries/client/reading/unreadable-records.ts";
import { MoldauError, messageOf } from "../../../common/core/errors.ts";
import type { Problem } from "../shared/api.ts";
import { RegistryRefusal } from "../../../common/schemas/registry-client.ts";
import { ConditionRefusal } from "../../selection/refusal.ts";
import { remedyForUser } from "../../admin/names/acl-text.ts";

type Status = 400 | 401 | 403 | 404 | 409 | 413 | 429 | 500 | 503;

const statuses: Readonly<Record<string, Status>> = {
  BOOTSTRAP_FAILED: 503,
  HTTPS_REQUIRED: 403,
  LOGIN_FAILED: 401,
  LOGIN_LOCKED: 429,
  SASL_AUTHENTICATION_FAILED: 401,
  TOO_LARGE: 413,
  BAD_REQUEST: 400,
  INVALID_ARGUMENT: 400,
  UNKNOWN_TOPIC_OR_PARTITION: 404,
  UNKNOWN_TOPIC_ID: 404,
  GROUP_ID_NOT_FOUND: 404,
  CONNECTOR_NOT_FOUND: 404,
  BACKUP_NOT_FOUND: 404,
  SCHEMA_NOT_FOUND: 404,
  REGISTRY_UNAVAILABLE: 503,
  TOPIC_ALREADY_EXISTS: 409,
  NOTE_CHANGED: 409,
  PLAN_OUTDATED: 409,
  NON_EMPTY_GROUP: 409,
  TOPIC_AUTHORIZATION_FAILED: 403,
  GROUP_AUTHORIZATION_FAILED: 403,
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: 403,
  CLUSTER_AUTHORIZATION_FAILED: 403,
};

/** Status and body of the response for an error. The remedy of a refusal names `user`. */
export function problemOf(
  error: unknown,
  user?: string,
): {
  readonly status: Status;
  readonly body: Problem;
} {
  if (!(error instanceof MoldauError)) {
    return { status: 500, body: { code: "UNEXPECTED", message: messageOf(error) } };
  }
  const { code, retriable } = error;
  const remedy = isTooLarge(error.cause)
    ? "The console does not open a batch of this size. Use moldau consume or moldau replay."
    : error.remedy;
  // The body has the code as a field of its own.
  const message = error.message.replace(` (${code})`, "");
  const body = {
    code,
    message,
    ...(remedy === undefined ? {} : { remedy: remedyForUser(remedy, user) }),
    ...(error instanceof ConditionRefusal && { condition: error.condition }),
  };
  // Not 401, which would end the session at the console.
  if (error instanceof RegistryRefusal && [401, 403].includes(error.status)) {
    return { status: 403, body };
  }
  return { status: statuses[code] ?? (retriable ? 503 : 400), body };
}
