// kafkajs logs in: for each line of a file it writes a record and reads it again.
import { readFileSync } from "node:fs";
import kafkajs from "kafkajs";
import { check, Suite } from "./common.mjs";

const { Kafka, logLevel } = kafkajs;

function saslOf({ mechanism, username, password }) {
  if (mechanism === "") return undefined;
  if (mechanism !== "OAUTHBEARER")
    return { mechanism: mechanism.toLowerCase(), username, password };
  return { mechanism: "oauthbearer", oauthBearerProvider: async () => ({ value: password }) };
}

async function roundTrip(login, topic) {
  const keyStore = login.keyStore === "" ? undefined : readFileSync(login.keyStore, "utf8");
  const ssl = login.protocol.endsWith("SSL") && {
    ca: [readFileSync(login.ca, "utf8")],
    cert: keyStore,
    key: keyStore,
  };
  const kafka = new Kafka({
    clientId: login.name,
    brokers: login.bootstrap.split(","),
    logLevel: logLevel.NOTHING,
    ssl,
    sasl: saslOf(login),
  });
  const producer = kafka.producer();
  await producer.connect();
  const value = `kafkajs ${login.name} ${Date.now()}`;
  const [{ baseOffset }] = await producer.send({ topic, messages: [{ partition: 0, value }] });
  await producer.disconnect();
  const groupId = `kafkajs ${login.name} ${Date.now()}`;
  // To disconnect, it waits for the response to its last fetch.
  const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 200 });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  const found = await new Promise((resolve, reject) => {
    const eachMessage = async ({ message }) => {
      if (message.offset === baseOffset) resolve(message.value.toString());
    };
    consumer.run({ eachMessage }).catch(reject);
  });
  await consumer.disconnect();
  check(found === value, `it read ${found}`);
}

const [file, topic] = process.argv.slice(2);
const fields = "name bootstrap protocol mechanism username password isToken ca keyStore".split(" ");
const suite = new Suite();
for (const line of readFileSync(file, "utf8").trimEnd().split("\n")) {
  const values = line.split("\t");
  const login = Object.fromEntries(fields.map((name, i) => [name, values[i] ?? ""]));
  // kafkajs cannot log in with delegation tokens.
  if (login.isToken !== "true") suite.test(login.name, () => roundTrip(login, topic));
}
await suite.run();
process.exit(0);
