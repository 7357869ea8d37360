import { X509Certificate } from "node:crypto";
import * as net from "node:net";
import * as tls from "node:tls";
import type { Chunk } from "../file-region.ts";
import {
  NetworkError,
  type ConnectAddress,
  type Connection,
  type Pem,
  type Receiver,
  type TlsOptions,
} from "../network.ts";
import { plainAddress } from "./ip-address.ts";
import { networkError } from "./network-error.ts";
import { handOn, noteCopiedRead, passPeerEnd, READS_IN_PLACE } from "./receiving.ts";
import { setSocketOptions } from "./socket-options.ts";
import { sendfile } from "./sendfile.ts";
import { SocketWriter } from "./socket-writer.ts";
import { tlsErrorOf, tlsInterrupted, tlsOptionsError } from "./tls-error.ts";

/** Maximal size of a TLS record, which is the most that Node delivers at once. */
export const RECORD_BYTES = 16 * 1024;

/** Parsing certificates takes milliseconds, those of Node's authorities above all: cached per options object. */
const contexts = new WeakMap<TlsOptions, tls.SecureContext>();

function contextOf(options: TlsOptions): tls.SecureContext {
  const known = contexts.get(options);
  if (known !== undefined) return known;
  try {
    const context = tls.createSecureContext(contextOptions(options));
    contexts.set(options, context);
    return context;
  } catch (thrown) {
    throw tlsOptionsError(thrown);
  }
}

/** Node's options for certificates, versions and ciphers. Throws for certificates that cannot be read. */
export function contextOptions(options: TlsOptions): tls.SecureContextOptions {
  const { ca, cert, key, pfx, passphrase, ciphers, minVersion, maxVersion } = options;
  return {
    ...(ca === undefined ? {} : { ca: (isList(ca) ? ca : [ca]).flatMap(certificatesIn) }),
    // As in Java, each given certificate is trusted, also if its own issuer is not.
    allowPartialTrustChain: ca !== undefined,
    ...(cert === undefined ? {} : { cert: pemOf(cert) }),
    ...(key === undefined ? {} : { key: pemOf(key) }),
    ...(pfx === undefined ? {} : { pfx: Buffer.from(pfx) }),
    ...(passphrase === undefined ? {} : { passphrase }),
    ...(ciphers === undefined ? {} : { ciphers }),
    minVersion: minVersion ?? "TLSv1.2",
    ...(maxVersion === undefined ? {} : { maxVersion }),
  };
}

/** The certificates in a PEM text. OpenSSL skips invalid ones, and would then trust no authority. */
function certificatesIn(pem: Pem): string[] {
  const text = typeof pem === "string" ? pem : Buffer.from(pem).toString("latin1");
  const blocks = text.match(certificateBlock) ?? [];
  if (blocks.length === 0) throw new Error("PEM: tls.ca holds no certificate");
  for (const block of blocks) new X509Certificate(block);
  return blocks;
}

const certificateBlock =
  /-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^-]+-----END (?:TRUSTED |X509 )?CERTIFICATE-----/g;

function isList<T>(value: T | readonly T[]): value is readonly T[] {
  return Array.isArray(value);
}

function pemOf(pem: Pem): string | Buffer {
  return typeof pem === "string" ? pem : Buffer.from(pem);
}

/** Where a connection passes on what it receives. */
export interface Incoming {
  readonly error: Error | undefined;
  open(receiver: Receiver): void;
}

/** A TLS connection after its handshake. */
export class TlsConnection implements Connection {
  readonly encryptsHere = true;
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  readonly #socket: tls.TLSSocket;
  readonly #writer: SocketWriter;
  readonly #inbox: Incoming;

  constructor(socket: tls.TLSSocket, inbox: Incoming) {
    this.#socket = socket;
    this.#writer = new SocketWriter(socket);
    this.#inbox = inbox;
    this.remoteAddress = plainAddress(socket.remoteAddress);
    this.remotePort = socket.remotePort ?? 0;
    this.localAddress = plainAddress(socket.localAddress);
    this.localPort = socket.localPort ?? 0;
  }

