import type { MessagePage } from "./message-api.ts";

/** Merges the notes of the pages of one download. */
export class PageNotes {
  readonly #notes = new Set<string>();
  readonly #refuted = new Set<string>();

  add({ notes = [], refutedNotes = [] }: Pick<MessagePage, "notes" | "refutedNotes">): void {
    for (const note of notes) this.#notes.add(note);
    for (const note of refutedNotes) this.#refuted.add(note);
  }

  all(): string[] {
    return [...this.#notes].filter((note) => !this.#refuted.has(note));
  }
}
