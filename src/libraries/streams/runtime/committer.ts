import { shortKey } from "../../client/admin/stream-programs/rebuild-offsets.ts";
import { nameOfPartition } from "../../../common/core/topic-partition.ts";
import { KafkaError, kafkaError } from "../../client/errors/errors.ts";
import { fetchOffsets } from "../../client/group/group-offsets.ts";
import type { GroupMetadata } from "../../client/group/membership.ts";
import { KIB } from "../../client/options/kinds.ts";
import { RECORD_BYTES_MAX } from "../../client/options/topic-limits.ts";
import type { QueuedBatch } from "../../client/producer/batches/producer-topic.ts";
import { writeAbortedCopies } from "../../client/producer/copying/aborted-copies.ts";
import type { RawRecord } from "../../client/producer/records/producer-record.ts";
import { engineOf, TransactionalProducer } from "../../client/producer/transactional-producer.ts";
import type { Transaction } from "../../client/producer/transactions/transaction.ts";
import { leaderEpochOf, topicIdOf } from "../../client/reading/leaders.ts";
import { assert } from "../../../common/core/assert.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { yieldToEventLoop } from "../../../common/platform/waiting.ts";
import { backoffMs, RETRY_BACKOFF } from "../../../common/wire/backoff.ts";
import { CALL_BYTES_MIN } from "../operators/map-async.ts";
import { DUE_HEADER } from "../state/changelog-record.ts";
import type { ChangelogRecord, InstanceState } from "../state/state.ts";
import { PARTITIONERS } from "../placement/partitioners.ts";
import type { Output } from "../task/contract.ts";
import { waitBestEffort } from "./conditions.ts";
import type { RuntimeContext } from "./context.ts";
import { fingerprintOf, type LastBatch } from "./offsets/last-batches.ts";
import { isMetadataRefusal, MetadataLimit } from "./offsets/metadata-limit.ts";
import { wasTooLarge, type CommitReport } from "./pace/commit-limit.ts";
import { byPartition } from "./reading/partition-map.ts";
import { findRefusal } from "./refused-results.ts";
import { inBackground, isTransient, pause, retry } from "./retries.ts";
import type { TaskCommit } from "./tasks/active-task.ts";

/** Batches are large, because a commit sends many records at once and a request has one batch per partition. */
const BATCH_BYTES = 256 * KIB;
/** A late acknowledgement of fewer bytes points to a broker that has waited for a follower, and not to a slow network. */
const SLOW_NETWORK_BYTES_MIN = 16 * KIB;
/** The commit yields to the event loop after this many records. */
const SLICE_RECORDS = 4_096;
/** The room for last batches in the offsets of one commit, which the coordinator must store as one message. */
const LAST_BATCHES_BYTES_MAX = 64 * KIB;

export interface CommitterOwner {
  /** The partition counts of the repartition topics whose keys CRC-32 places. */
  readonly crc32Topics?: ReadonlyMap<string, number>;
  /** The group member as of its last applied assignment, or `undefined` if it was fenced. */
  member(): Promise<GroupMetadata | undefined>;
  /** Rejects if the instance must stop without this commit. */
  beforeCommit(commits: readonly TaskCommit[]): Promise<void>;
  onCommitted(commits: readonly TaskCommit[], written: ReadonlyMap<string, LastBatch>): void;
  /** Called if the transaction was aborted, or its outcome is unknown. */
  onFailed(commits: readonly TaskCommit[]): void;
  /** Called after `onFailed` if a broker has refused a record. Rejects if a retry would not help. */
  onRefused(refusal: KafkaError): Promise<void>;
}

export function transactionalIdOf(program: string, { instanceId }: InstanceState): string {
  return `${program}-${instanceId}`;
}

/** Writes the outputs, changed rows and offsets of tasks in one transaction at a time. */
export class Committer {
  readonly #context: RuntimeContext;
  readonly #transactionalId: string;
  readonly #owner: CommitterOwner;
  /** The last batches of the running transaction, by the names of their partitions. */
  readonly #written = new Map<string, LastBatch>();
  readonly #metadataLimit: MetadataLimit;
  #producer: TransactionalProducer | undefined;
  /**
   * The next transaction, or `undefined` while one is running. The coordinator learns of it with its first
   * record.
   */
  #next: Transaction | undefined;
  #working: Promise<void>;
  #failures = 0;

