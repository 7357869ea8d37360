import { HOLDS_PREFIX } from "../../../../src/server/backup/format/keys.ts";
import { requestBackup } from "../../../../src/tools/admin/backup.ts";
import {
  BackupAction,
  type BackupRequest,
  type BackupResponse,
} from "../../../../src/common/protocol/backup-request.ts";
import { BUCKET } from "../../knobs/tiering-plan.ts";
import type { SimRandom } from "../../../../src/common/platform/simulated/random.ts";
import { untilSettled } from "../../workloads/transactional-programs.ts";
import { findRemains, type Erased } from "./erased-records.ts";
import type { Ledger } from "./ledger.ts";
import { repeat, report, unlessNotFound, type OperatorContext } from "./operator-context.ts";

const HOLD_NAME = "audit";
const HOLD_MS_MAX = 10_000;
/** A few more than the newest points that are never thinned out. */
const THINNING_POINTS = 28;

/** The operator's `moldau backup hold`, `release` and `forget`. */
export class HistoryCommands {
  /** What the cluster has confirmed as forgotten. */
  readonly erased: Erased[] = [];
  /** The names of the holds that are still needed. */
  readonly neededHolds = new Set<string>();
  readonly #context: OperatorContext;

  constructor(context: OperatorContext) {
    this.#context = context;
  }

  /** Holds one of the oldest points for a while, so that the hold races with its expiry. */
  async hold(random: SimRandom): Promise<void> {
    const { scene, points, watch } = this.#context;
    this.neededHolds.add(HOLD_NAME);
    await repeat(scene, "a hold", async () => {
      const { name } = random.pick((await points.read()).slice(-3));
      await this.#request({ action: BackupAction.HOLD, points: [name], holdName: HOLD_NAME });
      // Of a hold and an erasure that are asked for at the same time, either may win.
      if (!watch.retained.forgottenPoints.has(name)) watch.retained.heldPoints.add(name);
      report(scene, "holds", name);
    });
    await scene.sleep(random.fraction() * HOLD_MS_MAX);
    watch.retained.heldPoints.clear();
    this.neededHolds.delete(HOLD_NAME);
    await this.releaseUnneeded();
  }

  /** A failed command or an interrupted restore may leave a hold behind. */
  async releaseUnneeded(): Promise<void> {
    const { scene } = this.#context;
    const keys = scene.world.objectStore.keys(`${BUCKET}/${HOLDS_PREFIX.slice(0, -1)}`);
    if (keys.every((key) => this.neededHolds.has(key.split(".")[2]!))) return;
    await repeat(scene, "the release of holds", async () => {
      const { points } = await this.#request({ action: BackupAction.DESCRIBE });
      for (const { name, holds } of points)
        for (const holdName of holds.filter((hold) => !this.neededHolds.has(hold)))
          await this.#request({ action: BackupAction.RELEASE, points: [name], holdName });
    });
  }

  /** The ledger must be deleted, and must not have been restored. */
  async forgetTopic({ name, marker }: Ledger): Promise<void> {
    this.#context.watch.retained.forgottenTopics.add(name);
    await this.#forget({ topics: [name] }, { markers: [marker], pointUrls: [] });
    report(this.#context.scene, "forgotten topics", name);
  }

  async forgetPoint(random: SimRandom): Promise<void> {
    const { scene, points, watch } = this.#context;
    const earlier = (await points.read()).slice(1);
    if (earlier.length === 0) return;
    const { name, key } = random.pick(earlier);
    watch.retained.forgottenPoints.add(name);
    await this.#forget({ points: [name] }, { markers: [], pointUrls: [`${BUCKET}/${key}`] });
    report(scene, "forgotten points", name);
  }

  /** Waits until the point with this key is old enough to be thinned out. Requested points would all stay. */
  async awaitThinning(key: string): Promise<void> {
    const { scene, watch } = this.#context;
    const whyNotYet = (): string | undefined =>
      [...watch.seen.keys()].filter((seen) => seen > key).length < THINNING_POINTS
        ? "a healthy cluster makes too few recovery points"
        : undefined;
    await untilSettled(scene, () => Promise.resolve(whyNotYet()), "whole-points");
    report(scene, "thinned histories", key);
  }

  async #forget(choice: Partial<BackupRequest>, erased: Erased): Promise<void> {
    const { scene } = this.#context;
    const { objects } = scene.world.objectStore;
    const action = BackupAction.FORGET;
    await repeat(scene, `forgetting ${JSON.stringify(choice)}`, async () => {
      await this.releaseUnneeded();
      const before = new Set(objects.values());
      const response = await unlessNotFound(this.#request({ action, ...choice }));
      // The remedy of that error is `--unused`.
      if (response === undefined) {
        await this.#request({ action });
        return;
      }
      // Uploads that were under way may land later. The search at the end of the run covers them.
      // An erasure does not reach the copy that a broker may have as its wrong bucket.
      const unchanged = [...objects].filter(
        ([url, object]) => url.startsWith(`${BUCKET}/`) && before.has(object),
      );
      const remains = findRemains(unchanged, erased);
      if (remains !== undefined)
        scene.history.violate("erased-records", `the erasure is confirmed, but ${remains}`);
    });
    this.erased.push(erased);
  }

  #request(request: Partial<BackupRequest>): Promise<BackupResponse> {
    return requestBackup(this.#context.kafka.cluster, request);
  }
}
