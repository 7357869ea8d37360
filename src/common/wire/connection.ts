import { MoldauError } from "../core/errors.ts";
import { pushAll, smallest } from "../core/lists.ts";
import { inMicrotask } from "../core/ticks.ts";
import { moldauVersion } from "../core/version.ts";
import type { Clock, Timer } from "../platform/clock.ts";
import { TlsError, type Connection, type Network } from "../platform/network.ts";
import { ApiKey, requestHeaderVersion, type Api } from "../protocol/apis.ts";
import { codecOf } from "../protocol/codec.ts";
import { ErrorCode } from "../protocol/error-code.ts";
import { apiVersionsRequest, apiVersionsResponse } from "../protocol/messages/api-versions.ts";
import { requestHeader } from "../protocol/messages/header.ts";
import { Reader, TRUSTED_HEAP_FACTOR_MAX } from "../protocol/reader.ts";
import type { Fields, InputOf, Message, ValueOf } from "../protocol/schema.ts";
import { Writer } from "../protocol/writer.ts";
import { addressText, type BrokerAddress } from "./address.ts";
import { apiCall, type ApiCall } from "./api-call.ts";
import type { Authentication, ConnectionSecurity, LoginChannel } from "./authentication.ts";
import { BrokerVersions } from "./broker-versions.ts";
import {
  ExchangeQueue,
  ListenedExchange,
  RawExchange,
  TypedExchange,
  type Exchange,
  type ExchangeTimes,
  type ResponseListener,
} from "./exchange.ts";
import { FrameReceiver, RESPONSE_BYTES_MAX } from "./frame-receiver.ts";
import {
  explainClosed,
  explainNoConnection,
  isTlsAlert,
  tlsFailure,
  tlsRequired,
} from "./security-protocol-mismatch.ts";
import {
  decodeVersions,
  FEATURES_VERSION,
  refusesVersion,
  TARGETED_VERSION,
  versionBelow,
} from "./versions-response.ts";
import { notKafka, refused, WireError } from "./wire-error.ts";

const apiVersionsCall = apiCall(apiVersionsRequest, apiVersionsResponse);
const SOFTWARE = { clientSoftwareName: "moldau", clientSoftwareVersion: moldauVersion };

/** Requests of one connection that wait for their responses at a time; more are refused. */
export const IN_FLIGHT_REQUESTS_MAX = 1000;
/** Until an unused connection is closed, as Kafka's `connections.max.idle.ms`. */
const CONNECTION_IDLE_MAX_MS = 9 * 60 * 1000;
/** A timer that fires later than this shows that the event loop was blocked. */
const BLOCKED_MS = 10;
const PROBE_MS = 5_000;
const LENGTH_BYTES = 4;
/** Marks the exchange of a SASL token that has no header. */
const NO_CORRELATION_ID = -1;
/** The largest frame until versions are known and authentication is done. */
const FIRST_FRAMES_BYTES_MAX = 1024 * 1024;
/** The id of a broker of which only the address is known. */
export const UNKNOWN_NODE_ID = -1;

export interface ConnectOptions {
  readonly network: Network;
  readonly clock: Clock;
  /** Names this client in the broker's logs and quotas. */
  readonly clientId: string;
  /** For connecting, and then for each of ApiVersions and authentication. */
  readonly timeoutMs: number;
  /** Default: plaintext without authentication. */
  readonly security?: ConnectionSecurity | undefined;
  /**
   * This client is a node of the same cluster. Then a connection that ends at its first request means that the other node
   * stops, not that it needs another security protocol or an older version. A node also refuses null for a required field.
   */
  readonly isNode?: boolean;
  /** The expected id of the broker; default {@link UNKNOWN_NODE_ID}. */
  readonly nodeId?: number | undefined;
  /**
   * The expected cluster. With `nodeId`, a broker that serves ApiVersions 5 and is another one refuses the connection
   * with REBOOTSTRAP_REQUIRED.
   */
  readonly clusterId?: string | undefined;
  /** Default {@link CONNECTION_IDLE_MAX_MS}. */
  readonly idleMaxMs?: number | undefined;
  readonly observer?: RequestObserver | undefined;
  /**
   * Makes the errors that {@link BrokerConnection.open}, `request` and `post` throw, for callers with error classes of
   * their own. Default: the {@link WireError} itself.
   */
  readonly asError?: ((failure: WireError, versions: BrokerVersions) => Error) | undefined;
  /** Called once, for a connection that was open. */
  readonly onClosed?: ((connection: BrokerConnection, end: ConnectionEnd) => void) | undefined;
}

