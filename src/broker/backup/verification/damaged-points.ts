import { verifyBackup } from "../../../backup/verification/verify.ts";
import { MoldauError } from "../../../core/errors.ts";
import type { BackupContext } from "../backup-context.ts";
import type { PointMaker } from "../point-maker.ts";
import { planAcceptedLoss, type AcceptedLoss } from "../../../backup/erasure/accepted-loss.ts";

/**
 * The points and topics that `backup forget --damaged` gives up. A real run first makes a point, and requires it
 * to be intact, because forgetting would otherwise destroy the history and leave the damage.
 * @throws MoldauError BACKUP_REFUSED or BACKUP_NOT_FOUND
 */
export async function findDamagedPoints(
  { store, clock }: BackupContext,
  maker: PointMaker,
  { isDryRun, signal }: { readonly isDryRun: boolean; readonly signal: AbortSignal },
): Promise<AcceptedLoss> {
  const bucket = { store, clock, signal };
  let result = await verifyBackup(bucket);
  if (!isDryRun) {
    const avoidedPacks = result.damaged.flatMap(({ kind, id }) => (kind === "segment" ? [] : id));
    await maker.makeComplete({ signal, avoidedPacks });
    result = await verifyBackup(bucket);
    const needed = result.damaged.find(({ points }) => (points & 1n) !== 0n);
    if (needed !== undefined)
      throw new MoldauError(`a new recovery point is damaged too: ${needed.problem}`, {
        code: "BACKUP_REFUSED",
        remedy:
          'Wait until the brokers have uploaded what they still have. Then delete the lost records as "moldau cluster health" advises, and repeat this command.',
      });
  }
  if (result.damaged.length > 0) return planAcceptedLoss(bucket, result);
  throw new MoldauError(`no recovery point in ${store.url} is damaged`, {
    code: "BACKUP_NOT_FOUND",
    remedy: 'If only --read-data has found the damage, repeat "moldau backup verify" with --mark.',
  });
}
