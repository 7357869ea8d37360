/** A record that kills its process delays only itself, and kills from outside make no dead letter. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { sleep } from "../../../src/common/platform/waiting.ts";
import { RetryLater, type WorkerOptions } from "../../../src/index.ts";
import { numbers } from "../kit-scene.fixture.ts";
import { runCommand } from "./command.fixture.ts";
import { openMachines, type ClientProcess } from "./machines.fixture.ts";
import { forever, group, orders, refunds, untilAbort } from "./shop.fixture.ts";

type Place = { readonly partition: number; readonly offset: number };
type Call = (name: string, process: ClientProcess, signal: AbortSignal) => Promise<unknown>;

/** A supervisor that restarts its process at once. Each of the two partitions has 20 records with 10 keys. */
async function supervise(
  options: Partial<WorkerOptions>,
  call: Call,
  also?: (process: ClientProcess) => void,
) {
  const shop = await openMachines();
  const keys = numbers(20).map((offset) => offset % 10);
  await Promise.all([shop.fill(keys, 0), shop.fill(keys, 1)]);
  const done = new Set<string>();
  const life = { starts: 0, process: undefined as ClientProcess | undefined };
  const start = async (): Promise<void> => {
    const process = await shop.spawn("here");
    Object.assign(life, { starts: life.starts + 1, process });
    const work = async (given: Place | Place[], { signal }: { signal: AbortSignal }) => {
      const names = [given].flat().map(({ partition, offset }) => `${partition}@${offset}`);
      for (const name of names) if (process.network.isAlive) await call(name, process, signal);
      if (!process.network.isAlive) await forever();
      for (const name of names) done.add(name);
    };
    const all = { group, ...options } as { group: string };
    process.kafka.worker(orders, all, work).done.catch(() => undefined);
    also?.(process);
  };
  const kill = async (process = life.process!): Promise<void> => {
    if (!process.network.isAlive) return;
    process.network.kill();
    process.kafka.cluster.close();
    await start();
  };
  await start();
  return { ...shop, done, life, kill, pause: (ms: number) => sleep(shop.scene.clock, ms) };
}

const MODES: Partial<WorkerOptions>[] = [
  {},
  { order: "key" },
  { batch: true },
  { transactional: true },
  { transactional: true, batch: true },
  { until: "end", retry: { attempts: 1 } },
];

for (const options of MODES) {
  for (const [killers, crashMs] of [
    [["0@0"], 0],
    [["0@3", "0@4", "1@7"], 10],
    [["0@5"], 15_000],
  ] as const) {
    if (killers.length > 1 && options.transactional === true) continue;
    test(`with ${JSON.stringify(options)}, only ${killers.join(", ")} with a crash after ${crashMs} ms become letters`, async () => {
      await using shop = await supervise(options, async (name, process) => {
        const isKiller = killers.some((killer) => killer === name);
        if (!isKiller || crashMs > 0) await shop.pause(isKiller ? crashMs : 50);
        if (isKiller) await shop.kill(process);
      });
      await shop.until(() => shop.done.size === 40 - killers.length || shop.life.starts > 40);
      await shop.pause(200_000);
      const offsets = killers.map((name) => Number(name.slice(2)));
      assert.deepEqual([shop.done.size, await shop.letters()], [40 - killers.length, offsets]);
      assert.ok(shop.life.starts <= 1 + 9 * killers.length, `${shop.life.starts} starts`);
    });
  }
}

for (const order of ["partition", "key"] as const) {
  test(`without a dead letter topic, the record is named, and all others run (order ${order})`, async () => {
    const options = { order, deadLetter: false, retry: { delayMs: 1, delayMaxMs: 1 } } as const;
    await using shop = await supervise(options, async (name, process) => {
      await shop.pause(name === "0@0" ? 10 : 50);
      if (name === "0@0") await shop.kill(process);
    });
    await shop.pause(15_000);
    assert.equal(shop.done.size, order === "key" ? 38 : 20);
    await shop.pause(300_000);
    assert.ok(shop.life.starts < 16, `${shop.life.starts} starts`);
    const { stdout } = await runCommand(shop, "moldau group failures billing -o table");
    assert.match(stdout, /orders-0@0.*ProcessCrash/s);
  });

  for (const [outage, everyMs] of [
    ["none", 1_300],
    ["refusing", 1_300],
    ["hanging", 3_000],
    ["hanging", 29_000],
    ["stuck", 40_000],
  ] as const) {
    test(`kills every ${everyMs} ms make no letter (order ${order}, outage ${outage})`, async () => {
      let isOver = false;
      await using shop = await supervise({ order }, async (_name, _process, signal) => {
        if (isOver || outage === "none") return shop.pause(900);
        if (outage === "stuck") await forever();
        if (outage === "hanging") await untilAbort(signal).catch(() => undefined);
        throw new RetryLater("the gateway is down");
      });
      for (let kills = 0; kills < 14; kills++) await shop.pause(everyMs).then(() => shop.kill());
      isOver = true;
      await shop.kill();
      await shop.pause(200_000);
      assert.deepEqual([shop.done.size, await shop.letters()], [40, []]);
    });
  }
}

test("a stuck call that runs alone holds up no other partition", async () => {
  await using shop = await supervise({}, (name) =>
    name === "0@0" || shop.life.starts < 3 ? forever() : shop.pause(50),
  );
  for (let kills = 0; kills < 2; kills++) await shop.pause(3_000).then(() => shop.kill());
  await shop.pause(45_000);
  assert.equal(shop.done.size, 20);
});

test("another worker of the client gets no letter for the crashes", async () => {
  let refunded = false;
  await using shop = await supervise(
    {},
    async (name, process) => {
      await shop.pause(name === "0@0" ? 2_000 : 0);
      if (name === "0@0") await shop.kill(process);
    },
    ({ kafka, network }) =>
      void kafka
        .worker(refunds, { group: "refunding" }, async () => {
          await shop.pause(29_000);
          refunded ||= network.isAlive;
        })
        .done.catch(() => undefined),
  );
  await shop.kafka.producer().send(refunds, { key: "a", value: "slow" });
  await shop.pause(400_000);
  const others = await shop.broker.topic("refunding-dead").records();
  assert.deepEqual([refunded, others, await shop.letters()], [true, [], [0]]);
});

test("a stop, and ten seconds of work, leave no count in the commit", async () => {
  await using shop = await openMachines();
  await shop.fill("abc");
  const notes = async () =>
    (await shop.kafka.admin.groupOffsets(group)).filter(({ metadata }) =>
      metadata?.includes("Crashes"),
    );
  const stopped = shop.work(await shop.spawn("here"), {}, 20_000);
  await shop.scene.pause(12_000);
  const counts = [(await notes()).length];
  await stopped.stop({ drainMs: 0 });
  counts.push((await notes()).length);
  shop.work(await shop.spawn("here"));
  await shop.scene.pause(14_000);
  assert.deepEqual([...counts, (await notes()).length], [1, 0, 0]);
});
