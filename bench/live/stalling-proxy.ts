import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";

/** Forwards connections to a port. While it stalls, it reads nothing from the server, as a browser that hangs. */
export async function startStallingProxy(serverPort: number) {
  const pairs: { viewer: Socket; server: Socket }[] = [];
  const proxy = createServer((viewer) => {
    const server = connect(serverPort, "127.0.0.1");
    pairs.push({ viewer, server });
    viewer.on("error", () => server.destroy());
    server.on("error", () => viewer.destroy());
    viewer.pipe(server).pipe(viewer);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  return {
    port: (proxy.address() as AddressInfo).port,
    /** The connections that it has accepted so far. */
    connections: (): number => pairs.length,
    stall(): void {
      for (const { viewer, server } of pairs) server.unpipe(viewer);
    },
    resume(): void {
      for (const { viewer, server } of pairs) server.unpipe(viewer).pipe(viewer);
    },
    [Symbol.dispose](): void {
      proxy.close();
      for (const socket of pairs.flatMap(({ viewer, server }) => [viewer, server]))
        socket.destroy();
    },
  };
}
