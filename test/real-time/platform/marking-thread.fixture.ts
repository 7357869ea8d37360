/** A network thread for tests. The first byte of a large frame tells it what to do. */
import { threadId } from "node:worker_threads";
import { serveConnections } from "../../../src/platform/node/network-threads/serve-connections.ts";

serveConnections((frame) => {
  const order = String.fromCodePoint(frame[0]!);
  if (order === "!") throw new Error("the test crashes this thread");
  return order === "-" ? undefined : Float64Array.of(threadId);
});
