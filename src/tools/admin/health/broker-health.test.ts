import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { brokerError } from "../../../libraries/client/errors/errors.ts";
import { directoriesHealth } from "./broker-health.ts";

const MIB = 1024 * 1024;
const OFFLINE = brokerError(ErrorCode.KAFKA_STORAGE_ERROR, {});

for (const [freeMiB, totalMiB, error, expected] of [
  [1000, 10_000, undefined, "ok: 1 directory online"],
  [999, 10_000, undefined, "warning: the disk of broker 3 is nearly full"],
  [64, 10_000, undefined, "warning: the disk of broker 3 is nearly full"],
  [63, 10_000, undefined, "failed: the disk of broker 3 is full"],
  [6, 100, undefined, "warning: the disk of broker 3 is nearly full"],
  [1, 8, undefined, "failed: the disk of broker 3 is full"],
  [100, 100, OFFLINE, "failed: broker 3 cannot use /data"],
] as const) {
  test(`a directory with ${freeMiB} of ${totalMiB} MiB free gives "${expected}"`, () => {
    const space = { usableBytes: freeMiB * MIB, totalBytes: totalMiB * MIB };
    const logDirs = [{ ...space, path: "/data", error, isCordoned: false, replicas: [] }];
    const broker = { id: 3, host: "three", port: 9092, rack: null, isFenced: false };
    const { status, detail } = directoriesHealth({
      nodes: [{ ...broker, failure: undefined, lastSeenMs: 0, logDirs }],
    });
    assert.equal(`${status}: ${detail}`, expected);
  });
}