  constructor(context: RuntimeContext, transactionalId: string, owner: CommitterOwner) {
    this.#context = context;
    this.#transactionalId = transactionalId;
    this.#owner = owner;
    this.#metadataLimit = new MetadataLimit(context);
    this.#working = this.#replaceProducer().then((first) => this.#beginAfter(0, first));
    inBackground(context, context.stopped, this.#working);
  }

  get isReady(): boolean {
    return this.#next !== undefined;
  }

  /** Resolves when all transactions that have begun so far have an outcome. */
  whenDecided(): Promise<void> {
    return this.#working;
  }

  commit(commits: readonly TaskCommit[]): void {
    const transaction = this.#next;
    assert(transaction !== undefined, "only one transaction must run at a time");
    this.#next = undefined;
    this.#working = this.#run(transaction, commits);
    inBackground(this.#context, this.#context.stopped, this.#working);
  }

  async #run(first: Transaction, commits: readonly TaskCommit[]): Promise<void> {
    const { cluster, pace, settings, stopped } = this.#context;
    const { clock } = cluster.platform;
    await this.#owner.beforeCommit(commits);
    stopped.throwIfAborted();
    assert(this.#producer !== undefined, "a transaction must have a producer");
    const times = engineOf(this.#producer).sendTimes;
    const startMs = clock.monotonicMs();
    let writtenMs: number | undefined;
    const report = (hasFailed: boolean): CommitReport => ({
      bytes: commits.reduce((sum, { bytes }) => sum + bytes, 0),
      hasFailed,
      writeMs: Math.max(writtenMs ?? clock.monotonicMs(), times.throttledUntilMs) - startMs,
      isThrottled: times.throttledUntilMs > startMs,
      hasLateAcks: times.acknowledgedAtMs > startMs + settings.transactionTimeoutMs / 2,
    });
    pace.beginCommit();
    try {
      const isAborted = await writeAbortedCopies(cluster, first, expiredResults(commits));
      const transaction = isAborted ? await this.#producer.begin() : first;
      this.#written.clear();
      await this.#write(transaction, commits);
      writtenMs = clock.monotonicMs();
      await this.#checkWritten(commits);
      await this.#commitOffsets(transaction, commits);
      await this.#checkStarts(commits);
      await transaction.commit({ signal: stopped });
    } catch (thrown) {
      await this.#recover(commits, thrown, report(true), startMs);
      return this.#beginAfter(times.throttledUntilMs, await this.#replaceProducer());
    }
    this.#failures = 0;
    pace.endCommit(report(false));
    this.#owner.onCommitted(commits, this.#written);
    await this.#beginAfter(times.throttledUntilMs, await this.#producer?.begin());
  }

  /** The throttle time of one transaction must not use up the timeout of the next. */
  async #beginAfter(throttledUntilMs: number, next: Transaction | undefined): Promise<void> {
    const { cluster, stopped, wake } = this.#context;
    const leftMs = throttledUntilMs - cluster.platform.clock.monotonicMs();
    if (leftMs > 0) {
      wake();
      await pause(cluster, Math.ceil(leftMs), stopped);
    }
    this.#next = next;
  }

  /** Restarts the tasks of a failed commit. Throws if they would only fail again. */
  async #recover(
    commits: readonly TaskCommit[],
    thrown: unknown,
    report: CommitReport,
    startMs: number,
  ): Promise<void> {
    const { cluster, plan, pace, settings, stopped, stuckTasks } = this.#context;
    const { transactionTimeoutMs } = settings;
    if (!stopped.aborted && isMetadataRefusal(thrown)) {
      this.#metadataLimit.noteRefusal(thrown);
      pace.endCommit(report);
      return this.#owner.onFailed(commits);
    }
    const refusal = findRefusal(thrown);
    if (stopped.aborted || (refusal === undefined && !isTransient(thrown))) throw thrown;
    pace.endCommit(report);
    for (const { task, largestJob } of commits) stuckTasks.checkCommit(task, largestJob, report);
    const level = thrown instanceof KafkaError && thrown.needsRejoin ? "info" : "warn";
    // The size is not to blame for a broker that hangs, or if no commit could be smaller.
    const isOutage = !report.isThrottled && cluster.lastSilenceMs >= startMs;
    const bytesMin = report.isThrottled ? CALL_BYTES_MIN : SLOW_NETWORK_BYTES_MIN;
    const isToBlame = !isOutage && report.bytes > bytesMin;
    const timeout =
      isToBlame && wasTooLarge(report, transactionTimeoutMs)
        ? `writing ${report.bytes} bytes${report.isThrottled ? " under a quota" : ""} took too long for transactionTimeoutMs (${transactionTimeoutMs}), so the next commits are smaller: `
        : "";
    cluster.logger[level]("a commit failed, so its tasks continue from their committed offsets", {
      program: plan.name,
      reason: timeout + messageOf(thrown),
    });
    this.#owner.onFailed(commits);
    if (refusal !== undefined) await this.#owner.onRefused(refusal);
    const delayMs = backoffMs(cluster.platform.random, ++this.#failures, RETRY_BACKOFF);
    await pause(cluster, delayMs, stopped);
  }

  async #write(transaction: Transaction, commits: readonly TaskCommit[]): Promise<void> {
    const { crc32Topics } = this.#owner;
    const recordOf = (output: Output): RawRecord =>
      recordOfOutput(output, crc32Topics?.size ? crc32Topics.get(output.topic) : undefined);
    const lastRecords: (() => Promise<void>)[] = [];
    for (const { task, outputs, changes, ends } of commits) {
      const { partition, stores } = task.spec;
      await this.#post(transaction, outputs, ({ topic }) => topic, recordOf);
      for (const { name: store, changelog } of stores) {
        const records = changes.get(store) ?? [];
        const last = records.at(-1);
        if (last === undefined) continue;
        await this.#post(
          transaction,
          records.slice(0, -1),
          () => changelog.topic,
          (change) => recordOfChange(change, partition),
        );
        lastRecords.push(async () => {
          const { offset } = await transaction.send(
            changelog.topic,
            recordOfChange(last, partition),
          );
          if (offset < 0) return;
          task.checkAppended(store, offset + 1 - records.length);
          ends.push({ store, partition, offset: offset + 1 });
        });
      }
    }
    await Promise.all(lastRecords.map((send) => send()));
    if (this.#producer !== undefined) await engineOf(this.#producer).drain();
  }

  async #post<T>(
    transaction: Transaction,
    items: Iterable<T>,
    topicOf: (item: T) => string,
    recordOf: (item: T) => RawRecord,
  ): Promise<void> {
    const { clock } = this.#context.cluster.platform;
    let count = 0;
    for (const item of items) {
      try {
        if (!transaction.post(topicOf(item), recordOf(item))) await transaction.ready();
      } catch (thrown) {
        if (!(thrown instanceof KafkaError && thrown.code === "BUFFER_FULL")) throw thrown;
        await transaction.send(topicOf(item), recordOf(item));
      }
      if (++count % SLICE_RECORDS === 0) await yieldToEventLoop(clock);
    }
  }

