// One instance of a NestJS service that answers requests, and sends requests itself until its parent says "stop".
// It reports each join of a group and each answered round of requests to its parent.
import "reflect-metadata";
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { Controller, Module } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { ClientKafka, MessagePattern, Transport } from "@nestjs/microservices";
import { Kafka } from "kafkajs";
import manifest from "kafkajs/package.json" with { type: "json" };
import { firstValueFrom } from "rxjs";

const REQUESTS_PER_ROUND = 10;
/** Limits the rate of requests, so that a starting instance gets its share of two cores. */
const ROUND_MS_MIN = 50;
const [bootstrap, name] = process.argv.slice(2);

// NestJS exposes its consumers only after their first join.
const makeConsumer = Reflect.get(Kafka.prototype, "consumer");
Kafka.prototype.consumer = function (config) {
  const consumer = makeConsumer.call(this, config);
  consumer.on(consumer.events.GROUP_JOIN, ({ payload: { groupId, isLeader } }) => {
    process.send({ kind: "join", library: manifest.name, groupId, isLeader });
  });
  consumer.on(consumer.events.CRASH, ({ payload }) => {
    console.error("the consumer crashed:", payload.error);
    process.exit(1);
  });
  return consumer;
};

class Echo {
  answer({ id }) {
    return { answerTo: id };
  }
}
class Service {}
// Node does not run the syntax of decorators.
const descriptor = Object.getOwnPropertyDescriptor(Echo.prototype, "answer");
MessagePattern("echo")(Echo.prototype, "answer", descriptor);
Controller()(Echo);
Module({ controllers: [Echo] })(Service);

const options = {
  client: { brokers: [bootstrap], clientId: name },
  consumer: { groupId: "echo", heartbeatInterval: 200, maxWaitTimeInMs: 100 },
  subscribe: { fromBeginning: true },
};
const server = await NestFactory.createMicroservice(Service, {
  transport: Transport.KAFKA,
  options,
  logger: ["error"],
});
const client = new ClientKafka(options);
client.subscribeToResponseOf("echo");
await Promise.all([server.listen(), client.connect()]);

const stop = new AbortController();
process.once("message", () => stop.abort());
for (let round = 0; !stop.signal.aborted; round++) {
  const ids = Array.from({ length: REQUESTS_PER_ROUND }, (_, index) => `${name}/${round}/${index}`);
  const roundOver = pause(ROUND_MS_MIN);
  const answers = await Promise.all(ids.map((id) => firstValueFrom(client.send("echo", { id }))));
  assert.deepEqual(
    answers.map(({ answerTo }) => answerTo),
    ids,
  );
  process.send({ kind: "round", ids });
  await roundOver;
}
await Promise.all([client.close(), server.close()]);
