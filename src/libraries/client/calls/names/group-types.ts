import type { Kind } from "../../options/kind.ts";
import { oneOf } from "../../options/kinds.ts";

const types = ["Classic", "Consumer", "Share", "Streams"] as const;
const states = [
  "PreparingRebalance",
  "CompletingRebalance",
  "Stable",
  "Dead",
  "Empty",
  "Assigning",
  "Reconciling",
  "NotReady",
] as const;

/** The protocol of a group. */
export type GroupType = (typeof types)[number] | "Unknown";
/** The state of a group. */
export type GroupState = (typeof states)[number] | "Unknown";

export const groupType: Kind<GroupType> = oneOf(...types, "Unknown");
export const groupState: Kind<GroupState> = oneOf(...states, "Unknown");

/** Brokers that send no type have classic groups only. */
export function groupTypeOf(text: string): GroupType {
  if (text === "") return "Classic";
  // The spelling of states and types differs between Kafka releases.
  const lower = text.toLowerCase();
  return types.find((type) => type.toLowerCase() === lower) ?? "Unknown";
}

export function groupStateOf(text: string): GroupState {
  const lower = text.toLowerCase();
  return states.find((state) => state.toLowerCase() === lower) ?? "Unknown";
}
