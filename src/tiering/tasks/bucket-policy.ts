import type { SegmentName } from "../catalogue/remote-segment.ts";

/** Decides what a broker may change in the bucket. If a call rejects, nothing is changed, and the task tries again later. */
export interface BucketPolicy {
  /** Asked before each upload and each deletion. It rejects with a `MoldauError` if the bucket is not this cluster's. */
  checkWritable(): Promise<void>;
  /**
   * Whether the objects of a segment must stay for now. It is asked once the segment is in `DELETE_STARTED`, and again at
   * each task interval for as long as the answer is yes.
   */
  keeps(segment: SegmentName): Promise<boolean>;
}
