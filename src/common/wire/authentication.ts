import type { Clock } from "../platform/clock.ts";
import type { TlsOptions } from "../platform/network.ts";
import type { Platform } from "../platform/platform.ts";
import type { Api } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/error-code.ts";
import {
  saslAuthenticateRequest,
  saslAuthenticateResponse,
  type SaslAuthenticateResponse,
} from "../protocol/messages/sasl-authenticate.ts";
import {
  saslHandshakeRequest,
  saslHandshakeResponse,
  type SaslHandshakeResponse,
} from "../protocol/messages/sasl-handshake.ts";
import type { Fields, InputOf, Message, ValueOf } from "../protocol/schema.ts";
import { SaslError } from "../security/sasl/sasl-error.ts";
import type { SaslDialogue, SaslLogin } from "../security/sasl/sasl-exchange.ts";
import { saslLogin } from "../security/sasl/sasl-login.ts";
import type { SaslOptions } from "../security/sasl/sasl-options.ts";
import { apiCall, type ApiCall } from "./api-call.ts";
import type { BrokerVersions } from "./broker-versions.ts";
import { refused, WireError } from "./wire-error.ts";

const handshakeCall = apiCall(saslHandshakeRequest, saslHandshakeResponse);
/** Version 0 is followed by tokens without headers, as before Kafka 1.0 (KIP-152). */
const bareHandshakeCall = { ...handshakeCall, maxVersion: 0 };
const authenticateCall = apiCall(saslAuthenticateRequest, saslAuthenticateResponse);

/** SaslAuthenticate requests of one authentication. SCRAM needs two, more than the other mechanisms. */
const ROUNDS_MAX = 5;
/** Connections re-authenticate after 85 to 95 % of the session's lifetime, spread so that they do not do so together. */
const RENEWAL_SHARE = 0.85;
const RENEWAL_SHARE_SPREAD = 0.1;
/** Brokers refuse to re-authenticate a connection twice within a second. */
const RENEWAL_INTERVAL_MIN_MS = 1_050;

/** How connections are encrypted, and with which credentials they authenticate. */
export interface SecurityOptions {
  /** `true` trusts the certificate authorities that come with Node. Default: plaintext. */
  readonly tls?: boolean | TlsOptions | undefined;
  /** The SASL mechanism and credentials. Default: no authentication. */
  readonly sasl?: SaslOptions | undefined;
}

/** Changes to logins for a library above the client. */
export interface LoginRules {
  /** Takes the place of `sasl`. */
  readonly dialogue?: SaslDialogue | undefined;
  /** The timeout of one login. Default: that of opening the connection. */
  readonly timeoutMs?: number | undefined;
  /** A connection re-authenticates at least this long before its session ends. */
  readonly renewalMarginMs?: number | undefined;
}

type AuthenticationPlatform = Pick<Platform, "clock" | "random">;

/**
 * The security of all connections of one client: credentials are checked once, and tokens and keys are made once.
 * The constructor throws {@link WireError} `SASL_OPTIONS`.
 */
export class ConnectionSecurity {
  /** A node replaces it when its certificates are renewed. */
  tls: TlsOptions | undefined;
  /** Set by a node, which logs failed handshakes. `peer` is `host:port`. */
  onTlsFailed: ((error: Error, peer: string) => void) | undefined;
  readonly #login: SaslLogin | SaslDialogue | undefined;
  readonly #rules: LoginRules;
  readonly #platform: AuthenticationPlatform;

  constructor(
    { tls, sasl }: SecurityOptions,
    platform: AuthenticationPlatform,
    rules: LoginRules = {},
  ) {
    this.#rules = rules;
    this.tls = tls === true ? {} : tls === false ? undefined : tls;
    this.#platform = platform;
    try {
      this.#login = rules.dialogue ?? (sasl === undefined ? undefined : saslLogin(sasl, platform));
    } catch (thrown) {
      throw saslFailure(thrown, undefined, sasl?.mechanism ?? "SASL");
    }
  }

