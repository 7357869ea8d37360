/** Starts `frameworks-server.mjs`, and requests its streams as plain text. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { request, type IncomingHttpHeaders, type IncomingMessage } from "node:http";
import { connect, type IncomingHttpStatusHeader } from "node:http2";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { here, installedCopy } from "../../interop/cache.ts";

export const FRAMEWORKS = [
  "http",
  "http2",
  "express",
  "fastify",
  "fastify, async route",
  "fastify, timeout and hook",
  "fastify, web response",
  "hono",
] as const;
export type Framework = (typeof FRAMEWORKS)[number];
type Question =
  | "port"
  | "viewers"
  | "slowLogins"
  | "endSlowLogins"
  | "rowBytes"
  | "peakBytes"
  | "liveBytes"
  | "shutDown"
  | "isClosed";

export const PAGE_ORIGIN = "https://shop.example.test";

/** The folder in which Express, Fastify and React are installed. */
export function libraries(): Promise<string> {
  return installedCopy("live-libraries", join(here, "live-libraries"));
}

export async function startFrameworks(bootstrap: string, names: readonly Framework[]) {
  const program = join(import.meta.dirname, "frameworks-server.mjs");
  const args = [bootstrap, await libraries(), ...names];
  const child = fork(program, args, { execArgv: ["--expose-gc"] });
  const exited = once(child, "exit").then(([code]) => code as number | null);
  const answer = async (): Promise<number> => {
    const first = await Promise.race([once(child, "message"), exited]);
    if (!Array.isArray(first)) throw new Error(`the server has exited with ${first}`);
    return first[0] as number;
  };
  await answer();
  const ask = (name: Framework, question: Question): Promise<number> => {
    child.send({ name, question });
    return answer();
  };
  return {
    ask,
    open: async (name: Framework, user?: string, method = "GET"): Promise<Stream> =>
      new Stream(name, await ask(name, "port"), { user, method }),
    /** Closes only the server, which must not wait until its viewers leave by themselves. */
    async shutDown(name: Framework): Promise<void> {
      await ask(name, "shutDown");
      const isClosed = async (): Promise<boolean> => (await ask(name, "isClosed")) === 1;
      await eventually(nodeClock, "the server closes", isClosed, { everyMs: 10 });
    },
    /** Lets the server close its client, and resolves with the exit code. */
    exit(): Promise<number | null> {
      child.disconnect();
      return exited;
    },
    async [Symbol.asyncDispose](): Promise<void> {
      child.kill("SIGKILL");
      await exited;
    },
  };
}

/** A request with the headers that a browser sends. */
export class Stream implements Disposable {
  text = "";
  hasEnded = false;
  status: number | undefined;
  headers: IncomingHttpHeaders = {};
  body: Readable | undefined;
  #isStalled = false;
  readonly #connection: { destroy(): unknown };

  constructor(
    name: Framework,
    port: number,
    { user, method }: { user: string | undefined; method: string },
  ) {
    const origin = `http://127.0.0.1:${port}`;
    const headers = {
      "accept-encoding": "gzip, deflate, br",
      origin: PAGE_ORIGIN,
      ...(user !== undefined && { cookie: `user=${user}` }),
    };
    const ignore = (): void => undefined;
    if (name === "http2") {
      const session = connect(origin).on("error", ignore);
      const stream = session.request({ ...headers, ":path": "/live", ":method": method });
      stream.on("error", ignore).on("response", (all: IncomingHttpStatusHeader) => {
        this.#receive(all[":status"], all as IncomingHttpHeaders, stream);
      });
      this.#connection = session;
    } else {
      const keptAlive = { ...headers, connection: "keep-alive" };
      const sent = request(`${origin}/live`, { method, headers: keptAlive });
      sent.on("error", ignore).on("response", (response: IncomingMessage) => {
        this.#receive(response.statusCode, response.headers, response.on("error", ignore));
      });
      this.#connection = sent.end();
    }
  }

  /** Reads nothing of the body. */
  stall(): void {
    this.#isStalled = true;
    this.body?.pause();
  }

  [Symbol.dispose](): void {
    this.#connection.destroy();
  }

  #receive(status: number | undefined, headers: IncomingHttpHeaders, body: Readable): void {
    [this.status, this.headers, this.body] = [status, headers, body];
    body.setEncoding("utf8");
    body.on("data", (text: string) => (this.text += text));
    if (this.#isStalled) body.pause();
    body.on("close", () => (this.hasEnded = true));
  }
}