/** Why a connection ended. */
export interface ConnectionEnd {
  readonly reason: WireError;
  /** False if this side closed the connection on purpose. */
  readonly isLost: boolean;
  /** Whether the connection ended because a request got no response in time. */
  readonly isTimeout: boolean;
  /** When the oldest request without a response was sent, by the monotonic clock. */
  readonly waitedSinceMs?: number | undefined;
}

/** A request that was sent. */
export interface SentRequest {
  readonly api: Api;
  readonly version: number;
  readonly correlationId: number;
}

/** Gets every request of a connection, for metrics and traces. */
export interface RequestObserver {
  /** Called just before the chunks are written. */
  sent(connection: BrokerConnection, request: SentRequest, chunks: readonly Buffer[]): void;
  answered(
    connection: BrokerConnection,
    request: SentRequest,
    response: { readonly durationMs: number; readonly bytes: number },
  ): void;
  /** Called for a request that has no response. */
  posted?(connection: BrokerConnection, request: SentRequest): void;
  failed(
    connection: BrokerConnection,
    request: SentRequest,
    failure: { readonly durationMs: number; readonly error: WireError },
  ): void;
}

export interface RequestOptions {
  /** Without a response within this time the connection is closed. */
  readonly timeoutMs: number;
  /** Stops waiting for the response. The broker may carry the request out all the same. */
  readonly signal?: AbortSignal | undefined;
}

/** Encoded requests in the order in which they are sent. */
type Chunks = Buffer[];

/** A request that failed, sent or not. */
interface FailedRequest {
  readonly api: Api;
  readonly version?: number;
  readonly correlationId?: number;
}

/**
 * One connection to one broker or controller. Requests do not wait for earlier responses, and those of one tick are
 * sent in one write. One timer serves all request deadlines and the idle time.
 */
export class BrokerConnection {
  readonly address: BrokerAddress;
  /** The id of the broker, {@link UNKNOWN_NODE_ID} until the owner of the connection sets it. */
  nodeId: number;
  /** `host:port` of the broker. */
  readonly where: string;
  /** By the monotonic clock. */
  readonly openedMs: number;
  readonly #clock: Clock;
  readonly #connection: Connection;
  readonly #receiver: FrameReceiver;
  readonly #reader = new Reader(Buffer.alloc(0));
  readonly #options: ConnectOptions;
  readonly #authentication: Authentication | undefined;
  readonly #idleMaxMs: number;
  readonly #waiting = new ExchangeQueue();
  #versions = BrokerVersions.none;
  #correlationId = 0;
  #outgoing: Chunks = [];
  /** Requests that wait until re-authentication is done, because no other request may come between (KIP-368). */
  #held: Exchange[] | undefined;
  #heldChunks: Chunks = [];
  /** Whether `#outgoing` holds posts, the writes with posts under way, and the calls of {@link posted} that wait for them. */
  #posted = false;
  #postsUnderWay = 0;
  #postWaiters: (() => void)[] = [];
  #hasEverPosted = false;
  /** Whether versions are known and authentication is done. */
  #isReady = false;
  /** Whether the broker has answered a request since then. */
  #isAccepted = false;
  #isRetired = false;
  #retireTimer: Timer | undefined;
  /** Until when the broker reads no requests from this connection, because a quota is exceeded. */
  #throttledUntilMs = 0;
  #timer: Timer | undefined;
  #timerAtMs = Infinity;
  #isLookingAgain = false;
  #usedMs: number;
  #closedBy: WireError | undefined;

