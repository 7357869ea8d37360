import { requestBackup } from "../../../client/admin/backup.ts";
import { BackupAction } from "../../../protocol/backup-request.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import type { backupNow } from "../../specs/backup.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { carryOut, difference } from "../change-plan.ts";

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
      apply: async () =>
        (await requestBackup(cluster, request)).points.map(({ name, timeMs }) => ({
          differences: [
            difference("point", null, name),
            difference("time", null, new Date(timeMs).toISOString()),
          ],
        })),
    });
  });
}
