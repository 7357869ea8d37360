/** Generates writes, faults and viewers, and checks each frame and each page against a model that shares no code with a view. */
import assert from "node:assert/strict";
import { inspect } from "node:util";
import { json, topic } from "../../src/index.ts";
import type { LiveViews } from "../../src/libraries/live/browser.ts";
import { liveView, sendLive, type LiveKey, type LiveView } from "../../src/libraries/live/index.ts";
import { SimRandom } from "../../src/common/platform/simulated/random.ts";
import type { Connection, Page } from "./page.fixture.ts";
import { Scene } from "./scene.fixture.ts";

/** Keys and channels. Many of them are equal after a careless conversion. */
const NAMES: readonly LiveKey[] = [
  [1, "1", '"1"', "#1", "*", "", "__proto__", "undefined", "null", "NaN", "[object Object]"],
  ["a\n\ndata: b\r", "é\u2028", 9007199254740992n, 9007199254740993n, "9007199254740993"],
].flat();
/** What a route may get from a query string or a session by mistake. */
const NOT_NAMES: readonly unknown[] = [undefined, null, NaN, ["1"], [1], {}, true, 2 ** 53];
const VIEW_NAMES = ["a", "b", "__proto__"];
const PAGES = 8;
/** This key is written to all partitions. */
const WANDERING: LiveKey = "null";

interface Value {
  readonly serial: number;
  readonly channel: unknown;
  readonly trick?: string;
  secret?: string;
  readonly padding: string;
}

interface Written {
  readonly key: LiveKey;
  readonly partition: number;
  readonly timestamp: number;
  readonly serial: number;
  readonly channel: unknown;
  readonly isVisible: boolean;
  state: "open" | "committed" | "aborted";
  offset?: number;
  /** Whether the record was deleted from the log. */
  isGone?: boolean;
}

type Choice =
  | { readonly kind: "all" }
  | { readonly kind: "key" | "channel"; readonly name: unknown };
type User = ReadonlyMap<string, Choice>;
type Frame = { view?: string; set?: [LiveKey, Value][]; delete?: LiveKey[] };

const rides = topic("rides", {
  key: json<LiveKey>({ bigint: true }),
  value: json<Value>(),
});

function matches(choice: Choice | undefined, record: Written): boolean {
  if (choice === undefined || !record.isVisible || record.state === "aborted") return false;
  return choice.kind === "all" || choice.name === record[choice.kind];
}

function text(value: unknown): string {
  return JSON.stringify(value, (_, one: unknown) =>
    typeof one === "bigint" ? JSON.rawJSON(String(one)) : one,
  );
}

function parse(frame: string): Frame {
  return JSON.parse(frame, (_, one: unknown, context?: { source: string }) =>
    typeof one === "number" && one >= 2 ** 53 ? BigInt(context!.source) : one,
  );
}

function startView(scene: Scene): LiveView {
  return liveView(scene.kafka, rides, {
    channel({ value }) {
      if (value.trick === "channel throws") throw new Error("no channel");
      return value.channel as LiveKey;
    },
    show({ value }) {
      if (value.trick === "show throws") throw new Error("not shown");
      if (value.trick === "hidden") return [undefined, null, false, 0, "", NaN][value.serial % 6];
      delete value.secret;
      return Object.assign(value, { channel: "*" });
    },
  });
}

class World {
  readonly #scene: Scene;
  readonly #random: SimRandom;
  readonly #views: LiveView[];
  readonly #log: Written[] = [];
  readonly #users = new Map<Page, User | undefined>();
  /** The user of the last stream that has reached each page. */
  readonly #seen = new Map<Page, User | undefined>();
  readonly #proxyAnswers = new Map<Page, number>();
  readonly #faults: unknown[] = [];
  #partitions = 2;

  constructor(scene: Scene, seed: number) {
    this.#scene = scene;
    this.#random = new SimRandom(seed);
    this.#views = [startView(scene), startView(scene)];
    for (let count = 0; count < PAGES; count++) this.#openPage();
  }

