/**
 * The files of `moldau-kafkajs` that tracers hook or rewrite. Each has the path and the names that it has in kafkajs,
 * and passes its calls on to the bundle.
 */
import { entryFile, type Files } from "./code.ts";

const TRACED_COPY = "traced/node_modules/kafkajs";

const clientFile = (lib: string): string => `"use strict";
// dd-trace extends this class, and New Relic rewrites its constructor.
const { Kafka } = require("${lib}/main.js");
const withRun = require("./consumer/index.js");
const withSends = require("./producer/messageProducer.js");

module.exports = class Client extends Kafka {
  constructor(config, platform) {
    super(config, platform);
  }

  producer(config) {
    const producer = withSends(super.producer(config));
    const begin = producer.transaction;
    producer.transaction = () => begin().then(withSends);
    return producer;
  }

  consumer(config) {
    return withRun(super.consumer(config));
  }
};
`;

const PRODUCER_FILE = `"use strict";
// Sentry rewrites sendBatch, and expects that send calls it.
module.exports = (sender) => {
  const write = sender.sendBatch;
  const sendBatch = (batch) => {
    return write(batch);
  };
  const send = async ({ acks, timeout, compression, topic, messages }) =>
    await sendBatch({ acks, timeout, compression, topicMessages: [{ topic, messages }] });
  return Object.assign(sender, { send, sendBatch });
};
`;

const CONSUMER_FILE = `"use strict";
// Sentry rewrites run.
module.exports = (consumer) => {
  const start = consumer.run;
  const run = (config) => {
    return start(config);
  };
  return Object.assign(consumer, { run });
};
`;

const USE_TRACED_COPY = String.raw`
// Tracers recognize kafkajs by the name of its folder, but pnpm and Yarn name the folder after this package.
if (/moldau-kafkajs[\\/]src$/.test(module.path)) {
  module.exports = require("../${TRACED_COPY}/index.js").Kafka;
}
`;

/** The files in front of the bundle, which exports `names`. */
export function tracedFiles(names: readonly string[], version: string): Files {
  const filesIn = (folder: string, up: string, ending: string): Files => ({
    [`${folder}index.js`]: entryFile(names, `${up || "./"}lib`, {
      Kafka: 'require("./src/index.js")',
    }),
    [`${folder}src/index.js`]: clientFile(`../${up}lib`) + ending,
    [`${folder}src/producer/messageProducer.js`]: PRODUCER_FILE,
    [`${folder}src/consumer/index.js`]: CONSUMER_FILE,
  });
  return {
    ...filesIn("", "", USE_TRACED_COPY),
    ...filesIn(`${TRACED_COPY}/`, "../../../", ""),
    [`${TRACED_COPY}/package.json`]: JSON.stringify({ name: "moldau-kafkajs", version }),
  };
}
