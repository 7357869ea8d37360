import type { JSX } from "preact";
import { withAddress } from "../code/snippets.ts";

/** Says what a change destroys, or whom it locks out. */
export function LossNotice({
  losses,
}: {
  losses: readonly (string | undefined)[];
}): JSX.Element | null {
  const known = losses.filter((loss) => loss !== undefined);
  if (known.length === 0) return null;
  return (
    <div class="notice error" style={{ gap: "10px" }} role="note">
      {known.map((loss) => (
        <strong key={loss}>{withAddress(loss)}</strong>
      ))}
    </div>
  );
}
