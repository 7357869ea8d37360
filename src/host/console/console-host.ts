import type { Clock, Timer } from "../../platform/clock.ts";
import type {
  HttpListener,
  HttpListenOptions,
  HttpService,
  ServerCertificate,
} from "../../platform/http-server.ts";
import { NetworkError } from "../../platform/network.ts";
import type { ClustersHostOptions, ConsoleHostOptions, ListenOptions } from "./console-options.ts";
import type { OpenConsole } from "./open-console.ts";

/** Where the console listens by default. */
export const CONSOLE_HOST = "127.0.0.1";
export const CONSOLE_PORT = 8080;
/** How often the console reads its certificate again. */
export const RENEW_EVERY_MS = 10_000;

/** A console that listens for browsers. */
export interface ConsoleHost {
  readonly host: string;
  readonly port: number;
  /** Its address for browsers. */
  readonly url: string;
  close(): Promise<void>;
}

/**
 * Listens for the console. The client and the console itself are loaded with the first connection, so that a broker
 * starts fast and an unused console costs nothing.
 */
export async function hostConsole(
  options: ConsoleHostOptions | ClustersHostOptions,
): Promise<ConsoleHost> {
  const { platform, logger, tls } = options;
  let opened: OpenConsole | undefined;
  let renewal: Timer | undefined;
  const open = async (): Promise<HttpService> => {
    const certificate = await tls?.();
    const { openConsole } = await import("./open-console.ts");
    opened ??= await openConsole(options);
    if (tls !== undefined) renewal ??= renewRegularly(platform.clock, listener, tls);
    return { handle: opened.handle, certificate };
  };
  const onFailed = (error: unknown): void =>
    logger.error("the console cannot be opened", { error });
  const listener = await listen(options, { open, onFailed });
  return {
    host: options.host,
    port: listener.port,
    url: urlOf(options, listener.port),
    async close() {
      await listener.close();
      renewal?.cancel();
      await opened?.close();
    },
  };
}

async function listen(
  { platform: { httpServer }, host, port, mayMove }: ListenOptions,
  service: Pick<HttpListenOptions, "open" | "onFailed">,
): Promise<HttpListener> {
  try {
    return await httpServer.listen({ ...service, host, port });
  } catch (thrown) {
    const isInUse = thrown instanceof NetworkError && thrown.code === "EADDRINUSE";
    if (!isInUse || !mayMove) throw thrown;
    return httpServer.listen({ ...service, host, port: 0 });
  }
}

function urlOf({ host, names, tls }: ListenOptions, port: number): string {
  const isAnyHost = host === "0.0.0.0" || host === "::";
  const known = (isAnyHost ? names?.find((one) => one !== "") : undefined) ?? host;
  const name = known.includes(":") ? `[${known}]` : known;
  return `${tls === undefined ? "http" : "https"}://${name}:${port}`;
}

/** Uses new certificates in the same files. */
function renewRegularly(
  clock: Clock,
  listener: HttpListener,
  read: () => Promise<ServerCertificate>,
): Timer {
  const renew = (): void => {
    read()
      .then((certificate) => listener.setCertificate(certificate))
      // Files that are being replaced; the old certificate is used until they are complete.
      .catch(() => undefined);
    timer = clock.setTimer(RENEW_EVERY_MS, renew);
  };
  let timer = clock.setTimer(RENEW_EVERY_MS, renew);
  return { cancel: () => timer.cancel() };
}
