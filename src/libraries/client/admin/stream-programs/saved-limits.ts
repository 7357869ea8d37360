/** A reset saves `max.message.bytes` of the topics that it deletes, so that the new topics get it. */
import { ConfigResourceType } from "../../calls/config-values.ts";
import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import { count, listOf, text } from "../../options/kinds.ts";
import { declareData } from "../../options/options.ts";
import { describeConfigs } from "../../calls/configs.ts";
import { dataIn, latestValues } from "./latest-values.ts";
import { manifestTopicOf } from "./program-names.ts";

export const LIMITS_KEY = "limits";

const saved = declareData({
  topics: listOf(declareData({ topic: text().required(), bytes: count(0).required() })).required(),
});

interface MessageLimit {
  readonly topic: string;
  readonly bytes: number;
  readonly isSetForTopic: boolean;
}

/** Leaves out the topics that do not exist, and those whose settings the user may not read. */
export async function readMessageLimits(
  cluster: Cluster,
  topics: readonly string[],
  call: CallOptions = {},
): Promise<MessageLimit[]> {
  if (topics.length === 0) return [];
  const resources = topics.map((name) => ({ type: ConfigResourceType.topic, name }));
  const outcomes = await describeConfigs(cluster, resources, {
    ...call,
    names: ["max.message.bytes"],
  });
  return topics.flatMap((topic, index) => {
    const entry = outcomes[index]?.value?.[0];
    return entry === undefined
      ? []
      : { topic, bytes: Number(entry.value), isSetForTopic: entry.source === "topic" };
  });
}

export async function readSavedLimits(
  cluster: Cluster,
  program: string,
  call: CallOptions = {},
): Promise<Map<string, number>> {
  const values = await latestValues(cluster, manifestTopicOf(program), Infinity, call);
  return new Map(
    dataIn(values.get(LIMITS_KEY), saved)?.topics.map(({ topic, bytes }) => [topic, bytes]),
  );
}