  /** For a connection to the broker at `where` (`host:port`); `undefined` without credentials. */
  authentication(where: string): Authentication | undefined {
    if (this.#login === undefined) return undefined;
    return new Authentication(this.#login, where, this.#platform, this.#rules);
  }
}

/** The connection as a login uses it. Its requests are sent ahead of those that wait for the login. */
export interface LoginChannel {
  readonly versions: BrokerVersions;
  readonly send: <Req extends Fields, Res extends Fields>(
    call: ApiCall<Req, Res>,
    body: InputOf<Message<Req>>,
    timeoutMs: number,
  ) => Promise<ValueOf<Message<Res>>>;
  /** Sends a token without a header, and resolves with the next frame. Errors and metrics name it by `api`. */
  readonly sendBare: (api: Api, token: Buffer, timeoutMs: number) => Promise<Buffer>;
}

/** Authenticates one connection: SaslHandshake, then SaslAuthenticate until the mechanism is done. */
export class Authentication {
  readonly #login: SaslLogin | SaslDialogue;
  readonly #rules: LoginRules;
  readonly #where: string;
  readonly #platform: AuthenticationPlatform;
  #renewAtMs = Infinity;

  constructor(
    login: SaslLogin | SaslDialogue,
    where: string,
    platform: AuthenticationPlatform,
    rules: LoginRules,
  ) {
    this.#rules = rules;
    this.#login = login;
    this.#where = where;
    this.#platform = platform;
  }

  /** Whether the session is about to end, so that {@link run} must come before the next request (KIP-368). */
  get isDue(): boolean {
    return this.#platform.clock.monotonicMs() >= this.#renewAtMs;
  }

  /**
   * Authenticates, for the first time or again, within `timeoutMs`. Throws {@link WireError}, which is not retriable
   * if the credentials are wrong.
   */
  async run({ versions, send, sendBare }: LoginChannel, timeoutMs: number): Promise<void> {
    const { clock } = this.#platform;
    const login = this.#login;
    const { mechanism } = login;
    const endMs = clock.monotonicMs() + (this.#rules.timeoutMs ?? timeoutMs);
    const leftMs = (): number => Math.max(1, endMs - clock.monotonicMs());
    const isBare = versions.of(handshakeCall) === 0 || versions.of(authenticateCall) === undefined;
    const shakeHands = async (): Promise<void> => {
      const handshake = await send(
        isBare ? bareHandshakeCall : handshakeCall,
        { mechanism },
        leftMs(),
      );
      if (handshake.errorCode !== ErrorCode.NONE) throw this.#refusedHandshake(handshake);
    };
    const sendToken = async (authBytes: Buffer): Promise<Buffer> => {
      if (isBare)
        return sendBare(authenticateCall.api, authBytes, leftMs()).catch(this.#explainBare);
      const response = await send(authenticateCall, { authBytes }, leftMs());
      if (response.errorCode !== ErrorCode.NONE) throw this.#refusedCredentials(response);
      this.#planRenewal(response.sessionLifetimeMs);
      return response.authBytes;
    };
    try {
      if ("run" in login) {
        await shakeHands();
        await withinMs(clock, leftMs(), this.#where, this.#converse(login, sendToken));
        return;
      }
      const exchange = await withinMs(clock, leftMs(), this.#where, login.begin());
      await shakeHands();
      let token: Buffer | undefined = exchange.first;
      for (let round = 0; token !== undefined; round++) {
        if (round === ROUNDS_MAX) throw this.#tooManyRounds();
        token = exchange.respond(await sendToken(token));
      }
    } catch (thrown) {
      throw saslFailure(thrown, this.#where, mechanism);
    }
  }

  /** A request that failed decides the result, even if the dialogue has caught or replaced its error. */
  async #converse(
    dialogue: SaslDialogue,
    sendToken: (token: Buffer) => Promise<Buffer>,
  ): Promise<void> {
    const failures: unknown[] = [];
    const fail = (thrown: unknown): never => {
      failures.push(thrown);
      throw thrown;
    };
    await dialogue
      .run((token) => sendToken(token).catch(fail), this.#where)
      .catch((thrown: unknown) => failures.push(thrown));
    if (failures.length > 0) throw failures[0];
  }

  #planRenewal(lifetimeMs: number): void {
    if (lifetimeMs <= 0) {
      this.#renewAtMs = Infinity;
      return;
    }
    const { clock, random } = this.#platform;
    const share = RENEWAL_SHARE + (RENEWAL_SHARE_SPREAD * random.below(1000)) / 1000;
    const latestMs = lifetimeMs - (this.#rules.renewalMarginMs ?? 0);
    const delayMs = Math.max(Math.min(lifetimeMs * share, latestMs), RENEWAL_INTERVAL_MIN_MS);
    this.#renewAtMs = clock.monotonicMs() + delayMs;
  }

  #refusedHandshake({ errorCode, mechanisms }: SaslHandshakeResponse): WireError {
    const { mechanism } = this.#login;
    const context = { api: "SaslHandshake", broker: this.#where };
    switch (errorCode) {
      case ErrorCode.UNSUPPORTED_SASL_MECHANISM: {
        const offered = mechanisms.length === 0 ? "nothing" : mechanisms.join(", ");
        const detail = `it does not offer ${mechanism}, but ${offered}`;
        const remedy = `Set sasl.mechanism to one of these, or enable ${mechanism} there (sasl.enabled.mechanisms).`;
        return refused(errorCode, context, { detail, remedy });
      }
      case ErrorCode.ILLEGAL_SASL_STATE: {
        const detail = "its listener does not use SASL, and this client tried to log in";
        const remedy =
          "Leave sasl out, or use the port of a listener with SASL_PLAINTEXT or SASL_SSL.";
        return refused(errorCode, context, { detail, remedy });
      }
      default:
        return refused(errorCode, context, { detail: `it refuses a login with ${mechanism}` });
    }
  }

  #refusedCredentials({ errorCode, errorMessage }: SaslAuthenticateResponse): WireError {
    const { mechanism } = this.#login;
    const builtIn = "run" in this.#login ? undefined : this.#login;
    builtIn?.refused();
    const username = builtIn?.username;
    const context = { api: "SaslAuthenticate", broker: this.#where };
    const of = username === undefined ? "" : ` of ${username}`;
    const why = errorMessage === null || errorMessage === "" ? "" : `: ${errorMessage}`;
    const detail = `it refuses the login${of} with ${mechanism}${why}`;
    return refused(errorCode, context, {
      detail,
      ...(builtIn && { remedy: credentialRemedies[builtIn.mechanism] }),
    });
  }

  /** Without SaslAuthenticate, a broker refuses credentials by closing the connection. So does one that stops. */
  readonly #explainBare = (thrown: unknown): never => {
    if (!(thrown instanceof WireError) || thrown.code !== "CONNECTION_CLOSED") throw thrown;
    const message = `${this.#where} closed the connection during the login with ${this.#login.mechanism}; the credentials may be wrong`;
    throw new WireError("CONNECTION_CLOSED", message, { context: thrown.context, cause: thrown });
  };

  #tooManyRounds(): WireError {
    const message = `${this.#where} did not finish the login with ${this.#login.mechanism} after ${ROUNDS_MAX} requests`;
    return new WireError("SASL_PROTOCOL", message, { context: { broker: this.#where } });
  }
}

const ofPassword = "Check sasl.username and sasl.password, and that the broker knows this user";
const credentialRemedies: Readonly<Record<SaslOptions["mechanism"], string>> = {
  PLAIN: `${ofPassword}.`,
  "SCRAM-SHA-256": `${ofPassword} for SCRAM-SHA-256 (its credentials are separate from SCRAM-SHA-512).`,
  "SCRAM-SHA-512": `${ofPassword} for SCRAM-SHA-512 (its credentials are separate from SCRAM-SHA-256).`,
  OAUTHBEARER:
    "Compare audience, issuer, scope and time of the token with what the broker expects.",
};

/** Rejects with `TIMED_OUT` unless the token comes in time. */
function withinMs<T>(
  clock: Clock,
  timeoutMs: number,
  where: string,
  token: Promise<T>,
): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = clock.setTimer(timeoutMs, () => {
      const message = `there was no token for ${where} within ${Math.round(timeoutMs)} ms`;
      reject(new WireError("TIMED_OUT", message));
    });
    token.then(resolve, reject).finally(() => timer.cancel());
  });
}

/** A {@link SaslError} as a {@link WireError} that names the broker; other errors as they are. */
function saslFailure(thrown: unknown, where: string | undefined, mechanism: string): unknown {
  if (!(thrown instanceof SaslError)) return thrown;
  const { code, retriable, remedy } = thrown;
  const at = where === undefined ? "" : ` at ${where}`;
  return new WireError(code, `no login with ${mechanism}${at}: ${thrown.message}`, {
    retriable,
    remedy,
    context: { broker: where },
    cause: thrown,
  });
}
