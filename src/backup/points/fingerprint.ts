import { hash } from "node:crypto";

const HEX_DIGITS = 13;

/** A hash of 52 bits, which takes far less memory than the key or id that it stands for. */
export function fingerprint(text: string): number {
  return Number.parseInt(hash("sha256", text).slice(0, HEX_DIGITS), 16);
}
