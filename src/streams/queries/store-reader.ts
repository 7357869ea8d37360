import type { CallOptions } from "../../client/cluster/cluster.ts";
import { Deadline } from "../../client/cluster/deadline.ts";
import { isRetriableError, TimeoutError } from "../../client/errors.ts";
import { messageOf } from "../../core/errors.ts";
import { NetworkError, TlsError } from "../../platform/network.ts";
import { nextTurn } from "../../platform/next-turn.ts";
import type { CommittedStore } from "../state/state.ts";
import type { Endpoint } from "./endpoint.ts";
import {
  encodeQueryFrame,
  decodePage,
  readPage,
  decodePageRequest,
  type Page,
  type PageRequest,
} from "./page.ts";
import { QueryError } from "./query-error.ts";
import type { StoreDirectory } from "./store-directory.ts";

const FIRST_PAUSE_MS = 10;
const PAUSE_MS_MAX = 250;

/** Reads pages of stores from the instance that has them, and waits while none does. */
export class StoreReader {
  readonly stores: StoreDirectory;
  readonly #endpoint: Endpoint | undefined;
  #stopped: QueryError | undefined;

  constructor(stores: StoreDirectory, endpoint: Endpoint | undefined) {
    this.stores = stores;
    this.#endpoint = endpoint;
    endpoint?.serve((frame) => encodeQueryFrame(this.#localPage(decodePageRequest(frame))));
  }

  /** Makes all further reads fail with this error. */
  stop(error: QueryError): void {
    this.#stopped ??= error;
  }

  page(request: PageRequest, call: CallOptions): Promise<Page> {
    return this.#retry(
      request,
      call,
      (deadline) => this.#localPage(request) ?? deadline.within(this.#remotePage(request)),
    );
  }

  async *pages(request: PageRequest, call: CallOptions): AsyncGenerator<Page> {
    for (let { from } = request; ;) {
      const page = await this.page({ ...request, from }, call);
      yield page;
      if (page.next === undefined) return;
      from = page.next;
      await nextTurn(this.stores.cluster.platform.clock);
    }
  }

  /** Calls `read` with the store of a global table until it returns a value. */
  global<T>(
    store: string,
    call: CallOptions,
    read: (local: CommittedStore) => T | undefined,
  ): Promise<T> {
    return this.#retry({ store, partition: 0 }, call, () => {
      const local = this.stores.local(store, 0);
      const result = local && read(local);
      if (result === undefined)
        throw new QueryError("STATE_UNAVAILABLE", "it is still being loaded");
      return result;
    });
  }

  async #retry<T>(
    request: PageRequest,
    call: CallOptions,
    attempt: (deadline: Deadline) => T | Promise<T>,
  ): Promise<T> {
    const { timeoutMs = this.stores.cluster.requestTimeoutMs, signal } = call;
    const deadline = new Deadline(this.stores.cluster.platform.clock, timeoutMs, signal);
    let reason: unknown;
    for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
      if (this.#stopped !== undefined) throw this.#stopped;
      if (signal?.aborted === true) deadline.check();
      try {
        return await attempt(deadline);
      } catch (thrown) {
        if (!isTransient(thrown)) throw thrown;
        reason = thrown instanceof TimeoutError ? (reason ?? thrown) : thrown;
      }
      if (deadline.remainingMs() === 0) {
        const message = `${describePartition(request)} could not be read within ${timeoutMs} ms: ${messageOf(reason)}`;
        throw new QueryError("STATE_UNAVAILABLE", message, reason);
      }
      await deadline.wait(pauseMs);
    }
  }

  #localPage(request: PageRequest): Page | null {
    const store = this.stores.local(request.store, request.partition);
    return store === undefined ? null : readPage(store, request);
  }

  async #remotePage(request: PageRequest): Promise<Page> {
    const owner = this.stores.otherOwner(request.store, request.partition);
    if (owner === undefined)
      throw new QueryError("STATE_UNAVAILABLE", "its task is being assigned or restored");
    if (owner.endpoint === undefined || this.#endpoint === undefined) {
      const which = this.#endpoint === undefined ? "this" : "that";
      throw new QueryError(
        "NO_ENDPOINT",
        `another instance has ${describePartition(request)}, and ${which} instance has no endpoint`,
      );
    }
    const page = decodePage(await this.#endpoint.ask(owner.endpoint, encodeQueryFrame(request)));
    if (page === null)
      throw new QueryError("STATE_UNAVAILABLE", `its task is not running at ${owner.endpoint}`);
    return page;
  }
}

/**
 * The DNS name of a killed instance may be gone, so every network error is transient, except a refused
 * certificate.
 */
function isTransient(thrown: unknown): boolean {
  return (
    isRetriableError(thrown) ||
    thrown instanceof TimeoutError ||
    (thrown instanceof NetworkError && !(thrown instanceof TlsError))
  );
}

function describePartition({ store, partition }: PageRequest): string {
  return `partition ${partition} of the table "${store}"`;
}
