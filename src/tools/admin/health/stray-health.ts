import { bytesText, countText } from "../../../common/core/quantity-text.ts";
import type { StrayReport } from "../../../common/protocol/damage-report.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { describeLogDirsCall } from "../../../libraries/client/calls/requests/log-dirs-call.ts";
import { askBroker, type NodeFacts } from "./cluster-facts.ts";
import { brokersText, plainCheck, type HealthCheck } from "./health-check.ts";

/**
 * The check `strays`, unless the answering brokers have no stray folders. It is no warning, because an ordinary crash leaves
 * such folders. It has its own request, because measuring them can take long.
 */
export async function strayHealth(
  cluster: Cluster,
  nodes: readonly NodeFacts[],
): Promise<HealthCheck[]> {
  const asked = nodes.filter(({ logDirs }) => logDirs !== undefined);
  const reports = await Promise.all(
    asked.map(async ({ id }) => ({ id, strays: await describeStrays(cluster, id) })),
  );
  const known = reports.filter(
    ({ strays }) => strays.length > 0 && strays.every(({ folders }) => folders >= 0),
  );
  const unknown = nodes
    .map(({ id }) => id)
    .filter((id) => !known.some((report) => report.id === id));
  const doubt = `not reported by ${brokersText(unknown)}`;
  const found = reports.flatMap(({ id, strays }) =>
    strays.filter(({ folders }) => folders > 0).map((report) => ({ ...report, id })),
  );
  if (found.length === 0)
    return known.length < asked.length ? [plainCheck("strays", "unknown", doubt)] : [];
  const sum = (field: "folders" | "sizeBytes"): number =>
    found.reduce((total, report) => total + report[field], 0);
  const detail = [
    `${countText(sum("folders"), "stray folder")} with ${bytesText(sum("sizeBytes"))}`,
    ...(unknown.length > 0 ? [doubt] : []),
    "see docs/operate/broker.md#stray-folders",
  ].join("; ");
  const items = found.map(
    ({ id, directory, folders, sizeBytes }) =>
      `${id}:${directory} (${folders} with ${bytesText(sizeBytes)})`,
  );
  return [{ ...plainCheck("strays", "ok", detail), items }];
}

async function describeStrays(cluster: Cluster, id: number): Promise<readonly StrayReport[]> {
  const response = await askBroker(cluster, id, (connection, bounds) =>
    connection.request(describeLogDirsCall, { topics: [], wantsStrays: true }, bounds),
  );
  return response?.strays ?? [];
}
