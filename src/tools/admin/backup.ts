import { MoldauError } from "../../common/core/errors.ts";
import { randomUuid } from "../../common/platform/random.ts";
import {
  BackupAction,
  BackupStatus,
  type BackupRequest,
  type BackupResponse,
} from "../../common/protocol/backup-request.ts";
import type { CallOptions, Cluster } from "../../libraries/client/cluster/cluster.ts";
import { throwOnError, type RequestContext } from "../../libraries/client/errors/errors.ts";
import { describeLogDirsCall } from "../../libraries/client/calls/requests/log-dirs-call.ts";
import { brokerIds } from "../../libraries/client/calls/requests/routes.ts";

/** The settings and recovery points of the backup; `undefined` if no broker makes backups. */
export function describeBackup(
  cluster: Cluster,
  options: CallOptions = {},
): Promise<BackupResponse | undefined> {
  return askBrokers(cluster, { action: BackupAction.DESCRIBE }, options);
}

/**
 * Has a broker carry out an action, and waits for its end. The timeout applies to each answer of
 * the broker, and not to the whole action.
 * @throws MoldauError BACKUP_UNAVAILABLE, or the error of the broker
 */
export async function requestBackup(
  cluster: Cluster,
  request: Partial<BackupRequest>,
  options: CallOptions = {},
): Promise<BackupResponse> {
  const response = await askBrokers(cluster, request, options);
  if (response !== undefined) return response;
  throw new MoldauError("no broker of this cluster keeps a history of recovery points", {
    code: "BACKUP_UNAVAILABLE",
    remedy:
      "Start the nodes with --tier, and without rsm.config.backup.enable=false or rsm.config.read.only=true. Apache Kafka and older versions of Moldau have no such history.",
  });
}

function permissionsOf({ action, read }: Partial<BackupRequest>): RequestContext {
  const onlyLists = action === BackupAction.DESCRIBE || action === BackupAction.LIST_DELETED_TOPICS;
  const needs = { cluster: onlyLists ? "describe" : "alter", topic: "read" };
  return read === undefined ? { needs } : { needs, topic: read.topic };
}

/** The first broker that makes backups gets the request. */
async function askBrokers(
  cluster: Cluster,
  request: Partial<BackupRequest>,
  options: CallOptions,
): Promise<BackupResponse | undefined> {
  const body = {
    topics: [],
    backup: { ...request, operationId: randomUuid(cluster.platform.random) },
  };
  const unsupported = new Set<number>();
  let chosen: number | undefined;
  for (;;) {
    const deadline = cluster.deadline(options);
    const response = await deadline.retry(async () => {
      const ids = (await brokerIds(cluster, deadline)).filter((id) => !unsupported.has(id));
      chosen = ids.find((id) => id === chosen) ?? ids.sort((a, b) => a - b)[0];
      if (chosen === undefined) return undefined;
      const connection = await cluster.connectionTo(chosen, deadline);
      const { errorCode, backup } = await connection.request(
        describeLogDirsCall,
        body,
        cluster.bounds(deadline),
      );
      throwOnError(errorCode, { broker: connection.where, ...permissionsOf(request) });
      if (backup.status === BackupStatus.UNSUPPORTED) unsupported.add(chosen);
      return backup;
    });
    if (response === undefined || response.status === BackupStatus.DONE) return response;
    const { status, code, message, remedy } = response;
    if (status === BackupStatus.FAILED)
      throw new MoldauError(message, { code, ...(remedy !== "" && { remedy }) });
  }
}
