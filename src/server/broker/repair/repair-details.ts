/** Tells the operator and blocked clients why a repair waits, and what to do. */
import type { DamageAdvice } from "../../../common/protocol/damage-advice.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { Partition } from "../partition/partition.ts";
import { bytesToSetAside } from "./repair-facts.ts";
import { possibleSuppliers, type RepairFacts, type RepairStep } from "./repair-step.ts";

const INTERNAL_TOPIC = /^(__|_schemas$|_moldau_)/;

export function detailOf(partition: Partition, step: RepairStep, facts: RepairFacts): string {
  const { leader, supply } = facts;
  if (supply?.kind === "refused") {
    return `Its leader, broker ${leader}, cannot supply the records either. The log of that broker names the remedy.`;
  }
  switch (step) {
    case "withdraw":
      return "It waits until the controller has taken it out of the in-sync replicas.";
    case "await-leader":
      return (
        "The partition has no leader. Start all its replicas. If one is gone for good, or the controller is Apache Kafka's, " +
        `run \`${electionCommand(partition)}\`, which may lose records.`
      );
    case "offer-to-lead":
      return "No replica is sound, so it waits to be elected.";
    case "back-off":
      return "It was repaired several times in a short time, and pauses before the next repair. Check the disk.";
    case "await-space":
      return `The repair needs ${Math.max(1, Math.ceil(bytesToSetAside(partition.log) / 1e6))} MB. Free space in ${partition.log.directory.path}.`;
    case "ask-leader":
      return `It waits for an answer of its leader, broker ${leader}.`;
    case "set-aside":
    case "abandon-refetch":
    case "finish":
      return "It waits for the disk.";
    case "fetch":
      return `It fetches the records again from broker ${leader}.`;
    case "await-followers":
      return "It is the only in-sync replica, and leads until a follower has copied the end of its log.";
    case "lead-alone":
      return describeSuppliers(partition, facts) ?? describeOthers(facts);
  }
}

function describeOthers({ peers }: RepairFacts): string {
  const damaged = peers.filter(({ isOnline }) => !isOnline).map(({ id }) => `broker ${id}`);
  if (damaged.length === 0) return "No other replica can supply the records.";
  return (
    `No other replica is sound, but the files of ${damaged.join(" and ")} may still have the lost records. ` +
    "To save them, run `moldau log dump` on those files."
  );
}

/** Why the loss cannot be accepted yet; `undefined` if no other replica can have the records. */
export function describeSuppliers(partition: Partition, facts: RepairFacts): string | undefined {
  const suppliers = possibleSuppliers(facts);
  if (suppliers.length === 0) return undefined;
  const sentences = suppliers.map(({ id, stuckAt }) =>
    stuckAt === undefined
      ? `Broker ${id} may have the records; make sure that it runs and has space.`
      : `Broker ${id} has only the records below offset ${stuckAt}. To continue from there and lose the later ones, ` +
        `stop broker ${facts.nodeId} and run \`${electionCommand(partition)}\`.`,
  );
  const brokers = suppliers.map(({ id }) => `broker ${id}`).join(" and ");
  return `${sentences.join(" ")} To give up the damaged records instead, reassign the partition without ${brokers}, and run \`${acceptCommand(partition)}\`.`;
}

/** Adds the remedy for a topic that is not needed. The cluster needs its internal topics. */
export function withDeletion(remedy: string, { topic }: Partition): string {
  if (INTERNAL_TOPIC.test(topic)) return remedy;
  return `${remedy} If you need none of the topic's records, run \`moldau topic delete ${topic}\`.`;
}

/** Names no files, because a client needs no permission on the cluster to get this advice. */
export function adviceFor(replica: Partition, isLost: boolean): DamageAdvice {
  const remedy = isLost
    ? withDeletion(
        `The cluster cannot repair the partition. Put back the files that \`moldau cluster health\` names, or give their records up with \`${acceptCommand(replica)}\`.`,
        replica,
      )
    : "Another replica or the bucket may have the records. `moldau cluster health` shows the state of the repair.";
  return { topic: replica.topic, partition: replica.partition, isLost, remedy };
}

/** The advice that belongs to the error of a read, if damage has caused it. */
export function adviceForRead(
  replica: Partition | undefined,
  errorCode: number,
): DamageAdvice | undefined {
  const isUnreadable =
    errorCode === ErrorCode.CORRUPT_MESSAGE || errorCode === ErrorCode.KAFKA_STORAGE_ERROR;
  return isUnreadable && replica?.isOffline === false ? replica.damageAdvice : undefined;
}

function acceptCommand({ topic, partition }: Partition): string {
  return `moldau topic accept-loss ${topic} --partition ${partition}`;
}

function electionCommand({ topic, partition }: Partition): string {
  return `moldau kafka-leader-election --election-type unclean --topic ${topic} --partition ${partition}`;
}
