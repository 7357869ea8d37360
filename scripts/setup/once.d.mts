// The types of once.mjs.
export function once(
  lockDir: string,
  isDone: () => boolean,
  work: () => Promise<void>,
): Promise<void>;
