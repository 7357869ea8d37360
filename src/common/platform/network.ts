import { MoldauError, type MoldauErrorOptions } from "../core/errors.ts";
import type { Chunk } from "./file-region.ts";

/** Listening or connecting failed. `code` is the system's name, such as `EADDRINUSE`. */
export class NetworkError extends MoldauError {
  override readonly name: string = "NetworkError";
}

/** Why a TLS connection failed. Only `TLS_INTERRUPTED` is retriable. */
export type TlsErrorCode =
  /** The peer does not speak TLS. */
  | "TLS_NOT_SPOKEN"
  /** The connection ended during the handshake. */
  | "TLS_INTERRUPTED"
  /** No trusted authority has signed the peer's certificate. */
  | "TLS_UNKNOWN_CA"
  /** The peer's certificate is for other names. */
  | "TLS_WRONG_HOST"
  /** The peer's certificate has expired, or is not valid yet. */
  | "TLS_CERTIFICATE_EXPIRED"
  /** The peer refuses this side's certificate, or requires one. */
  | "TLS_CERTIFICATE_REFUSED"
  /** The sides have no common version or cipher, or one of them broke the protocol. */
  | "TLS_FAILED"
  /** Certificate, key, password or another option is invalid. */
  | "TLS_OPTIONS";

/** A TLS connection failed. */
export class TlsError extends NetworkError {
  override readonly name = "TlsError";
  declare readonly code: TlsErrorCode;

  constructor(message: string, options: MoldauErrorOptions & { readonly code: TlsErrorCode }) {
    super(message, options);
  }
}

/** PEM, as text or bytes. */
export type Pem = string | Uint8Array;

/** Options of TLS: encryption and authentication of both sides. */
export interface TlsOptions {
  /** The trusted CA certificates. Default: those of Node. */
  readonly ca?: Pem | readonly Pem[] | undefined;
  /** This side's certificate with its chain, for mutual TLS. */
  readonly cert?: Pem | undefined;
  /** The private key of `cert`. */
  readonly key?: Pem | undefined;
  /** Certificate and key as a PKCS #12 file, instead of `cert` and `key`. */
  readonly pfx?: Uint8Array | undefined;
  /** Password of `key` or `pfx`. */
  readonly passphrase?: string | undefined;
  /** The server's name, which is sent (SNI) and must be in its certificate. Default: the host. */
  readonly serverName?: string | undefined;
  /** Whether the certificate must contain that name. Default true. */
  readonly verifyHost?: boolean | undefined;
  /** Whether a trusted CA must have signed the certificate. Default true; use false only in tests. */
  readonly rejectUnauthorized?: boolean | undefined;
  /** Default TLSv1.2. */
  readonly minVersion?: "TLSv1.2" | "TLSv1.3" | undefined;
  readonly maxVersion?: "TLSv1.2" | "TLSv1.3" | undefined;
  /** The cipher suites by OpenSSL's names, separated by colons. Default: those of Node. */
  readonly ciphers?: string | undefined;
}

/** Certificates and rules of a listener with TLS. */
export interface TlsServerOptions extends Omit<
  TlsOptions,
  "serverName" | "verifyHost" | "rejectUnauthorized"
> {
  /** Whether clients have to prove who they are with a certificate that `ca` has signed. */
  readonly clientAuth: "none" | "requested" | "required";
  /** Keys of other types than `key`, for clients that cannot use that one. */
  readonly otherKeys?: readonly { readonly cert: string; readonly key: string }[];
}

/** How a listener uses TLS. */
export interface TlsListening {
  readonly options: TlsServerOptions;
  /** A client has not completed the handshake. `client` is `address:port`. */
  readonly onFailed: (error: Error, client: string) => void;
}

