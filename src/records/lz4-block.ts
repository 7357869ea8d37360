import { LZ4_BLOCK_MODULE } from "./lz4-block-module.ts";

/** The largest block of the frame format, before and after decompression. */
const BLOCK_BYTES_MAX = 4 * 1024 * 1024;
/** The block lies at the start of the memory, and its output here. */
const OUTPUT_AT = BLOCK_BYTES_MAX + 64 * 1024;

/** The exports of `lz4-block.wat`. */
interface Decoder {
  readonly memory: { readonly buffer: ArrayBuffer };
  readonly decompress: (at: number, end: number, base: number, toMax: number) => number;
}

/** The types of Node do not declare it. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: Decoder };
};

let decoder: Decoder | undefined;
let isLoaded = false;

/**
 * Decompresses a block in WebAssembly, which takes a third of the time of JavaScript. The result is valid until the next
 * call. It is `undefined` if the block is damaged or gives more than `bytesMax`, and in a runtime without WebAssembly.
 */
export function quickLz4Block(block: Uint8Array, bytesMax: number): Uint8Array | undefined {
  if (!isLoaded) decoder = load();
  isLoaded = true;
  if (decoder === undefined || block.length > BLOCK_BYTES_MAX) return undefined;
  const { buffer } = decoder.memory;
  new Uint8Array(buffer).set(block);
  const toMax = OUTPUT_AT + Math.min(bytesMax, BLOCK_BYTES_MAX);
  const end = decoder.decompress(0, block.length, OUTPUT_AT, toMax);
  return end < 0 ? undefined : new Uint8Array(buffer, OUTPUT_AT, end - OUTPUT_AT);
}

function load(): Decoder | undefined {
  try {
    const module = new WebAssembly.Module(Buffer.from(LZ4_BLOCK_MODULE, "base64"));
    return new WebAssembly.Instance(module).exports;
  } catch {
    // The runtime has no compiler (--jitless), the processor has no SIMD, or the address space is limited.
    return undefined;
  }
}
