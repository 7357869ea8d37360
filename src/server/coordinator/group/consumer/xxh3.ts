/**
 * XXH3 with 64 bits and seed 0, as Apache Kafka stores it in the records of groups. Long inputs are the rule (four
 * bytes or more for each partition), so their loop computes with halves of 32 bits; the rest uses `bigint`.
 *
 * The libraries need native code, which a bundled test kit lacks, or WebAssembly, which `node --jitless` lacks.
 */

const MASK = 0xffff_ffff_ffff_ffffn;
const MASK_32 = 0xffff_ffffn;
const PRIME_32_1 = 0x9e37_79b1n;
const PRIME_32_2 = 0x85eb_ca77n;
const PRIME_32_3 = 0xc2b2_ae3dn;
const PRIME_64_1 = 0x9e37_79b1_85eb_ca87n;
const PRIME_64_2 = 0xc2b2_ae3d_27d4_eb4fn;
const PRIME_64_3 = 0x1656_67b1_9e37_79f9n;
const PRIME_64_4 = 0x85eb_ca77_c2b2_ae63n;
const PRIME_64_5 = 0x27d4_eb2f_1656_67c5n;
const PRIME_MX_1 = 0x1656_6791_9e37_79f9n;
const PRIME_MX_2 = 0x9fb2_1c65_1e98_df25n;
/** The same as {@link PRIME_32_1}, for multiplication with 32 bits. */
const PRIME_32_1_NUMBER = 0x9e37_79b1;

const SECRET = Buffer.from(
  "b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221" +
    "b8084674f743248ee03590e6813a264c3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8" +
    "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364eac5ac8334d3ebc3c581a0fffa1363eb" +
    "170ddd51b7f0da49d316552629d4689e2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e",
  "hex",
);

const STRIPE_BYTES = 64;
const LANES = 8;
/** Bytes by which the secret moves on with each stripe. */
const SECRET_STEP_BYTES = 8;
const STRIPES_PER_BLOCK = (SECRET.length - STRIPE_BYTES) / SECRET_STEP_BYTES;
const SHORT_BYTES_MAX = 16;
const MEDIUM_BYTES_MAX = 128;
const LONGER_BYTES_MAX = 240;

export function xxh3(input: Buffer): bigint {
  const { length } = input;
  if (length <= SHORT_BYTES_MAX) return hashShort(input);
  if (length <= MEDIUM_BYTES_MAX) return hashMedium(input);
  return length <= LONGER_BYTES_MAX ? hashLonger(input) : hashLong(input);
}

function secretAt(offset: number): bigint {
  return SECRET.readBigUInt64LE(offset);
}

function hashShort(input: Buffer): bigint {
  const { length } = input;
  if (length === 0) return avalanche64(secretAt(56) ^ secretAt(64));
  if (length < 4) {
    const combined =
      (BigInt(input[0]!) << 16n) |
      (BigInt(input[length >> 1]!) << 24n) |
      BigInt(input[length - 1]!) |
      (BigInt(length) << 8n);
    const key = BigInt(SECRET.readUInt32LE(0)) ^ BigInt(SECRET.readUInt32LE(4));
    return avalanche64(combined ^ key);
  }
  if (length <= 8) {
    const first = BigInt(input.readUInt32LE(0));
    const last = BigInt(input.readUInt32LE(length - 4));
    let hash = (last + (first << 32n)) ^ (secretAt(8) ^ secretAt(16));
    hash ^= rotate(hash, 49n) ^ rotate(hash, 24n);
    hash = (hash * PRIME_MX_2) & MASK;
    hash ^= (hash >> 35n) + BigInt(length);
    hash = (hash * PRIME_MX_2) & MASK;
    return hash ^ (hash >> 28n);
  }
  const low = input.readBigUInt64LE(0) ^ (secretAt(24) ^ secretAt(32));
  const high = input.readBigUInt64LE(length - 8) ^ (secretAt(40) ^ secretAt(48));
  return avalanche(BigInt(length) + swapBytes(low) + high + fold(low, high));
}

function hashMedium(input: Buffer): bigint {
  const { length } = input;
  let hash = BigInt(length) * PRIME_64_1;
  for (let i = (length - 1) >> 5; i >= 0; i--) {
    hash += mix(input, 16 * i, 32 * i) + mix(input, length - 16 * (i + 1), 32 * i + 16);
  }
  return avalanche(hash);
}

function hashLonger(input: Buffer): bigint {
  const { length } = input;
  let hash = BigInt(length) * PRIME_64_1;
  for (let i = 0; i < 8; i++) hash += mix(input, 16 * i, 16 * i);
  hash = avalanche(hash);
  for (let i = 8; i < length >> 4; i++) hash += mix(input, 16 * i, 16 * (i - 8) + 3);
  return avalanche(hash + mix(input, length - 16, 136 - 17));
}

