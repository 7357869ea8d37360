import { metadataVersionOf } from "../../controller/rules/decision.ts";
import { supports } from "../../metadata/features.ts";
import {
  logDirsAndBucketRequest,
  logDirsAndBucketResponse,
} from "../../../common/protocol/bucket-report.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type {
  DescribeLogDirsRequest,
  DescribeLogDirsResponseInput,
} from "../../../common/protocol/messages/describe-log-dirs.ts";
import {
  backupOperationOf,
  privateOperations,
} from "../../../common/protocol/private-operations.ts";
import type { InputOf, ValueOf } from "../../../common/protocol/schema.ts";
import type { Log } from "../../storage/log.ts";
import type { Partition } from "../partition/partition.ts";
import type { RequestContext } from "../request/request-context.ts";
import { inTurns } from "../turns/turns.ts";
import { acceptLoss, reportDamage, reportStrays } from "./damage-requests.ts";
import { reportSettings } from "./report-settings.ts";
import { route, type Uses } from "./route.ts";

type Answer = InputOf<typeof logDirsAndBucketResponse>;
type DirectoryAnswer = NonNullable<DescribeLogDirsResponseInput["results"]>[number];
type TopicAnswer = NonNullable<DirectoryAnswer["topics"]>[number];
type ReplicaAnswer = NonNullable<TopicAnswer["partitions"]>[number];
type ReplicasByTopic = Map<string, ReplicaAnswer[]>;
type Parts = Uses<
  | "clock"
  | "clusterId"
  | "config"
  | "nodeId"
  | "logManager"
  | "metadata"
  | "replicaMoves"
  | "replicas"
  | "tiering"
  | "backup"
  | "repairs"
  | "localRepairs"
  | "stalls"
>;

/**
 * DescribeLogDirs, versions 1 to 5.
 *
 * v2 flexible. v3 top-level error. v4 size of the volume (KIP-827). v5 cordoned directories.
 * Tagged fields carry requests about the backup, damage, stray folders, stalls and shared settings.
 */
function handle(
  request: ValueOf<typeof logDirsAndBucketRequest>,
  context: RequestContext,
  broker: Parts,
): Answer | Promise<Answer> {
  if (backupOperationOf(request.backup) !== undefined)
    return broker.backup?.requests.serve(request.backup).then((backup) => ({ backup })) ?? {};
  if (privateOperations.acceptLoss.isRequested(request))
    return acceptLoss(request.loss, broker).then((loss) => ({ loss }));
  if (privateOperations.reportStrays.isRequested(request))
    return inTurns(broker.clock, reportStrays(broker));
  const wanted = wantedPartitions(request);
  const byDirectory = new Map<string, ReplicasByTopic>();
  const add = (partition: Partition, log: Log, offsetLag: number, isFutureKey: boolean): void => {
    const { topic, partition: partitionIndex } = partition;
    if (wanted !== undefined && wanted.get(topic)?.has(partitionIndex) !== true) return;
    const topics = byDirectory.getOrInsert(log.directory.path, new Map());
    const replicas = topics.getOrInsert(topic, []);
    const lag = Math.max(0, offsetLag);
    replicas.push({ partitionIndex, partitionSize: log.sizeBytes, offsetLag: lag, isFutureKey });
  };
  for (const partition of broker.replicas.partitions()) {
    const { log, highWatermark } = partition;
    add(partition, log, highWatermark - log.logEndOffset, false);
  }
  for (const { partition, future } of broker.replicaMoves.underWay()) {
    add(partition, future, partition.log.logEndOffset - future.logEndOffset, true);
  }
  const results = broker.logManager.directories().map((directory): DirectoryAnswer => {
    if (directory.isOffline) {
      return { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, logDir: directory.path };
    }
    const { freeBytes, totalBytes } = directory.space();
    const topics = byDirectory.get(directory.path) ?? new Map<string, ReplicaAnswer[]>();
    return {
      errorCode: ErrorCode.NONE,
      logDir: directory.path,
      topics: Array.from(topics, ([name, partitions]) => ({ name, partitions })),
      totalBytes,
      usableBytes: freeBytes,
      isCordoned:
        directory.isCordoned &&
        supports(metadataVersionOf(broker.metadata.image), "cordonedLogDirs"),
    };
  });
  return { errorCode: ErrorCode.NONE, results, ...requestedReports(request, context, broker) };
}

function requestedReports(
  request: ValueOf<typeof logDirsAndBucketRequest>,
  context: RequestContext,
  broker: Parts,
): Answer {
  const bucket = privateOperations.reportBucket.isRequested(request)
    ? broker.tiering?.report(broker.backup?.figures())
    : undefined;
  return {
    ...(bucket && { bucket }),
    ...(privateOperations.reportDamage.isRequested(request) &&
      reportDamage({ startsScrub: privateOperations.startScrub.isRequested(request) }, broker)),
    ...(privateOperations.reportStalls.isRequested(request) && {
      stalls: broker.stalls.report(context.access),
    }),
    ...(privateOperations.reportSettings.isRequested(request) && {
      settings: reportSettings(context.access, broker),
    }),
  };
}

/** The partitions of the request by topic, `undefined` for all. */
function wantedPartitions(request: DescribeLogDirsRequest): Map<string, Set<number>> | undefined {
  if (request.topics === null) return undefined;
  const wanted = new Map<string, Set<number>>();
  for (const { topic, partitions } of request.topics) {
    const known = wanted.getOrInsert(topic, new Set());
    for (const partition of partitions) known.add(partition);
  }
  return wanted;
}

export const describeLogDirs = route(logDirsAndBucketRequest, logDirsAndBucketResponse, handle);
