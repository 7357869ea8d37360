/** A JVM is warm when its JIT compilers take at most this share of its CPU time. */
export const COMPILER_SHARE_MAX = 0.1;
/** One calm round can be a pause between two waves of compilations. */
const CALM_ROUNDS = 2;

/** What one round of the warm-up took. */
export interface WarmUpRound {
  readonly tookMs: number;
  readonly compilerShare: number;
}

/** Repeats a round until the compilers are nearly idle. Resolves with `false` if they are still busy after `limitMs`. */
export async function untilCompiled(
  round: () => Promise<WarmUpRound>,
  limitMs: number,
): Promise<boolean> {
  let calmRounds = 0;
  for (let spentMs = 0; spentMs < limitMs;) {
    const { tookMs, compilerShare } = await round();
    spentMs += tookMs;
    calmRounds = compilerShare <= COMPILER_SHARE_MAX ? calmRounds + 1 : 0;
    if (calmRounds === CALM_ROUNDS) return true;
  }
  return false;
}
