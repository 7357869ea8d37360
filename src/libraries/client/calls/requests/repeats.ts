/** Divides items into lists in which no subject repeats. List n has the nth item of each subject. */
export function withoutRepeats<Item>(
  items: readonly Item[],
  subjectOf: (item: Item) => unknown,
): Item[][] {
  const lists: Item[][] = [];
  const counts = new Map<unknown, number>();
  for (const item of new Set(items)) {
    const subject = subjectOf(item);
    const index = counts.get(subject) ?? 0;
    counts.set(subject, index + 1);
    (lists[index] ??= []).push(item);
  }
  return lists;
}
