import { unescape } from "node:querystring";
import type { ListObjectsV2Output } from "@aws-sdk/client-s3";
import {
  bucketUrl,
  isArchiveClass,
  isPlainKey,
  type S3Location,
} from "../../../core/bucket-location.ts";
import type { Clock } from "../../clock.ts";
import {
  type ByteRange,
  type CallOptions,
  checkKey,
  checkPrefix,
  type GetOptions,
  isObjectMissing,
  LIST_PAGE_MAX,
  type ListOptions,
  type ObjectPage,
  type ObjectSource,
  type ObjectStore,
} from "../../object-store.ts";
import type { Environment } from "./aws-environment.ts";
import { type Call, Calls } from "./calls.ts";
import { S3Client } from "./s3-client.ts";
import type { S3Answer } from "./s3-connections.ts";
import { checkRoot, unexpectedAnswerError } from "./s3-errors.ts";
import { RANGE_NOT_SATISFIABLE } from "./s3-sdk.ts";
import { S3Uploads } from "./s3-uploads.ts";

const PARTIAL_CONTENT = 206;
/**
 * If a prefix does not end in a slash, SeaweedFS 4.18 skips or repeats keys from the second page on. Only these servers get such
 * a request. The others are asked for the whole folder, and the tokens of those pages are marked.
 */
const PAGES_ANY_PREFIX = /^(?:AmazonS3|MinIO)/;
const OF_WHOLE_FOLDER = "\0";

/** Amazon S3, or a store that speaks its protocol. It uses no conditional writes and no batch deletion, in which stores differ. */
export class S3Store implements ObjectStore {
  readonly url: string;
  isVersioned = false;
  readonly #bucket: string;
  readonly #prefix: string;
  /** What precedes a key in messages. */
  readonly #shown: string;
  readonly #calls = new Calls();
  readonly #client: S3Client;
  readonly #uploads: S3Uploads;

  constructor(location: S3Location, env: Environment, clock: Clock) {
    this.url = bucketUrl(location);
    this.#bucket = location.bucket;
    this.#prefix = location.prefix;
    this.#shown = `s3://${location.bucket}/${location.prefix}`;
    this.#client = new S3Client(location, env, clock);
    this.#uploads = new S3Uploads(this.#client, location);
  }

