import { readVarint, varintBytes, writeVarint } from "../core/varint.ts";
import type { NewHeader } from "./build.ts";
import { headersAt, type RecordHeader } from "./record-cursor.ts";

/** Encodes headers as they follow their count in a record. */
export function encodeHeaderList(headers: readonly NewHeader[]): Buffer {
  const fields = headers.flatMap(({ key, value }) => [Buffer.from(key), value]);
  let size = 0;
  for (const field of fields) size += varintBytes(field?.length ?? -1) + (field?.length ?? 0);
  const bytes = Buffer.allocUnsafe(size);
  let at = 0;
  for (const field of fields) {
    at = writeVarint(bytes, at, field?.length ?? -1);
    if (field === null) continue;
    bytes.set(field, at);
    at += field.length;
  }
  return bytes;
}

/** The reverse of {@link encodeHeaderList}, for bytes that are known to be valid. The values are views. */
export function decodeHeaderList(bytes: Buffer): readonly RecordHeader[] {
  const place = { bytes, at: 0, end: bytes.length };
  let fields = 0;
  for (; place.at < place.end; fields++) {
    const length = readVarint(place);
    place.at += Math.max(0, length);
  }
  return headersAt(bytes, 0, fields / 2);
}

/** A hash of the names in a valid list, by FNV-1a. It allocates no strings. */
export function hashOfHeaderNames(bytes: Buffer): number {
  const place = { bytes, at: 0, end: bytes.length };
  let hash = 0x811c9dc5;
  while (place.at < place.end) {
    const start = place.at;
    const length = readVarint(place);
    place.at += length;
    for (let at = start; at < place.at; at++) hash = Math.imul(hash ^ bytes[at]!, 0x01000193);
    const valueLength = readVarint(place);
    place.at += Math.max(0, valueLength);
  }
  return hash;
}
