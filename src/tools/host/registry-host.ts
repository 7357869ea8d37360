import { isForwarded } from "../console/http/forwarding.ts";
import { isLocalHost } from "../console/http/sharing.ts";
import type { HttpHandler } from "../../common/platform/http-server.ts";
import { refusal } from "../registry/registry-responses.ts";
import { isWrongLogin } from "../console/sessions/wrong-login.ts";
import type { HostPlatform } from "../../common/platform/host-platform.ts";
import type { Disk } from "../../common/platform/disk.ts";
import { registryServer, type RegistryMeans } from "../registry/registry-server.ts";
import { SchemaThreads } from "../registry/work/schema-threads.ts";
import type { Logger } from "../../common/logging/logger.ts";
import { handshakeLog, renewRegularly } from "./certificate-renewal.ts";
import type { ConsoleAccess } from "./console/console-access.ts";
import { addressText } from "../../common/wire/address.ts";
import type { OwnRegistry } from "./console/own-registry.ts";

const ID_FILE = "schema-registry-ids.json";
const FORWARDED =
  "The registry has no logins, so it refuses requests that come through a proxy. To share it, start it with " +
  "--schema-registry 0.0.0.0:8081. If the proxy authenticates its clients, pass --console-login off.";

/** Where a schema registry listens, and how it reaches its cluster. With `logIn` each request needs a login. */
export interface RegistryHostOptions extends Pick<ConsoleAccess, "connect" | "logIn" | "tls"> {
  readonly platform: Pick<HostPlatform, "httpServer" | "clock" | "threads">;
  /** The directory of the node, in which the registry remembers the ids that it has seen. */
  readonly data?: { readonly disk: Disk; readonly directory: string } | undefined;
  readonly host: string;
  /** 0 for any free port. */
  readonly port: number;
  /** The operator has switched logins off, so the clients of a proxy need none either. */
  readonly servesProxies?: boolean;
  readonly logger: Logger;
}

/** A schema registry that listens for clients. */
export interface RegistryHost extends OwnRegistry {
  readonly needsLogin: boolean;
  close(): Promise<void>;
}

/** The threads in which the registry of a node parses schemas, and the file in which it remembers ids. */
export function registryMeansOf({
  platform,
  data,
}: Pick<RegistryHostOptions, "platform" | "data">): RegistryMeans {
  return {
    runner: platform.threads && new SchemaThreads(platform.threads, platform.clock),
    idFile: data && { disk: data.disk, path: `${data.directory}/${ID_FILE}` },
  };
}

/** Listens for a schema registry. Rejects with `NetworkError` if the port cannot be used. */
export async function hostRegistry(options: RegistryHostOptions): Promise<RegistryHost> {
  const { platform, host, port, logger, connect, logIn, tls } = options;
  const { clock } = platform;
  const needsLogin = logIn !== undefined;
  let certificate = await tls?.();
  const registry = registryServer(
    logger,
    {
      needsLogin,
      isWrongLogin,
      async connect(login) {
        const kafka = login === undefined ? await connect?.() : (await logIn?.(login))?.kafka;
        if (kafka === undefined) throw new Error("the registry has no way to connect");
        return kafka;
      },
    },
    registryMeansOf(options),
  );
  // On other interfaces, a registry has no logins only if other machines can use the brokers without one too.
  const isPrivate = !needsLogin && isLocalHost(host) && options.servesProxies !== true;
  const handle: HttpHandler = async (request, exchange) =>
    isPrivate && isForwarded(request, exchange) ? refusal(403, FORWARDED) : registry.fetch(request);
  const listener = await platform.httpServer.listen({
    host,
    port,
    open: () => Promise.resolve({ handle, certificate }),
    onFailed: (error) => logger.error("the schema registry cannot be opened", { error }),
    onHandshakeFailed: handshakeLog("the schema registry", logger, clock),
  });
  // The variable is renewed too, because the first connection may come after a renewal.
  const renewal = tls && renewRegularly(clock, listener, async () => (certificate = await tls()));
  return {
    url: `${certificate === undefined ? "http" : "https"}://${addressText({ host, port: listener.port })}`,
    needsLogin,
    servedWith: registry.servedWith,
    async close() {
      renewal?.cancel();
      await listener.close();
      await registry.close();
    },
  };
}
