import { shortLived } from "../../common/core/short-lived.ts";
import { AssertionError } from "../../common/core/assert.ts";
import { messageOf } from "../../common/core/errors.ts";
import { PendingResponse } from "../broker/request/answer.ts";
import type { Broker } from "../broker/broker.ts";
import type { Route } from "../broker/handlers/route.ts";
import type { RequestContext } from "../broker/request/request-context.ts";
import { inOneTurn, inTurns, nextTurn } from "../broker/turns/turns.ts";
import type { Clock } from "../../common/platform/clock.ts";
import { ApiKey, apiName } from "../../common/protocol/apis.ts";
import { ErrorCode } from "../../common/protocol/error-code.ts";
import {
  decodeRequestBody,
  decodeRequestBodyInSteps,
  decodeRequestHead,
  encodeResponse,
  encodeResponseInSteps,
  type RequestHead,
} from "../../common/protocol/framing.ts";
import { apiVersionsResponse } from "../../common/protocol/messages/api-versions.ts";
import { ProtocolError } from "../../common/protocol/protocol-error.ts";
import { Reader } from "../../common/protocol/reader.ts";
import type { Exchange, FrameHandler, Outcome, Reply } from "./connections/connection.ts";
import type { RepeatedLines } from "./repeated-lines.ts";
import type { RequestMetrics } from "./request-metrics.ts";
import { countMore, throttleMsOf } from "./request-quotas.ts";
import { durationText } from "../../common/core/quantity-text.ts";

/** Larger requests are decoded in steps, with turns for other connections. */
const LARGE_REQUEST_BYTES = 64 * 1024;
/** Responses with more entries in their lists are encoded in steps. */
const LARGE_RESPONSE_ENTRIES = 1000;
/** A shorter delay only slows a client down. From here on its requests time out by default. */
const BLOCKING_THROTTLE_MS = 30_000;
/**
 * These responses tell a client which broker to use. One that has waited behind another response could name a former leader, and
 * librdkafka before 2.1 would return to it. So these requests are served when the earlier ones have ended, as in Kafka.
 */
const DISCOVERY_APIS: ReadonlySet<number> = new Set([
  ApiKey.METADATA,
  ApiKey.FIND_COORDINATOR,
  ApiKey.DESCRIBE_CLUSTER,
  ApiKey.DESCRIBE_TOPIC_PARTITIONS,
]);

export interface DispatcherOptions {
  readonly broker: Broker;
  readonly lines: RepeatedLines;
  readonly metrics: RequestMetrics;
  /** The APIs of this listener by key. */
  readonly routes: readonly (Route | undefined)[];
  readonly listenerName: string;
  /** Whether the listener is for clients, whose quotas count. */
  readonly hasQuotas: boolean;
  /** An assertion failed: the process must end. */
  readonly onDefect: (error: AssertionError) => void;
}

/**
 * Decodes a request, calls its handler, and encodes the response. A request in an unknown version ends its
 * connection, because there is no format for the response; only ApiVersions is answered in any version
 * (KIP-511). If a handler throws, the connection ends too, and the client tries again on a new one.
 */
export function makeDispatcher(options: DispatcherOptions): FrameHandler {
  return (frame, exchange) => {
    const reader = new Reader(frame);
    let head: RequestHead | undefined;
    let request: unknown;
    let route: Route | undefined;
    const frameBytes = frame.length;
    const isCounted = options.hasQuotas && options.broker.quotas.areSet;
    const startMs = isCounted ? options.broker.clock.monotonicMs() : undefined;
    try {
      head = decodeRequestHead(reader);
      route = routeOf(options.routes, head);
      if (route === undefined) {
        exchange.respond(refuseApiVersions(head, options.routes[ApiKey.API_VERSIONS]));
        return;
      }
      request =
        frame.length > LARGE_REQUEST_BYTES
          ? decodeLarge(options.broker.clock, route, head, reader, exchange)
          : decodeRequestBody(route.request, head.apiVersion, reader);
    } catch (error) {
      refuse(options, head, exchange, error);
      return;
    }
    options.metrics.received(route.key, reader.end);
    const received = { route, head, frameBytes, startMs };
    if (exchange.connection.inFlightRequests > 1 && DISCOVERY_APIS.has(route.key)) {
      const both = Promise.all([request, exchange.waitForTurn()]);
      request = both.then(([decoded]) => decoded);
    }
    if (request instanceof Promise) serveLater(options, received, request, exchange);
    else serve(options, received, request, exchange);
  };
}

/**
 * Decodes a large request. Most consist of records and are decoded in one turn, in the receive buffer. One that
 * takes longer is copied and decoded again in steps.
 */
