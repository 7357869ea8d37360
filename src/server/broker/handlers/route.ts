import type { Logger } from "../../../common/logging/logger.ts";
import type { BrokerConfig } from "../../config/broker-config.ts";
import type { BrokerWatches } from "../../controller/broker-watches.ts";
import type { ControllerApi } from "../../controller/rules/controller-api.ts";
import { apiError } from "../../controller/rules/decision.ts";
import { assert } from "../../../common/core/assert.ts";
import type { GroupCoordinator } from "../../coordinator/group/group-coordinator.ts";
import type { ShareCoordinator } from "../../coordinator/share/share-coordinator.ts";
import type { TransactionCoordinator } from "../../coordinator/transaction/transaction-coordinator.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import { apiOf } from "../../../common/protocol/apis.ts";
import type { AnyMessage, InputOf, ValueOf } from "../../../common/protocol/schema.ts";
import type { LogManager } from "../../storage/log-manager.ts";
import type { BrokerBackup } from "../backup/broker-backup.ts";
import type { ControllerChannel } from "../controller/controller-channel.ts";
import type { SettingsWithoutEffect } from "../controller/settings-without-effect.ts";
import type { CertificateCheck } from "../controller/own-settings.ts";
import type { ProducerIds } from "../controller/producer-ids.ts";
import type { TopicCreator } from "../controller/topic-creator.ts";
import type { BacklogTurns } from "../../../common/platform/backlog-turns.ts";
import type { FetchMemory } from "../fetch/memory.ts";
import type { FetchRegions } from "../fetch/regions.ts";
import type { FetchSessions } from "../fetch/session.ts";
import type { ReadyFetches } from "../fetch/wait.ts";
import type { MetadataView } from "../metadata/metadata-view.ts";
import type { ClientSoftware } from "../observer/client-software.ts";
import type { Observer } from "../observer/observer.ts";
import type { ReplicaManager } from "../partition/replica-manager.ts";
import type { ReplicaMoves } from "../replication/replica-moves.ts";
import type { ReplicationQuota } from "../partition/replication-quota.ts";
import type { ClientQuotas } from "../quotas/client-quotas.ts";
import type { Answer } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { ShareGroups } from "../share/share-groups.ts";
import type { ShareStateClient } from "../share/share-state-client.ts";
import type { ClientTelemetry } from "../telemetry/client-telemetry.ts";
import type { BrokerTiering } from "../tiering/broker-tiering.ts";
import type { TransactionPeers } from "../transactions/transaction-peers.ts";
import type { TurnQueue } from "../turns/turn-queue.ts";
import type { LocalRepairs } from "../local-repair/local-repairs.ts";
import type { ReplicaRepairs } from "../repair/replica-repairs.ts";
import type { ScanThreads } from "../produce/scan-threads.ts";
import type { TaskLimit } from "../turns/task-limit.ts";
import type { BlockedClients } from "../stalls/blocked-clients.ts";
import type { StallWatch } from "../stalls/stall-watch.ts";

/** An API and the versions in which a listener serves it. */
export interface ServedApi {
  readonly key: number;
  readonly minVersion: number;
  readonly maxVersion: number;
}

export type ListenerKind = "broker" | "controller";

/** What the listeners of this node serve. */
export interface Listeners {
  servedApis(listenerName: string): readonly ServedApi[];
  kindOf(listenerName: string): ListenerKind;
  readonly refusedCertificates?: CertificateCheck;
}

