// Writes and reads records in each way that OpenTelemetry's instrumentation wraps, and prints the spans as JSON.
const { propagation, SpanKind, trace } = require("@opentelemetry/api");
const { W3CTraceContextPropagator } = require("@opentelemetry/core");
const { KafkaJsInstrumentation } = require("@opentelemetry/instrumentation-kafkajs");
const sdk = require("@opentelemetry/sdk-trace");

const exporter = new sdk.InMemorySpanExporter();
const provider = new sdk.TracerProvider({
  spanProcessors: [new sdk.SimpleSpanProcessor({ exporter })],
});
trace.setGlobalTracerProvider(provider);
propagation.setGlobalPropagator(new W3CTraceContextPropagator());
new KafkaJsInstrumentation().enable();

const { Kafka, logLevel } = require("kafkajs");

const topic = "traced";
const kafka = new Kafka({ brokers: [process.argv[2]], logLevel: logLevel.NOTHING });
const messagesOf = (...keys) => keys.map((key) => ({ key, value: "" }));

async function produce() {
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic, messages: messagesOf("send 1", "send 2") });
  await producer.sendBatch({ topicMessages: [{ topic, messages: messagesOf("sendBatch") }] });
  await producer.disconnect();

  const transactional = kafka.producer({ transactionalId: "traced", idempotent: true });
  await transactional.connect();
  const transaction = await transactional.transaction();
  await transaction.send({ topic, messages: messagesOf("transaction") });
  await transaction.commit();
  await transactional.disconnect();
}

async function consume(handler) {
  const consumer = kafka.consumer({ groupId: handler, maxWaitTimeInMs: 100 });
  const { promise, resolve } = Promise.withResolvers();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    async [handler]({ message, batch }) {
      if (String((message ?? batch.messages.at(-1)).key) === "transaction") resolve();
    },
  });
  await promise;
  await consumer.disconnect();
}

async function main() {
  await produce();
  await consume("eachMessage");
  await consume("eachBatch");
  await provider.forceFlush();
  const spans = exporter.getFinishedSpans();
  const keyOf = (span) => span?.attributes["messaging.kafka.message.key"];
  const keyOfSpan = (context) =>
    keyOf(spans.find((span) => span.spanContext().spanId === context?.spanId));
  const described = spans.map((span) => ({
    scope: span.instrumentationScope.name,
    kind: SpanKind[span.kind],
    key: keyOf(span),
    parent: keyOfSpan(span.parentSpanContext),
    link: keyOfSpan(span.links[0]?.context),
  }));
  console.log(JSON.stringify(described));
}

void main();
