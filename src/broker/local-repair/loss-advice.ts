import type { LogManager } from "../../storage/log-manager.ts";
import type { Log } from "../../storage/log.ts";

/** What an operator should know before the loss of a log's records is accepted, which cannot be undone. */
export function adviseOnLoss(
  logManager: Pick<LogManager, "directories">,
  { name, folder, damage }: Log,
): string {
  const strays = logManager.directories().map(({ path }) => `${path}/${name}.*-stray`);
  const advice = `If the files exist elsewhere, for example in ${strays.join(" or ")}, stop the node and put them directly into ${folder}.`;
  return damage.hidesTransactions
    ? `Consumers with read_committed can read none of this partition, because the outcomes of transactions are lost. ${advice}`
    : advice;
}
