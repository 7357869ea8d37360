import type { Context, Hono } from "hono";
import { deleteCookie, getCookie, setCookie } from "hono/cookie";
import { exchangeOf } from "../http/exchange.ts";
import { problem } from "../http/guard.ts";
import { problemOf } from "../http/problem.ts";
import { BadRequest, readBody, text } from "../http/request.ts";
import type { ProviderAddress, SessionInfo } from "../shared/api.ts";
import type { Session } from "./session.ts";
import type { Sessions } from "./sessions.ts";

const COOKIE_MAX_S = 12 * 60 * 60;
/** Time for the login at an identity provider. */
const STATE_MAX_S = 10 * 60;
const ADDRESS_CHARS_MAX = 8192;
/** Logins kept for programs that read the metrics. */
const SCRAPERS_MAX = 10;
const USER_CHARS_MAX = 1000;
const PASSWORD_CHARS_MAX = 4096;

export interface SessionRoutesOptions {
  readonly sessions: Sessions;
  readonly isReadOnly: boolean;
  /** One of several clusters in this console. Each has its own logins. */
  readonly cluster?: string | undefined;
}

/** Login and logout, and the API for users who are logged in. */
export function sessionRoutes(
  app: Hono,
  { sessions, isReadOnly, cluster }: SessionRoutesOptions,
): void {
  const cookieName = (context: Context): string => cookieNameOf(context, cluster);
  const sessionOf = (context: Context): Session | undefined =>
    sessions.find(getCookie(context, cookieName(context)));

  const enter = (context: Context, session: Session): void => {
    const before = sessionOf(context);
    if (before !== undefined) sessions.end(before);
    setSafeCookie(context, cookieName(context), session.token, COOKIE_MAX_S);
  };

  app.get("/api/session", (context) => {
    const user = sessionOf(context)?.user;
    const info: SessionInfo = {
      login: "required",
      ...(user === undefined ? {} : { user }),
      ...(sessions.provider === undefined ? {} : { provider: sessions.provider.name }),
      hasPasswords: sessions.hasPasswords,
      isReadOnly,
    };
    return context.json(info);
  });
  providerRoutes(app, sessions, cluster, enter);

  app.post("/api/session", async (context) => {
    const body = await readBody<{ user: unknown; password: unknown }>(context, "user", "password");
    const user = text(body.user, "The user").slice(0, USER_CHARS_MAX);
    const password = text(body.password, "The password").slice(0, PASSWORD_CHARS_MAX);
    enter(context, await sessions.logIn({ user, password }, exchangeOf(context).remoteAddress));
    return context.json({ login: "required", user, isReadOnly } satisfies SessionInfo);
  });

  app.delete("/api/session", (context) => {
    const session = sessionOf(context);
    if (session !== undefined) sessions.end(session);
    deleteCookie(context, cookieName(context), { path: "/" });
    return context.json({});
  });

  app.all("/api/*", (context) => {
    const session = sessionOf(context);
    if (session === undefined) return loginRequired(context);
    return session.fetch(context.req.raw, context.env);
  });

  scrapeRoute(app, sessions, sessionOf);
  app.onError((error, context) => {
    const { status, body } = problemOf(error);
    return problem(context, status, body);
  });
}

/**
 * Logins at an identity provider. It sends the browser back to the page, and the page sends the query of its address
 * here. The cookie makes sure that it is the browser in which the login began.
 */
function providerRoutes(
  app: Hono,
  sessions: Sessions,
  cluster: string | undefined,
  enter: (context: Context, session: Session) => void,
): void {
  const { provider } = sessions;
  if (provider === undefined) return;
  const stateCookie = (context: Context): string => `${cookieNameOf(context, cluster)}-state`;
  app.post("/api/session/provider", async (context) => {
    const { address } = await readBody<{ address: unknown }>(context, "address");
    const own = text(address, "The address").slice(0, ADDRESS_CHARS_MAX);
    // The guard has compared the origin with the host.
    if (!own.startsWith(`${context.req.header("origin") ?? ""}/`)) {
      throw new BadRequest("The address is not the one of this console.");
    }
    const { url, state } = await provider.begin(own);
    setSafeCookie(context, stateCookie(context), state, STATE_MAX_S);
    return context.json({ url } satisfies ProviderAddress);
  });
  app.put("/api/session/provider", async (context) => {
    const { query } = await readBody<{ query: unknown }>(context, "query");
    const state = getCookie(context, stateCookie(context)) ?? "";
    deleteCookie(context, stateCookie(context), { path: "/" });
    const answer = text(query, "The query").slice(0, ADDRESS_CHARS_MAX);
    enter(context, await sessions.finishAtProvider(state, answer));
    return context.json({});
  });
}

function setSafeCookie(context: Context, name: string, value: string, maxAge: number): void {
  setCookie(context, name, value, {
    httpOnly: true,
    sameSite: "Strict",
    secure: isEncrypted(context),
    path: "/",
    maxAge,
  });
}

/** `/metrics`: Prometheus logs in with each request, and keeps no cookies. */
function scrapeRoute(
  app: Hono,
  sessions: Sessions,
  sessionOf: (context: Context) => Session | undefined,
): void {
  const scrapers = new Map<string, Session>();
  app.get("/metrics", async (context) => {
    const own = sessionOf(context);
    if (own !== undefined) return own.fetch(context.req.raw, context.env);
    const header = context.req.header("authorization") ?? "";
    const [, scheme = "", found] = /^(basic|bearer) ([\w.~+/=-]+)$/i.exec(header) ?? [];
    if (found === undefined) {
      context.header("www-authenticate", 'Basic realm="Moldau"');
      return loginRequired(context);
    }
    let session = sessions.find(scrapers.get(found)?.token);
    if (session === undefined) {
      if (scheme.toLowerCase() === "bearer") {
        session = await sessions.useToken(found);
      } else {
        const [user = "", ...rest] = Buffer.from(found, "base64").toString("utf8").split(":");
        session = await sessions.logIn(
          { user, password: rest.join(":") },
          exchangeOf(context).remoteAddress,
        );
      }
      const [oldest] = scrapers;
      if (oldest !== undefined && scrapers.size >= SCRAPERS_MAX) {
        scrapers.delete(oldest[0]);
        sessions.end(oldest[1]);
      }
      scrapers.set(found, session);
    }
    return session.fetch(context.req.raw, context.env);
  });
}

function loginRequired(context: Context): Response {
  return problem(context, 401, {
    code: "LOGIN_REQUIRED",
    message: "Log in first.",
    remedy: "Use a user of the cluster.",
  });
}

/** Cookies do not depend on the port, so that several consoles on one machine need different names. */
function cookieNameOf(context: Context, cluster: string | undefined): string {
  const port = /:(\d+)$/.exec(context.req.header("host") ?? "")?.[1] ?? "0";
  return `moldau-session-${port}${cluster === undefined ? "" : `-${cluster}`}`;
}

/** Whether the browser uses HTTPS, perhaps up to a proxy before the console. */
function isEncrypted(context: Context): boolean {
  return (
    new URL(context.req.url).protocol === "https:" ||
    context.req.header("x-forwarded-proto") === "https"
  );
}
