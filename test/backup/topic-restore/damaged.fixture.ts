import assert from "node:assert/strict";
import type { TieredCluster } from "../../tiering/tiered-cluster.fixture.ts";

/** The key of an object of the tiered segment of `orders` that begins at an offset. */
export function segmentKey(tiered: TieredCluster, offset: number, kind = "log"): string {
  const start = `/${String(offset).padStart(20, "0")}-`;
  const key = tiered.objects().find((each) => each.includes(start) && each.endsWith(kind));
  return key ?? assert.fail(`a segment must begin at offset ${offset}`);
}
