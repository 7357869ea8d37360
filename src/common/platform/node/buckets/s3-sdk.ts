/** Sets up AWS's SDK. It builds and signs requests and parses answers, but has no connections or settings of its own. */
import { Readable } from "node:stream";
import { S3, type S3ClientConfig } from "@aws-sdk/client-s3";
import { Sha256Node } from "@smithy/core/checksum";
import { buildQueryString, HttpResponse } from "@smithy/core/protocols";
import { SignatureV4 } from "@smithy/signature-v4";
import type { HeaderBag, HttpHandlerOptions, HttpRequest } from "@smithy/types";
import type { S3Credentials, S3Location } from "../../../core/bucket-location.ts";
import { DEFAULT_REGION } from "./aws-environment.ts";
import { HASHED_BYTES_PER_TURN, sha256Of } from "./body-hashes.ts";
import type { S3Answer, SignedRequest } from "./s3-connections.ts";

/** The SDK would take each missing option from `~/.aws/config` or from the environment. */
const FIXED_OPTIONS = {
  // The mode "auto" would ask the instance for its region.
  defaultsMode: "standard",
  // `S3Client` repeats requests and corrects the clock.
  maxAttempts: 1,
  retryMode: "standard",
  disableClockSkewCorrection: true,
  // Other stores refuse the newer checksums.
  requestChecksumCalculation: "WHEN_REQUIRED",
  responseChecksumValidation: "WHEN_REQUIRED",
  expectContinueHeader: false,
  ignoreConfiguredEndpointUrls: true,
  useArnRegion: false,
  useDualstackEndpoint: false,
  useFipsEndpoint: false,
  disableS3ExpressSessionAuth: true,
  authSchemePreference: [],
  sigv4aSigningRegionSet: [],
  userAgentAppId: "moldau",
} satisfies S3ClientConfig;
const ERROR_BYTES_MAX = 64 * 1024;
export const RANGE_NOT_SATISFIABLE = 416;

/** The SDK passes the options of a call to its request handler. */
export interface SendOptions extends HttpHandlerOptions {
  exchange(request: SignedRequest): Promise<S3Answer>;
}

export interface Signing {
  readonly region: string;
  readonly credentials: S3Credentials;
  readonly nowMs: () => number;
}

export function newSdk({ bucket, endpoint, pathStyle }: S3Location, signing: Signing): S3 {
  const { region, nowMs } = signing;
  const { sessionToken, accessKeyId, secretAccessKey } = signing.credentials;
  const credentials = { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
  const signer = new SignatureV4({
    service: "s3",
    region,
    credentials,
    // Web Crypto would wait for the threads that sync the logs.
    sha256: Sha256Node,
    // Unlike other services, S3 does not escape the path a second time.
    uriEscapePath: false,
  });
  return new S3({
    ...FIXED_OPTIONS,
    // The SDK refuses a region that cannot be in a host name, such as `my_site`. Other stores allow it.
    ...(endpoint === undefined ? { region } : { endpoint, region: DEFAULT_REGION }),
    forcePathStyle: bucket.includes(".") || (pathStyle ?? endpoint !== undefined),
    credentials,
    signer: {
      async sign(request) {
        const headers = { ...request.headers, ...(await bodyHashHeader(request)) };
        return signer.sign({ ...request, headers }, { signingDate: new Date(nowMs()) });
      },
    },
    requestHandler: { handle },
  });
}

/** The signer would hash a large body in one turn. It needs no second hash if it has an MD5 and TLS protects it from tampering. */
async function bodyHashHeader({ protocol, headers, body }: HttpRequest): Promise<HeaderBag> {
  if (!(body instanceof Uint8Array) || body.length <= HASHED_BYTES_PER_TURN) return {};
  const isUnsigned = protocol === "https:" && "content-md5" in headers;
  const hash = isUnsigned ? "UNSIGNED-PAYLOAD" : (await sha256Of(body)).toString("hex");
  return { "x-amz-content-sha256": hash };
}

async function handle(request: HttpRequest, options: SendOptions): Promise<{ response: unknown }> {
  const { method, protocol, path, query = {}, headers } = request;
  const url = new URL(`${protocol}//${headers["host"]}${path}`);
  url.search = buildQueryString(query);
  const body = typeof request.body === "string" ? Buffer.from(request.body) : request.body;
  const answer = await options.exchange({ method, url, headers, body });
  const isAfterEnd = answer.status === RANGE_NOT_SATISFIABLE && "range" in headers;
  const response = new HttpResponse({
    statusCode: isAfterEnd ? 200 : answer.status,
    headers: Object.fromEntries(
      Object.entries(answer.headers).map(([name, value]) => [name, String(value)]),
    ),
    body: Readable.from(answer.body.subarray(0, answer.status < 300 ? Infinity : ERROR_BYTES_MAX)),
  });
  return { response };
}
