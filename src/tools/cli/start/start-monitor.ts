import { addressText } from "../../../common/wire/address.ts";
import type { Address } from "../../host/hosted-node.ts";
import type { MonitorHost, MonitorOptions } from "../../host/monitor/monitor-host.ts";
import { NetworkError } from "../../../common/platform/network.ts";
import { PORT_MAX } from "../command-line/common-options.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { parseListenAddress } from "./listen-address.ts";

/** The port has no login, so other machines reach it only if the user names a host. */
const MONITOR_HOST = "127.0.0.1";
/** The usual port of Prometheus' JMX exporter beside Kafka. */
const MONITOR_PORT = 9404;

/** The address of `--monitor`, or else of `MOLDAU_MONITOR`; `undefined` if the port is off. */
export function monitorAddress(
  flag: string | undefined,
  env: Terminal["env"],
): Address | undefined {
  const text = (flag ?? env["MOLDAU_MONITOR"] ?? "").trim();
  const source = flag === undefined ? "MOLDAU_MONITOR" : "--monitor";
  return parseListenAddress(text || "off", source, { host: MONITOR_HOST, port: MONITOR_PORT });
}

/** The value of `--monitor` for a node of `--brokers`: the nodes take the ports from the first one on. */
export function monitorFlagOfNode(first: Address | undefined, index: number): string {
  if (first === undefined) return "off";
  const port = first.port === 0 ? 0 : first.port + index;
  if (port <= PORT_MAX) return addressText({ host: first.host, port });
  throw usageProblem(`each broker needs a monitoring port, and there is none after ${PORT_MAX}`);
}

/** Opens the monitoring port. Its code is loaded only now, so that a node without the port does not pay for it. */
export async function startMonitor(options: MonitorOptions): Promise<MonitorHost> {
  const { hostMonitor } = await import("../../host/monitor/monitor-host.ts");
  try {
    const host = await hostMonitor(options);
    options.logger.info("serving probes and metrics", { monitor: host.url });
    return host;
  } catch (thrown) {
    if (!(thrown instanceof NetworkError)) throw thrown;
    const where = addressText(options);
    throw new Problem("MLD1003", `cannot open the monitoring port ${where}: ${thrown.message}`, {
      remedy: "choose another address with --monitor",
      cause: thrown,
    });
  }
}
