import { coordinatorLoads } from "../../../../server/broker/stalls/watched-work.ts";
import { CLIENTS } from "../../../../common/protocol/stall-report.ts";
import { gauge } from "../../../console/metrics/metric-family.ts";
import type { Exposition } from "./exposition.ts";
import type { WatchedNode } from "./watched-node.ts";

export const stallFamilies = {
  successAge: gauge(
    "moldau_work_last_success_age_seconds",
    "Time since the work last succeeded. It is absent before the first success, and grows while there is nothing to do.",
    ["work"],
  ),
  stalledTime: gauge(
    "moldau_work_stalled_seconds",
    "Duration of the longest stall of the work, or 0.",
    ["work"],
  ),
  stalled: gauge(
    "moldau_work_stalled",
    "Partitions or other items whose work is stalled. It is absent if there are none.",
    ["work", "cause"],
  ),
  blocked: gauge(
    "moldau_clients_blocked",
    "Clients that a rule keeps refusing, or partitions that withhold records. It is absent if there are none.",
    ["cause"],
  ),
  fullIn: gauge(
    "moldau_directory_full_in_seconds",
    "Time until the volume is full at its lasting rate of growth. It is absent beyond 30 days.",
    ["path"],
  ),
  loadTime: gauge(
    "moldau_coordinator_load_seconds",
    "The longest time that a partition of this coordinator took to load, or has taken so far.",
    ["topic"],
  ),
  uncleanableBytes: gauge(
    "kafka_log_logcleanermanager_uncleanable_bytes",
    "Bytes that are not compacted yet in the partitions whose compaction has stopped.",
  ),
  sinceRun: gauge(
    "kafka_log_logcleanermanager_time_since_last_run_ms",
    "Time since the cleaner last looked for work.",
  ),
  dirty: gauge(
    "kafka_log_logcleanermanager_max_dirty_percent",
    "The largest share of new records in a partition that the cleaner could compact then.",
  ),
  delay: gauge(
    "kafka_log_logcleaner_max_compaction_delay_secs",
    "The longest time by which such a partition was past max.compaction.lag.ms.",
  ),
  cleanTime: gauge("kafka_log_logcleaner_max_clean_time_secs", "Duration of the last compaction."),
} as const;

export function addStalls(out: Exposition, { broker, logManager, roles }: WatchedNode): void {
  const { isKnown, successes, groups, disks } = broker.stalls.report(undefined);
  if (!isKnown) return;
  for (const { work, ageMs } of successes) out.add(stallFamilies.successAge, ageMs / 1000, [work]);
  for (const name of broker.stalls.workNames) {
    // The groups are sorted by their longest stall.
    const longestMs = groups.find(({ work }) => work === name)?.longestMs ?? 0;
    if (name !== CLIENTS) out.add(stallFamilies.stalledTime, longestMs / 1000, [name]);
  }
  for (const { work, cause, count } of groups) {
    if (work === CLIENTS) out.add(stallFamilies.blocked, count, [cause]);
    else out.add(stallFamilies.stalled, count, [work, cause]);
  }
  for (const { path, fullInMs } of disks) out.add(stallFamilies.fullIn, fullInMs / 1000, [path]);
  if (roles.lifecycle === undefined) return;
  for (const [topic, { longestLoadMs }] of coordinatorLoads(broker))
    out.add(stallFamilies.loadTime, longestLoadMs && longestLoadMs / 1000, [topic]);
  const cleaner = logManager.compaction.metrics();
  out.add(stallFamilies.uncleanableBytes, cleaner.uncleanableBytes);
  out.add(stallFamilies.sinceRun, Math.round(broker.clock.monotonicMs() - cleaner.searchedAtMs));
  out.add(stallFamilies.dirty, Math.floor(cleaner.dirtyRatio * 100));
  out.add(stallFamilies.delay, cleaner.overdueMs / 1000);
  out.add(stallFamilies.cleanTime, cleaner.compactionMs / 1000);
}
