import type { TopicPartition } from "../../../core/topic-partition.ts";
import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import {
  type ClusterDescription,
  describeCluster,
  type DescribeClusterOptions,
  unregisterBroker,
  unregisterController,
} from "../brokers.ts";
import {
  describeFeatures,
  type Features,
  type FeatureUpdate,
  updateFeatures,
} from "../features.ts";
import {
  alterReplicaLogDirs,
  type BrokerLogDirs,
  describeLogDirs,
  type DescribeLogDirsOptions,
  describeReplicaLogDirs,
  type Replica,
  type ReplicaLogDirs,
  type ReplicaMove,
  type ReplicaOutcome,
  type ReplicaSize,
  replicaSizes,
} from "../log-dirs.ts";
import type { Outcome, PartitionOutcome } from "../outcome.ts";
import {
  addRaftVoter,
  describeMetadataQuorum,
  type NewVoter,
  type QuorumDescription,
  removeRaftVoter,
  type VoterKey,
  type VoterOptions,
} from "../quorum.ts";
import {
  alterPartitionReassignments,
  type ElectedLeader,
  type ElectionType,
  electLeaders,
  listPartitionReassignments,
  type OngoingReassignment,
  type Reassignment,
  type ReassignOptions,
} from "../reassignments.ts";
import { clientInstanceId } from "../telemetry.ts";
import type { ValidateOption } from "../topics.ts";
import { GroupMethods } from "./group-methods.ts";

/** The methods of `Admin` for replicas, nodes and features. */
export abstract class ClusterMethods extends GroupMethods {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    super(cluster);
    this.#cluster = cluster;
  }

  // Replicas

  /**
   * Elects leaders (KIP-460); returns one outcome for each partition. `null` means all partitions;
   * the result then lacks those that needed no election.
   */
  electLeaders(
    type: ElectionType,
    partitions: readonly TopicPartition[] | null,
    options: CallOptions = {},
  ): Promise<readonly PartitionOutcome<ElectedLeader>[]> {
    return electLeaders(this.#cluster, type, partitions, options);
  }

  /**
   * Moves replicas to other brokers, or cancels such a move (KIP-455); returns one outcome for each partition.
   * Does not wait for the moves to finish.
   */
  alterPartitionReassignments(
    reassignments: readonly Reassignment[],
    options: ReassignOptions = {},
  ): Promise<readonly PartitionOutcome[]> {
    return alterPartitionReassignments(this.#cluster, reassignments, options);
  }

  /** Lists the reassignments in progress, of all partitions or of the given ones (KIP-455). */
  listPartitionReassignments(
    partitions: readonly TopicPartition[] | null = null,
    options: CallOptions = {},
  ): Promise<readonly OngoingReassignment[]> {
    return listPartitionReassignments(this.#cluster, partitions, options);
  }

  /**
   * Describes the log directories of brokers (by default of all brokers) with their volumes and replicas (KIP-113,
   * KIP-827); returns one outcome for each broker.
   */
  describeLogDirs(
    brokers: readonly number[] | null = null,
    options: DescribeLogDirsOptions = {},
  ): Promise<readonly Outcome<BrokerLogDirs>[]> {
    return describeLogDirs(this.#cluster, brokers, options);
  }

  /** Returns the sizes of the replicas on all brokers. Replicas that are being moved count twice. */
  replicaSizes(options: DescribeLogDirsOptions = {}): Promise<readonly ReplicaSize[]> {
    return replicaSizes(this.#cluster, options);
  }

  /** Finds the directories of replicas (KIP-113); returns one outcome for each. */
  describeReplicaLogDirs(
    replicas: readonly Replica[],
    options: CallOptions = {},
  ): Promise<readonly ReplicaOutcome<ReplicaLogDirs>[]> {
    return describeReplicaLogDirs(this.#cluster, replicas, options);
  }

  /** Moves replicas to other directories of their brokers (KIP-113); returns one outcome for each. */
  alterReplicaLogDirs(
    moves: readonly ReplicaMove[],
    options: CallOptions = {},
  ): Promise<readonly ReplicaOutcome[]> {
    return alterReplicaLogDirs(this.#cluster, moves, options);
  }

  // The cluster

  /** Describes the cluster: brokers, controllers and features. */
  describeCluster(options: DescribeClusterOptions = {}): Promise<ClusterDescription> {
    return describeCluster(this.#cluster, options);
  }

  /** Returns the features of the cluster, such as `metadata.version`, and their levels (KIP-584). */
  describeFeatures(options: CallOptions = {}): Promise<Features> {
    return describeFeatures(this.#cluster, options);
  }

  /**
   * Changes the levels of features, all or none of them; returns one outcome for each. Newer
   * brokers report a single result for all features.
   */
  updateFeatures(
    updates: readonly FeatureUpdate[],
    options: ValidateOption = {},
  ): Promise<readonly Outcome[]> {
    return updateFeatures(this.#cluster, updates, options);
  }

  /** Describes the quorum of controllers: its leader, voters and observers, and how far they are behind (KIP-836). */
  describeMetadataQuorum(options: CallOptions = {}): Promise<QuorumDescription> {
    return describeMetadataQuorum(this.#cluster, options);
  }

  /**
   * Makes a controller that follows the metadata log a voter (KIP-853). Throws `DUPLICATE_VOTER`, and
   * `UNSUPPORTED_VERSION` for quorums with static voters.
   */
  addRaftVoter(voter: NewVoter, options: VoterOptions = {}): Promise<void> {
    return addRaftVoter(this.#cluster, voter, options);
  }

  /** Removes a controller from the voters (KIP-853). Throws `VOTER_NOT_FOUND`. */
  removeRaftVoter(voter: VoterKey, options: VoterOptions = {}): Promise<void> {
    return removeRaftVoter(this.#cluster, voter, options);
  }

  /** Removes the registration of a broker that will not come back. Throws `BROKER_ID_NOT_REGISTERED`. */
  unregisterBroker(brokerId: number, options: CallOptions = {}): Promise<void> {
    return unregisterBroker(this.#cluster, brokerId, options);
  }

  /** Removes the registration of a controller that will not come back. */
  unregisterController(controllerId: number, options: CallOptions = {}): Promise<void> {
    return unregisterController(this.#cluster, controllerId, options);
  }

  /**
   * Returns the id of this client in the metrics that brokers collect (KIP-714). A client without one gets a new
   * id. Throws `UNSUPPORTED_API` if no broker collects metrics.
   */
  clientInstanceId(options: CallOptions = {}): Promise<string> {
    return clientInstanceId(this.#cluster, options);
  }
}
