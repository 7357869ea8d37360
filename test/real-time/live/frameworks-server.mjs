/** Serves a view of the topic "notes" with each named framework. Only a request with the cookie `user` gets it. */
import { once } from "node:events";
import { createServer } from "node:http";
import { createServer as createHttp2Server } from "node:http2";
import { createRequire } from "node:module";
import { setImmediate } from "node:timers/promises";
import { connect, topic } from "../../../src/libraries/client/index.ts";
import { liveResponse, liveView, sendLive } from "../../../src/libraries/live/index.ts";

const [bootstrap, libraries, ...names] = process.argv.slice(2);
const require = createRequire(`${libraries}/`);
const kafka = await connect(bootstrap);
const notes = topic("notes", { key: "string", value: "string" });
/** For each login that is in progress, a function that ends it. */
const slowLogins = [];

/** The user "slow" waits until the test lets the login end. */
async function userOf(cookie) {
  const user = /^user=(\w+)$/.exec(cookie ?? "")?.[1];
  if (user === "slow") await new Promise((resolve) => slowLogins.push(resolve));
  return user;
}

function plainRoute(select) {
  const answer = async (request, response) => {
    const user = await userOf(request.headers.cookie);
    if (user === undefined) response.writeHead(401).end();
    else sendLive(response, select(user));
  };
  return (request, response) => void answer(request, response);
}

async function listen(server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { server, close: () => new Promise((resolve) => server.close(resolve)) };
}

async function fastifyWith(route, options) {
  const app = require("fastify")(options);
  if (options !== undefined) app.addHook("onSend", () => setImmediate());
  await app.register(require("@fastify/cors"), { origin: true, credentials: true });
  const preHandler = async (request, reply) => {
    request.user = await userOf(request.headers.cookie);
    if (request.user === undefined) return reply.code(401).send();
  };
  app.get("/live", { preHandler }, route);
  await app.listen({ port: 0, host: "127.0.0.1" });
  return { server: app.server, close: () => app.close() };
}

const frameworks = {
  http: (select) => listen(createServer(plainRoute(select))),
  http2: (select) => listen(createHttp2Server(plainRoute(select))),
  express(select) {
    const app = require("express")().use(require("compression")({ threshold: 0 }));
    const requireLogin = async (request, response, next) => {
      request.user = await userOf(request.headers.cookie);
      if (request.user === undefined) response.sendStatus(401);
      else next();
    };
    app.get("/live", requireLogin, (request, response) => sendLive(response, select(request.user)));
    return listen(createServer(app));
  },
  fastify: (select) => fastifyWith((request, reply) => sendLive(reply, select(request.user))),
  "fastify, async route": (select) =>
    fastifyWith(async (request, reply) => sendLive(reply, select(request.user))),
  "fastify, timeout and hook": (select) =>
    fastifyWith(async (request, reply) => sendLive(reply, select(request.user)), {
      handlerTimeout: 600_000,
    }),
  "fastify, web response": (select) => fastifyWith((request) => liveResponse(select(request.user))),
  async hono(select) {
    const { Hono } = await import("hono");
    const { cors } = await import("hono/cors");
    const { createAdaptorServer } = await import("@hono/node-server");
    const { etag } = await import("hono/etag");
    const app = new Hono().use(cors({ origin: (origin) => origin, credentials: true }), etag());
    app.get("/live", async (context) => {
      const user = await userOf(context.req.header("cookie"));
      return user === undefined ? context.body(null, 401) : liveResponse(select(user));
    });
    // The other frameworks of this process need Node's own `Response`.
    const overrideGlobalObjects = names.length === 1;
    return listen(createAdaptorServer({ fetch: app.fetch, overrideGlobalObjects }));
  },
};

const served = new Map();
for (const name of names) {
  const view = liveView(kafka, notes, { channel: ({ key }) => key.split("/")[0] });
  await view.ready();
  served.set(name, {
    view,
    ...(await frameworks[name]((user) => ({
      notes: user === "guest" ? undefined : view.channel(user),
    }))),
  });
}

const questions = {
  port: ({ server }) => server.address().port,
  viewers: ({ view }) => view.status().viewers,
  rowBytes: ({ view }) => view.status().bytes,
  peakBytes: () => 1024 * process.resourceUsage().maxRSS,
  slowLogins: () => slowLogins.length,
  endSlowLogins: () => slowLogins.splice(0).map((end) => end()).length,
  liveBytes() {
    // The second collection waits until the first has freed its buffers.
    globalThis.gc();
    globalThis.gc();
    const { heapUsed, external } = process.memoryUsage();
    return heapUsed + external;
  },
  shutDown(one) {
    one.closing ??= one.close().then(() => (one.isClosed = true));
    return 0;
  },
  isClosed: ({ isClosed = false }) => Number(isClosed),
};
process.on("message", ({ name, question }) => process.send(questions[question](served.get(name))));
// After this nothing may keep the process alive.
process.on("disconnect", () => void kafka.close());
process.send(0);
