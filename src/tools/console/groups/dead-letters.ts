import type { DeadLettersOptions } from "../../../libraries/client/admin/dead-letters/list-letters.ts";
import { ownerOfRerunGroup, rerunGroupOf } from "../../../libraries/client/failures/rerun-group.ts";
import { HIDDEN_ERROR } from "../messages/masks.ts";
import type { CauseList, CauseRow } from "../shared/dead-letter-api.ts";
import { warned } from "../shared/warned.ts";
import type { ConsoleState } from "../state/console-state.ts";

/** The dead letters of a group or in a topic, by cause. A console with masks shows no message of an error. */
export async function listCauses(
  state: ConsoleState,
  options: DeadLettersOptions,
): Promise<CauseList> {
  const list = await state.kafka.admin.deadLetters(options);
  const { topics, causes, unlisted, unrecognized, warnings = [] } = list;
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
  return { topics, causes: rows, unlisted, unrecognized, ...warned(warnings) };
}

/** The sample has only the groups that this user may describe, so no request is denied. */
async function groupsRerunningFrom(state: ConsoleState, topic: string): Promise<string[]> {
  await state.firstSample();
  return state.view.sample.groups.flatMap(({ name, committed, deadLetterTopics }) => {
    if (deadLetterTopics?.includes(topic) === true) return [name];
    return committed.has(topic) ? (ownerOfRerunGroup(name) ?? []) : [];
  });
}

/** For a share group that runs letters again, a string that changes with each new letter and each finished request. */
export function shareLettersVersion(
  { view: { sample } }: ConsoleState,
  group: string,
): { readonly lettersVersion?: string } {
  const wanted = rerunGroupOf(group);
  const reruns = sample.groups.find(({ name }) => name === wanted);
  if (reruns === undefined) return {};
  const numbers = [...reruns.committed.values(), ...(reruns.shareLags?.values() ?? [])];
  return { lettersVersion: numbers.flatMap((byPartition) => [...byPartition.values()]).join() };
}
