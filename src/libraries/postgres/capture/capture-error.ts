import { MoldauError } from "../../../common/core/errors.ts";
import { shareClasses } from "../../../common/core/package-copies.ts";

/** A capture cannot run with this database or these topics. A retry does not help, and `remedy` says what does. */
export class CaptureError extends MoldauError {
  override readonly name: string = "CaptureError";
  declare readonly code: "CAPTURE_REFUSED";

  constructor(message: string, details: { remedy: string; cause?: unknown }) {
    super(message, { code: "CAPTURE_REFUSED", ...details });
    // Node would print the lines of an uncaught error's remedy in quotes.
    this.stack = `${this.name}: ${message}\n${details.remedy}\n`;
  }
}

shareClasses({ CaptureError });

/** One reason for a refusal, with the advice or the statement that removes it. */
export interface Obstacle {
  readonly message: string;
  readonly advice?: string;
  readonly sql?: string;
}

/** Names all obstacles at once, so that one round of changes is enough. */
export function refuse(obstacles: readonly (Obstacle | false)[]): void {
  const found = obstacles.filter((obstacle) => obstacle !== false);
  if (found.length === 0) return;
  const all = (part: keyof Obstacle): string[] => [
    ...new Set(found.flatMap((obstacle) => obstacle[part] ?? [])),
  ];
  const statements = all("sql").map((sql) => `\n${sql};`);
  const run =
    statements.length > 0
      ? [`As an administrator of the database, and one by one, run:${statements.join("")}`]
      : [];
  throw new CaptureError(all("message").join("; "), {
    remedy: [...all("advice"), ...run].join(" "),
  });
}
