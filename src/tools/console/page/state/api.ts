import { signal } from "@preact/signals";
import { useEffect, useMemo, useRef } from "preact/hooks";
import type { Problem } from "../../shared/api.ts";
import { learnSession } from "./session.ts";
import { reconnects } from "./connection.ts";
import { messageOf, MoldauError } from "../../../../common/core/errors.ts";

/** The server refused a request. */
export class ApiError extends Error {
  override readonly name = "ApiError";
  readonly problem: Problem;
  readonly status: number;

  constructor(problem: Problem, status: number) {
    super(problem.message);
    this.problem = problem;
    this.status = status;
  }
}

/** Sends a request with `body` as JSON. Throws {@link ApiError}. */
export async function call<T>(
  method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE",
  path: string,
  body?: unknown,
  signal?: AbortSignal,
): Promise<T> {
  const response = await send(path, {
    method,
    ...(body === undefined
      ? {}
      : { headers: { "content-type": "application/json" }, body: JSON.stringify(body) }),
    ...(signal === undefined ? {} : { signal }),
  });
  if (!response.ok) throw await refusal(response);
  const text = await response.text();
  return (text === "" ? undefined : JSON.parse(text)) as T;
}

/** Like `fetch`, but throws {@link ApiError} if the server does not answer. */
export async function send(path: string, init: RequestInit): Promise<Response> {
  try {
    return await fetch(path, init);
  } catch (thrown) {
    if (thrown instanceof DOMException && thrown.name === "AbortError") throw thrown;
    throw new ApiError(
      {
        code: "UNREACHABLE",
        message: "The console's server does not answer.",
        remedy: "Check that the broker is running. The console stops with the broker.",
      },
      0,
    );
  }
}

/** Node and proxies refuse a long address before the console sees it. */
const TOO_LONG_STATUSES = [414, 431];
const TOO_LONG: Problem = {
  code: "INVALID_ARGUMENT",
  message: "The search is too long for the console.",
  remedy: "Search for a shorter part, or use the command line.",
};

/** The error for a response. Without a session the page asks for a login. */
export async function refusal(response: Response): Promise<ApiError> {
  const { status } = response;
  const problem = TOO_LONG_STATUSES.includes(status)
    ? TOO_LONG
    : ((await response.json()) as Problem);
  if (status === 401) void learnSession();
  return new ApiError(problem, status);
}

export function problemOf(thrown: unknown): Problem {
  if (thrown instanceof ApiError) return thrown.problem;
  if (!(thrown instanceof MoldauError)) return { code: "UNEXPECTED", message: messageOf(thrown) };
  const { code, message, remedy } = thrown;
  return { code, message, ...(remedy !== undefined && { remedy }) };
}

/** State of a request. */
export interface Loaded<T> {
  /** The path that `value` belongs to. */
  readonly path: string | undefined;
  readonly value: T | undefined;
  readonly problem: Problem | undefined;
  readonly isLoading: boolean;
}

/**
 * Fetches a path, and fetches again when the path changes, the console reconnects or `reload` is called. The old value
 * stays until the new one has arrived.
 */
export function useGet<T>(path: string | undefined): Loaded<T> & { readonly reload: () => void } {
  const held = useMemo(() => {
    const state = signal<Loaded<T>>({
      path,
      value: undefined,
      problem: undefined,
      isLoading: true,
    });
    return { state, load: signal(0) };
  }, []);
  const attempt = held.load.value + reconnects.value;
  useEffect(() => {
    if (path === undefined) return undefined;
    const abort = new AbortController();
    held.state.value = { ...held.state.peek(), isLoading: true };
    call<T>("GET", path, undefined, abort.signal).then(
      (value) => {
        held.state.value = { path, value, problem: undefined, isLoading: false };
      },
      (thrown: unknown) => {
        if (abort.signal.aborted) return;
        // Keep the old value if the broker does not answer, but not if the topic or group was deleted.
        const before = held.state.peek();
        const isDeleted = thrown instanceof ApiError && thrown.status === 404;
        const value = before.path === path && !isDeleted ? before.value : undefined;
        held.state.value = { path, value, problem: problemOf(thrown), isLoading: false };
      },
    );
    return () => abort.abort();
  }, [path, attempt]);
  return { ...held.state.value, reload: () => held.load.value++ };
}

/** Calls `reload` when `value` changes. A request that is under way is repeated too: its answer may be older. */
export function useReloadOnChange(reload: () => void, value: unknown): void {
  const known = useRef(value);
  useEffect(() => {
    if (known.current !== value) reload();
    known.current = value;
  }, [value]);
}

/** Calls `reload` regularly while the page is visible. */
export function useReload(reload: () => void, everyMs: number): void {
  const latest = useRef(reload);
  latest.current = reload;
  useEffect(() => {
    const timer = setInterval(() => {
      if (!document.hidden) latest.current();
    }, everyMs);
    return () => clearInterval(timer);
  }, [everyMs]);
}

/** Fetches a path regularly. A slow answer is waited for, because a new request would cancel it. */
export function useFresh<T>(
  path: string,
  everyMs: number,
): Loaded<T> & { readonly reload: () => void } {
  const loaded = useGet<T>(path);
  useReload(() => (loaded.isLoading ? undefined : loaded.reload()), everyMs);
  return loaded;
}

/** A path of the API with escaped segments. */
export function apiPath(
  words: readonly (string | number)[],
  query: Query = {},
  pairs: Pairs = [],
): string {
  const path = words.map((word) => encodeURIComponent(String(word))).join("/");
  const text = queryText(query, pairs);
  return `api/${path}${text === "" ? "" : `?${text}`}`;
}

export type Query = Readonly<Record<string, string | number | undefined>>;
/** Parameters whose names may repeat. */
export type Pairs = readonly (readonly [string, string])[];

/** Query parameters as text, without the empty ones. */
export function queryText(query: Query, pairs: Pairs = []): string {
  const search = new URLSearchParams(pairs.map((pair) => [...pair]));
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined && value !== "") search.set(name, String(value));
  }
  return search.toString();
}
