import type { DeadLettersOptions } from "../../client/admin/dead-letters/list-letters.ts";
import { BadRequest, list, object, text, wholeIn } from "../http/request.ts";
import { CAUSE_ID } from "../../client/failures/cause-id.ts";
import { HIDDEN_ERROR } from "../messages/masks.ts";
import type {
  CauseList,
  CauseRow,
  LetterChoice,
  RecordPosition,
} from "../shared/dead-letter-api.ts";
import type { ConsoleState } from "../state/console-state.ts";

const PARTITION_MAX = 2 ** 31 - 1;

/** The dead letters of a group or in a topic, by cause. A console with masks shows no message of an error. */
export async function listCauses(
  state: ConsoleState,
  options: DeadLettersOptions,
): Promise<CauseList> {
  const { topics, causes, unlisted, unrecognized } = await state.kafka.admin.deadLetters(options);
  const { group, topic = "" } = options;
  const owners = new Set(group === undefined ? await groupsRerunningFrom(state, topic) : [group]);
  const rows = causes.map((listed): CauseRow => {
    // The page gets the whole messages with a dry run, which applies the masks.
    const { messages: _, ...cause } = listed;
    const canRerun = cause.writer === "moldau" && cause.group !== null && owners.has(cause.group);
    if (state.masks === undefined) return { ...cause, canRerun };
    const hidden = { message: HIDDEN_ERROR };
    return { ...cause, ...hidden, example: { ...cause.example, ...hidden }, canRerun };
  });
  return { topics, causes: rows, unlisted, unrecognized };
}

/** The sample has only the groups that this user may describe, so no request is denied. */
async function groupsRerunningFrom(state: ConsoleState, topic: string): Promise<string[]> {
  await state.firstSample();
  return state.view.sample.groups
    .filter(({ deadLetterTopics }) => deadLetterTopics?.includes(topic))
    .map(({ name }) => name);
}

/** Checks the body of a rerun or a discard, so that a mistake is refused before the response begins. */
export function readChoice(body: Readonly<Record<string, unknown>>): LetterChoice {
  const { all, cause, record, topic, before } = body;
  const given = [all, cause, record].filter((value) => value !== undefined);
  if (given.length !== 1 || (all !== undefined && all !== true)) {
    throw new BadRequest(
      "It is not clear which dead letters are meant.",
      'Give exactly one of "all": true, "cause" and "record".',
    );
  }
  if (cause !== undefined && !CAUSE_ID.test(text(cause, "The cause"))) {
    throw new BadRequest("The id of a cause has eight hexadecimal digits.");
  }
  return {
    ...(all === true && { all }),
    ...(typeof cause === "string" && { cause }),
    ...(record !== undefined && { record: readPosition(record) }),
    ...(topic !== undefined && { topic: text(topic, "The topic") }),
    ...(before !== undefined && { before: list(before, '"before"').map(readPosition) }),
  };
}

function readPosition(value: unknown): RecordPosition {
  const { topic, partition, offset } = object(value, "A position");
  return {
    topic: text(topic, "The name of a topic"),
    partition: wholeIn(partition, 0, PARTITION_MAX, "The partition"),
    offset: wholeIn(offset, 0, Number.MAX_SAFE_INTEGER, "The offset"),
  };
}