  async step(): Promise<void> {
    const { writer, broker } = this.#scene;
    await this.#firstRequests();
    const page = this.#pick([...this.#users.keys()]);
    const dice = this.#random.below(100);
    if (dice < 45) await this.#write(this.#random.between(1, 6));
    else if (dice < 55) await this.#transaction();
    else if (dice < 63) page.connection.stall();
    else if (dice < 68) page.connection.step();
    else if (dice < 74) page.connection.resume();
    else if (dice < 78) page.connection.destroy();
    else if (dice < 80) this.#deploy();
    else if (dice < 90) {
      this.#users.set(page, this.#random.chance(0.2) ? undefined : this.#newUser());
      page.connection.destroy();
    } else if (dice < 93) await this.#deleteRecords();
    else if (dice < 95) {
      await this.#views.shift()!.close();
      this.#views.push(startView(this.#scene));
    } else if (dice < 96) broker.faults.reset({ client: "web" });
    else if (dice < 98) await writer.admin.createPartitions(rides.name, ++this.#partitions);
    else {
      for (const record of this.#log) record.isGone = true;
      await writer.admin.deleteTopic(rides.name);
      await this.#scene.create(rides.name, this.#partitions);
    }
    await this.#scene.pause(this.#pick([0, 0, 10, 120, 400]));
    for (const one of this.#users.keys()) if (one.end !== undefined) this.#replace(one);
    this.#throwFault();
  }

  /** When writes stop, each page equals the topic. */
  async settle(): Promise<void> {
    await this.#firstRequests();
    for (const page of this.#users.keys()) page.connection.resume();
    await this.#scene.until("all pages equal the topic", () => {
      for (const [page, user] of this.#users) {
        if (page.end !== undefined) this.#replace(page);
        else assert.deepEqual(serialsOf(page.views), this.#expected(user ?? new Map()));
        assert.ok(Object.values(page.views).every((view) => view?.stale === false));
      }
      return true;
    });
    this.#throwFault();
  }

  /** A new watch does not send its request at once. */
  async #firstRequests(): Promise<void> {
    await this.#scene.until("each page has a connection", () =>
      this.#users.keys().every((page) => page.connections.length > 0),
    );
  }

  /** A proxy answers each page once by itself. */
  #deploy(): void {
    for (const page of this.#users.keys()) {
      this.#proxyAnswers.set(page, this.#pick([404, 502, 503]));
      page.connection.destroy();
    }
  }

  #throwFault(): void {
    if (this.#faults.length > 0) throw this.#faults[0];
  }

