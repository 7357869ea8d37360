import type { Product } from "../../test/interop/broker.ts";

/** `baseline` is another build of Moldau, and `threads` is this build with network threads forced on. */
export type ContestantName = Product | "baseline" | "threads";

/** A product with its build and settings. It has one column in the table. */
export interface Contestant {
  readonly name: ContestantName;
  readonly product: Product;
  /** The `bin.js` of Moldau. Default: `MOLDAU_BIN`. */
  readonly bin?: string;
  readonly settings?: Readonly<Record<string, string>>;
  /** The names of the loads in which the contestant takes part. Default: all loads. */
  readonly loadNames?: readonly string[];
}

export const TITLES: Readonly<Record<ContestantName, string>> = {
  kafka: "Kafka",
  moldau: "Moldau",
  baseline: "baseline",
  threads: "threads",
};
