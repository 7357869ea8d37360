/** A cluster with some of: schemas, logins, share groups, transactions, three brokers. The tests of the command line use it too. */
import assert from "node:assert/strict";
import { connect } from "../../../src/libraries/client/connect.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import type { Credentials, LoggedIn } from "../../../src/tools/console/sessions/sessions.ts";
import type { GroupRow, GroupRows } from "../../../src/tools/console/shared/group-api.ts";
import type { ConsoleHostOptions } from "../../../src/tools/host/console/console-options.ts";
import { hostRegistry, type RegistryHost } from "../../../src/tools/host/registry-host.ts";
import { RegistryClient } from "../../../src/common/schemas/registry-client.ts";
import type { SchemaType } from "../../../src/common/schemas/schema-format.ts";
import { SchemaSerde } from "../../../src/common/schemas/schema-serde.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { loadFormats } from "../../../src/testing/test-registry.ts";
import type { TestAcl } from "../../../src/testing/test-users.ts";
import { ConsoleClient, jsonRequest } from "../console-client.fixture.ts";
import { ConsoleCluster } from "../console.fixture.ts";

export const REGISTRY = "http://127.0.0.1:8081";
export const PASSWORD = "secret";
export const ORDER = { type: "record", name: "Order", fields: [{ name: "id", type: "long" }] };
export const ORDER_2 = {
  ...ORDER,
  fields: [...ORDER.fields, { name: "note", type: "string", default: "" }],
};

const may = (
  resourceType: TestAcl["resourceType"],
  resourceName: string,
  operation: TestAcl["operation"],
): TestAcl => ({
  resourceType,
  resourceName,
  operation,
});
const OF_ORDERS = [
  may("topic", "orders", "read"),
  may("topic", "orders", "write"),
  may("group", "mail", "read"),
];

/** All use `orders` and the group `mail`. `bob` reads schemas, and `eve` lists all groups. */
const USERS = {
  ada: PASSWORD,
  bob: { password: PASSWORD, acls: [...OF_ORDERS, may("topic", "_schemas", "read")] },
  eve: {
    password: PASSWORD,
    acls: [
      ...OF_ORDERS,
      may("cluster", "kafka-cluster", "describe"),
      may("group", "mail.moldau-reruns", "describe"),
    ],
  },
};

export interface FeatureOptions {
  readonly schemas?: true;
  readonly logins?: true;
  readonly brokers?: 3;
  readonly tier?: true;
  readonly startMs?: number;
  readonly settings?: Readonly<Record<string, string | number>>;
  /** Of the topic `orders`. Default 1. */
  readonly partitions?: number;
}

export class Features implements AsyncDisposable {
  readonly cluster: ConsoleCluster;
  /** With all rights. */
  readonly registry: RegistryClient;
  readonly #options: FeatureOptions;
  #registryHost: RegistryHost | undefined;

  private constructor(cluster: ConsoleCluster, options: FeatureOptions) {
    this.cluster = cluster;
    this.#options = options;
    this.registry = new RegistryClient(
      { url: REGISTRY, user: "ada", password: PASSWORD },
      cluster.serving.platform.http,
    );
    cluster.defer(() => this.stopRegistry());
  }

  static async start(options: FeatureOptions = {}): Promise<Features> {
    const { schemas, logins, brokers, settings, partitions = 1 } = options;
    if (schemas) await loadFormats();
    const cluster = await ConsoleCluster.startBrokers({
      brokers,
      settings,
      users: logins && USERS,
      tier: options.tier,
      startMs: options.startMs,
    });
    const features = new Features(cluster, options);
    await cluster.connectShop(logins && saslOf({ user: "ada", password: PASSWORD }));
    await cluster.kafka.admin.createTopic({ name: "orders", partitions });
    if (schemas) await features.startRegistry();
    return features;
  }

  get kafka(): Kafka {
    return this.cluster.kafka;
  }

