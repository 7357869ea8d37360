import { MoldauError } from "../../core/errors.ts";
import { repeatErasure } from "../erasure/repeated-erasure.ts";
import { POINTS_PREFIX } from "../format/keys.ts";
import { listHistory } from "../history/history.ts";
import { copyTimeline } from "../timeline/timeline-objects.ts";
import { countErasures } from "../verification/inventory.ts";
import { ItemListing } from "../verification/item-listing.ts";
import { itemKeys, transferItems, type Item } from "../verification/item.ts";
import { requirePoints, verifyBackup } from "../verification/verify.ts";
import { copyItem, type CopyOptions, type CopyOutcome } from "./backup-copy.ts";
import { copyRefused } from "./copy-target.ts";

/**
 * Restores the objects that the points of `to` have lost, if `from` has them. A cluster may be using `to`
 * meanwhile.
 */
export async function repairFromCopy(options: CopyOptions): Promise<CopyOutcome> {
  const { from, to } = options;
  for (const { store } of [from, to]) await requirePoints(store);
  if ((await countErasures(from)) < (await countErasures(to)))
    throw copyRefused(
      `${from.store.url} may have records that were erased from ${to.store.url}`,
      "First update the copy: swap the two places, and use --skip-damaged instead of --repair.",
    );
  const written = new Map<Item, number>();
  try {
    return await putBack(options, written);
  } finally {
    await repeatErasure(to, written, to.signal).catch((cause: unknown) => {
      if (!(cause instanceof MoldauError)) throw cause;
      throw new MoldauError(`${to.store.url} may have erased records again: ${cause.message}`, {
        code: cause.code,
        cause,
        remedy: 'Run "moldau backup forget --unused".',
      });
    });
  }
}

async function putBack(options: CopyOptions, written: Map<Item, number>): Promise<CopyOutcome> {
  const { from, to, isDryRun = false } = options;
  // A point that the copy no longer offers may have topics that were forgotten since.
  const offered = new Set((await listHistory(from.store)).map(({ key }) => key));
  const isOffered = ({ id }: Item): boolean => !id.startsWith(POINTS_PREFIX) || offered.has(id);
  const counts = { copiedObjects: 0, copiedBytes: 0, unusedKeys: [], isPruned: false };
  if (!isDryRun) await copyTimeline({ from: from.store, to: to.store }, "repair");
  const tried = new Set<string>();
  // Loop, because a restored point or part may refer to further lost objects.
  for (;;) {
    const pass = await verifyBackup(to);
    const source = await ItemListing.read(from, pass.inventory.items);
    const wanted = pass.damaged.filter(
      (item) => !tried.has(item.id) && isOffered(item) && source.findProblem(item) === undefined,
    );
    await transferItems(wanted, async (item) => {
      tried.add(item.id);
      await pass.inventory.checkNothingErased();
      if (!isDryRun && item.kind !== "description") written.set(item, pass.inventory.erasures);
      if (!isDryRun) await copyItem(options, item, true);
      counts.copiedObjects += itemKeys(item).length;
      counts.copiedBytes += source.get(item)!.sizeBytes;
    });
    if (isDryRun || wanted.length === 0)
      return {
        ...pass,
        ...counts,
        damaged: pass.damaged.filter(({ problem }) => problem !== undefined),
      };
  }
}
