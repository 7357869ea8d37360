import { rerunGroupOf } from "../failures/rerun-group.ts";
import { named, prefixed, type Permission } from "../errors/permissions.ts";

/** A worker or a share consumer. */
export interface Member {
  readonly group: string;
  readonly isShared: boolean;
  readonly sources: readonly string[];
  readonly deadLetter: string | undefined;
  /** The topics that it only writes: those of `send` and of `onDecodeError`. */
  readonly targets?: readonly string[];
  readonly isTransactional?: boolean;
}

export function memberPermissions(member: Member): Permission[] {
  const { group, isShared, sources, deadLetter, targets = [], isTransactional } = member;
  const letters = deadLetter === undefined ? [] : [deadLetter];
  const reruns = isShared ? letters.map(() => rerunGroupOf(group)) : [];
  return [
    ["read,describe-configs", named("topic", ...sources)],
    // The members of a share group set its start and its isolation level.
    [isShared ? "read,alter-configs" : "read", named("group", group, ...reruns)],
    ["read,write,create,describe-configs", named("topic", ...letters)],
    ["write,describe-configs", named("topic", ...targets.filter((name) => name !== deadLetter))],
    ["write", isTransactional === true ? prefixed("txn", `${group}:`) : []],
  ];
}
