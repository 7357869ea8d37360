import type { Steps } from "../../../../server/broker/turns/turns.ts";
import { counter } from "../../../console/metrics/metric-family.ts";
import type { Exposition } from "./exposition.ts";
import type { WatchedNode } from "./watched-node.ts";

const TOPIC = ["topic"];

export const trafficFamilies = {
  bytesIn: counter("kafka_server_brokertopicmetrics_bytesin_total", "Bytes from producers.", TOPIC),
  recordsIn: counter(
    "kafka_server_brokertopicmetrics_messagesin_total",
    "Records from producers.",
    TOPIC,
  ),
  bytesOut: counter(
    "kafka_server_brokertopicmetrics_bytesout_total",
    "Bytes to consumers, including those of share groups.",
    TOPIC,
  ),
  replicationBytesOut: counter(
    "kafka_server_brokertopicmetrics_replicationbytesout_total",
    "Bytes to followers.",
    TOPIC,
  ),
  sendfileBytes: counter(
    "moldau_fetch_sendfile_bytes_total",
    "Bytes to consumers and followers that were sent with sendfile.",
  ),
  produces: counter(
    "kafka_server_brokertopicmetrics_totalproducerequests_total",
    "Produce requests, counted once for each partition.",
    TOPIC,
  ),
  failedProduces: counter(
    "kafka_server_brokertopicmetrics_failedproducerequests_total",
    "Refused appends, except for a wrong leader or a missing permission.",
    TOPIC,
  ),
  fetches: counter(
    "kafka_server_brokertopicmetrics_totalfetchrequests_total",
    "Fetch requests, counted once for each partition that was read.",
    TOPIC,
  ),
  failedFetches: counter(
    "kafka_server_brokertopicmetrics_failedfetchrequests_total",
    "Failed reads, except for a wrong leader, a wrong offset or a missing permission.",
    TOPIC,
  ),
} as const;

export function* addTraffic(out: Exposition, { broker, topics }: WatchedNode): Steps<void> {
  out.add(trafficFamilies.sendfileBytes, broker.fetchRegions.sentBytes);
  // Prometheus sees the first failure of a topic only if its counter was there before, with 0.
  for (const { topic } of broker.replicas.partitions()) {
    topics.of(topic);
    yield;
  }
  for (const [topic, traffic] of Array.from(topics.byTopic)) {
    const labels = [topic];
    out.add(trafficFamilies.bytesIn, traffic.bytesIn, labels);
    out.add(trafficFamilies.recordsIn, traffic.recordsIn, labels);
    out.add(trafficFamilies.bytesOut, traffic.bytesOut, labels);
    out.add(trafficFamilies.replicationBytesOut, traffic.replicationBytesOut, labels);
    out.add(trafficFamilies.produces, traffic.produces, labels);
    out.add(trafficFamilies.failedProduces, traffic.failedProduces, labels);
    out.add(trafficFamilies.fetches, traffic.fetches, labels);
    out.add(trafficFamilies.failedFetches, traffic.failedFetches, labels);
    yield;
  }
}
