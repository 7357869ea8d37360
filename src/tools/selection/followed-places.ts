/** Says where a timeline looks. A search by key alone needs that only if it has found nothing. */
export function followedPlaces(
  { key, traceId }: { readonly key?: unknown; readonly traceId?: string | undefined },
  found: number,
): string | undefined {
  if (traceId === undefined && found > 0) return undefined;
  return [
    key !== undefined &&
      'A key must equal the whole key of a record or its only field, so 17 does not find {"shop":1,"id":17}.',
    "A trace id is found only in the header traceparent.",
    "To look in values and other headers, search a topic for the text.",
  ]
    .filter(Boolean)
    .join(" ");
}
