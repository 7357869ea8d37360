import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { yieldToEventLoop } from "../../../../common/platform/waiting.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { Fields, InputOf, Message, ValueOf } from "../../../../common/protocol/schema.ts";
import type { ApiCall } from "../../../../common/wire/api-call.ts";
import type { CallOptions, Cluster, TopicMetadata } from "../../cluster/cluster.ts";
import type { BrokerConnection } from "../../../../common/wire/connection.ts";
import type { CoordinatorType } from "../../cluster/coordinators.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import { brokerError, throwOnError } from "../../errors/errors.ts";
import type { Settled } from "../outcome.ts";
import {
  expectedError,
  settleEach,
  type Answer,
  type ErrorContext,
  type Settle,
  type SettlePlan,
} from "./settle.ts";

/** Partitions in one request, which limits the time for decoding a response. */
const PARTITIONS_PER_REQUEST_MAX = 2_000;
/** Coordinators to find with one request. */
const COORDINATORS_PER_REQUEST_MAX = 1_000;

/** The key for any broker. */
const ANY_BROKER = -1;

/** Sends a request for some of the items to their broker, and settles them with the response. */
export type Ask<Item, Value> = (
  connection: BrokerConnection,
  items: readonly Item[],
  settle: Settle<Item, Value>,
  brokerId: number,
) => Promise<void>;

/** The fields that all routes need. */
export interface Route<Item, Value> extends Pick<
  SettlePlan<Item, Value>,
  "items" | "deadline" | "contextOf" | "subjectOf"
> {
  readonly cluster: Cluster;
  readonly ask: Ask<Item, Value>;
}

/** The results by item. */
export type SettledItems<Item, Value> = ReadonlyMap<Item, Settled<Value>>;

/** The rest of a deadline, as options for calls of the cluster. */
export function callOptions(deadline: Deadline): CallOptions {
  return { timeoutMs: deadline.remainingMs(), signal: deadline.signal };
}

/** The timeout in a request, in milliseconds. */
export function brokerTimeoutMs(cluster: Cluster, deadline: Deadline): number {
  return Math.ceil(cluster.bounds(deadline).timeoutMs);
}

/** Sends items to the controller. */
export function byController<Item, Value>(
  route: Route<Item, Value>,
): Promise<SettledItems<Item, Value>> {
  const { cluster, deadline, ask } = route;
  return settleEach({
    ...route,
    attempt: async (pending, settle) =>
      ask(await cluster.controllerConnection(deadline), pending, settle, cluster.controllerId),
    onRetry: () => refreshBrokers(cluster, deadline),
  });
}

/** Sends items to any broker. */
export function byAnyBroker<Item, Value>(
  route: Route<Item, Value>,
): Promise<SettledItems<Item, Value>> {
  const { cluster, deadline, ask } = route;
  return settleEach({
    ...route,
    attempt: async (pending, settle) =>
      ask(await cluster.anyConnection(deadline), pending, settle, ANY_BROKER),
    onRetry: () => refreshBrokers(cluster, deadline),
  });
}

/** Sends each item to its broker; `undefined` means any. */
export function byBroker<Item, Value>(
  route: Route<Item, Value> & { readonly brokerOf: (item: Item) => number | undefined },
): Promise<SettledItems<Item, Value>> {
  const { cluster, deadline, ask, brokerOf } = route;
  return settleEach({
    ...route,
    async attempt(pending, settle) {
      const isGone = (id: number | undefined) => id !== undefined && !cluster.brokers.has(id);
      const named = Map.groupBy(pending, brokerOf);
      if ([...named.keys()].some(isGone)) await refreshBrokers(cluster, deadline);
      const places = [...named].filter(([broker, items]) => {
        if (!isGone(broker)) return true;
        const detail = `broker ${broker} is not among the live brokers`;
        for (const item of items) {
          const context = { ...route.contextOf(item), broker: `broker ${broker}` };
          settle.refused(item, brokerError(ErrorCode.BROKER_NOT_AVAILABLE, context, detail));
        }
        return false;
      });
      await Promise.all(
        places.map(([broker, items]) =>
          atPlace(items, settle, async () => {
            const connection =
              broker === undefined
                ? await cluster.anyConnection(deadline)
                : await cluster.connectionTo(broker, deadline);
            await ask(connection, items, settle, broker ?? ANY_BROKER);
          }),
        ),
      );
    },
    onRetry: () => refreshBrokers(cluster, deadline),
  });
}