  #noteWritten({ queue, identity, baseSequence, count }: QueuedBatch, baseOffset: number): void {
    if (baseOffset < 0 || identity === undefined) return;
    const { cluster } = this.#context;
    const place = { topic: queue.topic.name, partition: queue.partition };
    this.#written.set(nameOfPartition(place), {
      ...place,
      topicKey: shortKey(topicIdOf(cluster, place.topic)),
      end: baseOffset + count,
      leaderEpoch: leaderEpochOf(cluster, place),
      fingerprint: fingerprintOf({ ...identity, baseSequence }),
    });
  }

  /** If several tasks write to a partition, one of them remembers its last batch for all. */
  async #checkWritten(commits: readonly TaskCommit[]): Promise<void> {
    const byTask = Map.groupBy(this.#written.values(), (batch) => {
      const writers = commits.filter(({ task }) => task.batches.writesTo(batch));
      return writers[batch.partition % writers.length]?.task;
    });
    await Promise.all([...byTask].map(async ([task, batches]) => task?.checkWritten(batches)));
  }

  async #commitOffsets(transaction: Transaction, commits: readonly TaskCommit[]): Promise<void> {
    const metadata = await this.#owner.member();
    // The coordinator checks the generation, but not whether the member has owned the task without
    // interruption.
    if (metadata === undefined || commits.some(({ task }) => task.closed.aborted)) {
      throw kafkaError("the instance has lost a task of the transaction", {
        code: "ILLEGAL_GENERATION",
      });
    }
    const batchesBytesMax = LAST_BATCHES_BYTES_MAX / commits.length;
    const offsets = commits.flatMap((commit) =>
      commit.task.offsetsOf(commit, batchesBytesMax, this.#metadataLimit),
    );
    await transaction.commitOffsets({ metadata, offsets }, { signal: this.#context.stopped });
  }

  /**
   * Checks the start offsets before a task's first commit. A former coordinator may have returned stale
   * offsets, so that the task has reprocessed records. The coordinator that has just stored the offsets is
   * certainly the current one.
   */
  async #checkStarts(commits: readonly TaskCommit[]): Promise<void> {
    const { cluster, plan, stopped: signal } = this.#context;
    const partitions = commits.flatMap(({ task }) =>
      task.hasCommitted ? [] : task.inputs.map(({ start }) => start),
    );
    const committedOf = byPartition(
      await fetchOffsets(cluster, { group: plan.name, partitions }, cluster.deadline({ signal })),
    );
    for (const start of partitions) {
      const now = committedOf(start);
      if (now?.offset === start.committed?.offset && now?.metadata === start.committed?.metadata)
        continue;
      throw kafkaError("a task has started at outdated offsets", { code: "TRANSACTION_ABORTABLE" });
    }
  }

  /** A new producer aborts or completes the open transaction of its predecessor, also after a restart. */
  async #replaceProducer(): Promise<Transaction> {
    const { cluster, settings, stopped: signal } = this.#context;
    const { transactionTimeoutMs } = settings;
    return await retry(this.#context, "starting transactions", signal, async () => {
      await this.close(0);
      signal.throwIfAborted();
      this.#producer = new TransactionalProducer(cluster, this.#transactionalId, {
        checkRetention: false,
        transactionTimeoutMs,
        deliveryTimeoutMs: transactionTimeoutMs,
        blockTimeoutMs: transactionTimeoutMs,
        requestBytesMax: RECORD_BYTES_MAX,
        batchBytes: BATCH_BYTES,
      });
      engineOf(this.#producer).onWritten((batch, offset) => this.#noteWritten(batch, offset));
      return this.#producer.begin({ signal });
    });
  }

  /** Aborts an open transaction. After `timeoutMs` it leaves that to the coordinator. */
  async close(timeoutMs: number): Promise<void> {
    const producer = this.#producer;
    this.#producer = undefined;
    this.#next = undefined;
    if (producer === undefined) return;
    if (timeoutMs > 0) await waitBestEffort(this.#context.cluster, timeoutMs, producer.close());
    await Promise.allSettled([engineOf(producer).close({ drainMs: 0 })]);
  }
}

