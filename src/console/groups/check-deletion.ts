import type { Kafka } from "../../client/kafka.ts";
import { BadRequest } from "../http/request.ts";

const CALL_MAX_MS = 15_000;

/** The dry run of a group's deletion: throws if the group does not exist or has members. */
export async function checkGroupDeletion({ admin }: Kafka, group: string): Promise<void> {
  const [described] = await admin.describeGroups([group], { timeoutMs: CALL_MAX_MS });
  if (described?.error !== undefined) throw described.error;
  if (described?.value.members.length === 0) return;
  throw new BadRequest(`The group ${group} has members.`, "Stop them first.", "NON_EMPTY_GROUP");
}
