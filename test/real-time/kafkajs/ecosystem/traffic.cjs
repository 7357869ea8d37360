// What the programs in this folder share. The environment names the broker, and a topic that exists.
const { Kafka, logLevel } = require("kafkajs");

const topic = process.env.TOPIC;
const config = {
  clientId: "shop",
  brokers: [process.env.BOOTSTRAP],
  logLevel: logLevel.ERROR,
  connectionTimeout: 30_000,
};
const group = { groupId: topic, maxWaitTimeInMs: 100 };
const kafka = new Kafka(config);

async function send(record, producer = kafka.producer()) {
  await producer.connect();
  await producer.send({ topic, ...record });
  await producer.disconnect();
}

/** Resolves with the first `count` messages of the topic. */
async function receive(count = 1, consumer = kafka.consumer(group)) {
  const { promise, resolve } = Promise.withResolvers();
  const messages = [];
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    async eachMessage({ message }) {
      if (messages.push(message) === count) resolve();
    },
  });
  await promise;
  await consumer.disconnect();
  return messages;
}

/** Writes three records, each in another way and in a trace that `inTrace` starts, and reads them. */
async function sendInEachWay(inTrace) {
  const record = () => ({ topic, messages: [{ value: "traced" }] });
  const producer = kafka.producer();
  const transactional = kafka.producer({ transactionalId: topic, idempotent: true });
  await Promise.all([producer.connect(), transactional.connect()]);
  await inTrace(() => producer.send(record()));
  await inTrace(() => producer.sendBatch({ topicMessages: [record()] }));
  const transaction = await transactional.transaction();
  await inTrace(() => transaction.send(record()));
  await transaction.commit();
  await Promise.all([producer.disconnect(), transactional.disconnect()]);
  await receive(3);
}

module.exports = { config, group, kafka, receive, send, sendInEachWay, topic };
