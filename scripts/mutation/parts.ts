const filesIn = (folder: string, names: readonly string[]): string[] =>
  names.map((name) => `${folder}/${name}.ts`);

/** The code that guards users' data, by part. `npm run mutate` without a path draws its sample from all of it. */
export const GUARDED_PARTS: Readonly<Record<string, readonly string[]>> = {
  partitions: ["src/broker/partition"],
  followers: ["src/broker/replication"],
  raft: ["src/raft"],
  elections: [
    ...filesIn("src/controller/rules", [
      "broker-changes",
      "broker-partitions",
      "clear-elr",
      "election-rules",
      "partition-change",
      "reassignment",
      "takeover",
      "unclean-recovery",
    ]),
    ...filesIn("src/controller/decisions", [
      "alter-partition",
      "broker-heartbeat",
      "broker-registration",
      "elect-leaders",
      "fence-broker",
      "periodic-elections",
      "recover-partitions",
      "unregister-broker",
    ]),
    "src/controller/partition-recoveries.ts",
  ],
  "producer state": ["src/storage/producers"],
  cleaner: ["src/storage/cleaner"],
  transactions: ["src/coordinator/transaction", "src/broker/transactions"],
  "share groups": ["src/coordinator/share", "src/broker/share"],
  authorization: ["src/broker/authorization", "src/security/authorizer"],
  registry: ["src/registry"],
  client: [
    ...filesIn("src/client/producer/batches", ["identity", "producer-batch", "record-accumulator"]),
    "src/client/producer/transactions",
    "src/client/consumer/group",
    "src/client/consumer/positions",
    "src/client/consumer/state/assigned-partition.ts",
  ],
};
