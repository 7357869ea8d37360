import { largest } from "../../../core/lists.ts";
import type { TopicPartition } from "../../../core/topic-partition.ts";
import type { TimeBounds } from "../../task/contract.ts";
import type { RepartitionPlan } from "../../topology/plan.ts";
import type { InputSpec, Layout } from "../layout.ts";
import { shortKey, type OffsetMetadata } from "../offsets/offset-metadata.ts";
import type { OffsetOf } from "../reading/log-bounds.ts";

/** The last commit of an input partition, unless its task has made none. */
export type CommitOf = (
  partition: TopicPartition,
) => { readonly offset: number; readonly metadata: OffsetMetadata | undefined } | undefined;

/** The ends that a sender's inputs had after some task had reached `time`. */
interface Barrier {
  readonly time: number;
  readonly endOf: OffsetOf;
}

/** A task that writes the topic. */
interface Sender {
  readonly inputs: readonly InputSpec[];
  /** The oldest one that it has not passed. A busy sender would never pass the newest. */
  barrier: Barrier | undefined;
  passedTime: number;
}

interface Report extends TimeBounds {
  readonly isIdle: boolean;
  readonly leaderEpochSum: number;
}

/**
 * Decides how far stream time may advance behind one repartition topic. Senders advance unevenly, and the fastest would
 * close the windows of the others. So time passes T only if each sender has either reached T itself, or has committed
 * all input that existed after T was first seen. The rule uses no clock: a sender that is dead or restoring holds time
 * back exactly if it has unread input.
 */
export class RepartitionTimes {
  readonly plan: RepartitionPlan;
  readonly #key: string;
  readonly #senders: readonly Sender[];
  /** The streams whose records may meet those of this topic, in its stage or later. */
  readonly #neighbours: readonly InputSpec[];

  constructor(layout: Pick<Layout, "tasks" | "repartitions">, plan: RepartitionPlan) {
    this.plan = plan;
    this.#key = shortKey(plan.topic);
    this.#senders = layout.tasks
      .map(({ inputs }) => inputs.filter(({ topic }) => plan.upstream.includes(topic)))
      .filter((inputs) => inputs.length > 0)
      .map((inputs) => ({ inputs, barrier: undefined, passedTime: -1 }));
    const downstream = [plan];
    for (const next of layout.repartitions) {
      if (downstream.some(({ topic }) => next.upstream.includes(topic))) downstream.push(next);
    }
    this.#neighbours = layout.tasks
      .filter(({ stage }) => downstream.some(({ to }) => to === stage.name))
      .flatMap(({ inputs }) => inputs.filter(({ isTable }) => !isTable));
  }

  /** The partitions whose ends {@link advance} needs. */
  get upstream(): InputSpec[] {
    return this.#senders.flatMap(({ inputs }) => inputs);
  }

  /** The ends of the topic count only if they come from leaders that are as new as those to which senders wrote. */
  leaderEpochSum(commitOf: CommitOf): number {
    return largest(
      this.#senders.map((one) => this.#reportOf(one, commitOf)?.leaderEpochSum ?? 0),
      0,
    );
  }

  /**
   * The bounds for a receiver that has read all records of these commits. The ends must have been listed after the
   * commits were fetched. `undefined` until a sender has committed.
   */
  advance(commitOf: CommitOf, endOf: OffsetOf): TimeBounds | undefined {
    const reports = this.#senders.map((one) => this.#reportOf(one, commitOf));
    if (reports.every((one) => one === undefined)) return undefined;
    // The records of a single sender arrive in its own order, unless it has a step that holds results back.
    if (reports.length === 1 && reports[0]?.limit === Infinity) return reports[0];
    // The wall clock of an idle sender must not close the windows of one that is busy with older records.
    const areIdle = reports.every((one) => one?.isIdle === true);
    const reached = largest(reports.map((one) => (one?.isIdle === areIdle ? one.reached : -1)));
    // A quiet topic must not hold back the streams that it is joined with.
    const time = largest(
      this.#neighbours.map((one) => commitOf(one)?.metadata?.time ?? -1),
      reached,
    );
    let limit = time;
    for (const [index, sender] of this.#senders.entries()) {
      pass(sender, { time, endOf }, commitOf);
      const report = reports[index];
      const ownTime = report?.isIdle === false ? report.reached : -1;
      limit = Math.min(limit, report?.limit ?? -1, Math.max(ownTime, sender.passedTime));
    }
    return { limit, reached, drained: -1 };
  }

  #reportOf({ inputs }: Sender, commitOf: CommitOf): Report | undefined {
    const all = inputs.map((input) => commitOf(input)?.metadata);
    const sent = all[0]?.sent[this.#key];
    if (sent === undefined) return undefined;
    const [limit, reached, leaderEpochSum] = sent;
    return {
      limit: limit ?? Infinity,
      reached,
      drained: -1,
      leaderEpochSum,
      isIdle: all.every((one) => one?.idle === true),
    };
  }
}

function pass(sender: Sender, newest: Barrier, commitOf: CommitOf): void {
  for (const barrier of [sender.barrier ?? newest, newest]) {
    sender.barrier = barrier;
    if (sender.inputs.some((input) => (commitOf(input)?.offset ?? -1) < barrier.endOf(input)))
      return;
    sender.passedTime = Math.max(sender.passedTime, barrier.time);
  }
  sender.barrier = undefined;
}
