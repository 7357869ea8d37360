import { createHash } from "node:crypto";
import type { MetadataImage } from "../../metadata/image.ts";
import type { TaskContext } from "../../tiering/tasks/task-context.ts";
import { encodeObject } from "../format/framing.ts";
import { comparePoints, parseNumberedKey, timesKey } from "../format/keys.ts";
import { isComplete, timesSchema, type RecoveryPoint, type Times } from "../format/schemas.ts";
import { remainingMs } from "../history/retention.ts";
import { DAY_MS } from "../history/thinning.ts";
import { inSlices } from "../slices.ts";
import { digestSettings } from "./cut-metadata.ts";
import { afterGaps, listTimeline, OBJECTS_MAX, readTimes } from "./timeline-objects.ts";

const POINTS_PER_REMOVAL = 24;

export type ReportedTimes = Pick<Times, "partitions" | "clockErrorMs">;
type Context = Pick<TaskContext, "store" | "clock" | "policy">;

/** Adds the points that this broker coordinates to the timeline, and removes its old objects. */
export class TimelineWriter {
  readonly #context: Context;
  /** The last object, and the last point that still had its state. */
  #last: { key: string; state: string; point: RecoveryPoint } | undefined;
  #removedAt = -Infinity;

  constructor(context: Context) {
    this.#context = context;
  }

  async add(
    point: RecoveryPoint,
    { image, times }: { readonly image: MetadataImage; readonly times: ReportedTimes | undefined },
    signal: AbortSignal,
  ): Promise<void> {
    const { store, clock, policy } = this.#context;
    if (times === undefined || !isComplete(point) || point.retentionMs <= 0) return;
    const settingsDigest = await digestSettings(clock, image);
    const hash = createHash("sha256").update(settingsDigest);
    for await (const { topicId, logStartOffset, endOffset } of inSlices(clock, times.partitions))
      hash.update(`${topicId} ${logStartOffset} ${endOffset} `);
    const state = hash.digest("base64");
    const last = this.#last?.point.sequence === point.sequence - 1 ? this.#last : undefined;
    if (last?.state === state) return void (last.point = point);
    const key = timesKey(point);
    const previous = { previousKey: last?.key ?? "", unchangedUntilMs: last?.point.timeMs ?? 0 };
    await policy.checkWritable();
    await store.put(key, encodeObject(timesSchema, { ...times, ...previous, settingsDigest }), {
      signal,
    });
    this.#last = { key, state, point };
  }

  /** Removes the references to lost objects, so that these are no longer reported. */
  async acceptLosses(signal: AbortSignal): Promise<void> {
    const { store, policy } = this.#context;
    const names = await listTimeline(store, { signal });
    const listed = new Set(names.map(({ key }) => key));
    this.#last = undefined;
    for (const key of afterGaps(names)) {
      const times = await readTimes(store, key);
      if (times === undefined || times.previousKey === "" || listed.has(times.previousKey))
        continue;
      await policy.checkWritable();
      await store.put(key, encodeObject(timesSchema, { ...times, previousKey: "" }), { signal });
    }
  }

  async removeIfDue(newest: RecoveryPoint, signal: AbortSignal): Promise<void> {
    if (Math.abs(newest.sequence - this.#removedAt) >= POINTS_PER_REMOVAL)
      await this.remove(newest, signal);
  }

  /**
   * Removes the objects before the oldest point. A held point counts for a day after its retention, because a
   * restore may be reading from it.
   */
  async remove(newest: RecoveryPoint, signal: AbortSignal): Promise<void> {
    const { store, policy } = this.#context;
    const entry = newest.earlier.findLast((earlier) => remainingMs(earlier, newest) > -DAY_MS);
    const oldest = parseNumberedKey(entry?.key ?? "") ?? newest;
    const names = await listTimeline(store, { signal });
    for (const [index, name] of names.entries()) {
      if (comparePoints(name, oldest) >= 0 && names.length - index <= OBJECTS_MAX) break;
      await policy.checkWritable();
      await store.delete(name.key, { signal });
    }
    this.#removedAt = newest.sequence;
  }
}
