import { planAbortAt, planAbortById } from "../../../changes/cluster/transaction-abort.ts";
import { listTopics } from "../../../../libraries/client/calls/describe-topics.ts";
import { assignmentText } from "../../../admin/names/assignment-text.ts";
import { valueOf } from "../../../../libraries/client/calls/outcome.ts";
import {
  describeProducers,
  describeTransactions,
  listTransactions,
  type TransactionDescription,
  type TransactionListing,
} from "../../../../libraries/client/calls/transactions.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { Options } from "../../command-line/command.ts";
import { selector, duration } from "../../command-line/option.ts";
import { printItems } from "../../output/listing.ts";
import { field, nullable, shape, type ItemOf } from "../../output/shape.ts";
import type { Column } from "../../output/table.ts";
import { durationText } from "../../parsing/duration.ts";
import { matching, notFound } from "../../parsing/name-patterns.ts";
import { wordsOf } from "../../resources/group-filter.ts";
import {
  findHanging,
  hangingShape,
  type HangingRow,
} from "../../resources/hanging-transactions.ts";
import { partitionsOf } from "../../resources/topics.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { Problem } from "../../terminal/problem.ts";
import { paintFor, write, type Paint, type Terminal } from "../../terminal/terminal.ts";
import { changeCommand } from "../change-command.ts";
import { carryOut } from "../change-plan.ts";
import { queryCommand } from "../query-command.ts";
import { transactionStates } from "../../../../common/records/transaction-states.ts";

/** Default of the broker's `transaction.max.timeout.ms`. */
const TRANSACTION_TIMEOUT_MAX_MS = 900_000;

const transactionShape = shape("Transaction", "one transactional id", {
  transactionalId: field.text("transactional.id"),
  state: field.text("Empty, Ongoing, CompleteCommit, …"),
  producerId: field.integer("producer id"),
  coordinatorId: field.integer("broker id of the coordinator"),
});

export const txnList = queryCommand({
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
    state: selector({
      takes: "state,…",
      about: "only in these states: Ongoing, Empty, CompleteCommit, …",
    }),
    "longer-than": duration({
      takes: "duration",
      about: "only transactions open for longer than this",
    }),
  },
  examples: [
    [
      "moldau txn list --state Ongoing --longer-than 1m",
      "transactions open for more than a minute",
    ],
  ],
  shape: transactionShape,
  async run({ terminal, args: patterns, options, connect }): Promise<ExitCode> {
    const states = wordsOf(options.state, transactionStates, "state");
    const runningLongerThanMs = options["longer-than"];
    const cluster = await connect();
    const listed = await listTransactions(cluster, { states, runningLongerThanMs });
    const items = matching(listed, patterns, ({ transactionalId }) => transactionalId);
    await printItems<TransactionListing>(terminal, options, {
      items,
      id: ({ transactionalId }) => transactionalId,
      empty: "There are no such transactional ids.",
      columns: listColumns,
    });
    return ExitCode.ok;
  },
});

const listColumns: readonly Column<TransactionListing>[] = [
  { field: "transactionalId", title: "transactional id" },
  { field: "state", color: ({ state }) => stateColor(state) },
  { field: "producerId", title: "producer", right: true },
  { field: "coordinatorId", title: "coordinator", right: true },
];

function stateColor(state: string): keyof Paint | undefined {
  if (state === "Ongoing") return "yellow";
  return state === "Dead" ? "red" : undefined;
}

const transactionDescriptionShape = shape("TransactionDescription", "one id in detail", {
  ...transactionShape.fields,
  producerEpoch: field.integer("producer epoch"),
  timeoutMs: field.integer("the coordinator aborts a transaction after this long"),
  startTimestamp: nullable(
    field.integer("milliseconds since 1970; null without an open transaction"),
  ),
  partitions: field.rows("partitions of the open transaction", {
    topic: field.text(""),
    partition: field.integer(""),
  }),
});

type TransactionItem = ItemOf<typeof transactionDescriptionShape>;

