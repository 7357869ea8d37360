/** Runs the manual's recipe for functions that are frozen between calls, behind a gateway that forgets connections. */
import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import * as client from "../../src/libraries/client/index.ts";
import { reservePort } from "../../test/real-time/ports.fixture.ts";
import { markedBlock } from "../docs/marked-blocks.ts";
import { environmentOf } from "../lib.ts";
import { withPackagedBroker } from "./packaged-broker.ts";

/** The length of the fault, which is above `connectionIdleMaxMs` in the recipe. */
const FREEZE_MS = 6000;
const CLIENT_ID = "parcel-function";
const RUNTIME =
  'process.on("message", async (event) => { await handler(event); process.send("done"); });';

/** Forwards connections to a port, until it drops those of the function without telling it. */
class Gateway {
  readonly server = createServer((socket) => this.#forward(socket));
  /** Aborts if the function writes to a dropped connection, because it would then wait for a timeout. */
  readonly misuse = new AbortController();
  readonly #port: number;
  readonly #ofFunction = new Map<Socket, Socket>();

  constructor(port: number) {
    this.#port = port;
  }

  #forward(socket: Socket): void {
    const broker = connect(this.#port, "127.0.0.1").on("error", () => socket.destroy());
    socket.on("error", () => undefined).on("close", () => broker.destroy());
    socket.pipe(broker).pipe(socket);
    socket.once(
      "data",
      (bytes) => bytes.includes(CLIENT_ID) && this.#ofFunction.set(socket, broker),
    );
  }

  drop(): void {
    assert.ok(this.#ofFunction.size > 0, "the function must connect through the gateway");
    for (const [socket, broker] of this.#ofFunction) {
      broker.unpipe();
      socket
        .unpipe()
        .on("data", () => this.misuse.abort())
        .resume();
    }
    this.#ofFunction.clear();
  }
}

async function callTwice(file: string, bootstrap: string, gateway: Gateway): Promise<void> {
  const child = fork(file, { env: { KAFKA_BOOTSTRAP: bootstrap } });
  const exited = once(child, "exit");
  const { signal } = gateway.misuse;
  const call = async (id: string): Promise<void> => {
    // As on a platform, the event is there before the process continues.
    child.send({ id });
    child.kill("SIGCONT");
    const misused = (): string[] => ["a request on a dropped connection"];
    const result = await Promise.race([once(child, "message", { signal }).catch(misused), exited]);
    assert.equal(result[0], "done");
  };
  try {
    await call("before");
    child.kill("SIGSTOP");
    gateway.drop();
    await setTimeout(FREEZE_MS);
    await call("after");
  } finally {
    child.kill("SIGKILL");
    await exited;
  }
}

/** `project` has all three packages. */
export async function runFrozenFunctions(project: string): Promise<string> {
  const port = await reservePort(2);
  const bootstrap = `127.0.0.1:${port + 1}`;
  const gateway = new Gateway(port);
  await once(gateway.server.listen(port + 1, "127.0.0.1"), "listening");
  const settings = [
    `listeners=PLAINTEXT://127.0.0.1:${port}`,
    `advertised.listeners=PLAINTEXT://${bootstrap}`,
  ];
  const tryRecipe = async (): Promise<string> => {
    await using kafka = await client.connect(bootstrap);
    const parcels = client.topic("parcels", { key: "string", partitions: 1 });
    await kafka.admin.ensure(parcels);
    const file = join(project, "function.mjs");
    fs.writeFileSync(file, `${markedBlock("frozen function")}\n${RUNTIME}`);
    await callTwice(file, bootstrap, gateway);
    const keys: unknown[] = [];
    for await (const { key } of kafka.consume(parcels, { until: "end" })) keys.push(key);
    assert.deepEqual(keys, ["before", "after"]);
    return "";
  };
  try {
    const flags = settings.flatMap((setting) => ["--set", setting]);
    return await withPackagedBroker(project, environmentOf(process.execPath), tryRecipe, flags);
  } finally {
    gateway.server.close();
  }
}
