import type { Logger } from "../../logging/logger.ts";
import type { Clock } from "../../platform/clock.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import {
  BATCH_CUT,
  BATCH_DAMAGED,
  completeBatchSizeAt,
  lastOffsetAt,
  verifyChecksumAt,
} from "../../records/record-batch.ts";
import type { Log } from "../../storage/log.ts";

/** Between two checks on one broker. A throttle can stall the followers of thousands of sound partitions. */
const CHECK_PAUSE_MS = 1000;

export interface DamageCheckOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** `replica.fetch.max.bytes`: a follower refuses all of an answer that has a damaged batch. */
  readonly fetchBytes: number;
}

/** A leader sends batches without verifying them. If a follower makes no progress, this looks for damage in the leader's log. */
export class DamageCheck {
  readonly #options: DamageCheckOptions;
  /** By follower, the offset from which the log was last checked. */
  readonly #checked = new WeakMap<Log, Map<number, number>>();
  #checkedAtMs = -Infinity;

  constructor(options: DamageCheckOptions) {
    this.#options = options;
  }

  stalled(log: Log, brokerId: number, offset: number): void {
    const { clock } = this.#options;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#checkedAtMs < CHECK_PAUSE_MS) return;
    const checked = this.#checked.get(log) ?? new Map<number, number>();
    if (checked.get(brokerId) === offset) return;
    this.#checked.set(log, checked.set(brokerId, offset));
    this.#checkedAtMs = nowMs;
    void this.#check(log, brokerId, offset);
  }

  async #check(log: Log, brokerId: number, offset: number): Promise<void> {
    const { logger, fetchBytes } = this.#options;
    const damaged = await firstDamagedOffset(log, offset, fetchBytes);
    if (damaged === undefined) return;
    logger.error(
      `${log.name} in ${log.directory.path} has a damaged batch at offset ${damaged}, which broker ${brokerId} cannot copy. ` +
        "If another replica is in sync, make it the leader and replace this replica",
    );
  }
}

async function firstDamagedOffset(
  log: Log,
  from: number,
  maxBytes: number,
): Promise<number | undefined> {
  const read = await log.fetch(from, { maxBytes, upToOffset: log.logEndOffset, minOneBatch: true });
  // The log reports why it cannot be read.
  if (read.errorCode !== ErrorCode.NONE) return undefined;
  const batches = Buffer.concat(read.chunks);
  read.release?.();
  for (let at = 0, offset = from; at < batches.length;) {
    const size = completeBatchSizeAt(batches, at, batches.length);
    if (size === BATCH_CUT) break;
    if (size === BATCH_DAMAGED || !verifyChecksumAt(batches, at)) return offset;
    offset = lastOffsetAt(batches, at) + 1;
    at += size;
  }
  return undefined;
}
