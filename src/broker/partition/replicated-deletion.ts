import type { Clock } from "../../platform/clock.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import type { Partition } from "./partition.ts";
import type { WaitingFetch } from "./waiting-fetches.ts";

/**
 * Deletes the records before an offset at the leader, and waits until the followers have deleted them too (KIP-107).
 * If the deletion were confirmed earlier, the next leader could serve the records again.
 */
export function deleteOnAllReplicas(
  partition: Partition,
  offset: number,
  { clock, timeoutMs }: { readonly clock: Clock; readonly timeoutMs: number },
): ErrorCode | Promise<ErrorCode> {
  partition.log.advanceLogStartOffset(offset);
  const isDone = (): boolean => partition.lowWatermark >= offset;
  if (isDone()) return ErrorCode.NONE;
  // The answers to their fetches tell the followers where the log starts.
  partition.tellWatchers();
  partition.followerFetches.end();
  return new Promise((resolve) => {
    const end = (errorCode: ErrorCode): void => {
      timer.cancel();
      partition.deletions.removeWaiting(waiting);
      resolve(errorCode);
    };
    const waiting: WaitingFetch = {
      grown(bytes) {
        if (bytes === Infinity) end(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        else if (isDone()) end(ErrorCode.NONE);
      },
    };
    const timer = clock.setTimer(Math.max(0, timeoutMs), () =>
      end(isDone() ? ErrorCode.NONE : ErrorCode.REQUEST_TIMED_OUT),
    );
    partition.deletions.addWaiting(waiting);
  });
}
