import type { ConsumerParts } from "../consumer/consumer.ts";
import { createMembership } from "../group/create-membership.ts";
import { WORKER_HEARTBEAT_MS } from "./worker-options.ts";

/** Creates the members of a worker, which send heartbeats more often than those of other consumers. */
export function workerMembership(parts: ConsumerParts): typeof createMembership {
  const create = parts.createMembership ?? createMembership;
  return (cluster, options, listener) =>
    create(cluster, { ...options, preferredIntervalMs: WORKER_HEARTBEAT_MS }, listener);
}
