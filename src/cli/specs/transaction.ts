import { command } from "./command-spec.ts";
import { duration, text } from "./option.ts";
import { changeOptions, connectionOptions, outputOptions } from "./common.ts";

const shapes = () => import("../shapes/transaction.ts");

export const txnList = command({
  name: "txn list",
  about: "List transactional ids with state and producer",
  args: [
    {
      name: "[pattern...]",
      about: "regular expressions that match whole ids",
      completes: "transactions",
    },
  ],
  options: {
    state: text({
      takes: "state,…",
      about: "only in these states: Ongoing, Empty, CompleteCommit, …",
    }),
    "longer-than": duration({
      takes: "duration",
      about: "only transactions open for longer than this",
    }),
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [
    [
      "moldau txn list --state Ongoing --longer-than 1m",
      "transactions open for more than a minute",
    ],
  ],
  shape: async () => (await shapes()).transactionShape,
});

export const txnDescribe = command({
  name: "txn describe",
  about: "Show state, producer, age and partitions of transactions",
  args: [{ name: "<id...>", about: "transactional ids", completes: "transactions" }],
  options: { ...outputOptions, ...connectionOptions },
  examples: [["moldau txn describe shop-1", "one transactional id"]],
  shape: async () => (await shapes()).transactionDescriptionShape,
});

export const txnProducers = command({
  name: "txn producers",
  about: "Show the active producers of partitions and their open transactions",
  args: [{ name: "<topic[:partition,…]...>", about: "orders, or orders:0,1", completes: "topics" }],
  options: { ...outputOptions, ...connectionOptions },
  examples: [["moldau txn producers orders:0", "producer ids, epochs, sequences"]],
  shape: async () => (await shapes()).producerShape,
});

export const txnHanging = command({
  name: "txn hanging",
  about:
    "Find hanging transactions: open, blocking consumers, and without a coordinator to end them",
  args: [{ name: "[topic...]", about: "topics to search (default: all)", completes: "topics" }],
  options: {
    "older-than": duration({
      takes: "duration",
      about:
        "only transactions open for longer than this (default: 15m, Kafka's transaction.max.timeout.ms)",
    }),
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [["moldau txn hanging orders", "also shows the command to abort one"]],
  shape: async () => (await shapes()).hangingShape,
});

export const txnAbort = command({
  name: "txn abort",
  about: "Abort a hanging transaction of a partition, or the open one of a transactional id",
  args: [
    {
      name: "<topic:partition@offset|id>",
      about: "start of the transaction, as txn hanging shows it; or a transactional id",
      completes: "transactions",
    },
  ],
  options: { ...changeOptions, ...outputOptions, ...connectionOptions },
  examples: [
    ["moldau txn abort orders:0@1200 --dry-run", "show its producer"],
    ["moldau txn abort shop-1", "abort the open transaction and fence its producer"],
  ],
  changes: true,
  shape: async () => (await import("../shapes/change.ts")).changeShape,
});
