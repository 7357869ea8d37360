import { decodeJwt, type JWTPayload } from "jose";
import type { Configuration, TokenEndpointResponse } from "openid-client";
import { MoldauError, messageOf, unlessThrown } from "../../../common/core/errors.ts";
import type { oauthBearerOidc } from "../../../libraries/client/authentication/oauth-bearer-oidc.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import type { HttpCaller } from "../../../common/platform/http.ts";

type OAuthTokenSource = ReturnType<typeof oauthBearerOidc>;

/** Where users log in, and as what the console is registered there. */
export interface IdentityProviderOptions {
  /** Its address, as in tokens (`iss`). HTTP is for this machine only. */
  readonly issuer: string;
  readonly clientId: string;
  /** Without one the console is a public client. */
  readonly clientSecret?: string | undefined;
  /** Default `openid`. */
  readonly scope: string;
  /** More parameters of the authorization, such as `audience` or `resource`: they decide for whom tokens are. */
  readonly parameters: Readonly<Record<string, string>>;
  /** The claim of an access token from which the brokers take the user's name. Default `sub`. */
  readonly subjectClaim?: string | undefined;
}

export interface IdentityProviderContext {
  readonly clock: Pick<Clock, "nowMs" | "monotonicMs">;
  readonly http: HttpCaller;
}

/** A user who comes back from the provider. */
export interface ProvidedUser {
  /** The name that the brokers know. A display name is no identity, because users can often change it. */
  readonly user: string;
  /** The user's own tokens. They are renewed as long as the provider allows it. */
  readonly token: OAuthTokenSource;
}

/** A login that has begun in a browser. */
interface Pending {
  readonly verifier: string;
  readonly nonce: string;
  readonly address: string;
  readonly beganMs: number;
}

const TIMEOUT_MS = 10_000;
const ANSWER_BYTES_MAX = 1024 * 1024;
/** Users type a password, and perhaps a second factor. */
const LOGIN_MAX_MS = 10 * 60_000;
const PENDING_MAX = 1000;
/** A token is renewed after this share of its lifetime, a little before clients ask for the next one. */
const RENEW_AFTER_SHARE = 0.75;
/** A token whose lifetime is unknown is renewed after this time. */
const RENEW_UNKNOWN_MS = 60_000;
const LOCAL = /^(?:localhost|127(?:\.\d+){3}|\[::1\])$/;

/** Logins with OpenID Connect: authorization code with PKCE (RFC 7636). */
export class IdentityProvider {
  readonly #options: IdentityProviderOptions;
  readonly #context: IdentityProviderContext;
  /** By `state`. */
  readonly #pending = new Map<string, Pending>();
  #configuration: Promise<Configuration> | undefined;

  constructor(options: IdentityProviderOptions, context: IdentityProviderContext) {
    this.#options = options;
    this.#context = context;
  }