  #expected(user: User): Map<string, Map<LiveKey, number>> {
    const last = new Map<string, Written>();
    for (const one of this.#log)
      if (one.state === "committed" && !one.isGone) last.set(text([one.key, one.partition]), one);
    const sorted = [...last.values()].sort(
      (a, b) => a.timestamp - b.timestamp || a.partition - b.partition,
    );
    const winners = [...new Map(sorted.map((one) => [one.key, one])).values()];
    const rowsOf = (choice: Choice) =>
      new Map(winners.filter((one) => matches(choice, one)).map((one) => [one.key, one.serial]));
    return new Map([...user].map(([name, choice]) => [name, rowsOf(choice)]));
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)]!;
  }

  #newRecord(state: Written["state"]) {
    const random = this.#random;
    const serial = this.#log.length;
    // A key of the second kind stays in one channel, so no other channel may ever hear of it.
    const home = random.below(NAMES.length);
    const isSettled = random.chance(0.4);
    const key = isSettled ? `of ${home}` : this.#pick(NAMES);
    const isOdd = !isSettled && random.chance(0.2);
    const channel = isOdd ? this.#pick([undefined, null, ["1"], {}, true]) : NAMES[home];
    const tricks = [
      "tombstone",
      "tombstone",
      "not JSON",
      "channel throws",
      "show throws",
      "hidden",
    ];
    const trick = random.chance(0.3) ? this.#pick(tricks) : "";
    const isVisible = trick === "" && (!isOdd || channel === undefined || channel === null);
    const partition = key === WANDERING ? random.below(this.#partitions) : text(key).length % 2;
    const timestamp = this.#scene.clock.nowMs() - random.below(3) * 1_000;
    const written: Written = { key, partition, timestamp, serial, channel, isVisible, state };
    this.#log.push(written);
    const padding = "é".repeat(this.#pick([0, 0, 0, 600, 40_000]));
    const whole = text({ serial, channel, trick, secret: "secret", padding });
    const value = trick === "tombstone" ? null : trick === "not JSON" ? whole.slice(1) : whole;
    const record = { key: text(key), value, partition, timestamp: Math.floor(timestamp) };
    return { written, record };
  }

  async #write(count: number): Promise<void> {
    for (let index = 0; index < count; index++) {
      const { written, record } = this.#newRecord("open");
      written.offset = (await this.#scene.writer.producer().send(rides.name, record)).offset;
      written.state = "committed";
    }
  }

  async #transaction(): Promise<void> {
    const isAborted = this.#random.chance(0.5);
    await using producer = this.#scene.writer.transactionalProducer("rides");
    const transaction = await producer.begin();
    const all = [1, 2, 3].map(() => this.#newRecord(isAborted ? "aborted" : "open"));
    for (const { written, record } of all)
      written.offset = (await transaction.send(rides.name, record)).offset;
    await this.#scene.pause(this.#pick([0, 300]));
    await (isAborted ? transaction.abort() : transaction.commit());
    if (!isAborted) for (const { written } of all) written.state = "committed";
  }

  async #deleteRecords(): Promise<void> {
    const left = this.#log.filter((one) => !one.isGone);
    if (left.length === 0) return;
    const { partition, offset = 0 } = this.#pick(left);
    for (const one of left)
      if (one.partition === partition && one.offset! < offset) one.isGone = true;
    await this.#scene.writer.admin.deleteRecords([
      { topic: rides.name, partition, before: offset },
    ]);
  }

  #newUser(): User {
    const names = VIEW_NAMES.filter((name) => name === "a" || this.#random.chance(0.5));
    return new Map(
      names.map((view): [string, Choice] => {
        const kind = this.#pick(["all", "key", "key", "channel", "channel", "channel"] as const);
        const name = this.#pick(this.#random.chance(0.05) ? NOT_NAMES : NAMES);
        return [view, { kind, name }];
      }),
    );
  }

  #replace(page: Page): void {
    assert.equal(page.end?.reason, "refused");
    assert.ok([302, 400, 401, 403].includes(page.end.status), "only the route may end a watch");
    assert.deepEqual([page.views, [...page.drawn.values()].filter(Boolean)], [{}, []]);
    this.#users.delete(page);
    this.#openPage();
  }

  #openPage(): void {
    const page: Page = this.#scene.page(async (connection) => {
      await Promise.resolve();
      const status = this.#proxyAnswers.get(page);
      if (this.#proxyAnswers.delete(page)) connection.writeHead(status!).end();
      else this.#route(page, connection);
    });
    this.#users.set(page, this.#newUser());
  }

  #route(page: Page, connection: Connection): void {
    const user = this.#users.get(page);
    if (user === undefined) {
      // A page always gets the same answer, so it cannot wait for a better one.
      const status = [401, 403, 307, 500, 200][[...this.#users.keys()].indexOf(page) % 5]!;
      if (status === 200) sendLive(connection, { a: undefined });
      else connection.writeHead(status).end();
      return;
    }
    const view = this.#pick(this.#views);
    const select = (choice: Choice) =>
      choice.kind === "all" ? view.all() : view[choice.kind](choice.name as LiveKey);
    const bad = [...user.values()].find(
      (one) => one.kind !== "all" && NOT_NAMES.includes(one.name),
    );
    if (bad !== undefined) {
      this.#check(() => assert.throws(() => select(bad), { statusCode: 400 }));
      return void connection.writeHead(400).end();
    }
    const requestedAt = this.#log.filter(({ state }) => state === "committed");
    const unchecked = new Set(user.keys());
    const former = page.views;
    connection.onChunk = (chunk) => this.#check(() => this.#checkFrame(user, chunk));
    page.onChange = (views) =>
      this.#check(() => {
        if (connection.chunks.length > 0) this.#seen.set(page, user);
        this.#checkPage(this.#seen.get(page), views);
        for (const name of unchecked) {
          const shown = Object.hasOwn(views, name) ? views[name] : undefined;
          if (shown?.stale !== false || shown.rows === former[name]?.rows) continue;
          unchecked.delete(name);
          this.#checkFresh(user.get(name)!, shown.rows, requestedAt);
        }
      });
    sendLive(connection, Object.fromEntries([...user].map(([name, one]) => [name, select(one)])));
  }

  #check(check: () => void): void {
    try {
      check();
    } catch (fault) {
      this.#faults.push(fault);
    }
  }

  #checkFrame(user: User, chunk: Buffer): void {
    assert.match(String(chunk), /^data: [^\r\n]*\n\n$/);
    const frame = parse(String(chunk).slice(6));
    const choice = user.get(frame.view!);
    for (const [key, value] of frame.set ?? []) this.#checkRow(choice, key, value);
    for (const key of frame.delete ?? []) {
      const wasSelected = this.#log.some((one) => one.key === key && matches(choice, one));
      assert.ok(wasSelected, `a deletion has revealed ${inspect(key)} to ${inspect(choice)}`);
    }
  }

  #checkPage(user: User | undefined, views: LiveViews): void {
    for (const [name, view] of Object.entries(views))
      for (const [key, value] of view!.rows) this.#checkRow(user?.get(name), key, value as Value);
  }

  #checkRow(choice: Choice | undefined, key: LiveKey, { serial, secret }: Value): void {
    const record = this.#log[serial]!;
    assert.equal(key, record.key);
    assert.equal(secret, undefined);
    if (!matches(choice, record)) assert.fail(`${inspect(choice)} has got ${inspect(record)}`);
  }

  /** A first snapshot that is not stale has everything that was committed before the request. */
  #checkFresh(choice: Choice, rows: ReadonlyMap<LiveKey, unknown>, before: Written[]): void {
    for (const last of new Map(before.map((one) => [one.key, one])).values()) {
      if (last.key === WANDERING || last.isGone) continue;
      const since = this.#log.slice(last.serial).filter(({ key }) => key === last.key);
      const allowed = since.map((one) => (matches(choice, one) ? one.serial : undefined));
      const shown = (rows.get(last.key) as Value | undefined)?.serial;
      assert.ok(allowed.includes(shown), `a snapshot has ${shown} after ${inspect(last)}`);
    }
  }
}

function serialsOf(views: LiveViews): Map<string, Map<LiveKey, number>> {
  return new Map(
    Object.entries(views).map(([name, view]) => [
      name,
      new Map([...view!.rows].map(([key, value]) => [key, (value as Value).serial])),
    ]),
  );
}

export async function runModel(seed: number): Promise<void> {
  await using scene = await Scene.open({ seed });
  await scene.create(rides.name, 2);
  const world = new World(scene, seed);
  for (let round = 0; round < 4; round++) {
    for (let step = 0; step < 25; step++) await world.step();
    await world.settle();
  }
}
