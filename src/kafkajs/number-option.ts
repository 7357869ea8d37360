/**
 * Reads a numeric option. Programs pass environment variables, so the value may be a string. An unset variable gives an
 * empty string or `NaN`, which stand for the default.
 */
export function numberOr(given: unknown, defaultValue: number): number {
  const isEmpty = typeof given === "string" && given.trim() === "";
  const value = Number(given ?? NaN);
  return isEmpty || Number.isNaN(value) ? defaultValue : value;
}
