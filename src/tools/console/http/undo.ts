import type { Context } from "hono";
import {
  prepareUndo,
  undoCommands,
  type UndoObstacle,
  type UndoSubject,
} from "../../changes/undo.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import type { UndoAdvice } from "../shared/backup-api.ts";
import { isDryRun } from "./dry-run.ts";
import { BadRequest } from "../../changes/input/checks.ts";

/**
 * Makes a recovery point before a route destroys records or offsets. If that fails in a cluster with a
 * backup, it refuses the request unless that has `?undo=optional`. With `?undo=required`, it refuses for any obstacle.
 * @returns a function that gives the advice for the subjects that were changed
 */
export async function prepareRouteUndo(
  context: Context,
  { cluster }: Kafka,
  subjects: readonly UndoSubject[],
  known?: UndoObstacle,
): Promise<(changed?: readonly UndoSubject[]) => UndoAdvice> {
  const undo = await prepareUndo(cluster, subjects, { isDryRun: isDryRun(context) });
  const obstacle =
    undo.obstacle?.kind === "no-backup" ? undefined : (undo.obstacle ?? known)?.message;
  const hasFailed = undo.obstacle?.kind === "failed" && !isDryRun(context);
  const mode = context.req.query("undo");
  if (obstacle !== undefined && (mode === "required" || (hasFailed && mode !== "optional")))
    throw new BadRequest(
      obstacle,
      "To make the change anyway, add ?undo=optional.",
      "BACKUP_REFUSED",
    );
  return (changed = subjects) => {
    const commands = undoCommands(undo, changed).map(({ command }) => command);
    return {
      ...(commands.length > 0 && { undoCommands: commands }),
      ...(obstacle !== undefined && { undoObstacle: obstacle }),
    };
  };
}
