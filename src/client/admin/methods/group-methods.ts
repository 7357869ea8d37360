import type { TopicPartition } from "../../../core/topic-partition.ts";
import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import {
  type AnyGroupDescription,
  describeGroups,
  type DescribeGroupsOptions,
  type GroupSelector,
} from "../describe-groups.ts";
import {
  alterGroupOffsets,
  deleteGroupOffsets,
  type GroupOffset,
  type GroupOffsetsOptions,
  type GroupOffsetsQuery,
  listGroupOffsets,
  type OffsetAlteration,
  type OneGroupOffsetsOptions,
} from "../group-offsets.ts";
import { unlessRefused } from "../requests/group-refusal.ts";
import {
  deleteGroups,
  type GroupListing,
  listGroups,
  type ListGroupsOptions,
  type MemberSelector,
  removeMembers,
  type RemoveMembersOptions,
} from "../groups.ts";
import { type GroupLag, groupLagOf, type GroupLagOptions } from "../lag.ts";
import { only, type Outcome, type PartitionOutcome } from "../outcome.ts";
import {
  resetGroupOffsets,
  type ResetGroupOffsetsOptions,
  type ResetOffset,
  type ResetPlace,
} from "../reset-group-offsets.ts";
import {
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
  listShareGroupOffsets,
  type ShareGroupOffset,
  type ShareOffsetAlteration,
} from "../share-offsets.ts";
import { describeStreamProgram } from "../stream-programs/describe-program.ts";
import { findPrograms } from "../stream-programs/find-programs.ts";
import type { StreamProgram } from "../stream-programs/program-types.ts";
import {
  abortTransaction,
  type AbortTransactionSpec,
  describeProducers,
  type DescribeProducersOptions,
  describeTransactions,
  type FencedProducer,
  fenceProducers,
  listTransactions,
  type ListTransactionsOptions,
  type ProducerState,
  type TransactionDescription,
  type TransactionListing,
} from "../transactions.ts";
import { TopicMethods } from "./topic-methods.ts";

