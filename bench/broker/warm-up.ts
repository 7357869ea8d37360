/** Before a round counts, a product serves at least so many bytes for each of its nodes, because JVMs that share the cores compile late. */
export const WARM_UP_BYTES = 5e9;
/** On a noisy machine the rounds may never agree. The rows of such a load are marked. */
const WARM_UP_ROUNDS_MAX = 30;
const AGREEING_ROUNDS = 3;
const SPREAD_MAX = 0.1;

/** Repeats a round until three in a row agree within 10 %. Resolves with `false` if they never did. */
export async function untilSteady(round: () => Promise<number>): Promise<boolean> {
  const values: number[] = [];
  while (values.length < WARM_UP_ROUNDS_MAX) {
    values.push(await round());
    const last = values.slice(-AGREEING_ROUNDS);
    const agree = Math.max(...last) <= Math.min(...last) * (1 + SPREAD_MAX);
    if (last.length === AGREEING_ROUNDS && agree) return true;
  }
  return false;
}
