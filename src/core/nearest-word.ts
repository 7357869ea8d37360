import { nearestName } from "./nearest-name.ts";

/** A prefix of this length is enough to recognise a word. */
const PREFIX_LENGTH_MIN = 3;
/** A word up to this length is within a few edits of nearly any other, so the first letters have to be equal. */
const SHORT_LENGTH_MAX = 4;

/** The known word that a misspelt one most likely stands for; `undefined` if none is similar. */
export function nearest(wrong: string, words: Iterable<string>): string | undefined {
  const known = [...words];
  const asked = wrong.toLowerCase();
  const started =
    asked.length < PREFIX_LENGTH_MIN
      ? undefined
      : known.find((word) => word.toLowerCase().startsWith(asked));
  const found = started ?? nearestName(wrong, known);
  const isFarFetched = asked.length <= SHORT_LENGTH_MAX && found?.[0]?.toLowerCase() !== asked[0];
  return isFarFetched ? undefined : found;
}
