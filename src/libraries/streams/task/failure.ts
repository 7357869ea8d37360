import { inspect } from "node:util";
import { DEAD_LETTER_PREFIX } from "../../client/failures/letter-headers.ts";
import { RecordDecodeError } from "../../client/reading/topic-decoder.ts";
import { AssertionError } from "../../../common/core/assert.ts";
import { messageOf, MoldauError } from "../../../common/core/errors.ts";
import { UnusableSchema } from "../../../common/schemas/schema-problem.ts";
import { UsageError } from "../operators/callback.ts";
import {
  isMissing,
  isMoved,
  SOURCE_KEY_HEADER,
  SOURCE_VALUE_HEADER,
  sourceOf,
  type Item,
} from "../operators/item.ts";
import { encodePlainData } from "../operators/plain-data.ts";
import { OWN_HEADERS } from "../operators/sink.ts";
import { bytesOf } from "../state/byte-string.ts";
import { StateError } from "../state/state-error.ts";
import type { Output } from "./contract.ts";

const FACT_LENGTH_MAX = 2_000;

export interface Failure {
  readonly step: string;
  readonly item: Item;
  readonly cause: unknown;
  /** The option that decides what happens. */
  readonly policy: "onError" | "onDecodeError";
  /** Whether the record is a committed change of a table, which no policy may skip. */
  readonly isTableChange?: boolean;
  /** A step in which the record cannot be undone, so that no policy may skip it. The command `reset` changes that. */
  readonly keptStep?: { readonly id: string; readonly reset?: string | undefined } | undefined;
}

/** A step failed on a record, and the program has stopped. `cause` is the error that the step threw. */
export class StepError extends MoldauError {
  override readonly name = "StepError";
  /** The name of the step, or its kind and number. */
  readonly step: string;
  /** The `id` of the record, such as `orders-0@17`. */
  readonly recordId: string;

  constructor(
    message: string,
    facts: { step: string; recordId: string; code: string; cause: unknown; remedy: string },
  ) {
    super(message, facts);
    this.step = facts.step;
    this.recordId = facts.recordId;
  }
}

export function createStepError(failure: Failure): StepError {
  const { step, item, cause, policy } = failure;
  const own =
    cause instanceof MoldauError && !(cause instanceof RecordDecodeError)
      ? cause.remedy
      : undefined;
  return new StepError(`the step "${step}" failed at the record ${item.id}: ${messageOf(cause)}`, {
    step,
    recordId: item.id,
    code: policy === "onError" ? "STEP_FAILED" : "DECODE_FAILED",
    cause,
    remedy: own ?? remedyOf(failure),
  });
}

function remedyOf({ policy, isTableChange, keptStep }: Failure): string {
  if (isTableChange === true)
    return "Correct the callback so that it accepts this row, and start the program again. onError does not apply, because the result would no longer match its tables.";
  if (keptStep !== undefined) {
    const { id, reset } = keptStep;
    const alternative =
      reset === undefined ? "" : ` It applies again if you rebuild all branches with \`${reset}\`.`;
    return `Correct the callback or catch the error in it, and start the program again. onError does not apply, because the record would still count in "${id}".${alternative}`;
  }
  return `Correct the program, or set ${policy} to "skip" or { deadLetter: "topic" } to continue after the record.`;
}

/** Whether the error is the runtime's to handle, because no record caused it. */
export function isTaskError(thrown: unknown): boolean {
  return thrown instanceof StateError || thrown instanceof AssertionError;
}

/** Whether other records would fail in the same way, so that skipping would lose them all. */
export function concernsAllRecords(thrown: unknown): boolean {
  const cause = thrown instanceof RecordDecodeError ? thrown.cause : thrown;
  return cause instanceof UsageError || cause instanceof UnusableSchema;
}

/**
 * Creates a dead letter with the bytes of the record as it was read. A result that waited in a store has its
 * value as JSON.
 */
export function createDeadLetter(
  topic: string,
  { step, item, cause }: Pick<Failure, "step" | "item" | "cause">,
  timestamp: number,
): Output {
  const record = item.origin?.valueBytes === undefined ? undefined : item.origin;
  const decoding = cause instanceof RecordDecodeError ? cause : undefined;
  const facts = {
    topic: item.topic,
    partition: item.partition,
    offset: item.offset,
    timestamp: sourceOf(record)?.timestamp ?? item.time,
    step,
    part: decoding?.part,
    stored: record === undefined ? true : undefined,
    error: messageOf(decoding?.cause ?? cause),
  };
  const added = Object.entries(facts).flatMap(([name, fact]) =>
    fact === undefined ? [] : [factHeader(name, `${fact}`)],
  );
  const key = item.rawKey === null ? null : bytesOf(item.rawKey);
  const value = record === undefined ? readableBytes(item.value) : (record.valueBytes ?? null);
  const { headers } = item;
  if (!isMoved(item.origin))
    return { topic, key, value, timestamp, headers: [...headers, ...added] };
  return {
    topic,
    key: headers.get(SOURCE_KEY_HEADER) ?? key,
    value: (record && headers.get(SOURCE_VALUE_HEADER)) ?? value,
    timestamp,
    headers: [...[...headers].filter((header) => !OWN_HEADERS.has(header.key)), ...added],
  };
}

/** Strips a dead letter that is too large for its topic. Its headers still say where the record is. */
export function withoutContent(letter: Output): Output {
  const facts = letter.headers.filter(({ key }) => String(key).startsWith(DEAD_LETTER_PREFIX));
  return {
    ...letter,
    key: null,
    value: null,
    headers: [...facts, factHeader("truncated", "true")],
  };
}

function factHeader(name: string, text: string): Output["headers"][number] {
  return { key: DEAD_LETTER_PREFIX + name, value: Buffer.from(text.slice(0, FACT_LENGTH_MAX)) };
}

function readableBytes(value: unknown): Buffer | null {
  if (isMissing(value)) return null;
  try {
    return bytesOf(encodePlainData(value));
  } catch {
    return Buffer.from(inspect(value, { depth: Infinity }));
  }
}
