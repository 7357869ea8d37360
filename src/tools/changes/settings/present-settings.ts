/** Compares the changes of settings with their present values. */
import type { Cluster, CallOptions } from "../../../libraries/client/cluster/cluster.ts";
import {
  type ConfigResource,
  type ConfigChange,
  type ConfigAlteration,
  changesIn,
  describeConfigs,
} from "../../../libraries/client/calls/configs.ts";
import type { ConfigEntry, ConfigSource } from "../../../libraries/client/calls/config-values.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { type Settings, TOPICS_PER_READ_MAX } from "../risks/optional-reads.ts";
import { RISKY_SETTINGS, newValue } from "../risks/setting-risks.ts";
import { type Difference, difference } from "../plan.ts";
import { originOf } from "../placement/throttles/move-rate.ts";

const HIDDEN = "(hidden)";

/** A change of settings, with the settings that its resource has now. */
export interface ObservedAlteration {
  readonly resource: ConfigResource;
  readonly configs: readonly ConfigChange[];
  readonly present: Settings;
  /** The reason why `present` is empty. A user may change settings without the permission to read them. */
  readonly readError: MoldauError | undefined;
}

/** Reads all settings of a single resource. For several resources it reads only the settings that a plan needs. */
export async function observeSettings(
  cluster: Cluster,
  alterations: readonly ConfigAlteration[],
  options: CallOptions,
): Promise<ObservedAlteration[]> {
  const observed: ObservedAlteration[] = [];
  for (let from = 0; from < alterations.length; from += TOPICS_PER_READ_MAX) {
    const batch = alterations.slice(from, from + TOPICS_PER_READ_MAX);
    const changed = batch.flatMap(({ changes }) => changesIn(changes).map(({ name }) => name));
    const names =
      alterations.length === 1 ? undefined : [...new Set([...RISKY_SETTINGS, ...changed])];
    const resources = batch.map(({ resource }) => resource);
    const described = await describeConfigs(cluster, resources, { ...options, names }).catch(
      (error: unknown) => {
        if (!(error instanceof MoldauError)) throw error;
        return batch.map(() => ({ value: undefined, error }));
      },
    );
    for (const [index, { resource, changes }] of batch.entries()) {
      const present = new Map(described[index]?.value?.map((entry) => [entry.name, entry]));
      observed.push({
        resource,
        configs: changesIn(changes),
        present,
        readError: described[index]?.error,
      });
    }
  }
  return observed;
}

/** The differences of the settings that do not have their new value yet. */
export function settingDifferences({
  resource,
  configs,
  present,
  readError,
}: ObservedAlteration): Difference[] {
  return configs.flatMap((change) => {
    const { name, value } = change;
    // Only the settings of topics are known to contain no secrets.
    const shown = resource.type === "topic" ? (value ?? "(default)") : HIDDEN;
    if (readError !== undefined) return difference(name, "unknown", shown);
    const entry = present.get(name);
    const before = entry?.value ?? null;
    const isOwn = entry?.source === ownSource(resource);
    if (value === null)
      return isOwn ? difference(name, before, valueWithout(entry, resource) ?? "(default)") : [];
    if (entry?.isSensitive === true) return difference(name, HIDDEN, HIDDEN);
    const after = newValue(change, before);
    if (before !== after || !isOwn) return difference(name, before, after);
    // The broker reports a rate without the leading zeros that mark it as that of a move.
    const stored = entry.synonyms.find((one) => one.name === name)?.value ?? "";
    return originOf(stored) === "operator" ? [] : difference(name, stored, after);
  });
}

/** The source of values that are set for this resource, and not inherited from another one. */
export function ownSource({ type, name }: ConfigResource): ConfigSource {
  return type === "broker" && name === "" ? "brokerDefault" : type;
}

/** The value that a setting would have if it were not set for this resource; undefined if that is unknown. */
export function valueWithout(
  entry: ConfigEntry | undefined,
  resource: ConfigResource,
): string | null | undefined {
  const own = ownSource(resource);
  const rest = entry?.synonyms.filter(({ source }) => source !== own) ?? [];
  if (rest[0] !== undefined) return rest[0].value;
  return entry?.isDefault === true ? entry.value : undefined;
}
