import { AuthorizationError } from "../../../libraries/client/errors/errors.ts";

/** The answer, or another value if the user may not ask. */
export async function ifAllowed<T>(answer: Promise<T>, otherwise: T): Promise<T> {
  try {
    return await answer;
  } catch (thrown) {
    if (thrown instanceof AuthorizationError) return otherwise;
    throw thrown;
  }
}
