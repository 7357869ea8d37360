const REPEATED_LINES_MAX = 12;

/** Counts tests and prints one line for each. */
export class Report {
  #passed = 0;
  #failed = 0;
  /** The name of each failed test, and the beginning of its reason. */
  readonly failures: string[] = [];

  pass(part: string, test: string, ms: number, count = 1): void {
    this.#passed += count;
    console.log(`ok ${part}: ${test} (${Math.round(ms)} ms)`);
  }

  fail(part: string, test: string, reason: string): void {
    this.#failed += 1;
    const lines = reason
      .trimEnd()
      .split("\n")
      .map((line) => `    ${line}`);
    this.failures.push([`${part}: ${test}`, ...lines.slice(0, REPEATED_LINES_MAX)].join("\n"));
    console.log([`not ok ${part}: ${test}`, ...lines].join("\n"));
  }

  /** Runs one test; what it throws is its failure. Returns whether it passed. */
  async test(part: string, name: string, body: () => Promise<void>): Promise<boolean> {
    const started = performance.now();
    try {
      await body();
      this.pass(part, name, performance.now() - started);
      return true;
    } catch (error) {
      this.fail(
        part,
        name,
        error instanceof Error ? (error.stack ?? error.message) : String(error),
      );
      return false;
    }
  }

  get failed(): number {
    return this.#failed;
  }

  /** The last line of the suite. */
  summary(): string {
    return `${this.#passed} passed, ${this.#failed} failed`;
  }
}
