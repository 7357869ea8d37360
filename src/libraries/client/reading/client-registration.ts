import type { Cluster } from "../cluster/cluster.ts";
import type { ConsumerMetrics } from "../diagnostics/client-metrics.ts";
import type { Closable, KeptConsumers } from "./idle-consumer.ts";

interface RegisteredCore {
  readonly cluster: Cluster;
  readonly metrics: ConsumerMetrics;
  readonly options: { readonly signal?: AbortSignal | undefined };
  reactivate(): void;
}

/**
 * The references to a consumer from outside: the program's signal that closes it, the client's metrics, and the client's
 * list of open consumers. An idle consumer drops them, so that it can be garbage collected.
 */
export class ClientRegistration {
  readonly #core: RegisteredCore;
  readonly #consumer: Closable | undefined;
  readonly #kept: KeptConsumers | undefined;
  readonly #onAbort: () => void;
  #isSuspended = false;

  /** `onAbort` is called when the signal is aborted, from {@link listen} on. */
  constructor(
    core: RegisteredCore,
    consumer: Closable | undefined,
    kept: KeptConsumers | undefined,
    onAbort: () => void,
  ) {
    this.#core = core;
    this.#consumer = consumer;
    this.#kept = kept;
    this.#onAbort = onAbort;
  }

  listen(): void {
    const { signal } = this.#core.options;
    signal?.addEventListener("abort", this.#onAbort);
    if (signal?.aborted === true) this.#onAbort();
  }

  ignoreSignal(): void {
    this.#core.options.signal?.removeEventListener("abort", this.#onAbort);
  }

  /** The consumer is idle. */
  suspend(): void {
    this.#isSuspended = true;
    this.ignoreSignal();
    this.#core.cluster.metrics.remove(this.#core.metrics);
    if (this.#consumer !== undefined) this.#kept?.delete(this.#consumer);
  }

  /** The consumer is used again. Does nothing if it was not suspended. */
  resume(): void {
    if (!this.#isSuspended) return;
    this.#isSuspended = false;
    if (this.#consumer !== undefined) this.#kept?.add(this.#consumer);
    this.#core.cluster.metrics.restore(this.#core.metrics);
    this.#core.reactivate();
    this.listen();
  }
}
