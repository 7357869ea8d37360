import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { brokerError, KafkaError } from "../errors/errors.ts";

/** Makes the next request find the coordinator of the group again. */
export function forgetCoordinator(cluster: Cluster, group: string): void {
  cluster.forget(brokerError(ErrorCode.NOT_COORDINATOR, { group }));
}

/** Forgets cached metadata and the coordinator if the error of a request shows that they are outdated. */
export function forgetAfter(cluster: Cluster, group: string, thrown: unknown): void {
  cluster.forget(thrown);
  const isAnswer = thrown instanceof KafkaError && thrown.errorCode !== undefined;
  if (!isAnswer || coordinatorCodes.has(thrown.errorCode ?? 0)) forgetCoordinator(cluster, group);
}

const coordinatorCodes: ReadonlySet<number> = new Set<number>([
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
]);
