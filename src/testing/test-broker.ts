import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ClientPlatform } from "../libraries/client/cluster/cluster.ts";
import { clusterOptions } from "../libraries/client/cluster/cluster-options.ts";
import { Kafka } from "../libraries/client/kafka.ts";
import { kind, type Kind, type Named, type TypeOf } from "../libraries/client/options/kind.ts";
import {
  anyOf,
  duration,
  flag,
  oneOf,
  settings,
  text,
  whole,
} from "../libraries/client/options/kinds.ts";
import { declareOptions, without } from "../libraries/client/options/options.ts";
import type { TopicLike } from "../libraries/client/producer/records/producer-record.ts";
import { MoldauError } from "../common/core/errors.ts";
import type { Timer } from "../common/platform/clock.ts";
import type { Network } from "../common/platform/network.ts";
import { nodeClock } from "../common/platform/node/clock.ts";
import { saveCompiledCode } from "../common/platform/node/code-cache/save-code.ts";
import { nodeDisk } from "../common/platform/node/disk.ts";
import { nodeRandom } from "../common/platform/node/random.ts";
import { randomUuid } from "../common/platform/random.ts";
import type { RunningNode } from "../server/node/node.ts";
import { SimProcessClock } from "../common/platform/simulated/clock.ts";
import { SimNetwork } from "../common/platform/simulated/network.ts";
import { SimObjectStore } from "../common/platform/simulated/object-store.ts";
import { SimProcessLife } from "../common/platform/simulated/process-life.ts";
import { SimRandom } from "../common/platform/simulated/random.ts";
import { METADATA_FOLDER } from "../server/storage/file-names.ts";
import { createLogger, LOG_LEVELS, type Logger } from "../common/logging/logger.ts";
import { Faults } from "./faults.ts";
import { OBSERVER_CLIENT_ID, PlannedAnswers } from "./planned-answers.ts";
import { RealTime } from "./real-time.ts";
import { TcpGateway } from "./tcp-gateway.ts";
import type { TestDeclaration } from "./test-declaration.ts";
import { TestMachine } from "./test-machine.ts";
import { BROKER_HOST, BROKER_PORT, CONTROLLER, testNodeConfig } from "./test-node-config.ts";
import type { TestRegistry, TestRegistryHost } from "./test-registry.ts";
import type { TestTime } from "./test-time.ts";
import { TestUsers, usersOption } from "./test-users.ts";
import { TopicView } from "./topic-view.ts";
import { VirtualTime } from "./virtual-time.ts";

const PORT_MAX = 65_535;
const BROKERS_MAX = 9;

const fileUrl: Kind<URL> = kind("a URL", (value, path) =>
  value instanceof URL && value.protocol === "file:"
    ? undefined
    : {
        message: `${path} is not the URL of a file`,
        remedy: `Give ${path} a path or a file: URL.`,
      },
);

