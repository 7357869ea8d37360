import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { KafkaError } from "../../errors/errors.ts";
import type { RevocationReason } from "../membership.ts";
import type { ByKind } from "./state-table.ts";

/** What happens to a member, whichever protocol its group speaks. */
export type MemberEvents = ByKind<{
  /** The consumer made progress. */
  polled: unknown;
  /** The consumer made no progress for `maxPollIntervalMs`. */
  pollExpired: unknown;
  /** No heartbeat was accepted for the length of the session: other members may own the partitions. */
  sessionExpired: unknown;
  /** The consumer closes. */
  leave: unknown;
  /** `onRevoked` or `onAssigned` has ended; an error says that the consumer could not take its partitions. */
  listenerDone: { ticket: number; error: KafkaError | null };
  /** The coordinator has answered that the member left, or the time for that is over. */
  leaveDone: { ticket: number };
}>;

/** What follows once partitions are revoked. With `stall`, the member waits until the consumer polls again. */
export type AfterRevocation =
  | { readonly kind: "join" }
  | { readonly kind: "stall" }
  | { readonly kind: "fail"; readonly error: KafkaError };

/** What a decision has the driver do, whichever protocol the group speaks. Partitions are of type `P`. */
export type MemberEffect<P extends TopicPartition> =
  | {
      readonly kind: "revoke";
      readonly ticket: number;
      readonly partitions: readonly P[];
      readonly reason: RevocationReason;
    }
  | { readonly kind: "assign"; readonly ticket: number; readonly partitions: readonly P[] }
  /** The partitions of the revocation under way are lost: their offsets can no longer be committed. */
  | { readonly kind: "abortRevocation" }
  | { readonly kind: "stopHeartbeats" }
  /** The session lasts until then, in monotonic milliseconds. */
  | { readonly kind: "extendSession"; readonly untilMs: number }
  /** The consumer has partitions, so from now on it must make progress. */
  | { readonly kind: "expectPolls" }
  | { readonly kind: "forgetCoordinator" }
  /** The first assignment is taken. */
  | { readonly kind: "joined" }
  /** The member has left until the consumer polls again. */
  | { readonly kind: "stalled" }
  | { readonly kind: "failed"; readonly error: KafkaError }
  | { readonly kind: "closed" };
