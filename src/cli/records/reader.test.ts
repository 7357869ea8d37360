import assert from "node:assert/strict";
import { test } from "node:test";
import { clientError, type KafkaError } from "../../client/errors.ts";
import { RecordReader, type RecordSource } from "./reader.ts";

/** Reads from a source whose first poll is stopped by a signal and rejects. */
function read(error: KafkaError): Promise<void> {
  const stop = new AbortController();
  const source: RecordSource = {
    atEnd: false,
    assignment: [],
    position: () => undefined,
    poll() {
      stop.abort();
      return Promise.reject(error);
    },
  };
  const limits = { count: 1, untilEnd: false, idleMs: 1000, until: undefined };
  return new RecordReader(source, limits, undefined, stop.signal).run(
    { monotonicMs: () => 0 },
    () => Promise.resolve(),
  );
}

test("a signal while the consumer joins its group ends reading without an error", async () => {
  await read(clientError("CANCELLED", "the join was cancelled"));
  await read(clientError("CLOSED", "the consumer is closed"));
  await assert.rejects(read(clientError("TIMED_OUT", "no broker responds")), { code: "TIMED_OUT" });
});
