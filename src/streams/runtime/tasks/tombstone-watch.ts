import { smallest } from "../../../core/lists.ts";
import type { Changelog } from "../../state/state.ts";
import type { RuntimeContext } from "../context.ts";

/** How often a task or a global table notes that its state is up to date. */
export const CAUGHT_UP_EVERY_MS = 60_000;

/**
 * Tells a reader of compacted topics whether it was behind for so long that it may have missed tombstones, and would keep
 * deleted rows. Contact with the leaders proves nothing, because they may list offsets while no record arrives.
 */
export class TombstoneWatch {
  readonly #context: RuntimeContext;
  readonly #topics: string;
  readonly #behindMsMax: number;
  /** By the wall clock, because the monotonic clock stands still while the machine is suspended. */
  #sinceMs = 0;
  #isReadingAgain = false;

  constructor(context: RuntimeContext, stores: readonly { readonly changelog: Changelog }[]) {
    const retentionMs = smallest(stores.map(({ changelog }) => changelog.deleteRetentionMs));
    this.#context = context;
    this.#topics = stores.map(({ changelog }) => changelog.topic).join(", ");
    // The rows may have been behind for the other half when reading began.
    this.#behindMsMax = Math.max(retentionMs / 2, 2 * CAUGHT_UP_EVERY_MS);
  }

  /** Reading begins, without rows or with rows that are not outdated. */
  begin(): void {
    this.#sinceMs = this.#context.cluster.platform.clock.nowMs();
  }

  /** Call it each time that the reader is at the ends. Returns whether it must discard its rows and begin again. */
  mustReadAgain(): boolean {
    const beforeMs = this.#sinceMs;
    this.begin();
    const wasTooSlow = this.#sinceMs - beforeMs > this.#behindMsMax;
    if (wasTooSlow && this.#isReadingAgain) {
      // If every reading takes this long, further ones would never end.
      this.#context.cluster.logger.warn(
        "reading took more than half of delete.retention.ms again, so deleted rows may remain; raise that setting",
        { program: this.#context.plan.name, topics: this.#topics },
      );
    }
    this.#isReadingAgain = wasTooSlow && !this.#isReadingAgain;
    return this.#isReadingAgain;
  }
}