/** The parts of a broker that handlers use. A handler names those it needs with {@link Uses}. */
export interface BrokerParts {
  readonly logger: Logger;
  readonly nodeId: number;
  readonly clusterId: string;
  readonly config: BrokerConfig;
  readonly clock: Clock;
  readonly listeners: Listeners;
  readonly metadata: MetadataView;
  readonly controller: ControllerChannel;
  /** What this node knows of the processes of other brokers, ahead of the metadata. */
  readonly brokerWatches:
    | Pick<BrokerWatches, "hasJustEnded" | "justFenced" | "settled">
    | undefined;
  readonly topicCreator: TopicCreator;
  readonly producerIds: ProducerIds;
  readonly settingsWithoutEffect: SettingsWithoutEffect;
  readonly groups: GroupCoordinator;
  readonly transactions: TransactionCoordinator;
  readonly transactionPeers: TransactionPeers;
  readonly shareCoordinator: ShareCoordinator;
  /** The share coordinators of the whole cluster. */
  readonly shareState: ShareStateClient;
  readonly shareGroups: ShareGroups;
  /** Responses of which a thousand may be due at once, as when a group has a new generation. */
  readonly responses: TurnQueue;
  readonly logManager: LogManager;
  readonly replicas: ReplicaManager;
  readonly replicaMoves: ReplicaMoves;
  readonly blockedClients: BlockedClients;
  readonly stalls: StallWatch;
  readonly repairs: ReplicaRepairs;
  readonly localRepairs: LocalRepairs;
  /** `undefined` without a bucket. */
  readonly tiering: BrokerTiering | undefined;
  /** Also `undefined` if backups are off, or the bucket is read-only. */
  readonly backup: BrokerBackup | undefined;
  /** Batches that take long to check; each may need some megabytes meanwhile. */
  readonly largeBatches: TaskLimit;
  readonly scanThreads: ScanThreads;
  readonly fetchSessions: FetchSessions;
  readonly backlogTurns: BacklogTurns;
  readonly fetchMemory: FetchMemory;
  readonly fetchRegions: FetchRegions;
  /** The quota for replicas that fetch from this broker. */
  readonly leaderQuota: ReplicationQuota;
  readonly readyFetches: ReadyFetches;
  readonly quotas: ClientQuotas;
  readonly clientSoftware: ClientSoftware;
  readonly clientTelemetry: ClientTelemetry;
  /** Counts traffic by client; `undefined` until the console or the metrics ask for it. */
  readonly observer: Observer | undefined;
}

/** The parts of the broker that one handler uses. */
export type Uses<Part extends keyof BrokerParts> = Pick<BrokerParts, Part>;

/** An API that is served: its schemas, the versions that clients see, and its handler. */
export interface Route extends ServedApi {
  /** The first version with a schema; clients see fewer versions of Produce. */
  readonly lowestVersion: number;
  readonly request: AnyMessage;
  readonly response: AnyMessage;
  /** The kinds of listeners that serve it. */
  readonly listeners: readonly ListenerKind[];
  handle(request: unknown, context: RequestContext, broker: BrokerParts): Answer<unknown>;
}

/**
 * Declares the handler of an API. `"none"` sends no response, and `"close"` closes the connection instead.
 */
export function route<Q extends AnyMessage, R extends AnyMessage>(
  request: Q,
  response: R,
  handle: (
    request: ValueOf<Q>,
    context: RequestContext,
    broker: BrokerParts,
  ) => Answer<InputOf<R> | "none" | "close">,
): Route {
  return { ...servedBy(request, response), handle };
}

/** Declares the handler of an API that the controller answers. By default it only forwards the request. */
export function controllerRoute<Request, Response>(
  api: ControllerApi<Request, Response>,
  handle = (
    request: Request,
    context: RequestContext,
    broker: BrokerParts,
  ): Answer<Response | "close"> => broker.controller.forward(api, request, context),
): Route {
  return { ...servedBy(api.call.request, api.call.response), handle };
}

/** A handler that forwards a request with a timeout. One of 0 is over before the request has started, so nothing changes. */
export function forwardInTime<Request extends { readonly timeoutMs: number }, Response>(
  api: ControllerApi<Request, Response>,
): (request: Request, context: RequestContext, broker: Uses<"controller">) => Promise<Response> {
  return async (request, context, broker) =>
    request.timeoutMs <= 0
      ? api.refuse(request, apiError("REQUEST_TIMED_OUT", null))
      : broker.controller.forward(api, request, context);
}

function servedBy(request: AnyMessage, response: AnyMessage): Omit<Route, "handle"> {
  const api = apiOf(request.traits.apiKey ?? -1);
  assert(api !== undefined, "a route must be for a known API", { name: request.name });
  const { key, advertised, minVersion: lowestVersion, listeners } = api;
  const [minVersion, maxVersion] = advertised;
  return { key, minVersion, maxVersion, lowestVersion, request, response, listeners };
}
