/** The permissions for listing a group's dead letters, and for running them again or discarding them. */
import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import { AuthorizationError, kafkaError, withGrant } from "../../errors/errors.ts";
import { defaultDeadLetterOf } from "../../failures/retry-policy.ts";
import { named, type Permission } from "../../errors/permissions.ts";
import { describeTopics } from "../../calls/describe-topics.ts";
import { transactionalIdOf } from "./entry-writer.ts";
import { requestProgressOf, type RequestProgress } from "./request-progress.ts";
import { rerunGroupOf } from "../../failures/rerun-group.ts";

interface LetterAccess {
  readonly group: string;
  /** The dead letter topic, if the caller has named it. */
  readonly topic?: string | undefined;
  /** Set for a rerun and a discard. */
  readonly writes: boolean;
}

/** They fit both kinds of group, because a user without permissions cannot tell which kind it is. */
export function letterPermissions(
  { group, writes }: LetterAccess,
  topics: readonly string[],
): Permission[] {
  return [
    ["describe", named("group", group, rerunGroupOf(group))],
    [writes ? "read,write,describe-configs" : "read", named("topic", ...topics)],
    ["write", writes ? named("txn", transactionalIdOf(group)) : []],
  ];
}

/** Calls `work` with the group's progress. A refusal gets the one command that grants all that the call needs. */
export async function withLetterAccess<T>(
  cluster: Cluster,
  access: LetterAccess,
  call: CallOptions,
  work: (progress: RequestProgress) => Promise<T>,
): Promise<T> {
  const { group, topic, writes } = access;
  const expected = topic ?? defaultDeadLetterOf(group);
  let topics: readonly string[] = [expected];
  try {
    const mustExist = writes || topic === undefined;
    const progress = await requestProgressOf(cluster, { group, mustExist }, call);
    const visible = progress.topics.filter((name) => topic === undefined || name === topic);
    if (visible.length > 0) topics = visible;
    else if (writes || progress.commits.length === 0) {
      // **A hidden topic must not look like a missing one.** Brokers leave out the offsets in topics that the user may not describe.
      const [described] = await describeTopics(cluster, [expected], call);
      if (described?.error instanceof AuthorizationError) throw described.error;
      if (topic === undefined && progress.refusal !== undefined) throw progress.refusal;
    }
    return await work(progress);
  } catch (thrown) {
    if (!(thrown instanceof AuthorizationError)) throw thrown;
    if (thrown.code !== "TOPIC_AUTHORIZATION_FAILED" || topics.includes(thrown.context.topic ?? ""))
      throw withGrant(thrown, letterPermissions(access, topics));
    // A rerun also checks the source topics, and their refusals name them.
    if (thrown.context.topic !== undefined) throw thrown;
    const { message, code, errorCode, context } = thrown;
    const remedy =
      "Name the group's dead letter topic with --topic, because this user cannot look it up.";
    throw kafkaError(message, { code, errorCode, context, remedy });
  }
}
