/** `M` is missing, because it could mean months. */
const UNITS: readonly (readonly [names: RegExp, ms: number])[] = [
  [/^(?:ms|[Mm]illis(?:econds?)?)$/, 1],
  [/^s(?:ec(?:ond)?s?)?$/i, 1000],
  [/^(?:m|[Mm]in(?:ute)?s?)$/, 60_000],
  [/^h(?:(?:ou)?rs?)?$/i, 3_600_000],
  [/^d(?:ays?)?$/i, 86_400_000],
  [/^w(?:eeks?)?$/i, 604_800_000],
];
const PART = /(\d+(?:\.\d+)?) ?([a-z]+)(?:(?:,? and |, ?| )(?=\d))?/giy;

/** Parses `500ms`, `1h30m`, `2 days and 6 hours` or a number of seconds to milliseconds; `undefined` for any other text. */
export function parseDuration(text: string): number | undefined {
  if (/^\d+(?:\.\d+)?$/.test(text)) return Number(text) * 1000;
  let sumMs = 0;
  let length = 0;
  for (const [part, count, unit = ""] of text.matchAll(PART)) {
    const unitMs = UNITS.find(([names]) => names.test(unit))?.[1];
    if (unitMs === undefined) return undefined;
    sumMs += Number(count) * unitMs;
    length += part.length;
  }
  return length > 0 && length === text.length ? sumMs : undefined;
}