function hashLong(input: Buffer): bigint {
  const sums = new Uint32Array(2 * LANES);
  const initial = [
    PRIME_32_3,
    PRIME_64_1,
    PRIME_64_2,
    PRIME_64_3,
    PRIME_64_4,
    PRIME_32_2,
    PRIME_64_5,
    PRIME_32_1,
  ];
  for (const [i, value] of initial.entries()) {
    sums[2 * i] = Number(value & MASK_32);
    sums[2 * i + 1] = Number(value >> 32n);
  }
  // The last stripe may overlap the one before, and has a place of its own in the secret.
  const stripes = Math.floor((input.length - 1) / STRIPE_BYTES);
  for (let stripe = 0; stripe < stripes; stripe++) {
    const inBlock = stripe % STRIPES_PER_BLOCK;
    accumulate(sums, input, stripe * STRIPE_BYTES, inBlock * SECRET_STEP_BYTES);
    if (inBlock === STRIPES_PER_BLOCK - 1) scramble(sums);
  }
  const last = input.length - STRIPE_BYTES;
  accumulate(sums, input, last, SECRET.length - STRIPE_BYTES - 7);
  let hash = BigInt(input.length) * PRIME_64_1;
  for (let lane = 0; lane < LANES; lane += 2) {
    const key = 11 + 8 * lane;
    hash += fold(sumOf(sums, lane) ^ secretAt(key), sumOf(sums, lane + 1) ^ secretAt(key + 8));
  }
  return avalanche(hash);
}

function sumOf(sums: Uint32Array, lane: number): bigint {
  return BigInt(sums[2 * lane]!) | (BigInt(sums[2 * lane + 1]!) << 32n);
}

/** Adds a stripe: each lane gets the product of the halves of its key, and its neighbour the data. */
function accumulate(sums: Uint32Array, input: Buffer, offset: number, secret: number): void {
  for (let lane = 0; lane < LANES; lane++) {
    const low = wordAt(input, offset + 8 * lane);
    const high = wordAt(input, offset + 8 * lane + 4);
    add(sums, lane ^ 1, low, high);
    const a = (low ^ wordAt(SECRET, secret + 8 * lane)) >>> 0;
    const b = (high ^ wordAt(SECRET, secret + 8 * lane + 4)) >>> 0;
    add(sums, lane, Math.imul(a, b) >>> 0, highOfProduct(a, b));
  }
}

function scramble(sums: Uint32Array): void {
  const secret = SECRET.length - STRIPE_BYTES;
  for (let lane = 0; lane < LANES; lane++) {
    const sumLow = sums[2 * lane]!;
    const sumHigh = sums[2 * lane + 1]!;
    // The sum, combined with itself shifted right by 47, and with the secret.
    const low = (sumLow ^ (sumHigh >>> 15) ^ SECRET.readUInt32LE(secret + 8 * lane)) >>> 0;
    const high = (sumHigh ^ SECRET.readUInt32LE(secret + 8 * lane + 4)) >>> 0;
    sums[2 * lane] = Math.imul(low, PRIME_32_1_NUMBER);
    sums[2 * lane + 1] = highOfProduct(low, PRIME_32_1_NUMBER) + Math.imul(high, PRIME_32_1_NUMBER);
  }
}

/** Without the checks of `readUInt32LE`, which take longer than the rest of the loop. */
function wordAt(bytes: Buffer, offset: number): number {
  return (
    (bytes[offset]! |
      (bytes[offset + 1]! << 8) |
      (bytes[offset + 2]! << 16) |
      (bytes[offset + 3]! << 24)) >>>
    0
  );
}

function add(sums: Uint32Array, lane: number, low: number, high: number): void {
  const sum = sums[2 * lane]! + low;
  sums[2 * lane] = sum;
  sums[2 * lane + 1] = sums[2 * lane + 1]! + high + (sum > 0xffff_ffff ? 1 : 0);
}

/** The upper 32 bits of the product of two numbers of 32 bits. */
function highOfProduct(a: number, b: number): number {
  const aLow = a & 0xffff;
  const aHigh = a >>> 16;
  const bLow = b & 0xffff;
  const bHigh = b >>> 16;
  const middle = aHigh * bLow + ((aLow * bLow) >>> 16);
  const carry = aLow * bHigh + (middle & 0xffff);
  return aHigh * bHigh + (middle >>> 16) + (carry >>> 16);
}

function mix(input: Buffer, offset: number, secret: number): bigint {
  return fold(
    input.readBigUInt64LE(offset) ^ secretAt(secret),
    input.readBigUInt64LE(offset + 8) ^ secretAt(secret + 8),
  );
}

/** Both halves of the product of 128 bits, combined. */
function fold(a: bigint, b: bigint): bigint {
  const product = a * b;
  return (product & MASK) ^ (product >> 64n);
}

function rotate(value: bigint, bits: bigint): bigint {
  return ((value << bits) | (value >> (64n - bits))) & MASK;
}

function swapBytes(value: bigint): bigint {
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeBigUInt64LE(value);
  return bytes.readBigUInt64BE();
}

function avalanche(value: bigint): bigint {
  let hash = value & MASK;
  hash ^= hash >> 37n;
  hash = (hash * PRIME_MX_1) & MASK;
  return hash ^ (hash >> 32n);
}

/** The end of XXH64, which inputs of up to 3 bytes have. */
function avalanche64(value: bigint): bigint {
  let hash = value;
  hash ^= hash >> 33n;
  hash = (hash * PRIME_64_2) & MASK;
  hash ^= hash >> 29n;
  hash = (hash * PRIME_64_3) & MASK;
  return hash ^ (hash >> 32n);
}