/** The methods of `Admin` for groups, stream programs and transactions. */
export abstract class GroupMethods extends TopicMethods {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    super(cluster);
    this.#cluster = cluster;
  }

  // Groups

  /** Lists the groups of all coordinators, sorted by name. */
  listGroups(options: ListGroupsOptions = {}): Promise<readonly GroupListing[]> {
    return listGroups(this.#cluster, options);
  }

  /**
   * Describes groups of any type; returns one outcome for each. A group that does not exist has the
   * error `GROUP_ID_NOT_FOUND`.
   */
  describeGroups(
    groups: readonly GroupSelector[],
    options: DescribeGroupsOptions = {},
  ): Promise<readonly Outcome<AnyGroupDescription>[]> {
    return describeGroups(this.#cluster, groups, options);
  }

  /** Describes a group of any type. Throws `GROUP_ID_NOT_FOUND`. */
  async describeGroup(
    group: GroupSelector,
    options: DescribeGroupsOptions = {},
  ): Promise<AnyGroupDescription> {
    return only(await describeGroups(this.#cluster, [group], options));
  }

  /**
   * Removes groups of any type with their offsets; returns one outcome for each. A group that still
   * has members has the error `NON_EMPTY_GROUP`.
   */
  deleteGroups(groups: readonly string[], options: CallOptions = {}): Promise<readonly Outcome[]> {
    return deleteGroups(this.#cluster, groups, options);
  }

  /** Removes a group with its offsets. Throws `NON_EMPTY_GROUP`, `GROUP_ID_NOT_FOUND`. */
  async deleteGroup(group: string, options: CallOptions = {}): Promise<void> {
    only(await deleteGroups(this.#cluster, [group], options));
  }

  /**
   * Removes members from a classic or consumer group (KIP-345), or all with `"all"`; returns one outcome for each.
   * Running members join again, except static ones until their session has expired.
   */
  removeMembers(
    group: string,
    members: readonly MemberSelector[] | "all",
    options: RemoveMembersOptions = {},
  ): Promise<readonly Outcome[]> {
    return removeMembers(this.#cluster, group, members, options);
  }

  /**
   * Sets the offsets of a group without members: to a time, the earliest, the latest or an offset. Returns the new
   * offsets. Throws unless all were set, for example if the group has members: stop them first.
   */
  resetGroupOffsets(
    group: string,
    to: ResetPlace,
    options: ResetGroupOffsetsOptions = {},
  ): Promise<readonly ResetOffset[]> {
    return resetGroupOffsets(this.#cluster, group, to, options);
  }

  /** Returns the committed offsets of a group. Partitions without a committed offset are left out. */
  async groupOffsets(
    group: string,
    options: OneGroupOffsetsOptions = {},
  ): Promise<readonly GroupOffset[]> {
    const query = { group, partitions: options.partitions };
    return only(await listGroupOffsets(this.#cluster, [query], options));
  }

  /**
   * Reads the committed offsets of groups (classic, consumer and streams groups), with one request per hundred
   * groups (KIP-709); returns one outcome for each.
   */
  groupOffsetsOf(
    groups: readonly GroupOffsetsQuery[],
    options: GroupOffsetsOptions = {},
  ): Promise<readonly Outcome<readonly GroupOffset[]>[]> {
    return listGroupOffsets(this.#cluster, groups, options);
  }

  /**
   * Sets offsets of a group; returns one outcome for each partition. Throws
   * `UNKNOWN_MEMBER_ID` if the group has members: stop them first. Creates the group if it does not exist.
   */
  alterGroupOffsets(
    group: string,
    offsets: readonly OffsetAlteration[],
    options: CallOptions = {},
  ): Promise<readonly PartitionOutcome[]> {
    const asked = alterGroupOffsets(this.#cluster, group, offsets, options);
    return unlessRefused(group, asked, "GROUP_ID_NOT_FOUND");
  }

  /**
   * Deletes offsets of a group (KIP-496); returns one outcome for each partition.
   * Topics with subscribed members have the error `GROUP_SUBSCRIBED_TO_TOPIC`.
   */
  deleteGroupOffsets(
    group: string,
    partitions: readonly TopicPartition[],
    options: CallOptions = {},
  ): Promise<readonly PartitionOutcome[]> {
    return unlessRefused(group, deleteGroupOffsets(this.#cluster, group, partitions, options));
  }

  /** Reads the offsets of share groups (KIP-932); returns one outcome for each. */
  shareGroupOffsetsOf(
    groups: readonly GroupOffsetsQuery[],
    options: CallOptions = {},
  ): Promise<readonly Outcome<readonly ShareGroupOffset[]>[]> {
    return listShareGroupOffsets(this.#cluster, groups, options);
  }

  /**
   * Sets offsets of a share group (KIP-932); returns one outcome for each partition.
   * Throws `NON_EMPTY_GROUP` if the group has members: stop them first.
   */
  alterShareGroupOffsets(
    group: string,
    offsets: readonly ShareOffsetAlteration[],
    options: CallOptions = {},
  ): Promise<readonly PartitionOutcome[]> {
    const asked = alterShareGroupOffsets(this.#cluster, group, offsets, options);
    return unlessRefused(group, asked, "GROUP_ID_NOT_FOUND");
  }

  /**
   * Deletes the offsets of a share group in topics (KIP-932); returns one outcome for each topic.
   * Throws `NON_EMPTY_GROUP` if the group has members: stop them first.
   */
  deleteShareGroupOffsets(
    group: string,
    topics: readonly string[],
    options: CallOptions = {},
  ): Promise<readonly Outcome[]> {
    return unlessRefused(group, deleteShareGroupOffsets(this.#cluster, group, topics, options));
  }

  /** Returns the lag of a group of any type, with the member that reads each partition. */
  async groupLag(group: GroupSelector, options: GroupLagOptions = {}): Promise<GroupLag> {
    return only(await groupLagOf(this.#cluster, [group], { withMembers: true, ...options }));
  }

  /**
   * Measures the lag of several groups in batched requests; returns one outcome for each. Share
   * groups need their `type`, which a listing has, unless `withMembers` is set.
   */
  groupLagOf(
    groups: readonly GroupSelector[],
    options: GroupLagOptions = {},
  ): Promise<readonly Outcome<GroupLag>[]> {
    return groupLagOf(this.#cluster, groups, options);
  }

  /** Lists the names of the stream programs whose manifest this user may read, including stopped programs. */
  async listStreamPrograms(options: CallOptions = {}): Promise<readonly string[]> {
    return (await findPrograms(this.#cluster, options)).programs.map(({ name }) => name);
  }

  /** Returns the topology, instances and metrics of a stream program. Throws `GROUP_ID_NOT_FOUND` if there is no such program. */
  describeStreamProgram(name: string, options: CallOptions = {}): Promise<StreamProgram> {
    return describeStreamProgram(this.#cluster, name, options);
  }

  // Transactions

  /** Lists the transactional ids of all coordinators, sorted by id (KIP-664). */
  listTransactions(options: ListTransactionsOptions = {}): Promise<readonly TransactionListing[]> {
    return listTransactions(this.#cluster, options);
  }

  /** Describes transactional ids (KIP-664); returns one outcome for each. */
  describeTransactions(
    transactionalIds: readonly string[],
    options: CallOptions = {},
  ): Promise<readonly Outcome<TransactionDescription>[]> {
    return describeTransactions(this.#cluster, transactionalIds, options);
  }

  /**
   * Describes the producers that the leaders of partitions remember (KIP-664); returns one outcome for each
   * partition.
   */
  describeProducers(
    partitions: readonly TopicPartition[],
    options: DescribeProducersOptions = {},
  ): Promise<readonly PartitionOutcome<readonly ProducerState[]>[]> {
    return describeProducers(this.#cluster, partitions, options);
  }

  /**
   * Aborts a transaction in one partition whose coordinator has forgotten it (KIP-664), so that `read_committed`
   * consumers can continue. For a running transaction use {@link fenceProducers}.
   */
  abortTransaction(spec: AbortTransactionSpec, options: CallOptions = {}): Promise<void> {
    return abortTransaction(this.#cluster, spec, options);
  }

  /**
   * Fences the producers with these transactional ids (KIP-588): aborts their transactions, and refuses their later
   * records. Returns one outcome for each.
   */
  fenceProducers(
    transactionalIds: readonly string[],
    options: CallOptions = {},
  ): Promise<readonly Outcome<FencedProducer>[]> {
    return fenceProducers(this.#cluster, transactionalIds, options);
  }

  /** Aborts the transaction of a transactional id and fences its producer, even in a prepared two-phase commit (KIP-939). */
  async forceTerminateTransaction(
    transactionalId: string,
    options: CallOptions = {},
  ): Promise<FencedProducer> {
    return only(await fenceProducers(this.#cluster, [transactionalId], options));
  }
}
