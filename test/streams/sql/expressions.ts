/** The expressions and conditions that several operations share. */
import type { Operation, Step } from "./scenario.ts";

const MODULUS = 1_000_003;

/** Combines two values, so that a wrong, missing or swapped one changes the result. */
export function mix(first: number | undefined, second: number | undefined): number {
  return (((first ?? -1) + 1) * 31 + (second ?? -1) + 1) % MODULUS;
}

export function mixPair([first, second]: readonly (number | undefined)[]): number {
  return mix(first, second);
}

/** The same as {@link mix}. */
export function mixSql(first: string, second: string): string {
  return `((ifnull(${first}, -1) + 1) * 31 + ifnull(${second}, -1) + 1) % ${MODULUS}`;
}

/** The value that a table had for a key at the time of the row `a`. */
export function valueAt(table: string, key: string): string {
  return `(SELECT v FROM ${table} h WHERE h.k = ${key} AND h.t <= a.t ORDER BY h.t DESC LIMIT 1)`;
}

export function areOrdered(inputs: readonly Step[]): boolean {
  return inputs.every(({ isOrdered }) => isOrdered);
}

/** The conditions of an operation whose result depends on the order of the records of a key. */
export const dependsOnOrder: Pick<Operation, "accepts" | "ties"> = {
  accepts: areOrdered,
  ties: ({ left }) => `SELECT k FROM ${left} GROUP BY k, t HAVING count(*) > 1`,
};
