/** The load of `kafka-producer-perf-test`, with the producer settings of the other loads. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { javaToolsClassPath } from "../../test/interop/cache.ts";
import { besideKafka, type Load } from "./load.ts";
import type { Nodes } from "./nodes.ts";
import { PRODUCER } from "./record-loads.ts";

const RECORD_BYTES = 1000;

async function produce(nodes: Nodes, topic: string, records: number): Promise<number[]> {
  const client = { ...nodes.clientSettings(), ...PRODUCER };
  const tool = ["-cp", await javaToolsClassPath(), "org.apache.kafka.tools.ProducerPerformance"];
  const load = `--topic ${topic} --num-records ${records} --record-size ${RECORD_BYTES} --throughput -1`;
  const settings = Object.entries(client).map((entry) => entry.join("="));
  const args = ["-Xmx512M", ...tool, ...load.split(" "), "--producer-props", ...settings];
  const cpuBefore = nodes.cpuSeconds;
  const { stdout } = await promisify(execFile)("java", args);
  const perSecond = new RegExp(`^${records} records sent, (\\d+)`, "m").exec(stdout)?.[1];
  if (perSecond === undefined) throw new Error(`not all records were sent:\n${stdout}`);
  const gigabytes = (records * RECORD_BYTES) / 1e9;
  return [(Number(perSecond) * RECORD_BYTES) / 1e6, (nodes.cpuSeconds - cpuBefore) / gigabytes];
}

/** Each round starts a cold JVM, so it needs many records. An earlier load must have warmed the brokers. */
export function producerPerformance(records: number): Load {
  return {
    names: ["perf-test"],
    isOptional: true,
    metrics: [
      { name: "kafka-producer-perf-test", unit: "MB/s", goal: besideKafka("at least", 1.5) },
      {
        name: "kafka-producer-perf-test: CPU",
        unit: "CPU-s/GB",
        goal: besideKafka("at most", 0.42),
      },
    ],
    isLong: true,
    prepare: (nodes, { factor }) => ({
      round: () => nodes.withTopic((topic) => produce(nodes, topic, records * factor)),
    }),
  };
}
