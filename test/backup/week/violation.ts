export type Checker =
  | "same-records"
  | "whole-transactions"
  | "same-progress"
  | "right-database"
  | "same-totals"
  | "same-schemas"
  | "same-readers"
  | "honest-plan"
  | "no-cleanup"
  | "working-advice"
  | "honest-health"
  | "safe-copy"
  | "stays-erased"
  | "liveness";

/** A broken rule, which ends the week. */
export class Violation extends Error {
  readonly checker: Checker;

  constructor(checker: Checker, message: string) {
    super(message);
    this.checker = checker;
  }
}

/** Throws if a checker has a finding. */
export function report(checker: Checker, finding: string | undefined): void {
  if (finding !== undefined) throw new Violation(checker, finding);
}
