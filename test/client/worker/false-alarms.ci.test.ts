/** Events that look like a crash from outside. A worker that starts on the same machine meanwhile must remove no member. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { openMachines, type ClientProcess } from "./machines.fixture.ts";
import { group } from "./shop.fixture.ts";

const CALL_MS = 3_000;
const RECORDS = 8;

type Shop = Awaited<ReturnType<typeof openMachines>>;

/** Begins an event, and returns how long it lasts. */
type Alarm = (shop: Shop, victim: ClientProcess) => Promise<number> | number;

function closeConnections({ network }: ClientProcess): void {
  for (const connection of network.connections) connection.end();
}

const alarms: Record<string, Alarm> = {
  "a proxy closes the connections, and is back at once"(_, victim) {
    closeConnections(victim);
    return 0;
  },
  async "a sidecar restarts for 8 s"({ scene, broker }, victim) {
    closeConnections(victim);
    await scene.pause(1);
    broker.faults.cut({ client: "here" });
    return 8_000;
  },
  "only the broker's side is closed"(_, { network }) {
    for (const connection of network.connections) connection.abandon(false);
    return 8_000;
  },
  "a proxy restarts while the event loop is blocked for 6 s"({ broker }, victim) {
    victim.network.life.block(broker.platform().clock, 6_000);
    closeConnections(victim);
    return 6_000;
  },
  "the event loop is blocked for 15 s"({ broker }, { network }) {
    network.life.block(broker.platform().clock, 15_000);
    return 15_000;
  },
  async "the coordinator is killed"({ broker, kafka: { cluster } }) {
    await broker.faults.kill({
      broker: await cluster.coordinatorNodeOf(group, cluster.deadline(), "group"),
    });
    return 12_000;
  },
  async "all brokers stop for 8 s"({ broker }) {
    await broker.faults.stop();
    return 8_000;
  },
};

for (const [name, alarm] of Object.entries(alarms)) {
  test(`no call overlaps, is aborted or runs twice if ${name}`, async () => {
    await using shop = await openMachines({ brokers: name.includes("coordinator") ? 3 : 1 });
    const [victim, neighbour] = [await shop.spawn("here"), await shop.spawn("here")];
    shop.work(victim, {}, CALL_MS);
    await Promise.all([0, 1].map((partition) => shop.fill("x".repeat(RECORDS), partition)));
    await shop.until(() => shop.done.length > 0);
    await shop.scene.pause(CALL_MS / 2);
    const [member] = await shop.members();

    const durationMs = await alarm(shop, victim);
    shop.work(neighbour, {}, CALL_MS);
    await shop.scene.pause(durationMs);
    shop.broker.faults.heal();
    if (!shop.broker.isRunning) await shop.broker.faults.start();

    await shop.until(() => new Set(shop.done).size === 2 * RECORDS);
    assert.deepEqual(shop.counts, { removals: 0, overlaps: 0, aborts: 0 });
    assert.equal(shop.done.length, 2 * RECORDS);
    assert.ok((await shop.members()).some(({ memberId }) => memberId === member!.memberId));
  });
}
