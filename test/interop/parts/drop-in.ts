import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { here } from "../cache.ts";
import { groupScenario, runReporting, type ClientProgram } from "../client-program.ts";
import { startKafkaForTest, startOlderKafka } from "../kafka.ts";
import { startMoldau } from "../moldau.ts";
import type { PartWithOwnBrokers } from "../part.ts";

const brokers = {
  Moldau: startMoldau,
  "Kafka-4.4": startKafkaForTest,
  "Kafka-3.9": startOlderKafka,
};

/** Runs the unchanged program of kafkajs with the drop-in in place of that library. */
export function dropInPart(kafkajs: ClientProgram): PartWithOwnBrokers {
  const hook = pathToFileURL(join(here, "drop-in-as-kafkajs.mjs")).href;
  const dropIn: ClientProgram = {
    name: "drop-in",
    async command() {
      const [node, ...args] = await kafkajs.command();
      return [node, "--import", hook, ...args];
    },
  };
  return {
    name: dropIn.name,
    about: "the drop-in for kafkajs on Moldau and on Apache Kafka 4.4 and 3.9",
    ownBrokers: true,
    async run(own) {
      for (const [product, start] of Object.entries(brokers)) {
        const dataDir = join(own.scratch, product);
        const broker = await start({ dataDir, logPath: `${dataDir}.log` });
        const context = { ...own, broker };
        const name = `${dropIn.name}-on-${product}`;
        try {
          await runReporting(dropIn, context, name, ["suite"]);
          await own.report.test(name, "it shares a group with kafkajs through a crash", () =>
            groupScenario([dropIn, kafkajs], context, name),
          );
        } finally {
          await broker.stop();
        }
      }
    },
  };
}
