export type Checker =
  | "nothing-lost"
  | "true-report"
  | "replication-factor"
  | "racks"
  | "even"
  | "throttle-kept"
  | "throttle-removed"
  | "announced"
  | "undone"
  | "true-health"
  | "no-change"
  | "one-failure"
  | "liveness";

/** A broken rule, which ends a sequence. */
export class Violation extends Error {
  constructor(checker: Checker, finding: string) {
    super(`${checker}: ${finding}`);
  }
}

export function check(checker: Checker, holds: boolean, finding: string): void {
  if (!holds) throw new Violation(checker, finding);
}
