import type { BucketClaim } from "../../backup/claim/bucket-claim.ts";
import { unlessLost } from "../../backup/format/framing.ts";
import { type ClaimName, type PointNumber, parseNumberedKey } from "../../backup/format/keys.ts";
import { logDefaultsOf } from "../../backup/format/log-defaults.ts";
import { readPoint } from "../../backup/format/points.ts";
import { isComplete, type RecoveryPoint } from "../../backup/format/schemas.ts";
import { logEvents } from "../../backup/history/event-log.ts";
import { Reason } from "../../backup/history/events.ts";
import { holdKey, type Hold } from "../../backup/history/holds.ts";
import { LOSS_KEPT_DAYS } from "../../backup/history/retention.ts";
import { BackupInterruptedError } from "../../backup/interruption.ts";
import { continues, joinHistories } from "../../backup/points/continuity.ts";
import { findNewestPoint, keptKeys, type StoredPoint } from "../../backup/points/kept-points.ts";
import type { KnownPoint } from "../../backup/points/known-point.ts";
import { listAndRepairHolds, removeReleaseMarks } from "../../backup/points/lost-holds.ts";
import { NeededSegments } from "../../backup/points/needed-segments.ts";
import { PointRemoval } from "../../backup/points/point-removal.ts";
import { writePoint, type PointPlan } from "../../backup/points/point-writer.ts";
import { TimelineWriter } from "../../backup/timeline/timeline-writer.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { sleepInTask } from "../../tiering/tasks/sleep.ts";
import type { BackupContext } from "./backup-context.ts";
import { CutCoordinator, type CutOptions, type SendStep } from "./cut-coordinator.ts";
import type { CutVerdict } from "./cut-verdict.ts";
import { RollbackGuard } from "./rollback-guard.ts";

/** The backoff between attempts at a point that a client waits for. */
const RETRY_PAUSES_MS = [100, 300, 1000, 2000, 4000, 8000];
/** With a longer pause, each check could meet the next scheduled point. */
const BUSY_CHECK_MS = 100;
const POINTS_PER_MARK_REMOVAL = 24;

/** The result of comparing the points in the bucket with those that the cluster has made. */
export interface HistoryState {
  readonly newest: StoredPoint | undefined;
  /** The kept points that the bucket does not list. */
  readonly lostKeys: readonly string[];
  /** Whether no point in the bucket names these points yet, so that a verification would overlook them. */
  readonly isBroken: boolean;
}

export interface PointMakerOptions {
  /** The objects that the verification has found missing or damaged. */
  readonly damagedKeys: () => readonly string[];
  readonly claim: Pick<BucketClaim, "check">;
  readonly known: Pick<KnownPoint, "under" | "advance">;
  /** Called after each listing of the points. */
  readonly onHistory?: (state: HistoryState) => void;
  /** Called if an object may be lost that the verification does not know of. A key is given if the loss is certain. */
  readonly onLoss?: (key?: string) => void;
  readonly send: SendStep;
  /** Whether this broker takes part in an attempt. */
  readonly isBusy: () => boolean;
  readonly onPoint: () => void;
  readonly onListing?: (newest: RecoveryPoint | undefined, listedAtMs: number) => void;
}

interface PointOptions extends Pick<CutOptions, "allowsStale" | "signal"> {
  /** The command that asked for the point, which is then not thinned out. */
  readonly requestedFor?: string;
  /** Packs and other data objects that the point must not use. */
  readonly avoidedPacks?: readonly string[];
  /** Set for the point that completes an erasure: the points that it drops. */
  readonly forgottenKeys?: readonly string[];
}

/** Follows the recovery points in the bucket, adds new ones, and removes old ones. */
export class PointMaker {
  readonly neededSegments: NeededSegments;
  readonly removal: PointRemoval;
  readonly timeline: TimelineWriter;
  readonly #context: BackupContext;
  readonly #options: PointMakerOptions;
  readonly #guard: RollbackGuard;
  #newest: StoredPoint | undefined;
  #complete: { readonly key: string; readonly timeMs: number | undefined } | undefined;
  #claim: ClaimName | undefined;
  #isBroken = false;
  #missingKeys: readonly string[] = [];
  /** Holds whose points are gone. */
  #obsoleteHolds: Hold[] = [];
  #making: Promise<unknown> = Promise.resolve();

  constructor(context: BackupContext, options: PointMakerOptions) {
    this.#context = context;
    this.#options = options;
    this.neededSegments = new NeededSegments(context);
    this.#guard = new RollbackGuard(context, options.send);
    this.removal = new PointRemoval(context, () => this.suspectLoss());
    this.timeline = new TimelineWriter(context);
  }

  /** The newest point at the last listing of the bucket. */
  get newest(): StoredPoint | undefined {
    return this.#newest;
  }

  get completeTimeMs(): number | undefined {
    return this.#complete?.timeMs;
  }

