/** Computes in SQL which results a step must publish after its start, and which it may publish. */
import { largest } from "../../../../src/common/core/lists.ts";
import { Oracle } from "../oracle.ts";
import { stepParameters, type Operation, type Step } from "../scenario.ts";
import { isSamePartition } from "./source-log.ts";
import {
  isLookup,
  isStateless,
  lineage,
  newSteps,
  reaching,
  type LoggedEvent,
  type Observations,
  type Story,
} from "./story.ts";

export interface Bounds {
  readonly required: readonly string[];
  readonly allowed: readonly string[];
}

const exactly = (rows: readonly string[]): Bounds => ({ required: rows, allowed: rows });
const timeAfter = (events: readonly LoggedEvent[]): number =>
  largest([0, ...events.map(({ time }) => time + 1)]);

export class Expectations implements Disposable {
  /** The results of all input that was ever written. */
  readonly whole: Oracle;
  /** The results of the input that retention and compaction have left. */
  readonly remaining: Oracle;
  readonly isDefined: boolean;
  readonly #story: Story;
  readonly #seen: Observations;
  readonly #new: readonly Step[];

  constructor(story: Story, seen: Observations) {
    this.#story = story;
    this.#seen = seen;
    this.#new = newSteps(story);
    this.whole = new Oracle(seen.events);
    this.remaining = new Oracle(seen.events.filter((event) => !seen.deleted.includes(event)));
    this.isDefined = story.scenario.steps.every(
      (step) => this.whole.add(step) && this.remaining.add(step),
    );
  }

  /** The results of an output must lie within one of these bounds. */
  boundsOf(step: Step): Bounds[] {
    const { choice, deleted } = this.#seen;
    const all = this.whole.rows(step);
    if (step === this.#story.dropped) return [{ required: [], allowed: all }];
    if (!this.#new.includes(step)) return [exactly(all)];
    const { span } = step.operation!;
    if (choice === "now" && span === undefined && !isStateless(step))
      return this.#totalsFromNow(step);
    const withholds = span !== undefined && reaching(step, deleted).length > 0;
    if (deleted.length > 0 && !withholds && choice !== "now")
      return [exactly(this.remaining.rows(step))];
    const fromMs = this.completeFrom(step);
    if (fromMs === 0 || step.shape !== "stream") return [exactly(all)];
    if (fromMs === Infinity) return [{ required: [], allowed: all }];
    const required = select(
      this.whole,
      step,
      (context) =>
        span?.complete(context, fromMs) ?? `SELECT * FROM ${step.name} WHERE t >= ${fromMs}`,
    );
    return [{ required, allowed: all }];
  }

  /** The time from which a program can know that a new step gets all of its input. It is 0 if nothing is missing. */
  completeFrom(step: Step): number {
    if (!this.#new.includes(step)) return 0;
    const inherited = step.inputs.slice(0, isLookup(step) ? 1 : 2).map((input) => {
      const fromMs = this.completeFrom(input);
      return fromMs === 0
        ? 0
        : fromMs + (input.operation?.span?.lengthMs(stepParameters(input)) ?? 0);
    });
    return largest([this.#afterConsumed(step), this.#afterDeleted(step), ...inherited]);
  }

  /** The deleted events that a new step would have read. */
  lostFor(step: Step): LoggedEvent[] {
    const { choice, deleted, consumed } = this.#seen;
    return reaching(step, deleted).filter(
      (event) => choice === "history" || !consumed.includes(event),
    );
  }

  /** If all sources of a step are new, "now" is their end. */
  #skipped(step: Step, consumed: readonly LoggedEvent[]): LoggedEvent[] {
    const isAtEnd =
      this.#seen.choice === "now" && !isStateless(step) && reaching(step, consumed).length === 0;
    return reaching(step, isAtEnd ? this.#seen.backlog : consumed);
  }

  #afterConsumed(step: Step): number {
    const { choice, maybeConsumed, startedMs } = this.#seen;
    if (choice === "history") return 0;
    const hasKeptTimer = lineage(step).some(
      (other) => !this.#new.includes(other) && other.operation?.label.includes("timer"),
    );
    return Math.max(
      timeAfter(this.#skipped(step, maybeConsumed)),
      hasKeptTimer ? Math.ceil(startedMs) + 1 : 0,
    );
  }

  /** A deleted record may have been as new as the first surviving one, plus the disorder. */
  #afterDeleted(step: Step): number {
    const { backlog, deleted, startedMs } = this.#seen;
    const times = this.lostFor(step).map((lost) => {
      const survivor = backlog.find(
        (event) => isSamePartition(event, lost) && !deleted.includes(event),
      );
      return (survivor?.time ?? Math.ceil(startedMs)) + stepParameters(step).graceMs + 1;
    });
    return largest([0, ...times]);
  }

  /** Nothing tells the times of the unread records of an emptied partition, so "now" is the time of the wall clock. */
  #afterEmptied(step: Step): number {
    const { backlog, deleted, startedMs } = this.#seen;
    const left = backlog.filter((event) => !deleted.includes(event));
    const isEmptied = this.lostFor(step).some(
      (lost) => !left.some((event) => isSamePartition(event, lost)),
    );
    return isEmptied ? Math.ceil(startedMs) + 1 : 0;
  }

  /** All keys of a total must begin at one time, right after the input that the old version has consumed or that is gone. */
  #totalsFromNow(step: Step): Bounds[] {
    const earliestMs = timeAfter(this.#skipped(step, this.#seen.consumed));
    const latestMs = Math.max(this.#afterConsumed(step), this.#afterEmptied(step));
    const times = this.whole
      .times(step.inputs[0]!)
      .filter((time) => time >= earliestMs && time < latestMs);
    return [...times, latestMs].map((fromMs) =>
      exactly(
        select(this.remaining, step, (context) =>
          step.operation!.sql({
            ...context,
            left: `(SELECT * FROM ${context.left} WHERE t >= ${fromMs})`,
          }),
        ),
      ),
    );
  }

  [Symbol.dispose](): void {
    this.whole[Symbol.dispose]();
    this.remaining[Symbol.dispose]();
  }
}

/** The rows of another query over the inputs of a step. */
export function select(oracle: Oracle, step: Step, sql: Operation["sql"]): string[] {
  const variant = { ...step, name: "variant", operation: { ...step.operation!, sql } };
  oracle.add(variant);
  return oracle.rows(variant);
}
