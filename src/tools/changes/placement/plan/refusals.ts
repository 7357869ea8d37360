/** The reasons why a goal cannot be reached. */
import { bytesText, countText } from "../../../../common/core/quantity-text.ts";
import { kafkaError, type KafkaError } from "../../../../libraries/client/errors/errors.ts";
import { MISSING_BUCKET_REMEDY } from "../../../../common/protocol/bucket-report.ts";
import { idsOf, type Draft, type DraftBroker, type DraftPartition } from "./draft.ts";
import type { MoveGoal, ObservedBroker } from "./plan-types.ts";

/** Checks the brokers, topics and numbers that a goal names. */
export function refusedGoal(draft: Draft, goal: MoveGoal): KafkaError | undefined {
  switch (goal.kind) {
    case "add":
      return refusedTargets(draft, goal.brokers);
    case "remove":
      return missingBroker(draft, goal.brokers);
    case "replace":
      return missingBroker(draft, [goal.broker]) ?? refusedTargets(draft, [goal.by]);
    case "move":
      return refusedTargets(draft, goal.to) ?? missingTopic(draft, goal.topics);
    case "resize":
      return missingTopic(draft, goal.topics) ?? refusedFactor(draft, goal.replicas);
    case "balance":
      return undefined;
  }
}

function missingBroker({ brokers }: Draft, ids: readonly number[]): KafkaError | undefined {
  const missing = ids.find((id) => !brokers.has(id));
  if (missing === undefined) return undefined;
  const registered = [...brokers.values()].filter(({ isRegistered }) => isRegistered);
  return kafkaError(`there is no broker ${missing}`, {
    code: "BROKER_ID_NOT_REGISTERED",
    remedy: `These are registered: ${idsOf(registered).join(", ")}.`,
  });
}

function refusedTargets(draft: Draft, ids: readonly number[]): KafkaError | undefined {
  const closed = ids.map((id) => draft.brokers.get(id)).find((broker) => broker?.isOpen === false);
  if (closed === undefined) return missingBroker(draft, ids);
  const { reason, remedy } = whyClosed(closed);
  return kafkaError(reason, {
    code: closed.isLive ? "INVALID_REPLICA_ASSIGNMENT" : "BROKER_NOT_AVAILABLE",
    remedy,
  });
}

/** Continues the advice to start a broker. An empty broker without the cluster's bucket registers, and then exits. */
export function bucketHint(broker: Pick<ObservedBroker, "bucket"> | undefined): string {
  return broker?.bucket === "unknown"
    ? " It starts only with the bucket of the other brokers (rsm.config.tier or --tier)."
    : "";
}

export function withoutBucket(id: number): { reason: string; remedy: string } {
  return {
    reason: `broker ${id} takes no replicas, because it lacks the bucket of the cluster`,
    remedy: MISSING_BUCKET_REMEDY,
  };
}

function whyClosed(broker: DraftBroker): { reason: string; remedy: string } {
  const { id, isLive, bucket } = broker;
  if (!isLive)
    return {
      reason: `broker ${id} is not in service`,
      remedy: `Start it first.${bucketHint(broker)}`,
    };
  if (bucket === "missing") return withoutBucket(id);
  return {
    reason: `broker ${id} takes no replicas, because its log directories are cordoned or offline`,
    remedy: "Delete its setting cordoned.log.dirs, or repair the directories.",
  };
}

function missingTopic({ partitions }: Draft, topics: readonly string[]): KafkaError | undefined {
  const known = new Set(partitions.map(({ observed }) => observed.topic));
  const missing = topics.find((topic) => !known.has(topic));
  if (missing === undefined) return undefined;
  return kafkaError(`there is no topic ${missing}`, { code: "UNKNOWN_TOPIC_OR_PARTITION" });
}

function refusedFactor({ brokers }: Draft, replicas: number): KafkaError | undefined {
  const code = "INVALID_REPLICATION_FACTOR";
  if (!Number.isInteger(replicas) || replicas < 1) {
    return kafkaError(`a partition cannot have ${replicas} replicas`, { code });
  }
  const live = [...brokers.values()].filter(({ isLive }) => isLive).length;
  if (replicas <= live) return undefined;
  return kafkaError(`${replicas} replicas need as many brokers, and ${live} are in service`, {
    code,
  });
}

export function noLeader({ name, observed: { replicas, adding } }: DraftPartition): KafkaError {
  const sources = replicas.filter((id) => !adding.includes(id)).map((id) => `broker ${id}`);
  return kafkaError(
    `${name} has no leader, so its records cannot be copied from ${sources.join(" or ")}`,
    {
      code: "LEADER_NOT_AVAILABLE",
      remedy:
        "Start the broker that has them again. If its disk is lost, start it with a new one, and follow the advice of moldau cluster health.",
    },
  );
}

export function noSpace({ name, bytes }: DraftPartition, brokers: readonly number[]): KafkaError {
  return kafkaError(
    `${name} needs ${bytesText(bytes)}, which would not be free on broker ${brokers.join(" or ")}`,
    {
      code: "INVALID_REPLICA_ASSIGNMENT",
      remedy: "Add a broker or disk space, or delete records first.",
    },
  );
}

/** @param allowed the brokers that the goal allows, including those that take no replicas now */
export function tooFewBrokers(
  goal: MoveGoal,
  { name, origins, observed }: DraftPartition,
  allowed: readonly DraftBroker[],
): KafkaError {
  const code = "INVALID_REPLICATION_FACTOR";
  const most = allowed.filter(({ isOpen }) => isOpen).length;
  const brokers = countText(most, "broker");
  let message = `${name} has ${origins.length} replicas, and only ${brokers} would be left`;
  if (goal.kind === "resize") message = `${goal.replicas} replicas do not fit on ${brokers}`;
  if (goal.kind === "move")
    message = `${observed.topic} has ${origins.length} replicas, which do not fit on ${brokers}`;
  // A lower replication factor would give up safety for good because of a transient problem.
  const factor = goal.kind === "resize" ? goal.replicas : origins.length;
  const registered = allowed.filter(({ isRegistered }) => isRegistered);
  const closed = registered.find(({ isOpen }) => !isOpen);
  if (closed !== undefined && registered.length >= factor) {
    const { reason, remedy } = whyClosed(closed);
    return kafkaError(`${message}; ${reason}`, { code, remedy });
  }
  const remedy = `Lower the replication factor first: moldau topic alter ${observed.topic} --replicas ${most}`;
  return kafkaError(message, most === 0 ? { code } : { code, remedy });
}
