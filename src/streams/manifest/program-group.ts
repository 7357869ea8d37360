import { only } from "../../client/admin/outcome.ts";
import { callOptions } from "../../client/admin/requests/routes.ts";
import { groupOfProgram } from "../../client/admin/stream-programs/describe-program.ts";
import type { TopicPartition } from "../../core/topic-partition.ts";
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

export async function hasMembers({ kafka, plan, deadline }: Preparation): Promise<boolean> {
  return (
    ((await groupOfProgram(kafka.cluster, plan.name, callOptions(deadline)))?.members.length ?? 0) >
    0
  );
}

/**
 * Requires stable offsets only if the program is stopped, because a busy program always has an open
 * transaction.
 */
export async function readGroup(preparation: Preparation): Promise<GroupState> {
  const { kafka, plan, deadline } = preparation;
  const isRunning = await hasMembers(preparation);
  const found = await kafka.admin.groupOffsetsOf([plan.name], {
    ...callOptions(deadline),
    requireStable: !isRunning,
  });
  const offsets = found[0]?.error?.code === "GROUP_ID_NOT_FOUND" ? [] : only(found);
  return {
    isRunning,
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
