import type { Context, Hono } from "hono";
import { getCookie, setCookie } from "hono/cookie";
import { MoldauError } from "../../../common/core/errors.ts";
import { exchangeOf } from "../http/exchange.ts";
import { cookiePath, forwardedAddress, isExposed, usesHttps } from "../http/forwarding.ts";
import { problem } from "../http/guard.ts";
import { problemOf } from "../http/problem.ts";
import { readBody } from "../http/request.ts";
import { BadRequest, text } from "../../changes/input/checks.ts";
import type { Sharing } from "../http/sharing.ts";
import type { ProviderAddress, SessionInfo } from "../shared/api.ts";
import type { Session } from "./session.ts";
import type { Credentials, Sessions } from "./sessions.ts";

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
  readonly sharing: Sharing;
  /** One of several clusters in this console. Each has its own logins. */
  readonly cluster?: string | undefined;
}

/** Login and logout, and the API for users who are logged in. */
export function sessionRoutes(app: Hono, options: SessionRoutesOptions): void {
  const { sessions, isReadOnly, cluster, sharing } = options;
  const cookieName = (context: Context): string => cookieNameOf(context, cluster);
  const sessionOf = (context: Context): Session | undefined =>
    sessions.find(getCookie(context, cookieName(context)));

  const enter = (context: Context, session: Session): void => {
    const before = sessionOf(context);
    if (before !== undefined) sessions.end(before);
    setSafeCookie(context, sharing, cookieName(context), session.token, COOKIE_MAX_S);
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
  providerRoutes(app, options, enter);

  app.post("/api/session", async (context) => {
    const body = await readBody<{ user: unknown; password: unknown }>(context, "user", "password");
    const user = text(body.user, "The user").slice(0, USER_CHARS_MAX);
    const password = text(body.password, "The password").slice(0, PASSWORD_CHARS_MAX);
    enter(context, await logInWithPassword(context, options, { user, password }));
    return context.json({ login: "required", user, isReadOnly } satisfies SessionInfo);
  });

  app.delete("/api/session", (context) => {
    const session = sessionOf(context);
    if (session !== undefined) sessions.end(session);
    setSafeCookie(context, sharing, cookieName(context), "", 0);
    return context.json({});
  });

  app.all("/api/*", (context) => {
    const session = sessionOf(context);
    if (session === undefined) return loginRequired(context);
    return session.fetch(context.req.raw, context.env);
  });

  scrapeRoute(app, options, sessionOf);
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
  { sessions, cluster, sharing }: SessionRoutesOptions,
  enter: (context: Context, session: Session) => void,
): void {
  const { provider } = sessions;
  if (provider === undefined) return;
  const stateCookie = (context: Context): string => `${cookieNameOf(context, cluster)}-state`;
  app.post("/api/session/provider", async (context) => {
    const { address } = await readBody<{ address: unknown }>(context, "address");
    const own = text(address, "The address").slice(0, ADDRESS_CHARS_MAX);
    // The guard has checked the origin.
    if (!own.startsWith(`${context.req.header("origin") ?? ""}/`)) {
      throw new BadRequest("The address is not the one of this console.");
    }
    const { url, state } = await provider.begin(own);
    setSafeCookie(context, sharing, stateCookie(context), state, STATE_MAX_S);
    return context.json({ url } satisfies ProviderAddress);
  });
  app.put("/api/session/provider", async (context) => {
    const { query } = await readBody<{ query: unknown }>(context, "query");
    const state = getCookie(context, stateCookie(context)) ?? "";
    setSafeCookie(context, sharing, stateCookie(context), "", 0);
    const answer = text(query, "The query").slice(0, ADDRESS_CHARS_MAX);
    enter(context, await sessions.finishAtProvider(state, answer));
    return context.json({});
  });
}

function logInWithPassword(
  context: Context,
  { sessions, sharing }: SessionRoutesOptions,
  credentials: Credentials,
): Promise<Session> {
  checkEncryption(context, sharing);
  const client = sharing.publicUrl === undefined ? undefined : forwardedAddress(context.req.raw);
  return sessions.logIn(credentials, exchangeOf(context).remoteAddress, client);
}

/** @throws MoldauError `HTTPS_REQUIRED` if the request must not carry a password */
function checkEncryption(context: Context, { requiresHttps, publicUrl }: Sharing): void {
  if (requiresHttps !== true || !isExposed(context.req.raw, exchangeOf(context))) return;
  throw new MoldauError("The console accepts no password over plain HTTP from another machine.", {
    code: "HTTPS_REQUIRED",
    remedy: `Use ${publicUrl ?? "HTTPS"}, or start the console with MOLDAU_CONSOLE_ALLOW_HTTP=true.`,
  });
}

/** A `maxAge` of 0 deletes the cookie. */
function setSafeCookie(
  context: Context,
  { publicUrl }: Sharing,
  name: string,
  value: string,
  maxAge: number,
): void {
  setCookie(context, name, value, {
    httpOnly: true,
    sameSite: "Strict",
    secure: usesHttps(context.req.raw),
    path: cookiePath(context.req.raw, publicUrl),
    maxAge,
  });
}

/** `/metrics`: Prometheus logs in with each request, and keeps no cookies. */
function scrapeRoute(
  app: Hono,
  options: SessionRoutesOptions,
  sessionOf: (context: Context) => Session | undefined,
): void {
  const { sessions, sharing } = options;
  const scrapers = new Map<string, Session>();
  app.get("/metrics", async (context) => {
    const own = sessionOf(context);
    if (own !== undefined) return own.fetch(context.req.raw, context.env);
    const header = context.req.header("authorization") ?? "";
    const [, scheme = "", found] = /^(basic|bearer) ([\w.~+/=-]+)$/i.exec(header) ?? [];
    const isToken = scheme.toLowerCase() === "bearer";
    // This comes before the challenge, which makes a browser ask for the password.
    if (!isToken && sessions.hasPasswords) checkEncryption(context, sharing);
    if (found === undefined) {
      context.header("www-authenticate", 'Basic realm="Moldau"');
      return loginRequired(context);
    }
    let session = sessions.find(scrapers.get(found)?.token);
    if (session === undefined) {
      if (isToken) {
        session = await sessions.useToken(found);
      } else {
        const [user = "", ...rest] = Buffer.from(found, "base64").toString("utf8").split(":");
        session = await logInWithPassword(context, options, { user, password: rest.join(":") });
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
