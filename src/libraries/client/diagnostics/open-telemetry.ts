import { sharedByCopies } from "../../../common/core/package-copies.ts";
import type * as Api from "@opentelemetry/api";
import { moldauVersion } from "../../../common/core/version.ts";
import type { NewHeader } from "../../../common/records/build.ts";
import { KafkaError } from "../errors/errors.ts";

/**
 * Creates spans by OpenTelemetry's conventions for messaging, if the program has `@opentelemetry/api` and has
 * registered a tracer provider. Otherwise nothing is loaded.
 *
 * A producer starts a `send` span for a record and adds its context to the record's headers, in the format of the
 * program's propagator (W3C `traceparent`, `tracestate` and `baggage` by default). A consumer starts a `process` span
 * that continues it.
 */

/** A record about to be sent. */
export interface SendSpanDetails {
  readonly topic: string;
  readonly clientId: string;
  /** `undefined` until the partition is chosen. */
  readonly partition?: number | undefined;
  readonly key?: Uint8Array | null | undefined;
  /** Whether the value is null. */
  readonly tombstone?: boolean | undefined;
}

/** The span of a record that is sent. End it once. */
export interface SendSpan {
  /** The record's headers, including the span's context. */
  readonly headers: readonly NewHeader[];
  /** The record was written. The offset is -1 with acks 0. */
  acknowledged(partition: number, offset: number): void;
  /** The record was stored in an outbox, and has no position yet. */
  stored(): void;
  failed(error: unknown): void;
}

/** Headers for propagators: the last value of a name, and all names. `Headers` of a record has this shape. */
export interface SpanHeaders extends Iterable<{ readonly key: string }> {
  text(name: string): string | undefined;
}

/** A record about to be processed. */
export interface ProcessSpanDetails {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly headers: SpanHeaders;
  readonly key?: Uint8Array | null | undefined;
  readonly tombstone?: boolean | undefined;
}

/** The consumer that processes a record. */
export interface ConsumerDetails {
  readonly clientId: string;
  readonly group?: string | undefined;
}

/** The span of records that are processed. End it once. */
export interface ProcessSpan {
  /** Calls `work` with the span as the active one. Spans that start in it are its children. */
  run<T>(work: () => T): T;
  /** The records were processed, or processing failed with `error`. */
  end(error?: unknown): void;
}

/** Creates spans for producers and consumers. */
export interface Tracing {
  startSend(details: SendSpanDetails, headers: readonly NewHeader[]): SendSpan;
  /** The span is a child of the one whose context is in the record's headers. */
  startProcess(record: ProcessSpanDetails, consumer: ConsumerDetails): ProcessSpan;
  /** One span for several records of one topic, with links to the contexts in their headers. */
  startProcessBatch(records: readonly ProcessSpanDetails[], consumer: ConsumerDetails): ProcessSpan;
}

/** Where all copies of version 1 of the API keep the registered providers. */
const API_GLOBAL = Symbol.for("opentelemetry.js.api.1");
/** Read for every record, so the type is as simple as possible. */
const globals: object = globalThis;
/** Links of one span: the default limit of the SDK. */
const LINKS_MAX = 128;

let tracing: OpenTelemetryTracing | undefined;
let loading: Promise<void> | undefined;
const withoutSpans = sharedByCopies("without-spans", new WeakSet<object>());

/** Stops the spans of a cluster's producers and consumers, because another instrumentation traces their records. */
export function turnSpansOff(cluster: object): void {
  withoutSpans.add(cluster);
}

/**
 * Returns `undefined` unless a provider is registered, and after {@link turnSpansOff} for the cluster. Cheap enough to
 * call for every record, so a provider that is registered later is found.
 */
export function activeTracing(cluster?: object): Tracing | undefined {
  if (!isProviderRegistered()) return undefined;
  if (cluster !== undefined && withoutSpans.has(cluster)) return undefined;
  if (tracing === undefined) void loadTracing();
  return tracing;
}

/** Loads the API if a provider is registered. Never rejects: without the package there are no spans. */
export function loadTracing(): Promise<void> {
  if (tracing !== undefined || !isProviderRegistered()) return Promise.resolve();
  loading ??= loadApi();
  return loading;
}

async function loadApi(): Promise<void> {
  const api = await importApi();
  tracing = api && new OpenTelemetryTracing(api);
}

/** Resolves with `undefined` without the package, which is an optional peer. */
export async function importApi(): Promise<typeof Api | undefined> {
  try {
    // Bundlers accept a missing package only if its import is directly in a `try` block.
    return await import("@opentelemetry/api");
  } catch {
    return undefined;
  }
}

export function isProviderRegistered(kind: "trace" | "metrics" = "trace"): boolean {
  if (!(API_GLOBAL in globals)) return false;
  const registered = globals[API_GLOBAL];
  return typeof registered === "object" && registered !== null && kind in registered;
}

class OpenTelemetryTracing implements Tracing {
  readonly #api: typeof Api;

  constructor(loaded: typeof Api) {
    this.#api = loaded;
  }

