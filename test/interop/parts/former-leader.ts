import assert from "node:assert/strict";
import { connect as connectTcp, createServer, type Socket } from "node:net";
import { describeTopics } from "../../../src/libraries/client/calls/describe-topics.ts";
import { only } from "../../../src/libraries/client/calls/outcome.ts";
import { connect } from "../../../src/libraries/client/connect.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import { topic } from "../../../src/libraries/client/topics/topic.ts";
import { Kafka as DropIn, logLevel } from "../../../src/libraries/kafkajs/index.ts";
import { nodePlatform } from "../../../src/common/platform/node/platform.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { streams } from "../../../src/libraries/streams/index.ts";
import { LEAVE_MS } from "../../liveness/bounds.fixture.ts";
import { reservePort } from "../../real-time/ports.fixture.ts";
import { MixedNodes } from "../mixed-nodes.ts";
import type { PartContext, PartWithOwnBrokers } from "../part.ts";

const name = "former-leader";
const CONTROLLER = 9;
const BROKERS = [1, 2, 3];
const CUT_OFF = 1;
const WITNESS = 2;
const START_MS = 180_000;
const orders = topic("orders", { key: "string", value: "string" });

const settings = {
  "default.replication.factor": "3",
  "min.insync.replicas": "2",
  "offsets.topic.num.partitions": "3",
  "offsets.topic.replication.factor": "3",
  "transaction.state.log.num.partitions": "3",
  "transaction.state.log.replication.factor": "3",
  "share.coordinator.state.topic.num.partitions": "3",
  "share.coordinator.state.topic.replication.factor": "3",
  "group.initial.rebalance.delay.ms": "0",
};

type Reader = (
  bootstrap: string,
  got: (value: unknown) => void,
  stack: AsyncDisposableStack,
) => Promise<unknown>;

const onClient =
  (start: (kafka: Kafka, got: (value: unknown) => void) => unknown): Reader =>
  async (bootstrap, got, stack) =>
    void start(stack.use(await connect(bootstrap, { logger: "silent" })), got);

const consumer = (options: Parameters<Kafka["consume"]>[1]): Reader =>
  onClient((kafka, got) => kafka.consume(orders, options).forEach(({ value }) => got(value)));

/** Each has a client of its own with default options, and first connects to the broker that is cut off later. */
const readers: Readonly<Record<string, Reader>> = {
  "a consumer": consumer({}),
  "a classic group": consumer({ group: "classic", groupProtocol: "classic" }),
  "a consumer group": consumer({ group: "consumer", groupProtocol: "consumer" }),
  "a share group": onClient((kafka, got) =>
    kafka.share(orders, { group: "share", from: "earliest" }).forEach(({ value }) => got(value)),
  ),
  "a worker": onClient((kafka, got) =>
    kafka.worker(orders, { group: "worker" }, ({ value }) => got(value)),
  ),
  "a stream program": onClient((kafka, got) => {
    const app = streams("program");
    app
      .stream(orders)
      .map((value) => (got(value), value))
      .to(topic("copies", { key: "string", value: "string" }));
    return app.start(kafka);
  }),
  async "the drop-in for kafkajs"(bootstrap, got, stack) {
    const kafka = new DropIn({ brokers: [bootstrap], logLevel: logLevel.NOTHING });
    const member = kafka.consumer({ groupId: "drop-in" });
    stack.defer(() => member.disconnect());
    await member.subscribe({ topic: orders.name, fromBeginning: true });
    await member.run({ eachMessage: async ({ message }) => got(String(message.value)) });
  },
};

/** Whether a request is of the broker to cut off. Kafka's client ids of nodes end with their id. */
function isOfCutOff(request: Buffer): boolean {
  const clientId = request.toString("utf8", 14, 14 + request.readInt16BE(12));
  return clientId.split("-").at(-1) === String(CUT_OFF);
}

