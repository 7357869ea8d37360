// Uses the library that the argument names, and prints "ok" if it has done its job.
const assert = require("node:assert/strict");
const { CompressionCodecs, CompressionTypes, Kafka } = require("kafkajs");
const { config, group, kafka, receive, send, topic } = require("./traffic.cjs");

const order = { id: "a" };
const schema = {
  type: "record",
  name: "Order",
  namespace: "shop",
  fields: [{ name: "id", type: "string" }],
};
const record = { messages: [{ value: JSON.stringify(order) }] };
const arrival = Promise.withResolvers();

async function compress(compression, codec) {
  CompressionCodecs[compression] = codec;
  const value = "parcel ".repeat(20_000);
  await send({ compression, messages: [{ value }] });
  // The topic also has the record of the library that has run before.
  for (const message of await receive(
    Number(process.env.RECORDS),
    kafka.consumer({ ...group, groupId: `${topic}-${process.pid}` }),
  )) {
    assert.equal(String(message.value), value);
  }
}

const libraries = {
  async moleculer({ ServiceBroker }) {
    const client = { ...config, logCreator: () => () => undefined };
    const transporter = { type: "Kafka", options: { client, consumer: { maxWaitTimeInMs: 100 } } };
    const nodes = ["server", "caller"].map(
      (nodeID) => new ServiceBroker({ namespace: topic, nodeID, transporter, logLevel: "error" }),
    );
    nodes[0].createService({ name: "orders", actions: { echo: ({ params }) => params } });
    for (const node of nodes) await node.start();
    await nodes[1].waitForServices("orders");
    assert.deepEqual(await nodes[1].call("orders.echo", order), order);
    await Promise.all(nodes.map((node) => node.stop()));
  },

  async "fastify-kafkajs"(plugin) {
    const app = require("fastify")();
    const runConfig = { eachMessage: async ({ message }) => arrival.resolve(message.value) };
    const subscription = { topics: [topic], fromBeginning: true };
    await app.register(plugin, {
      clientConfig: config,
      consumers: [{ consumerConfig: group, subscription, runConfig }],
    });
    await app.kafka.producer.send({ topic, ...record });
    assert.deepEqual(JSON.parse(await arrival.promise), order);
    await app.close();
  },

  async "@dbos-inc/kafkajs-receive"({ KafkaReceiver }) {
    const { DBOS } = require("@dbos-inc/dbos-sdk");
    const handle = async (_topic, _partition, message) =>
      arrival.resolve(Buffer.from(message.value));
    const workflow = DBOS.registerWorkflow(handle, { name: "handle" });
    new KafkaReceiver(config).registerConsumer(workflow, topic, { name: "handle", config: group });
    DBOS.setConfig({
      name: "shop",
      systemDatabaseUrl: `${process.env.POSTGRES}/${topic}`,
      enableOTLP: false,
      runAdminServer: false,
      logLevel: "error",
    });
    await DBOS.launch();
    await send(record);
    assert.deepEqual(JSON.parse(await arrival.promise), order);
    const [{ workflowID }] = await DBOS.listWorkflows({});
    await DBOS.retrieveWorkflow(workflowID).getResult();
    await DBOS.shutdown();
  },

  async "@backstage/plugin-events-backend-module-kafka"({ default: feature }) {
    const { ConfigReader } = require("@backstage/config");
    const instance = (options) => ({
      shop: {
        ...config,
        connectionTimeout: { seconds: 30 },
        topics: [{ topic: "orders", kafka: options }],
      },
    });
    const settings = {
      kafkaPublishingEventConsumer: instance({ topic }),
      kafkaConsumingEventPublisher: instance({
        topics: [topic],
        groupId: topic,
        fromBeginning: true,
        autoCommit: false,
        maxWaitTime: { milliseconds: 100 },
      }),
    };
    const [starts, stops, subscribers] = [[], [], []];
    const logger = { child: () => logger, debug() {}, info() {}, warn() {}, error: console.error };
    const services = {
      config: new ConfigReader({ events: { modules: { kafka: settings } } }),
      logger,
      events: { publish: arrival.resolve, subscribe: (subscriber) => subscribers.push(subscriber) },
      lifecycle: {
        addStartupHook: (hook) => starts.push(hook),
        addShutdownHook: (hook) => stops.push(hook),
      },
    };
    for (const module of await feature.loader())
      await module.getRegistrations()[0].init.func(services);
    for (const start of starts) await start();
    await subscribers[0].onEvent({ eventPayload: order });
    assert.deepEqual((await arrival.promise).eventPayload, order);
    for (const stop of stops) await stop();
  },

  async "@kafkajs/confluent-schema-registry"({ SchemaRegistry }) {
    const [writer, reader] = [1, 2].map(() => new SchemaRegistry({ host: process.env.REGISTRY }));
    const { id } = await writer.register({ type: "AVRO", schema: JSON.stringify(schema) });
    await send({ messages: [{ value: await writer.encode(id, order) }] });
    const [{ value }] = await receive();
    assert.deepEqual({ ...(await reader.decode(value)) }, order);
  },

  async "@ovotech/avro-kafkajs"({ AvroKafka, SchemaRegistry }) {
    const avro = new AvroKafka(new SchemaRegistry({ uri: process.env.REGISTRY }), kafka);
    await send({ schema, messages: [{ key: null, value: order }] }, avro.producer());
    const [{ value }] = await receive(1, avro.consumer(group));
    assert.deepEqual({ ...value }, order);
  },

  "kafkajs-snappy": (codec) => compress(CompressionTypes.Snappy, codec),

  "kafkajs-lz4": (Lz4) => compress(CompressionTypes.LZ4, new Lz4().codec),

  async "@jm18457/kafkajs-msk-iam-authentication-mechanism"({ createMechanism }) {
    const credentials = { accessKeyId: "FAKE", secretAccessKey: "fake" };
    const sasl = createMechanism({ region: "eu-central-1", credentials });
    const admin = new Kafka({ ...config, sasl }).admin();
    await admin.connect();
    await admin.listTopics();
    await admin.disconnect();
  },

  async "@mia-platform/kafka-healthchecker"({ KafkaJSHealthChecker }) {
    const [consumer, producer] = [kafka.consumer(group), kafka.producer()];
    const checker = new KafkaJSHealthChecker([consumer], [producer]);
    const expect = (...state) => assert.deepEqual([checker.isHealthy(), checker.isReady()], state);
    await Promise.all([consumer.connect(), producer.connect()]);
    expect(true, false);
    await consumer.subscribe({ topic });
    await consumer.run({ async eachMessage() {} });
    expect(true, true);
    await Promise.all([consumer.disconnect(), producer.disconnect()]);
    expect(false, false);
  },

  async "@christiangalsterer/kafkajs-prometheus-exporter"(exporter) {
    const registry = new (require("prom-client").Registry)();
    const [consumer, producer] = [kafka.consumer(group), kafka.producer()];
    exporter.monitorKafkaJSProducer(producer, registry);
    exporter.monitorKafkaJSConsumer(consumer, registry);
    await send(record, producer);
    await receive(1, consumer);
    const text = await registry.metrics();
    const ofBoth = ["connection_creation", "connection_close", "request", "request_size"];
    const names = ofBoth.flatMap((name) => [`producer_${name}`, `consumer_${name}`]);
    for (const name of [...names, "consumer_fetch", "consumer_batch_size"]) {
      assert.match(text, new RegExp(`^kafka_${name}_total\\S* [1-9]`, "m"));
    }
  },
};

const name = process.argv[2];
void libraries[name](require(name)).then(() => console.log("ok"));
