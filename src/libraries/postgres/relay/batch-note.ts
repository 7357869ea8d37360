/** The note of an outbox has the id of the last batch that was sent, and the database that it came from. Its text is a stored format. */
import { commandFor } from "../../../common/core/shell-word.ts";
import type { NoteReader } from "../notes/noted-producer.ts";
import { OutboxError } from "../outbox-error.ts";
import type { TakenLease } from "./lease.ts";

const NOTE = /^moldau-outbox 1 (?<batch>\S+) (?<id>\S+) (?<name>.*)$/s;

export function batchNote(batchId: string, database: TakenLease): string {
  return `moldau-outbox 1 ${batchId} ${database.id} ${database.name}`;
}

/** The reader returns the batch's id. It throws `NAME_CONFLICT` if the outbox's name is used for something else. */
export function batchNoteReader(name: string, database: TakenLease): NoteReader<string> {
  return (text, committedOffset) => {
    const note = NOTE.exec(text)?.groups;
    if (note === undefined) {
      // A note would move that group back to the beginning.
      if (committedOffset <= 0) return undefined;
      throw new OutboxError(
        "NAME_CONFLICT",
        `the outbox's name ${name} is that of a topic and of a group that reads it`,
        {
          remedy: `Give the outbox a name that no topic or group has, such as ${name}.outbox.`,
        },
      );
    }
    if (note["id"] === database.id && note["name"] === database.name) return note["batch"];
    const owner =
      note["name"] === database.name
        ? `an earlier or another database that is also named ${note["name"]}`
        : `another database, named ${note["name"]}`;
    throw new OutboxError("NAME_CONFLICT", `the outbox ${name} belongs to ${owner}`, {
      remedy: `Give each database its own outbox name. If this database replaces the other one, as after a reset, run: ${commandFor("group delete", name, [])}`,
    });
  };
}
