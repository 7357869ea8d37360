import type { VerifiedBatches } from "../produce/verified-batches.ts";
import { AclOperation } from "../../../common/protocol/constants.ts";
import { type Access, OPTIONAL } from "../../../common/security/authorizer/access.ts";

/** The authenticated client. Without authentication it is `User:ANONYMOUS`. */
export interface Principal {
  readonly type: string;
  readonly name: string;
  /** The client has logged in with a delegation token. */
  readonly tokenAuthenticated?: boolean;
}

export const ANONYMOUS: Principal = { type: "User", name: "ANONYMOUS" };

/** The connection of a client, for state that ends with it. */
export interface ClientLink {
  /** Calls `run` when the connection has ended. A later call with the same key replaces it. */
  whenClosed(key: string, run: () => void): void;
  /** Whether a response may contain regions of files, and why not. Reading them may load native code. */
  readonly sendsRegions?: boolean;
  readonly whyNoRegions?: string | undefined;
  /** Whether a network thread reads the regions to encrypt them, instead of using `sendfile`. */
  readonly encryptsRegions?: boolean;
  /** Whether the main thread can read regions piece by piece, to encrypt them. */
  readonly copiesRegions?: boolean;
  /** Since when the client has read nothing, by the monotonic clock; `undefined` if it has read everything. */
  readonly unsentSinceMs?: number | undefined;
  readonly isClosed?: boolean;
  /** Closes the connection at once. */
  destroy?(): void;
}

/** What a handler knows of a request besides its body. */
export interface RequestContext {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly correlationId: number;
  readonly clientId: string;
  /** The listener that received the request. Responses name the addresses of brokers on it. */
  readonly listenerName: string;
  readonly clientAddress: string;
  readonly clientPort?: number;
  readonly principal: Principal;
  readonly connection: ClientLink;
  /** The client's rights; `undefined` without an authorizer. */
  access?: Access | undefined;
  /** What a network thread has found in the batches of a produce request. */
  readonly verifiedBatches?: VerifiedBatches | undefined;
  /** Set by a handler whose response refers to memory that it has to release after sending. */
  onSent: (() => void) | undefined;
  /**
   * Set by a handler that answers later, to hear that the client has closed its connection. It need
   * not answer then. A handler that waits again may set another.
   */
  onClosed: (() => void) | undefined;
  /**
   * Set by a handler that answers later: the requests behind this one on its connection wait for
   * the response, as in Kafka. It is read when the handler returns.
   */
  holdsNext: boolean;
  /** Set while later requests are held. It lets them go on before the response. */
  releaseNext?: () => void;
  /** Set by a handler for a request of another broker, which no quota delays. */
  isExempt: boolean;
}

/** The part of the context that coordinators use. */
export function groupContext(context: RequestContext): {
  readonly apiVersion: number;
  readonly clientId: string;
  readonly clientHost: string;
  readonly connection: ClientLink;
  readonly mayDescribe?: (topic: string) => boolean;
} {
  const { apiVersion, clientId, clientAddress, connection, access } = context;
  const client = { apiVersion, clientId, clientHost: clientAddress, connection };
  if (access === undefined) return client;
  const mayDescribe = (topic: string): boolean =>
    access.toTopic(AclOperation.DESCRIBE, topic, OPTIONAL);
  return { ...client, mayDescribe };
}
