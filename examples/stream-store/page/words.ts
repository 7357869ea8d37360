/** Numbers and times as the page writes them. */
const UNKNOWN = "…";
const wholeFormat = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const moneyFormat = new Intl.NumberFormat("en", {
  style: "currency",
  currency: "EUR",
});

export function whole(value: number | null | undefined): string {
  return typeof value === "number" ? wholeFormat.format(value) : UNKNOWN;
}

export function money(cents: number | undefined): string {
  return cents === undefined ? UNKNOWN : moneyFormat.format(cents / 100);
}

export function nounFor(count: number | null | undefined, noun: string): string {
  return count === 1 ? noun : `${noun}s`;
}

export function plural(count: number | undefined, noun: string): string {
  return `${whole(count)} ${nounFor(count, noun)}`;
}

export function duration(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  if (seconds < 120) return `${seconds} s`;
  return seconds < 7200 ? `${Math.floor(seconds / 60)} min` : `${Math.floor(seconds / 3600)} h`;
}
