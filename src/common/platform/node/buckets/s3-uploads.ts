import { getFips } from "node:crypto";
import type { PutObjectOutput, PutObjectRequest, UploadPartRequest } from "@aws-sdk/client-s3";
import type { S3Location } from "../../../core/bucket-location.ts";
import { Semaphore } from "../../../core/semaphore.ts";
import { type ObjectSource, ObjectStoreError, sourceOf } from "../../object-store.ts";
import { untilAborted } from "../../waiting.ts";
import { hashInTurns } from "./body-hashes.ts";
import type { Call } from "./calls.ts";
import type { S3Client } from "./s3-client.ts";
import { checkRoot, unexpectedAnswerError } from "./s3-errors.ts";

const MIB = 1024 * 1024;
const PART_BYTES = 8 * MIB;
/** The limit for the buffers of all uploads together. A larger part is sent alone. */
export const UPLOAD_BUFFER_BYTES_MAX = 48 * MIB;
const PARTS_AT_ONCE = 3;
/** S3's limit. */
const PARTS_MAX = 10_000;
/** A short read leaves the threads of the disk to consumers. */
const READ_BYTES = MIB;
const ABORT_TIMEOUT_MS = 2000;

type Target = PutObjectRequest | UploadPartRequest;
type Upload = Omit<UploadPartRequest, "PartNumber">;

interface Part {
  readonly source: ObjectSource;
  readonly position: number;
  /** Resolves when the part before has been read. That part has got its buffer first, so the wait cannot block it. */
  readonly previous?: Promise<void>;
  readonly onRead?: () => void;
}

/** Uploads objects, large ones in parts of equal size, through a bounded set of buffers. */
export class S3Uploads {
  readonly #client: S3Client;
  readonly #partBytes: number;
  readonly #checksEtag: boolean;
  readonly #object: Omit<PutObjectRequest, "Key">;
  readonly #memory = new Semaphore(UPLOAD_BUFFER_BYTES_MAX);
  /** Buffers of whole parts. The garbage collector takes them when uploads pause. */
  readonly #spare: WeakRef<Buffer>[] = [];