/** The ids of the brokers that are alive. */
export async function brokerIds(cluster: Cluster, deadline: Deadline): Promise<readonly number[]> {
  await cluster.metadataOf([], callOptions(deadline));
  return [...cluster.brokers.keys()];
}

/**
 * Asks every broker that is alive. A retry leaves out those that are gone by then. Throws errors of a broker about the
 * whole request.
 */
export async function everyBroker<Value>(
  cluster: Cluster,
  deadline: Deadline,
  ask: (connection: BrokerConnection, brokerId: number) => Promise<Value>,
): Promise<readonly (readonly [brokerId: number, value: Value])[]> {
  // A lazy client knows no broker yet, and an empty answer would be wrong.
  if (cluster.brokers.size === 0) await brokerIds(cluster, deadline);
  let ids = [...cluster.brokers.keys()];
  return deadline.retry(
    () =>
      Promise.all(
        ids.map(async (id) => {
          const connection = await cluster.connectionTo(id, deadline);
          return [id, await ask(connection, id)] as const;
        }),
      ),
    async () => {
      ids = [...(await brokerIds(cluster, deadline))];
    },
  );
}

/** Sends items to the coordinators of their groups or transactions. */
export function byCoordinator<Item, Value>(
  route: Route<Item, Value> & {
    readonly keyOf: (item: Item) => string;
    /** Default: groups. */
    readonly type?: CoordinatorType;
    /** Items in one request. Default: no limit. */
    readonly perRequestMax?: number;
  },
): Promise<SettledItems<Item, Value>> {
  const { cluster, deadline, keyOf, contextOf, type = "group", perRequestMax = Infinity } = route;
  return settleEach({
    ...route,
    async attempt(pending, settle) {
      const located: [item: Item, coordinator: number][] = [];
      // Lookups of one tick share a request.
      for (const items of chunksOf(pending, COORDINATORS_PER_REQUEST_MAX)) {
        await Promise.all(
          items.map(async (item) => {
            try {
              located.push([item, await cluster.coordinatorNodeOf(keyOf(item), deadline, type)]);
            } catch (thrown) {
              settle.failed(item, thrown);
            }
          }),
        );
      }
      await askPlaces(route, located, settle, perRequestMax);
    },
    onTransient: (item) => cluster.forget(brokerError(ErrorCode.NOT_COORDINATOR, contextOf(item))),
    onRetry: () => refreshBrokers(cluster, deadline),
  });
}

/** Errors of a broker that does not lead the partition. Only fresh metadata says whether the partition exists. */
const staleAtLeader: ReadonlySet<number> = new Set<number>([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.KAFKA_STORAGE_ERROR,
]);

/** Sends partitions to their leaders. `alsoTransient` has further error codes that a retry helps with. */
export function byLeader<Item extends TopicPartition, Value>(
  route: Route<Item, Value>,
  alsoTransient: readonly number[] = [],
): Promise<SettledItems<Item, Value>> {
  const { cluster, deadline } = route;
  let fresh = false;
  return settleEach({
    ...route,
    alsoTransient: new Set([...staleAtLeader, ...alsoTransient]),
    async attempt(pending, settle) {
      const topics = await topicsOf(cluster, pending, deadline, fresh);
      fresh = true;
      const located: [item: Item, leader: number][] = [];
      for (const item of pending) {
        const leader = leaderIn(topics.get(item.topic), item);
        if (typeof leader === "number") located.push([item, leader]);
        else if (leader.code === "LEADER_NOT_AVAILABLE") settle.failed(item, leader);
        else settle.refused(item, leader);
      }
      await askPlaces(route, located, settle, PARTITIONS_PER_REQUEST_MAX);
    },
  });
}

/** The metadata of topics by name, from the cache or with one request. */
async function topicsOf(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  deadline: Deadline,
  fresh: boolean,
): Promise<ReadonlyMap<string, PartitionsByNumber>> {
  const topics = new Map<string, PartitionsByNumber>();
  const missing: string[] = [];
  for (const [name, of] of Map.groupBy(partitions, ({ topic }) => topic)) {
    const known = fresh ? undefined : cluster.knownTopic(name);
    const topic = known === undefined ? undefined : byNumber(known);
    // The partition may have been added since.
    if (topic === undefined || of.some(({ partition }) => !topic.partitions.has(partition))) {
      missing.push(name);
    } else topics.set(name, topic);
  }
  if (missing.length > 0) {
    for (const topic of await cluster.metadataOf(missing, callOptions(deadline))) {
      if (topic.name !== null) topics.set(topic.name, byNumber(topic));
    }
  }
  return topics;
}