export const testBrokerOptions = declareOptions({
  /**
   * The network of the broker. `memory` is for clients of {@link TestBroker.connect}; `tcp` adds a port on
   * 127.0.0.1 for others. Default `memory`.
   */
  network: oneOf("memory", "tcp").or("memory"),
  /** The port with `network: "tcp"`; further brokers have the next ones. Default: any free ones. */
  port: whole({ max: PORT_MAX }),
  /**
   * How many brokers the cluster has. {@link Faults} affect all of them or one: `faults.kill({ broker: 2 })`. New topics
   * have three replicas then. Default 1.
   */
  brokers: whole({ min: 1, max: BROKERS_MAX }).or(1),
  /** Whether the broker writes to memory or to a directory. Default `memory`. */
  disk: oneOf("memory", "directory").or("memory"),
  /** The data directory, which is kept afterwards. Default: a temporary one. */
  path: text(),
  /** Opens secured data in `path` without its TLS, logins or authorizer. Default false. */
  unprotected: flag().or(false),
  /**
   * The clock of the broker and its clients. `real` is the machine's clock. With `virtual` tests do not wait: time
   * jumps to the next event when everything else is done. While a loop works on a record time passes at most 50
   * times as fast as real time, so the loop may use a database or a timer. With `manual` only
   * {@link TestClock.advance} moves it. Default `real`.
   */
  clock: oneOf("real", "virtual", "manual").or("real"),
  /** Initial time of a virtual clock, in milliseconds since 1970. Default: now. */
  startMs: duration(),
  /**
   * Turns tiered storage on, as `moldau start --tier` does. The bucket is in memory and is discarded with the test
   * broker, even if `settings` name a real one. Default false.
   */
  tier: flag().or(false),
  /** Settings of the broker by Kafka's names, such as `num.partitions`. */
  settings: settings(),
  /**
   * Adds a schema registry. The codecs of declared topics use it in the clients of {@link TestBroker.connect},
   * whatever address they name. With `true` it ignores logins; with `login` it needs one of `users`, with
   * permissions on the topic `_schemas`. Default false.
   */
  schemaRegistry: anyOf(flag(), oneOf("login")).or(false),
  /**
   * Makes clients log in, with PLAIN or SCRAM: `{ shop: "secret" }`. A user may do everything, unless it has ACLs:
   * `{ shop: { password: "secret", acls: [{ resourceType: "topic", resourceName: "orders", operation: "write" }] } }`.
   */
  users: usersOption,
  /**
   * A file for `moldau apply`, as a path or a `file:` URL. Its topics, schemas and ACLs exist when `testBroker`
   * resolves. Topics get at most as many replicas as there are brokers, schemas turn `schemaRegistry` on, and ACLs
   * need `users`; without them they are skipped.
   */
  apply: anyOf(text(), fileUrl),
  /** Level of {@link TestBroker.log}. Default `info`. */
  logLevel: oneOf(...LOG_LEVELS).or("info"),
  /** Seed of random ids, and of the data that survives a power failure. Default: a random one. */
  seed: whole({ max: Number.MAX_SAFE_INTEGER }),
  /** The id of the cluster. Default: a random one. */
  clusterId: text(),
});

/** Options of {@link testBroker}. */
export interface TestBrokerOptions extends TypeOf<typeof testBrokerOptions>, Named {}

type GivenOptions = ReturnType<typeof testBrokerOptions.read>;

/** The clock of the broker and its clients. */
export interface TestClock {
  /** Milliseconds since 1970. */
  nowMs(): number;
  /** Moves the time forward and runs everything that is due until then. Rejects with the `real` clock. */
  advance(durationMs: number): Promise<void>;
}

export const testClientOptions = declareOptions(
  without(clusterOptions.fields, "platform", "bootstrap"),
);

/** Options of {@link TestBroker.connect}: those of `connect()` without the address. */
export interface TestClientOptions extends TypeOf<typeof testClientOptions>, Named {}

const MEMORY_DIRECTORY = "/data";
const WINDOW_BYTES = 8 * 1024 * 1024;
const NO_DELAY = [0, 0] as const;
/** Number of log lines that are kept. */
const LOG_LINES_MAX = 10_000;
/** How long clients may take to close, in real time. */
const CLOSE_MS_MAX = 2000;
const DEFAULT_CLIENT_ID = "test";
const TCP_HOST = "127.0.0.1";
const SEED_MAX = 2 ** 32;

/**
 * Starts a broker in this process: `await using broker = await testBroker()`. It accepts requests when the promise
 * resolves. {@link TestBroker.close} closes everything that it has opened.
 *
 * @throws ConfigError for invalid settings; `MoldauError` for a mistake in the file of `apply`
 */
