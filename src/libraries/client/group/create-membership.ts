import type { Cluster } from "../cluster/cluster.ts";
import { clientError } from "../errors/errors.ts";
import { assignors as knownAssignors } from "./assignors/assignors.ts";
import { AutoMember } from "./auto-member.ts";
import { ClassicMember } from "./classic/classic-member.ts";
import { EpochMember } from "./epoch/epoch-member.ts";
import type { Membership, MembershipListener, MembershipOptions } from "./membership.ts";

/**
 * Creates a member, which does nothing before `join` is called. Rejects with `INVALID_ARGUMENT` for invalid options.
 */
export function createMembership(
  cluster: Cluster,
  options: MembershipOptions,
  listener: MembershipListener,
): Promise<Membership> {
  const wrong = faultOf(options);
  if (wrong !== undefined) {
    const message = `group ${options.group}: ${wrong}`;
    return Promise.reject(clientError("INVALID_ARGUMENT", message));
  }
  switch (options.protocol) {
    case "auto":
      return Promise.resolve(new AutoMember(cluster, options, listener));
    case "classic":
      return Promise.resolve(new ClassicMember(cluster, options, listener));
    case "consumer":
      return Promise.resolve(new EpochMember(cluster, options, listener));
  }
}

/** Why the options are invalid, as the second half of a sentence. */
function faultOf(options: MembershipOptions): string | undefined {
  const { group, instanceId, assignors, sessionTimeoutMs, heartbeatIntervalMs } = options;
  if (group === "") return "a group needs a name";
  if (instanceId === "") return "an instance id must not be empty";
  const unknown = assignors.find((name) => !Object.hasOwn(knownAssignors, name));
  if (unknown !== undefined) {
    return `there is no assignor ${String(unknown)}, but ${Object.keys(knownAssignors).join(", ")}`;
  }
  if (assignors.length === 0) return "at least one assignor is needed";
  const offered = [...assignors, ...(options.otherAssignors ?? [])];
  if (new Set(offered).size < offered.length) return "an assignor is listed twice";
  if (heartbeatIntervalMs >= sessionTimeoutMs) {
    return "heartbeatIntervalMs must be less than sessionTimeoutMs";
  }
  return undefined;
}
