import { numbersByTopic, type TopicPartition } from "../../../../common/core/topic-partition.ts";
import { codecOf } from "../../../../common/protocol/codec.ts";
import { Reader } from "../../../../common/protocol/reader.ts";
import { consumerProtocolAssignment } from "../../../../common/protocol/records/common/consumer-protocol-assignment.ts";
import { consumerProtocolSubscription } from "../../../../common/protocol/records/common/consumer-protocol-subscription.ts";
import type { Fields, InputOf, Message, ValueOf } from "../../../../common/protocol/schema.ts";
import { Writer } from "../../../../common/protocol/writer.ts";
import type { AssignorMember } from "../assignors/assignor.ts";

/**
 * Encodes and decodes what members of a classic group send one another through the coordinator: subscriptions in
 * JoinGroup, assignments in SyncGroup. Each is an int16 version and a message.
 */

/** The protocol type of consumer groups in JoinGroup. */
export const CONSUMER_PROTOCOL_TYPE = "consumer";
/** Version 1 adds owned partitions (KIP-429), version 2 their generation (KIP-792), version 3 the rack (KIP-881). */
const SUBSCRIPTION_VERSION = 3;
/** All versions have the same fields, and every client reads version 0. */
const ASSIGNMENT_VERSION = 0;
const VERSION_MAX = 3;

/** The subscription of a member. With an eager assignor, it owns no partitions during the rebalance. */
export type MemberSubscription = Omit<AssignorMember, "memberId" | "instanceId">;

/** Encodes a subscription for JoinGroup. Fields that an older version lacks are left out. */
export function encodeSubscription(
  subscription: MemberSubscription,
  version = SUBSCRIPTION_VERSION,
): Buffer {
  const { topics, userData, owned, generation, rack } = subscription;
  return encode(consumerProtocolSubscription, version, {
    topics: [...topics].sort(),
    userData,
    ownedPartitions: numbersByTopic(owned),
    generationId: generation,
    rackId: rack,
  });
}

/** Decodes a subscription. Throws `ProtocolError` for malformed bytes. */
export function decodeSubscription(bytes: Buffer): MemberSubscription {
  const { topics, userData, ownedPartitions, generationId, rackId } = decode(
    consumerProtocolSubscription,
    bytes,
  );
  return {
    topics,
    userData,
    owned: partitionsOf(ownedPartitions),
    generation: generationId,
    rack: rackId,
  };
}

/**
 * Decodes only the topics of a subscription, which all versions begin with. NestJS declares version 1 and writes the
 * fields of version 0. Throws `ProtocolError` for malformed bytes.
 */
export function decodeSubscribedTopics(bytes: Buffer): readonly string[] {
  return decode(consumerProtocolSubscription, bytes, 0).topics;
}

/** Encodes the partitions of one member for SyncGroup. */
export function encodeAssignment(
  partitions: readonly TopicPartition[],
  userData: Buffer | null = null,
): Buffer {
  return encode(consumerProtocolAssignment, ASSIGNMENT_VERSION, {
    assignedPartitions: numbersByTopic(partitions),
    userData,
  });
}

/** Decodes the partitions of an assignment. Members without partitions may get no bytes. */
export function decodeAssignment(bytes: Buffer): readonly TopicPartition[] {
  if (bytes.length === 0) return [];
  return partitionsOf(decode(consumerProtocolAssignment, bytes).assignedPartitions);
}

/** Decodes the data that the assignor has sent with an assignment. */
export function decodeAssignmentData(bytes: Buffer): Buffer | null {
  return bytes.length === 0 ? null : decode(consumerProtocolAssignment, bytes).userData;
}

interface TopicPartitions {
  readonly topic: string;
  readonly partitions: readonly number[];
}

function partitionsOf(topics: readonly TopicPartitions[]): TopicPartition[] {
  return topics.flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  );
}

function encode<F extends Fields>(
  message: Message<F>,
  version: number,
  value: InputOf<Message<F>>,
): Buffer {
  const writer = new Writer();
  writer.writeInt16(version);
  codecOf(message, version).encode(writer, value);
  return writer.toBuffer();
}

function decode<F extends Fields>(
  message: Message<F>,
  bytes: Buffer,
  versionMax = VERSION_MAX,
): ValueOf<Message<F>> {
  const reader = new Reader(bytes);
  // Later versions only add fields at the end.
  const version = Math.min(reader.readInt16(), versionMax);
  return codecOf(message, version).decode(reader);
}
