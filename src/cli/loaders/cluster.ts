import { withCode, type CommandSpec } from "../specs/command-spec.ts";
import * as specs from "../specs/cluster.ts";

export const clusterCommands: readonly CommandSpec[] = [
  withCode(
    specs.clusterNodes,
    async () => (await import("../commands/cluster/cluster-nodes.ts")).run,
  ),
  withCode(
    specs.clusterDescribe,
    async () => (await import("../commands/cluster/cluster.ts")).runDescribe,
  ),
  withCode(
    specs.clusterHealth,
    async () => (await import("../commands/cluster/cluster-health.ts")).run,
  ),
  withCode(
    specs.clusterScrub,
    async () => (await import("../commands/cluster/cluster-scrub.ts")).run,
  ),
  withCode(
    specs.clusterMoves,
    async () => (await import("../commands/cluster/cluster-moves.ts")).runMoves,
  ),
  withCode(
    specs.clusterCancel,
    async () => (await import("../commands/cluster/cluster-moves.ts")).runCancel,
  ),
  withCode(
    specs.clusterFeatures,
    async () => (await import("../commands/cluster/cluster.ts")).runFeatures,
  ),
  withCode(
    specs.clusterApiVersions,
    async () => (await import("../commands/cluster/cluster.ts")).runApiVersions,
  ),
  withCode(
    specs.clusterBalance,
    async () => (await import("../commands/cluster/broker-share.ts")).runBalance,
  ),
  withCode(specs.nodeAdd, async () => (await import("../commands/cluster/node-change.ts")).runAdd),
  withCode(
    specs.nodeRemove,
    async () => (await import("../commands/cluster/node-change.ts")).runRemove,
  ),
  withCode(
    specs.nodeReplace,
    async () => (await import("../commands/cluster/node-change.ts")).runReplace,
  ),
  withCode(specs.brokerList, async () => (await import("../commands/cluster/broker.ts")).runList),
  withCode(
    specs.brokerDescribe,
    async () => (await import("../commands/cluster/broker.ts")).runDescribe,
  ),
  withCode(
    specs.brokerAdd,
    async () => (await import("../commands/cluster/broker-share.ts")).runAdd,
  ),
  withCode(
    specs.brokerRemove,
    async () => (await import("../commands/cluster/broker-share.ts")).runRemove,
  ),
  withCode(
    specs.brokerConfigs,
    async () => (await import("../commands/cluster/config.ts")).runBroker,
  ),
  withCode(
    specs.quorumDescribe,
    async () => (await import("../commands/cluster/quorum.ts")).runDescribe,
  ),
  withCode(
    specs.quorumReplication,
    async () => (await import("../commands/cluster/quorum.ts")).runReplication,
  ),
  withCode(
    specs.quorumAdd,
    async () => (await import("../commands/cluster/quorum-change.ts")).runAdd,
  ),
  withCode(
    specs.quorumRemove,
    async () => (await import("../commands/cluster/quorum-change.ts")).runRemove,
  ),
  withCode(
    specs.quorumRecover,
    async () => (await import("../commands/cluster/quorum-recover.ts")).run,
  ),
  withCode(specs.logDirs, async () => (await import("../commands/cluster/log-dirs.ts")).run),
];
