/** Creates topics on a cluster whose policy may refuse settings, as managed services do. */
import type { Outcome } from "../../client/calls/outcome.ts";
import { callOptions } from "../../client/calls/requests/routes.ts";
import type { CreatedTopic } from "../../client/calls/topics.ts";
import { AuthorizationError, kafkaError, type KafkaError } from "../../client/errors/errors.ts";
import { POLICY_CODES } from "../../client/errors/create-command.ts";
import { commandFor, shellWord } from "../../../common/core/shell-word.ts";
import type { Preparation } from "./preparation.ts";
import type { TopicConfig } from "./topic-settings.ts";

export interface TopicRequest {
  readonly name: string;
  /** Default: the brokers' default. */
  readonly partitions?: number;
  /** The settings to try, best first. The last choice has only what the program needs. */
  readonly choices: readonly TopicConfig[];
}

/**
 * Creates each topic with the first of its choices that the cluster accepts, and returns the last outcome of each.
 * It does not parse the messages of errors, because each service has its own.
 */
export async function createWithFallback(
  preparation: Preparation,
  topics: readonly TopicRequest[],
  { validateOnly = false } = {},
): Promise<Map<string, Outcome<CreatedTopic>>> {
  const { kafka, deadline, replicationFactor } = preparation;
  const results = new Map<string, Outcome<CreatedTopic>>();
  for (let attempt = 0, pending = topics; pending.length > 0; attempt++) {
    const outcomes = await kafka.admin.createTopics(
      pending.map(({ choices, ...topic }) => ({
        ...topic,
        replicationFactor,
        config: choices[attempt],
      })),
      { ...callOptions(deadline), validateOnly },
    );
    for (const [index, topic] of pending.entries()) {
      const outcome = outcomes[index]!;
      results.set(topic.name, outcome);
      if (attempt > 0 && !validateOnly && outcome.error === undefined)
        logFallback(preparation, topic, attempt);
    }
    pending = pending.filter(
      ({ choices }, index) =>
        attempt + 1 < choices.length && POLICY_CODES.has(outcomes[index]!.error?.code),
    );
  }
  return results;
}

function logFallback(
  { kafka, plan }: Preparation,
  { name, choices }: TopicRequest,
  attempt: number,
): void {
  const omitted = Object.keys(choices[0]!).filter((setting) => !(setting in choices[attempt]!));
  if (omitted.length === 0) return;
  // Without that limit, the program can fail on a record that its source has accepted.
  const level = omitted.includes("max.message.bytes") ? "warn" : "info";
  kafka.cluster.logger[level]("the cluster refuses settings of a topic, so their defaults apply", {
    program: plan.name,
    topic: name,
    settings: omitted.join(),
  });
}

/** If a policy or an ACL has caused the error, adds the commands that create the missing topics. */
export function explainRefusal(
  { plan, replicationFactor, maxMessageBytes }: Preparation,
  cause: KafkaError,
  missing: readonly TopicRequest[],
): KafkaError {
  const isDenied = cause instanceof AuthorizationError;
  if (!isDenied && !POLICY_CODES.has(cause.code)) return cause;
  const hints = isDenied
    ? ["Grant the permission Create if the program may create its own topics."]
    : Object.entries({ replicationFactor, maxMessageBytes })
        .filter(([, value]) => value !== undefined)
        .map(([name, value]) => `Check that the cluster allows the option ${name}: ${value}.`);
  const advice = `${hints.length > 0 ? "Otherwise have" : "Have"} an administrator create these topics, and start the program again:`;
  const commands = missing.map((topic) => formatCommand(topic, replicationFactor));
  const { code, errorCode, context } = cause;
  return kafkaError(`the program "${plan.name}" cannot create its topics: ${cause.message}`, {
    code,
    errorCode,
    context,
    cause,
    remedy: [[...hints, advice].join(isDenied ? "\n" : " "), ...commands].join("\n"),
  });
}

function formatCommand(
  { name, partitions, choices }: TopicRequest,
  replicationFactor: number | undefined,
): string {
  return commandFor("topic create", name, [
    ...(partitions === undefined ? [] : [`--partitions ${partitions}`]),
    ...(replicationFactor === undefined ? [] : [`--replicas ${replicationFactor}`]),
    ...Object.entries(choices.at(-1)!).map(
      ([setting, value]) => `--config ${shellWord(`${setting}=${value}`)}`,
    ),
  ]);
}
