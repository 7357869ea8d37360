/** Shared code of all services: connects to the broker, talks to the supervisor and shuts down cleanly. */
import { join } from "node:path";
import { connect, type Headers, type Kafka } from "moldau/client";
import type { App } from "moldau/streams";
import type { FromService, ToService } from "./messages.ts";

/** What a running service can use. */
export interface Service {
  readonly kafka: Kafka;
  /** The name of this instance, such as `payments-2`. */
  readonly name: string;
  /** Aborted when the service has to stop. Workers and consumers end then. */
  readonly stopping: AbortSignal;
  /** Folder for databases. */
  readonly folder: string;
  /** Registers a listener for messages from the supervisor. */
  readonly onMessage: (take: (message: ToService) => void) => void;
  readonly send: (message: FromService) => void;
}

/** Connects a service, runs it until it has to stop, and closes its connections. */
export async function runService(
  serviceName: string,
  run: (service: Service) => Promise<void>,
): Promise<void> {
  const stop = new AbortController();
  process.on("SIGTERM", () => stop.abort());
  // A terminal sends Ctrl-C to all processes. Ignore it, because the supervisor stops the services in order.
  for (const signal of ["SIGINT", "SIGHUP"] as const) process.on(signal, () => undefined);
  // The supervisor has exited.
  process.on("disconnect", () => stop.abort());
  const send = (message: FromService): void => {
    // The callback ignores a write that fails because the supervisor has just exited.
    if (process.connected) process.send?.(message, undefined, undefined, () => undefined);
  };
  const name = process.env["CLIENT_ID"] ?? serviceName;
  const kafka = await connect(process.env["BOOTSTRAP"] ?? "localhost:9092", { clientId: name });
  const service: Service = {
    kafka,
    name,
    stopping: stop.signal,
    folder: process.env["STATE_FOLDER"] ?? ".",
    onMessage: (take) => process.on("message", (message) => take(message as ToService)),
    send,
  };
  try {
    await run(service);
  } catch (thrown) {
    // Errors are expected if the service is stopped while it starts.
    if (!stop.signal.aborted) throw thrown;
  } finally {
    await kafka.close();
  }
  if (process.connected) process.disconnect!();
}

/** Runs a stream program as a service. */
export function runStreams(serviceName: string, app: App): Promise<void> {
  return runService(serviceName, async ({ kafka, name, folder, stopping, send }) => {
    const running = await app.start(kafka, { folder: join(folder, name), signal: stopping });
    send({ kind: "ready" });
    await running.ended;
  });
}

/** Headers of an event: the service that wrote it, and the trace of the event that caused it. */
export function headersFrom(
  source: string,
  cause: Headers,
): { readonly source: string; readonly traceparent: string } {
  return { source, traceparent: cause.text("traceparent") ?? "" };
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