function decodeLarge(
  clock: Clock,
  { request }: Route,
  { apiVersion }: RequestHead,
  reader: Reader,
  exchange: Exchange,
): unknown {
  const { bytes, heapBytesLeft, offset } = reader;
  const inTime = inOneTurn(clock, decodeRequestBodyInSteps(request, apiVersion, reader));
  if (inTime !== undefined) return inTime.value;
  const copy = new Reader(Buffer.from(bytes), offset);
  copy.heapBytesLeft = heapBytesLeft;
  exchange.holdNext();
  // This turn is used up.
  return nextTurn(clock).then(() =>
    inTurns(clock, decodeRequestBodyInSteps(request, apiVersion, copy)),
  );
}

/** What is known of a request before its body. */
interface Received {
  readonly route: Route;
  readonly head: RequestHead;
  readonly frameBytes: number;
  /** When its handling began; only measured while there are quotas. */
  readonly startMs: number | undefined;
}

/** Serves a request that is still being decoded, or that waits for its turn. */
function serveLater(
  options: DispatcherOptions,
  received: Received,
  request: Promise<unknown>,
  exchange: Exchange,
): void {
  request.then(
    (value) => {
      const startMs =
        received.startMs === undefined ? undefined : options.broker.clock.monotonicMs();
      serve(options, { ...received, startMs }, value, exchange);
    },
    (error: unknown) => refuse(options, received.head, exchange, error),
  );
}

/** The route of a request; `undefined` for an unknown version of ApiVersions. */
function routeOf(routes: DispatcherOptions["routes"], head: RequestHead): Route | undefined {
  const { api, apiVersion } = head;
  const route = routes[api.key];
  if (route === undefined) throw unsupported("this listener does not serve it");
  if (apiVersion >= route.lowestVersion && apiVersion <= route.maxVersion) return route;
  if (api.key === ApiKey.API_VERSIONS) return undefined;
  throw unsupported(`this node serves versions ${route.lowestVersion} to ${route.maxVersion}`);
}

function unsupported(message: string): ProtocolError {
  return new ProtocolError("UNSUPPORTED_VERSION", message);
}

function serve(
  options: DispatcherOptions,
  received: Received,
  request: unknown,
  exchange: Exchange,
): void {
  const { route, head } = received;
  const context: RequestContext = {
    apiKey: route.key,
    apiVersion: head.apiVersion,
    correlationId: head.correlationId,
    clientId: head.clientId ?? "",
    listenerName: options.listenerName,
    clientAddress: exchange.connection.remoteAddress,
    clientPort: exchange.connection.remotePort,
    principal: exchange.connection.principal,
    connection: exchange.connection,
    verifiedBatches: exchange.verifiedBatches,
    access: undefined,
    onSent: undefined,
    onClosed: undefined,
    holdsNext: false,
    isExempt: false,
  };
  const { broker } = options;
  const arrivedMs = broker.observer?.arrived(route.key);
  const served: Served = { arrivedMs, options, received, route, context, exchange, handledMs: -1 };
  try {
    const answered = route.handle(request, context, options.broker);
    if (received.startMs !== undefined) served.handledMs = handledMsOf(served);
    if (answered instanceof PendingResponse) {
      answered.onComplete(
        (value) => answer(served, value),
        (error) => fail(served, error),
      );
      // The handler may set another callback while it waits.
      exchange.onClosed = shortLived(() => context.onClosed?.());
    } else if (answered instanceof Promise) {
      if (context.holdsNext) {
        exchange.holdNext();
        context.releaseNext = shortLived(() => exchange.releaseNext());
      }
      exchange.onClosed = shortLived(() => context.onClosed?.());
      answered.then(
        (value: unknown) => answer(served, value),
        (error: unknown) => fail(served, error),
      );
    } else {
      answer(served, answered);
    }
  } catch (error) {
    fail(served, error);
  }
}

/** A request that its handler is working on. */
interface Served {
  /** When it arrived; only measured while a console or a scraper reads latencies. */
  readonly arrivedMs: number | undefined;
  readonly options: DispatcherOptions;
  readonly received: Received;
  readonly route: Route;
  readonly context: RequestContext;
  readonly exchange: Exchange;
  /** How long the handler has worked until it returned, while there are quotas. */
  handledMs: number;
}

function handledMsOf({ options, received }: Served): number {
  return options.broker.clock.monotonicMs() - (received.startMs ?? 0);
}

/** Encodes a response while there are quotas. */
function count(served: Served, value: unknown): Outcome | Promise<Outcome> {
  const { clock, quotas } = served.options.broker;
  const response = throttle(served, value);
  const startMs = clock.monotonicMs();
  const outcome = encode(served, response);
  countMore(quotas, served.context, clock.monotonicMs() - startMs);
  return outcome;
}

/** Delays the client if it has exceeded a quota. Returns the response with the time. */
function throttle(served: Served, value: unknown): unknown {
  const { options, received, context, exchange, handledMs } = served;
  const counted = { frameBytes: received.frameBytes, handledMs };
  const throttleTimeMs = throttleMsOf(options.broker.quotas, context, value, counted);
  if (throttleTimeMs === 0) return value;
  exchange.connection.mute(throttleTimeMs);
  if (throttleTimeMs >= BLOCKING_THROTTLE_MS) {
    const detail = `a quota delays it by ${durationText(throttleTimeMs)} after one ${apiName(context.apiKey)} request`;
    options.broker.blockedClients.refused(context, {
      rule: "quota",
      detail,
      delayMs: throttleTimeMs,
    });
  }
  return typeof value === "object" ? { ...value, throttleTimeMs } : value;
}

