/** A part of the response to a change, and to its dry run. */
export interface Warned {
  /** Says what the change deletes or whom it locks out. It is missing if there is no such risk. */
  readonly warnings?: readonly string[];
  /** The warnings about damage beyond the named thing, which need a confirmation. */
  readonly losses?: readonly string[];
  /** In a dry run. The same request with `?plan=ID` confirms this plan. */
  readonly planId?: string;
}

export function warned(warnings: readonly string[]): Warned {
  return warnings.length === 0 ? {} : { warnings };
}