  /** Looked up each time, because the program may replace its provider. */
  #tracer(): Api.Tracer {
    return this.#api.trace.getTracer("moldau", moldauVersion);
  }

  startSend(details: SendSpanDetails, headers: readonly NewHeader[]): SendSpan {
    const { context, propagation, trace, SpanKind } = this.#api;
    const { topic, partition, clientId, key, tombstone } = details;
    const attributes: Api.Attributes = {
      ...commonAttributes("send", "send", topic, clientId),
      ...keyAttribute(key),
    };
    if (partition !== undefined) attributes["messaging.destination.partition.id"] = `${partition}`;
    if (tombstone === true) attributes["messaging.kafka.message.tombstone"] = true;
    const options = { kind: SpanKind.PRODUCER, attributes };
    const span = this.#tracer().startSpan(`send ${topic}`, options);
    const carrier: NewHeader[] = [...headers];
    propagation.inject(trace.setSpan(context.active(), span), carrier, headerSetter);
    return new StartedSend(this.#api, span, carrier);
  }

  startProcess(record: ProcessSpanDetails, consumer: ConsumerDetails): ProcessSpan {
    const { context, propagation } = this.#api;
    const { topic, partition, offset, key, tombstone } = record;
    const attributes: Api.Attributes = {
      ...commonAttributes("process", "process", topic, consumer.clientId),
      ...keyAttribute(key),
      "messaging.destination.partition.id": `${partition}`,
      "messaging.kafka.offset": offset,
    };
    if (tombstone === true) attributes["messaging.kafka.message.tombstone"] = true;
    if (consumer.group !== undefined) attributes["messaging.consumer.group.name"] = consumer.group;
    const parent = propagation.extract(context.active(), record.headers, headerGetter);
    return this.#process(topic, { attributes }, parent);
  }

  startProcessBatch(
    records: readonly ProcessSpanDetails[],
    { clientId, group }: ConsumerDetails,
  ): ProcessSpan {
    const { context, propagation, trace, ROOT_CONTEXT } = this.#api;
    const topic = records[0]?.topic ?? "";
    const attributes: Api.Attributes = {
      ...commonAttributes("process", "process", topic, clientId),
      "messaging.batch.message_count": records.length,
    };
    if (group !== undefined) attributes["messaging.consumer.group.name"] = group;
    const links: Api.Link[] = [];
    for (const record of records) {
      if (links.length === LINKS_MAX) break;
      const carried = propagation.extract(ROOT_CONTEXT, record.headers, headerGetter);
      const spanContext = trace.getSpanContext(carried);
      if (spanContext !== undefined) links.push({ context: spanContext });
    }
    return this.#process(topic, { attributes, links }, context.active());
  }

  #process(topic: string, options: Api.SpanOptions, parent: Api.Context): ProcessSpan {
    const { trace, SpanKind } = this.#api;
    const kind = SpanKind.CONSUMER;
    const span = this.#tracer().startSpan(`process ${topic}`, { ...options, kind }, parent);
    return new StartedProcess(this.#api, span, trace.setSpan(parent, span));
  }
}

class StartedSend implements SendSpan {
  readonly headers: readonly NewHeader[];
  readonly #api: typeof Api;
  readonly #span: Api.Span;

  constructor(loaded: typeof Api, span: Api.Span, headers: readonly NewHeader[]) {
    this.#api = loaded;
    this.#span = span;
    this.headers = headers;
  }

  acknowledged(partition: number, offset: number): void {
    this.#span.setAttribute("messaging.destination.partition.id", `${partition}`);
    if (offset >= 0) this.#span.setAttribute("messaging.kafka.offset", offset);
    this.#span.end();
  }

  stored(): void {
    this.#span.end();
  }

  failed(error: unknown): void {
    endWith(this.#api, this.#span, error);
  }
}

class StartedProcess implements ProcessSpan {
  readonly #api: typeof Api;
  readonly #span: Api.Span;
  readonly #context: Api.Context;

  constructor(loaded: typeof Api, span: Api.Span, context: Api.Context) {
    this.#api = loaded;
    this.#span = span;
    this.#context = context;
  }

  run<T>(work: () => T): T {
    return this.#api.context.with(this.#context, work);
  }

  end(error?: unknown): void {
    endWith(this.#api, this.#span, error);
  }
}

function endWith(loaded: typeof Api, span: Api.Span, error: unknown): void {
  if (error !== undefined) {
    const message = error instanceof Error ? error.message : String(error);
    span.setStatus({ code: loaded.SpanStatusCode.ERROR, message });
    span.setAttribute("error.type", errorType(error));
    span.recordException(error instanceof Error ? error : message);
  }
  span.end();
}

function errorType(error: unknown): string {
  if (error instanceof KafkaError) return error.code;
  return error instanceof Error ? error.name : "_OTHER";
}

function commonAttributes(
  name: string,
  type: string,
  topic: string,
  clientId: string,
): Api.Attributes {
  return {
    "messaging.system": "kafka",
    "messaging.operation.name": name,
    "messaging.operation.type": type,
    "messaging.destination.name": topic,
    "messaging.client.id": clientId,
  };
}

/** Only keys that are text become an attribute. */
function keyAttribute(key: Uint8Array | null | undefined): Api.Attributes {
  if (key === null || key === undefined) return {};
  const text = Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString("utf8");
  return text.includes("\ufffd") ? {} : { "messaging.kafka.message.key": text };
}

const headerSetter: Api.TextMapSetter<NewHeader[]> = {
  set(carrier, name, value) {
    const known = carrier.findIndex(({ key }) => key === name);
    const header = { key: name, value: Buffer.from(value, "utf8") };
    if (known < 0) carrier.push(header);
    else carrier[known] = header;
  },
};

const headerGetter: Api.TextMapGetter<SpanHeaders> = {
  keys: (carrier) => [...carrier].map(({ key }) => key),
  get: (carrier, name) => carrier.text(name),
};