interface PartitionsByNumber {
  readonly errorCode: number;
  readonly partitions: ReadonlyMap<number, TopicMetadata["partitions"][number]>;
}

function byNumber({ errorCode, partitions }: TopicMetadata): PartitionsByNumber {
  return {
    errorCode,
    partitions: new Map(partitions.map((partition) => [partition.partitionIndex, partition])),
  };
}

/** The leader of a partition, or the error that it has none. */
function leaderIn(topic: PartitionsByNumber | undefined, of: TopicPartition) {
  const context = { topic: of.topic, partition: of.partition };
  if (topic === undefined) return brokerError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, context);
  if (topic.errorCode !== ErrorCode.NONE) return brokerError(topic.errorCode, context);
  const partition = topic.partitions.get(of.partition);
  if (partition === undefined) return brokerError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, context);
  if (partition.leaderId < 0) return brokerError(ErrorCode.LEADER_NOT_AVAILABLE, context);
  return partition.leaderId;
}

/** The check for a response that has one error code for the whole request. */
export function errorCheck(context: ErrorContext): (response: Answer) => void {
  return ({ errorCode, errorMessage }) => throwOnError(errorCode, context, errorMessage);
}

/** Sends one request to any broker. Retries until the deadline. */
export async function askAny<Req extends Fields, Res extends Fields>(
  cluster: Cluster,
  call: ApiCall<Req, Res>,
  body: InputOf<Message<Req>>,
  deadline: Deadline,
  check: (response: ValueOf<Message<Res>>) => void,
): Promise<ValueOf<Message<Res>>> {
  return deadline.retry(
    async () => {
      const response = await cluster.ask(call, body, deadline);
      check(response);
      return response;
    },
    () => refreshBrokers(cluster, deadline),
  );
}

/** Sends one request to the controller. Retries until the deadline. */
export async function askController<Req extends Fields, Res extends Fields>(
  cluster: Cluster,
  call: ApiCall<Req, Res>,
  body: InputOf<Message<Req>>,
  deadline: Deadline,
  check: (response: ValueOf<Message<Res>>) => void,
): Promise<ValueOf<Message<Res>>> {
  return deadline.retry(
    async () => {
      const connection = await cluster.controllerConnection(deadline);
      const response = await connection.request(call, body, cluster.bounds(deadline));
      check(response);
      return response;
    },
    () => refreshBrokers(cluster, deadline),
  );
}

/** Refreshes the list of brokers. If that fails, the next attempt reports it. */
async function refreshBrokers(cluster: Cluster, deadline: Deadline): Promise<void> {
  try {
    await cluster.metadataOf([], callOptions(deadline));
  } catch (thrown) {
    expectedError(thrown);
  }
}

/**
 * Asks all brokers at the same time. Items that do not fit into one request follow in the next, after the event loop
 * has run.
 */
async function askPlaces<Item, Value>(
  { cluster, deadline, ask }: Route<Item, Value>,
  located: readonly (readonly [item: Item, brokerId: number])[],
  settle: Settle<Item, Value>,
  perRequestMax: number,
): Promise<void> {
  const places = Map.groupBy(located, ([, brokerId]) => brokerId);
  await Promise.all(
    [...places].map(async ([brokerId, of]) => {
      for (const [index, chunk] of chunksOf(of, perRequestMax).entries()) {
        if (index > 0) await yieldToEventLoop(cluster.platform.clock);
        const items = chunk.map(([item]) => item);
        await atPlace(items, settle, async () => {
          const connection = await cluster.connectionTo(brokerId, deadline);
          await ask(connection, items, settle, brokerId);
        });
      }
    }),
  );
}

/** An error of one broker only concerns its items. */
async function atPlace<Item, Value>(
  items: readonly Item[],
  settle: Settle<Item, Value>,
  ask: () => Promise<void>,
): Promise<void> {
  try {
    await ask();
  } catch (thrown) {
    for (const item of items) settle.failed(item, thrown);
  }
}

/** Divides a list into parts of at most `max` items. */
export function chunksOf<T>(items: readonly T[], max: number): T[][] {
  const chunks: T[][] = [];
  for (let at = 0; at < items.length; at += max) chunks.push(items.slice(at, at + max));
  return chunks;
}
