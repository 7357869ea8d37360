import type { MetadataImage } from "../../metadata/image.ts";
import type { CallOptions, ObjectStore } from "../../platform/object-store.ts";
import { readClaim } from "../format/claims.ts";
import { unlessLost } from "../format/framing.ts";
import type { ClaimName } from "../format/keys.ts";
import { readMetadata, readPoint, topicNames } from "../format/points.ts";
import type { RecoveryPoint } from "../format/schemas.ts";
import { eventsBetween, Reason, type TopicChange } from "../history/events.ts";
import { isInForce, type Hold } from "../history/holds.ts";
import { earlierPoints, nextHistoryMs, type PreviousPoint } from "../history/retention.ts";
import type { StoredPoint } from "./kept-points.ts";

/** The coordinator's inputs for the history of a point. */
export interface HistoryPlan {
  readonly claim: ClaimName;
  readonly periodMs: number;
  readonly retentionMs: number;
  /** The command that asked for the point. */
  readonly requestedFor?: string | undefined;
  /** Set if compaction has removed records since the previous point: how long that point stays. */
  readonly compactedRetentionMs?: number | undefined;
  /** The holds, which must have been listed after the newest point was read. */
  readonly holds: readonly Hold[];
  /** Set for the point that completes an erasure: the points that it drops. */
  readonly forgottenKeys: readonly string[] | undefined;
}

interface NextPoint extends HistoryPlan {
  readonly timeMs: number;
  readonly isComplete: boolean;
  readonly image: MetadataImage;
  readonly changes: readonly TopicChange[];
}

/** Computes the history fields of the next point, and reads the objects that this needs. */
export async function nextHistory(
  store: ObjectStore,
  newest: StoredPoint | undefined,
  next: NextPoint,
  call: CallOptions,
): Promise<Pick<RecoveryPoint, "earlier" | "historyMs" | "retentionMs" | "erasures">> {
  const { claim, retentionMs, holds, forgottenKeys } = next;
  if (newest === undefined) return { earlier: [], historyMs: 0, retentionMs, erasures: 0 };
  const { key, point } = newest;
  const { generation } = claim;
  const historyMs = nextHistoryMs(point, next);
  const changes = [...(await deletedTopics(store, newest, next.image, call)), ...next.changes];
  const earlier = earlierPoints(
    { ...point, key },
    {
      ...next,
      historyMs,
      events: eventsBetween(point, { ...next, generation, changes }),
      origin: point.generation === generation ? undefined : await readOrigin(store, claim, call),
      heldKeys: new Set(
        holds.filter((hold) => isInForce(hold, point.historyMs)).map((hold) => hold.pointKey),
      ),
      forgottenKeys: new Set(forgottenKeys),
    },
  );
  return {
    earlier,
    historyMs,
    retentionMs,
    erasures: point.erasures + (forgottenKeys === undefined ? 0 : 1),
  };
}

async function deletedTopics(
  store: ObjectStore,
  { point, parts }: StoredPoint,
  image: MetadataImage,
  call: CallOptions,
): Promise<TopicChange[]> {
  const ids = new Set(parts.flatMap(({ partitions }) => partitions.map(({ topicId }) => topicId)));
  const deleted = [...ids].filter((id) => image.topicById(id) === undefined);
  if (deleted.length === 0) return [];
  const names = topicNames((await unlessLost(readMetadata(store, point, call))) ?? []);
  return deleted.map((id) => ({ reason: Reason.TOPIC_DELETED, topic: names.get(id) ?? id }));
}

async function readOrigin(
  store: ObjectStore,
  claim: ClaimName,
  call: CallOptions,
): Promise<PreviousPoint | undefined> {
  const key = (await unlessLost(readClaim(store, claim, call)))?.restoredFrom ?? undefined;
  if (key === undefined) return undefined;
  const point = await unlessLost(readPoint(store, key, call));
  return point && { ...point, key };
}