export async function testBroker(options?: TestBrokerOptions): Promise<TestBroker> {
  const given = testBrokerOptions.read(options);
  if (given.network === "tcp" && given.clock !== "real") {
    throw new MoldauError('clients over TCP need the "real" clock', {
      code: "REAL_CLOCK",
      remedy: 'Leave out clock, or network: "tcp".',
    });
  }
  if (given.schemaRegistry === "login" && given.users === undefined) {
    throw new MoldauError('schemaRegistry: "login" needs users', {
      code: "INVALID_CONFIG",
      remedy: 'Add users: { name: "password" }, or use schemaRegistry: true.',
    });
  }
  const declared =
    given.apply === undefined
      ? undefined
      : await (await import("./test-declaration.ts")).TestDeclaration.read(given.apply);
  const needsRegistry = given.schemaRegistry !== false || declared?.needsRegistry === true;
  // The registry and the libraries of the formats are loaded only for tests that use them.
  const registries = needsRegistry ? await import("./test-registry.ts") : undefined;
  await registries?.loadFormats();
  let broker: TestBroker | undefined;
  const parts = new Parts(given, () => broker?.isProgramAtWork === true);
  parts.reserved = declared?.topicNames ?? parts.reserved;
  try {
    for (const { gateway } of parts.brokers) await gateway?.open();
    broker = new TestBroker(given, parts);
    // Brokers wait for their controller.
    await Promise.all([parts.controller?.start(), broker.faults.start()]);
    await prepare(broker, given, registries?.TestRegistryHost);
    if (declared !== undefined) await apply(broker, declared);
    saveCompiledCode();
    return broker;
  } catch (thrown) {
    await parts.close();
    throw thrown;
  }
}

/** Clock, network and machines of a test broker. */
class Parts {
  readonly time: TestTime;
  readonly random: SimRandom;
  readonly network: SimNetwork;
  readonly objectStore: SimObjectStore;
  readonly brokers: readonly TestMachine[];
  /** The separate controller, if there are several brokers. */
  readonly controller: TestMachine | undefined;
  readonly users: TestUsers | undefined;
  registry: TestRegistryHost | undefined;
  /** The declared topics, until they are created. Clients over TCP may connect before that. */
  reserved: ReadonlySet<string> = new Set();
  readonly #newDirectory: string | undefined;