export const txnDescribe = queryCommand({
  name: "txn describe",
  about: "Show state, producer, age and partitions of transactions",
  args: [{ name: "<id...>", about: "transactional ids", completes: "transactions" }],
  options: {},
  examples: [["moldau txn describe shop-1", "one transactional id"]],
  shape: transactionDescriptionShape,
  async run({ terminal, args: ids, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    const items: TransactionItem[] = [];
    for (const outcome of await describeTransactions(cluster, ids)) {
      if (outcome.error?.code === "TRANSACTIONAL_ID_NOT_FOUND") {
        throw await missingTransaction(cluster, outcome.name);
      }
      items.push(itemOf(valueOf(outcome)));
    }
    const nowMs = terminal.platform.clock.nowMs();
    await printItems<TransactionItem>(terminal, options, {
      items,
      id: ({ transactionalId }) => transactionalId,
      columns: [
        { field: "transactionalId", title: "transactional id" },
        { field: "state", color: ({ state }) => stateColor(state) },
        { field: "producerId", title: "producer", right: true },
        { field: "producerEpoch", title: "epoch", right: true },
        {
          field: "startTimestamp",
          title: "open for",
          text: ({ startTimestamp }) =>
            startTimestamp === null ? null : durationText(Math.max(0, nowMs - startTimestamp)),
        },
        { field: "timeoutMs", title: "timeout", text: ({ timeoutMs }) => durationText(timeoutMs) },
        { field: "coordinatorId", title: "coordinator", right: true },
        { title: "partitions", of: ({ partitions }) => assignmentText(partitions) },
      ],
    });
    return ExitCode.ok;
  },
});

function itemOf({ partitions, ...rest }: TransactionDescription): TransactionItem {
  return { ...rest, partitions: partitions.map(({ topic, partition }) => ({ topic, partition })) };
}

async function missingTransaction(cluster: Cluster, id: string): Promise<Problem> {
  const listed = await listTransactions(cluster);
  return notFound(
    "txn",
    id,
    listed.map(({ transactionalId }) => transactionalId),
  );
}

const producerShape = shape("Producer", "an active producer of one partition", {
  topic: field.text("name of the topic"),
  partition: field.integer("number of the partition"),
  producerId: field.integer("producer id"),
  producerEpoch: field.integer("producer epoch"),
  lastSequence: field.integer("sequence number of the last record"),
  lastTimestamp: field.integer("time of the last record in milliseconds since 1970"),
  coordinatorEpoch: nullable(field.integer("null if no coordinator wrote a marker")),
  transactionStartOffset: nullable(
    field.integer("start of the open transaction; null without one"),
  ),
});

type ProducerRow = ItemOf<typeof producerShape>;

export const txnProducers = queryCommand({
  name: "txn producers",
  about: "Show the active producers of partitions and their open transactions",
  args: [{ name: "<topic[:partition,…]...>", about: "orders, or orders:0,1", completes: "topics" }],
  options: {},
  examples: [["moldau txn producers orders:0", "producer ids, epochs, sequences"]],
  shape: producerShape,
  async run({ terminal, args, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    const partitions = await partitionsOf(cluster, args);
    const items: ProducerRow[] = [];
    for (const outcome of await describeProducers(cluster, partitions)) {
      const { topic, partition } = outcome;
      for (const { currentTransactionStartOffset, ...producer } of valueOf(outcome)) {
        items.push({
          topic,
          partition,
          ...producer,
          transactionStartOffset: currentTransactionStartOffset,
        });
      }
    }
    const nowMs = terminal.platform.clock.nowMs();
    await printItems<ProducerRow>(terminal, options, {
      items,
      id: ({ producerId }) => String(producerId),
      empty: "There are no active producers.",
      columns: [
        { field: "topic" },
        { field: "partition", right: true },
        { field: "producerId", title: "producer", right: true },
        { field: "producerEpoch", title: "epoch", right: true },
        { field: "lastSequence", title: "sequence", right: true },
        {
          field: "lastTimestamp",
          title: "last written",
          text: ({ lastTimestamp }) => `${durationText(Math.max(0, nowMs - lastTimestamp))} ago`,
        },
        {
          field: "transactionStartOffset",
          title: "open from",
          color: ({ transactionStartOffset }) =>
            transactionStartOffset === null ? undefined : "yellow",
          right: true,
        },
        { field: "coordinatorEpoch", title: "coordinator epoch", programsOnly: true },
      ],
    });
    return ExitCode.ok;
  },
});

export const txnHanging = queryCommand({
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
  },
  examples: [["moldau txn hanging orders", "also shows the command to abort one"]],
  shape: hangingShape,
  async run({ terminal, args, options, connect }): Promise<ExitCode> {
    const olderThanMs = options["older-than"] ?? TRANSACTION_TIMEOUT_MAX_MS;
    const cluster = await connect();
    const partitions =
      args.length > 0 ? await partitionsOf(cluster, args) : await everywhere(cluster);
    const nowMs = terminal.platform.clock.nowMs();
    const items = await findHanging(cluster, partitions, olderThanMs, nowMs);
    await printItems<HangingRow>(terminal, options, {
      items,
      id: startText,
      empty: "There are no hanging transactions.",
      columns: [
        { title: "place", of: startText },
        { field: "producerId", title: "producer", right: true },
        { field: "producerEpoch", title: "epoch", right: true },
        { field: "transactionalId", title: "transactional id" },
        {
          field: "lastTimestamp",
          title: "for",
          text: ({ lastTimestamp }) => durationText(Math.max(0, nowMs - lastTimestamp)),
        },
        { field: "reason", title: "why" },
        { field: "topic", programsOnly: true },
        { field: "partition", programsOnly: true },
        { field: "startOffset", programsOnly: true },
        { field: "coordinatorEpoch", programsOnly: true },
      ],
    });
    const [first] = items;
    if (first !== undefined && terminal.stderr.isTTY === true) {
      const { dim } = paintFor(terminal, terminal.stderr);
      await write(terminal.stderr, dim(`\nAbort one with: moldau txn abort ${startText(first)}\n`));
    }
    return ExitCode.ok;
  },
});

async function everywhere(cluster: Cluster): Promise<TopicPartition[]> {
  const topics = await listTopics(cluster, { includeInternal: true });
  return topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partition }) => ({ topic: name, partition })),
  );
}

