import type { Input } from "./input.ts";

export const LOADS = ["count", "join", "sessions", "hopping", "foreign-key"] as const;
export type Load = (typeof LOADS)[number];

/** About an eighth of the default. */
export const SMALL_CACHE_BYTES = 16_000_000;

/** One run of one program. */
export interface Job extends Input {
  readonly product: "kafka" | "moldau";
  readonly load: Load;
  /** Of the program, its group and the topic of its results. */
  readonly name: string;
  readonly bootstrap: string;
  readonly folder: string;
  readonly commitMs: number;
  readonly cacheBytes: number | undefined;
  /** The program is stopped after this time, or at the end of its input. */
  readonly runMs: number;
  readonly nodeOptions: readonly string[];
}
