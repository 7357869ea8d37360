import { notInBackup } from "../../../backup/history/history.ts";
import { requestBackup } from "../../../client/admin/backup.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { BackupAction } from "../../../protocol/backup-request.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { durationText } from "../../parsing/duration.ts";
import type { backupHold, backupRelease } from "../../specs/backup.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { carryOut } from "../change-plan.ts";
import { difference } from "../../../changes/plan.ts";

const DEFAULT_NAME = "manual";
const HOLD_MS_MAX = 36_500 * 24 * 3_600_000;

/** `moldau backup hold`. */
export function runHold(
  terminal: Terminal,
  [named]: readonly string[],
  options: Options<typeof backupHold>,
): Promise<ExitCode> {
  const { name = DEFAULT_NAME, for: holdMs = 0 } = options;
  if (options.for === 0 || holdMs > HOLD_MS_MAX)
    throw usageProblem(
      "--for must be above 0 and at most 100 years",
      "leave it out for a hold that never expires",
    );
  return withCluster(terminal, options, async (cluster) => {
    const point = named ?? (await newestCompletePoint(cluster));
    const request = {
      action: BackupAction.HOLD,
      points: [point],
      holdName: name,
      holdMs: Math.ceil(holdMs),
    };
    const { points } = await requestBackup(cluster, { ...request, isDryRun: true });
    const differences = [
      difference("point", null, point),
      difference("ends", null, holdMs === 0 ? "at its release" : `in ${durationText(holdMs)}`),
    ];
    const mayShorten = holdMs > 0 && points.some(({ holds }) => holds.includes(name));
    const loss = mayShorten ? `this replaces the hold ${name}, which may last longer` : undefined;
    return carryOut(terminal, options, {
      changes: [{ kind: "hold", name, action: "set", differences, loss }],
      apply: () => requestBackup(cluster, request).then(() => [{}]),
    });
  });
}

/** `moldau backup release`. */
export function runRelease(
  terminal: Terminal,
  [point = ""]: readonly string[],
  options: Options<typeof backupRelease>,
): Promise<ExitCode> {
  const { name = DEFAULT_NAME } = options;
  return withCluster(terminal, options, async (cluster) => {
    const request = { action: BackupAction.RELEASE, points: [point], holdName: name };
    await requestBackup(cluster, { ...request, isDryRun: true });
    return carryOut(terminal, options, {
      changes: [
        { kind: "hold", name, action: "remove", differences: [difference("point", point, null)] },
      ],
      question: `Release the hold ${name}? Recovery point ${point} may then be deleted within minutes.`,
      apply: () => requestBackup(cluster, request).then(() => [{}]),
    });
  });
}

async function newestCompletePoint(cluster: Cluster): Promise<string> {
  const { points } = await requestBackup(cluster, { action: BackupAction.DESCRIBE });
  const point = points.find(({ isComplete }) => isComplete);
  if (point === undefined) throw notInBackup("the backup has no complete recovery point");
  return point.name;
}
