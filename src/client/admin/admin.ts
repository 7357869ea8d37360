import { callArguments, checkCalls } from "./arguments.ts";
import { SecurityMethods } from "./methods/security-methods.ts";

/**
 * Administers a cluster. A method whose name is a plural, or ends in `Of`, takes several items and returns one
 * {@link Outcome} for each. It does not throw if the broker refuses an item, but `valuesOf(outcomes)` does. It throws
 * if the call as a whole fails, for example if all items time out or the call is aborted. A method for a single item
 * returns its value or throws. Requests go to the right broker, and are retried until the deadline of the call if
 * leaders or coordinators change. Calls may run at the same time.
 */
export class Admin extends SecurityMethods implements AsyncDisposable {
  // The other methods are in `methods/`, one class for each subject, and each class extends the one before.

  /** Does nothing: the connections belong to the client. */
  async close(): Promise<void> {}

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

checkCalls(Admin.prototype, callArguments);
