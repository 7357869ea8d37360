/** A key. An integer beyond 2^53 is a `bigint`. */
export type LiveRowKey = string | number | bigint;

/** One view on a page. After a change, this object and `rows` are new, so frameworks can compare them by identity. */
export interface LiveRows<V = unknown> {
  /** The newest value of each key. An integer beyond 2^53 is a `bigint`, and a decimal that a `number` would round is a string. */
  readonly rows: ReadonlyMap<LiveRowKey, V>;
  /** Whether the rows may be out of date. */
  readonly stale: boolean;
}

/** The views of a page, by the names that the route has given them. A view is missing while it has no rows that the route has confirmed. */
export type LiveViews<Values = Record<string, unknown>> = {
  readonly [Name in keyof Values]?: LiveRows<Values[Name]>;
};

/** The options of {@link watchLive}. */
export interface WatchLiveOptions {
  /** Stops the watch, as `stop` does. */
  readonly signal?: AbortSignal | undefined;
  /** The headers of each request. A function is called for each one, so it can return a fresh token. */
  readonly headers?:
    | Readonly<Record<string, string>>
    | Headers
    | (() =>
        | Readonly<Record<string, string>>
        | Headers
        | Promise<Readonly<Record<string, string>> | Headers>)
    | undefined;
  /** As for `fetch`. With `include`, a server of another origin gets its cookies. Default `same-origin`. */
  readonly credentials?: "omit" | "same-origin" | "include" | undefined;
}

/** Why a watch has ended. */
export type LiveEnd =
  /** The page has called `stop`, or aborted the signal. */
  | { readonly reason: "stopped"; readonly status?: undefined }
  /** The server has answered with status 400, 401 or 403, with a redirect, whose status is given as 302, or from the start with no stream. Status 404 is retried for a minute. */
  | { readonly reason: "refused"; readonly status: number };

/** Resolves when the watch has ended, and never rejects. */
export interface LiveWatch extends Promise<LiveEnd> {
  /** Closes the stream. The page's function is not called again. */
  readonly stop: () => void;
}
