import type { Logger } from "../../../common/logging/logger.ts";
import type { HostPlatform } from "../../../common/platform/host-platform.ts";
import { addressText } from "../../../common/wire/address.ts";
import type { Address } from "../hosted-node.ts";
import { NodeMonitor } from "./node-monitor.ts";
import { ScrapeBodies } from "./scrape-bodies.ts";

export interface MonitorOptions extends Address {
  readonly platform: HostPlatform;
  readonly logger: Logger;
}

/** The port for the probes and the metrics of one node. */
export interface MonitorHost {
  readonly url: string;
  readonly monitor: NodeMonitor;
  close(): Promise<void>;
}

const METRICS_TYPE = "text/plain; version=0.0.4; charset=utf-8";

/**
 * Serves `/livez`, `/readyz` and `/metrics` without a login and under any host name.
 * @throws NetworkError if the port cannot be opened
 */
export async function hostMonitor(options: MonitorOptions): Promise<MonitorHost> {
  const { platform, logger, host, port } = options;
  const monitor = new NodeMonitor(platform);
  const bodies = new ScrapeBodies(platform.clock);
  const onFailed = (error: unknown): void =>
    logger.error("a request to the monitoring port failed", { error });
  const handle = (request: Request): Promise<Response> =>
    answer(monitor, bodies, request).catch((error: unknown) => {
      onFailed(error);
      return text(500, "the request failed; the log of the node has the reason");
    });
  const open = () => Promise.resolve({ handle });
  const listener = await platform.httpServer.listen({ host, port, open, onFailed });
  return {
    url: `http://${addressText({ host, port: listener.port })}`,
    monitor,
    close() {
      monitor.close();
      return listener.close();
    },
  };
}

async function answer(
  monitor: NodeMonitor,
  bodies: ScrapeBodies,
  { method, url }: Request,
): Promise<Response> {
  if (method !== "GET" && method !== "HEAD") {
    return text(405, "this port takes only GET and HEAD", { allow: "GET, HEAD" });
  }
  switch (new URL(url).pathname) {
    case "/livez":
      return text(200, "ok");
    case "/readyz": {
      const reason = monitor.whyNotReady();
      return reason === undefined ? text(200, "ok") : text(503, reason);
    }
    case "/metrics":
      return new Response(method === "HEAD" ? null : bodies.of(await monitor.scrape()), {
        headers: { "content-type": METRICS_TYPE },
      });
    default:
      return text(404, "this port serves /livez, /readyz and /metrics");
  }
}

function text(status: number, line: string, headers: Record<string, string> = {}): Response {
  return new Response(`${line}\n`, {
    status,
    headers: { "content-type": "text/plain; charset=utf-8", ...headers },
  });
}
