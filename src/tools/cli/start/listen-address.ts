import type { Address } from "../../host/hosted-node.ts";
import { PORT_MAX } from "../command-line/common-options.ts";
import { usageProblem } from "../terminal/problem.ts";

/** Parses `on`, `off`, a port, `host:port` or `[IPv6 address]:port`; `undefined` for `off`. `source` is the flag or variable. */
export function parseListenAddress(
  text: string,
  source: string,
  byDefault: Address,
): Address | undefined {
  if (text === "off") return undefined;
  if (text === "on") return byDefault;
  const match = /^(?:(?:\[([^\]]+)\]|([^:]+)):)?(\d{1,5})$/.exec(text);
  const port = Number(match?.[3]);
  if (match !== null && port <= PORT_MAX)
    return { host: match[1] ?? match[2] ?? byDefault.host, port };
  throw usageProblem(`${source} takes on, off, a port, or host:port, not "${text}"`);
}
