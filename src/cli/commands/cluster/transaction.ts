import { listTopics } from "../../../client/admin/describe-topics.ts";
import { valueOf } from "../../../client/admin/outcome.ts";
import {
  describeProducers,
  describeTransactions,
  listTransactions,
  type ListTransactionsOptions,
  type TransactionDescription,
  type TransactionListing,
} from "../../../client/admin/transactions.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import type { TopicPartition } from "../../../core/topic-partition.ts";
import { carryOut } from "../change-plan.ts";
import type { Options } from "../../specs/command-spec.ts";
import type {
  txnAbort,
  txnDescribe,
  txnHanging,
  txnList,
  txnProducers,
} from "../../specs/transaction.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { durationText } from "../../parsing/duration.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { wordsOf } from "../../resources/group-filter.ts";
import { findHanging } from "../../resources/hanging-transactions.ts";
import { printItems } from "../../output/listing.ts";
import { matching, notFound } from "../../parsing/name-patterns.ts";
import { Problem } from "../../terminal/problem.ts";
import type { HangingRow, ProducerRow, TransactionItem } from "../../shapes/transaction.ts";
import type { Column } from "../../output/table.ts";
import { paintFor, write, type Paint, type Terminal } from "../../terminal/terminal.ts";
import { partitionsOf } from "../../resources/topics.ts";
import { assignmentText } from "../../../client/admin/names/assignment-text.ts";
import { planAbortAt, planAbortById } from "../../../changes/cluster/transaction-abort.ts";

/** Default of the broker's `transaction.max.timeout.ms`. */
const TRANSACTION_TIMEOUT_MAX_MS = 900_000;

const STATES: NonNullable<ListTransactionsOptions["states"]> = [
  "Empty",
  "Ongoing",
  "PrepareCommit",
  "PrepareAbort",
  "CompleteCommit",
  "CompleteAbort",
  "Dead",
  "PrepareEpochFence",
];

/** `moldau txn list`. */
export function runList(
  terminal: Terminal,
  patterns: readonly string[],
  options: Options<typeof txnList>,
): Promise<ExitCode> {
  const states = wordsOf(options.state, STATES, "state");
  const runningLongerThanMs = options["longer-than"];
  return withCluster(terminal, options, async (cluster) => {
    const listed = await listTransactions(cluster, { states, runningLongerThanMs });
    const items = matching(listed, patterns, ({ transactionalId }) => transactionalId);
    await printItems<TransactionListing>(terminal, options, {
      items,
      id: ({ transactionalId }) => transactionalId,
      empty: "There are no such transactional ids.",
      columns: listColumns,
    });
    return ExitCode.ok;
  });
}

const listColumns: readonly Column<TransactionListing>[] = [
  {
    title: "transactional id",
    field: "transactionalId",
    of: ({ transactionalId }) => transactionalId,
  },
  { title: "state", of: ({ state }) => state, color: ({ state }) => stateColor(state) },
  { title: "producer", field: "producerId", of: ({ producerId }) => producerId, right: true },
  {
    title: "coordinator",
    field: "coordinatorId",
    of: ({ coordinatorId }) => coordinatorId,
    right: true,
  },
];

function stateColor(state: string): keyof Paint | undefined {
  if (state === "Ongoing") return "yellow";
  return state === "Dead" ? "red" : undefined;
}

/** `moldau txn describe`. */
export function runDescribe(
  terminal: Terminal,
  ids: readonly string[],
  options: Options<typeof txnDescribe>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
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
      empty: "",
      columns: [
        {
          title: "transactional id",
          field: "transactionalId",
          of: ({ transactionalId }) => transactionalId,
        },
        { title: "state", of: ({ state }) => state, color: ({ state }) => stateColor(state) },
        { title: "producer", field: "producerId", of: ({ producerId }) => producerId, right: true },
        {
          title: "epoch",
          field: "producerEpoch",
          of: ({ producerEpoch }) => producerEpoch,
          right: true,
        },
        {
          title: "open for",
          field: "startTimestamp",
          of: ({ startTimestamp }) => startTimestamp,
          text: ({ startTimestamp }) =>
            startTimestamp === null ? null : durationText(Math.max(0, nowMs - startTimestamp)),
        },
        {
          title: "timeout",
          field: "timeoutMs",
          of: ({ timeoutMs }) => timeoutMs,
          text: ({ timeoutMs }) => durationText(timeoutMs),
        },
        {
          title: "coordinator",
          field: "coordinatorId",
          of: ({ coordinatorId }) => coordinatorId,
          right: true,
        },
        { title: "partitions", of: ({ partitions }) => assignmentText(partitions) },
      ],
    });
    return ExitCode.ok;
  });
}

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