/** Receives the bytes of a connection in its own buffers, which saves a copy. */
export interface Receiver {
  /** Returns the buffer for the next bytes, never an empty one. The last one is in use until `received` returns. */
  receiveBuffer(): Uint8Array;
  /** The last buffer has `length` received bytes at its start. */
  received(length: number): void;
  /**
   * The peer has closed its side. It is called once, after all bytes, and possibly during a pause. With this method the receiver calls
   * `end` itself; without it the connection ends at once.
   */
  peerEnded?(): void;
  /** The connection was closed, by the peer, {@link Connection.destroy} or an error. Called once. */
  closed(error?: Error): void;
}

/** A connection to a peer. */
export interface Connection {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  /** The distinguished name in the client's certificate (RFC 2253), on a listener with TLS that has verified one. */
  readonly peerName?: string | undefined;
  /** Whether `write` accepts regions of files. Reading it may load native code, so read it only for a large write. */
  readonly sendsRegions?: boolean;
  /** Whether a network thread reads the regions to encrypt them, instead of using `sendfile`. */
  readonly encryptsRegions?: boolean;
  /** Whether `write` accepts regions although `sendsRegions` is false, and copies them piece by piece. Reading it may load native code. */
  readonly copiesRegions?: boolean;
  /** Whether this thread encrypts for the connection, which therefore cannot move to a network thread. */
  readonly encryptsHere?: boolean;
  /** Why `sendsRegions` is false, as a clause for the log. */
  readonly whyNoRegions?: string | undefined;
  /** Begins receiving; called once. */
  start(receiver: Receiver): void;
  /**
   * Sends the chunks together. They must not change until `done` is called, after they were handed to the
   * system or the connection has ended. The file of a region must stay open until then, and its pages should be cached.
   */
  write(chunks: readonly Chunk[], done?: () => void): void;
  /**
   * Hands as many bytes to the system as it takes at once, and returns their number. That is 0 while earlier bytes are pending.
   * The caller passes the rest to {@link write}. No callback runs during the call.
   */
  tryWrite?(bytes: Uint8Array): number;
  /** Bytes of `write` that were not handed to the system yet. */
  readonly pendingWriteBytes: number;
  /** Changes when the system takes a part of a write, also if `pendingWriteBytes` does not show that. The value has no meaning. */
  readonly writeProgress?: number;
  /** Stops receiving until `resume`, which slows the peer down. */
  pause(): void;
  resume(): void;
  /** Closes after everything was sent. Later writes send nothing. */
  end(): void;
  /** Closes at once. */
  destroy(): void;
}

/** Does what {@link Receiver.peerEnded} describes. */
export function notifyPeerEnd(connection: Connection, receiver: Receiver): void {
  if (receiver.peerEnded === undefined) connection.end();
  else receiver.peerEnded();
}

export interface Listener {
  readonly host: string;
  readonly port: number;
  /** Stops accepting; existing connections stay open. */
  close(): Promise<void>;
  /** Uses other certificates for new connections. Throws {@link TlsError}. */
  setTls?(options: TlsServerOptions): void;
}

/** The interface to the network. */
export interface Network {
  /** Listens on a port; 0 means any free one. Rejects with {@link NetworkError}, or {@link TlsError}. */
  listen(
    address: { readonly host: string; readonly port: number },
    accept: (connection: Connection) => void,
    tls?: TlsListening,
  ): Promise<Listener>;
  /**
   * Connects, with TLS if `tls` is given. Rejects with {@link NetworkError}, also after `timeoutMs`, or with
   * {@link TlsError}. Use one `tls` object for many connections: its certificates are parsed once.
   */
  connect(address: ConnectAddress): Promise<Connection>;
  /** This machine's name in the network. Without this method listeners advertise `localhost`. */
  hostName?(): Promise<string>;
  /** The addresses of a host. Rejects with the error of the name service. Without this method there is none. */
  addressesOf?(host: string): Promise<readonly string[]>;
}

/** Address, timeout and encryption of a connection. */
export interface ConnectAddress {
  readonly host: string;
  readonly port: number;
  readonly timeoutMs: number;
  readonly tls?: TlsOptions | undefined;
}
