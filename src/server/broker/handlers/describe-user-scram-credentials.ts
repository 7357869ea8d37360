import { valuesByKey } from "../../../common/core/persistent-map.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  describeUserScramCredentialsRequest,
  describeUserScramCredentialsResponse,
  type DescribeUserScramCredentialsRequest,
  type DescribeUserScramCredentialsResponseInput,
} from "../../../common/protocol/messages/describe-user-scram-credentials.ts";
import type { RequestContext } from "../request/request-context.ts";
import { route, type Uses } from "./route.ts";

type Result = NonNullable<DescribeUserScramCredentialsResponseInput["results"]>[number];
type CredentialInfos = Result["credentialInfos"];

/** DescribeUserScramCredentials, version 0 (KIP-554): mechanisms and iterations, never keys. */
function handle(
  { users }: DescribeUserScramCredentialsRequest,
  _context: RequestContext,
  { metadata }: Uses<"metadata">,
): DescribeUserScramCredentialsResponseInput {
  const known = new Map<string, { mechanism: number; iterations: number }[]>();
  for (const { user, mechanism, iterations } of valuesByKey(metadata.image.scram)) {
    known.set(user, [...(known.get(user) ?? []), { mechanism, iterations }]);
  }
  const times = new Map<string, number>();
  for (const { name } of users ?? []) times.set(name, (times.get(name) ?? 0) + 1);
  const wanted = users === null || users.length === 0 ? known.keys() : times.keys();
  const results = Array.from(wanted, (user) =>
    (times.get(user) ?? 1) > 1 ? twice(user) : resultOf(user, known.get(user)),
  );
  return { errorCode: ErrorCode.NONE, errorMessage: "", results };
}

function twice(user: string): Result {
  return {
    user,
    errorCode: ErrorCode.DUPLICATE_RESOURCE,
    errorMessage: `Cannot describe SCRAM credentials for the same user twice in a single request: ${user}`,
  };
}

function resultOf(user: string, credentialInfos: CredentialInfos): Result {
  if (credentialInfos !== undefined) {
    return { user, errorCode: ErrorCode.NONE, errorMessage: "", credentialInfos };
  }
  return {
    user,
    errorCode: ErrorCode.RESOURCE_NOT_FOUND,
    errorMessage: `Attempt to describe a user credential that does not exist: ${user}`,
  };
}

export const describeUserScramCredentials = route(
  describeUserScramCredentialsRequest,
  describeUserScramCredentialsResponse,
  handle,
);
