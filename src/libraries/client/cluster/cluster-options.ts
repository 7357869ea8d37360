import type { HttpCaller } from "../../../common/platform/http.ts";
import type { Pem, TlsOptions } from "../../../common/platform/network.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import type { SaslOptions } from "../../../common/security/sasl/sasl-options.ts";
import type { LoggerLike } from "../diagnostics/logger.ts";
import { kind, type Kind, type Named, type TypeOf } from "../options/kind.ts";
import {
  anyOf,
  duration,
  flag,
  listOf,
  oneOf,
  abortSignal,
  text,
  timeout,
  unchecked,
} from "../options/kinds.ts";
import { declareOptions, unionOf } from "../options/options.ts";

/** The parts of the platform that a client needs. */
export interface ClientPlatform extends Pick<Platform, "clock" | "network" | "random" | "locks"> {
  /** Carries the requests of codecs to schema registries instead of the machine's network. The test kit sets it. */
  readonly registryHttp?: HttpCaller | undefined;
  /** Calls a function when the process exits, so that the client can warn of unsent records. The result cancels that. */
  readonly onExit?: ((callback: () => void) => () => void) | undefined;
}

/** Options of every call on the cluster. */
export const callFields = {
  /** The timeout of the whole call, including retries. Default: the client's `requestTimeoutMs`. */
  timeoutMs: duration(),
  /** A signal that cancels the wait. */
  signal: abortSignal(),
};
export const callOptions = declareOptions(callFields);

/** The timeout and abort signal of a call on the cluster. */
export interface CallOptions extends TypeOf<typeof callOptions>, Named {}

export const connectCall = declareOptions({
  ...callFields,
  /**
   * How long to retry addresses where no broker listens; 0 tries each once. Default: `timeoutMs`, or five seconds
   * without one.
   */
  patienceMs: duration(),
  /**
   * Returns the client at once, without asking a broker, so that a service can start during an outage. A wrong address or password
   * then shows in later calls and warnings. Default: false.
   */
  lazy: flag(),
});

/** Limits of connecting. */
export interface ConnectCall extends TypeOf<typeof connectCall>, Named {}

const pem: Kind<Pem> = kind("PEM", (value, path) =>
  typeof value === "string" || value instanceof Uint8Array
    ? undefined
    : {
        message: `${path} is not PEM`,
        remedy: `Give ${path} the text or the bytes of a PEM file.`,
      },
);
export const tlsOptions: Kind<TlsOptions> = declareOptions({
  ca: anyOf(pem, listOf(pem)),
  cert: pem,
  key: pem,
  pfx: unchecked<Uint8Array>("bytes of a PKCS #12 file"),
  passphrase: text(),
  serverName: text(),
  verifyHost: flag(),
  rejectUnauthorized: flag(),
  minVersion: oneOf("TLSv1.2", "TLSv1.3"),
  maxVersion: oneOf("TLSv1.2", "TLSv1.3"),
  ciphers: text(),
});

/** Checks the names only. The SASL mechanism checks the values. */
const saslOptions = unionOf<SaslOptions>({
  mechanism: unchecked("a mechanism"),
  username: unchecked("text"),
  password: unchecked("text"),
  tokenAuth: unchecked("`true` or `false`"),
  token: unchecked("a function"),
});

export const clusterOptions = declareOptions({
  platform: unchecked<ClientPlatform>("clock, network and randomness").required(),
  /** The bootstrap addresses: one or more `host:port`. */
  bootstrap: listOf(text()).required(),
  /** The name of this client in the logs and quotas of brokers. Default `moldau`. */
  clientId: text().or("moldau"),
  /** The timeout of one connection attempt, and of one response. Default 30,000. */
  requestTimeoutMs: timeout().or(30_000),
  /**
   * Where the client logs: `console`, pino, NestJS's `Logger`, an object with `error`, `warn`, `info` and `debug`, or a level such as
   * `"info"`, which logs to standard error. `"silent"` logs nothing. Default: warnings and errors go to standard error, at
   * most 10 lines a minute for each message.
   */
  logger: unchecked<LoggerLike>("a logger"),
  /** Encrypts connections: `true`, or certificates. Default: plaintext. */
  tls: anyOf(flag(), tlsOptions),
  /** Authenticates this client. Default: no authentication. */
  sasl: saslOptions,
  /** The rack of this client (`client.rack`), so that it can read from a replica nearby. */
  rack: text(),
  /** How long an unused connection stays open (`connections.max.idle.ms`). Common gateways drop one after four minutes. Default 180,000. */
  connectionIdleMaxMs: duration().or(180_000),
  /** How old metadata may become before it is refreshed (`metadata.max.age.ms`). Default 300,000. */
  metadataMaxAgeMs: duration().or(300_000),
  /**
   * How long known brokers may fail to answer before the client uses the bootstrap addresses again
   * (`metadata.recovery.rebootstrap.trigger.ms`). If none can be reached, it does so at once. Default 300,000.
   */
  rebootstrapTriggerMs: duration().or(300_000),
  /** Whether brokers get metrics of this client if their operator asks for them (KIP-714). Default true. */
  pushMetrics: flag().or(true),
});

/** Options of a connection to a cluster. */
export interface ClusterOptions extends TypeOf<typeof clusterOptions>, Named {}