  private constructor(address: BrokerAddress, connection: Connection, options: ConnectOptions) {
    this.address = address;
    this.where = addressText(address);
    this.#clock = options.clock;
    this.#connection = connection;
    this.#options = options;
    this.nodeId = options.nodeId ?? UNKNOWN_NODE_ID;
    this.#idleMaxMs = options.idleMaxMs ?? CONNECTION_IDLE_MAX_MS;
    this.openedMs = this.#clock.monotonicMs();
    this.#usedMs = this.openedMs;
    this.#reader.readsNullAsEmpty = options.isNode !== true;
    this.#authentication = options.security?.authentication(this.where);
    const handler = {
      frame: (bytes: Buffer, start: number, end: number) => this.#onFrame(bytes, start, end),
      badFrame: (length: number) => this.#onBadFrame(length),
      closed: (error: Error | undefined) => this.#onClosed(error),
    };
    this.#receiver = new FrameReceiver(handler, FIRST_FRAMES_BYTES_MAX);
    connection.start(this.#receiver);
  }

  /** Connects, asks for the broker's API versions, and authenticates. Throws {@link WireError}. */
  static async open(address: BrokerAddress, options: ConnectOptions): Promise<BrokerConnection> {
    try {
      const connection = await BrokerConnection.#openWithVersions(address, options);
      await connection.#begin();
      return connection;
    } catch (thrown) {
      if (!(thrown instanceof WireError)) throw thrown;
      throw options.asError?.(thrown, BrokerVersions.none) ?? thrown;
    }
  }

  get isOpen(): boolean {
    return this.#closedBy === undefined;
  }

  /** Requests that wait for their responses. */
  get inFlight(): number {
    return this.#waiting.size;
  }

  /** Bytes of requests that have not left this process. */
  get pendingWriteBytes(): number {
    return this.#connection.pendingWriteBytes;
  }

  /** The first and last version that the broker serves, by API key. */
  get versions(): ReadonlyMap<number, readonly [min: number, max: number]> {
    return this.#versions.apis;
  }

  /** API versions and feature levels of the broker. */
  get brokerVersions(): BrokerVersions {
    return this.#versions;
  }

  /** The version in which the API is called, or `undefined` when the broker serves none that this side speaks. */
  versionOf<Req extends Fields, Res extends Fields>(call: ApiCall<Req, Res>): number | undefined {
    return this.#versions.of(call);
  }

  /** Sends a request; resolves with its response, whatever error codes that holds. Rejects with {@link WireError}. */
  request<Req extends Fields, Res extends Fields>(
    call: ApiCall<Req, Res>,
    body: InputOf<Message<Req>>,
    options: RequestOptions,
  ): Promise<ValueOf<Message<Res>>> {
    try {
      if (this.#closedBy !== undefined) throw this.#errorOf(this.#closedBy, call);
      const exchange = this.#exchange(call, options, this.#asError);
      const { promise } = exchange;
      this.#send(exchange, this.#encode(call, exchange.version, body, exchange.correlationId));
      return promise;
    } catch (thrown) {
      if (thrown instanceof WireError) return Promise.reject(this.#asError(thrown));
      return Promise.reject(thrown instanceof Error ? thrown : new Error(String(thrown)));
    }
  }

  /**
   * Like {@link request}, but without a promise or a tick, for a caller with one request at a time. Throws {@link WireError} if the
   * request cannot be sent.
   */
  requestNow<Req extends Fields, Res extends Fields>(
    call: ApiCall<Req, Res>,
    body: InputOf<Message<Req>>,
    timeoutMs: number,
    listener: ResponseListener<ValueOf<Message<Res>>>,
  ): void {
    if (this.#closedBy !== undefined) throw this.#errorOf(this.#closedBy, call);
    const version = this.#versions.of(call);
    if (version === undefined) throw this.#unsupported(call.api);
    const id = this.#nextCorrelationId();
    const exchange = new ListenedExchange(call, version, id, this.#timesOf(timeoutMs), listener);
    this.#send(exchange, this.#encode(call, version, body, id));
  }

  /** Sends a request that has no response, such as Produce with acks 0. See {@link posted}. */
  post<Req extends Fields, Res extends Fields>(
    call: ApiCall<Req, Res>,
    body: InputOf<Message<Req>>,
  ): void {
    if (this.#closedBy !== undefined) throw this.#asError(this.#errorOf(this.#closedBy, call));
    const version = this.#versions.of(call);
    if (version === undefined) throw this.#asError(this.#unsupported(call.api));
    const correlationId = this.#nextCorrelationId();
    const chunks = this.#encode(call, version, body, correlationId);
    this.#usedMs = this.#clock.monotonicMs();
    this.#posted = true;
    this.#hasEverPosted = true;
    this.#renewSessionIfDue();
    if (this.#held !== undefined) pushAll(this.#heldChunks, chunks);
    else this.#write(chunks);
    this.#options.observer?.posted?.(this, { api: call.api, version, correlationId });
  }

  /** Resolves when all posts have left this process, or the connection has ended. */
  posted(): Promise<void> {
    const isDone = !this.#posted && this.#postsUnderWay === 0;
    if (isDone || this.#closedBy !== undefined) return Promise.resolve();
    return new Promise((resolve) => this.#postWaiters.push(resolve));
  }

  /** Closes; requests without a response are rejected with `CLOSED`. */
  close(): void {
    this.#end(new WireError("CLOSED", `the connection to ${this.where} was closed`), "client");
  }

  /** Closes once all requests are answered, or after the time. Other requests are rejected with `CONNECTION_CLOSED`. */
  retire(withinMs = Infinity): void {
    this.#isRetired = true;
    if (this.#waiting.size === 0) this.#endUnused();
    if (withinMs === Infinity || !this.isOpen) return;
    this.#retireTimer ??= this.#clock.setTimer(withinMs, () => {
      const message = `${this.where} has left the cluster and does not answer`;
      this.#end(new WireError("CONNECTION_CLOSED", message), "timeout");
    });
  }

  /** Applies the idle limit before a request takes the connection. After a freeze of the process, the request can come before the timer. */
  closeIfIdle(): void {
    const dueMs = Math.max(this.#usedMs + this.#idleMaxMs, this.#waiting.first?.deadlineMs ?? 0);
    if (this.#clock.monotonicMs() - dueMs > BLOCKED_MS) this.#endUnused();
  }

  /** If the connection has been unused for {@link PROBE_MS}, sends a request. Without a response in that time the connection ends. */
  probeIfIdle(): void {
    if (this.#waiting.size > 0 || this.#clock.monotonicMs() - this.#usedMs < PROBE_MS) return;
    this.request(apiVersionsCall, SOFTWARE, { timeoutMs: PROBE_MS }).catch(() => undefined);
  }

  #endUnused(): void {
    const message = `the connection to ${this.where} is not used any more`;
    this.#end(new WireError("CONNECTION_CLOSED", message), "client");
  }

  readonly #asError = (failure: WireError): Error =>
    this.#options.asError?.(failure, this.#versions) ?? failure;

  /**
   * Connects and asks for the broker's API versions. Some servers close the connection instead of refusing a version of
   * that request, so a client then connects once more and asks in a lower one.
   */
  static async #openWithVersions(
    address: BrokerAddress,
    options: ConnectOptions,
  ): Promise<BrokerConnection> {
    const { nodeId = UNKNOWN_NODE_ID, clusterId, isNode = false } = options;
    const isTargeted = clusterId !== undefined && nodeId !== UNKNOWN_NODE_ID;
    const version = isTargeted ? TARGETED_VERSION : FEATURES_VERSION;
    const open = async (asked: number): Promise<BrokerConnection> => {
      const connection = new BrokerConnection(address, await connect(address, options), options);
      await connection.#closeIfFails(connection.#askForVersions(asked));
      return connection;
    };
    try {
      return await open(version);
    } catch (thrown) {
      const isClosed = thrown instanceof WireError && thrown.code === "CONNECTION_CLOSED";
      if (!isClosed || isNode) throw thrown;
      const second = await open(versionBelow(version)).catch((again: unknown) => {
        throw again instanceof WireError ? thrown : again;
      });
      // A broker that serves the version has closed for another reason, and version 0 would hide the cluster's features.
      const servedVersion = second.versions.get(ApiKey.API_VERSIONS)?.[1] ?? 0;
      if (isTargeted || servedVersion < version) return second;
      second.close();
      throw thrown;
    }
  }

  async #closeIfFails(step: Promise<void>): Promise<void> {
    try {
      await step;
    } catch (thrown) {
      this.close();
      throw thrown;
    }
  }

  /** Authenticates; then the connection takes the requests of callers. */
  async #begin(): Promise<void> {
    await this.#closeIfFails(this.#authenticate(this.#options.timeoutMs));
    this.#receiver.frameBytesMax = RESPONSE_BYTES_MAX;
    this.#isReady = true;
    this.#watchUntil(this.#usedMs + this.#idleMaxMs);
  }

  /** Asks in this version, and in lower ones while the broker refuses it. */
  async #askForVersions(firstVersion: number): Promise<void> {
    let version = firstVersion;
    let frame = await this.#sendApiVersions(version);
    while (version > 0 && this.#decoded(() => refusesVersion(frame))) {
      version = versionBelow(version);
      frame = await this.#sendApiVersions(version);
    }
    const response = this.#decoded(() => decodeVersions(frame, version));
    const { errorCode } = response;
    if (errorCode !== ErrorCode.NONE) {
      throw refused(errorCode, { api: "ApiVersions", broker: this.where });
    }
    this.#versions = BrokerVersions.of(response);
  }

  #sendApiVersions(version: number): Promise<Buffer> {
    const { timeoutMs, clusterId = null, nodeId = UNKNOWN_NODE_ID } = this.#options;
    const body = version < TARGETED_VERSION ? SOFTWARE : { ...SOFTWARE, clusterId, nodeId };
    const id = this.#nextCorrelationId();
    const exchange = new RawExchange(apiVersionsCall.api, version, id, this.#timesOf(timeoutMs));
    const { promise } = exchange;
    this.#sendNow(exchange, this.#encode(apiVersionsCall, version, body, id));
    return promise;
  }

  #timesOf(timeoutMs: number): ExchangeTimes {
    const startedMs = this.#clock.monotonicMs();
    return { startedMs, deadlineMs: startedMs + timeoutMs };
  }

  #decoded<T>(decode: () => T): T {
    try {
      return decode();
    } catch (thrown) {
      throw this.#unreadable(thrown);
    }
  }

  async #authenticate(timeoutMs: number): Promise<void> {
    const channel: LoginChannel = {
      versions: this.#versions,
      send: (call, body, leftMs) => {
        const exchange = this.#exchange(call, { timeoutMs: leftMs });
        const { promise } = exchange;
        this.#sendNow(exchange, this.#encode(call, exchange.version, body, exchange.correlationId));
        return promise;
      },
      sendBare: (api, token, leftMs) => {
        const exchange = new RawExchange(api, 0, NO_CORRELATION_ID, this.#timesOf(leftMs));
        const { promise } = exchange;
        const length = Buffer.alloc(LENGTH_BYTES);
        length.writeInt32BE(token.length);
        this.#receiver.acceptShortFrame();
        this.#sendNow(exchange, [Buffer.concat([length, token])]);
        return promise;
      },
    };
    await this.#authentication?.run(channel, timeoutMs);
  }

  /** Authenticates again on the open connection; requests wait until that is done. */
  #renewSessionIfDue(): void {
    if (this.#held !== undefined || this.#authentication?.isDue !== true) return;
    this.#flush();
    this.#held = [];
    this.#authenticate(this.#options.timeoutMs).then(
      () => this.#sendHeld(),
      (thrown: unknown) => {
        const failure = thrown instanceof WireError ? thrown : undefined;
        const message = `${this.where} did not renew the session`;
        this.#end(failure ?? new WireError("CONNECTION_CLOSED", message, { cause: thrown }));
      },
    );
  }

  #sendHeld(): void {
    const held = this.#held ?? [];
    const chunks = this.#heldChunks;
    this.#held = undefined;
    this.#heldChunks = [];
    for (const exchange of held) this.#waiting.push(exchange);
    if (chunks.length > 0) this.#write(chunks);
  }

  #unsupported({ name: api, key: apiKey }: Api): WireError {
    const range = this.#versions.apis.get(apiKey);
    const served =
      range === undefined ? "does not serve it" : `serves versions ${range[0]} to ${range[1]}`;
    const context = { api, apiKey, broker: this.where, nodeId: this.nodeId };
    return new WireError("UNSUPPORTED_API", `${this.where} ${served}: ${api}`, { context });
  }

  #nextCorrelationId(): number {
    this.#correlationId = (this.#correlationId + 1) & 0x7fff_ffff;
    return this.#correlationId;
  }

