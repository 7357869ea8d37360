/** Stands in for the servers of tracers on this machine, and reads the spans out of what they receive. */
import { once } from "node:events";
import * as http from "node:http";
import * as https from "node:https";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { unzipSync } from "node:zlib";

export interface Span {
  readonly name: string;
  readonly trace: string;
}

/** The fields in which the four tracers have the name and the trace of a span. */
interface SpanFields {
  readonly name?: string;
  readonly resource?: string;
  readonly trace_id?: string | bigint;
  readonly traceId?: string;
  readonly type?: string;
}

function spansIn(value: unknown): Span[] {
  if (typeof value !== "object" || value === null) return [];
  const { name, resource = "", traceId, trace_id: trace = traceId, type } = value as SpanFields;
  // New Relic reports each root span a second time, as a transaction.
  if (type === "Transaction") return [];
  if (name === undefined || trace === undefined) return Object.values(value).flatMap(spansIn);
  return [{ name: `${name} ${resource}`, trace: String(trace) }];
}

/** New Relic's agent starts only after such a response. The others ignore it. */
const RESPONSE = JSON.stringify({
  return_value: {
    agent_run_id: "1",
    account_id: "1",
    trusted_account_key: "1",
    primary_application_id: "1",
  },
});

export async function startCollector(
  decodeMessagePack: (bytes: Buffer) => unknown,
  tls: https.ServerOptions | undefined,
): Promise<{ readonly url: string; readonly spans: Span[] } & AsyncDisposable> {
  const spans: Span[] = [];
  const decode = ({ headers, url }: http.IncomingMessage, body: Buffer): unknown => {
    if (url?.startsWith("/dogstatsd")) return undefined;
    const bytes = /gzip|deflate/.test(headers["content-encoding"] ?? "") ? unzipSync(body) : body;
    if (headers["content-type"]?.includes("msgpack")) return decodeMessagePack(bytes);
    return String(bytes)
      .split("\n")
      .map((line): unknown => line && JSON.parse(line));
  };
  const serve: http.RequestListener = (request, response) => {
    void buffer(request).then((body) => {
      for (const span of spansIn(decode(request, body))) spans.push(span);
      response.writeHead(request.url?.startsWith("/intake") ? 202 : 200).end(RESPONSE);
    });
  };
  const server = tls === undefined ? http.createServer(serve) : https.createServer(tls, serve);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const url = `${tls === undefined ? "http" : "https"}://127.0.0.1:${port}`;
  return { url, spans, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
}
