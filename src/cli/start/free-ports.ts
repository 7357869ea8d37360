import { createServer } from "node:net";
import { nodePlatform } from "../../platform/node/platform.ts";

/** Below the range that operating systems use for outgoing connections. */
const PORTS_FROM = 20_000;
const PORTS_TO = 32_000;
const REMEMBERED_MAX = 1000;

/** The latest ports that were given out. Nothing may listen on them yet, so they look free. */
let given: readonly number[] = [];

/** The first of so many free ports in a row on this machine, at a random place: another cluster gets others. */
export async function freePorts(count: number): Promise<number> {
  for (;;) {
    const first = PORTS_FROM + nodePlatform.random.below(PORTS_TO - PORTS_FROM - count);
    const ports = Array.from({ length: count }, (_, index) => first + index);
    if (ports.some((port) => given.includes(port))) continue;
    given = [...given, ...ports].slice(-REMEMBERED_MAX);
    if ((await Promise.all(ports.map(isFree))).every(Boolean)) return first;
  }
}

function isFree(port: number): Promise<boolean> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}
