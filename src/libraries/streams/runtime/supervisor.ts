import { clientError, withGrant } from "../../client/errors/errors.ts";
import { permissionsOf } from "../manifest/program-permissions.ts";
import { PlanOutdated } from "../placement/plan-outdated.ts";
import type { Endpoint } from "../queries/endpoint.ts";
import { Queries } from "../queries/queries.ts";
import { StatusPublisher } from "../status/status-publisher.ts";
import { Instance, type InstanceParts } from "./instance.ts";
import { logStop } from "./log-stop.ts";
import { Readiness } from "./readiness.ts";
import { retry } from "./retries.ts";

export type OpenedParts = Omit<InstanceParts, "endpoint" | "onTurn" | "onStopped" | "readiness">;
type Reopen = (cause: PlanOutdated, signal: AbortSignal) => Promise<OpenedParts>;

/** Runs an instance, and replaces it if its plan lacks a repartition. Queries and watches continue meanwhile. */
export class Supervisor {
  readonly queries: Queries;
  readonly ended: Promise<void>;
  readonly #first: OpenedParts;
  readonly #endpoint: Endpoint | undefined;
  readonly #started = Promise.withResolvers<void>();
  readonly #closed = new AbortController();
  readonly #readiness: Readiness;
  #hasStopped = false;
  #current: { readonly instance: Instance; readonly publisher: StatusPublisher };

  constructor(parts: OpenedParts, endpoint: Endpoint | undefined, reopen: Reopen) {
    this.#first = parts;
    this.#endpoint = endpoint;
    this.#readiness = new Readiness(parts.settings);
    const dependents = parts.kafka.cluster.dependents.add(this);
    this.#current = this.#create(parts);
    this.queries = new Queries(this.#current.instance, endpoint);
    this.ended = this.#run(reopen).finally(() => dependents.delete(this));
    const cancelled = () =>
      clientError("CANCELLED", `the start of ${parts.plan.name} was cancelled`, {
        cause: parts.settings.signal?.reason,
      });
    this.ended.then(() => this.#started.reject(cancelled()), this.#started.reject);
  }

  get started(): Promise<void> {
    return this.#started.promise;
  }

  isReady(): boolean {
    if (this.#isClosing) return false;
    this.#current.instance.requestReadiness();
    return this.#readiness.state === "ready";
  }

  async ready(): Promise<void> {
    if (this.isReady()) return;
    await Promise.race([this.#readiness.reached, this.ended]);
    if (!this.#isClosing) return;
    await this.ended;
    throw clientError("CANCELLED", `this instance of ${this.#first.plan.name} is closed`);
  }

  get #isClosing(): boolean {
    const { signal } = this.#first.settings;
    return this.#hasStopped || this.#closed.signal.aborted || signal?.aborted === true;
  }

  status(): ReturnType<StatusPublisher["status"]> {
    return this.#current.publisher.status();
  }

  async close(): Promise<void> {
    this.#closed.abort();
    await Promise.allSettled([this.#current.instance.close(), this.ended]);
  }

  #create(parts: OpenedParts) {
    const instance: Instance = new Instance({
      ...parts,
      endpoint: this.#endpoint?.address,
      readiness: this.#readiness,
      onTurn: () => publisher.reportProgress(),
      onStopped: (cause) =>
        cause instanceof PlanOutdated ? publisher.close(undefined) : this.#finish(cause),
    });
    const publisher = new StatusPublisher(instance, parts.settings.commitMs);
    return { instance, publisher };
  }

  #finish(cause: unknown): Promise<unknown> {
    this.#hasStopped = true;
    return Promise.allSettled([this.queries.close(cause), this.#current.publisher.close(cause)]);
  }

  async #run(reopen: Reopen): Promise<void> {
    for (;;) {
      const { instance } = this.#current;
      // `ended` has the error of a failed start too.
      instance.start().then(this.#started.resolve, () => undefined);
      try {
        return await instance.ended;
      } catch (thrown) {
        if (!(thrown instanceof PlanOutdated)) throw thrown;
        if (!(await this.#replace(thrown, reopen))) return await this.queries.close();
      }
    }
  }

  /** Returns false if the program was closed before it had a new instance. */
  async #replace(cause: PlanOutdated, reopen: Reopen): Promise<boolean> {
    const { kafka, plan, settings } = this.#first;
    const { cluster } = kafka;
    const signal = AbortSignal.any([this.#closed.signal, settings.signal ?? this.#closed.signal]);
    cluster.logger.warn("an instance restarts to follow the partitioner of a source", {
      program: plan.name,
      reason: cause.message,
    });
    let parts: OpenedParts | undefined;
    try {
      const opened = await retry(
        { cluster, plan },
        "restarting",
        signal,
        async () => (parts = await reopen(cause, signal)),
      );
      signal.throwIfAborted();
      this.#current = this.#create({ ...opened, counted: this.#current.instance.counters() });
      this.queries.continueWith(this.#current.instance);
      return true;
    } catch (thrown) {
      await parts?.state.close();
      if (signal.aborted) return false;
      const error = withGrant(thrown, permissionsOf(plan));
      logStop(cluster.logger, plan.name, error);
      await this.#finish(error);
      throw error;
    }
  }
}
