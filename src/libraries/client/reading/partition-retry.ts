import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { brokerError } from "../errors/errors.ts";
import { backoffMs, RETRY_BACKOFF } from "../../../common/wire/backoff.ts";

/** A partition whose requests are retried after a pause. */
export interface RetriedPartition extends TopicPartition {
  /** Failures in a row. */
  failures: number;
  /** No request before this time of the monotonic clock. */
  retryAtMs: number;
}

/** Handles an error that a new leader may resolve: requests metadata and pauses the partition. */
export function refusedByLeader(
  context: { readonly cluster: Cluster; lookUpLeaders(topic: string): void },
  partition: RetriedPartition,
  errorCode: number,
  api: string,
): void {
  const { topic, partition: index } = partition;
  context.cluster.forget(brokerError(errorCode, { api, topic, partition: index }));
  context.lookUpLeaders(topic);
  pausePartition(context.cluster, partition);
}

/** Pauses the partition. A newer leader ends the pause. */
export function pausePartition(cluster: Cluster, partition: RetriedPartition): void {
  partition.failures++;
  const pauseMs = retryPauseMs(partition.failures, cluster);
  partition.retryAtMs = cluster.platform.clock.monotonicMs() + pauseMs;
}

/** The pause after a number of failures in a row. */
export function retryPauseMs(failures: number, { platform }: Cluster): number {
  return backoffMs(platform.random, failures, RETRY_BACKOFF);
}
