import { counter, gauge } from "../../../console/metrics/metric-family.ts";
import type { Exposition } from "./exposition.ts";
import type { WatchedNode } from "./watched-node.ts";

const REPAIR_STATES = [
  "withdrawing",
  "waiting",
  "fetching",
  "downloading",
  "unrepairable",
] as const;

export const damageFamilies = {
  replicas: gauge(
    "moldau_damaged_replicas",
    "Replicas on this node that have lost records. The state is withdrawing, waiting, fetching, downloading or unrepairable.",
    ["state"],
  ),
  metadata: gauge(
    "moldau_damaged_metadata_log",
    "1 while the metadata log of this node is damaged.",
  ),
  found: counter(
    "moldau_damage_found_total",
    "Times that this node has found damage in its files.",
  ),
  repairs: counter(
    "moldau_damage_repairs_total",
    "Finished repairs. The source is replica, bucket, quorum, or local for a rebuilt file such as an index.",
    ["source"],
  ),
  losses: counter(
    "moldau_damage_accepted_losses_total",
    "Losses that an operator has accepted on this node.",
  ),
  running: gauge("moldau_scrub_running", "1 during a scrub."),
  progress: gauge(
    "moldau_scrub_progress_ratio",
    "Share of the bytes that the running or last scrub has verified.",
  ),
  readBytes: counter(
    "moldau_scrub_read_bytes_total",
    "Bytes of partitions that the scrubber has read.",
  ),
  interval: gauge(
    "moldau_scrub_interval_seconds",
    "Time between scheduled scrubs, or 0 if they are off.",
  ),
  age: gauge(
    "moldau_scrub_complete_age_seconds",
    "Time since the last complete scrub ended. It is absent before the first one.",
  ),
  overdue: gauge(
    "moldau_scrub_overdue",
    "1 if no scrub has ended for two intervals, and for at least a day.",
  ),
  uncleanable: gauge(
    "kafka_log_logcleanermanager_uncleanable_partitions_count",
    "Partitions whose compaction has stopped, because of damage or another error.",
  ),
} as const;

export function addDamage(out: Exposition, { logManager, broker }: WatchedNode): void {
  const { scrubber, damageEvents } = logManager;
  const { metadataLog } = scrubber;
  out.add(damageFamilies.metadata, metadataLog && metadataLog.damage !== undefined);
  out.add(
    damageFamilies.found,
    damageEvents.found + damageEvents.rebuiltFiles + (metadataLog?.damageFound ?? 0),
  );
  out.add(damageFamilies.repairs, broker.repairs.repaired, ["replica"]);
  out.add(damageFamilies.repairs, broker.localRepairs.repaired, ["bucket"]);
  out.add(damageFamilies.repairs, metadataLog?.damageRepaired, ["quorum"]);
  out.add(damageFamilies.repairs, damageEvents.rebuiltFiles, ["local"]);
  out.add(damageFamilies.losses, broker.localRepairs.acceptedLosses);
  if (!scrubber.isStarted) return;
  const byState = Map.groupBy(broker.repairs.describe(), ({ state }) => state);
  for (const state of REPAIR_STATES)
    out.add(damageFamilies.replicas, byState.get(state)?.length ?? 0, [state]);
  const { isRunning, isOverdue, intervalMs, completeAgeMs, scrubbedBytes, totalBytes } =
    scrubber.status();
  out.add(damageFamilies.running, isRunning);
  out.add(damageFamilies.progress, totalBytes === 0 ? undefined : scrubbedBytes / totalBytes);
  out.add(damageFamilies.readBytes, scrubber.readBytes);
  out.add(damageFamilies.interval, intervalMs / 1000);
  out.add(damageFamilies.age, completeAgeMs && completeAgeMs / 1000);
  out.add(damageFamilies.overdue, isOverdue);
  const uncleanable = new Set(logManager.uncleanableLogs());
  for (const log of logManager.logs())
    if (log.config.compact && log.damage.isDamaged) uncleanable.add(log);
  out.add(damageFamilies.uncleanable, uncleanable.size);
}
