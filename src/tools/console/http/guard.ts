import type { Context, MiddlewareHandler } from "hono";
import type { Problem } from "../shared/api.ts";
import { exchangeOf } from "./exchange.ts";
import { isForwarded } from "./forwarding.ts";

/** The page loads from and connects to the console only, and other sites cannot show it in a frame. */
const PAGE_POLICY =
  "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; " +
  "connect-src 'self'; font-src 'self'; worker-src 'self'; manifest-src 'self'; " +
  "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
/** The worker that runs the user's filter has no access to the page or the network. */
const FILTER_POLICY = "default-src 'none'; script-src 'unsafe-eval'; sandbox allow-scripts";
const FILTER_PATH = "/filter-worker.js";

const NAME_PUBLIC_URL =
  "name its public address with --console-url (moldau start) or --public-url (moldau console).";

const SESSION_PATH = /^\/api\/session(?:\/provider)?$/;
const changing: ReadonlySet<string> = new Set(["POST", "PUT", "PATCH", "DELETE"]);

/** Whether the method of a request is one that may change something. */
export function mayChange({ req }: Context): boolean {
  return !["GET", "HEAD", "OPTIONS"].includes(req.method);
}

/** An error response. */
export function problem(
  context: Context,
  status: 400 | 401 | 403 | 404 | 409 | 413 | 415 | 429 | 500 | 503,
  body: Problem,
): Response {
  return context.json(body, status);
}

/** Adds the security headers. */
export const withPolicy: MiddlewareHandler = async (context, next) => {
  await next();
  const { headers } = context.res;
  const isFilter = context.req.path === FILTER_PATH;
  headers.set("content-security-policy", isFilter ? FILTER_POLICY : PAGE_POLICY);
  headers.set("x-content-type-options", "nosniff");
  headers.set("referrer-policy", "no-referrer");
  headers.set("cross-origin-opener-policy", "same-origin");
  headers.set("cross-origin-resource-policy", "same-origin");
};

/**
 * Refuses requests from other sites. The `Host` header must be a known name, which prevents DNS rebinding. Changes must
 * come from the console's own origin, as JSON, which a form on another site cannot send.
 */
export function sameSite(hostNames: readonly string[], publicUrl?: string): MiddlewareHandler {
  const published = publicUrl === undefined ? undefined : new URL(publicUrl);
  const isKnownHost = hostCheck(published ? [...hostNames, published.hostname] : hostNames);
  return async (context, next) => {
    const { method } = context.req;
    const host = context.req.header("host") ?? "";
    if (!isKnownHost(hostnameOf(host))) {
      return problem(context, 403, {
        code: "WRONG_HOST",
        message: `The console does not accept the host name "${host}".`,
        remedy: `Use the address that the console printed at its start, or ${NAME_PUBLIC_URL}`,
      });
    }
    const site = context.req.header("sec-fetch-site");
    // For a browser, another port of the same host is the same site. The console refuses it too.
    const isOtherOrigin = site === "cross-site" || site === "same-site";
    if (isOtherOrigin && !isNavigation(context)) return refuseOrigin(context);
    if (!changing.has(method)) return next();
    const origin = context.req.header("origin");
    const ownOrigins = [`http://${host}`, `https://${host}`, published?.origin];
    if (origin !== undefined && !ownOrigins.includes(origin)) return refuseOrigin(context);
    const type = context.req.header("content-type") ?? "";
    if (method !== "DELETE" && !/^application\/json(?:;|$)/.test(type)) {
      const message = "Requests that change something need the content type application/json.";
      return problem(context, 415, { code: "BAD_REQUEST", message });
    }
    return next();
  };
}

/** Without logins, a proxy would pass the console's own permissions on to all its visitors. */
export const refuseProxies: MiddlewareHandler = async (context, next) => {
  const { path, raw } = context.req;
  if (path === "/health" || !isForwarded(raw, exchangeOf(context))) return next();
  return problem(context, 403, {
    code: "FORWARDED",
    message: "The console has no logins, so it refuses requests that come through a proxy.",
    remedy:
      `To require logins, ${NAME_PUBLIC_URL} If the proxy authenticates its visitors, ` +
      "pass --console-login off (moldau start) or --login off (moldau console).",
  });
};

/** Refuses every change of a console that only reads; users still log in and out. */
export const refuseChanges: MiddlewareHandler = async (context, next) => {
  if (!mayChange(context) || SESSION_PATH.test(context.req.path)) return next();
  return problem(context, 403, {
    code: "READ_ONLY",
    message: "This console is read-only.",
    remedy: "It was started with --read-only.",
  });
};

/** Whether the user follows a link to the console. The linking site cannot read the page that opens. */
function isNavigation({ req }: Context): boolean {
  return (
    req.method === "GET" &&
    req.path === "/" &&
    req.header("sec-fetch-mode") === "navigate" &&
    req.header("sec-fetch-dest") === "document"
  );
}

function refuseOrigin(context: Context): Response {
  return problem(context, 403, {
    code: "CROSS_SITE",
    message: "Pages of other sites cannot use the console.",
    remedy: `Open the console itself. If it is behind a proxy, ${NAME_PUBLIC_URL}`,
  });
}

/** `localhost` of `localhost:8080`, `::1` of `[::1]:8080`. */
function hostnameOf(host: string): string {
  const match = /^(?:\[([^\]]+)\]|([^:]*))(?::\d+)?$/.exec(host);
  return (match?.[1] ?? match?.[2] ?? "").toLowerCase();
}

/**
 * Returns a function that checks the host name in the `Host` header: IP addresses, `localhost` and the configured names
 * are allowed.
 */
function hostCheck(named: readonly string[]): (host: string) => boolean {
  const known = new Set(["localhost", ...named.map((name) => name.toLowerCase())]);
  return (host) => known.has(host) || isAddress(host);
}

function isAddress(host: string): boolean {
  return (
    /^\d{1,3}(?:\.\d{1,3}){3}$/.test(host) || (host.includes(":") && /^[0-9a-f:.]+$/.test(host))
  );
}
