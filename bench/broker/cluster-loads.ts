/** Loads that need several nodes. */
import { setTimeout as sleep } from "node:timers/promises";
import { costOf, residentMegabytes } from "../processes.ts";
import type { Load } from "./load.ts";
import { PARTITIONS, type Nodes } from "./nodes.ts";

const TOPIC_PARTITIONS = 1000;
const IDLE_PARTITIONS = 10_000;
const ROUND_MS = 2000;
/** The producers write for so long before and after a kill. */
const AROUND_KILL_MS = 1000;
const SEND_PAUSE_MS = 5;

export const createPartitions: Load = {
  names: ["create"],
  metrics: [{ name: "create 1,000 partitions", unit: "ms" }],
  isOptional: true,
  prepare: (nodes) => ({
    async round() {
      const before = performance.now();
      const topic = await nodes.createTopic(TOPIC_PARTITIONS);
      const tookMs = performance.now() - before;
      await nodes.deleteTopic(topic);
      return [tookMs];
    },
  }),
};

/** Kills the active controller, and resolves with the longest time in which a partition acknowledged nothing. */
async function pauseAfterKill(nodes: Nodes, topic: string): Promise<number[]> {
  const producer = nodes.client.producer();
  let isOver = false;
  let killedMs = Infinity;
  let longestMs = 0;
  const write = async (partition: number): Promise<void> => {
    for (let lastMs = performance.now(); ;) {
      await producer.send(topic, { value: "x", partition });
      const nowMs = performance.now();
      if (nowMs > killedMs) longestMs = Math.max(longestMs, nowMs - Math.max(lastMs, killedMs));
      lastMs = nowMs;
      if (isOver) return;
      await sleep(SEND_PAUSE_MS);
    }
  };
  const writing = Promise.all(Array.from({ length: PARTITIONS }, (_, index) => write(index)));
  await sleep(AROUND_KILL_MS);
  const { leaderId } = await nodes.client.admin.describeMetadataQuorum();
  killedMs = performance.now();
  await nodes.brokers[leaderId - 1]!.kill();
  await sleep(AROUND_KILL_MS);
  isOver = true;
  await writing;
  await producer.close();
  await nodes.startNode(leaderId);
  await nodes.inSync(topic);
  return [longestMs];
}

/** Each round has a new topic, so that the killed node leads a third of its partitions. */
export const failover: Load = {
  names: ["failover"],
  metrics: [
    {
      name: "pause after kill -9 of the active controller",
      unit: "ms",
    },
  ],
  isCold: true,
  singleRoundFor: ["kafka"],
  prepare: (nodes) => ({ round: () => nodes.withTopic((topic) => pauseAfterKill(nodes, topic)) }),
};

/** A producer waits for each record in one partition, while all other partitions are idle. */
export const manyPartitions: Load = {
  names: ["partitions"],
  metrics: [
    {
      name: "10,000 partitions: CPU of the leader for one produce",
      unit: "ms",
    },
    { name: "10,000 partitions: CPU of an idle node", unit: "% of a core" },
    { name: "10,000 partitions: memory of a node", unit: "MB" },
  ],
  async prepare(nodes, { factor }) {
    const topic = await nodes.createTopic(1);
    for (let count = 0; count < IDLE_PARTITIONS; count += TOPIC_PARTITIONS) {
      await nodes.createTopic(TOPIC_PARTITIONS);
    }
    const { client, brokers } = nodes;
    const producer = client.producer();
    const roundMs = ROUND_MS * factor;
    const produce = async (): Promise<number> => {
      let sent = 0;
      for (const endMs = performance.now() + roundMs; performance.now() < endMs; sent++) {
        await producer.send(topic, { value: "x" });
      }
      return sent;
    };
    return {
      async round() {
        await nodes.inSync(topic);
        const { leader } = (await client.admin.describeTopic(topic)).partitions[0]!;
        const { result: sent, cpu } = await costOf(brokers[leader! - 1]!.process.pid, produce);
        const cpuBefore = nodes.cpuSeconds;
        await sleep(roundMs);
        const idleCores = (nodes.cpuSeconds - cpuBefore) / (roundMs / 1000);
        return [
          (cpu / sent) * 1000,
          (idleCores / brokers.length) * 100,
          nodes.sum(residentMegabytes) / brokers.length,
        ];
      },
    };
  },
};
