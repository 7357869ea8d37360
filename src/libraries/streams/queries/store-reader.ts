import type { CallOptions } from "../../client/cluster/cluster.ts";
import { Deadline } from "../../client/cluster/deadline.ts";
import { isRetriableError, TimeoutError } from "../../client/errors/errors.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { NetworkError, TlsError } from "../../../common/platform/network.ts";
import { nextTurn } from "../../../common/platform/next-turn.ts";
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
import { SharedWaits } from "./shared-waits.ts";
import type { StoreDirectory } from "./store-directory.ts";

/** Each waiting read holds a few kilobytes, and usually a request of the program's own clients. */
export const WAITING_READS_MAX = 10_000;

interface Read<T> {
  readonly request: PageRequest;
  /** Reads with the same id become possible at the same moment. */
  readonly waitId: string;
  readonly waitingMax: number;
  /** Returns null if this instance cannot answer. */
  local(): T | null;
  remote(): Promise<T>;
}

/** Reads pages of stores from the instance that has them, and waits while none does. */
export class StoreReader {
  readonly stores: StoreDirectory;
  readonly #endpoint: Endpoint | undefined;
  readonly #waits: SharedWaits;
  #globalReads = 0;
  #stopped: QueryError | undefined;

  constructor(stores: StoreDirectory, endpoint: Endpoint | undefined) {
    this.stores = stores;
    this.#endpoint = endpoint;
    this.#waits = new SharedWaits(stores.cluster.platform.clock);
    endpoint?.serve((frame) => encodeQueryFrame(this.#localPage(decodePageRequest(frame))));
  }

  /** Makes all further reads fail with this error. */
  stop(error: QueryError): void {
    this.#stopped ??= error;
    this.#waits.endAll();
  }

  page(request: PageRequest, call: CallOptions): Promise<Page> {
    return this.#read(call, {
      request,
      waitId: `${request.partition} ${request.store}`,
      waitingMax: WAITING_READS_MAX,
      local: () => this.#localPage(request),
      remote: () => this.#remotePage(request),
    });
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
    // Each watch waits for offsets of its own, and a flood of other queries must not end it.
    return this.#read(call, {
      request: { store, partition: 0 },
      waitId: `watch ${this.#globalReads++}`,
      waitingMax: Infinity,
      local: () => {
        const local = this.stores.local(store, 0);
        return (local && read(local)) ?? null;
      },
      remote: () => Promise.reject(new QueryError("STATE_UNAVAILABLE", "it is still being loaded")),
    });
  }

  async #read<T>(call: CallOptions, read: Read<T>): Promise<T> {
    const { request, waitId, waitingMax } = read;
    const { timeoutMs = this.stores.cluster.requestTimeoutMs, signal } = call;
    const deadline = new Deadline(this.stores.cluster.platform.clock, timeoutMs, signal);
    let reason: unknown;
    for (;;) {
      if (this.#stopped !== undefined) throw this.#stopped;
      if (signal?.aborted === true) deadline.check();
      try {
        const result = read.local();
        if (result !== null) return result;
        const known = this.#waits.reasonOf(waitId);
        if (known === undefined) return await deadline.within(read.remote());
        reason = known;
      } catch (thrown) {
        if (!isTransient(thrown)) throw thrown;
        reason = thrown instanceof TimeoutError ? (reason ?? thrown) : thrown;
      }
      if (deadline.remainingMs() === 0)
        throw unavailable(request, `could not be read within ${timeoutMs} ms`, reason);
      if (this.#waits.waiting >= waitingMax)
        throw unavailable(
          request,
          `cannot be read, and ${waitingMax} queries already wait`,
          reason,
        );
      const probe = {
        target: () => this.stores.otherOwner(request.store, request.partition)?.endpoint,
        run: () => this.#probe(read),
      };
      reason = await this.#waits.join(waitId, probe, reason, deadline);
    }
  }

  /** A permanent error ends the wait too. Each query then gets it from an attempt of its own. */
  async #probe(read: Read<unknown>): Promise<void> {
    try {
      if (this.#stopped === undefined && read.local() === null) await read.remote();
    } catch (thrown) {
      if (isTransient(thrown)) throw thrown;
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

function unavailable(request: PageRequest, outcome: string, reason: unknown): QueryError {
  const message = `${describePartition(request)} ${outcome}: ${messageOf(reason)}`;
  return new QueryError("STATE_UNAVAILABLE", message, reason);
}

function describePartition({ store, partition }: PageRequest): string {
  return `partition ${partition} of the table "${store}"`;
}
