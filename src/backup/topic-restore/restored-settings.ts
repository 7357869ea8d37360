import type { BrokerConfig } from "../../config/broker-config.ts";
import {
  isTiered,
  logConfigOf,
  REMOTE_STORAGE_ENABLE,
  type TopicOverrides,
} from "../../config/log-config.ts";
import { topicSettingsByName } from "../../config/settings/topic-settings.ts";

export interface RestoredSettings {
  readonly settings: TopicOverrides;
  /** The saved values of the settings that were changed to suspend retention; null if unset. */
  readonly suspended: readonly { readonly name: string; readonly value: string | null }[];
}

/**
 * A restored topic has its saved settings, except that retention is off. Its records are older than they were
 * at the point, so retention could delete them as soon as they are restored.
 * @param wasCompacted is `undefined` if the point does not tell
 */
export function restoredSettings(
  broker: BrokerConfig,
  saved: TopicOverrides,
  wasCompacted: boolean | undefined,
): RestoredSettings {
  // Throttles belong to a reassignment of the old replicas.
  const settings = new Map(
    [...saved].filter(
      ([name]) => topicSettingsByName.has(name) && !name.endsWith(".throttled.replicas"),
    ),
  );
  // The mistake to undo may be a change of the brokers' default policy.
  if (wasCompacted === !logConfigOf(broker, settings).compact)
    settings.set("cleanup.policy", wasCompacted ? "compact" : "delete");
  const config = logConfigOf(broker, settings);
  // Without this setting the controller would tier the new topic by default.
  if (!isTiered(saved) && !config.compact) settings.set(REMOTE_STORAGE_ENABLE, "false");
  const changes = new Map<string, string>();
  const limits = [
    ["retention.ms", config.retentionMs, config.localRetentionMs],
    ["retention.bytes", config.retentionBytes, config.localRetentionBytes],
  ] as const;
  for (const [name, total, local] of config.delete ? limits : []) {
    // Other brokers may have other defaults, so even an unlimited default is replaced.
    changes.set(name, "-1");
    // Local retention defaults to the total retention, so keep its old value, or the disks would fill up.
    if (config.tiered && total !== -1 && local === total)
      changes.set(`local.${name}`, config.remoteLogCopyDisable ? "-2" : String(local));
  }
  const suspended = [...changes]
    .filter(([name, value]) => saved.get(name) !== value)
    .map(([name]) => ({ name, value: saved.get(name) ?? null }));
  return { settings: new Map([...settings, ...changes]), suspended };
}