/** Formats the start of a transaction as `txn abort` reads it: `orders:0@1200`. */
function startText({ topic, partition, startOffset }: HangingRow): string {
  return `${topic}:${partition}@${startOffset}`;
}

export const txnAbort = changeCommand({
  name: "txn abort",
  about: "Abort a hanging transaction of a partition, or the open one of a transactional id",
  args: [
    {
      name: "<topic:partition@offset|id>",
      about: "start of the transaction, as txn hanging shows it; or a transactional id",
      completes: "transactions",
    },
  ],
  options: {},
  examples: [
    ["moldau txn abort orders:0@1200 --dry-run", "show its producer"],
    ["moldau txn abort shop-1", "abort the open transaction and fence its producer"],
  ],
  async run({ terminal, args: [what = ""], options, connect }): Promise<ExitCode> {
    const place = /^(.+):(\d+)@(\d+)$/.exec(what);
    const cluster = await connect();
    return place === null
      ? abortById(terminal, options, cluster, what)
      : abortAt(terminal, options, cluster, {
          topic: place[1] ?? "",
          partition: Number(place[2]),
          startOffset: Number(place[3]),
        });
  },
});

async function abortById(
  terminal: Terminal,
  options: Options<typeof txnAbort>,
  cluster: Cluster,
  id: string,
): Promise<ExitCode> {
  const [described] = await describeTransactions(cluster, [id]);
  if (described === undefined || described.error !== undefined)
    throw await missingTransaction(cluster, id);
  const plan = await planAbortById(cluster, id, described.value);
  return carryOut(terminal, options, { ...plan, replan: () => planAbortById(cluster, id) });
}

async function abortAt(
  terminal: Terminal,
  options: Options<typeof txnAbort>,
  cluster: Cluster,
  place: TopicPartition & { readonly startOffset: number },
): Promise<ExitCode> {
  const { topic, partition, startOffset } = place;
  const [outcome] = await describeProducers(cluster, [place]);
  const producers = outcome === undefined ? [] : valueOf(outcome);
  const owner = producers.find((one) => one.currentTransactionStartOffset === startOffset);
  const name = `${topic}:${partition}@${startOffset}`;
  if (owner === undefined) {
    throw new Problem("MLD3012", `no transaction begins at ${name}`, {
      exitCode: ExitCode.notFound,
      remedy: `list open transactions: moldau txn producers ${topic}:${partition}`,
    });
  }
  const plan = await planAbortAt(cluster, place, producers);
  return carryOut(terminal, options, { ...plan, replan: () => planAbortAt(cluster, place) });
}
