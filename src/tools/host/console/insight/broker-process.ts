import type { BrokerProcess, FigureReader } from "../../../console/sampling/broker-insight.ts";
import type { ProcessMeter, UsageReader } from "../../../../common/platform/process-meter.ts";
import type { RunningNode } from "../../../../server/node/node.ts";

/** Reads the metrics of this process, for the console and for the monitoring port. */
export function processOf(node: RunningNode, meter: ProcessMeter): BrokerProcess {
  const { broker, nodeId, metrics } = node;
  const { startedMs } = meter;
  const readers = new Map<FigureReader, UsageReader>();
  return {
    nodeId,
    requests: metrics.requests,
    requestBytes: metrics.requestBytes,
    get latencies() {
      return broker.observer?.latencies ?? [];
    },
    now(who) {
      // A page continues the intervals of the recording, so that it has the CPU usage at once.
      const name = who === "recording" ? "page" : who;
      const reader = readers.getOrInsertComputed(name, () => meter.newReader());
      return {
        startedMs,
        connections: node.connectionCount,
        process: reader.read({ withLoop: who !== "recording" }),
        authorizer: node.authorizer,
        quotaUsages: () => broker.quotas.usages(),
        clientMetrics: () => broker.clientTelemetry.metrics(),
      };
    },
  };
}