  async put(
    key: string,
    content: Uint8Array | ObjectSource,
    options: CallOptions = {},
  ): Promise<void> {
    checkKey(key);
    await this.#calls.run(`write ${this.#shown}${key}`, options, (call) =>
      this.#uploads.put(call, this.#prefix + key, content),
    );
  }

  async get(key: string, options: GetOptions = {}): Promise<Buffer> {
    checkKey(key);
    const { range, into } = options;
    const Range = range && `bytes=${range.position}-${endOf(range) - 1}`;
    const input = { Bucket: this.#bucket, Key: this.#prefix + key, Range };
    return this.#calls.run(`read ${this.#shown}${key}`, options, (call) =>
      this.#client.send(call, {
        ask: (s3, sending) => s3.getObject(input, sending),
        into,
        read: (answer) => bytesOf(call, answer, range),
      }),
    );
  }

  async delete(key: string, options: CallOptions = {}): Promise<void> {
    checkKey(key);
    const input = { Bucket: this.#bucket, Key: this.#prefix + key };
    try {
      await this.#calls.run(`delete ${this.#shown}${key}`, options, (call) =>
        this.#client.send(call, {
          ask: (s3, sending) => s3.deleteObject(input, sending),
          read: (_, { DeleteMarker }) => {
            this.isVersioned ||= DeleteMarker === true;
          },
        }),
      );
    } catch (thrown) {
      if (!isObjectMissing(thrown)) throw thrown;
    }
  }

  async list(prefix: string, options: ListOptions = {}): Promise<ObjectPage> {
    checkPrefix(prefix);
    const start = this.#prefix + prefix;
    const folder = start.slice(0, start.lastIndexOf("/") + 1);
    return this.#calls.run(`list ${this.#shown}${prefix}`, options, async (call) => {
      const { page } = options;
      if (page?.startsWith(OF_WHOLE_FOLDER) !== true) {
        const { listed, server } = await this.#list(call, { start, asked: start }, options);
        const isReliable = start === folder || page !== undefined || PAGES_ANY_PREFIX.test(server);
        if (isReliable || listed.next === undefined) return listed;
      }
      const inFolder = { ...options, page: page?.slice(OF_WHOLE_FOLDER.length) };
      const { listed } = await this.#list(call, { start, asked: folder }, inFolder);
      return {
        ...listed,
        next: listed.next === undefined ? undefined : OF_WHOLE_FOLDER + listed.next,
      };
    });
  }

  close(): void {
    this.#calls.close();
    this.#client.close();
  }

  /** Asks for the keys with one prefix, and keeps those that have another, which may be longer. */
  async #list(
    call: Call,
    { asked, start }: { readonly asked: string; readonly start: string },
    options: ListOptions,
  ): Promise<{ readonly listed: ObjectPage; readonly server: string }> {
    const { page, limit = LIST_PAGE_MAX, shallow = false } = options;
    const input = {
      Bucket: this.#bucket,
      EncodingType: "url",
      MaxKeys: Math.min(limit, LIST_PAGE_MAX),
      Prefix: asked,
      Delimiter: shallow ? "/" : undefined,
      ContinuationToken: page,
    } as const;
    const { objects, folders, next, server } = await this.#client.send(call, {
      ask: (s3, sending) => s3.listObjectsV2(input, sending),
      read: ({ body, headers }, output) => {
        checkRoot(call.what, body, "ListBucketResult");
        return { ...pageOf(call, output, page), server: String(headers["server"]) };
      },
    });
    const relative = (key: string): string => key.slice(this.#prefix.length);
    // Other programs leave keys that no call here accepts, such as those that stand for empty folders.
    const isWanted = (key: string): boolean => key.startsWith(start) && isPlainKey(relative(key));
    const listed = {
      objects: objects
        .filter(({ key }) => isWanted(key))
        .map((object) => ({ ...object, key: relative(object.key) })),
      folders: folders.filter((one) => isWanted(one.slice(0, -1))).map(relative),
      next,
    };
    return { listed, server };
  }
}

function pageOf({ what }: Call, output: ListObjectsV2Output, page: string | undefined): ObjectPage {
  const next = output.IsTruncated === true ? (output.NextContinuationToken ?? "") : undefined;
  if (next !== undefined && (next === "" || next === page)) {
    throw unexpectedAnswerError(what, "does not lead to the next page");
  }
  const isEncoded = output.EncodingType === "url";
  const decoded = (key = ""): string => (isEncoded ? unescape(key.replaceAll("+", " ")) : key);
  const objects = (output.Contents ?? []).map((entry) => ({
    key: decoded(entry.Key),
    sizeBytes: Number(entry.Size),
    modifiedMs: Number(entry.LastModified),
    ...(isArchiveClass(entry.StorageClass ?? "") && { isArchived: true }),
  }));
  const folders = (output.CommonPrefixes ?? []).map((entry) => decoded(entry.Prefix));
  return { objects, folders, next };
}

/** HTTP has no empty range, so one byte is asked for instead. */
function endOf({ position, length }: ByteRange): number {
  return position + Math.max(1, length);
}

function bytesOf(
  { what }: Call,
  { status, headers, body }: S3Answer,
  range: ByteRange | undefined,
): Buffer {
  if (status === RANGE_NOT_SATISFIABLE) return Buffer.alloc(0);
  if (status !== PARTIAL_CONTENT) {
    // Without a length or chunks, a broken connection would look like the end of the object.
    if (
      headers.etag === undefined ||
      (headers["content-length"] ?? headers["transfer-encoding"]) === undefined
    ) {
      throw unexpectedAnswerError(what, "has no ETag or no length");
    }
    return range === undefined
      ? body
      : Buffer.from(body.subarray(range.position, range.position + range.length));
  }
  const [, first, total] = /^bytes (\d+)-\d+\/(\d+)$/.exec(headers["content-range"] ?? "") ?? [];
  if (
    range?.position !== Number(first) ||
    range.position + body.length !== Math.min(endOf(range), Number(total))
  ) {
    throw unexpectedAnswerError(what, "has another range than the request");
  }
  return body.subarray(0, range.length);
}
