import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import { readRanges } from "../../consumer/read-ranges.ts";
import type { Fields, Options, ResolvedOf } from "../../options/options.ts";
import { describeTopics } from "../../calls/describe-topics.ts";
import { only } from "../../calls/outcome.ts";

const FOREIGN_RECORDS_MAX = 1_000;

/**
 * The newest value of each key among the last records of a topic's first partition, oldest first. Empty without the
 * topic. If none of the first records has one of `ownKeys`, the rest is not read: the topic is of another application.
 */
export async function latestValues(
  cluster: Cluster,
  topic: string,
  last: number,
  call: CallOptions,
  ownKeys = /^/,
): Promise<Map<string, Buffer>> {
  const values = new Map<string, Buffer>();
  // A consumer would wait for the topic.
  const described = await describeTopics(cluster, [topic], call);
  const code = described[0]?.error?.code;
  if (code === "UNKNOWN_TOPIC_OR_PARTITION" || code === "INVALID_TOPIC_EXCEPTION") return values;
  only(described);
  const from = last === Infinity ? "earliest" : { last };
  let patience = FOREIGN_RECORDS_MAX;
  const deadline = cluster.deadline(call);
  for await (const records of readRanges(cluster, topic, { deadline }, { partitions: [0], from })) {
    for (const { key, value } of records) {
      if (ownKeys.test(String(key))) patience = Infinity;
      else if (--patience === 0) return values;
      values.delete(String(key));
      if (value !== null) values.set(String(key), value);
    }
  }
  return values;
}

/** The JSON in a value, if it has the declared fields. Other programs may have written anything there. */
export function dataIn<F extends Fields>(
  value: Buffer | undefined,
  declared: Options<F>,
): ResolvedOf<F> | undefined {
  try {
    return declared.read(JSON.parse(String(value)));
  } catch {
    return undefined;
  }
}
