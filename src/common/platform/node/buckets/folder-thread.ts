import { messageOf } from "../../../core/errors.ts";
import { Semaphore } from "../../../core/semaphore.ts";
import type { Clock } from "../../clock.ts";
import { ObjectStoreError } from "../../object-store.ts";
import { untilAborted } from "../../waiting.ts";
import { nodeCodeOf } from "../network-error.ts";
import type { Call } from "./calls.ts";

export const STEP_TIMEOUT_MS = 60_000;

/**
 * Runs steps with files one at a time. A network volume that hangs blocks a thread of Node's pool for each call, and the
 * broker needs the other threads to sync its logs.
 */
export class FolderThread {
  readonly #clock: Clock;
  readonly #turns = new Semaphore(1);
  readonly #calls = new Set<Call>();
  /** The shared steps that have not begun, by their names. */
  readonly #shared = new Map<string, Promise<void>>();
  #isHanging = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  run<T>(call: Call, step: () => Promise<T>): Promise<T> {
    return this.#await(call, () =>
      this.#turns.run(() => {
        call.signal.throwIfAborted();
        return this.#watch(step);
      }),
    );
  }

  /**
   * Runs a step once for all calls that ask for its name while it waits for its turn. No call joins a step
   * that has begun, because a sync covers only the changes that were made before it.
   */
  share(call: Call, name: string, step: () => Promise<void>): Promise<void> {
    return this.#await(call, () => {
      const work = this.#shared.get(name) ?? this.#runShared(name, step);
      this.#shared.set(name, work);
      return work;
    });
  }

  async #runShared(name: string, step: () => Promise<void>): Promise<void> {
    // An idle thread must not begin the step before `share` has noted it.
    await Promise.resolve();
    await this.#turns.run(() => {
      this.#shared.delete(name);
      return this.#watch(step);
    });
  }

  async #await<T>(call: Call, enqueue: () => Promise<T>): Promise<T> {
    if (this.#isHanging) throw hangError(call);
    this.#calls.add(call);
    try {
      call.signal.throwIfAborted();
      return await untilAborted(enqueue(), call.signal);
    } catch (thrown) {
      throw thrown instanceof ObjectStoreError ? thrown : fileError(call, thrown);
    } finally {
      this.#calls.delete(call);
    }
  }

  /** Runs after the steps of a call that has failed, whenever they end. */
  cleanUp(step: () => Promise<void>): void {
    this.#turns.run(() => this.#watch(step)).catch(() => undefined);
  }

  async #watch<T>(step: () => Promise<T>): Promise<T> {
    const timer = this.#clock.setTimer(STEP_TIMEOUT_MS, () => {
      this.#isHanging = true;
      for (const call of this.#calls) call.abort(hangError(call));
    });
    try {
      return await step();
    } finally {
      timer.cancel();
      this.#isHanging = false;
    }
  }
}

function hangError({ what }: Call): ObjectStoreError {
  return new ObjectStoreError(
    "unavailable",
    `cannot ${what}: the folder has not answered for ${STEP_TIMEOUT_MS} ms`,
    {
      remedy: "Check the volume of the folder, and its server if it has one.",
    },
  );
}

function fileError({ what }: Call, cause: unknown): ObjectStoreError {
  const message = `cannot ${what}: ${messageOf(cause)}`;
  const code = nodeCodeOf(cause);
  if (["EACCES", "EPERM", "EROFS"].includes(code)) {
    return new ObjectStoreError("denied", message, {
      cause,
      remedy:
        code === "EROFS"
          ? "Mount the folder for writing, or under systemd add it to the unit's ReadWritePaths."
          : "Run all nodes as one user, and let that user read and write the folder.",
    });
  }
  if (code === "ENAMETOOLONG") {
    return new ObjectStoreError("invalid", message, {
      cause,
      remedy: "In a folder, the name of a tiered topic can have 232 characters at most.",
    });
  }
  const remedy = ["ENOSPC", "EDQUOT"].includes(code)
    ? "Free space on the volume of the folder, or lower retention.ms or retention.bytes of topics."
    : "Check that the path names a folder, and that its volume works.";
  return new ObjectStoreError("unavailable", message, { cause, remedy });
}
