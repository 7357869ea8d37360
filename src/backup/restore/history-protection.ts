import { savedProtection } from "../../controller/protection-file.ts";
import { MetadataImage } from "../../metadata/image.ts";
import { lostProtection, strictestProtection, type Protection } from "../../metadata/protection.ts";
import { unlessLost } from "../format/framing.ts";
import type { RecoveryPoint } from "../format/schemas.ts";
import { listHistory } from "../history/history.ts";
import { readImage, type BucketReader } from "../topic-restore/saved-point.ts";

interface History {
  /** The point from which the cluster continues, and its metadata. */
  readonly point: RecoveryPoint;
  readonly image: MetadataImage;
  readonly points: readonly RecoveryPoint[];
}

/**
 * The protection that the owner of a bucket needs. Its clients can restore and erase the topics of every kept
 * point, so the protection of the restored point alone would expose those of better protected ones.
 */
export async function historyProtection(
  reader: BucketReader,
  { point: own, image: ownImage, points }: History,
): Promise<Protection> {
  let needed = savedProtection({ point: own, image: ownImage });
  // A cluster's record becomes weaker only if its operator accepts that, with --reset-protection.
  const isSuperseded = ({ generation, sequence }: RecoveryPoint): boolean =>
    own.protection !== "" && generation === own.generation && sequence < own.sequence;
  const distinct = new Map(
    points
      .filter((point) => !isSuperseded(point))
      .map((point) => [point.protection || point.metadataKey, point]),
  );
  for (const point of distinct.values()) {
    // Nothing can be restored from a point whose metadata are lost.
    const image =
      point.protection === "" ? await unlessLost(readImage(reader, point)) : MetadataImage.empty;
    if (image !== undefined)
      needed = strictestProtection(needed, savedProtection({ image, point }));
  }
  return needed;
}

/** The measures that kept points have, but that the cluster lacked at its own last point. */
export async function lackedProtection(reader: BucketReader, clusterId: string): Promise<string[]> {
  const points = await listHistory(reader.store);
  const point = points.find((kept) => kept.clusterId === clusterId);
  const image = point && (await unlessLost(readImage(reader, point)));
  if (point === undefined || image === undefined) return [];
  return lostProtection(
    await historyProtection(reader, { point, image, points }),
    savedProtection({ point, image }),
  );
}
