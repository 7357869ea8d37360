import assert from "node:assert/strict";
import type { NewTopic } from "../../libraries/client/calls/topics.ts";
import { Kafka } from "../../libraries/client/kafka.ts";
import { SCHEMAS_EPOCH_NOTE } from "../../common/core/restored-topic.ts";
import { ZERO_UUID } from "../../common/core/uuid.ts";
// Simulated time does not wait for a module that is loaded on first use.
import "../../common/schemas/compatibility/comparable-avro.ts";
import "../../common/schemas/compatibility/comparable-json.ts";
import "../../common/schemas/compatibility/comparable-protobuf.ts";
import { SimulatedNode } from "../../server/node/simulated-node.fixture.ts";
import { silentLogger, type Logger } from "../../common/logging/logger.ts";
import { SCHEMAS_TOPIC } from "./registry-records.ts";
import { registryServer, type RegistryMeans, type RegistryServer } from "./registry-server.ts";
import type { RegistryAccess } from "./user-connections.ts";

/** An Avro record with fields of the type `int`. One whose name ends with `?` has a default. */
export function record(fields: string, name = "User"): string {
  const fieldOf = (field: string) =>
    field.endsWith("?")
      ? { name: field.slice(0, -1), type: "int", default: 0 }
      : { name: field, type: "int" };
  return JSON.stringify({ type: "record", name, fields: fields.split(" ").map(fieldOf) });
}

/** An error as {@link TestRegistry.ask} returns it. Its status is the first three digits of its code. */
export function refusal(code: number, message: string): unknown {
  return { error_code: code, message };
}

/** A registry that is asked through its request handler. */
export class TestRegistry {
  readonly server: RegistryServer;
  /** What it has logged as errors. */
  readonly errors: string[] = [];

  constructor(
    access: Pick<RegistryAccess, "connect"> & Partial<RegistryAccess>,
    means: RegistryMeans = {},
  ) {
    const logger: Logger = {
      ...silentLogger,
      error: (message, fields) =>
        void this.errors.push(`${message} (${Object.keys(fields ?? {}).join(", ")})`),
    };
    this.server = registryServer(
      logger,
      {
        needsLogin: false,
        isWrongLogin: () => false,
        ...access,
      },
      means,
    );
  }

  /** Sends `GET /subjects`, or any other method and path. */
  send(line: string, init: RequestInit = {}): Promise<Response> {
    const [method = "", path] = line.split(" ");
    return this.server.fetch(new Request(`http://registry${path}`, { method, ...init }));
  }

  /** The JSON of the response, whose status must fit it. */
  async ask(line: string, body?: unknown, headers: Record<string, string> = {}): Promise<unknown> {
    const text =
      body === undefined ? {} : { body: typeof body === "string" ? body : JSON.stringify(body) };
    const response = await this.send(line, { ...text, headers });
    const answer: unknown = await response.json();
    assert.equal(
      response.status,
      Number(String(codeOf(answer)).slice(0, 3)),
      JSON.stringify(answer),
    );
    return answer;
  }

  /** 200, or the code of the error. */
  async code(line: string, body?: unknown): Promise<number> {
    return codeOf(await this.ask(line, body));
  }

  /** Sends requests that must succeed. */
  async prepare(...requests: (string | readonly [line: string, body: unknown])[]): Promise<void> {
    for (const request of requests) {
      const [line, body] = typeof request === "string" ? [request] : request;
      const answer = await this.ask(line, body);
      assert.equal(codeOf(answer), 200, `${line}: ${JSON.stringify(answer)}`);
    }
  }

  /** The id, or the code of the error. */
  async register(subject: string, schema: string, more: object = {}): Promise<number> {
    const answer = await this.ask(`POST /subjects/${subject}/versions`, { schema, ...more });
    return (answer as { id?: number }).id ?? codeOf(answer);
  }
}

function codeOf(answer: unknown): number {
  return (answer as { error_code?: number }).error_code ?? 200;
}

export interface RawRecord {
  readonly key: string;
  readonly value: string | null;
}

/** What a compaction leaves in the end: the last record of each key, unless that is a tombstone. */
export function compacted(records: readonly RawRecord[]): RawRecord[] {
  const last = new Map(records.map((one) => [one.key, one]));
  return records.filter((one) => last.get(one.key) === one && one.value !== null);
}

type NodeOptions = NonNullable<Parameters<typeof SimulatedNode.forFile>[0]>;

/** One simulated broker for the tests of a file. */
export class RegistryBroker {
  readonly node: SimulatedNode;
  #hosts = 0;
  #admin: Kafka | undefined;
  readonly #registries: TestRegistry[] = [];

  constructor(options: NodeOptions = {}) {
    this.node = SimulatedNode.forFile({
      set: ["transaction.state.log.num.partitions=1"],
      ...options,
    });
  }

  connect(): Promise<Kafka> {
    const { platform } = this.node.world.host(`registry-${++this.#hosts}`).start();
    return Kafka.connect({ bootstrap: ["broker:9092"], platform });
  }

  /** Another registry of the cluster, which ends with the test. */
  start(access: Partial<RegistryAccess> = {}, means: RegistryMeans = {}): TestRegistry {
    const registry = new TestRegistry({ connect: () => this.connect(), ...access }, means);
    this.#registries.push(registry);
    return registry;
  }

  /** Declares a test with a registry that has no schemas yet. */
  test(name: string, work: (registry: TestRegistry) => Promise<void>): void {
    this.node.test(name, async () => {
      try {
        await work(this.start());
      } finally {
        for (const { server } of this.#registries.splice(0)) await server.close();
        await this.deleteTopic();
      }
    });
  }

  /** The keys and values of the topic as text. */
  async records(
    isolation: "read_committed" | "read_uncommitted" = "read_committed",
  ): Promise<RawRecord[]> {
    await using kafka = await this.connect();
    const found: RawRecord[] = [];
    for await (const { key, value } of kafka.consume(SCHEMAS_TOPIC, {
      from: "earliest",
      until: "end",
      isolation,
    })) {
      found.push({ key: String(key), value: value?.toString() ?? null });
    }
    return found;
  }

  /** Makes the topic anew with these records, as another registry has written them. */
  async replaceTopic(
    records: readonly RawRecord[],
    more: Omit<NewTopic, "name"> = {},
  ): Promise<void> {
    await this.deleteTopic();
    await using kafka = await this.connect();
    const config = { "cleanup.policy": "compact" };
    await kafka.admin.createTopic({ name: SCHEMAS_TOPIC, partitions: 1, config, ...more });
    await kafka.producer().sendAll(SCHEMAS_TOPIC, records);
  }

  /** Leaves no trace of the topic in the cluster, like the controller of Apache Kafka. */
  async deleteTopic(): Promise<void> {
    if (this.node.broker.image.topic(SCHEMAS_TOPIC) === undefined) return;
    this.#admin ??= await this.connect();
    await this.#admin.admin.deleteTopic(SCHEMAS_TOPIC);
    await this.#admin.admin.alterConfigs(
      { type: "broker", name: "" },
      { [`${SCHEMAS_EPOCH_NOTE}.${ZERO_UUID}`]: null },
    );
  }
}
