import { LATENCY_BUCKETS_MS } from "../../../broker/observer/observer.ts";
import type {
  BrokerInsight,
  BrokerProcess,
  FigureReader,
} from "../../../console/sampling/broker-insight.ts";
import type { ProcessMeter, UsageReader } from "../../../platform/process-meter.ts";
import type { RunningNode } from "../../../server/node.ts";
import { standingOf } from "../../node-standing.ts";

/** Gives the console access to the broker in this process. */
export function insightOf(node: RunningNode, meter: ProcessMeter): BrokerInsight {
  const { broker, nodeId } = node;
  const { startedMs } = meter;
  const processes = [processOf(node, meter)];
  return {
    nodeId,
    startedMs,
    observe() {
      const observer = broker.observe();
      const { produced, fetched, replicated, producers, commits } = observer;
      return {
        produced,
        fetched,
        replicated,
        producers,
        commits,
        latencyBucketsMs: LATENCY_BUCKETS_MS,
        get hasLostCommits() {
          return observer.hasLostCommits;
        },
      };
    },
    refresh: () => Promise.resolve(),
    brokerCount: () => broker.image.brokers.size,
    covers: (brokerId) => brokerId === nodeId,
    topicsVersion: () => broker.image.topicsByName,
    softwareOf: (clientId, host) => broker.clientSoftware.of(clientId, host),
    group: (group, members) =>
      Promise.resolve({
        waitedFor: broker.groups.waitedFor(group),
        software: members.map(({ clientId, host }) => broker.clientSoftware.of(clientId, host)),
        joined: broker.observer?.joinedTo(group) ?? [],
        commitOf: (topic, partition) =>
          broker.observer?.commits.get(`${group}\0${topic}\0${partition}`),
      }),
    fetches(asked) {
      const observer = broker.observe();
      const { sinceMs } = observer;
      return Promise.resolve(
        asked.map(({ topic, partition, clientId, host }) => ({
          place: observer.placeOf(topic, partition, clientId, host) ?? null,
          sinceMs,
        })),
      );
    },
    processes: () => processes,
    standings: () => Promise.resolve([standingOf(node.state)]),
  };
}

function processOf(node: RunningNode, meter: ProcessMeter): BrokerProcess {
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
      let reader = readers.get(who);
      if (reader === undefined) {
        reader = meter.newReader();
        readers.set(who, reader);
      }
      return {
        startedMs,
        connections: node.connectionCount,
        process: reader.read(),
        authorizer: node.authorizer,
        quotaUsages: () => broker.quotas.usages(),
        clientMetrics: () => broker.clientTelemetry.metrics(),
      };
    },
  };
}
