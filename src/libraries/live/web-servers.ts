/** Finds the server of a request, because `server.close()` waits for open streams, and Next.js gives a program no moment to end them. */
import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe } from "node:diagnostics_channel";
import { sharedByCopies } from "../../common/core/package-copies.ts";

export interface WebServer {
  readonly listening: boolean;
}

/** A server that gets its connections from elsewhere never listens, and is not closing for that reason. */
const listened = sharedByCopies("listening-servers", new WeakSet<WebServer>());
const current = sharedByCopies("current-server", new AsyncLocalStorage<WebServer>());

subscribe("http.server.request.start", (message) => {
  const { server } = message as { server: WebServer };
  if (server.listening) listened.add(server);
  current.enterWith(server);
});

/** The server of the current request, if that has come to Node's `http` over HTTP/1. */
export function currentServer(): WebServer | undefined {
  return current.getStore();
}

/** Returns a function that tells whether the server has stopped listening. */
export function closingOf(server: WebServer | undefined): () => boolean {
  if (server?.listening === true) listened.add(server);
  return () => server !== undefined && listened.has(server) && !server.listening;
}
