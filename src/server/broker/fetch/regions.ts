import type { Logger } from "../../../common/logging/logger.ts";
import type { Clock, Timer } from "../../../common/platform/clock.ts";
import type { ClientLink, RequestContext } from "../request/request-context.ts";

/** A response with regions keeps its files open, also deleted ones. If its client reads nothing for this time, the connection is closed. */
export const REGIONS_UNSENT_MS_MAX = 5 * 60_000;

type Client = Pick<RequestContext, "connection" | "listenerName" | "clientAddress">;

interface UnsentResponse {
  readonly client: Client;
  readonly sinceMs: number;
}

/** Decides whether fetches get regions of files instead of copies, and limits how long responses hold them. */
export class FetchRegions {
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** The listeners for which the log has named each path. A listener with TLS uses both if only some connections are on threads. */
  readonly #reportedRegions = new Set<string>();
  readonly #reportedCopies = new Set<string>();
  readonly #unsent = new Set<UnsentResponse>();
  #timer: Timer | undefined;
  #sentBytes = 0;
  #isClosed = false;

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Bytes of records that responses have had for `sendfile` since the start. */
  get sentBytes(): number {
    return this.#sentBytes;
  }

  /** Call it only for a large read, because the first call loads native code. */
  areAccepted({ connection, listenerName }: Client): boolean {
    const areAccepted = connection.sendsRegions === true;
    const reported = areAccepted ? this.#reportedRegions : this.#reportedCopies;
    if (reported.has(listenerName)) return areAccepted;
    reported.add(listenerName);
    this.#logger.info(`large fetches on the listener ${listenerName} ${describePath(connection)}`);
    return areAccepted;
  }

  /** A response has regions of this size. Call the result when it is sent or dropped. */
  hold(client: Client, bytes: number): () => void {
    const response = { client, sinceMs: this.#clock.monotonicMs() };
    const { encryptsRegions, copiesRegions } = client.connection;
    if (encryptsRegions !== true && copiesRegions !== true) this.#sentBytes += bytes;
    this.#unsent.add(response);
    if (!this.#isClosed) this.#timer ??= this.#checkAfter(REGIONS_UNSENT_MS_MAX);
    return () => void this.#unsent.delete(response);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #checkAfter(delayMs: number): Timer {
    return this.#clock.setTimer(delayMs, () => {
      const nowMs = this.#clock.monotonicMs();
      let nextMs = Infinity;
      for (const response of this.#unsent) {
        const { client, sinceMs } = response;
        const readAtMs = Math.max(sinceMs, client.connection.unsentSinceMs ?? sinceMs);
        if (readAtMs + REGIONS_UNSENT_MS_MAX > nowMs) {
          nextMs = Math.min(nextMs, readAtMs + REGIONS_UNSENT_MS_MAX);
          continue;
        }
        this.#unsent.delete(response);
        this.#closeConnection(client);
      }
      this.#timer = nextMs === Infinity ? undefined : this.#checkAfter(nextMs - nowMs);
    });
  }

  #closeConnection({ connection, clientAddress }: Client): void {
    if (connection.isClosed !== true) {
      this.#logger.warn(
        `closing a connection of ${clientAddress}: it has read nothing of a fetch response for ` +
          `${REGIONS_UNSENT_MS_MAX / 1000} s, which keeps segment files open`,
      );
    }
    connection.destroy?.();
  }
}

function describePath({ sendsRegions, encryptsRegions, whyNoRegions }: ClientLink): string {
  if (sendsRegions !== true) {
    return `copy their records: ${whyNoRegions ?? "sendfile works only on listeners without TLS"}`;
  }
  return encryptsRegions === true ? "are read and encrypted by network threads" : "use sendfile";
}
