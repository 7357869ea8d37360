/** The loads in which a replica, a coordinator or a consumer works through a backlog. They need two nodes. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { valuesOf } from "../../src/libraries/client/calls/outcome.ts";
import { connect } from "../../src/libraries/client/index.ts";
import { committedOffsetIn, offsetFetchRequest, WireConnection } from "../wire.ts";
import { besideKafka, type Load, type Metric } from "./load.ts";
import { PARTITIONS, until, type Nodes } from "./nodes.ts";
import { PRODUCER } from "./record-loads.ts";

const RECORD_BYTES = 1000;
const COPIED_RECORDS = 2_000_000;

const GROUPS = 10_000;
const OFFSETS_PER_GROUP = 100;
/** Apache Kafka handles one request of a connection at a time. */
const COMMITTING_CLIENTS = 30;
const OFFSETS_PARTITION = { topic: "__consumer_offsets", partition: 0 };

/** Every other one is aborted. */
const TRANSACTIONS = 10_000;
const TRANSACTION_RECORDS = 10;
const TRANSACTIONAL_PRODUCERS = 20;
/** One pass takes only a few ticks of the CPU clock. */
const PASSES = 4;

/** All groups have one coordinator, and only its log has two replicas. */
export const CATCH_UP_SETTINGS: Readonly<Record<string, string>> = {
  "offsets.topic.num.partitions": "1",
  "transaction.state.log.num.partitions": "1",
  "transaction.state.log.replication.factor": "1",
  "transaction.state.log.min.isr": "1",
  "min.insync.replicas": "1",
  "auto.leader.rebalance.enable": "false",
  // Only Moldau would compact so short a log, and would do so during the rounds. There are no duplicates to remove.
  "log.cleaner.enable": "false",
};

function timeAndCpu(label: string): Metric[] {
  const goal = besideKafka("at most", 1);
  return [
    { name: label, unit: "s", goal },
    { name: `${label}: CPU`, unit: "s", goal },
  ];
}

/** Resolves with the values of {@link timeAndCpu}. */
async function measure(nodes: Nodes, work: () => Promise<void>): Promise<number[]> {
  const [cpuBefore, startMs] = [nodes.cpuSeconds, performance.now()];
  await work();
  return [(performance.now() - startMs) / 1000, nodes.cpuSeconds - cpuBefore];
}

async function createOnFirstNode(nodes: Nodes, partitions: number): Promise<string> {
  const name = nodes.newTopicName();
  const assignments = Array.from({ length: partitions }, () => [1]);
  await nodes.client.admin.createTopic({ name, assignments });
  await until(`${name} is created`, () => nodes.foldersOf(name).length === partitions);
  return name;
}

/** From the reassignment until the second node is in sync. */
const newReplica: Load = {
  names: ["replica"],
  metrics: timeAndCpu("a new replica copies 2 GB"),
  async prepare(nodes, { generator, factor }) {
    const topic = await createOnFirstNode(nodes, PARTITIONS);
    const client = { ...nodes.clientSettings(), ...PRODUCER };
    const records = COPIED_RECORDS * factor;
    await generator.run({ mode: "produce", topic, recordBytes: RECORD_BYTES, records, client });
    const assign = async (replicas: number[]): Promise<void> => {
      const all = Array.from({ length: PARTITIONS }, (_, partition) => ({
        topic,
        partition,
        replicas,
      }));
      valuesOf(await nodes.client.admin.alterPartitionReassignments(all));
    };
    return {
      async round() {
        execFileSync("sync", ["-f", nodes.folder]);
        const values = await measure(nodes, async () => {
          await assign([1, 2]);
          await nodes.inSync(topic);
        });
        await assign([1]);
        await until("the copy is deleted", () => nodes.foldersOf(topic).length === PARTITIONS);
        return values;
      },
      finish: () => nodes.deleteTopic(topic),
    };
  },
};

/** Each group commits its own number as the offset of all partitions. */
async function commitOffsets(nodes: Nodes, topic: string, groups: number): Promise<void> {
  let next = 1;
  const commitSome = async (): Promise<void> => {
    await using kafka = await connect(nodes.brokers[0]!.bootstrap);
    while (next <= groups) {
      const offset = next++;
      const offsets = Array.from({ length: OFFSETS_PER_GROUP }, (_, partition) => ({
        topic,
        partition,
        offset,
      }));
      valuesOf(await kafka.admin.alterGroupOffsets(`group-${offset}`, offsets));
    }
  };
  await Promise.all(Array.from({ length: COMMITTING_CLIENTS }, commitSome));
}

/** From the election of the other node until it answers with an offset of the last group. */
const newCoordinator: Load = {
  names: ["offsets"],
  metrics: timeAndCpu("a coordinator loads a million offsets"),
  async prepare(nodes, { factor }) {
    const { admin } = nodes.client;
    const topic = await createOnFirstNode(nodes, OFFSETS_PER_GROUP);
    const groups = GROUPS * factor;
    await commitOffsets(nodes, topic, groups);
    const request = offsetFetchRequest(`group-${groups}`, topic, OFFSETS_PER_GROUP - 1);
    const { partitions } = await admin.describeTopic(OFFSETS_PARTITION.topic);
    const replicas = partitions[0]!.leader === 1 ? [1, 2] : [2, 1];
    return {
      async round() {
        await nodes.inSync(OFFSETS_PARTITION.topic);
        replicas.reverse();
        valuesOf(await admin.alterPartitionReassignments([{ ...OFFSETS_PARTITION, replicas }]));
        // A client would add its growing pauses between retries to the time.
        const connection = await WireConnection.open(nodes.brokers[replicas[0]! - 1]!.port);
        const isLoaded = async (): Promise<boolean> =>
          committedOffsetIn(await connection.send(request)) === groups;
        assert(!(await isLoaded()), "the node must not be the coordinator before its election");
        const values = await measure(nodes, async () => {
          valuesOf(await admin.electLeaders("preferred", [OFFSETS_PARTITION]));
          await until("the offsets are loaded", isLoaded);
        });
        connection.close();
        return values;
      },
    };
  },
};

/** One pass of a consumer over one partition. */
const abortedTransactions: Load = {
  names: ["aborted"],
  metrics: timeAndCpu("a consumer skips 5,000 aborted transactions"),
  async prepare(nodes, { generator, factor }) {
    const target = { topic: await createOnFirstNode(nodes, 1), recordBytes: RECORD_BYTES };
    const { count: records } = await generator.run({
      ...target,
      mode: "aborts",
      records: TRANSACTIONS * TRANSACTION_RECORDS * factor,
      transactionRecords: TRANSACTION_RECORDS,
      producers: TRANSACTIONAL_PRODUCERS,
      client: { ...nodes.clientSettings(), "retry.backoff.ms": 5 },
    });
    // A consumer waits for its last fetch when it closes.
    const consumer = { "isolation.level": "read_committed", "fetch.max.wait.ms": 10 };
    const client = { ...nodes.clientSettings(), ...consumer };
    const job = { ...target, mode: "consume", records, client } as const;
    return {
      async round() {
        const cpuBefore = nodes.cpuSeconds;
        let seconds = 0;
        for (let pass = 0; pass < PASSES; pass++) seconds += (await generator.run(job)).seconds;
        return [seconds / PASSES, (nodes.cpuSeconds - cpuBefore) / PASSES];
      },
      finish: () => nodes.deleteTopic(target.topic),
    };
  },
};

/** The many small requests of the first load warm the brokers for the others. The offsets stay in memory, so they come last. */
export const catchUpLoads: readonly Load[] = [abortedTransactions, newReplica, newCoordinator];
