/** Writes the payments, and notes when each input and output becomes visible to kcat or in the database. */
import type { ChildProcess } from "node:child_process";
import * as fs from "node:fs";
import type pg from "pg";
import type { Deployment } from "./deployment.fixture.ts";
import { INSTANCES, type InstanceName, type NodeName } from "./network.fixture.ts";
import {
  ACCOUNTS,
  BOOTSTRAP,
  type Invoice,
  type Order,
  type Part,
  type Payment,
  type Report,
  type Window,
} from "./shop.fixture.ts";
import { Timeline } from "./timeline.fixture.ts";

const PAYMENT_EVERY_MS = 250;
const READ_EVERY_MS = 100;
const COUNT_EVERY_MS = 2_000;
/** kcat sends nothing until it has read this much. It skips empty lines. */
const KCAT_INPUT_BYTES = 1_024;

/** kcat looks for new leaders often, so that the delays are those of the service. */
const KCAT = [
  ["kcat", "-q", "-E", "-b", BOOTSTRAP],
  ["-X", "topic.metadata.refresh.interval.ms=1000", "-X", "metadata.max.age.ms=900000"],
  ["-X", "reconnect.backoff.max.ms=500", "-X", "socket.connection.setup.timeout.ms=1000"],
].flat();
export const KCAT_CONSUMER = [
  ...KCAT,
  "-C",
  "-J",
  "-o",
  "beginning",
  "-X",
  "isolation.level=read_committed",
];
const KCAT_PRODUCER = [
  ...KCAT,
  "-P",
  "-K",
  "\t",
  "-X",
  "enable.idempotence=true",
  "-X",
  "partitioner=murmur2",
];

/** A notification arrives when its transaction has committed. */
const NOTIFY = `
  CREATE FUNCTION announce() RETURNS trigger LANGUAGE plpgsql AS
    'BEGIN PERFORM pg_notify(TG_TABLE_NAME, row_to_json(NEW)::text); RETURN NULL; END';
  CREATE TRIGGER announce AFTER INSERT ON orders FOR EACH ROW EXECUTE FUNCTION announce();
  CREATE TRIGGER announce AFTER INSERT ON billed FOR EACH ROW EXECUTE FUNCTION announce();
  LISTEN orders;
  LISTEN billed;`;

const OUTBOX_STATEMENTS = `
  SELECT application_name AS instance, count(*)::int FROM pg_stat_activity
  WHERE state = 'active' AND query ~ 'moldau_outbox' AND query !~ 'INSERT' AND client_addr IS NOT NULL GROUP BY 1`;

interface KcatRecord {
  readonly partition: number;
  readonly payload: string;
  readonly headers?: readonly string[];
}

type Row = Order & { readonly partition: number; readonly instance: InstanceName };

const idOf = ({ customer, number }: Order): string => `${customer}/${number}`;

export class Observer implements Disposable {
  readonly timeline = new Timeline();
  /** The payments that were given to kcat. */
  readonly payments: (Payment & { readonly account: string })[] = [];
  readonly #deployment: Deployment;
  readonly #cleanup = new DisposableStack();
  #producer: ChildProcess | undefined;
  #hasLoad = false;

  constructor(deployment: Deployment) {
    this.#deployment = deployment;
  }

  async start(): Promise<void> {
    const { timeline } = this;
    const { database, network } = this.#deployment;
    const listener = this.#cleanup.adopt(await database.connect(), (client) =>
      client.release(true),
    );
    listener.on("notification", (notification) => this.#seeRow(notification));
    await listener.query(NOTIFY);
    this.#every(COUNT_EVERY_MS, () => void this.#countStatements());

    this.#consume<Order>("orders", (order, { partition }) => {
      timeline.finish("relay", idOf(order));
      timeline.begin("worker", idOf(order), partition);
    });
    this.#consume<Payment>("payments", ({ number }, { partition }) => {
      for (const part of ["transactional", "stream"] satisfies Part[])
        timeline.begin(part, `${number}`, partition);
    });
    this.#consume<Invoice>("invoices", ({ number, instance }) =>
      timeline.finish("transactional", `${number}`, instance),
    );
    this.#consume<Window>("totals", ({ value }, { headers }) =>
      timeline.finish(
        "stream",
        `${value.last}`,
        INSTANCES.find((name) => headers?.includes(name)),
      ),
    );
    for (const name of INSTANCES)
      this.#follow<Report>(name, (report) => timeline.reports.push(report));

    this.#producer = network.start("judge", "producer", [...KCAT_PRODUCER, "-t", "payments"]);
    this.#every(PAYMENT_EVERY_MS, () => this.#pay());
  }

  setLoad(isOn: boolean): void {
    this.#hasLoad = isOn;
    for (const name of INSTANCES) this.#deployment.tell(name, { kind: "take orders", isOn });
  }

  /** Resets kcat's connections to a broker until the judge's network heals. Otherwise the fault would stall kcat too. */
  async avoid(node: NodeName): Promise<void> {
    const { network } = this.#deployment;
    const output = [`ip daddr ${network.addressesOf(node)} tcp dport 9092 reject with tcp reset`];
    await network.filter("judge", { output });
  }

  #pay(): void {
    if (!this.#hasLoad) return;
    const number = this.payments.length + 1;
    const [account, amount] = [ACCOUNTS[number % ACCOUNTS.length]!, 1 + ((number * number) % 997)];
    this.payments.push({ account, number, amount });
    const line = `${account}\t${JSON.stringify({ number, amount })}`;
    this.#producer?.stdin?.write(line.padEnd(KCAT_INPUT_BYTES, "\n"));
  }

  async #countStatements(): Promise<void> {
    const { rows } = await this.#deployment.database.query<{
      instance: InstanceName;
      count: number;
    }>(OUTBOX_STATEMENTS);
    for (const row of rows) this.timeline.statements.push({ ...row, atMs: Date.now() });
  }

  #seeRow({ channel, payload }: pg.Notification): void {
    const row = JSON.parse(payload!) as Row;
    if (channel === "billed") return this.timeline.finish("worker", idOf(row), row.instance);
    this.timeline.begin("relay", idOf(row), row.partition);
    this.timeline.orders.push({ instance: row.instance, atMs: Date.now() });
  }

  #consume<Value>(topic: string, see: (value: Value, record: KcatRecord) => void): void {
    this.#deployment.network.start("judge", topic, [...KCAT_CONSUMER, "-u", "-t", topic]);
    this.#follow<KcatRecord>(topic, (record) => see(JSON.parse(record.payload) as Value, record));
  }

  /** Passes on each line of a log that is a JSON object. */
  #follow<Line>(log: string, see: (line: Line) => void): void {
    const path = this.#deployment.network.host.at(`${log}.log`);
    const file = this.#cleanup.adopt(fs.openSync(path, "r"), fs.closeSync);
    let rest = "";
    this.#every(READ_EVERY_MS, () => {
      const lines = (rest + fs.readFileSync(file, "utf8")).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) if (line.startsWith('{"')) see(JSON.parse(line) as Line);
    });
  }

  #every(everyMs: number, step: () => void): void {
    this.#cleanup.adopt(setInterval(step, everyMs), clearInterval);
  }

  [Symbol.dispose](): void {
    this.#cleanup.dispose();
  }
}
