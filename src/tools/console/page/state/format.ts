const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const compact = new Intl.NumberFormat("en", { notation: "compact", maximumFractionDigits: 1 });

/** 12,345 */
export function count(value: number): string {
  return whole.format(value);
}

/** 12.3K; numbers below 10,000 in full. */
export function short(value: number): string {
  return Math.abs(value) < 10_000 ? whole.format(value) : compact.format(value);
}

/** An exact decimal number, with commas in its whole part. */
export function decimal(text: string): string {
  return text.replace(/\d+/, (digits) => whole.format(BigInt(digits)));
}

/** 0.25, 1,234.5, 12.3K. */
export function amount(value: number): string {
  return Math.abs(value) < 10_000
    ? value.toLocaleString("en", { maximumSignificantDigits: 6 })
    : compact.format(value);
}

/** A rate: 0, 0.4, 12, 3.4K. */
export function rate(value: number): string {
  if (value === 0) return "0";
  if (value < 10) return value.toFixed(1);
  return short(value);
}

const UNITS = ["B", "KB", "MB", "GB", "TB", "PB"] as const;

/** Bytes in powers of 1,000. */
export function bytes(value: number): string {
  let unit = 0;
  let left = value;
  while (Math.abs(left) >= 1000 && unit < UNITS.length - 1) {
    left /= 1000;
    unit++;
  }
  const digits = unit === 0 || Math.abs(left) >= 100 ? 0 : 1;
  return `${left.toFixed(digits)} ${UNITS[unit] ?? "B"}`;
}

const STEPS: readonly (readonly [unit: string, ms: number])[] = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["min", 60_000],
  ["s", 1000],
];

/** 3 d 4 h, 12 s, 40 ms. */
export function duration(ms: number): string {
  for (const [index, [unit, step]] of STEPS.entries()) {
    if (ms < step) continue;
    const wholeUnits = Math.floor(ms / step);
    const next = STEPS[index + 1];
    const rest = next === undefined ? 0 : Math.floor((ms - wholeUnits * step) / next[1]);
    return rest === 0 || next === undefined
      ? `${wholeUnits} ${unit}`
      : `${wholeUnits} ${unit} ${rest} ${next[0]}`;
  }
  return `${Math.round(ms)} ms`;
}

/** 3 d, 4 h, 12 s. */
export function roughly(ms: number): string {
  const [amount = "", unit = ""] = duration(ms).split(" ");
  return `${amount} ${unit}`;
}

/** How long a record waits for a group: "< 1 min", "40 min", "3 h". Its time is known to a few percent. */
export function behind(
  lag: number | undefined,
  oldestMs: number | undefined,
  nowMs: number,
): string {
  if (lag === 0) return "–";
  if (oldestMs === undefined) return "unknown";
  return nowMs - oldestMs < 60_000 ? "< 1 min" : roughly(nowMs - oldestMs);
}

/** 0.42 ms, 12 ms, 1.2 s. */
export function milliseconds(ms: number): string {
  if (ms >= 1000) return `${Number((ms / 1000).toPrecision(2))} s`;
  return `${ms < 100 ? Number(ms.toPrecision(2)) : Math.round(ms)} ms`;
}

/** A retention time; negative means unlimited. */
export function retention(ms: number): string {
  return ms < 0 ? "unlimited" : duration(ms);
}

const clockTime = new Intl.DateTimeFormat("en-GB", {
  hour: "2-digit",
  minute: "2-digit",
  second: "2-digit",
  fractionalSecondDigits: 3,
});

const zoneName = new Intl.DateTimeFormat("en", { timeZoneName: "shortOffset" });

/** UTC+1. The page shows times in the zone of the browser, whose offset depends on the date. */
export function zone(ms: number): string {
  const name = zoneName.formatToParts(ms).find(({ type }) => type === "timeZoneName")!.value;
  return name.replace(/^GMT(?:\+0$)?/, "UTC");
}

/** 2026-11-27 14:03:22.417 */
export function localTime(ms: number): string {
  return `${new Date(ms).toLocaleDateString("sv")} ${clockTime.format(ms)}`;
}

/** 14:03:22.417 today, 2026-11-27 14:03:22 on other days. */
export function time(ms: number): string {
  if (ms < 0) return "no time";
  const isToday = new Date(ms).toDateString() === new Date().toDateString();
  return isToday ? clockTime.format(ms) : localTime(ms).slice(0, -4);
}

/** 2026-11-27 14:03:22.417 UTC+1 */
export function fullTime(ms: number): string {
  return ms < 0 ? "no time" : `${localTime(ms)} ${zone(ms)}`;
}

/** 14:03, or 14:03:22 with seconds. */
export function axisTime(ms: number, hasSeconds: boolean): string {
  return clockTime.format(new Date(ms)).slice(0, hasSeconds ? 8 : 5);
}

/** A readable form of settings in milliseconds or bytes; `undefined` for other settings. */
export function settingText(name: string, value: string): string | undefined {
  const amount = Number(value);
  if (value === "" || !Number.isFinite(amount) || amount < 0) return undefined;
  if (amount >= Number.MAX_SAFE_INTEGER) return "no limit";
  if (/(?:^|\.)ms$/.test(name) && amount >= 1000) return duration(amount);
  return /(?:^|\.)bytes$/.test(name) && amount >= 1000 ? bytes(amount) : undefined;
}

/** "now", "12 s ago". */
export function ago(ms: number, nowMs: number): string {
  const passed = nowMs - ms;
  return passed < 1500 ? "now" : `${duration(passed)} ago`;
}

export function plural(value: number, one: string, many = `${one}s`): string {
  return `${count(value)} ${value === 1 ? one : many}`;
}

/** 2026-11-27 14:03:22 UTC+1 */
export function dateAndTime(ms: number): string {
  const at = new Date(ms);
  return Number.isNaN(at.getTime()) ? "no time" : `${at.toLocaleString("sv")} ${zone(ms)}`;
}

/** Kafka's name of a partition, such as `orders-3`. */
export function partition(of: { readonly topic: string; readonly partition: number }): string {
  return `${of.topic}-${of.partition}`;
}

/** A time for an input of type `datetime-local`, with its milliseconds if it has any. */
export function inputTime(ms: number): string {
  const at = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
  return Number.isNaN(at.getTime()) ? "" : at.toISOString().slice(0, ms % 1000 === 0 ? 19 : 23);
}