  start(receiver: Receiver): void {
    const socket = this.#socket;
    if (socket.destroyed) {
      receiver.closed(this.#inbox.error);
      return;
    }
    socket.on("close", () => receiver.closed(this.#inbox.error));
    passPeerEnd(socket, this, receiver);
    this.#inbox.open(receiver);
    socket.resume();
  }

  /** Only the package for `sendfile` can tell whether the pages of a region are cached. */
  get copiesRegions(): boolean {
    return typeof sendfile() !== "string";
  }

  write(chunks: readonly Chunk[], done?: () => void): void {
    this.#writer.write(chunks, done);
  }

  get pendingWriteBytes(): number {
    return this.#writer.pendingBytes;
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  end(): void {
    this.#writer.end();
  }

  destroy(): void {
    this.#socket.destroy();
  }
}

/**
 * Passes decrypted bytes on to the receiver, once there is one. Node requests the next buffer right after it
 * has filled one, so the current buffer may be older than the receiver.
 */
class Inbox implements Incoming {
  error: Error | undefined;
  #receiver: Receiver | undefined;
  /** The current buffer, unless it is the receiver's. */
  #ownPlace: Uint8Array | undefined;
  /** Bytes that came before the receiver; at most one read, because reading pauses then. */
  readonly #early: Uint8Array[] = [];

  /** For `onread`, which must be given when a socket is created. */
  readonly buffer = (): Uint8Array => {
    if (this.#receiver === undefined) {
      this.#ownPlace = Buffer.allocUnsafe(RECORD_BYTES);
      return this.#ownPlace;
    }
    this.#ownPlace = undefined;
    return this.#receiver.receiveBuffer();
  };

  /** Returns whether to continue reading. */
  readonly callback = (length: number): boolean => {
    const receiver = this.#receiver;
    const own = this.#ownPlace?.subarray(0, length);
    if (receiver === undefined) {
      if (own !== undefined) this.#early.push(own);
      return false;
    }
    if (own === undefined) receiver.received(length);
    else handOn(receiver, own);
    return true;
  };

  /** Takes the bytes of a `data` event. */
  readonly take = (bytes: Uint8Array): void => {
    noteCopiedRead();
    if (this.#receiver === undefined) this.#early.push(bytes);
    else handOn(this.#receiver, bytes);
  };

  open(receiver: Receiver): void {
    this.#receiver = receiver;
    for (const bytes of this.#early) handOn(receiver, bytes);
    this.#early.length = 0;
  }
}

/** Options that Node's types do not have, for reading into the receiver's buffers. */
interface ReadOptions {
  readonly onread: { readonly buffer: () => Uint8Array; readonly callback: (n: number) => boolean };
}

function connectOptions(
  { host, port }: ConnectAddress,
  options: TlsOptions,
  inbox: Inbox,
): tls.ConnectionOptions & Partial<ReadOptions> {
  const onread = { buffer: inbox.buffer, callback: inbox.callback };
  return { host, port, ...clientTlsOptions(host, options), ...(READS_IN_PLACE ? { onread } : {}) };
}

/** Node's options to connect to a host as client. Throws `TlsError` for invalid options. */
export function clientTlsOptions(host: string, options: TlsOptions): tls.ConnectionOptions {
  const name = options.serverName ?? host;
  const check = options.verifyHost === false ? undefined : tls.checkServerIdentity;
  return {
    secureContext: contextOf(options),
    rejectUnauthorized: options.rejectUnauthorized !== false,
    // The name must not be an address (RFC 6066).
    ...(net.isIP(name) === 0 ? { servername: name } : {}),
    checkServerIdentity: (_host, certificate) => check?.(name, certificate),
  };
}

/** Connects with TLS. Rejects with {@link NetworkError}. */
export function openTls(address: ConnectAddress, options: TlsOptions): Promise<Connection> {
  const where = `${address.host}:${address.port}`;
  const name = options.serverName ?? address.host;
  return new Promise((resolve, reject) => {
    const inbox = new Inbox();
    let stage: "connecting" | "handshake" | "open" = "connecting";
    const socket = tls.connect(connectOptions(address, options, inbox));
    const deadline = setTimeout(() => {
      socket.destroy();
      reject(timedOut(where, stage === "handshake", address.timeoutMs));
    }, address.timeoutMs);
    let hasAgreedOnCipher = false;
    socket.once("keylog", () => (hasAgreedOnCipher = true));
    socket.on("error", (error) => {
      clearTimeout(deadline);
      const failure = tlsErrorOf(where, name, error, hasAgreedOnCipher);
      inbox.error = failure ?? error;
      if (stage === "open") return;
      if (failure !== undefined) reject(failure);
      else if (stage === "handshake") reject(tlsInterrupted(where, error));
      else reject(networkError(`cannot connect to ${where}`, error));
    });
    socket.once("connect", () => {
      stage = "handshake";
    });
    socket.once("secureConnect", () => {
      clearTimeout(deadline);
      stage = "open";
      socket.pause();
      socket.on("data", inbox.take);
      setSocketOptions(socket);
      resolve(new TlsConnection(socket, inbox));
    });
  });
}

function timedOut(where: string, inHandshake: boolean, timeoutMs: number): NetworkError {
  const what = inHandshake
    ? `${where} did not complete the TLS handshake`
    : `no response from ${where}`;
  return new NetworkError(`${what} within ${timeoutMs} ms`, {
    code: "ETIMEDOUT",
    retriable: true,
    ...(inHandshake ? { remedy: "Check that the port belongs to a listener with TLS." } : {}),
  });
}
