import { kafkaError, type KafkaError, type KafkaErrorCode } from "../../errors/errors.ts";
import type { Settled } from "../outcome.ts";

/** Codes of a group with members, whose offsets cannot be changed. */
const hasMembers: ReadonlySet<KafkaErrorCode> = new Set<KafkaErrorCode>([
  "UNKNOWN_MEMBER_ID",
  "NON_EMPTY_GROUP",
]);

/** Other codes about the whole group. */
const ofGroup: ReadonlySet<KafkaErrorCode> = new Set<KafkaErrorCode>([
  "GROUP_AUTHORIZATION_FAILED",
  "INVALID_GROUP_ID",
]);

/**
 * The results for the parts of one group. Throws if the group refused the whole call, because nothing was changed then
 * and programs may not check outcomes. `alsoWhole` are further codes of this call that mean the same.
 */
export async function unlessRefused<S extends Settled<unknown>>(
  group: string,
  asked: Promise<readonly S[]>,
  ...alsoWhole: readonly KafkaErrorCode[]
): Promise<readonly S[]> {
  const outcomes = await asked;
  const error = outcomes[0]?.error;
  if (error === undefined) return outcomes;
  const { code } = error;
  const isWhole = hasMembers.has(code) || ofGroup.has(code) || alsoWhole.includes(code);
  if (!isWhole || outcomes.some((outcome) => outcome.error?.code !== code)) return outcomes;
  throw hasMembers.has(code) ? stillHasMembers(group, error) : error;
}

function stillHasMembers(group: string, cause: KafkaError): KafkaError {
  const { code, errorCode } = cause;
  return kafkaError(`group ${group} has members, so nothing was changed (${code})`, {
    code,
    errorCode,
    context: { group },
    needsRejoin: false,
    cause,
    remedy: "Stop the members of the group first: they would continue at their own positions.",
  });
}