/** The results of each sink that gets one which is older than its retention. */
function expiredResults(commits: readonly TaskCommit[]): [string, RawRecord[]][] {
  const sinks = new Set(commits.flatMap(({ outputs }) => [...(outputs.expired ?? [])]));
  const all = sinks.size === 0 ? [] : commits.flatMap(({ outputs }) => [...outputs]);
  return [...sinks].map((sink) => [
    sink,
    all.flatMap((output) => (output.topic === sink ? recordOfOutput(output, undefined) : [])),
  ]);
}

function recordOfOutput(
  { key, value, timestamp, headers }: Output,
  crc32Partitions: number | undefined,
): RawRecord {
  const pairs =
    headers.length === 0
      ? undefined
      : headers.map(
          (header) =>
            [
              typeof header.key === "string" ? header.key : Buffer.from(header.key).toString(),
              header.value,
            ] as const,
        );
  const partition =
    crc32Partitions === undefined || key === null
      ? undefined
      : PARTITIONERS.crc32(key, crc32Partitions);
  return { key, value, timestamp, headers: pairs, partition };
}

function recordOfChange(
  { key, value, timestamp, due }: ChangelogRecord,
  partition: number,
): RawRecord {
  return {
    key,
    value,
    timestamp,
    headers: due === undefined ? undefined : [[DUE_HEADER, due]],
    partition,
  };
}
