import { activeTracing, type ProcessSpan } from "../diagnostics/open-telemetry.ts";
import type { ConsumerRecord } from "./consumer-record.ts";
import type { RecordSource } from "./record-taker.ts";

type Reader = Pick<RecordSource<unknown, unknown>, "cluster" | "options">;

/** Starts the span of a record or a batch, if OpenTelemetry is active. */
export function startSpan(
  { cluster, options }: Reader,
  given: ConsumerRecord | ConsumerRecord[],
): ProcessSpan | undefined {
  const tracing = activeTracing(cluster);
  if (tracing === undefined) return undefined;
  const consumer = { clientId: cluster.clientId, group: options.group };
  if (Array.isArray(given)) return tracing.startProcessBatch(given, consumer);
  const { topic, partition, offset, headers, keyBytes: key, valueBytes } = given;
  const details = { topic, partition, offset, headers, key, tombstone: valueBytes === null };
  return tracing.startProcess(details, consumer);
}

/** Calls the program's function, in a span if OpenTelemetry is active. */
export function callInSpan<G extends ConsumerRecord | ConsumerRecord[]>(
  core: Reader,
  work: (given: G) => unknown,
  given: G,
): unknown {
  const span = startSpan(core, given);
  return span === undefined ? work(given) : span.run(() => workIn(span, work, given));
}

async function workIn<G>(span: ProcessSpan, work: (given: G) => unknown, given: G): Promise<void> {
  try {
    await work(given);
    span.end();
  } catch (thrown) {
    span.end(thrown);
    throw thrown;
  }
}

export function isThenable(value: unknown): boolean {
  return typeof value === "object" && value !== null && "then" in value;
}
