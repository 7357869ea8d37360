import { NOTES_TOPIC } from "../../../../admin/names/internal-topics.ts";
import type { TopicNote } from "../../../shared/topic-note.ts";
import { addressFlag, literal, program, shellWord, type Snippets } from "./snippets.ts";

/** Writes the record that all consoles of the cluster read. */
export function topicNoteSnippets(topic: string, note: TopicNote): Snippets {
  const value = JSON.stringify(note);
  const flags = "--if-not-exists -p 1 -c cleanup.policy=compact";
  return {
    cli: [
      `moldau topic create ${NOTES_TOPIC} ${flags}${addressFlag()}`,
      `moldau produce ${NOTES_TOPIC} -k ${shellWord(topic)} ${shellWord(value)}${addressFlag()}`,
    ].join("\n"),
    typescript: program(
      `const notes = topic(${literal(NOTES_TOPIC)}, {
  partitions: 1,
  config: { "cleanup.policy": "compact" },
});
await kafka.admin.ensure(notes);
await kafka.producer().send(notes, { key: ${literal(topic)}, value: ${literal(value)} });`,
      "connect, topic",
    ),
  };
}
