/** Versions with their runs joined: `v3-5,7`. */
export function versionsText(versions: readonly number[]): string {
  const runs: [first: number, last: number][] = [];
  for (const version of versions) {
    const run = runs.at(-1);
    if (run?.[1] === version - 1) run[1] = version;
    else runs.push([version, version]);
  }
  return `v${runs.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join()}`;
}

/** The reverse of {@link versionsText}. */
export function versionsIn(text: string): number[] {
  return text
    .slice(1)
    .split(",")
    .flatMap((run) => {
      const [first = 0, last = first] = run.split("-").map(Number);
      return Array.from({ length: last - first + 1 }, (_, index) => first + index);
    });
}