  constructor(
    client: S3Client,
    { bucket, partBytes = PART_BYTES, storageClass, kmsKey, checksEtag = true }: S3Location,
  ) {
    this.#client = client;
    this.#partBytes = partBytes;
    this.#checksEtag = checksEtag && kmsKey === undefined;
    this.#object = {
      Bucket: bucket,
      ContentType: "application/octet-stream",
      // Other stores have classes that the SDK does not list.
      StorageClass: storageClass as PutObjectRequest["StorageClass"],
      ...(kmsKey !== undefined && { ServerSideEncryption: "aws:kms", SSEKMSKeyId: kmsKey }),
    };
  }

  async put(call: Call, key: string, content: Uint8Array | ObjectSource): Promise<void> {
    const source = sourceOf(content);
    const target = { ...this.#object, Key: key };
    if (source.sizeBytes > this.#partBytes) await this.#putInParts(call, target, source);
    else if (content instanceof Uint8Array) await this.#send(call, target, content);
    else await this.#sendPart(call, target, { source, position: 0 });
  }

  async #putInParts(call: Call, object: PutObjectRequest, source: ObjectSource): Promise<void> {
    if (source.sizeBytes > PARTS_MAX * this.#partBytes) {
      throw new ObjectStoreError(
        "invalid",
        `cannot ${call.what}: it needs more than ${PARTS_MAX} parts`,
        {
          remedy: "Raise rsm.config.storage.s3.multipart.upload.part.size.",
        },
      );
    }
    const UploadId = await this.#client.send(call, {
      ask: (s3, sending) => s3.createMultipartUpload(object, sending),
      read: (_, output) => {
        if (output.UploadId === undefined)
          throw unexpectedAnswerError(call.what, "has no UploadId");
        return output.UploadId;
      },
    });
    const upload = { Bucket: object.Bucket, Key: object.Key, UploadId };
    try {
      const tags = await this.#sendParts(call, upload, source);
      const Parts = tags.map((ETag, index) => ({ ETag, PartNumber: index + 1 }));
      await this.#client.send(call, {
        ask: (s3, sending) =>
          s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts } }, sending),
        read: ({ body }) => checkRoot(call.what, body, "CompleteMultipartUploadResult"),
      });
    } catch (thrown) {
      // Parts cost money until they are removed. If this fails too, they are left to a lifecycle rule.
      const cleanUp = { what: call.what, signal: new AbortController().signal };
      await this.#client
        .send(cleanUp, {
          ask: (s3, sending) => s3.abortMultipartUpload(upload, sending),
          timeoutMs: ABORT_TIMEOUT_MS,
          read: () => undefined,
        })
        .catch(() => undefined);
      throw thrown;
    }
  }

  /** Resolves with the ETag of each part. After a failure it waits for the other parts, which may still read the source. */
  async #sendParts(call: Call, upload: Upload, source: ObjectSource): Promise<string[]> {
    const tags: string[] = [];
    let previous = Promise.resolve();
    let next = 0;
    const sendRest = async (): Promise<void> => {
      while (next * this.#partBytes < source.sizeBytes) {
        const index = next++;
        const target = { ...upload, PartNumber: index + 1 };
        const read = Promise.withResolvers<void>();
        const part = { source, position: index * this.#partBytes, previous, onRead: read.resolve };
        previous = read.promise;
        tags[index] = await this.#sendPart(call, target, part);
      }
    };
    await Promise.all(
      Array.from({ length: PARTS_AT_ONCE }, () =>
        sendRest().catch((thrown: unknown) => call.abort(thrown)),
      ),
    );
    call.signal.throwIfAborted();
    return tags;
  }

  async #sendPart(call: Call, target: Target, part: Part): Promise<string> {
    const { source, position } = part;
    const sizeBytes = Math.min(this.#partBytes, source.sizeBytes - position);
    const isLarge = sizeBytes > this.#partBytes / 4;
    const bufferBytes = isLarge ? this.#partBytes : sizeBytes;
    let hasBegun = false;
    const sending = this.#memory.run(async () => {
      if (call.signal.aborted) return "";
      hasBegun = true;
      const buffer =
        (isLarge ? this.#spare.pop()?.deref() : undefined) ?? Buffer.allocUnsafeSlow(bufferBytes);
      try {
        const body = buffer.subarray(0, sizeBytes);
        await readPart(call, part, body);
        return await this.#send(call, target, body);
      } finally {
        if (isLarge) this.#spare.push(new WeakRef(buffer));
      }
    }, bufferBytes);
    // A part that waits for a buffer can leave at once. One that has begun may be reading the source.
    const ended = Promise.allSettled([sending]);
    await untilAborted(ended, call.signal).catch(() => (hasBegun ? ended : undefined));
    call.signal.throwIfAborted();
    return sending;
  }

  /**
   * Brokers delete their copies after an upload, so the store must check what it has received.
   * All stores know `Content-MD5`. In FIPS mode Node has no MD5, and the client sends a SHA-256.
   */
  async #send(call: Call, target: Target, body: Uint8Array): Promise<string> {
    const md5 = getFips() === 1 ? undefined : await hashInTurns("md5", body);
    const input = { ...target, Body: body, ContentMD5: md5?.toString("base64") };
    return this.#client.send(call, {
      ask: (s3, sending): Promise<PutObjectOutput> =>
        "UploadId" in input ? s3.uploadPart(input, sending) : s3.putObject(input, sending),
      read: (answer, output) => {
        // The web console of a store answers every request with its page, which has an ETag too. The SDK reports a success.
        if (output.ETag === undefined || answer.body.includes("<html"))
          throw unexpectedAnswerError(call.what, "does not confirm the upload");
        if (this.#checksEtag && md5 !== undefined) checkEtag(call, output, md5);
        return output.ETag;
      },
    });
  }
}

/** If a part fails, the abort of the call ends the wait of the next one. */
async function readPart({ signal }: Call, part: Part, body: Buffer): Promise<void> {
  if (part.previous !== undefined) await untilAborted(part.previous, signal);
  for (let at = 0; at < body.length; at += READ_BYTES) {
    await part.source.read(body.subarray(at, at + READ_BYTES), part.position + at);
    signal.throwIfAborted();
  }
  part.onRead?.();
}

/** Detects damage if a gateway drops `Content-MD5`. The ETag of an encrypted object is no MD5. */
function checkEtag({ what }: Call, output: PutObjectOutput, md5: Buffer): void {
  const [, stored] = /^"?([\da-f]{32})"?$/i.exec(output.ETag ?? "") ?? [];
  if (stored === undefined || output.ServerSideEncryption !== undefined) return;
  if (md5.equals(Buffer.from(stored, "hex"))) return;
  throw new ObjectStoreError(
    "unavailable",
    `cannot ${what}: the ETag differs from the MD5 of the upload`,
    {
      remedy:
        "Check the store and its gateways. If its ETags are not MD5 hashes, set rsm.config.storage.aws.checksum.check.enabled=false.",
    },
  );
}
