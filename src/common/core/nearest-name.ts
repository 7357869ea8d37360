import { distance as editDistance } from "fastest-levenshtein";

/** Names that differ in a greater part of their length are not typing errors. */
const DISTANCE_SHARE_MAX = 0.3;
/** Longer names are not compared, because the time grows with their length. */
const NAME_LENGTH_MAX = 200;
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

/** The known name with the fewest edits to `name`, if it is similar enough, or within `editsMax`. */
export function nearestName(
  name: string,
  known: Iterable<string>,
  editsMax = Math.max(2, Math.floor(name.length * DISTANCE_SHARE_MAX)),
): string | undefined {
  if (name.length > NAME_LENGTH_MAX) return undefined;
  const wanted = name.toLowerCase();
  let best: string | undefined;
  let bestDistance = editsMax + 1;
  for (const candidate of known) {
    if (Math.abs(candidate.length - wanted.length) >= bestDistance) continue;
    const distance = editDistance(wanted, candidate.toLowerCase());
    if (distance < bestDistance) {
      best = candidate;
      bestDistance = distance;
    }
  }
  return best;
}
