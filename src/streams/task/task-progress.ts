/** Summarises the times of a task's operators. */
import { largest, smallest } from "../../core/lists.ts";
import type { Operator } from "../operators/operator.ts";
import { Process } from "../operators/process.ts";
import { Sorter } from "../operators/sorter.ts";
import type { StreamTime } from "../operators/stream-time.ts";
import { TimedOperator } from "../operators/timed-operator.ts";
import { VersionedTable } from "../operators/versioned-table.ts";
import type { AwaitedTime } from "./contract.ts";

/** A versioned table uses its time only to delete history, so no result waits for it. */
function streamTimesOf(operators: readonly Operator[]): StreamTime[] {
  return operators.flatMap((operator) =>
    operator instanceof TimedOperator && !(operator instanceof VersionedTable)
      ? [operator.time]
      : [],
  );
}

export function slowestStreamTime(operators: readonly Operator[]): number | undefined {
  const times = streamTimesOf(operators).flatMap(({ now }) => (now < 0 ? [] : [now]));
  return times.length === 0 ? undefined : smallest(times);
}

export function awaitedTimeOf(
  operators: readonly Operator[],
  readUpToWallMs: number,
): AwaitedTime | undefined {
  const heldBack = streamTimesOf(operators).filter(({ isHeldBack }) => isHeldBack);
  const sorters = operators.filter((operator) => operator instanceof Sorter);
  const limit = largest(
    [
      ...heldBack.map(({ newestRecord }) => newestRecord),
      ...sorters.map(({ awaitedLimit }) => awaitedLimit),
    ],
    -1,
  );
  const hasDueTimer = operators.some(
    (step) => step instanceof Process && step.nextWallMs <= readUpToWallMs,
  );
  const drained = largest(
    sorters.map(({ newestWaiting }) => newestWaiting),
    hasDueTimer ? readUpToWallMs : -1,
  );
  return limit < 0 && drained < 0 ? undefined : { limit, drained };
}
