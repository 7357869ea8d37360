/** Finds out whether the brokers would let an instance run. The instances that are running notice nothing of it. */
import { describeTopics } from "../../client/calls/describe-topics.ts";
import { callOptions } from "../../client/calls/requests/routes.ts";
import { brokerError } from "../../client/errors/errors.ts";
import { ClassicCoordinator } from "../../client/group/classic/classic-coordinator.ts";
import { encodeSubscription } from "../../client/group/classic/member-bytes.ts";
import { forgetAfter } from "../../client/group/coordinator.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { Manifest } from "./manifest.ts";
import type { Preparation } from "./preparation.ts";

/** Other errors may be about the unknown member id, so they are left to the real join. */
const JOIN_REFUSALS = [
  "GROUP_AUTHORIZATION_FAILED",
  "GROUP_MAX_SIZE_REACHED",
  "INVALID_SESSION_TIMEOUT",
];

/** The values with which an instance joins the group and writes its transactions. */
export interface InstanceSettings {
  readonly assignor: string;
  readonly transactionalId: string;
  readonly sessionTimeoutMs: number;
  readonly transactionTimeoutMs: number;
}

/** @throws KafkaError with which the instance would fail after it has replaced the manifest */
export async function verifyRunnable(
  preparation: Preparation,
  next: Manifest,
  instance: InstanceSettings,
): Promise<void> {
  const { plan } = preparation;
  const internal = next.topics.flatMap(({ topic, topicId }) =>
    topicId === undefined ? [] : topic,
  );
  const sources = [...next.inputs, ...plan.globals.flatMap(({ inputs }) => inputs)];
  await verifyAcls(preparation, {
    read: [...sources.map(({ topic }) => topic), ...internal],
    write: [...plan.sinks.map(({ name }) => name), ...internal],
  });
  await verifyJoin(preparation, instance);
  await verifyTransactions(preparation, instance);
}

export async function verifyAcls(
  { kafka, plan, deadline }: Preparation,
  { read, write }: Record<"read" | "write", readonly string[]>,
): Promise<void> {
  const needed = [
    ["read", read],
    ["write", write],
  ] as const;
  const names = [...new Set([...read, ...write])];
  const options = { ...callOptions(deadline), includeAuthorizedOperations: true };
  for (const { name: topic, value } of await describeTopics(kafka.cluster, names, options)) {
    const allowed = value?.authorizedOperations;
    // The broker has just described the topic, so a list without Describe is not a list of the permissions.
    if (allowed?.includes("describe") !== true) continue;
    for (const [operation, topics] of needed) {
      if (allowed.includes(operation) || !topics.includes(topic)) continue;
      const detail = `the program "${plan.name}" is not allowed to ${operation} this topic`;
      throw brokerError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, { topic }, detail);
    }
  }
}

/**
 * Joins with a member id that the group has never given out. The coordinator checks the permission and the session
 * timeout first, and then refuses the id without a rebalance.
 */
async function verifyJoin(
  { kafka: { cluster }, plan: { name: group }, deadline }: Preparation,
  { assignor, sessionTimeoutMs }: InstanceSettings,
): Promise<void> {
  const coordinator = new ClassicCoordinator(cluster, {
    group,
    instanceId: null,
    sessionTimeoutMs,
    rebalanceTimeoutMs: sessionTimeoutMs,
  });
  const subscription = { topics: [], userData: null, owned: [], generation: -1, rack: null };
  const request = {
    memberId: "check-before-takeover",
    protocols: [{ name: assignor, metadata: encodeSubscription(subscription) }],
    reason: "a new version checks whether it may join",
  };
  try {
    const { errorCode } = await coordinator.join(
      request,
      cluster.deadline({ ...callOptions(deadline), timeoutMs: cluster.requestTimeoutMs }),
    );
    if (errorCode === ErrorCode.NONE) return;
    const error = brokerError(errorCode, { group });
    if (error.retriable || JOIN_REFUSALS.includes(error.code)) throw error;
  } catch (thrown) {
    forgetAfter(cluster, group, thrown);
    throw thrown;
  } finally {
    coordinator.close();
  }
}

/** The transactional id belongs to this instance alone, so no running instance is fenced. */
async function verifyTransactions(
  { kafka, deadline }: Preparation,
  { transactionalId, transactionTimeoutMs }: InstanceSettings,
): Promise<void> {
  const producer = kafka.transactionalProducer(transactionalId, { transactionTimeoutMs });
  try {
    await deadline.within(producer.begin());
  } finally {
    await producer.close().catch(() => undefined);
  }
}
