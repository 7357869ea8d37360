import { anyOf, duration, flag, listOf, mapOf, oneOf, text } from "../../client/options/kinds.ts";
import { declareOptions } from "../../client/options/options.ts";

/**
 * The policy for a record that fails: the program stops, the record is skipped, or it goes to a dead letter
 * topic.
 */
export type ErrorPolicy = "throw" | "skip" | { readonly deadLetter: string };

/** The options of {@link streams}. */
export interface StreamsOptions {
  /** Once all sources have had no lag for this long, stream time follows the wall clock. Default: never. */
  readonly idleMs?: number | undefined;
  /**
   * Whether steps that need time order wait for the open windows, joins and timers upstream of them.
   * It can be changed at any start. Default: false without `idleMs`. With `idleMs` it is true for a new program,
   * and a program with state keeps the value with which it has last started.
   */
  readonly inOrder?: boolean | undefined;
  /**
   * The policy for a record on which a step throws. Default `"throw"`. The other policies undo the effects
   * that the record has had since the last topic, `mapAsync` or step in which it waited. Its `deadLetter`
   * also replaces `NAME-dead` as the topic for late records and those without a key.
   */
  readonly onError?: ErrorPolicy | undefined;
  /**
   * The policy for a record of a source that cannot be decoded, or whose time is invalid. Default: `onError`.
   */
  readonly onDecodeError?: ErrorPolicy | undefined;
  /**
   * The time of a record is invalid if it is further ahead of the wall clock, because it would close all windows until
   * then. Only sources whose steps depend on stream time are checked. Default: one hour. With a larger value,
   * the result of a `time` function may also advance stream time past the timestamp of its record.
   */
  readonly futureMsMax?: number | undefined;
  /** Steps that keep their state under a new name: `{ oldName: "newName" }`. */
  readonly renamed?: Readonly<Record<string, string>> | undefined;
  /** The names of former steps whose state may be deleted. After a rolling deployment, a later start deletes their topics. */
  readonly dropped?: readonly string[] | undefined;
  /**
   * Where steps begin that are added to an existing program, by their names. `"history"` builds a step from the
   * records that its topics still have. `"now"` starts it at the time that the program has reached. Both withhold
   * incomplete windows and joins. An entry has no effect on a step that has started, so it may stay.
   */
  readonly startFrom?: Readonly<Record<string, "history" | "now">> | undefined;
}

export const FUTURE_MS_MAX = 3_600_000;

/** The topic for the records that are too late for a step, or lack the key that it needs. */
export function defaultDeadLetterTopic({
  name,
  options: { onError },
}: {
  readonly name: string;
  readonly options: StreamsOptions;
}): string {
  return typeof onError === "object" ? onError.deadLetter : `${name}-dead`;
}

const errorPolicy = anyOf(
  oneOf("throw", "skip"),
  declareOptions({ deadLetter: text().required() }),
);

export const streamsOptions = declareOptions({
  idleMs: duration(),
  inOrder: flag(),
  onError: errorPolicy,
  onDecodeError: errorPolicy,
  futureMsMax: duration(),
  renamed: mapOf(text()),
  dropped: listOf(text()),
  startFrom: mapOf(oneOf("history", "now")),
});