function answer(served: Served, value: unknown): void {
  if (served.arrivedMs !== undefined) {
    served.options.broker.observer?.answeredRequest(served.route.key, served.arrivedMs);
  }
  served.options.metrics.errors?.count(served.route.key, value);
  let outcome: Outcome | Promise<Outcome>;
  try {
    outcome = served.received.startMs === undefined ? encode(served, value) : count(served, value);
  } catch (error) {
    fail(served, error);
    return;
  }
  if (outcome instanceof Promise) {
    outcome.then(
      (later) => served.exchange.respond(later),
      (error: unknown) => fail(served, error),
    );
  } else {
    served.exchange.respond(outcome);
  }
}

function encode(served: Served, value: unknown): Outcome | Promise<Outcome> {
  if (value === "none" || value === "close") return value;
  const { options, route, context, exchange } = served;
  const { apiVersion, correlationId } = context;
  // `route` makes sure that the handler's value has the type of the response.
  const response = value as object;
  if (!hasManyEntries(response, LARGE_RESPONSE_ENTRIES)) {
    const chunks = encodeResponse(route.response, apiVersion, correlationId, response);
    return { chunks, onSent: context.onSent };
  }
  const chunks = inTurns(
    options.broker.clock,
    encodeResponseInSteps(route.response, apiVersion, correlationId, response),
    () => exchange.holdNext(),
  );
  return chunks instanceof Promise
    ? chunks.then((later) => ({ chunks: later, onSent: context.onSent }))
    : { chunks, onSent: context.onSent };
}

/**
 * Whether the lists of a response, with the lists in their entries, have more than `most` entries. It runs for
 * every response, so it reads the fields with `for … in`, which allocates nothing.
 */
function hasManyEntries(response: object, most: number): boolean {
  const fields = response as Record<string, unknown>;
  let count = 0;
  for (const name in fields) {
    const list = fields[name];
    if (!Array.isArray(list)) continue;
    count += list.length;
    for (let i = 0; i < list.length && count <= most; i++) {
      const entry: unknown = list[i];
      if (typeof entry !== "object" || entry === null) break;
      count += entriesOf(entry as Record<string, unknown>);
    }
    if (count > most) return true;
  }
  return false;
}

/** The number of entries in the lists of an object. */
function entriesOf(fields: Record<string, unknown>): number {
  let count = 0;
  for (const name in fields) {
    const list = fields[name];
    if (Array.isArray(list)) count += list.length;
  }
  return count;
}

/** The request can't be decoded, or this listener does not serve it. */
function refuse(
  options: DispatcherOptions,
  head: RequestHead | undefined,
  exchange: Exchange,
  error: unknown,
): void {
  const request = head === undefined ? "a request" : `${apiName(head.api.key)} v${head.apiVersion}`;
  const message = `closing a connection: ${request} cannot be served: ${messageOf(error)}`;
  const client = clientOf(exchange);
  if (error instanceof ProtocolError && error.code === "UNSUPPORTED_VERSION") {
    const { remoteAddress: clientAddress, principal } = exchange.connection;
    const detail = `the listener does not serve ${request}`;
    options.broker.blockedClients.refused(
      { clientAddress, principal },
      { rule: "version", detail },
    );
  }
  if (error instanceof ProtocolError) options.lines.warn("unserved", message, { client });
  else options.lines.error("undecodable", message, { client, error });
  exchange.respond("close");
}

/** The handler threw an error, or its response can't be encoded. */
function fail({ options, context, exchange }: Served, error: unknown): void {
  context.onSent?.();
  const name = apiName(context.apiKey);
  options.lines.error(
    `failed ${name}`,
    `closing a connection: ${name} v${context.apiVersion} failed: ${messageOf(error)}`,
    { client: clientOf(exchange), error },
  );
  exchange.respond("close");
  if (error instanceof AssertionError) options.onDefect(error);
}

function clientOf({ connection }: Exchange): string {
  return `${connection.remoteAddress}:${connection.remotePort}`;
}

/** The response to an unknown version of ApiVersions, in version 0, which every client reads. */
function refuseApiVersions(head: RequestHead, route: Route | undefined): Reply {
  const { minVersion = 0, maxVersion = 0 } = route ?? {};
  const value = {
    errorCode: ErrorCode.UNSUPPORTED_VERSION,
    apiKeys: [{ apiKey: ApiKey.API_VERSIONS, minVersion, maxVersion }],
  };
  return {
    chunks: encodeResponse(apiVersionsResponse, 0, head.correlationId, value),
    onSent: undefined,
  };
}
