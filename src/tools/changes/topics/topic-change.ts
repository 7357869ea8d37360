import type { KafkaError } from "../../../libraries/client/errors/errors.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { lossOf } from "../../admin/names/internal-topics.ts";
import type { TopicOwners } from "../../admin/stream-programs/topic-owners.ts";
import { readSettings } from "../risks/optional-reads.ts";
import { failedBy, type Change, type ChangeAction } from "../plan.ts";

/** A change of a topic that should exist. */
export interface TopicChange extends Change {
  /** The reason why the topic could not be described. */
  readonly lookupError?: KafkaError;
}

/** The errors of the topics whose records brokers refuse to delete, by name. */
export async function policyRefusals(
  cluster: Cluster,
  names: readonly string[],
  owners: TopicOwners,
) {
  const resources = names.map((name) => ({ type: "topic", name }) as const);
  const settings = await readSettings(cluster, resources, ["cleanup.policy"]);
  const refusals = new Map<string, MoldauError>();
  for (const [index, name] of names.entries()) {
    if (settings[index]?.get("cleanup.policy")?.value?.includes("delete") !== false) continue;
    const message = `The records of ${name} cannot be deleted, because its cleanup.policy does not include delete.`;
    const remedy =
      lossOf(name, owners.get(name)) ??
      "First set cleanup.policy=compact,delete. Retention then applies too, until you set it back.";
    refusals.set(name, new MoldauError(message, { code: "POLICY_VIOLATION", remedy }));
  }
  return refusals;
}

export function failedLookup(
  name: string,
  action: ChangeAction,
  lookupError: KafkaError,
): TopicChange {
  return { kind: "topic", name, action, differences: [], lookupError, ...failedBy(lookupError) };
}