  async startRegistry(): Promise<void> {
    const { serving, logger, access } = this.cluster;
    const where = { platform: serving.platform, host: "127.0.0.1", port: 8081, logger };
    this.#registryHost = await hostRegistry({
      ...where,
      ...(this.#options.logins ? { logIn: this.logIn } : { connect: access.connect }),
    });
  }

  async stopRegistry(): Promise<void> {
    await this.#registryHost?.close();
    this.#registryHost = undefined;
  }

  /** Registers a schema; returns its id, and a function that encodes values with it. */
  async register(subject: string, schema: string | object, schemaType: SchemaType = "AVRO") {
    const serde = new SchemaSerde(this.registry);
    const text = {
      schemaType,
      schema: typeof schema === "string" ? schema : JSON.stringify(schema),
      references: [],
    };
    const id = await this.registry.register(subject, text);
    const writing = { id, schema: await serde.parse(text), text };
    return {
      id,
      encode: (value: unknown, message?: string) => serde.encode(writing, value, message),
    };
  }

  /** Writes to the first partition of `orders`. */
  async write(values: readonly (string | Buffer)[]): Promise<void> {
    await this.kafka.producer().sendAll(
      "orders",
      values.map((value) => ({ value, partition: 0 })),
    );
  }

  /** The committed records of a topic. */
  records(topic = "orders") {
    return allOf(this.kafka.consume(topic, { until: "end" }));
  }

  /** A transaction that has written these values to `orders`. */
  async begin(values: readonly (string | Buffer)[], id = "import") {
    const transaction = await this.kafka
      .transactionalProducer(id, { transactionTimeoutMs: 600_000 })
      .begin();
    await transaction.sendAll(
      "orders",
      values.map((value) => ({ value, partition: 0 })),
    );
    return transaction;
  }

  /** A member of a share group accepts so many records of `orders`. It stays in the group, and then does nothing. */
  async accept(count: number, group = "mail", isolation = "read_uncommitted") {
    const settings = { "share.auto.offset.reset": "earliest", "share.isolation.level": isolation };
    await this.kafka.admin.alterConfigs({ type: "group", name: group }, settings);
    const member = this.kafka.share("orders", {
      group,
      deadLetter: false,
      maxRecords: 1,
      acquireMode: "record_limit",
    });
    const jobs = member[Symbol.asyncIterator]();
    for (let done = 0; done < count; done++) await (await jobs.next()).value.accept();
    return member;
  }

  /** A console as `moldau start` has it, with a user logged in if the cluster has logins. */
  async console(user = "ada", options: Partial<ConsoleHostOptions> = {}): Promise<ConsoleClient> {
    const { schemas, logins, brokers } = this.#options;
    const registry = logins ? { ownRegistry: this.#registryHost } : { registry: this.registry };
    const open = await this.cluster.startConsole({
      ...(schemas ? registry : {}),
      ...(logins ? { logIn: this.logIn } : {}),
      ...(brokers === undefined ? {} : { insight: undefined }),
      ...options,
    });
    if (!logins) return open;
    const entered = await open.fetch(
      "/api/session",
      jsonRequest("POST", { user, password: PASSWORD }),
    );
    assert.equal(entered.status, 200, await entered.text());
    const [cookie = ""] = (entered.headers.get("set-cookie") ?? "").split(";");
    return new ConsoleClient({ url: open.address, close: () => open.close() }, (url, init) =>
      this.cluster.serving.fetch(url, {
        ...init,
        headers: { ...Object.fromEntries(new Headers(init?.headers)), cookie },
      }),
    );
  }

  readonly logIn = async (credentials: Credentials): Promise<LoggedIn> => {
    const { bootstrap, serving } = this.cluster;
    const kafka = await connect(bootstrap, { platform: serving.platform, ...saslOf(credentials) });
    return { kafka, login: { user: credentials.user, mechanism: "PLAIN", isEncrypted: false } };
  };

  eventually<T>(what: string, ask: () => T | Promise<T>): Promise<NonNullable<T>> {
    return eventually(this.cluster.clock, what, ask, { everyMs: 1000 });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster.close();
  }
}

function saslOf({ user, password }: Credentials) {
  return { sasl: { mechanism: "PLAIN", username: user, password } } as const;
}

/** The row of a group in the list of a console. */
export async function groupRow(
  console_: ConsoleClient,
  name: string,
): Promise<GroupRow | undefined> {
  const [rows] = await console_.events<GroupRows>("/api/live", "groups", () => true);
  return rows?.changed.find((row) => row.name === name);
}

/** The value of the line of `/metrics` that begins so. */
export async function metric(console_: ConsoleClient, start: string): Promise<number | undefined> {
  const line = (await console_.text("/metrics")).split("\n").find((one) => one.startsWith(start));
  return line === undefined ? undefined : Number(line.split(" ").at(-1));
}

/** `job 0`, `job 1`, … */
export function jobs(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `job ${index}`);
}

/** Everything that a consumer reads until it ends. */
export async function allOf<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}