/** `moldau txn producers`. */
export function runProducers(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof txnProducers>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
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
        { title: "topic", of: ({ topic }) => topic },
        { title: "partition", of: ({ partition }) => partition, right: true },
        { title: "producer", field: "producerId", of: ({ producerId }) => producerId, right: true },
        {
          title: "epoch",
          field: "producerEpoch",
          of: ({ producerEpoch }) => producerEpoch,
          right: true,
        },
        {
          title: "sequence",
          field: "lastSequence",
          of: ({ lastSequence }) => lastSequence,
          right: true,
        },
        {
          title: "last written",
          field: "lastTimestamp",
          of: ({ lastTimestamp }) => lastTimestamp,
          text: ({ lastTimestamp }) => `${durationText(Math.max(0, nowMs - lastTimestamp))} ago`,
        },
        {
          title: "open from",
          field: "transactionStartOffset",
          of: ({ transactionStartOffset }) => transactionStartOffset,
          color: ({ transactionStartOffset }) =>
            transactionStartOffset === null ? undefined : "yellow",
          right: true,
        },
        {
          title: "coordinator epoch",
          field: "coordinatorEpoch",
          of: ({ coordinatorEpoch }) => coordinatorEpoch,
          programsOnly: true,
        },
      ],
    });
    return ExitCode.ok;
  });
}

/** `moldau txn hanging`. */
export function runHanging(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof txnHanging>,
): Promise<ExitCode> {
  const olderThanMs = options["older-than"] ?? TRANSACTION_TIMEOUT_MAX_MS;
  return withCluster(terminal, options, async (cluster) => {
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
        { title: "producer", field: "producerId", of: ({ producerId }) => producerId, right: true },
        {
          title: "epoch",
          field: "producerEpoch",
          of: ({ producerEpoch }) => producerEpoch,
          right: true,
        },
        {
          title: "transactional id",
          field: "transactionalId",
          of: ({ transactionalId }) => transactionalId,
        },
        {
          title: "for",
          field: "lastTimestamp",
          of: ({ lastTimestamp }) => lastTimestamp,
          text: ({ lastTimestamp }) => durationText(Math.max(0, nowMs - lastTimestamp)),
        },
        { title: "why", field: "reason", of: ({ reason }) => reason },
        { title: "topic", of: ({ topic }) => topic, programsOnly: true },
        { title: "partition", of: ({ partition }) => partition, programsOnly: true },
        { title: "startOffset", of: ({ startOffset }) => startOffset, programsOnly: true },
        { title: "coordinatorEpoch", of: (row) => row.coordinatorEpoch, programsOnly: true },
      ],
    });
    const [first] = items;
    if (first !== undefined && terminal.stderr.isTTY === true) {
      const { dim } = paintFor(terminal, terminal.stderr);
      await write(terminal.stderr, dim(`\nAbort one with: moldau txn abort ${startText(first)}\n`));
    }
    return ExitCode.ok;
  });
}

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

/** `moldau txn abort`. */
export function runAbort(
  terminal: Terminal,
  [what = ""]: readonly string[],
  options: Options<typeof txnAbort>,
): Promise<ExitCode> {
  const place = /^(.+):(\d+)@(\d+)$/.exec(what);
  return withCluster(terminal, options, (cluster) =>
    place === null
      ? abortById(terminal, options, cluster, what)
      : abortAt(terminal, options, cluster, {
          topic: place[1] ?? "",
          partition: Number(place[2]),
          startOffset: Number(place[3]),
        }),
  );
}

async function abortById(
  terminal: Terminal,
  options: Options<typeof txnAbort>,
  cluster: Cluster,
  id: string,
): Promise<ExitCode> {
  const [described] = await describeTransactions(cluster, [id]);
  if (described === undefined || described.error !== undefined)
    throw await missingTransaction(cluster, id);
  return carryOut(terminal, options, await planAbortById(cluster, id, described.value));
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
  return carryOut(terminal, options, await planAbortAt(cluster, place, producers));
}
