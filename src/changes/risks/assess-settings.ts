import type { Cluster } from "../../client/cluster/cluster.ts";
import type { ConfigChange, ConfigResource } from "../../client/admin/configs.ts";
import { subjectsOf, type UndoSubject } from "../undo.ts";
import { overrideRisks } from "./address-limits.ts";
import { blockedWriteRisks, raiseOf } from "./blocked-writes.ts";
import { brokerDefaultRisks } from "./broker-defaults.ts";
import { connectionRisks } from "./client-limits.ts";
import { readSettings } from "./optional-reads.ts";
import {
  newValue,
  RISKY_SETTINGS,
  topicRisks,
  valuesOfTopic,
  type SettingRisk,
} from "./setting-risks.ts";

/** The settings whose change can delete records for good. */
const CLEANUP_SETTINGS: ReadonlySet<string> = new Set([
  "cleanup.policy",
  "retention.ms",
  "retention.bytes",
  "delete.retention.ms",
  "min.compaction.lag.ms",
  "max.compaction.lag.ms",
  "remote.storage.enable",
]);

export interface SettingAssessment {
  readonly warnings: readonly string[];
  /** The topics that need a recovery point first. */
  readonly subjects: readonly UndoSubject[];
}

/** Assesses a change of the settings of a topic, of one broker, or of all brokers. */
export async function assessSettings(
  cluster: Cluster,
  resource: ConfigResource,
  changes: readonly ConfigChange[],
): Promise<SettingAssessment> {
  const risks = await risksOf(cluster, resource, changes);
  const harmed = risks.flatMap(({ setting, topics }) =>
    CLEANUP_SETTINGS.has(setting) ? topics : [],
  );
  return {
    warnings: [
      ...risks.map(({ message }) => message),
      ...(await connectionRisks(cluster, resource, changes)),
      ...(await overrideRisks(cluster, resource, changes)),
    ],
    subjects: subjectsOf("topic", [...new Set(harmed)]),
  };
}

async function risksOf(
  cluster: Cluster,
  resource: ConfigResource,
  changes: readonly ConfigChange[],
): Promise<SettingRisk[]> {
  if (resource.type === "broker") return brokerDefaultRisks(cluster, resource, changes);
  if (resource.type !== "topic" || !changes.some(({ name }) => RISKY_SETTINGS.includes(name)))
    return [];
  const [present] = await readSettings(cluster, [resource], RISKY_SETTINGS);
  const changed = new Map(
    changes.map((change) => [change.name, newValue(change, present?.get(change.name)?.value)]),
  );
  const raise = raiseOf(valuesOfTopic(present ?? new Map(), changed));
  return [
    ...topicRisks(resource.name, present ?? new Map(), changed),
    ...(raise === undefined ? [] : await blockedWriteRisks(cluster, [resource.name], raise)),
  ];
}
