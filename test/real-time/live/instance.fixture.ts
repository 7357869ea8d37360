/** A user's web server with four views. SIGUSR2 cuts its connections, and SIGTERM shuts it down. */
import { createServer } from "node:http";
import { connect } from "../../../src/libraries/client/index.ts";
import { liveView, sendLive } from "../../../src/libraries/live/index.ts";
import { browserModule } from "../../../scripts/build/browser-module.ts";
import { declareTopics, type Selection, type Selections } from "./topics.fixture.ts";

const [bootstrap = "", registry = "", port] = process.argv.slice(2);
const topics = declareTopics(registry);
const kafka = await connect(bootstrap);
const views = {
  drivers: liveView(kafka, topics.drivers, { channel: ({ value }) => value.city }),
  accounts: liveView(kafka, topics.accounts),
  sales: liveView(kafka, topics.sales),
  windows: liveView(kafka, topics.windows, { channel: ({ value }) => value.value?.region }),
};

function select({ topic, key, channel }: Selection) {
  if (channel !== undefined) return views[topic].channel(channel);
  if (key === undefined) return views[topic].all();
  return topic === "drivers" ? views.drivers.key(key) : views[topic].key(String(key));
}

const server = createServer((request, response) => {
  const { pathname, searchParams } = new URL(request.url ?? "", "http://localhost");
  if (pathname === "/live") {
    const selections = Object.entries(JSON.parse(searchParams.get("selections")!) as Selections);
    sendLive(response, Object.fromEntries(selections.map(([name, one]) => [name, select(one)])));
  } else if (pathname === "/browser.js") {
    response.writeHead(200, { "content-type": "text/javascript" }).end(browserModule());
  } else {
    response
      .writeHead(200, { "content-type": "text/html" })
      .end("<!doctype html><title>Live</title>");
  }
});

process.on("SIGUSR2", () =>
  server.getConnections((_, count) => {
    server.closeAllConnections();
    console.log(`cut ${count} connections`);
  }),
);
process.once("SIGTERM", () => {
  server.close();
  void kafka.close();
});
// It does not wait for `ready()`, so viewers also arrive while the views load.
server.listen(Number(port), "127.0.0.1", () => console.log("listening"));
