import { MoldauError } from "../core/errors.ts";

/** The error for a selection that cannot be answered as it is. */
export function selectionRefusal(message: string, remedy: string): MoldauError {
  return new MoldauError(message, { code: "INVALID_ARGUMENT", remedy });
}
