import {
  numbersByTopic,
  topicPartitionName,
  type TopicPartition,
} from "../../../../common/core/topic-partition.ts";
import { codecOf } from "../../../../common/protocol/codec.ts";
import { ProtocolError } from "../../../../common/protocol/protocol-error.ts";
import { Reader } from "../../../../common/protocol/reader.ts";
import { array, int32, message, string, struct } from "../../../../common/protocol/schema.ts";
import { Writer } from "../../../../common/protocol/writer.ts";
import type { AssignorMember, TopicLayouts } from "./assignor.ts";

/** The partitions that a member of a sticky group had, and the generation in which it got them. */
export interface Claim {
  readonly partitions: readonly TopicPartition[];
  /** The generation; -1 if it is not known. */
  readonly generation: number;
}

const UNKNOWN_GENERATION = -1;

/** User data of Kafka's sticky assignor. Version 1 adds the generation. */
const stickyUserData = message(
  "StickyAssignorUserData",
  { kind: "data", versions: "0-1", flexibleVersions: "none" },
  {
    previousAssignment: array(
      "0+",
      struct("TopicAssignment", { topic: string("0+"), partitions: array("0+", "int32") }),
    ),
    generation: int32("1+", { default: UNKNOWN_GENERATION, ignorable: true }),
  },
);
const STICKY_VERSION = 1;

/** User data of Kafka's cooperative sticky assignor. The subscription has the partitions (KIP-429). */
const cooperativeUserData = message(
  "CooperativeStickyAssignorUserData",
  { kind: "data", versions: "0", flexibleVersions: "none" },
  { generation: int32("0+") },
);

/** Encodes user data of the sticky assignor; null before the first assignment. */
export function encodeSticky({ partitions, generation }: Claim): Buffer | null {
  if (generation === UNKNOWN_GENERATION) return null;
  const writer = new Writer();
  codecOf(stickyUserData, STICKY_VERSION).encode(writer, {
    previousAssignment: numbersByTopic(partitions),
    generation,
  });
  return writer.toBuffer();
}

/** Encodes user data of the cooperative sticky assignor. */
export function encodeCooperative(generation: number): Buffer {
  const writer = new Writer();
  codecOf(cooperativeUserData, 0).encode(writer, { generation });
  return writer.toBuffer();
}

/** The former partitions of a member of a sticky group; none if the user data cannot be read. */
export function stickyClaim({ userData }: AssignorMember): Claim {
  if (userData !== null) {
    for (const version of [STICKY_VERSION, 0]) {
      const found = reading(() => codecOf(stickyUserData, version).decode(new Reader(userData)));
      if (found === undefined) continue;
      const partitions = found.previousAssignment.flatMap((of) =>
        of.partitions.map((partition) => ({ topic: of.topic, partition })),
      );
      return { partitions, generation: found.generation };
    }
  }
  return { partitions: [], generation: UNKNOWN_GENERATION };
}

/**
 * The partitions of a member of a cooperative sticky group. Old subscriptions lack the generation, which is then in the
 * user data.
 */
export function cooperativeClaim({ owned, generation, userData }: AssignorMember): Claim {
  if (generation !== UNKNOWN_GENERATION || userData === null)
    return { partitions: owned, generation };
  const found = reading(() => codecOf(cooperativeUserData, 0).decode(new Reader(userData)));
  return { partitions: owned, generation: found?.generation ?? UNKNOWN_GENERATION };
}

/** The result of `read`, or `undefined` if the bytes are malformed. */
function reading<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (thrown) {
    if (thrown instanceof ProtocolError) return undefined;
    throw thrown;
  }
}

/**
 * The former partitions by member id, without deleted partitions and topics that the member no longer subscribes to. If
 * two members claim a partition, the one with the later generation keeps it; with the same generation neither does.
 */
export function settleClaims(
  members: readonly AssignorMember[],
  claimOf: (member: AssignorMember) => Claim,
  topics: TopicLayouts,
): Map<string, TopicPartition[]> {
  const best = new Map<string, { readonly memberId: string; readonly generation: number }>();
  const claims = members.map((member) => ({ member, claim: claimOf(member) }));
  const contested = new Set<string>();
  for (const { member, claim } of claims) {
    for (const { topic, partition } of claim.partitions) {
      const name = topicPartitionName(topic, partition);
      const other = best.get(name);
      if (other !== undefined && other.generation >= claim.generation) {
        if (other.generation === claim.generation) contested.add(name);
        continue;
      }
      contested.delete(name);
      best.set(name, { memberId: member.memberId, generation: claim.generation });
    }
  }
  const numbers = new Map(
    [...topics].map(([topic, of]) => [topic, new Set(of.map(({ partition }) => partition))]),
  );
  const settled = new Map<string, TopicPartition[]>();
  for (const { member, claim } of claims) {
    const wanted = new Set(member.topics);
    const had = claim.partitions.filter(({ topic, partition }) => {
      const name = topicPartitionName(topic, partition);
      if (!wanted.has(topic) || contested.has(name)) return false;
      if (best.get(name)?.memberId !== member.memberId) return false;
      return numbers.get(topic)?.has(partition) === true;
    });
    settled.set(member.memberId, had);
  }
  return settled;
}