  constructor(options: GivenOptions, isAtWork: () => boolean) {
    const { clock, startMs = nodeClock.nowMs(), brokers: count } = options;
    const seed = options.seed ?? nodeRandom.below(SEED_MAX);
    this.time =
      clock === "real"
        ? new RealTime()
        : new VirtualTime({ startMs, flows: clock === "virtual", isAtWork });
    this.random = new SimRandom(seed);
    const { time, random } = this;
    this.users = options.users && new TestUsers(options.users);
    this.network = new SimNetwork({
      clock: time,
      random: random.fork("network"),
      conditions: {
        delayMs: NO_DELAY,
        chunkBytesMax: WINDOW_BYTES,
        splitProbability: 0,
        windowBytes: WINDOW_BYTES,
      },
    });
    this.objectStore = new SimObjectStore({ clock: time, random: new SimRandom(seed, "bucket") });
    this.objectStore.conditions.delayMsMin = 0;
    this.objectStore.conditions.delayMsMax = 0;
    const isInMemory = options.disk === "memory";
    if (!isInMemory && options.path === undefined) this.#newDirectory = newDirectory();
    const directory = isInMemory ? MEMORY_DIRECTORY : (options.path ?? this.#newDirectory ?? "");
    // On the data of an earlier broker, the same seed must not repeat the ids of its processes and topics.
    const age = isInMemory
      ? 0
      : metadataBytes(count === 1 ? directory : join(directory, CONTROLLER.host));
    const machine = (node: { id: number; host: string }, gateway?: TcpGateway): TestMachine =>
      new TestMachine({
        ...node,
        directory: isInMemory || count === 1 ? directory : join(directory, node.host),
        time,
        network: this.network,
        objectStore: this.objectStore,
        random: age === 0 ? random : new SimRandom(seed, `${node.host} after ${age}`),
        isInMemory,
        gateway,
      });
    const outside = options.network === "tcp" ? this.network.processOn(TCP_HOST) : undefined;
    this.brokers = Array.from({ length: count }, (_, index) => {
      const host = count === 1 ? BROKER_HOST : `${BROKER_HOST}-${index + 1}`;
      const port = (options.port ?? 0) === 0 ? 0 : options.port! + index;
      const target = { host, port: BROKER_PORT };
      const gateway = outside && new TcpGateway({ ...target, network: outside }, port);
      return machine({ id: index + 1, host }, gateway);
    });
    if (count > 1) this.controller = machine(CONTROLLER);
  }

  get machines(): readonly TestMachine[] {
    return this.controller === undefined ? this.brokers : [...this.brokers, this.controller];
  }

  async close(): Promise<void> {
    await this.registry?.stop();
    await Promise.all(this.machines.map((machine) => machine.close()));
    this.time.close();
    if (this.#newDirectory !== undefined) nodeDisk.removeTree(this.#newDirectory);
  }
}

/** The advertised address of a broker: the port for other clients, if there is one. */
function addressOf({ host, gateway }: TestMachine): {
  readonly host: string;
  readonly port: number;
} {
  return gateway === undefined
    ? { host, port: BROKER_PORT }
    : { host: TCP_HOST, port: gateway.port };
}

/** The size of a node's metadata log, which grows with each start. */
function metadataBytes(directory: string): number {
  const folder = join(directory, METADATA_FOLDER);
  if (nodeDisk.status(folder) === undefined) return 0;
  const segments = nodeDisk.list(folder).filter((name) => name.endsWith(".log"));
  return segments.reduce(
    (sum, name) => sum + (nodeDisk.status(join(folder, name))?.sizeBytes ?? 0),
    0,
  );
}

function newDirectory(): string {
  const path = join(tmpdir(), `moldau-test-${nodeRandom.bytes(8).toString("hex")}`);
  nodeDisk.makeDirectory(path);
  return path;
}

/** A client of the test, with its own process in the simulated network. */
interface ConnectedClient {
  readonly kafka: Kafka;
  readonly life: SimProcessLife;
  /** Whether the test kit uses it, not the program. */
  readonly isOwn: boolean;
}

/** Makes the users and the registry of a broker that has started. */
let prepare: (
  broker: TestBroker,
  options: GivenOptions,
  Registry: typeof TestRegistryHost | undefined,
) => Promise<void>;

/** Creates the topics, schemas and ACLs of the option `apply`. */
let apply: (broker: TestBroker, declared: TestDeclaration) => Promise<void>;

let partsOf: (broker: TestBroker) => Parts;

/** The buckets of a broker, with their faults. @internal */
export function objectStoreOf(broker: TestBroker): SimObjectStore {
  return partsOf(broker).objectStore;
}

/** The node of a broker while it runs, to host a console beside it. @internal */
export function runningNodeOf(broker: TestBroker, nodeId = 1): RunningNode | undefined {
  return partsOf(broker).brokers.find(({ id }) => id === nodeId)?.node;
}

/** A broker in the process of a test. */
export class TestBroker implements AsyncDisposable {
  static {
    partsOf = (broker) => broker.#parts;
    prepare = (broker, options, Registry) => broker.#prepare(options, Registry);
    apply = (broker, declared) => broker.#apply(declared);
  }

  /** Faults of network, disk and responses, and control of the broker's process. */
  readonly faults: Faults;
  readonly clock: TestClock;
  readonly #parts: Parts;
  readonly #log: string[] = [];
  readonly #logger: Logger;
  readonly #clients = new Set<ConnectedClient>();
  #observer: Promise<Kafka> | undefined;
  /** There was a fault after which the broker may end by itself. */
  #mayDie = false;
  #death: Error | undefined;
  #closing: Promise<void> | undefined;

  /** Created by {@link testBroker}. */
  constructor(options: GivenOptions, parts: Parts) {
    this.#parts = parts;
    const { time, network, random, brokers, machines } = parts;
    this.clock = time;
    const answers = new PlannedAnswers();
    const logger = createLogger({
      level: options.logLevel,
      format: "text",
      sink: (line) => this.#logged(line),
      nowMs: () => time.nowMs(),
    });
    this.#logger = logger;
    // Several nodes need the same id.
    const clusterId =
      options.clusterId ?? (machines.length > 1 ? randomUuid(random.fork("cluster")) : undefined);
    for (const machine of machines) {
      const isBroker = brokers.includes(machine);
      machine.install({
        config: testNodeConfig(machine, {
          settings: options.settings ?? {},
          tier: options.tier,
          brokers: brokers.length,
          advertised: isBroker ? addressOf(machine) : undefined,
          users: parts.users,
        }),
        logger: machines.length === 1 ? logger : logger.child({ node: machine.host }),
        clusterId,
        isUnprotected: options.unprotected,
        replaceRoute: (route) => (isBroker ? answers.inFrontOf(route) : route),
        onStart: () => {
          this.#mayDie = false;
          this.#death = undefined;
        },
        onOpen: (node) => {
          node.broker.topicCreator.reserved = parts.reserved;
        },
        onDeath: (error) => {
          if (!this.#mayDie) this.#death = error;
        },
      });
    }
    this.faults = new Faults({
      network,
      answers,
      brokers,
      nodes: machines.length === 1 ? [] : machines.map(({ host }) => host),
      mayDie: () => {
        this.#mayDie = true;
      },
    });
  }

  /**
   * The bootstrap address for clients, as `host:port`, with commas between several brokers. With
   * `network: "memory"` only {@link connect} can use it.
   */
  get bootstrap(): string {
    const addresses = this.#parts.brokers.map(addressOf);
    return addresses.map(({ host, port }) => `${host}:${port}`).join(",");
  }

  /** Whether a broker is running: false after all were stopped or killed, or have exited by themselves. */
  get isRunning(): boolean {
    return this.#parts.brokers.some((broker) => broker.isRunning);
  }

  get clusterId(): string | undefined {
    return this.#parts.brokers.find((broker) => broker.isRunning)?.node?.clusterId;
  }

  /** Whether a consumer of {@link connect} is processing a record. */
  get isProgramAtWork(): boolean {
    for (const { kafka, isOwn } of this.#clients) if (!isOwn && kafka.isAtWork) return true;
    return false;
  }

  /** The schema registry. Throws without the option `schemaRegistry`. */
  get schemaRegistry(): TestRegistry {
    const { registry } = this.#parts;
    if (registry !== undefined) return registry;
    throw new MoldauError("this broker has no schema registry", {
      code: "NO_REGISTRY",
      remedy: "Start it with testBroker({ schemaRegistry: true }).",
    });
  }

  /** The newest lines of the broker's log. */
  get log(): readonly string[] {
    return this.#log;
  }

  /** Connects a client with the same clock and network as the broker. It is closed with the broker at the latest. */
  connect(options?: TestClientOptions): Promise<Kafka> {
    return this.#connect(options, false);
  }

  async #connect(options: TestClientOptions | undefined, isOwn: boolean): Promise<Kafka> {
    const given = testClientOptions.read(options);
    const clientId = options?.clientId ?? DEFAULT_CLIENT_ID;
    const life = new SimProcessLife();
    const kafka = await Kafka.connect({
      ...given,
      logger: isOwn ? "silent" : given.logger,
      clientId,
      platform: this.#platformOf(clientId, life),
      bootstrap: this.bootstrap.split(","),
    });
    this.#clients.add({ kafka, life, isOwn });
    return kafka;
  }

  /** Clock, network and random numbers for a client with this `clientId`, to pass to `connect()` yourself. */
  platform(clientId: string = DEFAULT_CLIENT_ID): ClientPlatform {
    return this.#platformOf(clientId, new SimProcessLife());
  }

  /** A topic for assertions: creates it, writes to it and reads it without faults. */
  topic<T extends TopicLike>(topic: T): TopicView<T> {
    return new TopicView(topic, async (look) => {
      const kafka = await this.#observe();
      return this.#parts.time.passDuring(() => look(kafka));
    });
  }

  /**
   * Resolves when nothing is in progress: requests have their responses, unless these wait for something (a long poll
   * for records, a join for other members), and the broker has synced its data. Timers, such as a linger, are not in
   * progress.
   */
  settle(): Promise<void> {
    return this.#parts.time.settle();
  }

  /** Closes clients and broker. Rejects if the broker has exited by itself without a fault that explains it. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #prepare(
    options: GivenOptions,
    Registry: typeof TestRegistryHost | undefined,
  ): Promise<void> {
    const parts = this.#parts;
    const { time, users } = parts;
    if (users !== undefined) {
      await time.passDuring(async () => {
        const kafka = await this.#connect(
          { clientId: OBSERVER_CLIENT_ID, sasl: users.ownLogin },
          true,
        );
        try {
          await users.create(kafka.admin);
        } finally {
          await kafka.close();
        }
      });
      // Each broker has to know the users before the first client logs in.
      await time.settle();
    }
    if (Registry === undefined) return;
    parts.registry = new Registry({
      time,
      logger: this.#logger,
      tcpHost: options.network === "tcp" ? TCP_HOST : undefined,
      needsLogin: options.schemaRegistry === "login",
      ownLogin: users?.ownLogin,
      connect: (sasl) => this.#connect({ clientId: OBSERVER_CLIENT_ID, sasl }, true),
    });
    await parts.registry.start();
  }

  async #apply(declared: TestDeclaration): Promise<void> {
    const parts = this.#parts;
    const nodes = parts.brokers.flatMap(({ node }) => node ?? []);
    await declared.createIn({
      nodes,
      time: parts.time,
      logger: this.#logger,
      registry: parts.registry?.ownClient(),
      connect: () =>
        this.#connect({ clientId: OBSERVER_CLIENT_ID, sasl: parts.users?.ownLogin }, true),
    });
    parts.reserved = new Set();
    for (const { broker } of nodes) broker.topicCreator.reserved = parts.reserved;
  }

  #logged(line: string): void {
    if (this.#log.length === LOG_LINES_MAX) this.#log.shift();
    this.#log.push(line.trimEnd());
  }

  #platformOf(clientId: string, life: SimProcessLife): ClientPlatform {
    const { time, network, random, machines, registry } = this.#parts;
    if (machines.some(({ host }) => host === clientId)) {
      throw new MoldauError("this name is reserved for the broker", {
        code: "NAME_TAKEN",
        remedy: "Use another clientId.",
      });
    }
    const own = network.processOn(clientId, life);
    return {
      clock: new SimProcessClock(time, life),
      network: throughMemory(own, machines),
      random: random.fork(clientId),
      locks: network.locks.forProcess(clientId, life),
      registryHttp: registry?.httpFor(clientId === OBSERVER_CLIENT_ID ? "kit" : "program"),
    };
  }

  #observe(): Promise<Kafka> {
    if (!this.isRunning) {
      const message = "the broker is not running, so its topics cannot be read";
      const remedy = "Start it: await broker.faults.start().";
      return Promise.reject(new MoldauError(message, { code: "BROKER_STOPPED", remedy }));
    }
    this.#observer ??= this.connect({
      clientId: OBSERVER_CLIENT_ID,
      logger: "silent",
      sasl: this.#parts.users?.ownLogin,
    });
    return this.#observer;
  }

  async #close(): Promise<void> {
    const { time } = this.#parts;
    this.faults.heal();
    await time.passDuring(async () => {
      try {
        await this.#closeClients();
        const { brokers, controller } = this.#parts;
        await Promise.all(brokers.map((broker) => broker.stop()));
        await controller?.stop();
      } finally {
        await this.#parts.close();
      }
    });
    const death = this.#death;
    if (death === undefined) return;
    throw new MoldauError(`the broker has exited by itself: ${death.message}`, {
      code: "BROKER_DIED",
      cause: death,
    });
  }

  async #closeClients(): Promise<void> {
    const clients = [...this.#clients];
    this.#clients.clear();
    // Without a broker clients cannot send their remaining records.
    if (!this.isRunning) for (const { kafka } of clients) kafka.cluster.close();
    let timer: Timer | undefined;
    await Promise.race([
      Promise.allSettled(clients.map(({ kafka }) => kafka.close())),
      new Promise<void>((resolve) => {
        timer = nodeClock.setTimer(CLOSE_MS_MAX, resolve);
      }),
    ]);
    timer?.cancel();
    for (const { life } of clients) life.end();
  }
}

/** Connects clients of the test to the brokers directly, also by the addresses of their gateways. */
function throughMemory(network: Network, machines: readonly TestMachine[]): Network {
  return {
    listen: (address, accept) => network.listen(address, accept),
    connect(address) {
      const target = machines.find(({ gateway }) => gateway?.port === address.port);
      return network.connect(
        target === undefined ? address : { ...address, host: target.host, port: BROKER_PORT },
      );
    },
  };
}
