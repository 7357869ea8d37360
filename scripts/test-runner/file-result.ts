/** What the runner asks of a test process. */
export interface FileOrder {
  /** An absolute path. */
  readonly file: string;
  /** Only tests with one of these names run. */
  readonly names?: readonly string[] | undefined;
  /** The seed of property tests. */
  readonly seed: number;
  /** Whether the first failure ends the file. */
  readonly endsAtFailure?: boolean | undefined;
  /** In `npm run task -- mutate`: the mutant to switch on, and the CPU time after which the process is killed. */
  readonly mutant?: { readonly id: string; readonly cpuMsMax: number } | undefined;
}

export interface Failure {
  readonly name: string;
  readonly line?: number | undefined;
  readonly reason: string;
}

/** What a test process answers. */
export interface FileResult {
  readonly passed: number;
  readonly skipped: readonly string[];
  readonly failures: readonly Failure[];
  /** On Linux, this includes the programs that the tests started and waited for. */
  readonly cpuMs: number;
  readonly wallMs: number;
  /** The tests and suites that have passed, without those within them. */
  readonly outerNames?: readonly string[] | undefined;
  /** The mutants whose code ran, in `npm run task -- mutate`. */
  readonly reached?: readonly string[] | undefined;
}

/** The result of a file that failed as a whole. */
export function failedFile(name: string, reason: string, wallMs: number): FileResult {
  return { passed: 0, skipped: [], failures: [{ name, reason }], cpuMs: 0, wallMs };
}
