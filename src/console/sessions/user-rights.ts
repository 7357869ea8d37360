import { describeBrokers } from "../../client/admin/brokers.ts";
import { unreadableTopics } from "../../client/admin/describe-topics.ts";
import type { Kafka } from "../../client/kafka.ts";
import { SCHEMAS_TOPIC } from "../shared/internal-topics.ts";
import { NOTES_TOPIC } from "../shared/topic-note.ts";

/** The rights on which the console decides itself, without a request that a broker could refuse. */
export interface UserRights {
  /** Whether the user may describe the cluster. */
  readonly mayDescribe: boolean;
  /** Whether the user may alter the cluster. */
  readonly mayAlter: boolean;
  /** Of the topics whose content a session keeps in memory, those that the user may not read. */
  readonly unreadable: readonly string[];
}

/** Asks the brokers for the rights of a client's user. This needs no controller. */
export async function rightsOf({ cluster }: Kafka): Promise<UserRights> {
  const [{ authorizedOperations }, unreadable] = await Promise.all([
    describeBrokers(cluster, { includeAuthorizedOperations: true }),
    unreadableTopics(cluster, [SCHEMAS_TOPIC, NOTES_TOPIC]),
  ]);
  return {
    mayDescribe: authorizedOperations?.includes("describe") === true,
    mayAlter: authorizedOperations?.includes("alter") === true,
    unreadable,
  };
}
