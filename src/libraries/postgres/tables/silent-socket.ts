/** Closes the dead connections of a pool, and leaves a worker's transaction to its `timeoutMs`. */
import { sharedByCopies } from "../../../common/core/package-copies.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import { duration } from "../../client/options/kinds.ts";
import { checkArgument } from "../../client/options/options.ts";

const SILENT_MS = 20_000;
const CHECK_MS_MAX = 1_000;
/** A function that obeys its signal has this long to begin its rollback. */
const ROLLBACK_GRACE_MS = 2_000;
const KEEPALIVE_MS = 10_000;

/** The part of `Socket` from `node:net` that the outbox uses. */
export interface DatabaseSocket {
  readonly bytesRead: number;
  readonly bytesWritten: number;
  setKeepAlive(enable: boolean, initialDelayMs: number): unknown;
  setTimeout(ms: number): unknown;
  on(event: "timeout", listener: () => void): unknown;
  destroy(error: Error): unknown;
}

interface RunningCall {
  readonly clock: Clock;
  readonly beganMs: number;
  readonly timeoutMs: number;
}

const runningCalls = sharedByCopies("outbox-calls", new Set<RunningCall>());

/**
 * Closes a connection to the database that has been silent for `silentMs`, by default 20,000. If the connection may belong to a call of
 * `outbox.worker`, it stays open until that call has ended or reached its `timeoutMs`. Returns the socket, for the option `stream` of pg.
 */
export function closeWhenSilent<Socket extends DatabaseSocket>(
  socket: Socket,
  silentMs = SILENT_MS,
): Socket {
  checkArgument(duration({ min: 1 }), silentMs, "silentMs");
  const checkMs = Math.min(CHECK_MS_MAX, Math.ceil(silentMs / 4));
  let lastBytes = 0;
  let sinceMs = 0;
  socket.on("timeout", () => {
    const bytes = socket.bytesRead + socket.bytesWritten;
    sinceMs = checkMs + (bytes === lastBytes ? sinceMs : 0);
    lastBytes = bytes;
    if (sinceMs < silentMs || mayBelongToCall(sinceMs - checkMs)) socket.setTimeout(checkMs);
    else socket.destroy(new Error("timeout of the connection to the database"));
  });
  socket.setTimeout(checkMs);
  // This ends a dead connection of a worker that has no timeout.
  socket.setKeepAlive(true, KEEPALIVE_MS);
  return socket;
}

/** Call this right after the database has answered a worker's claim, and call the result when the transaction has ended. */
export function keepSockets(clock: Clock, timeoutMs: number): () => void {
  const call = { clock, timeoutMs, beganMs: clock.monotonicMs() };
  runningCalls.add(call);
  return () => void runningCalls.delete(call);
}

/** Most drivers hide the socket of a transaction. But a socket that was silent before a call began cannot be that call's. */
function mayBelongToCall(silentMs: number): boolean {
  return runningCalls.values().some(({ clock, beganMs, timeoutMs }) => {
    const ageMs = clock.monotonicMs() - beganMs;
    return ageMs >= silentMs && ageMs < timeoutMs + ROLLBACK_GRACE_MS;
  });
}
