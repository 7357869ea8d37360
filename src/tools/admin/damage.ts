import { MoldauError } from "../../common/core/errors.ts";
import { EndpointType } from "../../common/protocol/constants.ts";
import {
  clusterWithDamageRequest,
  clusterWithDamageResponse,
  type DamageReport,
  type LossRequest,
  type LossResponse,
  type OffsetRange,
} from "../../common/protocol/damage-report.ts";
import { apiCall } from "../../common/wire/api-call.ts";
import type { BrokerConnection, RequestOptions } from "../../common/wire/connection.ts";
import type { Cluster } from "../../libraries/client/cluster/cluster.ts";
import { throwOnError } from "../../libraries/client/errors/errors.ts";
import { describeLogDirsCall } from "../../libraries/client/calls/requests/log-dirs-call.ts";
import type { StallReport } from "../../common/protocol/stall-report.ts";

/** The broker reads or rewrites whole segments before it responds. */
const LOSS_TIMEOUT_MS = 3_600_000;

const controllerCall = apiCall(clusterWithDamageRequest, clusterWithDamageResponse);

/** Asks one node, once. Resolves with `undefined` if the node does not report damage. */
export async function describeDamageAt(
  connection: BrokerConnection,
  {
    isController,
    startsScrub = false,
  }: { readonly isController: boolean; readonly startsScrub?: boolean },
  bounds: RequestOptions,
): Promise<DamageReport | undefined> {
  const damage = { wantsReport: true, startsScrub };
  const response = await (isController
    ? connection.request(controllerCall, { endpointType: EndpointType.CONTROLLER, damage }, bounds)
    : connection.request(describeLogDirsCall, { topics: [], damage }, bounds));
  const needs = { cluster: isController || startsScrub ? "alter" : "describe" };
  throwOnError(response.errorCode, { broker: connection.where, needs });
  return response.damage.isKnown ? response.damage : undefined;
}

/** Asks one controller for its damage and its stalls, once. */
export async function describeControllerAt(
  connection: BrokerConnection,
  bounds: RequestOptions,
): Promise<{ readonly damage?: DamageReport; readonly stalls?: StallReport }> {
  const body = {
    endpointType: EndpointType.CONTROLLER,
    damage: { wantsReport: true },
    includeStalls: true,
  };
  const { errorCode, damage, stalls } = await connection.request(controllerCall, body, bounds);
  throwOnError(errorCode, { api: "DescribeCluster", broker: connection.where });
  return { ...(damage.isKnown && { damage }), ...(stalls.isKnown && { stalls }) };
}

/**
 * Has a broker give up the damaged records of its replica. It is not retried, because a second response would not list them.
 * @throws MoldauError LOSS_REFUSED
 */
export async function acceptLoss(
  cluster: Cluster,
  brokerId: number,
  request: LossRequest,
): Promise<LossResponse> {
  const connection = await cluster.connectionTo(brokerId, cluster.deadline());
  const { errorCode, loss } = await connection.request(
    describeLogDirsCall,
    { topics: [], loss: request },
    { timeoutMs: LOSS_TIMEOUT_MS },
  );
  const needs = { cluster: "alter", topic: "delete" };
  throwOnError(errorCode, { broker: connection.where, topic: request.topic, needs });
  if (loss.refusal === "") return loss;
  throw new MoldauError(`broker ${brokerId} refuses: ${loss.refusal}`, {
    code: "LOSS_REFUSED",
    ...(loss.remedy !== "" && { remedy: loss.remedy }),
  });
}

/** Formats ranges with their last offsets, such as `200 to 299`. Adjacent ranges are joined, and empty ones left out. */
export function formatRanges(ranges: readonly OffsetRange[]): string[] {
  const joined: { first: number; last: number }[] = [];
  for (const { fromOffset, toOffset } of ranges) {
    const previous = joined.at(-1);
    if (previous?.last === fromOffset - 1) previous.last = toOffset - 1;
    else if (toOffset > fromOffset) joined.push({ first: fromOffset, last: toOffset - 1 });
  }
  return joined.map(({ first, last }) => (first === last ? String(first) : `${first} to ${last}`));
}
