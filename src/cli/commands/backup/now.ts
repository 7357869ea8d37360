import { requestBackup } from "../../../client/admin/backup.ts";
import { MoldauError } from "../../../core/errors.ts";
import { BackupAction } from "../../../protocol/backup-request.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import type { backupNow } from "../../specs/backup.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { carryOut } from "../change-plan.ts";
import { difference } from "../../../changes/plan.ts";

/** `moldau backup now`. */
export function run(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof backupNow>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const request = { action: BackupAction.MAKE_POINT };
    const { bucket } = await requestBackup(cluster, { ...request, isDryRun: true });
    return carryOut(terminal, options, {
      changes: [{ kind: "backup", name: bucket, action: "create", differences: [] }],
      apply: async () => {
        const { points, damagedTopics } = await requestBackup(cluster, request);
        if (damagedTopics.length > 0)
          throw new MoldauError(
            `the new recovery point ${points[0]?.name} cannot restore ${damagedTopics.join(", ")} in full, because the bucket has lost objects`,
            {
              code: "BACKUP_DAMAGED",
              remedy: 'Follow "moldau cluster health", and run this command again.',
            },
          );
        return points.map(({ name, timeMs }) => ({
          differences: [
            difference("point", null, name),
            difference("time", null, new Date(timeMs).toISOString()),
          ],
        }));
      },
    });
  });
}
