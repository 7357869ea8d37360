/** Decides what a failed request to S3 means, and what the operator should do. */
import type { S3Credentials } from "../../../core/bucket-location.ts";
import { messageOf } from "../../../core/errors.ts";
import { missingError, ObjectStoreError, type ObjectStoreErrorKind } from "../../object-store.ts";

const DETAIL_LENGTH_MAX = 300;
const CHECK_ENDPOINT =
  "Check that the endpoint is the S3 address of the store, with the right scheme and port.";
const KMS_PERMISSIONS =
  "If a KMS key encrypts the objects, allow kms:GenerateDataKey and kms:Decrypt on that key.";

/** The first row that matches the status and the code, as in `404 NoSuchBucket`, counts. */
const MEANINGS: readonly (readonly [RegExp, ObjectStoreErrorKind, string])[] = [
  [/ NoSuchBucket$/, "no-bucket", "Create the bucket, or correct its name."],
  [
    / (InvalidAccessKeyId|SignatureDoesNotMatch)$/,
    "denied",
    "Check the id and the secret of the access key, and that they belong to this store.",
  ],
  [
    / (ExpiredToken|InvalidToken|TokenRefreshRequired)$/,
    "denied",
    "Restart with a new session token, or use a role, whose keys are renewed.",
  ],
  [/ RequestTimeTooSkewed$/, "denied", "Set the clock of this machine."],
  [
    / InvalidObjectState$/,
    "denied",
    "Restore the object from the archive, and remove the lifecycle rule, archive tier or storage class that put it there.",
  ],
  [
    /^429|Throttl| (SlowDown|TooManyRequestsException|(Request|Bandwidth)?LimitExceeded(Exception)?)$/,
    "unavailable",
    "If this continues, send fewer requests: raise segment.bytes, or limit the rates of copying and reading. With a KMS key, enable S3 Bucket Keys.",
  ],
  [
    /^4\d\d kms[.:]/i,
    "denied",
    `Check that the KMS key exists in the region of the bucket and is enabled. ${KMS_PERMISSIONS}`,
  ],
  [
    / MaxVersionsExceeded$/,
    "denied",
    "Add a lifecycle rule that expires noncurrent versions; see docs/operate/buckets.md#versioning-and-object-lock.",
  ],
  [/ InvalidStorageClass$/, "invalid", "Correct rsm.config.storage.s3.storage.class."],
  [
    /^3| (AuthorizationHeaderMalformed|IllegalLocationConstraintException|InvalidRegion)$/,
    "invalid",
    "Check the endpoint, and set AWS_REGION to the region of the bucket.",
  ],
  [
    /^40[13]/,
    "denied",
    `Allow s3:GetObject, s3:PutObject, s3:DeleteObject and s3:AbortMultipartUpload on the objects, and s3:ListBucket on the bucket. ${KMS_PERMISSIONS}`,
  ],
  [
    /^(200|408|409|5(?!01))| (RequestTimeout|IncompleteBody|BadDigest|XAmzContentSHA256Mismatch|NoSuchUpload)$/,
    "unavailable",
    "Check the health and the free space of the store.",
  ],
];

/** Reads a field of an error's XML. The SDK copies those to its exception. */
export function fieldOf(thrown: unknown, name: "Code" | "Region"): string | undefined {
  const value: unknown = thrown instanceof Error ? Reflect.get(thrown, name) : undefined;
  return typeof value === "string" ? value : undefined;
}

export function refusalError(
  what: string,
  { status, thrown }: { readonly status: number; readonly thrown: unknown },
  credentials: S3Credentials,
): ObjectStoreError {
  const code = fieldOf(thrown, "Code");
  if (status < 300 && code === undefined) return unexpectedAnswerError(what, "is malformed");
  const summary = `${status} ${code ?? ""}`.trim();
  // The 404 of a proxy, or of a missing bucket, does not prove that an object is gone.
  if (summary === "404 NoSuchKey") return missingError(what);
  const [, kind = "invalid", remedy = CHECK_ENDPOINT] =
    MEANINGS.find(([pattern]) => pattern.test(summary)) ?? [];
  const hasMessage = code !== undefined && messageOf(thrown) !== "UnknownError";
  let detail = hasMessage ? `${summary} (${messageOf(thrown)})` : summary;
  for (const secret of [
    credentials.sessionToken,
    credentials.secretAccessKey,
    credentials.accessKeyId,
  ]) {
    if (secret !== undefined) detail = detail.replaceAll(secret, "[hidden]");
  }
  detail = detail.replace(/\p{Cc}+/gu, " ").slice(0, DETAIL_LENGTH_MAX);
  return new ObjectStoreError(kind, `cannot ${what}: the store answers ${detail}`, { remedy });
}

export function connectionError(what: string, url: URL, cause: unknown): ObjectStoreError {
  // A name with several addresses fails with one error for each, and no message of its own.
  const reason = messageOf(cause instanceof AggregateError ? cause.errors[0] : cause).trim();
  const remedy = /certificate/i.test(reason)
    ? "Check the host name of the endpoint. If the store has its own CA, name that certificate in AWS_CA_BUNDLE."
    : `Check that the store runs and that this machine can reach it. ${CHECK_ENDPOINT}`;
  return new ObjectStoreError(
    "unavailable",
    `cannot ${what}: no complete answer from ${url.origin}: ${reason}`,
    { remedy },
  );
}

/** The SDK ignores the name of the root element, so it takes a web page for an empty result. */
export function checkRoot(what: string, body: Buffer, name: string): void {
  if (!body.toString().trimEnd().endsWith(`</${name}>`))
    throw unexpectedAnswerError(what, `is not a ${name}`);
}

/** A success that S3 would not report like this. To believe it could lose a segment, or hide the objects of a bucket. */
export function unexpectedAnswerError(what: string, flaw: string): ObjectStoreError {
  return new ObjectStoreError("unavailable", `cannot ${what}: the answer ${flaw}`, {
    remedy: CHECK_ENDPOINT,
  });
}
