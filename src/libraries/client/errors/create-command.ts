import { commandFor, shellWord } from "../../../common/core/shell-word.ts";

/** Managed services do not document with which of these errors they refuse a setting. */
export const POLICY_CODES: ReadonlySet<string | undefined> = new Set([
  "POLICY_VIOLATION",
  "INVALID_CONFIG",
  "INVALID_REQUEST",
]);

/** What a declaration says about the topic in the cluster. */
export interface TopicShape {
  readonly name: string;
  readonly partitions?: number | undefined;
  readonly replicationFactor?: number | undefined;
  readonly config?: Readonly<Record<string, string | number>> | undefined;
}

/** The command that creates a topic as it is declared. */
export function createCommandFor(topic: TopicShape): string {
  const { name, partitions, replicationFactor, config = {} } = topic;
  return commandFor("topic create", name, [
    ...(partitions === undefined ? [] : [`--partitions ${partitions}`]),
    ...(replicationFactor === undefined ? [] : [`--replicas ${replicationFactor}`]),
    ...Object.entries(config).map(([key, value]) => `-c ${shellWord(`${key}=${value}`)}`),
  ]);
}

/** The remedy for a topic that does not exist. */
export function missingTopicRemedy(topic: TopicShape): string {
  return `Create it with: ${createCommandFor(topic)}`;
}
