/**
 * What users say about a topic: `GET` and `PUT /api/topics/:name/note`. All consoles of a cluster keep the notes in one
 * topic, with the name of the described topic as the key and this as the value.
 */
export interface TopicNote {
  /** Text, which may be Markdown. The page never takes it as HTML. */
  readonly description: string;
  readonly labels: readonly string[];
}

export interface NoteRevision {
  /** The offset of the note in its topic, by which consoles notice changes; -1 without a note. */
  readonly noteOffset: number;
}

/** `PUT` is refused if another user has changed the note since this revision. */
export type TopicNoteChange = TopicNote & NoteRevision;

export const DESCRIPTION_MAX = 10_000;
export const LABEL_MAX = 40;
export const LABELS_MAX = 20;

/** Labels as users write them, separated by commas. */
export function readLabels(text: string): readonly string[] {
  return [...new Set(text.split(",").map((label) => label.trim()))].filter((label) => label !== "");
}
