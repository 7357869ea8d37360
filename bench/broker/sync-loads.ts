/** Loads in which both products sync before each answer, beside the same loads without syncs. */
import { median } from "../report.ts";
import { produceErrors, produceRequest, recordBatch, WireConnection } from "../wire.ts";
import { besideKafka, type Load } from "./load.ts";
import { PARTITIONS } from "./nodes.ts";
import { produceLoad } from "./record-loads.ts";
import { produceOnce, until } from "./start-loads.ts";

const RECORD_BYTES = 1000;
const ROUND_MS = 1000;
const SYNC = { "flush.messages": "1" };
const TWICE = besideKafka("at least", 2);

/** Each producer has a connection, and waits for the answer to one record. */
function singleRecords(producers: number, partitions: number, config?: typeof SYNC): Load {
  const shape = producers === 1 ? "1 producer" : `${producers} producers, ${partitions} partitions`;
  const name = `${config === undefined ? "without" : "with"} a sync, ${shape}`;
  const batch = recordBatch([Buffer.alloc(RECORD_BYTES, "x")]);
  return {
    names: ["sync"],
    metrics: [
      { name, unit: "records/s", goal: config && TWICE },
      { name: `${name}: p50`, unit: "ms", isDetail: true },
    ],
    async prepare(nodes, { factor }) {
      const topic = await nodes.createTopic(partitions, config);
      const { port } = nodes.brokers[0]!;
      await until(port, (connection) => produceOnce(connection, topic, partitions));
      const connections = await Promise.all(
        Array.from({ length: producers }, () => WireConnection.open(port)),
      );
      return {
        async round() {
          const timesMs: number[] = [];
          const startMs = performance.now();
          const produce = async (connection: WireConnection, index: number): Promise<void> => {
            const frame = produceRequest(topic, -1, [[index % partitions, batch]]);
            for (let sentMs; (sentMs = performance.now()) < startMs + ROUND_MS * factor;) {
              const [error] = produceErrors(await connection.send(frame)).errors;
              if (error !== 0) throw new Error(`producing to ${topic}: error ${error}`);
              timesMs.push(performance.now() - sentMs);
            }
          };
          await Promise.all(connections.map(produce));
          return [(timesMs.length * 1000) / (performance.now() - startMs), median(timesMs)];
        },
        finish() {
          for (const connection of connections) connection.close();
          return nodes.deleteTopic(topic);
        },
      };
    },
  };
}

export const syncLoads: readonly Load[] = [
  singleRecords(1, 1),
  singleRecords(100, 100),
  singleRecords(1, 1, SYNC),
  singleRecords(10, PARTITIONS, SYNC),
  singleRecords(100, PARTITIONS, SYNC),
  singleRecords(100, 100, SYNC),
  produceLoad({
    names: ["sync"],
    label: "with a sync, produce 1 KB",
    goals: { throughput: TWICE },
    topicConfig: SYNC,
  }),
];
