/** Serves the real page with the states that a test chooses. Its live views never load. */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { servePage } from "../../../examples/stream-store/page-files.ts";
import type { ShopState } from "../../../examples/stream-store/shop-state.ts";
import { browserModule } from "../../../scripts/build/browser-module.ts";

export interface StagedShop extends AsyncDisposable {
  readonly address: string;
  /** While it is undefined, the shop refuses its connections. */
  stateAt: ((nowMs: number) => ShopState) | undefined;
}

export async function stagedShop(stateAt: StagedShop["stateAt"]): Promise<StagedShop> {
  const server = createServer(({ url = "/" }, response) => {
    if (url === "/moldau-browser.js") {
      response.writeHead(200, { "content-type": "text/javascript" });
      response.end(browserModule());
    } else if (url === "/api/state" && shop.stateAt !== undefined) {
      response.end(JSON.stringify(shop.stateAt(Date.now())));
    } else if (url === "/api/history") {
      response.end("[]");
    } else if (url.startsWith("/api/")) response.writeHead(502).end();
    else servePage(url, response);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const shop: StagedShop = {
    address: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    stateAt,
    async [Symbol.asyncDispose]() {
      server.closeAllConnections();
      await server[Symbol.asyncDispose]();
    },
  };
  return shop;
}
