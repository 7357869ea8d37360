import { xxHash32 } from "./xxhash32.ts";

/** A frame around blocks, each [bytes, whether they are compressed]. */
export function lz4Frame(
  flags: number,
  descriptor: number,
  blocks: readonly (readonly [Buffer, boolean])[],
): Buffer {
  const head = Buffer.from([0x04, 0x22, 0x4d, 0x18, flags, descriptor, 0]);
  head[6] = (xxHash32(head, 4, 6) >>> 8) & 0xff;
  const parts: Buffer[] = [head];
  for (const [bytes, compressed] of blocks) {
    const size = Buffer.alloc(4);
    size.writeUInt32LE((compressed ? bytes.length : bytes.length + 0x8000_0000) >>> 0);
    parts.push(size, bytes);
  }
  return Buffer.concat([...parts, Buffer.alloc(4)]);
}
