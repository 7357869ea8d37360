import { callOptions } from "../../client/calls/requests/routes.ts";
import { latestValues } from "../../client/admin/stream-programs/latest-values.ts";
import {
  manifestTopicOf,
  statusTopicOf,
} from "../../client/admin/stream-programs/program-names.ts";
import { statusIn } from "../../client/admin/stream-programs/program-status.ts";
import { readManifest } from "./manifest-topic.ts";
import type { Manifest } from "./manifest.ts";
import type { Preparation } from "./preparation.ts";
import { createMissingTopics, findTopics } from "./program-topics.ts";
import { refusal } from "./refusal.ts";
import { cleanupPolicyOf, settingChoices, SETTINGS } from "./topic-settings.ts";

const STATUS_RECORDS_CHECKED = 10;

/** Creates the manifest topic and the status topic unless they exist, and reads the manifest. */
export async function openOwnTopics(preparation: Preparation): Promise<Manifest | undefined> {
  const { name } = preparation.plan;
  const topics = { manifest: manifestTopicOf(name), status: statusTopicOf(name) };
  const roles = ["manifest", "status"] as const;
  const found = await findTopics(preparation, Object.values(topics));
  const stored = found.has(topics.manifest) ? await readManifest(preparation) : undefined;
  for (const role of roles) {
    if (stored === undefined && found.has(topics[role]))
      await refuseForeign(preparation, topics[role], role);
  }
  await createMissingTopics(
    preparation,
    roles
      .filter((role) => !found.has(topics[role]))
      .map((role) => ({ name: topics[role], partitions: 1, choices: settingChoices(role) })),
  );
  return stored ?? (await readManifest(preparation));
}

/** Refuses a topic of another application. */
async function refuseForeign(
  preparation: Preparation,
  topic: string,
  role: "manifest" | "status",
): Promise<void> {
  const reason = await whyForeign(preparation, topic, role);
  if (reason === undefined) return;
  throw refusal(
    "INTERNAL_TOPIC_UNUSABLE",
    `the program "${preparation.plan.name}" needs the topic "${topic}", which ${reason}`,
    "Give the program another name, or delete the topic if nothing uses it.",
  );
}

async function whyForeign(
  preparation: Preparation,
  topic: string,
  role: "manifest" | "status",
): Promise<string | undefined> {
  const { kafka, deadline } = preparation;
  const call = callOptions(deadline);
  const ranges = await kafka.admin.topicOffsets(topic, call);
  // The keys of a manifest topic were checked when it was read.
  const values =
    role === "status" ? await latestValues(kafka.cluster, topic, STATUS_RECORDS_CHECKED, call) : [];
  const statuses = [...values.values()].map(statusIn);
  if (
    statuses.includes(undefined) ||
    ranges.some((range) => range.partition > 0 && (range.latest ?? 0) > 0)
  )
    return "has records of another application";
  if (statuses.length > 0) return undefined;
  const wanted = SETTINGS[role]["cleanup.policy"];
  const policy = (await cleanupPolicyOf(preparation, topic)) ?? wanted;
  return policy.split(",").sort().join() === wanted
    ? undefined
    : `exists with cleanup.policy=${policy} instead of ${wanted}`;
}
