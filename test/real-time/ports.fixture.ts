import { createServer, type Server } from "node:net";

/** Below the ports that the system gives out by itself, and below those that `moldau start --brokers` tries. */
const FIRST_PORT = 12_000;
const PORT_COUNT = 3000;

/**
 * A port for a server whose address has to be known before it starts: Apache Kafka, a voter of a static quorum, a
 * broker that restarts. All other servers listen on port 0.
 *
 * Finding a port free is not enough, because it looks free to other processes too until the server listens, and during
 * each restart. So each port has a guard, {@link PORT_COUNT} ports higher. This process listens on the guard until it
 * ends, and the system lets only one listener have it.
 *
 * @param count With more than one, the result is the first of so many ports in a row.
 */
export async function reservePort(count = 1): Promise<number> {
  let inRow = 0;
  for (let port = FIRST_PORT; port < FIRST_PORT + PORT_COUNT; port++) {
    inRow = (await tryToReserve(port)) ? inRow + 1 : 0;
    if (inRow === count) return port - count + 1;
  }
  throw new Error(`too many of the ${PORT_COUNT} ports from ${FIRST_PORT} on are reserved`);
}

async function tryToReserve(port: number): Promise<boolean> {
  const guard = await listenOn(port + PORT_COUNT);
  if (guard === undefined) return false;
  guard.unref();
  // A program that knows nothing of the guards may use the port.
  const trial = await listenOn(port);
  if (trial === undefined) return false;
  await new Promise((resolve) => trial.close(resolve));
  return true;
}

/** A reserved port for each name. */
export async function reservePorts<Name extends string>(
  names: readonly Name[],
): Promise<Record<Name, number>> {
  const ports: Partial<Record<Name, number>> = {};
  for (const name of names) ports[name] = await reservePort();
  return ports as Record<Name, number>;
}

function listenOn(port: number): Promise<Server | undefined> {
  const server = createServer((socket) => socket.destroy());
  return new Promise((resolve) => {
    server.once("error", () => resolve(undefined));
    server.listen(port, "127.0.0.1", () => resolve(server));
  });
}
