/** Formats a size, such as `1.4 GiB`. */
export function bytesText(bytes: number): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  let value = bytes;
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${unit === 0 ? value : value.toFixed(value < 10 ? 1 : 0)} ${units[unit]}`;
}

/** Formats a count with its noun: `3 partitions`, `1 partition`. */
export function countText(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

/** Formats a duration roughly: `40 seconds`, `3 hours`, `7 days`. */
export function durationText(ms: number): string {
  const seconds = Math.round(ms / 1000);
  if (seconds < 120) return countText(seconds, "second");
  const minutes = Math.round(seconds / 60);
  if (minutes < 120) return countText(minutes, "minute");
  const hours = Math.round(minutes / 60);
  return hours < 72 ? countText(hours, "hour") : countText(Math.round(hours / 24), "day");
}

/** Lists the first names, and counts the others. */
export function listNames(names: readonly string[], max = 10, separator = ", "): string {
  const more = names.length > max ? ` and ${names.length - max} more` : "";
  return names.slice(0, max).join(separator) + more;
}