/** Stands before the controller. After `cut` it passes nothing of one broker, and closes nothing. */
function openLink(port: number, controllerPort: number): Disposable & { cut(): void } {
  const sockets = new Set<Socket>();
  let isCut = false;
  const server = createServer((near) => {
    const far = connectTcp(controllerPort, "127.0.0.1");
    let isAffected = false;
    near.once("data", (request: Buffer) => (isAffected = isOfCutOff(request)));
    const forward = (from: Socket, to: Socket): void => {
      sockets.add(from);
      from.on("data", (bytes) => (isCut && isAffected) || to.write(bytes));
      from.on("error", () => undefined).on("close", () => (isCut && isAffected) || to.destroy());
    };
    forward(near, far);
    forward(far, near);
  }).listen(port, "127.0.0.1");
  return {
    cut: () => void (isCut = true),
    [Symbol.dispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

async function run({ scratch, report }: PartContext): Promise<void> {
  const { clock } = nodePlatform;
  const linkPort = await reservePort();
  // Brokers also learn the controller's address from its responses.
  const nodes = new MixedNodes(
    scratch,
    { ...settings, "controller.quorum.voters": `${CONTROLLER}@127.0.0.1:${linkPort}` },
    { ofNode: { [CONTROLLER]: { "advertised.listeners": `CONTROLLER://127.0.0.1:${linkPort}` } } },
  );
  await using stack = new AsyncDisposableStack();
  stack.defer(() => nodes.stopAll());
  const { controllerPort } = await nodes.add(CONTROLLER, "controller");
  const link = stack.use(openLink(linkPort, controllerPort));
  for (const id of BROKERS) await nodes.add(id, "broker");
  await Promise.all([CONTROLLER, ...BROKERS].map((id) => nodes.start(id, "kafka")));
  const [first, ...others] = nodes.bootstrap.split(",");
  const healthy = stack.use(await connect(others, { logger: "silent" }));
  const send = (value: string) => healthy.producer().send(orders, { key: "a", value });
  await eventually(
    clock,
    "all brokers are up",
    async () => {
      return (await healthy.admin.describeCluster()).brokers.length === BROKERS.length;
    },
    { withinMs: START_MS },
  );
  await healthy.admin.createTopic({ name: orders.name, assignments: [BROKERS] });
  await healthy.admin.createTopic({ name: "copies" });
  await send("before");

  const readMs = new Map<string, number>();
  const titles = Object.keys(readers);
  const haveRead = (value: string) => () => titles.every((one) => readMs.has(`${one} ${value}`));
  for (const [title, read] of Object.entries(readers)) {
    await read(
      first!,
      (value) => readMs.set(`${title} ${String(value)}`, clock.monotonicMs()),
      stack,
    );
  }
  await eventually(clock, "all readers have begun", haveRead("before"), { withinMs: START_MS });

  link.cut();
  await eventually(
    clock,
    "another broker leads",
    async () => {
      // The admin client asks any broker, and the one that is cut off never learns of the election.
      const described = await describeTopics(healthy.cluster, [orders.name], {}, WITNESS);
      return ![CUT_OFF, null].includes(only(described).partitions[0]!.leader);
    },
    { withinMs: START_MS },
  );
  const electedMs = clock.monotonicMs();
  await stack
    .use(await connect(others, { logger: "silent" }))
    .producer()
    .send(orders, { key: "a", value: "after" });
  const isOver = () => haveRead("after")() || clock.monotonicMs() - electedMs > 2 * LEAVE_MS;
  await eventually(clock, "all readers have continued", isOver, { withinMs: START_MS });
  const { cluster } = stack.use(await connect(first!, { logger: "silent" }));
  const { partitions } = await cluster.topic(orders.name);
  assert.equal(partitions[0]?.leaderId, CUT_OFF, "the former leader must not know of the election");
  for (const title of titles) {
    const tookMs = (readMs.get(`${title} after`) ?? Infinity) - electedMs;
    const what = `${title} leaves a leader that has lost the controller`;
    if (tookMs <= LEAVE_MS) report.pass(name, what, tookMs);
    else report.fail(name, what, `it took ${tookMs} ms from the election`);
  }
}

export const formerLeaderPart: PartWithOwnBrokers = {
  name,
  about: "Moldau's consumers leave a broker of Apache Kafka that has lost the controller",
  ownBrokers: true,
  runsAlone: true,
  run,
};