  #exchange<Req extends Fields, Res extends Fields>(
    call: ApiCall<Req, Res>,
    { timeoutMs, signal }: RequestOptions,
    asError?: (failure: WireError) => Error,
  ): TypedExchange<Req, Res> {
    if (signal?.aborted === true) {
      throw new WireError("CANCELLED", "cancelled", { cause: signal.reason });
    }
    const version = this.#versions.of(call);
    if (version === undefined) throw this.#unsupported(call.api);
    if (this.#waiting.size >= IN_FLIGHT_REQUESTS_MAX) {
      const message = `${this.where} has ${IN_FLIGHT_REQUESTS_MAX} unanswered requests already`;
      throw new WireError("TIMED_OUT", message, { context: { broker: this.where } });
    }
    const startedMs = this.#clock.monotonicMs();
    const options = { startedMs, deadlineMs: startedMs + timeoutMs, signal, asError };
    return new TypedExchange(call, version, this.#nextCorrelationId(), options);
  }

  #encode<Req extends Fields, Res extends Fields>(
    { api, request }: ApiCall<Req, Res>,
    version: number,
    body: InputOf<Message<Req>>,
    correlationId: number,
  ): Chunks {
    const writer = new Writer();
    writer.take(LENGTH_BYTES);
    codecOf(requestHeader, requestHeaderVersion(api, version)).encode(writer, {
      requestApiKey: api.key,
      requestApiVersion: version,
      correlationId,
      clientId: this.#options.clientId,
    });
    codecOf(request, version).encode(writer, body);
    const length = writer.length - LENGTH_BYTES;
    const chunks = writer.chunks();
    chunks[0]?.writeInt32BE(length, 0);
    return chunks;
  }

  /** Sends a request, after re-authentication if that is due. */
  #send(exchange: Exchange, chunks: Chunks): void {
    this.#usedMs = exchange.startedMs;
    this.#renewSessionIfDue();
    if (this.#held === undefined) {
      this.#sendNow(exchange, chunks);
      return;
    }
    this.#held.push(exchange);
    pushAll(this.#heldChunks, chunks);
    this.#watchUntil(exchange.deadlineMs);
  }

  #sendNow(exchange: Exchange, chunks: Chunks): void {
    if (this.#closedBy !== undefined) {
      exchange.fail(this.#closedBy);
      return;
    }
    this.#options.observer?.sent(this, exchange, chunks);
    this.#waiting.push(exchange);
    if (exchange.deadlineMs < this.#timerAtMs) this.#watchUntil(exchange.deadlineMs);
    const isNext = exchange instanceof ListenedExchange && this.#outgoing.length === 0;
    if (isNext) this.#connection.write(chunks);
    else this.#write(chunks);
  }

  /** Chunks of one tick are sent in one write. */
  #write(chunks: Chunks): void {
    const outgoing = this.#outgoing;
    if (outgoing.length > 0) {
      for (const chunk of chunks) outgoing.push(chunk);
      return;
    }
    this.#outgoing = chunks;
    inMicrotask(this.#flush);
  }

  readonly #flush = (): void => {
    const chunks = this.#outgoing;
    if (chunks.length === 0 || this.#closedBy !== undefined) return;
    this.#outgoing = [];
    if (!this.#posted) {
      this.#connection.write(chunks);
      return;
    }
    this.#posted = false;
    this.#postsUnderWay++;
    this.#connection.write(chunks, () => {
      this.#postsUnderWay--;
      if (this.#postsUnderWay === 0 && !this.#posted) this.#resolvePosted();
    });
  };

  #resolvePosted(): void {
    const waiters = this.#postWaiters;
    this.#postWaiters = [];
    for (const resolve of waiters) resolve();
  }

  /** The caller has no more use for the bytes of any earlier response, so later responses may overwrite them. */
  releaseResponses(): void {
    this.#receiver.release();
  }

  #onFrame(bytes: Buffer, start: number, end: number): boolean {
    const expectedId = this.#waiting.first?.correlationId;
    const correlationId = expectedId === NO_CORRELATION_ID ? expectedId : bytes.readInt32BE(start);
    // Some servers answer a Produce with acks 0.
    if (correlationId !== expectedId && this.#hasEverPosted) return false;
    const exchange = this.#waiting.shift();
    if (exchange === undefined || exchange.correlationId !== correlationId) {
      const failure = notKafka(this.where, `a response without a request (${correlationId})`);
      if (exchange !== undefined) this.#failExchange(exchange, failure);
      this.#end(failure);
      return false;
    }
    const nowMs = this.#clock.monotonicMs();
    // A response that is read after its deadline has waited in the socket, so it says nothing about the connection's present state.
    this.#usedMs = Math.max(this.#usedMs, Math.min(nowMs, exchange.deadlineMs));
    let keepsViews = false;
    if (!exchange.isSettled) {
      this.#reader.reset(bytes, start, end, TRUSTED_HEAP_FACTOR_MAX);
      try {
        keepsViews = exchange.answer(this.#reader);
      } catch (thrown) {
        const failure = this.#unreadable(thrown);
        this.#failExchange(exchange, failure);
        this.#end(failure);
        return false;
      }
    }
    this.#isAccepted ||= this.#isReady;
    if (exchange.throttleTimeMs > 0) this.#throttledUntilMs = nowMs + exchange.throttleTimeMs;
    const durationMs = nowMs - exchange.startedMs;
    this.#options.observer?.answered(this, exchange, { durationMs, bytes: end - start });
    const isDone = this.#waiting.size === 0 && this.#held === undefined;
    if (this.#isRetired && isDone) this.#endUnused();
    return exchange instanceof ListenedExchange ? exchange.deliver() : keepsViews;
  }

  /** The error for a response that cannot be decoded. Throws what is no decoding error: a defect of this program. */
  #unreadable(thrown: unknown): WireError {
    if (!(thrown instanceof MoldauError)) throw thrown;
    return notKafka(this.where, thrown.message, thrown);
  }

  #onBadFrame(lengthBytes: number): void {
    const what = `a frame of ${lengthBytes} bytes`;
    this.#end(isTlsAlert(lengthBytes) ? tlsRequired(this.where) : notKafka(this.where, what));
  }

  #onClosed(error: Error | undefined): void {
    // In TLS 1.3 a refused client certificate shows only after this side has begun to send.
    const failure = tlsFailure(this.where, error);
    if (failure instanceof WireError) {
      this.#end(failure);
      return;
    }
    const because = error === undefined ? "" : `: ${error.message}`;
    const message = `${this.where} closed the connection${because}`;
    this.#end(new WireError("CONNECTION_CLOSED", message, { cause: error }), "peer");
  }

  /** Makes the timer fire at this time or earlier. */
  #watchUntil(atMs: number): void {
    if (atMs >= this.#timerAtMs || this.#closedBy !== undefined) return;
    this.#timer?.cancel();
    this.#timerAtMs = atMs;
    const delayMs = Math.max(0, atMs - this.#clock.monotonicMs());
    this.#timer = this.#clock.setTimer(delayMs, this.#onTimer);
  }

  readonly #onTimer = (): void => {
    const nowMs = this.#clock.monotonicMs();
    const wasBlocked = nowMs - this.#timerAtMs > BLOCKED_MS && this.#options.isNode !== true;
    this.#timerAtMs = Infinity;
    this.#timer = undefined;
    // Timers run before sockets are read, so the response may have arrived while the program blocked the event loop.
    if (wasBlocked && !this.#isLookingAgain) {
      this.#isLookingAgain = true;
      return this.#watchUntil(nowMs + 1);
    }
    this.#isLookingAgain = false;
    let urgent = this.#waiting.earliestDeadline();
    for (const held of this.#held ?? []) {
      if (urgent === undefined || held.deadlineMs < urgent.deadlineMs) urgent = held;
    }
    if (urgent !== undefined) {
      if (urgent.deadlineMs <= nowMs) this.#onTimeout(urgent, nowMs);
      else this.#watchUntil(urgent.deadlineMs);
      return;
    }
    const idleAtMs = this.#usedMs + this.#idleMaxMs;
    if (!this.#isReady || idleAtMs > nowMs) this.#watchUntil(idleAtMs);
    else this.#endUnused();
  };

  /**
   * Responses come in order, so a missing one holds up all later ones: the connection ends. But not while the broker
   * throttles this client, because a new connection would only get around the quota.
   */
  #onTimeout(exchange: Exchange, nowMs: number): void {
    const timeoutMs = Math.round(exchange.deadlineMs - exchange.startedMs);
    const message = `${this.where} did not answer ${exchange.api.name} within ${timeoutMs} ms`;
    this.#failExchange(exchange, new WireError("TIMED_OUT", message));
    if (nowMs < this.#throttledUntilMs) {
      exchange.deadlineMs = this.#throttledUntilMs + timeoutMs;
      this.#onTimer();
      return;
    }
    this.#end(
      new WireError("CONNECTION_CLOSED", `the connection was closed: ${message}`),
      "timeout",
    );
  }

  /** Ends the connection; the first reason counts. `by` is undefined after other failures. */
  #end(reason: WireError, by?: "client" | "peer" | "timeout"): void {
    if (this.#closedBy !== undefined) return;
    this.#closedBy = reason;
    this.#receiver.stop();
    this.#retireTimer?.cancel();
    this.#timer?.cancel();
    this.#timerAtMs = Infinity;
    this.#connection.destroy();
    const failed: Exchange[] = [];
    for (let one = this.#waiting.shift(); one !== undefined; one = this.#waiting.shift()) {
      failed.push(one);
    }
    if (this.#held !== undefined) pushAll(failed, this.#held);
    this.#held = undefined;
    this.#heldChunks = [];
    this.#outgoing = [];
    this.#posted = false;
    this.#postsUnderWay = 0;
    this.#resolvePosted();
    this.#failAll(failed, reason, by === "peer");
    const waitedSinceMs = failed[0]?.startedMs;
    const end = { reason, isLost: by !== "client", isTimeout: by === "timeout", waitedSinceMs };
    if (this.#isReady) this.#options.onClosed?.(this, end);
  }

  /** A peer that closed the connection at the first request may use another security protocol. */
  #failAll(failed: readonly Exchange[], reason: WireError, byPeer: boolean): void {
    const isFirst = this.#isReady && !this.#isAccepted && this.#authentication === undefined;
    if (!byPeer || !isFirst || failed.length === 0 || this.#options.isNode === true) {
      for (const exchange of failed) this.#failExchange(exchange, reason);
      return;
    }
    const { security, timeoutMs } = this.#options;
    const target = { ...this.address, timeoutMs, tls: security?.tls };
    const failWith = (error: WireError): void => {
      for (const exchange of failed) this.#failExchange(exchange, error);
    };
    // Finding a better reason must not take longer than the requests may.
    const leftMs = smallest(failed.map(({ deadlineMs }) => deadlineMs)) - this.#clock.monotonicMs();
    const timer = this.#clock.setTimer(Math.max(0, leftMs), () => failWith(reason));
    void explainClosed(this.where, target, this.#options, reason).then((explained) => {
      timer.cancel();
      failWith(explained);
    });
  }

  #failExchange(exchange: Exchange, reason: WireError): void {
    const error = this.#errorOf(reason, exchange);
    exchange.fail(error);
    const durationMs = this.#clock.monotonicMs() - exchange.startedMs;
    this.#options.observer?.failed(this, exchange, { durationMs, error });
  }

  /** The reason as the error of one request. */
  #errorOf(reason: WireError, { api, version, correlationId }: FailedRequest): WireError {
    return reason.about({
      api: api.name,
      apiKey: api.key,
      apiVersion: version,
      correlationId,
      broker: this.where,
      nodeId: this.nodeId,
    });
  }
}

async function connect(address: BrokerAddress, options: ConnectOptions): Promise<Connection> {
  const { network, timeoutMs, security, nodeId } = options;
  const { host, port } = address;
  const target = { host, port, timeoutMs, tls: security?.tls };
  const broker = addressText(address);
  try {
    return await network.connect(target);
  } catch (thrown) {
    if (thrown instanceof TlsError) security?.onTlsFailed?.(thrown, broker);
    const explained = await explainNoConnection(broker, target, options, thrown);
    if (explained instanceof WireError || !(explained instanceof MoldauError)) throw explained;
    const { message, retriable, remedy } = explained;
    const context = { broker, nodeId };
    const details = { context, retriable, remedy, cause: explained };
    throw new WireError("CONNECTION_FAILED", message, details);
  }
}