  /** Whether the cluster has already made a point with this number, even if the bucket has lost it. */
  isNumberTaken({ generation, sequence }: PointNumber): boolean {
    const known = this.#claim && this.#options.known.under(this.#claim)?.point;
    return generation === known?.generation && sequence <= known.sequence;
  }

  /**
   * Lists the bucket and plans the next point. With `"fresh"` it reads the newest point again, so that the
   * next point is not built on a lost one.
   */
  async plan(how: "cached" | "fresh", signal: AbortSignal): Promise<PointPlan> {
    const { clock, clusterId } = this.#context;
    const claim = await this.#options.claim.check();
    const { generation } = claim;
    const listedAtMs = clock.monotonicMs();
    // This comes before the listing, which must then show the point or a later one.
    const known = this.#options.known.under(claim);
    const listing = await findNewestPoint(
      this.#context,
      how === "fresh" ? undefined : this.#newest,
      signal,
    );
    const { newest, lastKey } = listing;
    const last = parseNumberedKey(lastKey ?? "");
    const sequence = Math.max(
      last?.generation === generation ? last.sequence : 0,
      known?.point.sequence ?? 0,
    );
    const isBroken =
      known !== undefined && (newest === undefined || !continues(newest.point, known.point));
    const joined = isBroken ? joinHistories(known, newest) : undefined;
    this.#claim = claim;
    this.#isBroken = isBroken;
    const listed = new Set(listing.keys);
    const head = joined ?? newest;
    const lostKeys = head === undefined ? [] : keptKeys(head).filter((key) => !listed.has(key));
    this.#options.onHistory?.({ newest, lostKeys, isBroken });
    // A listing whose newest point is gone may be out of date.
    if (newest?.key === lastKey && !isBroken)
      this.neededSegments.update({ newest, round: sequence, listedAtMs });
    if (newest?.key === lastKey && !isBroken) this.#options.onListing?.(newest?.point, listedAtMs);
    await this.#setNewest(newest, signal);
    if (newest?.point.generation === generation) this.timeline.settings.dropUpTo(newest.point);
    if (newest !== undefined && !isBroken) await this.#options.known.advance(claim, newest);
    // The parts of a point still name the copies of its forgotten topics, which are erased.
    const isBase =
      newest?.point.generation === generation &&
      newest.point.forgottenTopicIds.length === 0 &&
      (!isBroken ||
        (keptKeys(known).includes(newest.key) && newest.point.erasures === known.point.erasures));
    return {
      claim,
      generation,
      sequence: sequence + 1,
      clusterId,
      logDefaults: logDefaultsOf(this.#context.config),
      protection: this.#context.protection?.(),
      listing,
      joined,
      previous: isBase ? newest : undefined,
      missingKeys: [...this.#missingKeys, ...this.#options.damagedKeys()],
    };
  }

  /** Makes one attempt, after the attempts that this broker has already started. */
  make(options: PointOptions): Promise<StoredPoint> {
    const made = this.#making.then(() => this.#make(options));
    this.#making = made.catch(() => undefined);
    return made;
  }

  /** Makes a complete point that begins after this call. It tries for about 15 s. */
  async makeComplete(options: Omit<PointOptions, "allowsStale">): Promise<StoredPoint> {
    const { clock } = this.#context;
    for (let failed = 0; ; failed++) {
      try {
        return await this.make({ ...options, allowsStale: false });
      } catch (error) {
        if (!(error instanceof MoldauError) || !error.retriable) throw error;
        const pauseMs = RETRY_PAUSES_MS[failed];
        if (pauseMs === undefined)
          throw new BackupInterruptedError(
            `no complete recovery point can be made: ${error.message}`,
          );
        await sleepInTask(clock, pauseMs, options.signal);
        while (this.#options.isBusy()) await sleepInTask(clock, BUSY_CHECK_MS, options.signal);
      }
    }
  }

  /** Has all points verified, because a request has missed an object. */
  suspectLoss(): void {
    this.#options.onLoss?.();
  }

  async removeOld(signal: AbortSignal): Promise<void> {
    const { logger, store, policy } = this.#context;
    const newest = this.#newest;
    if (newest === undefined || this.#isBroken) return;
    this.#missingKeys = await this.removal.runIfDue(newest, signal);
    await this.#guard.writeIfDue(newest.point, signal);
    await this.timeline.removeIfDue(newest.point, signal);
    for (const hold of this.#obsoleteHolds.splice(0)) {
      await policy.checkWritable();
      await store.delete(holdKey(hold), { signal });
    }
    if (newest.point.sequence % POINTS_PER_MARK_REMOVAL === 0)
      await removeReleaseMarks(this.#context, newest, { signal });
    if (this.#missingKeys.length === 0 || newest.key !== this.#newest?.key) return;
    const known = new Set(this.#options.damagedKeys());
    const unknown = this.#missingKeys.find((key) => !known.has(key));
    if (unknown !== undefined) this.#options.onLoss?.(unknown);
    logger.warn(
      `${store.url} has lost ${summarizeList(this.#missingKeys)}, so the next recovery point copies their content again`,
      {
        code: "BACKUP_DAMAGED",
        remedy: "Check that no lifecycle rule and no other program deletes objects there.",
      },
    );
  }

  async #make({
    allowsStale,
    signal,
    avoidedPacks = [],
    requestedFor,
    forgottenKeys,
  }: PointOptions): Promise<StoredPoint> {
    const { periodMs, retentionMs } = this.#context;
    const { send, onPoint } = this.#options;
    if (avoidedPacks.length > 0 && requestedFor !== undefined) this.suspectLoss();
    const fresh = await this.plan("fresh", signal);
    const plan = { ...fresh, missingKeys: [...fresh.missingKeys, ...avoidedPacks] };
    return new CutCoordinator(this.#context, { plan, allowsStale, send, signal }).run(
      async (cut) => {
        const last = plan.joined ?? plan.listing.newest;
        const holds = await listAndRepairHolds(this.#context, last, { signal });
        const compactedRetentionMs = cut.hasCompacted ? this.#context.compactedRetentionMs : 0;
        const history = {
          compactedRetentionMs,
          periodMs,
          retentionMs,
          holds,
          requestedFor,
          forgottenKeys,
        };
        // Any listing that shows the new point drops these changes.
        const settings = this.timeline.settings.upTo(cut.image);
        const stored = await writePoint(this.#context, { ...plan, ...history }, cut, signal);
        const kept = new Set(keptKeys(stored));
        this.#obsoleteHolds = holds.filter(({ pointKey }) => !kept.has(pointKey));
        await this.#setNewest(stored, signal);
        await this.#options.known.advance(plan.claim, stored);
        this.#warnOfUndoneErasure(plan);
        this.#log(stored, cut, plan.previous);
        logEvents(this.#context.logger, stored.point);
        await this.timeline
          .add(stored.point, { ...cut, settings }, signal)
          .catch((error: unknown) => {
            // The point is complete without its times.
            if (!(error instanceof MoldauError)) throw error;
            this.#context.logger.info(
              `the timeline lacks recovery point ${plan.sequence}: ${error.message}`,
            );
          });
        if (cut.changes.some(({ reason }) => reason === Reason.BACKUP_DAMAGED)) this.suspectLoss();
        onPoint();
        return stored;
      },
    );
  }

  #warnOfUndoneErasure({ joined, listing }: PointPlan): void {
    const { logger, store } = this.#context;
    if ((joined?.point.erasures ?? 0) <= (listing.newest?.point.erasures ?? Infinity)) return;
    logger.warn(
      `${store.url} went back to a state before an erasure, so it may have erased records again`,
      {
        code: "BACKUP_DAMAGED",
        remedy:
          'Run "moldau backup forget --damaged", and then repeat your other "moldau backup forget" commands.',
      },
    );
  }

  async #setNewest(newest: StoredPoint | undefined, signal: AbortSignal): Promise<void> {
    this.#newest = newest;
    const key = newest?.point.earlier.find((entry) => entry.isComplete)?.key;
    if (newest !== undefined && isComplete(newest.point))
      this.#complete = { key: newest.key, timeMs: newest.point.timeMs };
    else if (key === undefined) this.#complete = undefined;
    else if (key !== this.#complete?.key) {
      const point = await unlessLost(readPoint(this.#context.store, key, { signal }));
      this.#complete = { key, timeMs: point?.timeMs };
    }
  }

  #log(
    { point }: StoredPoint,
    { problems, losses }: CutVerdict,
    previous: StoredPoint | undefined,
  ): void {
    const { logger, store } = this.#context;
    const line = `recovery point ${point.sequence} in ${store.url}`;
    if (problems.length > 0)
      logger.warn(`${line} is incomplete: ${summarizeList(problems)}`, {
        code: "BACKUP_INCOMPLETE",
        remedy:
          "Make sure that these partitions have a leader, and that it runs Moldau with the bucket.",
      });
    else if (previous !== undefined && isComplete(previous.point))
      logger.debug(`${line} is complete`);
    else logger.info(`${line} is complete`);
    if (losses.length === 0) return;
    logger.warn(
      `${summarizeList(losses)} lost committed records; the recovery point with them stays for at least ${LOSS_KEPT_DAYS} days`,
      {
        code: "BACKUP_HAS_LOST_RECORDS",
        remedy:
          "Run `moldau cluster health`, which names that point; see docs/operate/restore.md#copy-lost-records-back.",
      },
    );
  }
}

function summarizeList([first = "", ...others]: readonly string[]): string {
  return others.length === 0 ? first : `${first} (and ${others.length} more)`;
}