  /** Its host, for the page. */
  get name(): string {
    return new URL(this.#options.issuer).host;
  }

  /**
   * The address where the user logs in; the provider sends the browser back to `address`. `state` must come from the same
   * browser again.
   */
  async begin(address: string): Promise<{ readonly url: string; readonly state: string }> {
    const client = await import("openid-client");
    const configuration = await this.#configured();
    const verifier = client.randomPKCECodeVerifier();
    const state = client.randomState();
    const nonce = client.randomNonce();
    const beganMs = this.#context.clock.monotonicMs();
    for (const [key, one] of this.#pending) {
      if (this.#pending.size < PENDING_MAX && beganMs - one.beganMs < LOGIN_MAX_MS) break;
      this.#pending.delete(key);
    }
    this.#pending.set(state, { verifier, nonce, address, beganMs });
    const url = client.buildAuthorizationUrl(configuration, {
      ...this.#options.parameters,
      scope: this.#options.scope,
      redirect_uri: address,
      code_challenge: await client.calculatePKCECodeChallenge(verifier),
      code_challenge_method: "S256",
      state,
      nonce,
    });
    return { url: url.href, state };
  }

  /** @throws MoldauError `LOGIN_FAILED` for an answer that does not belong to `state`, or that the provider refuses */
  async finish(state: string, query: string): Promise<ProvidedUser> {
    const pending = this.#pending.get(state);
    this.#pending.delete(state);
    const { clock } = this.#context;
    if (pending === undefined || clock.monotonicMs() - pending.beganMs > LOGIN_MAX_MS) {
      throw new MoldauError("This login has expired.", {
        code: "LOGIN_FAILED",
        remedy: "Try again.",
      });
    }
    const client = await import("openid-client");
    const configuration = await this.#configured();
    const url = new URL(pending.address);
    url.search = query;
    const checks = {
      pkceCodeVerifier: pending.verifier,
      expectedState: state,
      expectedNonce: pending.nonce,
      idTokenExpected: true,
    };
    const tokens = await client
      .authorizationCodeGrant(configuration, url, checks, this.#resource)
      .catch((cause: unknown) => {
        throw new MoldauError(`${this.name} refused the login: ${messageOf(cause)}`, {
          code: "LOGIN_FAILED",
          cause,
        });
      });
    // Brokers that take opaque tokens ask the provider for the claims, which the ID token has too.
    const user = this.#userIn(claimsOf(tokens) ?? tokens.claims());
    if (user === undefined) {
      throw new MoldauError(`The token of ${this.name} has no claim "${this.#subjectClaim}".`, {
        code: "LOGIN_FAILED",
        remedy: "Compare the claims of its access tokens with sasl.oauthbearer.sub.claim.name.",
      });
    }
    return { user, token: this.#tokens(configuration, tokens, user) };
  }

  get #subjectClaim(): string {
    return this.#options.subjectClaim ?? "sub";
  }

  #userIn(claims: Readonly<Record<string, unknown>> | undefined): string | undefined {
    const name = claims?.[this.#subjectClaim];
    return typeof name === "string" && name.trim() !== "" ? name.trim() : undefined;
  }

  /** All clients of a session share the tokens, because a provider may accept each refresh token only once. */
  #tokens(
    configuration: Configuration,
    first: TokenEndpointResponse,
    user: string,
  ): OAuthTokenSource {
    const { clock } = this.#context;
    let value = "";
    let refreshToken: string | undefined;
    let endMs = Infinity;
    let renewAtMs = Infinity;
    let renewing: Promise<void> | undefined;
    const take = (tokens: TokenEndpointResponse): void => {
      const lifetimeMs =
        tokens.expires_in === undefined
          ? (claimsOf(tokens)?.exp ?? Infinity) * 1000 - clock.nowMs()
          : tokens.expires_in * 1000;
      value = tokens.access_token;
      refreshToken = tokens.refresh_token ?? refreshToken;
      endMs = clock.monotonicMs() + lifetimeMs;
      renewAtMs =
        clock.monotonicMs() +
        (lifetimeMs === Infinity ? RENEW_UNKNOWN_MS : lifetimeMs * RENEW_AFTER_SHARE);
    };
    const renew = async (grant: string): Promise<void> => {
      const client = await import("openid-client");
      try {
        const tokens = await client.refreshTokenGrant(configuration, grant, this.#resource);
        const claims = claimsOf(tokens);
        // The masks and the audit log of the session go by the first name.
        if (claims === undefined || this.#userIn(claims) === user) take(tokens);
        else refreshToken = undefined;
      } catch (thrown) {
        // If the provider has ended the login, the brokers accept the last token until its end. Then the user logs in again.
        if (thrown instanceof client.ResponseBodyError) refreshToken = undefined;
        else if (clock.monotonicMs() >= endMs) throw thrown;
      }
    };
    take(first);
    return async () => {
      if (refreshToken !== undefined && clock.monotonicMs() >= renewAtMs) {
        renewing ??= renew(refreshToken).finally(() => {
          renewing = undefined;
        });
        await renewing;
      }
      return endMs === Infinity
        ? { value }
        : { value, lifetimeMs: Math.max(1, endMs - clock.monotonicMs()) };
    };
  }

  /** For whom tokens are (RFC 8707); requests for tokens repeat it. */
  get #resource(): Record<string, string> {
    const { resource } = this.#options.parameters;
    return resource === undefined ? {} : { resource };
  }

  /** Reads the provider's addresses and keys with the first login. */
  #configured(): Promise<Configuration> {
    this.#configuration ??= this.#discover().catch((thrown: unknown) => {
      this.#configuration = undefined;
      throw new MoldauError(`${this.name} does not answer: ${messageOf(thrown)}`, {
        code: "PROVIDER_UNAVAILABLE",
        retriable: true,
        cause: thrown,
      });
    });
    return this.#configuration;
  }

  async #discover(): Promise<Configuration> {
    const client = await import("openid-client");
    const { issuer, clientId, clientSecret } = this.#options;
    const url = new URL(issuer);
    const isLocal = url.protocol === "http:" && LOCAL.test(url.hostname);
    return client.discovery(
      url,
      clientId,
      undefined,
      clientSecret === undefined ? client.None() : client.ClientSecretBasic(clientSecret),
      {
        [client.customFetch]: (to, request) => this.#fetch(to, request),
        ...(isLocal ? { execute: [client.allowInsecureRequests] } : {}),
      },
    );
  }

  /** Bounded in time and size, and without redirects. */
  async #fetch(
    to: string,
    { method, headers, body }: { method: string; headers: Record<string, string>; body: unknown },
  ): Promise<Response> {
    const { status, body: bytes } = await this.#context.http.call({
      url: new URL(to),
      method: method === "POST" ? "POST" : "GET",
      headers,
      body: body === undefined || body === null ? undefined : String(body),
      timeoutMs: TIMEOUT_MS,
      answerBytesMax: ANSWER_BYTES_MAX,
    });
    return new Response(Uint8Array.from(bytes), {
      status,
      headers: { "content-type": "application/json" },
    });
  }
}

/** The claims of the access token, unless it is opaque. The brokers verify it before a session begins. */
function claimsOf({ access_token: token }: TokenEndpointResponse): JWTPayload | undefined {
  return unlessThrown(() => decodeJwt(token));
}
