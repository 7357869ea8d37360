/** A web server that sends the rows of one topic to its viewers, with a live view or with Socket.IO. */
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { getHeapSpaceStatistics } from "node:v8";

const BATCH_MS = 100;
/** No row becomes this old, but the view has to look for such rows. */
const KEEP_MS = 3_600_000;

const setup = JSON.parse(process.argv[2]);
const { connect, json, topic } = await import(setup.clientModule);
const locations = topic(setup.topic, { key: "string", value: json() });
const kafka = await connect(setup.bootstrap);
const server = createServer();

async function prepareLiveView() {
  const { liveView, sendLive } = await import(setup.liveModule);
  return async () => {
    const view = liveView(kafka, locations, {
      keepMs: KEEP_MS,
      channel: ({ value }) => value.city,
    });
    server.on("request", (request, response) => {
      const name = new URL(request.url, "http://localhost").searchParams.get("name");
      sendLive(response, { rows: view[setup.select](name) });
    });
    await view.ready();
  };
}

/** Each selection is a room, which gets the newest value of each changed key in one message. */
function prepareSocketIo() {
  const { Server } = createRequire(`${setup.libraries}/`)("socket.io");
  const io = new Server(server, { transports: ["websocket"], serveClient: false });
  const roomOf = { key: (key) => key, channel: (_, value) => value.city, all: () => "all" }[
    setup.select
  ];
  const rows = new Map();
  const changed = new Map();
  const put = (rooms, room, key, value) => {
    if (!rooms.has(room)) rooms.set(room, new Map());
    rooms.get(room).set(key, value);
  };
  io.on("connection", (socket) => {
    const { name } = socket.handshake.query;
    void socket.join(name);
    socket.emit("rows", [...(rows.get(name) ?? [])]);
  });
  setInterval(() => {
    for (const [room, values] of changed) io.to(room).emit("rows", [...values]);
    changed.clear();
  }, BATCH_MS);
  const follow = async () => {
    const watched = io.of("/").adapter.rooms;
    for await (const batch of kafka.consume(locations, { from: "earliest" }).batches())
      for (const { key, value } of batch) {
        const room = roomOf(key, value);
        put(rows, room, key, value);
        if (watched.has(room)) put(changed, room, key, value);
      }
  };
  return () => void follow();
}

function cpuMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

const questions = {
  cpuMs,
  residentMegabytes: () => process.memoryUsage.rss() / 1e6,
  youngMegabytes: () =>
    getHeapSpaceStatistics().find((one) => one.space_name === "new_space").physical_space_size /
    1e6,
  liveMegabytes() {
    // The second collection waits until the first has freed its buffers.
    globalThis.gc();
    globalThis.gc();
    const { heapUsed, external } = process.memoryUsage();
    return (heapUsed + external) / 1e6;
  },
};

const load = setup.contestant === "live view" ? await prepareLiveView() : prepareSocketIo();
const beforeMs = cpuMs();
await load();
const loadCpuMs = cpuMs() - beforeMs;
process.on("message", (question) => process.send(questions[question]()));
process.on("disconnect", () => process.exit());
server.listen(0, "127.0.0.1", () => process.send({ port: server.address().port, loadCpuMs }));
