import { LATENCY_BUCKETS_MS } from "../../../../server/broker/observer/observer.ts";
import type { Steps } from "../../../../server/broker/turns/turns.ts";
import { brokerProcessLines } from "../../../console/metrics/metrics.ts";
import { apiName } from "../../../../common/protocol/apis.ts";
import { errorName } from "../../../../common/protocol/error-code.ts";
import { counter, gauge } from "../../../console/metrics/metric-family.ts";
import type { Exposition } from "./exposition.ts";
import type { WatchedNode } from "./watched-node.ts";

/** As the JMX exporter spells them. */
const QUANTILES = ["0.50", "0.75", "0.95", "0.98", "0.99", "0.999"];

export const requestFamilies = {
  connections: gauge("kafka_server_socket_server_metrics_connection_count", "Open connections.", [
    "listener",
  ]),
  threads: gauge("moldau_network_threads", "Running network threads, beside the main thread."),
  threadConnections: gauge(
    "moldau_network_thread_connections",
    "Open connections that network threads serve.",
  ),
  errors: counter(
    "kafka_network_requestmetrics_errors_total",
    "Errors in responses, one for each partition or other entry. NONE counts the responses without an error.",
    ["request", "error"],
  ),
  time: gauge(
    "kafka_network_requestmetrics_totaltimems",
    "Milliseconds from request to response in the last minute, estimated from a histogram that ends at 5000.",
    ["request", "quantile"],
  ),
} as const;

export function* addRequests(out: Exposition, node: WatchedNode): Steps<void> {
  for (const [listener, count] of node.connectionCounts()) {
    out.add(requestFamilies.connections, count, [listener]);
  }
  const threadCounts = node.threadConnectionCounts();
  out.add(requestFamilies.threads, threadCounts.length);
  out.add(
    requestFamilies.threadConnections,
    threadCounts.reduce((sum, count) => sum + count, 0),
  );
  for (const [apiKey, counts] of node.errors.counts) {
    for (const [code, count] of counts) {
      out.add(requestFamilies.errors, count, [apiName(apiKey), errorName(code)]);
    }
  }
  for (const [apiKey, latency] of node.broker.observe().latencies.entries()) {
    if (latency === undefined) continue;
    const api = apiName(apiKey);
    const counts = node.recent.of(api, [...latency.counts]);
    for (const quantile of QUANTILES) {
      out.add(requestFamilies.time, quantileMs(counts, Number(quantile)), [api, quantile]);
    }
  }
  for (const line of brokerProcessLines(node.process, LATENCY_BUCKETS_MS)) {
    out.addLine(line);
    yield;
  }
}

/** Interpolates within a bucket of `LATENCY_BUCKETS_MS`, as Prometheus does; `undefined` without requests. */
export function quantileMs(counts: readonly number[], quantile: number): number | undefined {
  let rank = quantile * counts.reduce((sum, count) => sum + count, 0);
  for (const [index, count] of counts.entries()) {
    if (count > 0 && rank <= count) {
      const fromMs = LATENCY_BUCKETS_MS[index - 1] ?? 0;
      const toMs = LATENCY_BUCKETS_MS[index] ?? fromMs;
      return fromMs + ((toMs - fromMs) * rank) / count;
    }
    rank -= count;
  }
  return undefined;
}
