import type { Clock, Timer } from "../../platform/clock.ts";
import type { HttpExchange } from "../../platform/http-server.ts";
import type { UserConsole } from "../sessions/session.ts";

/** A cluster without requests for so long is disconnected, and its history deleted. */
export const UNUSED_MAX_MS = 10 * 60_000;
/** After a failed attempt, requests get its error for so long. Otherwise each would keep a connection of the browser busy. */
const RETRY_MS = 2000;

export interface OnDemandOptions {
  readonly clock: Clock;
  /** Connects to the cluster. */
  readonly open: () => Promise<UserConsole>;
}

/** The console of a cluster that is connected with the first request, and disconnected when it is not used any more. */
export class OnDemandConsole {
  readonly #options: OnDemandOptions;
  #opened: Promise<UserConsole> | undefined;
  #requests = 0;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(options: OnDemandOptions) {
    this.#options = options;
  }

  /** Answers a request. Rejects with the error of the connection if the cluster is away. */
  async fetch(request: Request, exchange: HttpExchange): Promise<Response> {
    this.#requests++;
    this.#timer?.cancel();
    // Event streams and downloads last longer than this call.
    exchange.onEnd(() => this.#onEnd());
    const { routes } = await this.#connected();
    return routes.fetch(request, exchange);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#disconnect();
  }

  #connected(): Promise<UserConsole> {
    if (this.#opened !== undefined) return this.#opened;
    const opened = this.#options.open();
    this.#opened = opened;
    opened.catch(() => {
      this.#options.clock.setTimer(RETRY_MS, () => {
        if (this.#opened === opened) this.#opened = undefined;
      });
    });
    return opened;
  }

  #onEnd(): void {
    this.#requests--;
    if (this.#requests > 0 || this.#isClosed) return;
    this.#timer?.cancel();
    this.#timer = this.#options.clock.setTimer(UNUSED_MAX_MS, () => {
      this.#disconnect().catch(() => undefined);
    });
  }

  async #disconnect(): Promise<void> {
    const opened = this.#opened;
    this.#opened = undefined;
    const console = await opened?.catch(() => undefined);
    await console?.state.close();
  }
}
