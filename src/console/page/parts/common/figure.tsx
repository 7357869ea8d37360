import type { JSX } from "preact";

/** A figure, or the reason why there is none. */
export function Figure({
  of,
  as,
  isNotAllowed = false,
}: {
  of: number | undefined;
  as: (value: number) => string;
  isNotAllowed?: boolean | undefined;
}): JSX.Element {
  return of === undefined ? <Unknown isNotAllowed={isNotAllowed} /> : <>{as(of)}</>;
}

export function Unknown({
  isNotAllowed = false,
}: {
  isNotAllowed?: boolean | undefined;
}): JSX.Element {
  return (
    <span
      class="unknown"
      title={isNotAllowed ? "Your user may not see this." : "The brokers have not told it."}
    >
      {isNotAllowed ? "not allowed" : "unknown"}
    </span>
  );
}
