/** What the service and its judge agree on. */
import type { InstanceName } from "./network.fixture.ts";

export const BOOTSTRAP = "node1:9092,node2:9092,node3:9092";
export const PARTITIONS = [0, 1, 2] as const;
export const WINDOW_MS = 5_000;
export const GRACE_MS = 60_000;

/** Kafka's default partitioner sends each of these keys to the partition of its index. */
export const ACCOUNTS = ["cash", "voucher", "wallet"] as const;

export const TABLES = `
  CREATE TABLE customers (name text PRIMARY KEY, orders integer NOT NULL);
  CREATE TABLE orders (customer text, number integer, amount integer, partition integer, instance text);
  CREATE TABLE billed (position serial, customer text, number integer, amount integer, partition integer, instance text);`;

export const PARTS = ["relay", "worker", "transactional", "stream"] as const;
export type Part = (typeof PARTS)[number];

export interface Order {
  readonly customer: string;
  readonly number: number;
  readonly amount: number;
}

export interface Payment {
  readonly number: number;
  readonly amount: number;
}

export interface Invoice extends Payment {
  readonly instance: InstanceName;
}

/** The sum of a window, and the number of the last payment in it. */
export interface Total {
  readonly sum: number;
  readonly last: number;
}

export interface Window {
  readonly start: number;
  readonly value: Total;
}

/** What an instance is told on its standard input. */
export type Command =
  | { readonly kind: "take orders"; readonly isOn: boolean }
  | { readonly kind: "shift clock"; readonly aheadMs: number }
  | { readonly kind: "freeze" };

/** What an instance prints, one per line. */
export type Note =
  | { readonly kind: "started" | "frozen" }
  | { readonly kind: "ended"; readonly part: Part; readonly reason: string }
  | { readonly kind: "log"; readonly part: Part; readonly level: string; readonly text: string }
  | {
      readonly kind: "sample";
      readonly lags: Readonly<Partial<Record<Part, number | undefined>>>;
      readonly dropped: number | undefined;
      readonly outboxConnections: number;
      readonly freeConnections: number;
    }
  | { readonly kind: "outbox asked" }
  | { readonly kind: "outbox answered"; readonly oldestAgeMs?: number; readonly error?: string }
  | {
      readonly kind: "query";
      readonly askedMs: number;
      readonly account: string;
      readonly newest?: Window | undefined;
      readonly error?: string;
    };

/** The time is that of the machine, whatever the instance's own clock shows. */
export type Report = Note & { readonly atMs: number; readonly instance: InstanceName };
