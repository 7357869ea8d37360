/** A partition with the ids of its brokers. */
export type PartitionMetadata = {
  partitionId: number;
  partitionErrorCode: number;
  /** -1 if the partition has no leader. */
  leader: number;
  replicas: number[];
  isr: number[];
  offlineReplicas?: number[];
};
