import type { GroupOffset } from "../../client/calls/group-offsets.ts";
import { only } from "../../client/calls/outcome.ts";
import { callOptions } from "../../client/calls/requests/routes.ts";
import { groupOfProgram } from "../../client/admin/stream-programs/describe-program.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { decodeMetadata, type OffsetMetadata } from "../runtime/offsets/offset-metadata.ts";
import type { OffsetSum } from "./manifest.ts";
import type { Preparation } from "./preparation.ts";

export interface ProgramOffset extends TopicPartition {
  readonly offset: number;
  /** The program's metadata. It is missing if a consumer or an operator has committed the offset. */
  readonly metadata: (Pick<OffsetMetadata, "ends" | "sent"> & Partial<OffsetMetadata>) | undefined;
}

export interface GroupState {
  readonly isRunning: boolean;
  readonly offsets: readonly ProgramOffset[];
}

export interface StoredGroup extends GroupState {
  /** Whether a member may commit offsets. Unlike `isRunning`, it ignores the placeholders of a `Handover`. */
  readonly hasInstances: boolean;
  /** The offsets with their metadata as it is stored. */
  readonly stored: readonly GroupOffset[];
}

export const PLACEHOLDER_PREFIX = "handover-";

export async function readMembers({
  kafka,
  plan,
  deadline,
}: Preparation): Promise<Pick<StoredGroup, "isRunning" | "hasInstances">> {
  const group = await groupOfProgram(kafka.cluster, plan.name, callOptions(deadline));
  const members = group?.members ?? [];
  return {
    isRunning: members.length > 0,
    hasInstances: members.some(
      (member) => !("instanceId" in member && member.instanceId?.startsWith(PLACEHOLDER_PREFIX)),
    ),
  };
}

/**
 * Requires stable offsets only if the program is stopped, because a busy program always has an open
 * transaction.
 */
export async function readGroup(preparation: Preparation): Promise<StoredGroup> {
  const { kafka, plan, deadline } = preparation;
  const members = await readMembers(preparation);
  const found = await kafka.admin.groupOffsetsOf([plan.name], {
    ...callOptions(deadline),
    requireStable: !members.hasInstances,
  });
  const offsets = found[0]?.error?.code === "GROUP_ID_NOT_FOUND" ? [] : only(found);
  return {
    ...members,
    stored: offsets,
    offsets: offsets.map((offset) => ({
      ...offset,
      metadata: decodeMetadata(offset.metadata ?? undefined),
    })),
  };
}

export function sumOffsets(offsets: readonly ProgramOffset[]): OffsetSum[] {
  const sums = new Map<string, number>();
  for (const { topic, offset } of offsets) sums.set(topic, (sums.get(topic) ?? 0) + offset);
  return [...sums].map(([topic, sum]) => ({ topic, sum }));
}
