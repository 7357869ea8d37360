/** A web server with one route for each component of a page, and tabs of one browser that watch these routes. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import type { BrowserContext, Page } from "playwright-core";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { topic, type Kafka } from "../../../src/libraries/client/index.ts";
import { liveView, sendLive, type LiveView } from "../../../src/libraries/live/index.ts";
import { browserModule } from "../../../scripts/build/browser-module.ts";

/** Chromium maps this name to 127.0.0.1, and does not take it for a secure context. */
export const INSECURE_HOST = "tools.example.test";
const COMPONENTS = [0, 1, 2, 3, 4, 5];
const notes = topic("notes", { key: "string", value: "string" });

/** `shown` has the current value of each component, and `seen` all that they have ever shown. */
const PAGE = `<!doctype html><script type="module">
  import { watchLive } from "/browser.js";
  Object.assign(globalThis, { shown: [], seen: [], ends: [] });
  const query = new URLSearchParams(location.search);
  const paths = Array.from({ length: query.get("count") }, (_, index) => "/live/" + index);
  for (const [index, path] of [...paths, ...query.getAll("also")].entries())
    watchLive(path, ({ note }) => {
      const values = [...(note?.rows.values() ?? [])];
      seen.push(...values);
      if (index < paths.length) shown[index] = note?.stale === false ? values.join() : null;
    }).then((end) => ends.push(end));
</script>`;

export class NotesServer implements AsyncDisposable {
  /** The number of requests for streams. */
  requests = 0;
  port = 0;
  readonly view: LiveView;
  readonly #kafka: Kafka;
  readonly #script = browserModule();
  #server: Server | undefined;
  #version = 0;

  constructor(kafka: Kafka) {
    this.#kafka = kafka;
    this.view = liveView(kafka, notes);
  }

  readonly answer = (
    { url = "", method, headers }: IncomingMessage,
    response: ServerResponse,
  ): void => {
    const [, kind = "", component] = url.split(/[/?]/);
    const user = /user=(\w+)/.exec(headers.cookie ?? "")?.[1];
    if (kind === "live") {
      if (method === "GET") this.requests++;
      sendLive(response, { note: this.view.key(`${user}/${component}`) });
    } else if (kind === "browser.js")
      response.writeHead(200, { "content-type": "text/javascript" }).end(this.#script);
    else if (kind !== "hung") response.writeHead(200, { "content-type": "text/html" }).end(PAGE);
  };

  async listen(port = this.port): Promise<this> {
    this.#server = createServer(this.answer).listen(port, "127.0.0.1");
    await once(this.#server, "listening");
    this.port = (this.#server.address() as AddressInfo).port;
    return this;
  }

  async stop(): Promise<void> {
    await this.#server?.[Symbol.asyncDispose]();
    this.#server = undefined;
  }

  /** Gives each component of both users a new value. */
  async write(): Promise<void> {
    const version = ++this.#version;
    const keys = ["ann", "bob"].flatMap((user) => COMPONENTS.map((index) => `${user}/${index}`));
    const records = keys.map((key) => ({ key, value: `${key} ${version}` }));
    await this.#kafka.producer().sendAll(notes, records);
  }

  /** Waits until each component of these tabs has the user's newest value. Meanwhile, each tab makes other requests. */
  async untilCurrent(tabs: readonly Page[], user = "ann"): Promise<void> {
    await eventually(nodeClock, "all components are current", async () => {
      await assertAnswered(tabs);
      for (const tab of tabs) {
        const count = Number(new URL(tab.url()).searchParams.get("count"));
        const newest = COMPONENTS.slice(0, count).map((one) => `${user}/${one} ${this.#version}`);
        assert.deepEqual(await tab.evaluate("[shown, ends]"), [newest, []]);
      }
      return true;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.view.close();
    this.#server?.closeAllConnections();
    await this.stop();
  }
}

/** A request without a free connection would wait for the end of a stream, which takes minutes. */
export async function assertAnswered(tabs: readonly Page[]): Promise<void> {
  const ask = `fetch("/other", { cache: "no-store", signal: AbortSignal.timeout(15_000) }).then(({ status }) => status)`;
  for (const status of await Promise.all(tabs.map((tab) => tab.evaluate(ask))))
    assert.equal(status, 200);
}

export function logIn(context: BrowserContext, origin: string, user: string): Promise<void> {
  return context.addCookies([{ name: "user", value: user, url: origin }]);
}

/** Each tab is visible, as in a window of its own. */
export async function openTabs(context: BrowserContext, url: string, count = 1): Promise<Page[]> {
  const tabs: Page[] = [];
  while (tabs.length < count) {
    tabs.push(await context.newPage());
    await tabs.at(-1)!.goto(url);
  }
  return tabs;
}
