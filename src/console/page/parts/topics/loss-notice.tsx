import type { JSX } from "preact";

/** Says what a change of internal topics destroys. */
export function LossNotice({
  losses,
}: {
  losses: readonly (string | undefined)[];
}): JSX.Element | null {
  const known = losses.filter((loss) => loss !== undefined);
  if (known.length === 0) return null;
  return (
    <div class="notice error" role="note">
      {known.map((loss) => (
        <strong key={loss}>{loss}</strong>
      ))}
    </div>
  );
}
