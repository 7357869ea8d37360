import { shortKey } from "../../../client/admin/stream-programs/rebuild-offsets.ts";
import type { OffsetToCommit } from "../../../client/group/membership.ts";
import type { OffsetCopy } from "./offset-copies.ts";
import { decodeMetadata } from "./offset-metadata.ts";

/** The facts about one input partition when its task starts. */
export interface StartFacts {
  readonly kind: "source" | "repartition";
  readonly topicId: string;
  readonly logStart: number;
  readonly logEnd: number;
  readonly committed: Pick<OffsetToCommit, "offset" | "metadata"> | undefined;
  readonly copy: OffsetCopy | undefined;
  /** Whether any stage of the program has a store. */
  readonly hasState: boolean;
}

export interface StartDecision {
  readonly offset: number;
  /** Set if records may be processed twice or skipped from this offset on, with the reason. */
  readonly doubt?: { readonly code: "OFFSETS_CHANGED" | "INPUT_LOST"; readonly reason: string };
}

/** Decides the offset at which a task continues in an input. */
export function decideStart(facts: StartFacts): StartDecision {
  const { logStart, logEnd, topicId, committed, kind } = facts;
  const own = decodeMetadata(committed?.metadata);
  const lost = (offset: number, reason: string): StartDecision => ({
    offset,
    doubt: { code: "INPUT_LOST", reason },
  });
  const copy = facts.copy?.topicId === topicId ? facts.copy : undefined;
  const isOtherTopic = own === undefined ? copy !== facts.copy : own.topic !== shortKey(topicId);
  if (isOtherTopic) {
    // The manifest check handles the program's own topics.
    return kind === "repartition"
      ? { offset: logStart }
      : lost(logStart, "the topic was deleted and created again");
  }
  const offset = committed?.offset ?? copy?.offset ?? logStart;
  if (offset < logStart)
    return lost(
      logStart,
      `the offsets ${offset} to ${logStart - 1} were deleted before they were read`,
    );
  if (offset > logEnd)
    return lost(
      logEnd,
      `the program has read up to offset ${offset}, but the log ends at ${logEnd}`,
    );
  if (own !== undefined || copy === undefined || (copy.isFinal && copy.offset === offset))
    return { offset };
  // Without state, an operator who resets offsets gets the replay that was asked for.
  if (committed !== undefined && !facts.hasState) return { offset };
  const change =
    committed === undefined ? "has expired or was deleted" : `was set to ${offset} from outside`;
  const reason = `the group's offset ${change}, and the program had read up to offset ${copy.offset}${copy.isFinal ? "" : " or further"}`;
  return { offset, doubt: { code: "OFFSETS_CHANGED", reason } };
}
