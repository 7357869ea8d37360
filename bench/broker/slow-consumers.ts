/**
 * The program of the slow consumers: `slow-consumers.ts PORT TOPIC PARTITIONS COUNT [CA_FILE]`. It prints a line when all are connected.
 * They ask for the topic at the first input, with the default sizes of Kafka's clients. It exits with 1 if the broker closes a connection.
 */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { fetchRequest } from "../wire.ts";

/** Every other consumer reads at this rate, and the others read nothing. */
const BYTES_PER_SECOND = 250_000;
const LIMITS = { maxWaitMs: 500, maxBytes: 50 * 1024 * 1024, partitionMaxBytes: 1024 * 1024 };

const [port, topic = "", partitionCount, count, caFile] = process.argv.slice(2);
const partitions = Array.from({ length: Number(partitionCount) }, (_, index) => index);
const request = fetchRequest(topic, partitions, 0, LIMITS);
const ca = caFile === undefined ? undefined : readFileSync(caFile);

async function open(): Promise<Socket> {
  const address = { host: "127.0.0.1", port: Number(port) };
  const socket: Socket = ca === undefined ? connect(address) : connectTls({ ...address, ca });
  await once(socket, ca === undefined ? "connect" : "secureConnect");
  return socket.on("close", () => process.exit(1));
}

/** Asks again after each response. */
function readSlowly(socket: Socket): void {
  let leftBytes = 0;
  socket.on("data", (bytes: Buffer) => {
    if (leftBytes === 0) leftBytes = 4 + bytes.readInt32BE();
    leftBytes -= bytes.length;
    if (leftBytes === 0) socket.write(request);
    socket.pause();
    setTimeout(() => socket.resume(), (1000 * bytes.length) / BYTES_PER_SECOND);
  });
}

const sockets: Socket[] = [];
while (sockets.length < Number(count)) sockets.push(await open());
console.log("connected");
process.stdin.on("end", () => process.exit(0));
await once(process.stdin, "data");
for (const [index, socket] of sockets.entries()) {
  if (index % 2 === 0) readSlowly(socket);
  socket.write(request);
}
