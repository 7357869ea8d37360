import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { testBroker } from "../../../src/testing/index.ts";
import { FRAMEWORKS, startFrameworks } from "./frameworks.fixture.ts";

const STALLED_VIEWERS = 4;
const ROWS = 20;
const VALUE_BYTES = 50_000;
/** A round has 1 MB. The kernel's buffers hold about 5 MB for each socket. */
const ROUNDS = 40;
const GROWTH_BYTES_MAX = 10_000_000;

const until = (what: string, holds: () => boolean | Promise<boolean>) =>
  eventually(nodeClock, what, holds, { everyMs: 10 });

// A `Response` cannot make Fastify close a full socket, which is one reason that the guide has `sendLive` for it.
for (const name of FRAMEWORKS.filter((one) => one !== "fastify, web response"))
  test(`${name}: stalled viewers take no memory, catch up later, and do not hold up a shutdown`, async () => {
    await using broker = await testBroker({ network: "tcp" });
    const kafka = await broker.connect();
    await kafka.admin.createTopic({ name: "notes" });
    await using server = await startFrameworks(broker.bootstrap, [name]);
    using streams = new DisposableStack();
    const reader = streams.use(await server.open(name, "anna"));
    const stalled = [];
    while (stalled.length < STALLED_VIEWERS)
      stalled.push(streams.use(await server.open(name, "anna")));
    const marksOf = (round: number): string[] =>
      Array.from({ length: ROWS }, (_, row) => `round ${round} of row ${row}.`);
    // The reader gets each round, so the server has tried to send each of them to the other viewers too.
    const play = async (round: number): Promise<void> => {
      reader.text = "";
      const marks = marksOf(round);
      const records = marks.map((mark, row) => ({
        key: `anna/${row}`,
        value: mark.padStart(VALUE_BYTES, "x"),
      }));
      await kafka.producer().sendAll("notes", records);
      await until("the reader has the round", () => reader.text.includes(marks.at(-1)!));
    };

    await play(0);
    for (const stream of stalled) {
      await until("the viewer has rows", () => stream.text.includes(marksOf(0).at(-1)!));
      stream.body!.pause();
    }
    const beforeBytes = await server.ask(name, "liveBytes");
    for (let round = 1; round <= ROUNDS; round++) await play(round);
    const growthBytes = (await server.ask(name, "liveBytes")) - beforeBytes;
    console.log(`# ${name}: live memory grows by ${(growthBytes / 1e6).toFixed(1)} MB`);
    assert.ok(growthBytes < GROWTH_BYTES_MAX, `live memory has grown by ${growthBytes} bytes`);
    assert.equal(await server.ask(name, "viewers"), 1 + STALLED_VIEWERS);

    const resumed = stalled[0]!;
    resumed.body!.resume();
    await until("the viewer has the newest rows", () =>
      marksOf(ROUNDS).every((mark) => resumed.text.includes(mark)),
    );
    assert.ok(!resumed.text.includes(`round ${ROUNDS - 1} of`), "it must skip old values");

    await server.shutDown(name);
    assert.equal(await server.exit(), 0);
  });

test("with 200 stalled viewers, a view of 44 MB keeps less than 150 MB in use, and stays current", async () => {
  await using broker = await testBroker({ network: "tcp" });
  const kafka = await broker.connect();
  await kafka.admin.createTopic({ name: "notes" });
  const write = async (round: number): Promise<void> => {
    const value = `round ${round}.`.padEnd(90, "x");
    for (let first = 0; first < 100_000; first += 5_000) {
      const keys = Array.from({ length: 5_000 }, (_, index) => `anna/${first + index}`);
      await kafka.producer().sendAll(
        "notes",
        keys.map((key) => ({ key, value })),
      );
    }
    await kafka.producer().send("notes", { key: "ben/1", value });
  };
  await write(0);
  await using server = await startFrameworks(broker.bootstrap, ["http"]);
  using streams = new DisposableStack();
  const reader = streams.use(await server.open("http", "ben"));
  for (let count = 0; count < 200; count++) streams.use(await server.open("http", "anna")).stall();
  await until("all viewers are there", async () => (await server.ask("http", "viewers")) === 201);
  await until("the reader has its snapshot", () => reader.text.includes("round 0."));
  await write(1);
  await until("the reader has the change", () => reader.text.includes("round 1."));
  const [rowBytes, peakBytes] = [
    await server.ask("http", "rowBytes"),
    await server.ask("http", "peakBytes"),
  ];
  console.log(
    `# the rows take ${(rowBytes / 1e6).toFixed(1)} MB, and the server at most ${(peakBytes / 1e6).toFixed(0)} MB`,
  );
  // The peak depends on when V8 collects garbage.
  const liveBytes = await server.ask("http", "liveBytes");
  assert.ok(rowBytes >= 44e6 && liveBytes < 150e6, `${liveBytes} bytes are in use`);
  assert.doesNotMatch(reader.text, /"stale":true/);
  assert.equal(await server.ask("http", "viewers"), 201);
});
