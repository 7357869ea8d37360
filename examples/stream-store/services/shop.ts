/**
 * The shop: an HTTP API for orders, and a page that shows what happens to them. The API answers at once, even if other
 * services or the broker are down.
 */
import type { Server } from "node:http";
import { openLiveViews } from "../live-views.ts";
import { ShopWindow } from "../measuring/shop-window.ts";
import { OrderDesk } from "../order-desk.ts";
import { summaryRoute } from "../page-events.ts";
import { runService } from "../service.ts";
import { shopServer } from "../shop-server.ts";

const PORT = 8090;

await runService("shop", async (service) => {
  const { kafka, stopping, folder, onMessage, send } = service;
  const desk = await OrderDesk.open(kafka, folder);
  const window = new ShopWindow(service, desk);
  onMessage((message) => {
    if (message.kind === "traffic") desk.traffic = message.perSecond;
    if (message.kind === "stage") window.stage = message.stage;
  });
  const server = shopServer({
    desk,
    window,
    views: openLiveViews(kafka),
    sendSummaries: summaryRoute(window, stopping),
    onAction: (action) => send({ kind: "action", action }),
    rerun: async () => (await kafka.admin.rerunDeadLetters("shop.payments", { all: true })).letters,
  });
  const wanted = Number(process.env["SHOP_PORT"] ?? PORT);
  await listen(server, wanted).catch((thrown: Error & { readonly code?: string }) => {
    if (thrown.code !== "EADDRINUSE") throw thrown;
    console.log(`Port ${wanted} is in use, so the shop uses another one.`);
    return listen(server, 0);
  });
  const address = server.address();
  const port = typeof address === "object" && address !== null ? address.port : PORT;
  send({ kind: "ready", address: `http://127.0.0.1:${port}` });
  await window.watch();
  server.closeAllConnections();
  server.close();
  await desk.close();
});

function listen(server: Server, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    server.listen(port, "127.0.0.1", () => {
      server.removeListener("error", reject);
      resolve();
    });
  });
}
