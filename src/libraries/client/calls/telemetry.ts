import { ZERO_UUID } from "../../../common/core/uuid.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { askAny, errorCheck } from "./requests/routes.ts";
import { subscriptionsCall } from "../diagnostics/telemetry-reporter.ts";

export async function clientInstanceId(
  cluster: Cluster,
  options: CallOptions = {},
): Promise<string> {
  if (cluster.clientInstanceId !== ZERO_UUID) return cluster.clientInstanceId;
  const deadline = cluster.deadline(options);
  const check = errorCheck({ api: "GetTelemetrySubscriptions" });
  const body = { clientInstanceId: ZERO_UUID };
  const response = await askAny(cluster, subscriptionsCall, body, deadline, check);
  return response.clientInstanceId;
}
