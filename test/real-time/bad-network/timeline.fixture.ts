import type { InstanceName } from "./network.fixture.ts";
import type { Part, Report } from "./shop.fixture.ts";

/** An input of a part. Its result is missing until it is visible. */
export interface Job {
  readonly id: string;
  readonly partition: number;
  readonly beganMs: number;
  readonly result?: Result | undefined;
}

interface Result {
  readonly atMs: number;
  /** The instance that has processed the input. It is unknown for the relay. */
  readonly instance: InstanceName | undefined;
}

/** Everything that the observer has seen, with the machine's time. */
export class Timeline {
  readonly reports: Report[] = [];
  /** The commits of orders. */
  readonly orders: { readonly instance: InstanceName; readonly atMs: number }[] = [];
  /** How many statements of an instance's outbox the database was running. A driver's timeout does not end them. */
  readonly statements: {
    readonly instance: InstanceName;
    readonly count: number;
    readonly atMs: number;
  }[] = [];
  readonly #inputs = new Map<string, Job & { readonly part: Part }>();
  /** A result can be seen before its input, because each topic has a reader of its own. */
  readonly #results = new Map<string, Result>();

  begin(part: Part, id: string, partition: number): void {
    const key = `${part} ${id}`;
    if (!this.#inputs.has(key)) this.#inputs.set(key, { part, id, partition, beganMs: Date.now() });
  }

  finish(part: Part, id: string, instance?: InstanceName): void {
    const key = `${part} ${id}`;
    if (!this.#results.has(key)) this.#results.set(key, { atMs: Date.now(), instance });
  }

  /** The jobs of a part, oldest first. */
  jobsOf(part: Part, partition?: number): Job[] {
    return [...this.#inputs]
      .filter(([, job]) => job.part === part && (partition ?? job.partition) === job.partition)
      .map(([key, job]) => ({ ...job, result: this.#results.get(key) }));
  }

  reportsOf<Kind extends Report["kind"]>(kind: Kind): (Report & { readonly kind: Kind })[] {
    return this.reports.filter((report): report is Report & { kind: Kind } => report.kind === kind);
  }

  /** The instance that had last finished a record of a partition at that time. */
  ownerOf(part: Part, partition: number, atMs: number): InstanceName | undefined {
    const jobs = this.jobsOf(part, partition);
    return jobs.findLast(({ result }) => result !== undefined && result.atMs <= atMs)?.result
      ?.instance;
  }
}
