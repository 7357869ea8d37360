/** What holds when the database or the cluster goes back in time under a running relay. */
import assert from "node:assert/strict";
import { mkdtempDisposableSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { connect, createLogger, topic } from "../../../src/libraries/client/index.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { startPostgres, type Postgres } from "../../interop/postgres.ts";
import { moldau, startBroker, type BrokerProcess } from "../cli/process.fixture.ts";
import { reservePort } from "../ports.fixture.ts";
import { Service } from "./service.fixture.ts";

const orders = topic("orders", { key: "string", value: "string", partitions: 1 });
const DISAGREEMENT = /the database and the cluster disagree/;
const SETTINGS = [
  "remote.log.manager.task.interval.ms=100",
  "rlmm.config.remote.log.metadata.topic.num.partitions=1",
  "offsets.topic.num.partitions=1",
  "transaction.state.log.num.partitions=1",
].map((setting) => `--set=${setting}`);

/** A broker with a backup, a database and a service. An event is written as its value and its id. */
class Shop implements AsyncDisposable {
  readonly #cleanup = new AsyncDisposableStack();
  readonly folder = this.#cleanup.use(mkdtempDisposableSync(join(tmpdir(), "moldau-outbox-"))).path;
  readonly #bucket = join(this.folder, "bucket");
  #port = 0;
  #broker: BrokerProcess | undefined;
  postgres!: Postgres;
  service!: Service;
  log = "";

  async open(): Promise<void> {
    this.#port = await reservePort();
    this.#cleanup.defer(async () => {
      await this.#broker?.stop();
    });
    await this.#startBroker();
    this.postgres = this.#cleanup.use(await startPostgres(join(this.folder, "postgres.log")));
    const logger = createLogger({ level: "warn", sink: (line) => void (this.log += line) });
    const kafka = this.#cleanup.use(await connect(this.#bootstrap, { lazy: true, logger }));
    this.service = this.#cleanup.use(
      new Service(kafka, { url: this.postgres.url, name: "shop.outbox", topics: [orders] }),
    );
    await this.service.outbox.install();
  }

  async store(value: string): Promise<string> {
    const { service } = this;
    return `${value} ${await service.transaction((tx) => service.outbox.send(tx, orders, { key: "ada", value }))}`;
  }

  async deliver(value: string): Promise<string> {
    const event = await this.store(value);
    await this.service.untilSent();
    return event;
  }

  async read(): Promise<string[]> {
    await using kafka = await connect(this.#bootstrap);
    const events: string[] = [];
    for await (const { value, headers } of kafka.consume(orders, {
      from: "earliest",
      until: "end",
    }))
      events.push(`${value} ${String(headers.get("id"))}`);
    return events;
  }

  /** Returns the name of the recovery point. */
  async backUp(): Promise<string> {
    const [change] = JSON.parse(await this.#run("backup", "now", "-o", "json")) as [
      { differences: { field: string; after: string }[] },
    ];
    return change.differences.find(({ field }) => field === "point")!.after;
  }

  async loseCluster(): Promise<void> {
    this.#broker!.kill("SIGKILL");
    await this.#broker!.ended;
    rmSync(join(this.folder, "moldau-data"), { recursive: true });
  }

  async restoreCluster(point: string): Promise<void> {
    await this.#run("restore", this.#bucket, "--point", point, "--yes");
    await this.#startBroker();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanup.disposeAsync();
  }

  get #bootstrap(): string {
    return `127.0.0.1:${this.#port}`;
  }

  async #startBroker(): Promise<void> {
    const args = [
      "start",
      `--tier=${this.#bucket}`,
      `--port=${this.#port}`,
      "--console=off",
      "--schema-registry=0",
      ...SETTINGS,
    ];
    this.#broker = await startBroker(args, { folder: this.folder });
  }

  async #run(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await moldau(args, {
      cwd: this.folder,
      env: { MOLDAU_BOOTSTRAP: this.#bootstrap },
    });
    assert.equal(code, 0, stderr);
    return stdout;
  }
}

test("a promoted standby that lags repeats its waiting events with their ids, and the events of lost transactions stay", async () => {
  await using shop = new Shop();
  await shop.open();
  const { service, postgres: primary } = shop;
  const { outbox } = service;
  const isNew = (): Promise<boolean> =>
    service.transaction((tx) => outbox.isNew(tx, "billing", "1"));
  const stopRelay = service.startRelay();
  const old = await shop.deliver("old");
  await stopRelay();
  const waiting = [await shop.store("first"), await shop.store("second")];
  const reminderId = await service.transaction((tx) =>
    outbox.schedule(tx, orders, { key: "ada", value: "reminder" }, { name: "pay", inMs: 0 }),
  );
  // This standby gets nothing after its first copy.
  await using standby = await startPostgres(join(shop.folder, "standby.log"), {
    standbyOf: primary,
    settings: { primary_conninfo: "" },
  });
  assert.equal(await service.transaction((tx) => outbox.cancel(tx, "pay")), true);
  assert.equal(await isNew(), true);
  service.startRelay();
  const lost = await shop.deliver("lost");
  assert.doesNotMatch(shop.log, DISAGREEMENT);

  await primary.crash();
  await standby.query("SELECT pg_promote()");
  await standby.restart(primary.port);
  await service.untilSent();
  const next = await shop.deliver("next");
  assert.deepEqual(await shop.read(), [
    old,
    ...waiting,
    lost,
    ...waiting,
    `reminder ${reminderId}`,
    next,
  ]);
  assert.equal(await isNew(), true);
  assert.match(shop.log, DISAGREEMENT);
});

for (const { relay, losesEvents } of [
  { relay: "idle", losesEvents: true },
  { relay: "sending", losesEvents: true },
  { relay: "sending", losesEvents: false },
]) {
  const outcome = losesEvents
    ? "only the events since the recovery point are missing"
    : "a current recovery point loses nothing";
  test(`if the cluster is restored while the relay is ${relay}, ${outcome}`, async () => {
    await using shop = new Shop();
    await shop.open();
    shop.service.startRelay();
    const expected = [await shop.deliver("saved")];
    const point = await shop.backUp();
    if (losesEvents) await shop.deliver("lost");
    await shop.loseCluster();
    if (relay === "sending") {
      expected.push(await shop.store("in a batch"));
      await eventually(
        nodeClock,
        "the relay has a batch",
        async () =>
          (await shop.service.count("moldau_outbox.relay WHERE batch_id IS NOT NULL")) === 1,
      );
      expected.push(await shop.store("waiting"));
    }
    await shop.restoreCluster(point);
    expected.push(await shop.deliver("next"));
    assert.deepEqual(await shop.read(), expected);
    assert.equal(DISAGREEMENT.test(shop.log), losesEvents, shop.log);
  });
}
